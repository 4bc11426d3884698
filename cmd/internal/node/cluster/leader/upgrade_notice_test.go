package leader

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/upgrade"
)

func TestReceiversHearBeforeTheLevelRises(t *testing.T) {
	never := func(int) bool { return false }
	at := func(second int) func(int) bool { return func(now int) bool { return now == second } }

	for name, c := range map[string]struct {
		delay            time.Duration
		down             bool
		adds, newLeader  func(second int) bool
		announced        []int // the seconds of the announcements; nil if they do not matter
		earliest, latest int   // second of the rise
	}{
		"a short delay":           {time.Second, false, never, never, []int{0}, 10, 11},
		"a longer delay":          {time.Minute, false, never, never, []int{0}, 60, 61},
		"a new leader":            {time.Minute, false, never, at(20), []int{0}, 60, 61},
		"a receiver that is down": {time.Minute, true, never, never, []int{0}, 120, 121},
		"a further service":       {time.Minute, false, at(50), never, []int{0, 50}, 110, 111},
		"services without end":    {time.Second, false, func(int) bool { return true }, never, nil, 61, 200},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := nodetest.State(1)
				s.Feature, s.Cluster.ID = feature.SafeDefaults-1, "c"
				s.Receivers.Set("hook", policy.Object[notification.Receiver]{Spec: notification.Receiver{Name: "hook"}})
				l := newTestLeader(t, s)
				l.Upgrade = &UpgradeTimer{Delay: c.delay}

				var announced []int
				var last upgrade.Announcement
				second := 0
				for ; second <= c.latest; second++ {
					l.Current = l.Current.Clone()
					if c.adds(second) {
						l.Current.Revision++
						svc := policy.Service{Name: dnszone.MustName(time.Duration(second*1e9).String() + ".example.com"), Steer: policy.Steering{Pool: "web"}}
						l.Current.Services.Set(svc.ID(), policy.Object[policy.Service]{Rev: l.Current.Revision, Spec: svc})
					}
					if c.newLeader(second) {
						l.announcer = announcer{}
					}
					if !c.down {
						l.Current.Notified.Set("hook", l.Current.Index)
					}

					l.raiseFeatureLevel(t.Context())
					if l.Latest().Feature >= feature.SafeDefaults {
						break
					}
					if a := upgrade.LastAnnouncement(l.Latest(), feature.Latest); a != last {
						last, announced = a, append(announced, second)
					}
					time.Sleep(time.Second)
				}

				if second < c.earliest || second > c.latest {
					t.Errorf("the level rose after %d s or more, want %d to %d", second, c.earliest, c.latest)
				}
				if c.announced != nil && !slices.Equal(announced, c.announced) {
					t.Errorf("announced at %v s, want %v", announced, c.announced)
				}
			})
		})
	}
}
