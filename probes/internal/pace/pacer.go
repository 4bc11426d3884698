// Package pace measures how long the process waits for a CPU, and limits how fast probes start so that the wait stays short.
//
// It never looks at how long probes take or how many are running, so servers that hang cannot pass for overload.
package pace

import (
	"context"
	"math"
	"runtime"
	"slices"
	"sync"
	"time"
)

const (
	period = 50 * time.Millisecond // between measurements

	// Two delays of congestedDelay in a row mean that work is queueing up, and lower the limit. Other work can cause such
	// delays too, so the limit falls below modestRate only when they are long enough to make probes time out.
	congestedDelay = 25 * time.Millisecond
	severeDelay    = 250 * time.Millisecond
	modestRate     = 100 // probes a second
	minRate        = 10

	decrease      = 0.75
	decreaseEvery = 300 * time.Millisecond // at most, so that a burst of other work does little harm
	increase      = 1.25                   // each second

	// At the machine's capacity, congestion soon returns. If it does not, the limit rises faster, and then ends.
	recoverAfter = 2500 * time.Millisecond
	recovery     = 2.5 // each second
	liftAfter    = 20 * time.Second

	minBurst = 10                    // probes
	minWait  = 10 * time.Millisecond // so that limited probes start in batches

	waitsPerProbe = 4 // to start, and for the connection, the handshake and the response
	minDelay      = 2 * time.Millisecond
	maxDelays     = int(time.Minute / period)
)

// A Pacer limits the rate of probes by the delays that it measures. At first there is no limit.
type Pacer struct {
	wake chan struct{}

	mu     sync.Mutex
	due    time.Time // of the measurement in progress; zero if there is none
	delays []delay   // those of minDelay or more, oldest first
	last   delay

	started   float64 // probes, decaying so that the sum is a rate per second
	rate      float64 // the limit per second; 0 if there is none
	tokens    float64
	updated   time.Time
	congested time.Time // when that was last found
}

// A delay is a period in which a goroutine was ready to run, but did not.
type delay struct {
	end    time.Time
	length time.Duration
}

// New returns a Pacer.
func New() *Pacer { return &Pacer{wake: make(chan struct{}, 1)} }

// Run measures delays until ctx is done. It rests whenever busy reports that no probe is running.
func (p *Pacer) Run(ctx context.Context, busy func() bool) {
	timer := time.NewTimer(period)
	defer timer.Stop()
	defer p.scheduleNext(func() bool { return false })

	for {
		var expired <-chan time.Time
		due := p.nextMeasurement()
		if !due.IsZero() {
			timer.Reset(time.Until(due))
			expired = timer.C
		}

		select {
		case <-ctx.Done():
			return
		case <-p.wake:
		case <-expired:
			runtime.Gosched() // a timer jumps the run queue, but a reply from the network goes to its end
			p.Observe(time.Now(), time.Since(due))
			p.scheduleNext(busy)
		}
	}
}

func (p *Pacer) nextMeasurement() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.due
}

// scheduleNext schedules another measurement if probes are running.
func (p *Pacer) scheduleNext(busy func() bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.due = time.Time{}
	if busy() {
		p.due = time.Now().Add(period)
	}
}

// Watch makes sure that delays are being measured. Call it when a probe begins to run.
func (p *Pacer) Watch() {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.due.IsZero() {
		p.due = time.Now().Add(period)
		select {
		case p.wake <- struct{}{}:
		default:
		}
	}
}

// Observe records a delay that ended now, and adjusts the limit.
func (p *Pacer) Observe(now time.Time, length time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.advance(now)
	before := p.last
	p.last = delay{now, length}
	if length >= minDelay {
		p.delays = append(p.delays[max(0, len(p.delays)-maxDelays):], p.last)
	}

	passed := min(now.Sub(before.end).Seconds(), 1)
	switch lasting := min(length, before.length); {
	case length < congestedDelay && now.Sub(p.congested) > recoverAfter:
		p.rate *= math.Pow(recovery, passed)
	case length < congestedDelay:
		p.rate *= math.Pow(increase, passed)
	case now.Sub(p.congested) < decreaseEvery:
	case lasting < congestedDelay: // one pause is no queue
	case length < before.length*3/4: // the queue is already shrinking
	case lasting < severeDelay:
		p.lower(now, decrease, modestRate)
	default:
		p.lower(now, decrease*decrease, minRate)
	}
}

// lower sets the limit to a share of the present rate, but does not take it below floor.
func (p *Pacer) lower(now time.Time, share, floor float64) {
	if p.rate == 0 {
		p.rate = math.Inf(1)
		p.tokens = minBurst
	}
	p.rate = min(p.rate, max(floor, share*min(p.rate, p.started)))
	p.congested = now
}

// advance accounts for the time since its last call.
func (p *Pacer) advance(now time.Time) {
	if !now.After(p.updated) {
		return
	}

	passed := now.Sub(p.updated).Seconds()
	p.updated = now
	p.started *= math.Exp(-passed)
	p.tokens = min(p.tokens+passed*p.rate, max(minBurst, p.rate*period.Seconds()))
	if now.Sub(p.congested) > liftAfter {
		p.rate = 0
	}
}

// Allowed returns how many probes may start now, and how long to wait for more after that.
func (p *Pacer) Allowed(now time.Time) (n int, wait time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.advance(now)
	if p.rate == 0 {
		return math.MaxInt, 0
	}
	return max(0, int(p.tokens)), max(minWait, time.Duration(float64(time.Second)/p.rate))
}

// Started counts n probes against the limit.
func (p *Pacer) Started(n int) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.started += float64(n)
	p.tokens = max(0, p.tokens-float64(n))
}

// Lost estimates how long a probe that has run from start until now has waited for a CPU.
func (p *Pacer) Lost(start, now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()

	var sum, longest time.Duration
	if p.due.After(p.last.end) && now.After(p.due) { // the measurement itself is still waiting
		sum = now.Sub(p.due)
		longest = sum
	}

	for _, d := range slices.Backward(p.delays) {
		overlap := min(d.length, d.end.Add(period).Sub(start)) // a measurement stands for the time until the next
		if overlap <= 0 {
			break
		}
		sum += overlap + min(overlap, period) // the wait may have begun before the measurement was due
		longest = max(longest, overlap)
	}
	return min(sum, waitsPerProbe*longest, now.Sub(start))
}
