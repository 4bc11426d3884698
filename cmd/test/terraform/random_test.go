package terraform

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// slot is one resource of a random configuration.
type slot struct {
	label, host string
	typ         string // empty for a service
	version     int    // of its values
	late        bool   // its name is unknown in every plan
}

func (s slot) address() string {
	if s.typ == "" {
		return "meridian_service." + s.label
	}
	return "meridian_record_set." + s.label
}

func (s slot) hcl() string {
	host := s.host
	if s.late {
		host += later
	}

	if s.typ == "" {
		return serviceHCL(s.label, host, "replace_records = true", fmt.Sprint("ttl = ", 1+s.version))
	}
	format := map[string]string{"A": `"192.0.2.%d"`, "AAAA": `"2001:db8::%d"`, "CNAME": `"lb%d.example.net"`, "TXT": `"text %d"`}[s.typ]
	return recordHCL(s.label, host, s.typ, fmt.Sprintf(format, 1+s.version))
}

// TestRandomEdits applies seeded edits, and relies on the query loop of each apply. An edit that hands a name to another
// resource must fail in the plan, and every other must succeed.
func TestRandomEdits(t *testing.T) {
	tier.Long(t, "runs OpenTofu hundreds of times")
	t.Parallel()
	const seed, rounds = 1, 120

	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	random := rand.New(rand.NewPCG(seed, 0))
	types := []string{"A", "AAAA", "CNAME", "TXT"}
	slots := []slot{{label: "a", host: "a", typ: "A"}, {label: "b", host: "b", typ: "CNAME"}, {label: "c", host: "c"}, {label: "d", host: "d", typ: "A"}, {label: "e", host: "e"}}

	write := func(slots []slot, round int, extra string) {
		text := zoneHCL + poolHCL + laterHCL("", round) + extra
		for _, slot := range slots {
			text += slot.hcl()
		}
		s.write(text)
	}
	write(slots, 0, "")
	s.apply()

	for round := 1; round <= rounds; round++ {
		next := slices.Clone(slots)
		random.Shuffle(len(next), func(i, j int) { next[i], next[j] = next[j], next[i] })
		for i := range next {
			next[i].late = i > 1 && random.IntN(3) == 0
		}

		edited, old := &next[0], next[0]
		fresh := fmt.Sprint("n", round)
		var extra string
		var refused bool

		switch edit := random.IntN(9); {
		case edit <= 1 && old.typ != "":
			edited.typ = types[(slices.Index(types, old.typ)+1+random.IntN(3))%4]
		case edit == 2:
			edited.host = fresh
			edited.late = random.IntN(2) == 0
		case edit == 3:
			edited.label = fresh
			refused = true
		case edit == 4:
			edited.label = fresh
			extra = fmt.Sprintf("moved {\n from = %s\n to = %s\n}\n", old.address(), edited.address())
		case edit == 5:
			edited.host, next[1].host = next[1].host, edited.host
			refused = true
		case edit == 6 && old.typ == "":
			edited.typ = "A"
			refused = true
		case edit == 6 && (old.typ == "A" || old.typ == "CNAME"):
			edited.typ = ""
			extra = fmt.Sprintf("removed {\n from = %s\n lifecycle { destroy = false }\n}\n", old.address())
		case edit == 7:
			*edited = slot{label: fresh, host: fresh, typ: types[random.IntN(4)]}
		default:
			edited.version = round
		}

		t.Logf("seed %d, round %d: %+v becomes %+v", seed, round, old, *edited)
		write(next, round, extra)
		if refused {
			contains(t, s.applyFails(), refusedPlan, "!Destroying")
			continue
		}

		s.apply()
		slots = next

		stored := call(c, http.MethodGet, "/config", "") + rrsets(c)
		if n := strings.Count(stored, `.example.com"`) + strings.Count(stored, `.example.com."`); n != len(slots) {
			t.Fatalf("the cluster has %d names, want %d: %s", n, len(slots), stored)
		}
		contains(t, stored, `"`+edited.host+".example.com")
	}
}
