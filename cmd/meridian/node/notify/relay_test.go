package notify

import (
	"bytes"
	"context"
	"errors"
	"net/netip"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/egress"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/notification"
)

func TestRelayAddsTheRoutingKey(t *testing.T) {
	for level, wantKey := range map[int]bool{feature.RelayedKeys - 1: true, feature.RelayedKeys: false} {
		duty, w := newPagerDutyCluster(t, 1)
		leader, other := w.addNotifier(), w.addNotifier()
		state := leader.cfg.State().Clone()
		state.Feature = level
		leader.cfg.State = func() *policy.State { return state }
		leader.cfg.Check = func(netip.AddrPort) error { return errors.New("no route") }
		leader.cfg.Relay = func(ctx context.Context, req RelayRequest) (RelayReply, error) {
			if got := bytes.Contains(req.Body, []byte("k3y")); got != wantKey {
				t.Errorf("level %d: got %s, want the key in it: %v", level, req.Body, wantKey)
			}
			return other.Relay(ctx, req)
		}

		receiver := &state.Receivers.Ref("duty").Spec
		messages, err := leader.buildMessages(receiver, []notification.Notice{{Key: "pool/us", Text: "it is down", Severity: notification.Critical, Firing: true}})
		if err != nil {
			t.Fatal(err)
		}

		if a := leader.sendOrRelay(t.Context(), receiver, messages[0]); a.err != nil || len(duty.incidents()) != 1 {
			t.Errorf("level %d: got the error %v and the incidents %q, want one incident", level, a.err, duty.incidents())
		}
	}
}

func TestProxysOwnReplyIsRelayed(t *testing.T) {
	for _, c := range []struct {
		leader, other     int // the status from each node's proxy; 0 for no proxy
		accepted, refused bool
	}{
		{403, 0, true, false},
		{407, 0, true, false},
		{503, 0, true, false},
		{404, 0, false, true},
		{403, 403, false, true},
		{407, 407, false, false},
		{403, 503, false, false},
		{503, 403, false, false},
	} {
		w := newTestCluster(t, 1, webhookTo(newFakeReceiver(t)))
		leader, other := w.addNotifier(), w.addNotifier()
		leader.cfg.Relay = other.Relay
		leader.cfg.Proxy = &egress.Proxy{URL: newFakeReceiver(t, c.leader).URL}
		if c.other != 0 {
			other.cfg.Proxy = &egress.Proxy{URL: newFakeReceiver(t, c.other).URL}
		}

		a := leader.sendAll(t.Context(), &w.State().Receivers.Ref("ops").Spec, []notification.Notice{{Event: "config"}}, leader.sendOrRelay)
		if a.accepted() != c.accepted || a.refused != c.refused {
			t.Errorf("%d, then %d: got %+v, want accepted %v and refused %v", c.leader, c.other, a, c.accepted, c.refused)
		}
	}
}
