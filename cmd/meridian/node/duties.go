package node

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/cadence"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/health"
)

const (
	// verdictSlot is the period in which the leader writes at most one entry of verdict changes. That bounds what a
	// mass failure adds to the log.
	verdictSlot = 200 * time.Millisecond
	slowTick    = time.Second // for expiry, promotion, the feature level, the cookie key and canaries

	// maxVerdictChanges and maxEntryBytes limit the verdict changes in one log entry, so that it stays under 256 KiB and is not
	// split. The rest waits for the next slot.
	maxVerdictChanges = 500
	maxEntryBytes     = 224 << 10
)

// duties runs the leader's periodic tasks. Each reads the state and proposes one idempotent step, so a new leader
// continues where the last one stopped.
type duties struct {
	*leaderTerm
	reports     *reportTable
	checks      func(*policy.State) *checkList
	promote     func(context.Context) error // maintains Raft's configuration
	upgrade     *upgradeTimer
	rollCookies func(context.Context) // advances the cookie key rollover

	startClock    int64 // the state's clock at the start of the term
	startTime     time.Time
	auditHead     string // the audit head that was logged last
	auditHeadAt   int64
	trials        map[string]*change.Trial // compiled canaries, by draft ID
	lastRampCheck int64                    // the state's clock when gradual controls were last checked
}

// begin marks the start of the term. Run calls it, and so must a caller that performs the duties one by one.
func (d *duties) begin() { d.startClock, d.startTime = d.clock(), time.Now() }

// run performs the duties until ctx is done.
func (d *duties) run(ctx context.Context) {
	d.begin()
	var background sync.WaitGroup
	defer background.Wait()
	background.Go(func() { // verdicts must not wait for a hung joining node, or for many agents that vanish at once
		_ = every(ctx, slowTick, func() {
			if err := d.promote(ctx); err != nil && ctx.Err() == nil {
				d.log.Warn("promoting a node to voter", "error", err)
			}
			d.markAbsentAgents(ctx)
		})
	})
	slow := time.NewTimer(cadence.Next(slowTick))
	defer slow.Stop()
	end := time.NewTimer(cadence.Next(verdictSlot))
	defer end.Stop()
	wrote := d.decideVerdicts(ctx)
	for {
		fresh := d.reports.changed()
		if wrote { // new reports wait for the next slot
			fresh = nil
		}
		select {
		case <-ctx.Done():
			return
		case <-fresh: // a verdict change does not wait for the end of its slot
			wrote = d.decideVerdicts(ctx)
		case <-end.C:
			end.Reset(cadence.Next(verdictSlot))
			if !wrote {
				d.decideVerdicts(ctx)
			}
			wrote = false
		case <-slow.C:
			slow.Reset(cadence.Next(slowTick))
			d.expireControls(ctx)
			d.expireMeasurements(ctx)
			d.raiseFeatureLevel(ctx)
			d.rollCookies(ctx)
			d.advanceCanaries(ctx)
			d.logAuditHead()
		}
	}
}

// decideVerdicts counts the vantages' opinions, proposes the verdict changes, and reports whether there were any. The leader's
// own loss of connectivity shows in its report like that of any other vantage, so the result does not depend on which
// node leads.
func (d *duties) decideVerdicts(ctx context.Context) bool {
	s := d.state()
	list := d.checks(s)
	rule := list.rule(true)
	rule.Began = d.startClock
	edges := health.Step(s, list.checks, d.reports.opinions(s, list), rule, d.clock())
	if len(edges) == 0 {
		return false
	}
	d.tryCommit(ctx, change.RecordVerdicts{Edges: limitToOneEntry(edges)})
	return true
}

// limitToOneEntry returns as many verdict changes as fit in one log entry, failures first.
func limitToOneEntry(edges []policy.Edge) []policy.Edge {
	size := 0
	for i := range edges {
		size += encodedSize(&edges[i])
	}
	if len(edges) <= maxVerdictChanges && size <= maxEntryBytes {
		return edges
	}
	slices.SortStableFunc(edges, func(a, b policy.Edge) int { return cmp.Compare(b.Status, a.Status) })
	size = 0
	for i := range edges {
		if size += encodedSize(&edges[i]); i > 0 && (i == maxVerdictChanges || size > maxEntryBytes) {
			return edges[:i]
		}
	}
	return edges
}

// encodedSize estimates the encoded size of a verdict change in bytes.
func encodedSize(e *policy.Edge) int {
	n := 240 + len(e.Check)
	for i := range e.Ballots {
		b := &e.Ballots[i]
		n += 80 + len(b.Vantage) + len(b.Error)
	}
	for _, r := range e.Rivals {
		n += 3 + len(r)
	}
	return n
}

// expireControls lifts expired controls, starts planned ones that are due, and advances gradual ones once a second.
func (d *duties) expireControls(ctx context.Context) {
	s, now := d.state(), d.clock()
	insp := now-d.lastRampCheck >= int64(time.Second) || now < d.lastRampCheck
	if insp {
		d.lastRampCheck = now
	}
	if change.Overdue(s, now) || insp && change.Unsteady(s, now) {
		d.tryCommit(ctx, change.ExpireControls{})
	}
}

// expireMeasurements removes outdated latencies and loads, and marks outdated signals as stale.
func (d *duties) expireMeasurements(ctx context.Context) {
	if change.Outdated(d.state(), d.clock()) {
		d.tryCommit(ctx, change.ExpireMeasured{})
	}
}

// raiseFeatureLevel enables a feature level once every member has supported it for long enough.
func (d *duties) raiseFeatureLevel(ctx context.Context) {
	s := d.state()
	if in := d.upgrade.raisedIn(s, time.Now()); in != nil && *in == 0 {
		level, _ := s.Able()
		d.log.Info("raised the cluster's feature level: every member has supported it for long enough", "from", s.Feature, "to", level)
		d.tryCommit(ctx, change.RaiseFeature{Level: level})
	}
}

// leaderTerm gives a duty access to the Raft log while this node is the leader.
type leaderTerm struct {
	actor   string // names the leader in the audit log
	state   func() *policy.State
	clock   func() int64 // returns the state's clock, in Unix nanoseconds
	propose func(context.Context, change.Change) (policy.Outcome, error)
	log     *slog.Logger
}

// tryCommit proposes a change and only logs a failure, since the duty's next run reaches the same conclusion.
func (t *leaderTerm) tryCommit(ctx context.Context, b change.Body) {
	if err := t.commit(ctx, b); err != nil && ctx.Err() == nil {
		t.log.Warn("a leader task failed; retrying", "kind", change.KindOf(b), "error", err)
	}
}

// commit proposes a change with a timeout of five seconds. A rejection is returned as an error.
func (t *leaderTerm) commit(ctx context.Context, b change.Body) error {
	limit, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	_, err := t.propose(limit, change.Change{Actor: t.actor, Body: b})
	return err
}
