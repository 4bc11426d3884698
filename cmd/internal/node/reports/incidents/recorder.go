package incidents

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/window"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/history"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

const (
	interval = time.Second // between two observations, and between two saves
	// maxStep is the longest time between two observations that still counts as observed. A longer one is a gap in the
	// record.
	maxStep = 30 * second

	// After an observation, the recorder rests for restFactor times as long as the assessment took, up to maxRest. That
	// bounds the recorder's share of a core.
	restFactor = 20
	maxRest    = 10 * time.Second

	// maxRemovals limits the removals that wait for the next observation. Further ones are dropped.
	maxRemovals = 200_000
)

// Deps holds the dependencies of a [Recorder].
type Deps struct {
	Node string // this node's name
	Dir  string // the directory of this node's history
	Log  *slog.Logger

	Peers    *rpc.Client
	State    func() *policy.State
	Snapshot func() *snapshot.Snapshot // returns the served snapshot, or nil
	Logs     func() assess.Logs        // returns what the access logs say about endpoints; may be nil
	Yield    func(context.Context)     // waits until a burst of verdicts has been published

	// Onset returns the time of the first failed probe that led to a verdict, or 0 if no vantage saw the failure begin.
	// It also returns the probes' latest error.
	Onset func(ctx context.Context, endpoint string, decided int64) (first int64, why string)
	// Departures asks all nodes which endpoints have left their answers. The times are on the state's clock.
	Departures func(context.Context) policy.Departures
	Clock      timing.ClusterClock

	Current func() bool // reports whether the node serves what the cluster has committed
	CutOff  func() bool // reports whether the node has been behind the cluster for more than a few seconds
}

// A Recorder records the periods of one node, and copies those of the other nodes. From them it answers questions about
// incidents and availability, and makes failover reports.
type Recorder struct {
	Deps
	// Tracer can be shared with the API, so that each service is traced once.
	Tracer assess.Tracer

	archive    *archive
	states     *history.StateLog // every service's state over time, for availability
	suspension suspension
	ahead      atomic.Int64              // the last known lag of Clock
	directory  atomic.Pointer[directory] // the cache of directoryOf
	loggedAt   atomic.Int64              // when logFailure last logged
	reportAt   atomic.Pointer[time.Time] // until when Reports rests
	bookmarks  map[string]bookmark       // by incident; only storeActions uses it

	// swapping guards the next three fields. It must be held only for moments, because the publisher takes it.
	swapping   sync.Mutex
	published  *snapshot.Snapshot // the snapshot that is being served
	beforeLift *snapshot.Snapshot // the last snapshot before a control ended; see Recorder.next
	removals   []window.Removal   // what has left the answers since the last observation

	// recording guards the remaining fields, and writes to states.
	recording sync.Mutex
	tracker   tracker
	assessed  *snapshot.Snapshot // the snapshot of the last observation
	detected  []string           // the last assessment's DetectedKeys
	failing   []string           // the endpoints that were failing most of their requests at the last assessment
	impacts   []*assess.Impact   // the result of the last assessment
	watching  bool               // whether the last attempt to observe succeeded
	behind    bool               // whether the node was behind the cluster at the last observation
	earlier   spans              // see head.Earlier
	asked     map[string]int64   // by member ID, the time up to which copyStates has copied that member's states
}

// New returns a recorder. It reads no files until it runs.
func New(deps Deps) *Recorder {
	if deps.Logs == nil {
		deps.Logs = func() assess.Logs { return assess.Logs{} }
	}
	return &Recorder{
		Deps: deps, archive: newArchive(), states: history.OpenStateLog(deps.Dir),
		tracker: tracker{interrupted: map[string]bool{}}, asked: map[string]int64{},
	}
}

// Run loads the stored history, and then records until ctx is done. It saves the history once more before it returns.
func (r *Recorder) Run(ctx context.Context) error {
	r.load()
	save := timing.Step{Interval: interval, Do: func(context.Context) { r.save() }}
	tick := timing.Step{Interval: interval, Do: r.suspension.tick}
	timing.RunSteps(ctx, append(r.Steps(), save, tick, r.actionStep(), timing.Step{Interval: copyInterval, Do: r.copyStates}))

	if r.tracker.until != 0 {
		r.store(true, 0)
	}
	r.save()
	r.states.Close()
	return nil
}

// Steps returns the periodic tasks that observe and that copy segments. Run includes them. A simulation runs them
// without Run, so that no segments are written to disk.
func (r *Recorder) Steps() []timing.Step {
	observe := func(ctx context.Context) {
		r.Yield(ctx)
		timing.Sleep(ctx, min(restFactor*r.observe(ctx), maxRest))
	}
	copySegments := func(ctx context.Context) {
		r.Yield(ctx)
		r.copySegments(ctx, copyTimeout)
	}
	return []timing.Step{{Interval: interval, Do: observe}, {Interval: copyInterval, Do: copySegments}}
}

