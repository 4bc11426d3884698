package probes

import (
	"context"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// Limits on on-demand probes, which must not become a way to overload a target (S-17).
const (
	onDemandInterval = time.Second // minimum gap between probes of one endpoint
	maxOnDemand      = 10          // concurrent probes per vantage
)

// onDemandLimiter enforces the limits on on-demand probes.
type onDemandLimiter struct {
	mu      sync.Mutex
	running int
	last    map[string]time.Time // by endpoint, within the last onDemandInterval
}

// acquire reserves a probe of endpoint, or returns a TooMany error. After success the caller must call release.
func (l *onDemandLimiter) acquire(endpoint string, now time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	for id, at := range l.last {
		if now.Sub(at) >= onDemandInterval {
			delete(l.last, id)
		}
	}

	if _, soon := l.last[endpoint]; soon {
		return apierr.Errorf(apierr.TooMany, "%s was probed on demand less than %v ago; try again", endpoint, onDemandInterval)
	}
	if l.running >= maxOnDemand {
		return apierr.Errorf(apierr.TooMany, "this node or agent is already running %d on-demand probes; try again when they finish", l.running)
	}
	if l.last == nil {
		l.last = map[string]time.Time{}
	}

	l.last[endpoint] = now
	l.running++
	return nil
}

// release records that an on-demand probe has finished.
func (l *onDemandLimiter) release() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.running--
}

// ProbeNow probes a check once, immediately, subject to the Guard. The result is not stored and affects no opinion. It fails
// with TooMany if the endpoint was probed on demand within the last second, or ten such probes are running.
func (p *Prober) ProbeNow(ctx context.Context, check policy.Check) (policy.ProbeResult, error) {
	if err := p.cfg.Paused(); err != nil {
		return policy.ProbeResult{}, apierr.Errorf(apierr.Conflict, "this vantage %v", err)
	}
	if err := p.onDemand.acquire(check.Endpoint, time.Now()); err != nil {
		return policy.ProbeResult{}, err
	}
	defer p.onDemand.release()

	var trace Trace
	at := time.Now()
	s := p.sample(ctx, p.atBestAddress(check), &trace)
	if ctx.Err() != nil {
		return policy.ProbeResult{}, apierr.Errorf(apierr.Unavailable, "the probe was cancelled")
	}

	r := policy.ProbeResult{
		Endpoint: check.Endpoint, Check: check.ID, Monitor: check.Monitor.Name, Kind: kindOf(check.Monitor), Evidence: s.View(at),
	}
	r.Evidence.TLSVersion, r.Evidence.Status = trace.TLSVersion, trace.Status
	if from := trace.source(); from.IsValid() {
		r.Source = from.String()
	}
	return r, nil
}
