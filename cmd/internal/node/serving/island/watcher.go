package island

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/freshness"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// Watcher derives a node's local inputs from probe results: island verdicts, overdue drains, database writers and TTL
// countdowns.
type Watcher struct {
	Deps
	poller                  rpc.Poller
	saveFailed, movesFailed bool // owned by Save

	mu        sync.Mutex
	view      *localView
	last      *inputs // of the last update; nil until the node has a state
	countdown countdown

	voterMovedAt time.Time // when a voter last told this edge that it has moved writers
}

// Deps holds the dependencies of a Watcher.
type Deps struct {
	Grace     time.Duration // of being behind, before island mode starts
	Edge      bool          // the node is an edge
	State     func() *policy.State
	Lag       func() freshness.Lag
	Clock     timing.ClusterClock
	Others    func() []policy.Member // returns the other voters
	Peers     *rpc.Client
	Dir       *datadir.Dir
	Vantage   *vantage.Vantage
	Publisher Publisher
	Emit      func(notification.Event)
	Log       *slog.Logger
}

// Publisher publishes a node's local inputs.
type Publisher interface {
	UpdateLocal(set func(*snapshot.Local))
	SetCountdowns(countdowns map[string]units.Duration)
}

// NewWatcher returns a Watcher that starts by following the cluster's verdicts.
func NewWatcher(cfg Deps) *Watcher {
	return &Watcher{Deps: cfg, view: newLocalView(cfg.Grace)}
}

// Load restores the failures and promotions that the previous process had found. stored is the state that it left, or
// nil. A damaged file never stops the node from starting.
func (w *Watcher) Load(stored *policy.State) {
	w.loadFailures(stored)
	w.loadMoves(stored)
}

// Save writes what Load restores, if it has changed. A hung disk holds up only its caller.
func (w *Watcher) Save(context.Context) {
	w.saveMoves()
	w.saveFailures()
}

// writeList writes a list of the given length to a file as JSON, or removes the file if the list is empty.
func (w *Watcher) writeList(file string, list any, length int) error {
	if length == 0 {
		return w.Dir.Remove(file)
	}

	data, err := json.Marshal(list)
	if err != nil {
		return err
	}
	return w.Dir.Write(file, data)
}

// pausePerCheck spaces out the updates of a node that decides health by itself, each of which visits every check.
const pausePerCheck = 100 * time.Microsecond

// Update publishes the local inputs if they have changed. With thousands of checks in island mode, it does so at
// intervals of up to a second, which leaves the CPU for catching up.
func (w *Watcher) Update() {
	w.mu.Lock()
	in := w.last
	early := in != nil && w.view.island.active(in) && time.Since(in.now) < min(time.Second, time.Duration(len(in.list.Checks))*pausePerCheck)
	w.mu.Unlock()

	if !early {
		w.update()
	}
}

func (w *Watcher) update() {
	abstaining := w.Vantage.References.Abstaining() // asks the prober, which may be stuck

	w.mu.Lock()
	defer w.mu.Unlock()

	in := &inputs{state: w.State(), self: w.Peers.Self(), edge: w.Edge, lag: w.Lag(), abstaining: abstaining, now: time.Now()}
	if in.state.Index == 0 {
		return
	}

	in.clock = w.Clock.At(in.state, in.now)
	in.list = w.Vantage.Checks(in.state)
	if !w.Edge && w.countdown.step(in.state, in.list, w.Vantage.Reports, in.lag.For == 0, in.now) {
		w.Publisher.SetCountdowns(w.countdown.remaining)
	}

	in.reports = w.Vantage.Reports.Opinions(in.state, in.list)
	w.last = in

	was := w.view.local
	if !w.view.step(in) {
		return
	}

	w.Publisher.UpdateLocal(w.view.apply)
	for _, e := range w.view.events(in, was) {
		w.Log.Warn(e.Text)
		w.Emit(e)
	}
}

// Poll starts an exchange of messages with each other voter. An edge does so only while it needs their votes.
func (w *Watcher) Poll(ctx context.Context) {
	if !w.Edge || w.NeedsVotes() {
		w.poller.Poll(ctx, w.Others(), 2*freshFor, w.call)
	}
}

// Consult exchanges messages with all other voters, or until ctx is done, and publishes the result. A starting node calls
// it before it answers.
func (w *Watcher) Consult(ctx context.Context) {
	w.update()

	var calls sync.WaitGroup
	for _, m := range w.Others() {
		calls.Go(func() { w.call(ctx, m) })
	}
	calls.Wait()

	w.update()
}

// call exchanges messages with one node. It ignores errors, because the next poll tries again.
func (w *Watcher) call(ctx context.Context, m policy.Member) {
	if reply, err := w.Peers.Ask(ctx, m.Cluster, Call, w.messageFor(m.ID)); err == nil {
		w.receive(m.ID, reply)
	}
}

// Exchange serves Call.
func (w *Watcher) Exchange(from string, m Message) Message {
	w.receive(from, m)
	return w.messageFor(from)
}

// receive stores a voter's message. An edge has no vote, so nobody borrows or adopts its failures and promotions.
func (w *Watcher) receive(from string, m Message) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.last == nil {
		return
	}

	if sender, _ := w.last.state.Members.Get(from); !sender.Edge {
		w.view.island.receive(w.last, from, m)
	}
}

func (w *Watcher) messageFor(id string) Message {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.last == nil || w.Edge {
		return Message{}
	}

	m := w.view.island.messageFor(w.last, id)
	m.Leaderless = w.last.lag.Leaderless > 0
	w.view.writers.addTo(&m, w.last, id)
	return m
}

// VoterLacksLeader reports whether another voter, which this node hears from, has no leader.
func (w *Watcher) VoterLacksLeader() bool {
	w.mu.Lock()
	defer w.mu.Unlock()

	for id, p := range w.view.island.peers {
		if m, _ := w.last.state.Members.Get(id); m.Voter && p.Leaderless && p.fresh(w.last) {
			return true
		}
	}
	return false
}

// Promotions returns the promotions that a leader with the given state adopts from the nodes that followed them.
func (w *Watcher) Promotions(s *policy.State) []policy.Promotion {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.last == nil || len(w.view.writers.byPool) == 0 {
		return nil
	}

	in := *w.last
	in.state = s
	return w.view.writers.adoptable(&in)
}

// Adoptable returns, by check ID, the verdicts with which a leader with the given state and clock adopts the failures
// that nodes found in island mode.
func (w *Watcher) Adoptable(s *policy.State, clock int64) map[string]policy.VerdictChange {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.last == nil || w.last.list != w.Vantage.Checks(s) {
		return nil
	}

	in := *w.last
	in.state, in.clock, in.now = s, clock, time.Now()
	in.reports = w.Vantage.Reports.Opinions(s, in.list)
	return w.view.island.adoptable(&in)
}
