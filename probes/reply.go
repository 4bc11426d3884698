package probes

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
)

// gotReply reports whether anything came back from the target, which proves that this vantage's network works. s must
// not have been inverted.
func gotReply(s *policy.Sample, m *policy.Monitor) bool {
	switch s.Cause {
	case policy.CauseRefused, policy.CauseReset, policy.CauseTLS, policy.CauseCertificate, policy.CauseStatus, policy.CauseContent,
		policy.CauseProtocol, policy.CauseRole, policy.CauseLag:
		return true
	}
	return s.OK || s.Phases.Connect > 0 && !isConnectionless(m) // a hanging server's kernel still accepts connections
}

// isConnectionless reports whether a monitor probes over UDP or ICMP.
func isConnectionless(m *policy.Monitor) bool {
	return m.ICMP != nil || m.UDP != nil || m.DNS != nil && m.DNS.Protocol != "tcp"
}

// AnyReplies tries the targets of checks once, subject to the Guard, and reports whether any of them replied. It only opens a TCP
// connection to the monitor's port, unless the monitor is connectionless, and never sends credentials.
func (p *Prober) AnyReplies(ctx context.Context, checks []policy.Check) bool {
	if p.cfg.Paused() != nil {
		return false
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var found atomic.Bool
	var attempts sync.WaitGroup
	for _, c := range checks {
		if !isConnectionless(&c.Monitor) {
			c.Monitor = policy.Monitor{TCP: &policy.TCPCheck{Port: monitorTCPPort(&c.Monitor)}}
		}
		c.Monitor.Timeout = policy.Duration(ReferenceInterval)
		attempts.Go(func() {
			if s := p.rawSample(ctx, c, nil); gotReply(&s, &c.Monitor) {
				found.Store(true)
				cancel()
			}
		})
	}
	attempts.Wait()
	return found.Load()
}

// monitorTCPPort returns the TCP port of a monitor that has its defaults.
func monitorTCPPort(m *policy.Monitor) int {
	switch {
	case m.HTTP != nil:
		return m.HTTP.Port
	case m.HTTPS != nil:
		return m.HTTPS.Port
	case m.TCP != nil:
		return m.TCP.Port
	case m.TLS != nil:
		return m.TLS.Port
	case m.DNS != nil:
		return m.DNS.Port
	case m.GRPC != nil:
		return m.GRPC.Port
	case m.Postgres != nil:
		return m.Postgres.Port
	case m.MySQL != nil:
		return m.MySQL.Port
	case m.Redis != nil:
		return m.Redis.Port
	case m.Cassandra != nil:
		return m.Cassandra.Port
	case m.MongoDB != nil:
		return m.MongoDB.Port
	}
	return 443 // exec has no port, and a refusal is as good as a connection
}
