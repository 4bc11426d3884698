package events

import (
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

func TestWhatCountsAsAChange(t *testing.T) {
	old := nodetest.State(2)
	old.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Up, At: 1})
	measure := func(ms float64, report int) func(*policy.State) {
		rtt := feed.RTT{Region: "eu", Ms: ms, At: int64(report), Samples: 10 * report}
		return func(s *policy.State) { s.Latencies.Set("country/FR", feed.Latency{Regions: []feed.RTT{rtt}}) }
	}
	measure(20, 1)(old)

	for name, c := range map[string]struct {
		edit func(*policy.State)
		want bool
	}{
		"a tick of the clock": {func(s *policy.State) { s.Clock++ }, false},
		"a request's outcome": {func(s *policy.State) { s.Requests.Set("r", policy.Outcome{}) }, false},
		"a load":              {func(s *policy.State) { s.Loads.Set("pool/web", feed.Load{Value: 7}) }, false},
		"a repeated signal":   {func(s *policy.State) { s.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Up, At: 2}) }, false},
		"a changed signal":    {func(s *policy.State) { s.Signals.Set("ok", policy.Signal{Name: "ok", Status: policy.Down, At: 2}) }, true},
		"a token":             {func(s *policy.State) { s.Tokens.Set("t", policy.Token{}) }, true},
		"a user":              {func(s *policy.State) { s.Users.Set("ann", policy.User{}) }, true},
		"a draft":             {func(s *policy.State) { s.Drafts.Set("d1", policy.Draft{}) }, true},
		"a switch":            {func(s *policy.State) { s.Switches.Set("freeze", policy.Switch{}) }, true},
		"a report":            {func(s *policy.State) { s.Reports.Set("f1", policy.EvacuationReport{}) }, true},
		"a repeated latency":  {measure(20, 2), false},
		"a changed latency":   {measure(90, 2), true},
		"single sign-on":      {func(s *policy.State) { s.Cluster.OIDC = &policy.OIDC{} }, true},
	} {
		next := old.Clone()
		next.Index++
		c.edit(next)

		log := New("ns1")
		_, changed := log.LastChange()
		log.EmitChanges(old, next)

		if _, now := log.LastChange(); (now != changed) != c.want {
			t.Errorf("%s counts as a change: %t, want %t", name, !c.want, c.want)
		}
	}
}
