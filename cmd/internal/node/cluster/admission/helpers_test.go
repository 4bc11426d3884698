package admission

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// A cluster is a state behind a gate whose limit is minLimit. That holds one result of largePool, but not two.
type cluster struct {
	*Gate
	t         *testing.T
	s         *policy.State
	validated change.ValidationCache
}

func newCluster(t *testing.T) *cluster {
	c := &cluster{t: t, s: policy.NewState()}
	c.s.Feature, c.s.Cluster.ID = feature.Latest, "c"
	c.s.Tokens.Set("anna", policy.Token{ID: "anna", Role: policy.RoleAdmin})
	for _, name := range []string{"ns1", "ns2"} {
		c.s.Members.Set(name, policy.Member{ID: name, Node: name, Feature: feature.Latest})
	}

	c.Gate = &Gate{Node: "ns1", Memory: base + reserve + minLimit, State: func() *policy.State { return c.s }, Log: slog.New(slog.NewTextHandler(t.Output(), nil))}
	c.apply(zone("example.com", "www A 192.0.2.1"))
	c.apply(merge(`{"regions":[{"name":"us","place":{"iata":"IAD"}},{"name":"eu","place":{"iata":"FRA"}}],
		"monitors":[{"name":"a","tcp":{"port":1}},{"name":"b","tcp":{"port":2}}],
		"pools":[{"name":"web","region":"us","monitor":"a","endpoints":[{"name":"a","address":"10.9.9.1"},{"name":"b","address":"10.9.9.2"}]}],
		"services":[{"name":"app.example.com","steer":{"pool":"web"}}]}`))
	return c
}

// try applies a change without asking the gate.
func (c *cluster) try(b change.Body) policy.Outcome {
	c.t.Helper()
	next, out, err := c.validated.Apply(c.s, c.s.Index+1, change.Change{Actor: "anna", Reason: "a test", Body: b})
	if err != nil {
		c.t.Fatal(err)
	}
	c.s = next
	return out
}

// apply is like try, for a change that must be valid.
func (c *cluster) apply(b change.Body) policy.Outcome {
	c.t.Helper()
	out := c.try(b)
	if out.Refused != nil {
		c.t.Fatalf("%s: %v", change.KindOf(b), out.Refused)
	}
	return out
}

// propose applies a change if the gate admits it, and otherwise returns the refusal.
func (c *cluster) propose(b change.Body) *apierr.Error {
	c.t.Helper()
	done, refusal := c.Admit(change.Change{Actor: "anna", Body: b})
	if refusal == nil {
		defer done()
		c.apply(b)
	}
	return refusal
}

func (c *cluster) accept(b change.Body) {
	c.t.Helper()
	if refusal := c.propose(b); refusal != nil {
		c.t.Fatalf("%s is refused: %v", change.KindOf(b), refusal)
	}
}

func (c *cluster) refuse(b change.Body) *apierr.Error {
	c.t.Helper()
	refusal := c.propose(b)
	if refusal == nil || refusal.Code != message.NoMemory {
		c.t.Fatalf("%s gets %v at %d of %d bytes, want a refusal for lack of memory", change.KindOf(b), refusal, c.Usage().Bytes(), c.Usage().Limit())
	}
	return refusal
}

// backup returns the change that restores the current state.
func (c *cluster) backup() change.Restore {
	c.t.Helper()
	header, err := change.Backup{}.Write(io.Discard, c.s)
	if err != nil {
		c.t.Fatal(err)
	}

	restore, err := change.NewRestore(c.s, header)
	if err != nil {
		c.t.Fatal(err)
	}
	restore.Force = true
	return restore
}

func merge(document string) change.PutConfig {
	put := change.PutConfig{Merge: true, Force: true}
	if err := json.Unmarshal([]byte(document), &put.Config); err != nil {
		panic(err)
	}
	return put
}

// list joins what item returns for the numbers below n.
func list(n int, item func(i int) string) string {
	var items []string
	for i := range n {
		items = append(items, item(i))
	}
	return strings.Join(items, ",")
}

// endpoint returns an endpoint with 16 addresses.
func endpoint(i int) string {
	return fmt.Sprintf(`{"name":"e%d","addresses":[%s]}`, i, list(16, func(a int) string { return fmt.Sprintf(`"10.0.%d.%d"`, a, i) }))
}

// largePool returns a change that adds a pool of about 40 MiB.
func largePool(name string) change.PutConfig {
	return merge(fmt.Sprintf(`{"pools":[{"name":%q,"monitors":{"all":["a","b"]},"endpoints":[%s]}]}`, name, list(50, endpoint)))
}

func zone(name string, lines ...string) change.PutZone {
	text := "$TTL 300\n@ SOA ns1.example.net. h 1 3600 600 86400 60\n@ NS ns1.example.net.\n" + strings.Join(lines, "\n") + "\n"
	z, _, err := zonefile.Parse(strings.NewReader(text), dnszone.MustName(name), name, zonefile.Limits{})
	if err != nil {
		panic(err)
	}
	return change.PutZone{Zone: z}
}

func batch(bodies ...change.Body) (b change.Batch) {
	for _, body := range bodies {
		b.Parts = append(b.Parts, change.Part{Body: body})
	}
	return b
}

func draft(b change.Body) change.PutDraft {
	body, err := change.EncodeBody(batch(b))
	if err != nil {
		panic(err)
	}
	return change.PutDraft{Title: "a draft", Body: body}
}
