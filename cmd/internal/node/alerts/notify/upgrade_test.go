package notify

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/upgrade"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

func TestUpgradeNotice(t *testing.T) {
	before := nodetest.State(1)
	before.Feature = feature.SafeDefaults - 1
	before.Receivers.Set("hook", policy.Object[notification.Receiver]{Spec: notification.Receiver{Name: "hook"}})

	apply := func(s *policy.State, c change.Change) *policy.State {
		next, out, err := change.Apply(s, s.Index+1, c)
		if err != nil || out.Refused != nil {
			t.Fatalf("%s: %v, %v", change.KindOf(c.Body), err, out.Refused)
		}
		return next
	}
	announced := apply(before, upgrade.Announcement{Level: feature.Latest, Clock: before.Clock}.Change("node/ns1"))
	later := apply(announced, change.Change{Body: change.PutNotified{}})
	delivered := apply(later, change.Change{Body: change.PutNotified{Upto: map[string]uint64{"hook": announced.Index}}})

	for name, c := range map[string]struct {
		states []*policy.State
		want   int
	}{
		"a node that sees every state":  {[]*policy.State{before, announced, later, delivered}, 1},
		"a restart before the delivery": {[]*policy.State{later}, 1},
		"a restart after it":            {[]*policy.State{delivered}, 0},
	} {
		n, old := New(Config{Log: nodetest.DiscardLog()}), policy.NewState()
		for _, s := range c.states {
			n.ObserveState(old, s)
			old = s
		}

		list, _ := n.noticesSince(0)
		if len(list) != c.want {
			t.Errorf("%s: got the notices %+v, want %d", name, list, c.want)
		}

		for _, v := range list {
			named := strings.Contains(v.Text, "www.example.com") && slices.Equal(v.Services, []string{"www.example.com"})
			if !named || v.Firing || v.Severity != notification.Warning || v.Index != announced.Index {
				t.Errorf("%s: got %+v, want a warning about www.example.com that does not fire, at index %d", name, v, announced.Index)
			}
		}
	}
}
