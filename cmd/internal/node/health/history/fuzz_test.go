package history

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// A log may hold any lines, since peers send them. Another node that imports its export gets the same states.
func FuzzStateLog(f *testing.F) {
	f.Add("0 10 all\tup www api \n10 20 held\tdown www \n20 30 behind\n30 40 gap\tup www \n40 50 held\t www \n50 60 held", uint8(15), uint8(40))
	f.Add("0 10 all\tup www \n11 20 held\n20 30 held\n0 5 all\tdown www \n5 25 held", uint8(0), uint8(255))

	f.Fuzz(func(t *testing.T, bodies string, from, length uint8) {
		var text []byte
		wellFormed := true
		for body := range strings.SplitSeq(bodies, "\n") {
			text = fmt.Appendf(text, "%08x %s\n", crc32.ChecksumIEEE([]byte(body)), body)
			wellFormed = wellFormed && hasWrittenForm(body)
		}

		source, target := OpenStateLog(t.TempDir()), OpenStateLog(t.TempDir())
		defer source.Close()
		defer target.Close()

		wanted := policy.Period{From: time.UnixMilli(int64(from)), To: time.UnixMilli(int64(from) + int64(length) + 1)}
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}

		must(source.Import(text))
		must(source.Known(func(p policy.Period) {
			if p.From.UnixMilli() >= p.To.UnixMilli() {
				t.Errorf("got the empty period %v", p)
			}
		}))

		exported, err := source.Export([]policy.Period{wanted}, 1<<20)
		must(err)
		must(target.Import(exported))

		statesIn := func(l *StateLog) (list []string) {
			must(l.All("www", func(state string, behind bool, p policy.Period) {
				begin, end := max(p.From.UnixMilli(), wanted.From.UnixMilli()), min(p.To.UnixMilli(), wanted.To.UnixMilli())
				if begin < end {
					list = append(list, fmt.Sprintf("%s %v %d-%d", state, behind, begin, end))
				}
			}))
			return list
		}
		if got, want := statesIn(target), statesIn(source); wellFormed && !slices.Equal(got, want) {
			t.Errorf("got %q from the export %q, want %q", got, exported, want)
		}
	})
}

// hasWrittenForm reports whether a line lists its states as appendStateLine does, with no name twice.
func hasWrittenForm(body string) bool {
	seen := map[string]bool{}
	for _, group := range strings.Split(body, "\t")[1:] {
		state, rest, _ := strings.Cut(group, " ")
		names := strings.Fields(rest)
		if group != state+" "+strings.Join(names, " ")+" " {
			return false
		}

		for _, name := range names {
			if seen[name] {
				return false
			}
			seen[name] = true
		}
	}
	return true
}
