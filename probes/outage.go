package probes

import (
	"container/heap"
	"context"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// outageSimulation holds a second Prober, whose probes send nothing and time out. It schedules, confirms and counts
// them like real ones, but has its own slots, evidence, failure rates and reply counts, and no metrics or log.
type outageSimulation struct {
	mu     sync.Mutex             // serializes SimulateOutage
	prober atomic.Pointer[Prober] // nil without an outage

	// Run owns these.
	running *Prober
	stop    context.CancelFunc
}

// SimulateOutage replaces the checks whose probes a drill treats as timed out. Their keys must differ from those of the
// real checks, which go on unaffected. Each starts from the opinion and the schedule of the real check with its ID, and
// Report lists their opinions after the real ones.
func (p *Prober) SimulateOutage(checks []policy.Check) {
	p.outage.mu.Lock()
	defer p.outage.mu.Unlock()
	defer signal(p.wake)

	if len(checks) == 0 {
		p.outage.prober.Store(nil)
		return
	}

	twin := p.outage.prober.Load()
	if twin == nil {
		twin = p.newTwin()
	}

	checks, origins := p.originsOf(checks)
	for _, o := range twin.buildReport().Opinions {
		delete(origins, o.Key) // it is under way
	}

	twin.SetChecks(checks)
	twin.continueFrom(origins)
	p.outage.prober.Store(twin)
	signal(p.changed)
}

// newTwin returns a Prober with the limits of p, whose probes all time out.
func (p *Prober) newTwin() *Prober {
	kinds := map[string]Kind{}
	for name := range p.cfg.Kinds {
		kinds[name] = timeOut
	}

	twin, _ := New(Config{ // only registering metrics can fail
		Kinds: kinds, Abstaining: p.cfg.Abstaining, Rand: p.cfg.Rand, Boot: p.cfg.Boot,
		Concurrency: p.cfg.Concurrency, Batch: p.cfg.Batch, ExtraRate: p.cfg.ExtraRate,
	})
	twin.changed = p.changed
	return twin
}

// timeOut is the Kind of a probe that gets no reply.
func timeOut(ctx context.Context, t Target) policy.Sample {
	<-ctx.Done()
	return policy.Sample{Cause: monitor.CauseTimeout, Took: t.Check.Monitor.Timeout}
}

// An origin is the state of a real check at the start of its simulated outage.
type origin struct {
	track health.Track
	next  time.Time
}

// originsOf returns the checks that this vantage would be able to probe, with the phases of the real ones, and their
// origins by key. A check that it takes over from lost vantages has no origin.
func (p *Prober) originsOf(checks []policy.Check) (able []policy.Check, origins map[uint64]origin) {
	defer p.lockFor("starting a simulated outage")()

	origins = map[uint64]origin{}
	for _, c := range checks {
		if t := p.findTask(c.ID); t != nil {
			if last, _ := t.job.recent.last(); last.Refused {
				continue
			}
			c.Phase = t.check.Phase
			origins[c.Key] = origin{t.track, t.job.next}
		} else if addr, err := netip.ParseAddr(c.Host); err == nil && p.cfg.Guard.Check(netip.AddrPortFrom(addr, uint16(c.Port))) != nil {
			continue
		}
		able = append(able, c)
	}
	return able, origins
}

// continueFrom gives the checks that have an origin its opinion and its place in the schedule.
func (p *Prober) continueFrom(origins map[uint64]origin) {
	defer p.lockFor("starting a simulated outage")()

	for _, t := range p.tasks {
		if from, ok := origins[t.check.Key]; ok {
			t.track = from.track
			t.job.next = from.next
			t.job.urgent, t.job.spreadShare = false, 0
		}
	}

	p.confirms.index(p.tasks)
	heap.Init(&p.schedule)
	signal(p.wake)
}

// follow starts or stops the second Prober if SimulateOutage has replaced it.
func (o *outageSimulation) follow(ctx context.Context, all *sync.WaitGroup) {
	twin := o.prober.Load()
	if twin == o.running {
		return
	}
	if o.running != nil {
		o.stop()
	}

	o.running = twin
	if twin != nil {
		inner, stop := context.WithCancel(ctx)
		o.stop = stop
		all.Go(func() { _ = twin.Run(inner) })
	}
}
