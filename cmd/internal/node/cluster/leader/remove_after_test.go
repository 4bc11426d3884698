package leader

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// The endpoint a has a removeAfter of one minute. Each phase gives the votes on a, and on the rest of its pool.
func TestRemoveAfterCountsOnlyLoneFailures(t *testing.T) {
	type phase struct {
		seconds   int
		a, others policy.Status // unknown: nobody reports
	}
	lone := phase{40, policy.Down, policy.Up}

	for name, c := range map[string]struct {
		phases  []phase
		removed bool
	}{
		"too short":         {[]phase{lone}, false},
		"long enough":       {[]phase{lone, lone}, true},
		"an outage":         {[]phase{{300, policy.Down, policy.Down}, lone}, false},
		"around an outage":  {[]phase{lone, {300, policy.Down, policy.Down}, {90, policy.Down, policy.Up}}, true},
		"a recovery":        {[]phase{lone, {60, policy.Up, policy.Up}, lone}, false},
		"a stalled verdict": {[]phase{{10, policy.Down, policy.Up}, {seconds: 300}}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := nodetest.State(3)
			s.Feature = feature.Latest
			s.Services.Delete("www.example.com") // it has no zone
			pool, _ := s.Pools.Get("web")
			pool.Spec.Endpoints[0].RemoveAfter = units.Duration(time.Minute)
			s.Pools.Set("web", pool)

			l := newTestLeader(t, s)
			defer l.start(t)()

			seq := uint64(0)
			for _, p := range c.phases {
				for range p.seconds {
					seq++
					for id := range s.Members.All {
						if p.a != policy.Unknown {
							l.Reports.Add(nodetest.Report(s, id, seq, p.a, p.others, p.others))
						}
					}
					time.Sleep(time.Second)
					synctest.Wait()
				}
			}

			if removed := l.Latest().Pools.Ref("web").Spec.EndpointIndex("a") < 0; removed != c.removed {
				t.Errorf("%s: removed is %v after %s", name, removed, l.Summary())
			}
		})
	}
}

func TestEmptiedDrainWaitsForItsWindow(t *testing.T) {
	open, closed := policy.NodeWindow{ClosesAt: time.Now().Add(time.Hour)}, policy.NodeWindow{ClosesAt: time.Now().Add(-time.Hour)}
	lagging := policy.SecondaryWindow{Behind: []string{"example.com"}}

	for name, c := range map[string]struct {
		window policy.Window
		ended  bool
	}{
		"open":                {policy.Window{State: policy.WindowDraining, Nodes: []policy.NodeWindow{closed, open}}, false},
		"open without ns3":    {policy.Window{State: policy.WindowIncomplete, Nodes: []policy.NodeWindow{open, {}}}, false},
		"open at a secondary": {policy.Window{State: policy.WindowDraining, Nodes: []policy.NodeWindow{closed}, Secondaries: policy.SecondaryWindow{ClosesAt: open.ClosesAt}}, false},
		"closed":              {policy.Window{State: policy.WindowDrained, Nodes: []policy.NodeWindow{closed}}, true},
		"closed without ns3":  {policy.Window{State: policy.WindowIncomplete, Nodes: []policy.NodeWindow{closed, {}}}, true},
		"a secondary lags":    {policy.Window{State: policy.WindowDraining, Nodes: []policy.NodeWindow{closed}, Secondaries: lagging}, true},
	} {
		s := nodetest.State(3)
		s.Feature = feature.Latest
		s.Controls.Set("c5", policy.Control{ID: "c5", Target: "endpoint/web/gone", Action: policy.Drain})
		s.EmptiedDrains.Set("c5", policy.EmptiedDrain{Target: "endpoint/web/gone", Index: 6})

		l := newTestLeader(t, s)
		l.Windows = func(context.Context, []policy.WindowQuery) []policy.Window { return []policy.Window{c.window} }
		l.EndEmptiedDrains(t.Context())
		if ended := !l.Latest().Controls.Has("c5"); ended != c.ended {
			t.Errorf("%s: ended is %v", name, ended)
		}
	}
}

func TestBoundDrainOutlastsAReboot(t *testing.T) {
	closed := policy.Window{State: policy.WindowDrained, Nodes: []policy.NodeWindow{{ClosesAt: time.Now().Add(-time.Minute)}}}
	for away, want := range map[time.Duration]bool{time.Minute: false, time.Hour: true} {
		s := nodetest.State(3)
		s.Feature = feature.Latest
		binding := &policy.MachineBinding{Linger: units.Duration(10 * time.Minute), GoneAt: 1}
		s.Controls.Set("c5", policy.Control{ID: "c5", Target: "endpoint/web/gone", Action: policy.Drain, Binding: binding})
		s.EmptiedDrains.Set("c5", policy.EmptiedDrain{Target: "endpoint/web/gone", Index: 6})

		l := newTestLeader(t, s)
		l.Clock = func() int64 { return int64(away) }
		l.Windows = func(context.Context, []policy.WindowQuery) []policy.Window { return []policy.Window{closed} }
		l.EndEmptiedDrains(t.Context())
		if ended := !l.Latest().Controls.Has("c5"); ended != want {
			t.Errorf("after %v: ended = %v, want %v", away, ended, want)
		}
	}
}
