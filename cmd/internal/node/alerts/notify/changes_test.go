package notify

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

func TestNoticesNameARecentChange(t *testing.T) {
	w := newTestCluster(t, 203)
	scaled := w.State().Pools.Ref("us1").Spec
	scaled.Endpoints = scaled.Endpoints[:2]
	w.apply(change.PutObject{Config: policy.Config{Pools: []policy.Pool{scaled}}})

	pool := w.State().Pools.Ref("eu").Spec
	pool.Endpoints = []policy.Endpoint{{Name: "a", Address: netip.MustParseAddr("203.0.113.2")}}
	w.apply(change.PutObject{Config: policy.Config{Pools: []policy.Pool{pool}}})

	s := w.State()
	for _, c := range []struct {
		key   string
		after time.Duration
		named bool
	}{
		{"endpoint/eu/a", time.Minute, true},
		{"region/eu", time.Minute, true},
		{"region/us", time.Minute, false},
		{"endpoint/us1/e200", time.Minute, false}, // only another endpoint changed
		{"pool/eu", time.Hour, false},
		{"pool/eu", -time.Minute, false},
		{"pool/us0", time.Minute, false}, // it was only created
	} {
		conds := conditions{c.key: {down: true, since: s.Clock + int64(c.after)}}
		if text := (&Notifier{conds: conds, condsState: s}).firing()[0].Text; strings.Contains(text, "meridian undo") != c.named {
			t.Errorf("%s, down %v after the change: got %q, want an undo command: %v", c.key, c.after, text, c.named)
		}
	}
}

func TestOnlyAChangeThatCanFailIsSuspected(t *testing.T) {
	for name, c := range map[string]struct {
		edit      func(*policy.Config)
		suspected bool
	}{
		"ttl":          {func(c *policy.Config) { c.Services[0].TTL = &policy.TTL{Max: 20, Min: 20} }, false},
		"interval":     {func(c *policy.Config) { c.Monitors[0].Interval = units.Duration(time.Second) }, false},
		"rise":         {func(c *policy.Config) { c.Monitors[0].Rise = 5 }, false},
		"usual limit":  {func(c *policy.Config) { c.Monitors[0].MaxFailureRate = new(units.Percent(20)) }, false},
		"strict limit": {func(c *policy.Config) { c.Monitors[0].MaxFailureRate = new(units.Percent(1)) }, true},
		"label":        {func(c *policy.Config) { c.Pools[0].Endpoints[0].Labels = map[string]string{"team": "a"} }, false},
		"minAvailable": {func(c *policy.Config) { c.Pools[0].MinAvailable.Count = 1 }, false},
		"port":         {func(c *policy.Config) { c.Monitors[0].TCP = &monitor.TCPCheck{Port: 81} }, true},
		"tree":         {func(c *policy.Config) { c.Services[0].Steer = policy.Steering{Pool: "eu"} }, false},
	} {
		w := newTestCluster(t, 1, webhookTo(newFakeReceiver(t)))
		n, s := w.addNotifier(), w.State()
		config := policy.Config{
			Services: []policy.Service{s.Services.Ref(www).Spec},
			Monitors: []monitor.Monitor{s.Monitors.Ref("web").Spec},
			Pools:    []policy.Pool{s.Pools.Ref("eu").Spec},
		}
		config.Pools[0].Endpoints = slices.Clone(config.Pools[0].Endpoints)
		c.edit(&config)

		w.apply(change.PutConfig{Config: config, Merge: true})
		w.setVerdicts(policy.Down, "us0/e0@web", "eu/a@web")
		if got := noticesOf(n, "service/"+www); len(got) != 1 || strings.Contains(got[0].Text, "meridian undo") != c.suspected {
			t.Errorf("after a new %s, want a suspect: %v; got %+v", name, c.suspected, got)
		}
	}
}

