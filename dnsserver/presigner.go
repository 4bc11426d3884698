package dnsserver

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/dnsserver/limit"
	"github.com/meridian-gtm/meridian/dnsserver/sigcache"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

const (
	presignInterval = 250 * time.Millisecond
	presignPercent  = 25 // of one core
	presignMaxDebt  = 5 * time.Millisecond
	maxSweepPeriod  = 10 * time.Minute
	lookupCost      = time.Microsecond // of listing an RRset that is already signed
)

// presigner signs, in the background, the RRsets that queries are likely to need. Answers never depend on it: an RRset
// that it has not reached is signed on demand.
type presigner struct {
	server    *Server
	budget    *limit.Budget
	lastView  *answer.View // the last view that was fully presigned
	lastSweep int64        // signing time of the last sweep, in Unix seconds
}

// runPresigner runs the presigner periodically until ctx is done.
func (s *Server) runPresigner(ctx context.Context) {
	p := presigner{server: s, budget: limit.NewBudget(presignPercent)}
	tick := time.NewTicker(presignInterval)
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			p.runOnce(ctx)
		}
	}
}

// runOnce signs the likely RRsets that are new in the current view. Once per sweep period it also renews signatures
// before they are due.
func (p *presigner) runOnce(ctx context.Context) {
	view := p.server.View()
	cache := p.server.signing.cache
	now := p.server.SigningTime().Unix()
	if view == nil {
		return
	}

	period, signs := sweepPeriod(view)
	soon := now + 2*period
	if now < p.lastSweep || now >= p.lastSweep+period {
		cache.Sweep(now, soon, p.currentKeys, func(s *sigcache.Subject) { p.sign(ctx, s, now, soon) })
		p.lastSweep, p.lastView = now, nil
	}
	if !signs {
		p.lastView = nil
		return
	}
	if view == p.lastView {
		return
	}

	for subject := range view.PresignSubjects(p.lastView) {
		if ctx.Err() != nil || !cache.HasSpareCapacity() {
			break
		}
		p.sign(ctx, subject, now, soon)
	}
	p.lastView = view
}

// currentKeys returns a zone's signing keys in the current view, or nil.
func (p *presigner) currentKeys(zone dnszone.Name) *sigcache.Keys { return p.server.View().Keys(zone) }

// sweepPeriod returns the seconds between sweeps of the signature cache, and reports whether the view has any zone to
// sign.
func sweepPeriod(v *answer.View) (seconds int64, signs bool) {
	period := maxSweepPeriod
	for zone := range v.Signings {
		period, signs = min(period, time.Duration(zone.Validity)/16), true
	}
	return max(1, int64(period/time.Second)), signs
}

// sign ensures that an RRset has signatures for the given times, and sleeps to stay within the CPU budget.
func (p *presigner) sign(ctx context.Context, s *sigcache.Subject, times ...int64) {
	if ctx.Err() != nil {
		return
	}

	cache, cost := p.server.signing.cache, lookupCost
	for _, at := range times {
		if !cache.Has(s, at) {
			_, _ = cache.Sign(s, at) // [Server.CheckSigning] reports unusable keys
			cost += s.Cost()
		}
	}

	if debt := p.budget.Spend(cost, p.server.now()); debt > presignMaxDebt {
		time.Sleep(debt)
	}
}