// now returns the time on the state's clock. A node that starts without a leader does not know how far that clock is
// from its wall clock, and uses the difference that it last stored.
func (r *Recorder) now() int64 {
	if ahead := r.Clock.Lag(); ahead != 0 || r.Current() {
		r.ahead.Store(int64(ahead.Round(time.Millisecond)))
	}
	return time.Now().UnixNano() - r.ahead.Load()
}

// NoteSwap tells the recorder that a snapshot is being served, and which endpoints left the answers with it. It does
// not wait for an observation, so it cannot delay the publisher.
func (r *Recorder) NoteSwap(snap *snapshot.Snapshot, removals []window.Removal) {
	r.swapping.Lock()
	defer r.swapping.Unlock()

	if old := r.published; old != nil && r.beforeLift == nil && old.State.Controls.Len() > snap.State.Controls.Len() {
		r.beforeLift = old
	}
	r.published = snap
	if len(r.removals) < maxRemovals {
		r.removals = append(r.removals, removals...)
	}
}

// next returns the snapshot to observe, and the removals that led up to it.
//
// That is normally the served snapshot. However, if a control has ended since the last observation, and the verdicts
// changed before that, next first returns the snapshot from just before the control ended. The reason is that a drill
// ends at once when the place that has its clients fails. In the served snapshot, that failure would look like the
// failure of an unused standby, which is no incident.
func (r *Recorder) next() (*snapshot.Snapshot, []window.Removal) {
	r.swapping.Lock()
	defer r.swapping.Unlock()

	old := r.beforeLift
	last := r.assessed
	removals := r.removals

	r.beforeLift = nil
	r.removals = nil

	if old != nil && last != nil && last.Position.Before(old.Position) &&
		last.State.Verdicts.Sum() != old.State.Verdicts.Sum() {
		n := sort.Search(len(removals), func(i int) bool { return removals[i].Index > old.Position.Index })
		r.removals = removals[n:]
		return old, removals[:n]
	}
	return r.published, removals
}

// observe records what clients get now. It returns how long the assessment took, or 0 if none was needed.
func (r *Recorder) observe(ctx context.Context) (took time.Duration) {
	r.recording.Lock()
	defer r.recording.Unlock()
	defer func() {
		// A panic in an evaluation must not stop the node. The publisher meets the same panic, and serves an older
		// state.
		if v := recover(); v != nil {
			r.assessed = nil
			r.logFailure(v)
		}
	}()

	watched := r.watching
	current := r.Current()
	r.watching = false

	if r.suspension.isWaking() {
		r.tracker.suspended = true
		return 0
	}
	if !current && !r.CutOff() { // the node is starting, or an election is under way
		return 0
	}

	snap, removals := r.next()
	if snap == nil {
		return 0
	}

	// A node that has a leader again keeps its own verdicts for a moment, and counts as behind until it drops them.
	o := &observation{
		snap:     snap,
		previous: r.assessed,
		removals: removals,
		now:      r.now(),
		behind:   !current || len(snap.LocallyDown()) > 0,
	}
	o.ahead = time.Duration(r.ahead.Load())
	// The states that were last logged have held until now, unless the recorder has missed some time.
	held := watched && !r.tracker.isGap(o.now)

	var states map[string]string
	began := time.Now()
	if r.tracker.advance(o) || len(removals) > 0 || r.outdatedBy(snap) {
		states = r.assess(o)
		took = time.Since(began)
		r.tracker.updateFailures(o, func(endpoint string, decided int64) (int64, string) {
			return r.Onset(ctx, endpoint, decided)
		})
		r.tracker.updateEffects(o)
	}

	r.tracker.finish(o)
	r.store(states != nil, saveInterval)
	r.logFailure(errors.Join(r.states.SetBehind(r.behind || o.behind), r.states.Record(clockTime(o.now), held, states)))

	r.assessed = snap
	r.watching = true
	r.behind = o.behind
	return took
}

