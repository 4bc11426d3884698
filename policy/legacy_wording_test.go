package policy

import (
	"net/netip"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// Release 0.2.0 joined these messages from pieces, and its recorded log has neither. They are hashed below level 12.
func TestJoinedMessagesKeepTheirLegacyWording(t *testing.T) {
	s := NewState()
	s.Signals.Set("slo", Signal{Name: "slo", Status: Up, Stale: true})
	failing := Resolution{Name: dnszone.MustName("lb.example.net"), Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}, Failing: 1, Error: "timeout"}
	for want, got := range map[string]message.Text{
		"the signal slo is stale": s.Violation("signal:slo", 0),
		"lb.example.net cannot be resolved since 1970-01-01T00:00:00Z: timeout; its last addresses stay": failing.failureText(),
	} {
		if got.Legacy() != want {
			t.Errorf("got %q, want %q", got.Legacy(), want)
		}
	}
}
