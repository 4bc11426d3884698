package notify

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/meridian/test/tier"
	"github.com/meridian-gtm/meridian/policy/notification"
)

// newCaller returns a notifier that may call receivers on loopback.
func newCaller() *Notifier {
	return New(Config{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}, Check: func(netip.AddrPort) error { return nil }, Failed: func() {}})
}

func TestCallOutlastsANotification(t *testing.T) {
	tier.NotQuick(t)
	t.Parallel()

	// The receiver answers a call only once a notification, which it was sent later, has timed out.
	n := newCaller()
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if req.URL.Path == "/notify" {
			<-req.Context().Done()
			return
		}

		m := message{url: "http://" + req.Host + "/notify", header: http.Header{}}
		if a := n.post(t.Context(), &notification.Receiver{}, m); a.err == nil {
			t.Error("a notification has no time limit")
		}
	}))
	defer receiver.Close()

	if code, err := n.CallOnce(t.Context(), notification.WebhookCall{URL: receiver.URL}); code != http.StatusOK || err != nil {
		t.Errorf("the call returned %d, %v, want 200", code, err)
	}
}

func TestEachFailedCallIsReported(t *testing.T) {
	var calls atomic.Int32
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader([]int{429, 503, 200}[calls.Add(1)-1])
	}))
	defer receiver.Close()

	var codes []int
	var harmless []bool
	code, err := newCaller().CallUntilDone(t.Context(), notification.WebhookCall{URL: receiver.URL}, func(code int, err error) {
		_, noEffect := err.(noEffectError)
		codes, harmless = append(codes, code), append(harmless, noEffect)
	})

	if code != http.StatusOK || err != nil || !slices.Equal(codes, []int{429, 503}) || !slices.Equal(harmless, []bool{true, false}) {
		t.Errorf("the call returned %d, %v, after the failures %v, of which these had no effect: %v", code, err, codes, harmless)
	}
}
