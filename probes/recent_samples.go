package probes

import (
	"net/netip"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// MaxRecentSamples is how many samples of each target are kept as evidence for operators.
const MaxRecentSamples = 10

// recentSamples holds a target's last samples, oldest first.
type recentSamples []policy.Sample

// add appends a sample, dropping the oldest if r is full, and carries FailingSince forward. Repeated strings share
// their memory, so a target that keeps failing stores one error text instead of ten.
func (r recentSamples) add(s policy.Sample) recentSamples {
	if n := len(r); n > 0 {
		before := &r[n-1]
		if !s.OK && !s.Refused {
			s.FailingSince = before.FailingSince
			if before.OK {
				s.FailingSince = s.Started
			}
		}

		if before.Error == s.Error {
			s.Error = before.Error
		}
		if before.Address == s.Address {
			s.Address = before.Address
		}
	}

	if len(r) < MaxRecentSamples {
		if r == nil {
			r = make(recentSamples, 0, MaxRecentSamples)
		}
		return append(r, s)
	}

	copy(r, r[1:])
	r[len(r)-1] = s
	return r
}

// last returns the newest sample; ok is false if there is none.
func (r recentSamples) last() (s policy.Sample, ok bool) {
	if len(r) == 0 {
		return s, false
	}
	return r[len(r)-1], true
}

// copyTo copies the trace's timings and findings into a sample.
func (t *Trace) copyTo(s *policy.Sample) {
	s.Phases = policy.ProbeTimings{
		DNS: units.Duration(t.DNS), Connect: units.Duration(t.Connect), TLS: units.Duration(t.TLS),
		Login: units.Duration(t.login), FirstByte: units.Duration(t.FirstByte),
	}
	s.Standing, s.Lag = t.Standing, t.Lag
	if !t.TLSExpiry.IsZero() {
		s.TLSIssued, s.TLSExpiry = t.tlsIssued.Unix(), t.TLSExpiry.Unix()
	}
	if t.Address.IsValid() {
		s.Address = t.Address.String()
	}
}

// endLogin records that a database is ready for queries, and returns the time.
func (t *Trace) endLogin() time.Time {
	t.login = time.Since(t.connected) - t.TLS
	return time.Now()
}

// Certificates returns, for each check whose target presented a certificate in a recent sample, when it expires and
// when it was seen. Of an endpoint's working addresses, the one whose certificate expires first counts.
func (p *Prober) Certificates() []policy.SeenCertificate {
	p.mu.Lock()
	defer p.mu.Unlock()

	var list []policy.SeenCertificate
	for _, t := range p.tasks {
		s, ok := t.job.recent.lastWithCertificate()
		if !ok || (t.isAddress() && t.track.Status() != policy.Up) {
			continue
		}

		check, _ := policy.SplitCheckID(t.check.ID)
		view := s.View(p.base.Add(time.Duration(s.Started)))
		seen := policy.SeenCertificate{
			Check: check, Endpoint: t.check.Endpoint, Monitor: t.check.Monitor.Name,
			Issued: view.TLSIssued, Expires: view.TLSExpiry, Seen: view.At.UTC(),
		}
		if last := len(list) - 1; last < 0 || list[last].Check != check {
			list = append(list, seen)
		} else if seen.Expires.Before(list[last].Expires) {
			list[last] = seen
		}
	}

	return list
}

// lastWithCertificate returns the newest sample in which the target presented a certificate.
func (r recentSamples) lastWithCertificate() (policy.Sample, bool) {
	for _, s := range slices.Backward(r) {
		if s.TLSExpiry != 0 {
			return s, true
		}
	}
	return policy.Sample{}, false
}

// Evidence returns the recent samples behind this vantage's opinion of a check, newest first. The list is empty for a
// check that this vantage does not probe.
func (p *Prober) Evidence(check string) []policy.SampleView {
	p.mu.Lock()
	var kept recentSamples
	if t := p.findTask(check); t != nil {
		kept = append(kept, t.job.recent...)
	}
	p.mu.Unlock()

	list := make([]policy.SampleView, len(kept))
	for i, s := range kept {
		list[len(kept)-1-i] = s.View(p.base.Add(time.Duration(s.Started)))
	}
	return list
}

// Trace holds a probe's timings and findings, even if it failed. A phase that the probe did not reach, or that its kind
// lacks, is zero. With redirects, each phase is the sum over all hops.
type Trace struct {
	DNS       time.Duration  // until the host name was resolved
	Connect   time.Duration  // from then until the connection was established
	TLS       time.Duration  // of the handshake
	login     time.Duration  // of a database's greeting and authentication
	FirstByte time.Duration  // from the end of the request until the response began
	Address   netip.AddrPort // the last address connected to
	TLSExpiry time.Time      // of the server's certificate, even if it was rejected
	tlsIssued time.Time      // the start of its validity
	// TLSVersion is "TLS 1.3" or the like.
	TLSVersion string
	// Status is the protocol's result in our own words, such as "503", "SERVFAIL" or "NOT_SERVING".
	Status string

	Standing policy.ReplicationStatus // a database's replication status, even if its role was the wrong one
	Lag      units.Duration           // of a replica

	connected time.Time
	excluded  time.Duration // time spent waiting for other things, excluded from the latency

	extraTime    time.Duration // added to the timeout, because the node is short of CPU
	overLatency  time.Duration // by which the response missed the monitor's maxLatency
	host         string        // the last one that the probe tried to reach
	resolved     *addrList     // all addresses of the check's host, if it is a name
	tried        *addrList     // the address of host that the probe reached, or else all that it tried
	expired      bool          // the probe failed at addresses whose TTL is over
	accepted     bool          // host accepted a TCP connection
	lookupFailed bool          // no address was found for host
	unroutable   netip.Addr    // the address of a probe that does not dial, if this node lacks its family
	defect       *defect       // that the probe met, or nil
}
