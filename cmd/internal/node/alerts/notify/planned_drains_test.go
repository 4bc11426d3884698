package notify

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// scenario feeds states to a notifier. It has a service in the regions us and eu.
type scenario struct {
	*testing.T
	n     *Notifier
	state *policy.State
}

func newScenario(t *testing.T) *scenario {
	s := policy.NewState()
	s.Receivers.Set("r", policy.Object[notification.Receiver]{})
	s.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "m", TCP: &monitor.TCPCheck{Port: 80}}})

	svc := policy.Service{Name: dnszone.MustName("www.example.com")}
	for _, name := range []string{"us", "eu"} {
		s.Regions.Set(name, policy.Object[policy.Region]{Spec: policy.Region{Name: name}})
		s.Pools.Set(name, policy.Object[policy.Pool]{Spec: policy.Pool{Name: name, Region: name, Monitor: "m", Endpoints: []policy.Endpoint{{Name: "a", Hostname: dnszone.MustName(name + ".example.net")}}}})
		svc.Steer.Failover = append(svc.Steer.Failover, policy.Branch{Pool: name})
	}

	s.Services.Set(svc.ID(), policy.Object[policy.Service]{Spec: svc})
	n := New(Config{})
	n.ObserveState(policy.NewState(), s)
	return &scenario{t, n, s}
}

// step changes the state, and checks the keys of the critical notices. It returns the text of all notices.
func (s *scenario) step(edit func(*policy.State), critical ...string) string {
	s.Helper()
	next := s.state.Clone()
	next.Index++
	next.Clock += int64(time.Second)
	edit(next)
	_, seq, _ := s.n.noticesSince(0)
	s.n.ObserveState(s.state, next)
	s.state = next
	list, _, _ := s.n.noticesSince(seq)
	var got, texts []string
	for _, v := range list {
		texts = append(texts, v.Text)
		if v.Severity == notification.Critical {
			got = append(got, v.Key+" "+v.What)
		}
	}

	if !slices.Equal(got, critical) {
		s.Errorf("critical notices are %q, want %q; all: %q", got, critical, texts)
	}
	return strings.Join(texts, "\n")
}

// setVerdict returns an edit that gives a pool's only check a verdict.
func setVerdict(pool string, status policy.Status) func(*policy.State) {
	return func(s *policy.State) {
		s.Verdicts.Set(pool+"/a@m", policy.Verdict{Check: pool + "/a@m", Status: status, Since: s.Clock})
	}
}

func drainUS(s *policy.State) {
	s.Controls.Set("c1", policy.Control{ID: "c1", Target: "region/us", Action: policy.Drain})
}

func liftUS(s *policy.State) { s.Controls.Delete("c1") }

func TestDrainedHealthyRegionPages(t *testing.T) {
	s := newScenario(t)
	s.step(drainUS)
	text := s.step(setVerdict("eu", policy.Down), "pool/eu down", "region/eu down", "service/www.example.com down", "stranded/c1 down")
	if !strings.Contains(text, "region/us works but is drained (to use it: meridian undrain region/us)") {
		t.Errorf("eu failed while us is drained: got %q, want the advice to undrain region/us", text)
	}
	s.step(liftUS, "service/www.example.com up", "stranded/c1 up")
	s.step(drainUS, "service/www.example.com down", "stranded/c1 down")
}

func TestDrainedRegionPagesOnlyOnceLifted(t *testing.T) {
	s := newScenario(t)
	s.step(drainUS)
	s.step(setVerdict("us", policy.Down))
	s.step(setVerdict("us", policy.Up))
	s.step(setVerdict("us", policy.Down))
	s.step(liftUS, "pool/us down", "region/us down")
	s.step(drainUS)
	s.step(setVerdict("us", policy.Up), "pool/us up", "region/us up")
}

func TestSwitchoverPagesOnlyIfItLasts(t *testing.T) {
	s := newScenario(t)
	s.step(func(s *policy.State) {
		s.Primaries.Set("us", policy.Primary{Endpoint: "a", Lost: s.Clock})
		s.Handovers.Set("us", policy.Handover{From: "a", Phase: policy.HandoverWaiting})
	})
	s.step(func(s *policy.State) { s.Clock += int64(30 * time.Second) }, "primary/us down")
}

func TestLoweredTTLIsNoLiftedDrain(t *testing.T) {
	s := newScenario(t)
	s.step(func(s *policy.State) {
		s.Controls.Set("c0", policy.Control{ID: "c0", Target: "region/us", Action: policy.Drain, Phase: policy.Imminent, Drill: "d1"})
	})

	if text := s.step(func(s *policy.State) {
		s.Controls.Delete("c0")
		drainUS(s)
	}); strings.Contains(text, "lifted") {
		t.Errorf("a drain replaced an imminent one: got %q, want no mention of a lifted drain", text)
	}
}

func TestFailureWithoutLeaderIsNotified(t *testing.T) {
	text := newScenario(t).step(func(s *policy.State) {
		s.Reports.Set("f9", policy.EvacuationReport{ID: "f9", Code: drill.CodeNoLeader, Targets: []string{"endpoint/us/a"}})
	}, "report/f9 was-down")
	if !strings.Contains(text, "region us") || !strings.Contains(text, "failover report f9") {
		t.Errorf("a failure without a leader: got %q, want it to name region us and failover report f9", text)
	}
}

func TestDeadAddressWithoutLeaderNamesItsServices(t *testing.T) {
	old := newScenario(t).state
	next := old.Clone()
	next.Reports.Set("f9", policy.EvacuationReport{ID: "f9", Code: drill.CodeNoLeader, Targets: []string{"endpoint/us/a#2001:db8::1"}})

	got := leaderlessFailures(old, next)
	if len(got) != 1 || got[0].Event != "endpoint" || len(got[0].Services) == 0 {
		t.Errorf("got the notices %+v, want one about an endpoint, with its services", got)
	}
}
