package leader

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
)

func TestDutiesEndCanaries(t *testing.T) {
	for name, c := range map[string]struct {
		hold      bool
		abort     []string
		spoil     func(*policy.State)
		at        time.Duration // when the canary ends
		published bool
		state     string
	}{
		"passed": {at: time.Minute, published: true, state: policy.CanaryPassed},
		"held":   {hold: true, at: time.Minute, state: policy.CanaryPassed},
		"stale":  {abort: []string{"signal:slo"}, at: 30 * time.Second, state: policy.CanaryAborted}, // the signal is never refreshed
		"no place": {spoil: func(s *policy.State) {
			s.ReviewRules.Set("r", policy.Object[policy.ReviewRule]{Spec: policy.ReviewRule{Name: "r", Kinds: []string{"region"}}})
		}, at: time.Minute, state: policy.CanaryAborted},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, id := nodetest.StateWithCanary(t, c.hold, c.abort...)
				if c.spoil != nil {
					s = s.Clone()
					c.spoil(s)
				}

				l := newTestLeader(t, s)
				l.AllowRejections = true
				defer l.start(t)()

				draft := func() policy.Draft {
					v, _ := l.Latest().Drafts.Get(id)
					return v
				}
				time.Sleep(c.at - 2*time.Second)

				if v := draft(); !v.Running("ns1") {
					t.Fatalf("ended too early: %+v", v.Canary)
				}

				time.Sleep(4 * time.Second)
				v := draft()
				if v.Canary.State != c.state || (v.Closed == policy.DraftPublished) != c.published || l.Latest().Regions.Has("sa") != c.published {
					t.Fatalf("%+v with the canary %+v", v, v.Canary)
				}
				if c.state == policy.CanaryAborted && v.Canary.Problem == "" {
					t.Fatal("it does not say why")
				}
			})
		})
	}
}