func TestLargeLossIsOneNotice(t *testing.T) {
	old := newTestCluster(t, 1).State()
	next := old.Clone()
	next.NameLosses.Set("1", policy.NameLoss{Revision: old.Revision, Actor: "t", Count: 30})

	list := append(diffNotices(old, next, nil, nil), diffNotices(next, next, nil, nil)...)
	if len(list) != 1 || list[0].Severity != notification.Warning || !strings.HasSuffix(list[0].Text, fmt.Sprint("meridian undo ", old.Revision)) {
		t.Errorf("want one warning with the undo command, got %+v", list)
	}
}

func TestRemovedReceiverHearsOfTheLoss(t *testing.T) {
	p := newFakeReceiver(t)
	w := newTestCluster(t, 1, webhookTo(p))
	w.lead(w.addNotifier())

	w.mu.Lock()
	w.state = w.state.Clone()
	w.state.Receivers.Delete("ops")
	w.state.NameLosses.Set("1", policy.NameLoss{Revision: w.state.Revision, At: w.state.Clock, Count: 30})
	w.mu.Unlock()

	w.apply(change.ExpireControls{})
	eventually(t, "the loss is delivered", func() bool { return strings.Contains(allBodies(p), "names-lost") })
}

func TestRemovingAMonitorIsNoRecovery(t *testing.T) {
	s := newScenario(t)
	s.step(setVerdict("us", policy.Down), "pool/us down", "region/us down")
	s.step(setVerdict("eu", policy.Down), "pool/eu down", "region/eu down", "service/"+www+" down")

	text := s.step(func(s *policy.State) {
		o, _ := s.Pools.Get("eu")
		o.Spec.Monitor = ""
		s.Pools.Set("eu", o)
		s.Verdicts.Delete("eu/a@m")
	}, "pool/eu up", "region/eu up", "service/"+www+" up")
	if strings.Count(text, "is no longer monitored") != 4 {
		t.Errorf("want the endpoint, pool, region and service to be no longer monitored, got %q", text)
	}
}

func TestUndoIsAdvisedOnlyIfItCouldHelp(t *testing.T) {
	const all = "eu/a us0/e0 us0/e1"
	other := policy.Endpoint{Name: "new", Address: netip.MustParseAddr("192.0.2.9")}

	remove := func(c *policy.Config) { c.Pools[0].Endpoints = c.Pools[0].Endpoints[:1] }
	replace := func(c *policy.Config) { c.Pools[0].Endpoints[1] = other }
	add := func(c *policy.Config) { c.Pools[0].Endpoints = append(c.Pools[0].Endpoints, other) }
	reweigh := func(c *policy.Config) { c.Pools[0].Endpoints[0].Weight = new(5) }
	dropStandby := func(c *policy.Config) { c.Services[0].Steer = policy.Steering{Pool: "us0"} }
	deleteStandby := func(c *policy.Config) {
		dropStandby(c)
		c.Pools = c.Pools[:1]
	}

	for name, c := range map[string]struct {
		before string // what is down
		edit   func(*policy.Config)
		after  string
		want   bool
	}{
		"dead server removed":     {"us0/e1", remove, "us0/e0 eu/a", false},
		"working server removed":  {"", remove, "us0/e0 eu/a", true},
		"dead server replaced":    {"us0/e1", replace, "us0/e0 us0/new eu/a", false},
		"working server replaced": {"", replace, "us0/e0 us0/new eu/a", true},
		"server added":            {"", add, all + " us0/new", false},
		"weight changed":          {"", reweigh, all, false},
		"working standby dropped": {"", dropStandby, "us0/e0 us0/e1", true},
		"dropped standby fails":   {"", dropStandby, all, false},
		"working standby deleted": {"", deleteStandby, "us0/e0 us0/e1", true},
		"dead standby deleted":    {"eu/a", deleteStandby, "us0/e0 us0/e1", false},
	} {
		w := newTestCluster(t, 2, webhookTo(newFakeReceiver(t)))
		n, s := w.addNotifier(), w.State()
		judge := func(status policy.Status, endpoints string) {
			for e := range strings.FieldsSeq(endpoints) {
				w.setVerdicts(status, e+"@web")
			}
		}

		config := policy.Config{
			Regions:       []policy.Region{{Name: "us"}, {Name: "eu"}},
			Services:      []policy.Service{s.Services.Ref(www).Spec},
			Monitors:      []monitor.Monitor{s.Monitors.Ref("web").Spec},
			Pools:         []policy.Pool{s.Pools.Ref("us0").Spec, s.Pools.Ref("eu").Spec},
			Notifications: []notification.Receiver{s.Receivers.Ref("ops").Spec},
		}
		config.Pools[0].Endpoints = slices.Clone(config.Pools[0].Endpoints)
		c.edit(&config)

		judge(policy.Up, all)
		judge(policy.Down, c.before)
		w.apply(change.PutConfig{Config: config})
		judge(policy.Down, c.after)

		got := noticesOf(n, "service/"+www)
		if len(got) != 1 || strings.Contains(got[0].Text, "Bring a server back. It began soon after") != c.want {
			t.Errorf("%s: got %+v, want an undo after the remedy: %v", name, got, c.want)
		}
	}
}

