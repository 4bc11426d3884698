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

	// maxEdges and maxOctets limit the verdict changes in one log entry, so that it stays under 256 KiB and is not
	// split. The rest waits for the next slot.
	maxEdges  = 500
	maxOctets = 224 << 10
)

// duties runs the leader's periodic tasks. Each reads the state and proposes one idempotent step, so a new leader
// continues where the last one stopped.
type duties struct {
	*leaderTerm
	hearing     *hearing
	checks      func(*policy.State) *checkList
	promote     func(context.Context) error // maintains Raft's configuration
	upgrade     *upgrade
	rollCookies func(context.Context) // advances the cookie key rollover

	began   int64 // the state's clock at the start of the term
	since   time.Time
	head    string // the audit head that was logged last
	headAt  int64
	trials  map[string]*change.Trial // compiled canaries, by draft ID
	stepped int64                    // the state's clock when gradual controls were last checked
}

// begin marks the start of the term. Run calls it, and so must a caller that performs the duties one by one.
func (d *duties) begin() { d.began, d.since = d.clock(), time.Now() }

// run performs the duties until ctx is done.
func (d *duties) run(ctx context.Context) {
	d.begin()
	var beside sync.WaitGroup
	defer beside.Wait()
	beside.Go(func() { // verdicts must not wait for a hung joining node, or for many agents that vanish at once
		_ = every(ctx, slowTick, func() {
			if err := d.promote(ctx); err != nil && ctx.Err() == nil {
				d.log.Warn("promoting a node to voter", "error", err)
			}
			d.attend(ctx)
		})
	})
	slow := time.NewTimer(cadence.Next(slowTick))
	defer slow.Stop()
	end := time.NewTimer(cadence.Next(verdictSlot))
	defer end.Stop()
	wrote := d.judge(ctx)
	for {
		fresh := d.hearing.changed()
		if wrote { // new reports wait for the next slot
			fresh = nil
		}
		select {
		case <-ctx.Done():
			return
		case <-fresh: // a verdict change does not wait for the end of its slot
			wrote = d.judge(ctx)
		case <-end.C:
			end.Reset(cadence.Next(verdictSlot))
			if !wrote {
				d.judge(ctx)
			}
			wrote = false
		case <-slow.C:
			slow.Reset(cadence.Next(slowTick))
			d.expire(ctx)
			d.forget(ctx)
			d.raise(ctx)
			d.rollCookies(ctx)
			d.canaries(ctx)
			d.tellHead()
		}
	}
}

// judge counts the vantages' opinions, proposes the verdict changes, and reports whether there were any. The leader's
// own loss of connectivity shows in its report like that of any other vantage, so the result does not depend on which
// node leads.
func (d *duties) judge(ctx context.Context) bool {
	s := d.state()
	list := d.checks(s)
	rule := list.rule(true)
	rule.Began = d.began
	edges := health.Step(s, list.checks, d.hearing.all(s, list), rule, d.clock())
	if len(edges) == 0 {
		return false
	}
	d.do(ctx, change.RecordVerdicts{Edges: bounded(edges)})
	return true
}

// bounded returns as many verdict changes as fit in one log entry, failures first.
func bounded(edges []policy.Edge) []policy.Edge {
	octets := 0
	for i := range edges {
		octets += octetsOf(&edges[i])
	}
	if len(edges) <= maxEdges && octets <= maxOctets {
		return edges
	}
	slices.SortStableFunc(edges, func(a, b policy.Edge) int { return cmp.Compare(b.Status, a.Status) })
	octets = 0
	for i := range edges {
		if octets += octetsOf(&edges[i]); i > 0 && (i == maxEdges || octets > maxOctets) {
			return edges[:i]
		}
	}
	return edges
}

// octetsOf estimates the encoded size of a verdict change in bytes.
func octetsOf(e *policy.Edge) int {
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

// expire lifts expired controls, starts planned ones that are due, and advances gradual ones once a second.
func (d *duties) expire(ctx context.Context) {
	s, now := d.state(), d.clock()
	look := now-d.stepped >= int64(time.Second) || now < d.stepped
	if look {
		d.stepped = now
	}
	if change.Overdue(s, now) || look && change.Unsteady(s, now) {
		d.do(ctx, change.ExpireControls{})
	}
}

// forget removes outdated latencies and loads, and marks outdated signals as stale.
func (d *duties) forget(ctx context.Context) {
	if change.Outdated(d.state(), d.clock()) {
		d.do(ctx, change.ExpireMeasured{})
	}
}

// raise enables a feature level once every member has supported it for long enough.
func (d *duties) raise(ctx context.Context) {
	s := d.state()
	if in := d.upgrade.raisedIn(s, time.Now()); in != nil && *in == 0 {
		level, _ := s.Able()
		d.log.Info("raised the cluster's feature level: every member has supported it for long enough", "from", s.Feature, "to", level)
		d.do(ctx, change.RaiseFeature{Level: level})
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

// do proposes a change and only logs a failure, since the duty's next run reaches the same conclusion.
func (d *leaderTerm) do(ctx context.Context, b change.Body) {
	if err := d.ask(ctx, b); err != nil && ctx.Err() == nil {
		d.log.Warn("a leader task failed; retrying", "kind", change.KindOf(b), "error", err)
	}
}

// ask proposes a change with a timeout of five seconds. A rejection is returned as an error.
func (d *leaderTerm) ask(ctx context.Context, b change.Body) error {
	limit, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	_, err := d.propose(limit, change.Change{Actor: d.actor, Body: b})
	return err
}
