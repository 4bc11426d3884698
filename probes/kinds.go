package probes

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// Kind is the probe function for one kind of monitor. It makes one attempt on a new connection, returns when ctx is
// done, and leaves no goroutines or connections behind. The caller sets Sample.Started.
type Kind func(ctx context.Context, t Target) policy.Sample

// Kinds returns all probe functions, by their key in a monitor.
func Kinds() map[string]Kind {
	return map[string]Kind{
		"http":      newKind(probeHTTP),
		"https":     newKind(probeHTTPS),
		"tcp":       newKind(probeTCP),
		"tls":       newKind(probeTLS),
		"icmp":      newKind(probeICMP),
		"dns":       newKind(probeDNS),
		"grpc":      newKind(probeGRPC),
		"udp":       newKind(probeUDP),
		"postgres":  newKind(probePostgres),
		"mysql":     newKind(probeMySQL),
		"redis":     newKind(probeRedis),
		"cassandra": newKind(probeCassandra),
		"mongodb":   newKind(probeMongoDB),
		"exec":      newKind(probeExec),
	}
}

// kindOf returns the key of a monitor's probe function in Kinds.
func kindOf(m monitor.Monitor) string { return m.Kind() }

// newKind wraps a probe function as a Kind, which loads the TLS settings, times the probe, recovers from panics and
// builds the sample.
func newKind(probe func(context.Context, *Target) error) Kind {
	return func(ctx context.Context, t Target) policy.Sample {
		if t.Trace == nil {
			t.Trace = new(Trace)
		}

		start := time.Now()
		t.useRoutableAddress()
		err := cmp.Or(t.loop, t.loadTrust(t.Check.Monitor.Trust()))
		if err == nil {
			err = catchPanic(func() error { return probe(ctx, &t) })
		}
		if err != nil && !isLocalError(err) && !t.judged && errors.Is(ctx.Err(), context.DeadlineExceeded) {
			err = ctx.Err() // report the timeout, not the closed connection
		}

		atTarget := err
		err = t.attribute(err)

		s := policy.Sample{OK: err == nil, Took: units.Duration(time.Since(start) - t.Trace.excluded)}
		t.Trace.copyTo(&s)
		s.Lookup = t.describeLookup(atTarget)
		if err != nil {
			s.Refused = isLocalError(err)
			f := t.explainAndCount(kindOf(t.Check.Monitor), err)
			s.Cause = f.cause
			s.Detail = f.detail
			s.Error = f.text
		}

		return s
	}
}