// A node that is cut off finds the new server down before the state does.
func TestUndoNeverRestoresADeadAddress(t *testing.T) {
	for before, want := range map[policy.Status]bool{policy.Up: true, policy.Down: false} {
		w := newTestCluster(t, 2, webhookTo(newFakeReceiver(t)))
		w.setVerdicts(before, "us0/e1@web")

		pool := w.State().Pools.Ref("us0").Spec
		pool.Endpoints = slices.Clone(pool.Endpoints)
		pool.Endpoints[1].Address = netip.MustParseAddr("192.0.2.9")
		w.apply(change.PutConfig{Config: policy.Config{Pools: []policy.Pool{pool}}, Merge: true})
		w.setVerdicts(policy.Up, "us0/e1@web")

		s := w.State()
		if text := assess.SuspectsIn(s).Find(time.Unix(0, s.Clock), "endpoint/us0/e1", nil).String(); (text != "") != want {
			t.Errorf("the old address was %v: got %q, want an undo: %v", before, text, want)
		}
	}
}

func TestUndoOfARepairIsNeverAdvised(t *testing.T) {
	edits := map[string]func(*policy.State) policy.Config{
		"monitor": func(*policy.State) policy.Config {
			return policy.Config{Monitors: []monitor.Monitor{{Name: "web", TCP: &monitor.TCPCheck{Port: 81}}}}
		},
		"probed address": func(s *policy.State) policy.Config {
			pool := s.Pools.Ref("us0").Spec
			pool.Endpoints = slices.Clone(pool.Endpoints)
			for i := range pool.Endpoints {
				pool.Endpoints[i].Probe = &monitor.ProbeTarget{Port: 81}
			}
			return policy.Config{Pools: []policy.Pool{pool}}
		},
	}

	for name, edit := range edits {
		for _, servers := range []int{2, 150} { // the audit log does not list so many
			for before, want := range map[policy.Status]bool{policy.Up: true, policy.Down: false} {
				w := newTestCluster(t, servers)
				var checks []string
				for i := range servers {
					checks = append(checks, fmt.Sprintf("us0/e%d@web", i))
				}

				w.setVerdicts(before, checks...)
				w.apply(change.PutConfig{Config: edit(w.State()), Merge: true})
				w.setVerdicts(policy.Up, checks...)
				w.setVerdicts(policy.Down, checks...)

				s := w.State()
				for _, target := range []string{"pool/us0", "endpoint/us0/e1"} {
					if text := assess.SuspectsIn(s).Find(time.Unix(0, s.Clock), target, nil).String(); (text != "") != want {
						t.Errorf("%s, with %d servers %v before a new %s: got %q, want an undo: %v", target, servers, before, name, text, want)
					}
				}
			}
		}
	}
}
