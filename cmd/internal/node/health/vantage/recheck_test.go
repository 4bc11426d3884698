package vantage

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/probes"
)

// recheckWorld is a node that gets the reports of one other, and answers an agent.
type recheckWorld struct {
	*Vantage
	state *policy.State
	seq   uint64
}

// newRecheckWorld returns a world whose services fail over from a pool with two endpoints to one with a single endpoint at
// two addresses, and have an unmonitored last resort.
func newRecheckWorld(t testing.TB, services int) *recheckWorld {
	s := nodetest.State(2)
	s.Feature = feature.Latest
	m, _ := s.Monitors.Get("tcp")
	m.Spec.Confirm = units.Duration(time.Second)
	s.Monitors.Set("tcp", m)

	sorry, _ := s.Pools.Get("web")
	sorry.Spec.Monitor = ""
	s.Pools.Set("web", sorry)

	both := policy.Endpoint{Name: "a", Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")}}
	for i := range services {
		svc := policy.Service{Name: dnszone.MustName(fmt.Sprintf("s%d.example.com", i)), LastResort: &policy.LastResort{Pool: "web"}}
		for _, pool := range []policy.Pool{
			{Name: fmt.Sprint("main", i), Monitor: "tcp", Endpoints: sorry.Spec.Endpoints[:2]},
			{Name: fmt.Sprint("spare", i), Monitor: "tcp", Endpoints: []policy.Endpoint{both}},
		} {
			s.Pools.Set(pool.Name, policy.Object[policy.Pool]{Spec: pool})
			svc.Steer.Failover = append(svc.Steer.Failover, policy.Branch{Pool: pool.Name})
		}
		s.Services.Set(svc.ID(), policy.Object[policy.Service]{Spec: svc})
	}
	for _, c := range s.AllChecks() {
		s.Verdicts.Set(c.ID, policy.Verdict{Check: c.ID, Status: policy.Up})
	}

	prober, err := probes.New(probes.Config{})
	if err != nil {
		t.Fatal(err)
	}

	w := &recheckWorld{state: s}
	w.Vantage = &Vantage{Reports: NewReportTable(), State: func() *policy.State { return w.state }, ID: func() string { return "m1" }, Prober: prober}
	w.TakeSuspicions("agent")
	return w
}

// report sends a letter for each check: u for up, d for down, and f for a first failure.
func (w *recheckWorld) report(letters string) {
	w.seq++
	r := policy.Report{Vantage: "m2", Boot: 1, Seq: w.seq}
	for i, c := range w.Checks(w.state).Checks {
		o := policy.Opinion{Key: c.Key, Status: policy.Up}
		switch letters[i] {
		case 'd':
			o.Status = policy.Down
		case 'f':
			o.Against = 1
		}
		r.Opinions = append(r.Opinions, o)
	}
	w.AddReport(r)
}

// asked returns a letter for each check: x if the agent is asked to recheck it.
func (w *recheckWorld) asked(mask uint64) string {
	w.Recheck(context.Background())
	list := w.Checks(w.state)
	letters := []byte(strings.Repeat(".", len(list.Checks)))
	for _, key := range masked(decodeSuspicions(w.TakeSuspicions("agent")), mask) {
		if at, ok := list.byKey[key]; ok {
			letters[at] = 'x'
		}
	}
	return string(letters)
}

// The checks are those of the two main endpoints, the spare, and its two addresses.
func TestRecheckOnlyWhatIsNeeded(t *testing.T) {
	for name, c := range map[string]struct{ drained, report, want string }{
		"another endpoint is up":  {"", "fuddd", "....."},
		"the last of its pool":    {"", "fduud", ".x..."},
		"the last of its service": {"", "fdddd", ".x.xx"},
		"two fail together":       {"", "ffddd", "...xx"},
		"the last address":        {"", "uuffd", "....x"},
		"the other is drained":    {"endpoint/main0/b", "fuddd", "...xx"},
		"it is drained itself":    {"endpoint/main0/a", "fdddd", "....."},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newRecheckWorld(t, 1)
			w.state.Controls.Set("c1", policy.Control{ID: "c1", Action: policy.Drain, Target: c.drained})
			w.report(strings.ReplaceAll(c.report, "f", "u"))
			for _, want := range []string{c.want, "....."} {
				w.report(c.report)
				if got := w.asked(atRiskMask); got != want {
					t.Errorf("%s: got %s, want %s", name, got, want)
				}
			}
		})
	}
}

func TestRecheckAfterADrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newRecheckWorld(t, 1)
		w.state.Controls.Set("c1", policy.Control{ID: "c1", Action: policy.Drain, Target: "pool/spare0"})
		w.report("duddd")
		for _, want := range []string{".....", "...xx", "....."} {
			if got := w.asked(undrainedMask); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
			w.state = w.state.Clone()
			w.state.Controls.Delete("c1")
		}
	})
}

// BenchmarkRecheck has the last endpoints of 10,000 services fail at once.
func BenchmarkRecheck(b *testing.B) {
	const n = 10_000
	w := newRecheckWorld(b, n)
	ctx, cancel := context.WithCancel(b.Context())
	cancel() // so that it does not rest

	for b.Loop() {
		b.StopTimer()
		w.report(strings.Repeat("uu", n) + strings.Repeat("ddd", n))
		w.report(strings.Repeat("ff", n) + strings.Repeat("ddd", n))
		b.StartTimer()
		w.Recheck(ctx)
	}
}
