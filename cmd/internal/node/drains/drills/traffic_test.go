package drills

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// sharedServer returns a state with one address in three pools, of which a service uses the pool copy.
func sharedServer() *policy.State {
	s := policy.NewState()
	s.Feature = feature.Evidence
	for _, name := range []string{"main", "copy", "unused"} {
		endpoints := []policy.Endpoint{{Name: "a", Address: netip.MustParseAddr("192.0.2.1")}}
		s.Pools.Set(name, policy.Object[policy.Pool]{Spec: policy.Pool{Name: name, Endpoints: endpoints}})
	}

	shop := policy.Service{Name: dnszone.MustName("shop.example.com"), Steer: policy.Steering{Pool: "copy"}}
	s.Services.Set(shop.ID(), policy.Object[policy.Service]{Spec: shop})
	return s
}

func TestDrillsFindSharedAddresses(t *testing.T) {
	s := sharedServer()
	for _, c := range []struct {
		target    string
		out, want []string
	}{
		{"pool/main", []string{"endpoint/main/a"}, []string{"endpoint/copy/a"}},
		{"region/us", []string{"endpoint/main/a", "endpoint/copy/a"}, nil},
		{"service/www.example.com", []string{"endpoint/main/a"}, nil},
	} {
		if got := twinsOf(s, []string{c.target}, c.out).InUse; !slices.Equal(got, c.want) {
			t.Errorf("%s: the twins in use are %v, want %v", c.target, got, c.want)
		}
	}
}

// envWithRates is an environment in which the TTL window has closed, and each endpoint used to get 100 requests a second.
type envWithRates struct {
	Env
	now map[string]float64
}

func (envWithRates) served() *snapshot.Snapshot { return nil }

func (envWithRates) windowEnd(context.Context, *policy.State, *policy.Drill, uint64, bool) (time.Time, []string, error) {
	return time.Time{}, nil, nil
}

func (env envWithRates) tail(_ context.Context, q tail.Query) *tail.Curve {
	c := &tail.Curve{}
	for _, e := range q.Endpoints {
		c.Rows = append(c.Rows, tail.Row{Endpoint: e.ID, Kind: tail.Requests, Before: new(100.0), Rate: new(env.now[e.ID]), Complete: true})
	}
	return c
}

func TestStepsAndReportsAgree(t *testing.T) {
	for name, c := range map[string]struct {
		own, twin, floor float64
		twinDrained      bool
		problem          string
	}{
		"gone":             {0, 0, 0, true, ""},
		"staying":          {2, 0, 0, true, "at 2%"},
		"under the floor":  {2, 0, 2, true, ""},
		"a twin's clients": {0, 50, 0, true, "at endpoint/copy/a"},
		"a twin in use":    {0, 0, 0, false, "served through endpoint/copy/a"},
	} {
		s := sharedServer()
		if c.twinDrained {
			s.Controls.Set("c1", policy.Control{ID: "c1", Target: "pool/copy", Action: policy.Drain})
		}

		r := policy.Drill{Steps: []policy.DrillStepRun{
			{Drain: []string{"pool/main"}, StartedAt: 1, Controls: []string{"c2"}},
			{UntilBelow: "1%", Floor: c.floor},
		}}
		term := &leader.Term{State: func() *policy.State { return s }, Clock: func() int64 { return 1 }}
		d := NewRunner(term, envWithRates{now: map[string]float64{"endpoint/main/a": c.own, "endpoint/copy/a": c.twin}})
		if out, _ := d.awaitTraffic(t.Context(), &r, 1); (out.Problem == "") != (c.problem == "") || !strings.Contains(out.Problem, c.problem) {
			t.Errorf("%s: the step ends with %q", name, out.Problem)
		}

		report := d.addTail(t.Context(), policy.EvacuationReport{Steps: r.Steps, At: policy.EvacuationTimes{Decided: 1}}, []string{"endpoint/main/a"})
		if v, _ := drill.TrafficVerdict(&report); v.Left() != (c.problem == "") || !strings.Contains(v.Text, c.problem) {
			t.Errorf("%s: the report says %s: %s", name, v.Result, v.Text)
		}
	}
}
