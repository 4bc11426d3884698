// Package dnsclient sends one DNS query to one server, over UDP with a fallback to TCP. It also knows at which address
// a member's DNS server is queried, but interprets no responses. Start with [Client.Exchange] and [AddressOf].
package dnsclient

import (
	"context"
	"net"
	"time"

	"github.com/miekg/dns"
)

// A Client holds the settings for exchanges with DNS servers.
type Client struct {
	Timeout   time.Duration // for each transport that is tried
	Dialer    *net.Dialer   // may be nil
	TCPOnly   bool          // skip UDP
	RetryLost bool          // fall back to TCP after any UDP error, not only after a truncated response
}

// Exchange sends query to server, which is HOST:PORT. It returns the result and round-trip time of the last transport
// that it tried.
func (c Client) Exchange(ctx context.Context, query *dns.Msg, server string) (*dns.Msg, time.Duration, error) {
	if !c.TCPOnly {
		response, rtt, err := c.exchange(ctx, "udp", query, server)
		if (err == nil && !response.Truncated) || (err != nil && !c.RetryLost) {
			return response, rtt, err
		}
	}
	return c.exchange(ctx, "tcp", query, server)
}

// exchange sends query once over the given network, within c.Timeout.
func (c Client) exchange(ctx context.Context, network string, query *dns.Msg, server string) (*dns.Msg, time.Duration, error) {
	if c.Dialer != nil { // dns.Client does not apply its timeout to a dialer that it is given
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.Timeout)
		defer cancel()
	}
	client := dns.Client{Net: network, Dialer: c.Dialer, Timeout: c.Timeout, UDPSize: 1232}
	return client.ExchangeContext(ctx, query, server)
}