// store moves the tracker's closed periods into the archive, and renews this node's head segment if necessary. assessed
// says whether the open periods may have changed.
//
// A head whose periods have not changed is still renewed from time to time, because after a crash its periods end at
// the time in the head. That happens at least every maxAge, and more often after a change, because an outage may take
// the node with it. A crash then loses about a tenth of the time since that change.
func (r *Recorder) store(assessed bool, maxAge int64) {
	t := &r.tracker
	old := r.archive.ownHead()
	next := &segment{
		Name:    old.Name,
		Node:    r.Node,
		Version: max(old.Version+1, t.until),
		Periods: old.Periods,
		Head: &head{
			Until:     t.until,
			Changed:   old.Head.Changed,
			Forgotten: r.archive.forgottenUpTo(),
			Ahead:     r.ahead.Load(),
		},
	}
	next.Head.Contacts = r.archive.lastContacts()

	if assessed || len(t.closed) > 0 {
		next.Periods = pack(t.open())
	}

	due := t.until-old.Head.Until >= min(maxAge, second+(old.Version-old.Head.Changed)/10)
	same := func(a, b *period) bool { return a == b || comparePeriods(a, b) == 0 }
	switch {
	case !slices.EqualFunc(next.Periods, old.Periods, same), t.watches[len(t.watches)-1].From >= old.Head.Until,
		!slices.Equal(next.Head.Contacts, old.Head.Contacts):
		next.Head.Changed = next.Version
	case len(t.closed) == 0 && len(t.booting) == len(old.Head.Booting) && !due:
		r.archive.observed(t.until)
		return
	}

	next.Head.Watches = slices.Clone(t.watches)
	next.Head.Asked = maps.Clone(r.asked)
	next.Head.Earlier = r.earlier
	next.Head.Booting = slices.Sorted(maps.Keys(t.booting))

	r.archive.add(append(closedSegments(next, pack(t.closed)), next.seal())...)
	r.archive.observed(t.until)
	t.closed = nil
}

// outdatedBy reports whether the assessment of snap may differ from the last assessment. That saves most assessments,
// because most snapshots differ only in their clock or their loads.
func (r *Recorder) outdatedBy(snap *snapshot.Snapshot) bool {
	// A missing primary becomes an outage through the passing of time alone, without a new snapshot.
	awaitsPrimary := func(x *assess.Impact) bool {
		return x.Outage != nil && x.Outage.Code == assess.NoPrimary && !x.Outage.Down()
	}

	switch old := r.assessed; {
	case old == nil, slices.ContainsFunc(r.impacts, awaitsPrimary), !slices.Equal(r.failing, r.Logs().Failing):
		return true
	case old == snap:
		return false
	case old.Services.Len() != snap.Services.Len(), assess.Differs(old.State, snap.State),
		!maps.Equal(old.Frozen(), snap.Frozen()):
		return true
	}

	for range snap.Services.Diff(&r.assessed.Services) {
		return true
	}
	return !slices.Equal(r.detected, assess.WithLogs(snap, r.now(), r.Logs()).DetectedKeys())
}

// assess sets the assessment, impacts and servers of an observation. It returns, by service, the state that counts for
// availability.
func (r *Recorder) assess(o *observation) map[string]string {
	logs := r.Logs()
	a := assess.WithLogs(o.snap, o.now, logs)
	found, impacts := r.Tracer.Impacts(a)

	r.impacts = impacts
	r.detected = a.DetectedKeys()
	r.failing = logs.Failing

	o.assessment = a
	o.impacts = impacts
	o.servers = r.directoryOf(o.snap.State).current

	states := make(map[string]string, len(found))
	for i, svc := range a.Services() {
		switch out := svc.Outage; {
		// Controls have left the clients without an address.
		case out != nil && out.Code == assess.NoAnswer && len(out.Detail.Holding) > 0:
			states[svc.ID] = string(assess.StateDown)
		case svc.ServesUnknown(), fails(found[i]):
			states[svc.ID] = string(assess.StateUnknown)
		default:
			states[svc.ID] = string(found[i])
		}
	}

	// Apart from that, only a real failure is downtime, and only the impacts tell which failures are real. A server
	// that is forced down may still work for its clients.
	for _, x := range impacts {
		if fails(x.State) {
			for _, service := range x.Services {
				states[service] = string(x.State)
			}
		}
	}
	return states
}

// directoryOf returns the directory of a state. It reuses the last directory while the pools are unchanged.
func (r *Recorder) directoryOf(s *policy.State) *directory {
	d := r.directory.Load()
	if d == nil || d.state.Pools.Sum() != s.Pools.Sum() {
		d = newDirectory(s)
		r.directory.Store(d)
	}
	return d
}

// survive recovers from a panic and logs it, so that a damaged segment cannot stop a node. It must be deferred.
func (r *Recorder) survive() { r.logFailure(recover()) }

// logFailure logs an error or the value of a panic. It does nothing if failure is nil, or if it has logged within the
// last hour.
func (r *Recorder) logFailure(failure any) {
	if failure != nil && time.Since(clockTime(r.loggedAt.Load())) > time.Hour {
		r.loggedAt.Store(time.Now().UnixNano())
		r.Log.Error("cannot record incidents and availability; DNS is not affected", "dir", r.Dir, "error", failure)
	}
}
