package probes

import (
	"context"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// Limits on on-demand probes, which must not become a way to overload a target (S-17).
const (
	nowEvery  = time.Second // minimum gap between probes of one endpoint
	nowAtOnce = 10          // concurrent probes per vantage
)

// onDemandLimiter enforces the limits on on-demand probes.
type asked struct {
	mu      sync.Mutex
	running int
	last    map[string]time.Time // by endpoint, within the last onDemandInterval
}

// acquire reserves a probe of endpoint, or returns a TooMany error. After success the caller must call release.
func (a *asked) begin(endpoint string, now time.Time) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	for id, at := range a.last {
		if now.Sub(at) >= nowEvery {
			delete(a.last, id)
		}
	}
	if _, soon := a.last[endpoint]; soon {
		return policy.Errorf(policy.TooMany, "%s was probed on demand less than %v ago; try again", endpoint, nowEvery)
	}
	if a.running >= nowAtOnce {
		return policy.Errorf(policy.TooMany, "this vantage is already running %d on-demand probes; try again when they finish", a.running)
	}
	if a.last == nil {
		a.last = map[string]time.Time{}
	}
	a.last[endpoint] = now
	a.running++
	return nil
}

func (a *asked) end() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.running--
}

// Now probes a check once, immediately, subject to the Guard. The result is not stored and affects no opinion. It fails
// with TooMany if the endpoint was probed on demand within the last second, or ten such probes are running.
func (p *Prober) Now(ctx context.Context, check policy.Check) (policy.ProbeResult, error) {
	if err := p.cfg.Paused(); err != nil {
		return policy.ProbeResult{}, policy.Errorf(policy.Conflict, "this vantage %v", err)
	}
	if err := p.asked.begin(check.Endpoint, time.Now()); err != nil {
		return policy.ProbeResult{}, err
	}
	defer p.asked.end()
	var trace Trace
	at := time.Now()
	s := p.sample(ctx, check, &trace)
	if ctx.Err() != nil {
		return policy.ProbeResult{}, policy.Errorf(policy.Unavailable, "the probe was cancelled")
	}
	r := policy.ProbeResult{
		Endpoint: check.Endpoint, Check: check.ID, Monitor: check.Monitor.Name, Kind: kindOf(check.Monitor), Evidence: s.Evidence(at),
	}
	r.Evidence.TLSVersion, r.Evidence.Status = trace.TLSVersion, trace.Status
	return r, nil
}
