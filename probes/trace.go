package probes

import (
	"net/netip"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// Trace holds a probe's timings and findings, even if it failed. A phase that the probe did not reach, or that its kind
// lacks, is zero. With redirects, each phase is the sum over all hops.
type Trace struct {
	DNS       time.Duration  // until the host name was resolved
	Connect   time.Duration  // from then until the connection was established
	TLS       time.Duration  // from then until the certificate arrived
	FirstByte time.Duration  // from the end of the request until the response began
	Address   netip.AddrPort // the last address connected to
	TLSExpiry time.Time      // of the server's certificate, even if it was rejected
	// TLSVersion is "TLS 1.3" or the like.
	TLSVersion string
	// Status is the protocol's result in our own words, such as "503", "SERVFAIL" or "NOT_SERVING".
	Status string

	Standing policy.Standing // a database's replication status, even if its role was the wrong one
	Lag      policy.Duration // of a replica

	connected time.Time
	excluded  time.Duration // time spent waiting for other things, excluded from the latency
}
