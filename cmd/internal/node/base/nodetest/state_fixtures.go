package nodetest

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// State returns a state with the members m1 (label ns1), m2 and so on. Its one service uses the monitored pool
// "web", with the endpoints a, b and c.
func State(members int) *policy.State {
	s := policy.NewState()
	s.Index = 10
	s.Clock = int64(time.Hour)
	s.ConfigRevision = 1

	for i := range members {
		id := string(rune('1' + i))
		s.Members.Set("m"+id, policy.Member{ID: "m" + id, Node: "ns" + id, Cluster: "192.0.2." + id + ":7300", Feature: feature.Latest, Voter: true})
	}

	s.Monitors.Set("tcp", policy.Object[monitor.Monitor]{Rev: 1, Spec: monitor.Monitor{Name: "tcp", TCP: &monitor.TCPCheck{Port: 80}}})
	p := policy.Pool{Name: "web", Monitor: "tcp"}
	for i, name := range []string{"a", "b", "c"} {
		p.Endpoints = append(p.Endpoints, policy.Endpoint{Name: name, Address: netip.AddrFrom4([4]byte{203, 0, 113, byte(i + 1)})})
	}

	s.Pools.Set("web", policy.Object[policy.Pool]{Rev: 1, Spec: p})
	svc := policy.Service{Name: dnszone.MustName("www.example.com"), Steer: policy.Steering{Pool: "web"}}
	s.Services.Set(svc.ID(), policy.Object[policy.Service]{Rev: 1, Spec: svc})
	return s
}

// WithVerdicts returns a copy of s with the given verdicts, by check ID such as "web/a@tcp".
func WithVerdicts(s *policy.State, verdicts map[string]policy.Status) *policy.State {
	s = s.Clone()
	checks := s.Checks()
	for i := range checks {
		if status, ok := verdicts[checks[i].ID]; ok {
			s.Verdicts.Set(checks[i].ID, policy.Verdict{Check: checks[i].ID, Status: status, Revision: checks[i].Revision, Ramp: 100})
		}
	}
	return s
}

// AtIndex returns a copy of s at another index.
func AtIndex(s *policy.State, index uint64) *policy.State {
	s = s.Clone()
	s.Index = index
	return s
}

// Opinions returns a vantage's fresh opinions, with one status for each of the state's checks.
func Opinions(s *policy.State, vantage string, statuses ...policy.Status) health.VantageReport {
	return health.VantageReport{Vantage: vantage, Opinions: Report(s, vantage, 1, statuses...).Opinions}
}

// Report returns a vantage's report, with one status for each of the state's checks.
func Report(s *policy.State, vantage string, seq uint64, statuses ...policy.Status) policy.Report {
	r := policy.Report{Vantage: vantage, Boot: 1, Seq: seq}
	for i, c := range s.Checks() {
		r.Opinions = append(r.Opinions, policy.Opinion{Key: c.Key, Status: statuses[i], Cause: monitor.CauseRefused})
	}
	return r
}

// StateWithSignal is like State, but a signal also checks the pool, and means down when it is stale.
func StateWithSignal(members int) *policy.State {
	s := State(members).Clone()
	s.Feature = feature.Latest
	s.Monitors.Set("billing", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "billing", Signal: &monitor.SignalCheck{Name: "ok", WhenStale: monitor.StaleDown}}})
	o, _ := s.Pools.Get("web")
	o.Spec.Monitor, o.Spec.Monitors = "", &monitor.Set{All: []string{"tcp", "billing"}}
	s.Pools.Set("web", o)
	s.ConfigRevision++
	return s
}

// StateWithCanary returns a state in which ns1 serves a draft, which adds a region, as a canary for one minute.
func StateWithCanary(t *testing.T, hold bool, abort ...string) (s *policy.State, draft string) {
	t.Helper()
	s = policy.NewState()
	s.Feature, s.Cluster.ID = feature.Latest, "c"
	s.Members.Set("1", policy.Member{ID: "1", Node: "ns1", Feature: feature.Latest})
	s.Members.Set("2", policy.Member{ID: "2", Node: "ns2", Feature: feature.Latest})
	s.Tokens.Set("anna", policy.Token{ID: "anna", Role: policy.RoleEditor})

	body, err := change.EncodeBody(change.Batch{Parts: []change.Part{{Body: change.PutObject{Config: policy.Config{Regions: []policy.Region{{Name: "sa"}}}}}}})
	if err != nil {
		t.Fatal(err)
	}

	do := func(b change.Body) policy.Outcome {
		t.Helper()
		next, out, err := change.Apply(s, s.Index+1, change.Change{Actor: "anna", Body: b})
		if err != nil || out.Refused != nil {
			t.Fatalf("applying %s: error %v, refusal %v; want neither", change.KindOf(b), err, out.Refused)
		}
		s = next
		return out
	}

	do(change.PutSignal{Name: "slo", Status: policy.Up, MaxAge: units.Duration(30 * time.Second)})
	draft = do(change.PutDraft{Title: "a region", Body: body}).Made
	do(change.StartCanary{ID: draft, Nodes: []string{"ns1"}, For: units.Duration(time.Minute), Hold: hold, AbortWhen: abort})
	return s, draft
}

// StateWithZone returns a state with a zone that has one large record set. index is also its configuration revision.
func StateWithZone(t *testing.T, index uint64) *policy.State {
	t.Helper()
	const zone = "$TTL 300\n@ IN SOA ns1 h 7 3600 600 86400 60\n@ IN NS ns1\nns1 IN A 192.0.2.53\n$GENERATE 1-500 huge IN TXT \"record number $ of many that fill the buffers of a connection\"\n"
	z, _, err := zonefile.Parse(strings.NewReader(zone), dnszone.MustName("example.test"), "example.test", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}

	s := policy.NewState()
	s.Index, s.ConfigRevision = index, index
	s.Zones.Set(z.Name.Key(), z)
	return s
}
