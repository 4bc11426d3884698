package notify

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// newCaller returns a notifier that may call receivers on loopback.
func newCaller() *Notifier {
	return New(Config{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}, Check: func(netip.AddrPort) error { return nil }, Failed: func() {}})
}

func TestCallOutlastsANotification(t *testing.T) {
	tier.Gate(t)
	t.Parallel()

	// The receiver finishes a call only once a notification, which it was sent later, has timed out.
	n := newCaller()
	var finished atomic.Int32
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		switch req.URL.Path {
		case "/notify":
			<-req.Context().Done()
			return
		case "/status-first":
			w.(http.Flusher).Flush()
		}

		m := message{url: "http://" + req.Host + "/notify", header: http.Header{}}
		if a := n.post(t.Context(), &notification.Receiver{}, m); a.err != nil && req.Context().Err() == nil {
			finished.Add(1)
		}
	}))
	defer receiver.Close()

	var calls sync.WaitGroup
	for _, path := range []string{"/status-last", "/status-first"} {
		calls.Go(func() {
			if code, err := n.CallOnce(t.Context(), notification.WebhookCall{URL: receiver.URL + path}); code != http.StatusOK || err != nil {
				t.Errorf("the call of %s returned %d, %v, want 200", path, code, err)
			}
		})
	}

	calls.Wait()
	if got := finished.Load(); got != 2 {
		t.Errorf("the receiver had finished %d calls when they returned, want 2", got)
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
