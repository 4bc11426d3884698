package answers

import (
	"compress/gzip"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// releases are the commits whose answers are in testdata, oldest first.
var releases = []string{"2cb4030", "28b444f2", "d3ad0b0b", "905939da", "6cf7dd76", "f28da286", "b1ec99f1", "93ab5853"}

// recording returns what a release answered, by scenario.
func recording(t *testing.T, release string) (list [][]string) {
	f, err := os.Open("testdata/" + release + ".txt.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}

	text, err := io.ReadAll(z)
	if err != nil {
		t.Fatal(err)
	}

	for line := range strings.Lines(string(text)) {
		list = append(list, strings.Fields(line))
	}
	if len(list) != corpusSize {
		t.Fatalf("%s has %d scenarios, not %d", release, len(list), corpusSize)
	}
	return list
}

// replies are the answers to one client's queries, as answersOf formats them.
type replies struct{ a, aaaa, txt string }

func repliesOf(answers []string, client int) replies {
	at := client * len(queryTypes)
	return replies{answers[at], answers[at+1], answers[at+2]}
}

// A difference is a client whom a release answered otherwise than this version does.
type difference struct {
	*scenario
	config  *policy.Config
	aliased bool // some client of the scenario now gets a CNAME
	was, is replies

	withFamilies func(value string) replies // what the client would now get if the service set families
}

// explain returns the corrections that lead from the first replies in history, which the first of the releases gave, to
// the last. They may lead through the replies of the next release. ok is false if there are no such corrections.
func (d difference) explain(history []replies, releases []string) (names []string, ok bool) {
	step := func(to replies, among []string) (names []string, ok bool) {
		d.was, d.is = history[0], to
		if d.was == d.is {
			return nil, true
		}

		for _, c := range corrections {
			if slices.Contains(among, c.after) && c.explains(d) {
				return []string{c.name}, true
			}
		}
		return nil, false
	}

	if names, ok = step(history[len(history)-1], releases); ok || len(releases) == 1 {
		return names, ok
	}

	names, ok = step(history[1], releases[:1])
	later, laterOK := d.explain(history[1:], releases[1:])
	return append(names, later...), ok && laterOK
}

// withPassedAddresses records in s that every address with a check of its own has passed once, and returns s.
func withPassedAddresses(s *policy.State) *policy.State {
	for _, o := range s.Pools.Refs {
		for _, id := range s.AddressCheckIDs(&o.Spec) {
			s.Verdicts.Set(id, policy.Verdict{Check: id, Ramp: 100, PassedIPv4: true, PassedIPv6: true})
		}
	}
	return s
}

// TestUpgradesMoveNobody compares the answers of each release with those of this version.
// Every difference must belong to a correction that the changelog names.
func TestUpgradesMoveNobody(t *testing.T) {
	tier.Gate(t)
	page, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}

	var recorded [][][]string
	for _, release := range releases {
		recorded = append(recorded, recording(t, release))
	}

	table := worldOfClients(t, geo.EmptyTable())
	explained := map[string]int{}
	var valid, failures int
	for seed := range corpusSize {
		sc := newGenerator(seed).scenario()
		c, err := sc.config()
		var now []string
		if err == nil {
			now = answersOf(t, withPassedAddresses(sc.state(c, feature.Latest)), table)
			valid++
		}

		pinned := map[string][]string{}
		withFamilies := func(value string) []string {
			if pinned[value] == nil {
				other := *c
				other.Services = slices.Clone(c.Services)
				other.Services[0].Families = value
				pinned[value] = answersOf(t, withPassedAddresses(sc.state(&other, feature.Latest)), table)
			}
			return pinned[value]
		}

		for i, release := range releases {
			then := recorded[i][seed]
			if len(then) == 0 {
				continue
			}
			if err != nil {
				t.Errorf("seed %d: %s accepted the configuration: %v", seed, release, err)
				continue
			}

			for client := range clients {
				var history []replies // from this release to this version
				for _, later := range recorded[i:] {
					history = append(history, repliesOf(later[seed], client))
				}
				history = append(history, repliesOf(now, client))

				d := difference{scenario: &sc, config: c, aliased: strings.Contains(strings.Join(now, ""), "@")}
				d.withFamilies = func(value string) replies { return repliesOf(withFamilies(value), client) }
				names, ok := d.explain(history, releases[i:])
				for _, name := range names {
					explained[name]++
				}
				if ok {
					continue
				}

				failures++
				if failures <= 10 {
					t.Errorf("seed %d: since %s, %s got %+v\n%s", seed, release, clients[client], history, jsonOf(sc))
				}
			}
		}
	}

	t.Logf("%d valid scenarios, %d unexplained differences, and these explained: %v", valid, failures, explained)
	for _, c := range corrections {
		if !strings.Contains(string(page), "**"+c.name+".**") {
			t.Errorf("CHANGELOG.md does not list the correction %q", c.name)
		}
	}
	if len(explained) != len(corrections) {
		t.Errorf("only these corrections are still needed: %q", slices.Sorted(maps.Keys(explained)))
	}
}
