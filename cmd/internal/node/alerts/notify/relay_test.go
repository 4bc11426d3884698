package notify

import (
	"bytes"
	"context"
	"errors"
	"net/netip"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/egress"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

func TestRelayAddsTheRoutingKey(t *testing.T) {
	duty, w := newPagerDutyCluster(t, 1)
	leader, other := w.addNotifier(), w.addNotifier()
	leader.cfg.Check = func(netip.AddrPort) error { return errors.New("no route") }
	leader.cfg.Relay = func(ctx context.Context, req RelayRequest) (RelayReply, error) {
		if bytes.Contains(req.Body, []byte("k3y")) {
			t.Errorf("got %s, want no key in it", req.Body)
		}
		return other.Relay(ctx, req)
	}

	receiver := &leader.cfg.State().Receivers.Ref("duty").Spec
	messages, err := leader.buildMessages(receiver, []notification.Notice{{Key: "pool/us", Text: "it is down", Severity: notification.Critical, Firing: true}})
	if err != nil {
		t.Fatal(err)
	}

	if a := leader.sendOrRelay(t.Context(), receiver, messages[0]); a.err != nil || len(duty.incidents()) != 1 {
		t.Errorf("got the error %v and the incidents %q, want one incident", a.err, duty.incidents())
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
