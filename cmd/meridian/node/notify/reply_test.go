package notify

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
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
	if _, err := n.Once(t.Context(), policy.WebhookCall{URL: receiver.URL}); err == nil || !strings.Contains(err.Error(), "exceeded") || failures != 1 {
		t.Errorf("%v, with %d failures counted", err, failures)
	}
}
