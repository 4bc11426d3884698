package leader

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	// VerdictSlot is the period in which the leader writes at most one entry of verdict changes. That bounds what a
	// mass failure adds to the log.
	VerdictSlot = health.VerdictSlot
	SlowTick    = time.Second // for expiry, promotion, the feature level, the cookie key and canaries

	// rampTick is how late a step of a gradual control may be. Each step counts from the last, so the delays add up.
	rampTick = 200 * time.Millisecond
)

// Duties runs the leader's periodic tasks. Each reads the state and proposes one idempotent step, so a new leader
// continues where the last one stopped.
type Duties struct {
	*Term
	Reports     *vantage.ReportTable
	Checks      func(*policy.State) *vantage.CheckList
	Promote     func(context.Context) error // maintains Raft's configuration
	Upgrade     *UpgradeTimer
	RollCookies func(context.Context)     // advances the cookie key rollover
	Validated   *change.ValidationCache   // may be nil
	Published   func() *snapshot.Snapshot // may be nil
	// Adoptable returns, by check ID, the verdicts that adopt failures which nodes found in island mode. It may be nil.
	Adoptable func(s *policy.State, clock int64) map[string]policy.VerdictChange
	// Promotions returns the undisputed promotions that nodes followed without a leader. It may be nil.
	Promotions func(s *policy.State) []policy.Promotion
	// ReplaceFailing commits new addresses for hostnames whose stored ones fail, and reports whether it did. It may be nil.
	ReplaceFailing func(context.Context, *Term, *vantage.CheckList, []health.VantageReport) bool
	// Windows asks the nodes for TTL windows. It may be nil.
	Windows func(context.Context, []policy.WindowQuery) []policy.Window
	// HandOver makes the node with the given ID the leader. It may be nil.
	HandOver func(ctx context.Context, id string) error

	startClock  int64 // the state's clock at the start of the term
	startTime   time.Time
	trials      map[string]*change.CanaryCache  // compiled canaries, by draft ID
	recovered   atomic.Pointer[map[string]bool] // see findRecovered
	chases      atomic.Pointer[[]health.Chase]  // likewise
	recoveredAt policy.Position                 // of the snapshot that they are from
	down        downtimes                       // see RemoveVanished
	announcer   announcer                       // see announceLevel
	expiring    sync.Mutex                      // held during ExpireControls
}

// Begin marks the start of the term. Run calls it, and so must a caller that performs the duties one by one.
func (d *Duties) Begin() { d.startClock, d.startTime = d.Clock(), time.Now() }

// Steps returns the duties other than DecideVerdicts, which waits for none of them.
func (d *Duties) Steps() []timing.Step {
	return []timing.Step{
		{Interval: SlowTick, Do: d.maintainMembers},
		{Interval: SlowTick, Do: d.maintainState},
		{Interval: SlowTick, Do: d.raiseFeatureLevel},
		{Interval: rampTick, Do: d.stepRamps},
		{Interval: SlowTick, Do: d.findRecovered},
		{Interval: SlowTick, Do: d.RemoveVanished},
		{Interval: SlowTick, Do: d.EndEmptiedDrains},
	}
}

// maintainMembers is a step of its own, because it may wait for a hung joining node.
func (d *Duties) maintainMembers(ctx context.Context) {
	if err := d.Promote(ctx); err != nil && ctx.Err() == nil {
		d.Log.Warn("promoting a node to voter", "error", err)
	}
	d.MarkAbsentAgents(ctx)
	d.handOverVerdicts(ctx)
}

// handOverVerdicts passes the lead to a node that can decide verdicts, if this one has postponed its checks.
func (d *Duties) handOverVerdicts(ctx context.Context) {
	s := d.State()
	if d.HandOver == nil || !d.Checks(s).Postponed {
		return
	}

	for id, m := range s.Members.Refs {
		if m.Voter && d.Reports.Voting(id) && d.HandOver(ctx, id) == nil {
			return
		}
	}
}

// maintainState makes the changes that become due as time passes.
func (d *Duties) maintainState(ctx context.Context) {
	d.ExpireControls(ctx)
	d.expireMeasurements(ctx)
	d.RollCookies(ctx)
	d.advanceCanaries(ctx)
}

// Run performs the duties until ctx is done.
func (d *Duties) Run(ctx context.Context) {
	d.Begin()
	var background sync.WaitGroup
	defer background.Wait()
	background.Go(func() { timing.RunSteps(ctx, d.Steps()) })

	end := time.NewTimer(timing.NextTick(VerdictSlot))
	defer end.Stop()

	wrote := d.DecideVerdicts(ctx)
	for {
		fresh := d.Reports.Changed()
		if wrote { // new reports wait for the next slot
			fresh = nil
		}

		select {
		case <-ctx.Done():
			return
		case <-fresh: // a verdict change does not wait for the end of its slot
			wrote = d.DecideVerdicts(ctx)
		case <-end.C:
			end.Reset(timing.NextTick(VerdictSlot))
			if !wrote {
				d.DecideVerdicts(ctx)
			}
			wrote = false
		}
	}
}

// ExpireControls lifts expired controls, starts planned ones that are due, and advances, pauses or reverses gradual ones.
// It does nothing while another call is running, because both would propose the same change.
func (d *Duties) ExpireControls(ctx context.Context) {
	if !d.expiring.TryLock() {
		return
	}
	defer d.expiring.Unlock()

	s, now := d.State(), d.Clock()
	if change.ControlsDue(s, now) || change.RampStepsDue(s, now) {
		d.TryCommit(ctx, change.ExpireControls{})
	}
}

// stepRamps calls ExpireControls if a gradual control's next step is due. Calling it on every rampTick would cost too much.
func (d *Duties) stepRamps(ctx context.Context) {
	now := d.Clock()
	for _, c := range d.State().Controls.Refs {
		if c.HasStepsLeft() && c.Phase != policy.Paused && c.Ramp.At+int64(c.Ramp.Every) <= now {
			d.ExpireControls(ctx)
			return
		}
	}
}

// expireMeasurements removes outdated latencies and loads, and marks outdated signals as stale.
func (d *Duties) expireMeasurements(ctx context.Context) {
	if change.MeasurementsExpired(d.State(), d.Clock()) {
		d.TryCommit(ctx, change.ExpireMeasured{})
	}
}
