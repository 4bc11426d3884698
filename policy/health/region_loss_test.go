package health

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// cluster returns a state with one endpoint in region 1. Each member is n (node) or a (agent), followed by its region. Regions 4
// and 5 belong to region 1's provider, and every other region to one of its own.
func cluster(members string, m monitor.Monitor) *policy.State {
	s := policy.NewState()
	for region, provider := range map[string]string{"1": "p1", "2": "p2", "3": "p3", "4": "p1", "5": "p1"} {
		s.Regions.Set(region, policy.Object[policy.Region]{Spec: policy.Region{Name: region, Provider: provider}})
	}

	for i, text := range strings.Fields(members) {
		id := fmt.Sprint(i)
		s.Members.Set(id, policy.Member{ID: id, Node: id, Region: text[1:], Agent: text[0] == 'a', Voter: text[0] == 'n'})
	}

	m.Name, m.TCP = "m", &monitor.TCPCheck{Port: 80}
	s.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: m})
	s.Pools.Set("web", policy.Object[policy.Pool]{Spec: policy.Pool{
		Name: "web", Region: "1", Monitor: "m", Endpoints: []policy.Endpoint{{Name: "a", Address: netip.MustParseAddr("192.0.2.1")}},
	}})
	return s
}

// verdictAfter returns the verdict on the endpoint, given one letter per member: up (u), down (d), silent (s) or no
// opinion yet (p). A member votes only if it probes the endpoint.
func verdictAfter(s *policy.State, votes string) policy.Status {
	checks, vantages := s.Checks(), Vantages(s)
	rule := Rule{Assigned: vantages, Of: Assign(s, checks, vantages), Reachable: true}
	var reports []VantageReport
	for i, v := range vantages {
		if votes[i] != 's' {
			reports = append(reports, VantageReport{Vantage: v.ID, Opinions: make([]policy.Opinion, 1)})
		}
	}

	for _, h := range reports {
		if len(Workload(checks, rule, h.Vantage, StandInChecks(checks, reports, rule, h.Vantage))) > 0 {
			h.Opinions[0].Status = map[byte]policy.Status{'u': policy.Up, 'd': policy.Down}[votes[h.Vantage[0]-'0']]
		}
	}

	for _, e := range Step(s, checks, reports, rule, int64(time.Hour)) {
		return e.Status
	}
	return policy.Unknown
}

var (
	defaults   = monitor.Monitor{}
	sameRegion = monitor.Monitor{Vantages: monitor.VantageRule{SameRegion: true}}
)

