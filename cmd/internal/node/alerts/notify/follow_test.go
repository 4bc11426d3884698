package notify

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// Follow reports what happened while the node was down, however many states came before it began, and what happens later.
func TestFollowStartsFromTheInitialState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t, 2, notification.Receiver{Name: "chat", Slack: &notification.SlackReceiver{URL: secrets.Ref{Secret: "url"}}})
		initial := w.State()
		w.setVerdicts(policy.Down, "us0/e0@web")

		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		n := New(Config{State: w.State})
		go n.Follow(ctx, initial, w.changed)

		time.Sleep(time.Second)
		w.setVerdicts(policy.Up, "us0/e0@web")
		time.Sleep(time.Second)

		var got []string
		list, _, _ := n.noticesSince(0)
		for _, v := range list {
			got = append(got, v.Key+" "+v.What)
		}
		if want := []string{"endpoint/us0/e0 down", "endpoint/us0/e0 up"}; !slices.Equal(got, want) {
			t.Errorf("the notices are %q, want %q", got, want)
		}
	})
}
