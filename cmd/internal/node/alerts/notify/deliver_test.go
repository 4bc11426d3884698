package notify

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/egress"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

func TestOversizedReplyFailsOneAttempt(t *testing.T) {
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Long", strings.Repeat("x", 2*maxReplyBytes))
	}))
	defer receiver.Close()

	failures := 0
	n := New(Config{
		Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}, Check: func(netip.AddrPort) error { return nil }, Failed: func() { failures++ },
	})
	if _, err := n.CallOnce(t.Context(), notification.WebhookCall{URL: receiver.URL}); err == nil || !strings.Contains(err.Error(), "exceeded") || failures != 1 {
		t.Errorf("%v, with %d failures counted", err, failures)
	}
}

func TestFailureLastsUntilAnEditOrSuccess(t *testing.T) {
	broken := newFakeReceiver(t, http.StatusForbidden, http.StatusForbidden)
	receiver := notification.Receiver{Name: "ops", Webhook: &notification.WebhookReceiver{URL: broken.URL}}
	w := newTestCluster(t, 2, receiver)
	n := w.addNotifier()

	fail := func() {
		t.Helper()
		if _, err := n.Test(t.Context(), "ops"); err != nil || n.Status().Receivers[0].Failing == "" {
			t.Fatalf("no failure is recorded: %v", err)
		}
	}
	forgotten := func() bool { return n.Status().Receivers[0].Failing == "" }

	stop := w.lead(n)
	fail()
	receiver.Webhook = &notification.WebhookReceiver{URL: broken.URL + "/other"}
	receiver.Route = &notification.Route{Severities: []string{notification.Critical}} // so that the edit is not delivered
	w.apply(change.PutConfig{Config: policy.Config{Notifications: []notification.Receiver{receiver}}, Merge: true})
	eventually(t, "an edit forgets the failure", forgotten)

	fail()
	stop()

	n = w.addNotifier()
	w.lead(n)
	if forgotten() {
		t.Error("got no failure from the next leader, want that of the last")
	}

	if _, err := n.Test(t.Context(), "ops"); err != nil || w.State().FailingReceivers.Len() > 0 {
		t.Errorf("got the error %v and %d failing receivers after a success, want none", err, w.State().FailingReceivers.Len())
	}
}

func TestPlainHTTPErrorNamesTheProxy(t *testing.T) {
	for code, want := range map[int]string{401: "password in proxy.url", 407: "password in proxy.url", 502: "from the proxy"} {
		proxy := newFakeReceiver(t, code)
		n := newTestCluster(t, 1, webhookTo(newFakeReceiver(t))).addNotifier()
		n.cfg.Proxy = &egress.Proxy{URL: "http://u:hunter2@" + proxy.Listener.Addr().String()}

		if d, _ := n.Test(t.Context(), "ops"); !strings.Contains(d.Error, want) || strings.Contains(d.Error, "hunter2") {
			t.Errorf("got %q, want %q without the password", d.Error, want)
		}
	}
}
