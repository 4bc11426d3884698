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

// announcedStates returns a state with a receiver, and those after an announcement, another change and the delivery.
func announcedStates(t *testing.T) (before, announced, later, delivered *policy.State) {
	before = nodetest.State(1)
	before.Feature = feature.SafeDefaults - 1
	before.Receivers.Set("hook", policy.Object[notification.Receiver]{Spec: notification.Receiver{Name: "hook"}})

	apply := func(s *policy.State, c change.Change) *policy.State {
		next, out, err := change.Apply(s, s.Index+1, c)
		if err != nil || out.Refused != nil {
			t.Fatalf("%s: %v, %v", change.KindOf(c.Body), err, out.Refused)
		}
		return next
	}
	announced = apply(before, upgrade.Announcement{Level: feature.Latest, Clock: before.Clock}.Change("node/ns1"))
	later = apply(announced, change.Change{Body: change.PutNotified{}})
	delivered = apply(later, change.Change{Body: change.PutNotified{Upto: map[string]uint64{"hook": announced.Index}}})
	return before, announced, later, delivered
}

func TestUpgradeNotice(t *testing.T) {
	before, announced, later, delivered := announcedStates(t)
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
		if n.previewed != nil {
			<-n.previewed
		}

		list, _, _ := n.noticesSince(0)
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

func TestPreviewDelaysNoOtherNotice(t *testing.T) {
	before, announced, later, _ := announcedStates(t)
	n := New(Config{Node: "ns1", Log: nodetest.DiscardLog(), State: func() *policy.State { return later }})
	n.ObserveState(policy.NewState(), before)

	slow := make(chan struct{})
	n.previewed = slow
	n.ObserveState(before, announced)
	n.ObserveState(announced, later)
	n.LeaderChanged("ns2", 2)

	w := &worker{n: n, receiver: &notification.Receiver{Name: "hook"}}
	if list := w.read(); len(list) != 1 || list[0].Event != "leader" || w.index >= announced.Index {
		t.Errorf("during the preview: got %+v and the index %d, want the new leader and less than %d", list, w.index, announced.Index)
	}

	close(slow)
	<-n.previewed
	if list := w.read(); len(list) != 1 || list[0].What != upgradeAhead || w.index < announced.Index {
		t.Errorf("after the preview: got %+v and the index %d, want its notice and at least %d", list, w.index, announced.Index)
	}
}
