package tail

import (
	"slices"
	"strings"
	"testing"
)

func TestJudge(t *testing.T) {
	at := func(before, after float64) func(int64) float64 {
		return func(t int64) float64 {
			if t < 0 {
				return before
			}
			return after
		}
	}
	log := func(name string, before, after float64) Series { return followed(name, -60, 60, at(before, after)) }

	unvouched := Series{Name: "192.0.2.1"}
	for t := int64(-600); t < 60; t++ {
		unvouched.Count(start+t, at(1000, 1)(t))
		unvouched.Compact(64)
	}

	quiet := []Series{log("192.0.2.1", 100, 0), log("192.0.2.2", 100, 0)}
	small := []Series{log("192.0.2.1", 5000, 0), log("192.0.2.2", 40, 0.6)}
	for _, c := range []struct {
		name         string
		series       []Series
		limit        Limit
		facts        Facts
		result, text string
	}{
		{"nothing", nil, DefaultLimit, Facts{}, Unknown, "traffic not measured"},
		{"quiet", quiet, DefaultLimit, Facts{}, Safe, "at 0%"},
		{"an endpoint without a source", quiet[:1], DefaultLimit, Facts{}, Unknown, "endpoint/web/b: no log or load"},
		{"a known log without data", append([]Series{{Name: "192.0.2.2", Source: "api"}}, quiet...), DefaultLimit, Facts{}, Unknown, "the log api is silent"},
		{"a log for one and a load for the other", []Series{quiet[0], loads("endpoint/web/b", -60, 60, at(9, 0))}, DefaultLimit, Facts{}, Safe, "at 0%"},
		{"a small endpoint stays", small, DefaultLimit, Facts{}, Unsafe, "at 1.5% of its rate before the drain (0.6 requests/s, was 40) at endpoint/web/b"},
		{"the user's share", small, Limit{Share: 0.02}, Facts{}, Safe, "at 1.5%"},
		{"a floor", small, Limit{Share: 0.01, Floor: 1}, Facts{}, Safe, "at 1.5%"},
		{"no heartbeats", []Series{unvouched, quiet[1]}, DefaultLimit, Facts{}, Unknown, "no heartbeats"},
		{"a fast clock", []Series{followed("192.0.2.1", -60, 200, at(100, 0)), quiet[1]}, DefaultLimit, Facts{}, Unknown, "2m20s ahead"},
		{"an obstacle", quiet, DefaultLimit, Facts{Obstacles: []string{"served"}}, Unsafe, "served"},
		{"a doubt", quiet, DefaultLimit, Facts{Doubts: []string{"ns3"}}, Unknown, "ns3"},
		{"a caveat", quiet, DefaultLimit, Facts{Caveats: []string{"gives way"}}, Quiet, "gives way"},
	} {
		q := Query{Start: start, Endpoints: twoEndpoints}
		v := Judge(q, Measure(q, c.series, start+60), c.limit, c.facts)
		if v.Result != c.result || !strings.Contains(v.Text, c.text) || len(v.Rows) < 2 {
			t.Errorf("%s: %s: %s, in %d rows", c.name, v.Result, v.Text, len(v.Rows))
		}
		if len(c.facts.Obstacles)+len(c.facts.Doubts) == 0 && !v.Left() && v.Rows[0].State(c.limit) == Gone {
			t.Errorf("%s: the first row does not stand in the way: %+v", c.name, v.Rows[0])
		}
	}
}

func TestRowsStartWithTheirEndpoint(t *testing.T) {
	leaves := func(at int64) func(int64) float64 {
		return func(t int64) float64 {
			if t < at {
				return 1000
			}
			return 5
		}
	}

	q := Query{Start: start, Endpoints: slices.Clone(twoEndpoints)}
	q.Endpoints[0].Since = start - 100
	all := []Series{followed("192.0.2.1", -200, 60, leaves(-100)), followed("192.0.2.2", -200, 60, leaves(0))}
	if v := Judge(q, Measure(q, all, start+60), DefaultLimit, Facts{}); v.Result != Safe {
		t.Errorf("Judge() = %s (%s), want %s", v.Result, v.Text, Safe)
	}
}

func TestQuietLogNeedsProof(t *testing.T) {
	// The log's last lines arrive 20 s into the drain, and the verdict is taken at 60 s.
	flushed := func(t int64) float64 {
		if t <= 20 {
			return 100
		}
		return 0
	}

	for _, c := range []struct {
		name         string
		proof        *Proof
		forReport    bool
		result, text string
	}{
		{"a recent request has appeared", &Proof{Until: start + 58}, false, Safe, "at 0%"},
		{"one from the quiet period has", &Proof{Until: start + 30}, false, Safe, "at 0%"},
		{"lines have arrived since that one", &Proof{Until: start + 15}, false, Unsafe, "at 22%"},
		{"one from before the drain has", &Proof{Until: start - 5}, false, Unknown, "has yet to show"},
		{"none has", &Proof{}, false, Unknown, "has yet to show"},
		{"lines are lost", &Proof{Until: start + 58, Problem: "a filter"}, false, Unknown, "a filter"},
		{"none can be sent", &Proof{Waived: true, Unverified: "no port"}, false, Safe, "was not verified: no port"},
		{"none can be sent, and lines are lost", &Proof{Waived: true, Problem: "journald"}, false, Unknown, "journald"},
		{"the sender has no proofs", nil, false, Safe, "was not verified"},
		{"a report asks for none", &Proof{}, true, Safe, "at 0%"},
		{"a report heeds a problem", &Proof{Problem: "a filter"}, true, Unknown, "a filter"},
	} {
		log := followed("192.0.2.1", -60, 60, flushed)
		log.Proof = c.proof

		q := Query{Start: start, Endpoints: twoEndpoints[:1], ForReport: c.forReport}
		v := Judge(q, Measure(q, []Series{log}, start+60), DefaultLimit, Facts{})
		if v.Result != c.result || !strings.Contains(v.Text, c.text) {
			t.Errorf("%s: got %s (%s), want %s (%s)", c.name, v.Result, v.Text, c.result, c.text)
		}
	}
}

func TestMergeKeepsTheNewestProof(t *testing.T) {
	idle := func(int64) float64 { return 0 }
	for _, order := range [][2]int{{0, 1}, {1, 0}} {
		parts := []Series{followed("192.0.2.1", 0, 10, idle), followed("192.0.2.1", 10, 20, idle)}
		parts[0].Proof = &Proof{Until: start + 9}
		parts[1].Proof = &Proof{Problem: "a filter"}

		merged := parts[order[0]]
		merged.Merge(parts[order[1]])
		if merged.Proof.Problem == "" {
			t.Errorf("in the order %v, the proof is %+v, want the one with the problem", order, merged.Proof)
		}
	}
}