func TestVotesAfterALoss(t *testing.T) {
	nearest := func(n, others int) monitor.Monitor {
		return monitor.Monitor{Vantages: monitor.VantageRule{Nearest: n, Others: others}}
	}
	for _, c := range []struct {
		name, members string
		monitor       monitor.Monitor
		says          string
		want          policy.Status
	}{
		{"agent beside a node", "n1 a1 n2 n3", defaults, "ssdd", policy.Down},
		{"many agents in one region", "n1 n2 n3 a4 a4 a4", defaults, "dddsss", policy.Down},
		{"provider", "n1 a4 a5 n2 n3", defaults, "sssdd", policy.Down},
		{"same region", "n1 n2 n3", sameRegion, "sdd", policy.Down},
		{"same region with agents", "n1 a1 a1 n2 n3", sameRegion, "sssdd", policy.Down},
		{"only the node is lost", "n1 n2 n3", sameRegion, "suu", policy.Up},
		{"nearest", "n1 n2 n3", nearest(2, 1), "sdd", policy.Down},
		{"the manual's example", "n1 a1 n2 a2 n3 a3", nearest(3, 2), "ssdddd", policy.Down},

		{"nobody stands in at rest", "n1 n2 n3", sameRegion, "udd", policy.Up},
		{"one bad stand-in", "n1 n2 n3", sameRegion, "sdu", policy.Unknown},
		{"one bad vantage", "n1 a1 n2 n3", defaults, "ssdu", policy.Unknown},
		{"one region is half of the cluster", "n1 a1 n2 n2", defaults, "ssdd", policy.Unknown},
		{"the region is not lost", "n1 n2 n3 a1 a1 a1", defaults, "dddsss", policy.Unknown},
		{"nodes always count", "n1 n1 n2 n3", defaults, "ssdd", policy.Unknown},
		{"stand-ins do not outvote the assigned", "a1 a1 a1 n2 n3 n4", sameRegion, "ussddd", policy.Unknown},
		{"stand-ins wait for an assigned vantage that has just started", "a1 a1 n2 n3 n4", sameRegion, "psddd", policy.Unknown},
		{"an explicit quorum is kept", "n1 n2 n3", monitor.Monitor{Quorum: monitor.Quorum{Regions: 3}}, "sdd", policy.Unknown},
		{"an explicit number is kept", "n1 a1 n2 n3", monitor.Monitor{Quorum: monitor.Quorum{Agree: "4"}}, "ssdd", policy.Unknown},
	} {
		if got := verdictAfter(cluster(c.members, c.monitor), c.says); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestLosses(t *testing.T) {
	for _, c := range []struct {
		members string
		monitor monitor.Monitor
		domain  string
		want    Outcome
		within  time.Duration
	}{
		{"n1 n2 n3", defaults, "region/1", Prompt, 35 * time.Second},
		{"n1 a1 n2 n3", defaults, "region/1", Prompt, 35 * time.Second},
		{"n1 n2 n3", sameRegion, "region/1", Prompt, 37 * time.Second},
		{"n1 n2 n3", sameRegion, "region/2", Prompt, 35 * time.Second},
		{"n1 n2 n3", monitor.Monitor{Quorum: monitor.Quorum{Regions: 3}}, "region/1", Never, 0},
		{"n1 n2 n3", monitor.Monitor{Quorum: monitor.Quorum{Agree: "3"}}, "provider/p2", Never, 0},
		{"n1 a1 n2 n2", defaults, "region/1", Delayed, 95 * time.Second},
		{"a1 n2", sameRegion, "region/1", Delayed, 95 * time.Second},
		{"n1 n4 n2", defaults, "provider/p1", Island, 35 * time.Second},
		{"n1 n4 n2", monitor.Monitor{Quorum: monitor.Quorum{Regions: 2}}, "provider/p1", Island, 35 * time.Second},
		{"n1 a2", defaults, "region/1", NoNodes, 0},
	} {
		losses := Losses(cluster(c.members, c.monitor))
		if want := (Loss{c.domain, "m", c.want, units.Duration(c.within)}); !slices.Contains(losses, want) {
			t.Errorf("%s: got %v, want %v", c.members, losses, want)
		}
	}
}

func TestDescribeLosses(t *testing.T) {
	got := DescribeLosses(Losses(cluster("n1 a1 n2 n2", defaults)), Never, Delayed)
	if len(got) != 1 || !strings.HasPrefix(got[0], "monitor m: if provider p1 or region 1 is lost, it takes up to 1m35s") {
		t.Errorf("DescribeLosses() = %q, want one line that losing provider p1 or region 1 takes up to 1m35s", got)
	}
}

func TestStalled(t *testing.T) {
	for regions, want := range map[int]int{2: 0, 3: 1} {
		s := cluster("n1 n2 n3", monitor.Monitor{Quorum: monitor.Quorum{Regions: regions}})
		if got := StalledMonitors(s.Checks(), []VantageReport{{Vantage: "1"}, {Vantage: "2"}}, Rule{Assigned: Vantages(s)}); len(got) != want {
			t.Errorf("a quorum of %d regions: %q are stalled", regions, got)
		}
	}
}

func TestStandbys(t *testing.T) {
	s := cluster("n1", defaults)
	for name, address := range map[string]string{"sorry": "192.0.2.2", "unrelated": "192.0.2.3"} {
		s.Pools.Set(name, policy.Object[policy.Pool]{Spec: policy.Pool{Name: name, Endpoints: []policy.Endpoint{{Name: "a", Address: netip.MustParseAddr(address)}}}})
	}

	for _, svc := range []policy.Service{
		{Name: dnszone.MustName("www.example.com"), Steer: policy.Steering{Pool: "web"}, LastResort: &policy.LastResort{Pool: "sorry"}},
		{Name: dnszone.MustName("other.example.com"), Steer: policy.Steering{Pool: "unrelated"}},
	} {
		s.Services.Set(svc.ID(), policy.Object[policy.Service]{Spec: svc})
	}

	if got := Standbys(s); len(got) != 1 || got[0].Host != "192.0.2.2" || got[0].Monitor.TCP.Port != 80 {
		t.Errorf("Standbys() = %+v, want one check of 192.0.2.2 on TCP port 80", got)
	}
}
