package freshness

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Call is the call in which a leader and a follower exchange their Progress.
var Call = peer.Call[Progress, Progress]{Name: "committed"}

const (
	// Interval is how often Poll should be called.
	Interval = time.Second

	// tolerance is how old a confirmation may be on a node that is up to date. It allows for the interval, a few lost
	// packets between continents, and a compilation.
	tolerance = 4 * time.Second
	// reportAfter is how long a node may be behind before operators are told, if the grace period is longer.
	reportAfter = 10 * time.Second

	maxCheckpoints = 64
)

// Progress is what a node knows to be committed.
type Progress struct {
	Committed policy.Position `json:"committed,omitzero"` // zero unless the node leads, and applies its log
}

// Lag describes how far a node is behind. The zero value is a node that is up to date.
type Lag struct {
	For        time.Duration // since it last served all that the cluster had committed, as far as it can confirm
	Leaderless time.Duration // since it last had a leader
	Starting   bool          // it has had no confirmation since the process started
}

// Deps holds the dependencies of a [Tracker].
type Deps struct {
	Grace      time.Duration
	Peers      *rpc.Client
	Others     func() []policy.Member // returns the other nodes
	Leader     func() string          // returns the leader's member ID, or ""
	Leaderless func() time.Duration
	Stopped    func() bool            // reports whether this node has stopped applying the log
	Applied    func() policy.Position // returns the position of this node's newest state
	Served     func() policy.Position // returns the position that it answers from
	Log        *slog.Logger
}

// A checkpoint is the leader's position at one time.
type checkpoint struct {
	position policy.Position
	at       time.Time
}

// Tracker compares what a node serves with the leader's position. Raft cannot tell: its heartbeats carry no commit
// index, and a follower's own never exceeds the entries that it has received.
type Tracker struct {
	Deps
	started time.Time
	poller  rpc.Poller
	logged  bool // the log last said that the node is behind; owned by Poll

	mu        sync.Mutex
	confirmed time.Time    // of the newest checkpoint that is served
	pending   []checkpoint // not served yet, oldest first
}

// NewTracker returns a tracker for a node that has been behind since now.
func NewTracker(deps Deps) *Tracker { return &Tracker{Deps: deps, started: time.Now()} }

// Poll starts an exchange between the leader and its followers. Both sides call, because a firewall may admit
// connections in only one direction.
func (t *Tracker) Poll(ctx context.Context) {
	own, leader := t.progress(), t.Leader()
	t.record(own, time.Now())
	t.logChange()

	peers := t.Others()
	if leader != t.Peers.Self() {
		peers = slices.DeleteFunc(peers, func(m policy.Member) bool { return m.ID != leader })
	}

	t.poller.Poll(ctx, peers, tolerance, func(ctx context.Context, m policy.Member) {
		asked := time.Now()
		if reply, err := t.Peers.Ask(ctx, m.Cluster, Call, own); err == nil {
			t.record(reply, asked)
		}
	})
}

// Exchange serves Call.
func (t *Tracker) Exchange(from string, p Progress) Progress {
	if from == t.Leader() {
		t.record(p, time.Now())
	}
	return t.progress()
}

// progress returns what this node can confirm to others.
func (t *Tracker) progress() Progress {
	if leader := t.Leader(); leader == "" || leader != t.Peers.Self() || t.Stopped() {
		return Progress{}
	}
	return Progress{t.Applied()}
}

// record adds a checkpoint. If there are too many, it replaces the newest, which can only overstate the lag.
func (t *Tracker) record(p Progress, at time.Time) {
	if p.Committed.Index == 0 {
		return
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	t.pending = append(t.pending[:min(len(t.pending), maxCheckpoints-1)], checkpoint{p.Committed, at})
}

// confirm drops the checkpoints that are served. It returns the time of the newest so far, and whether others remain.
func (t *Tracker) confirm() (at time.Time, pending bool) {
	served := t.Served()

	t.mu.Lock()
	defer t.mu.Unlock()

	t.pending = slices.DeleteFunc(t.pending, func(c checkpoint) bool {
		reached := !served.Before(c.position)
		if reached && c.at.After(t.confirmed) {
			t.confirmed = c.at
		}
		return reached
	})
	return t.confirmed, len(t.pending) > 0
}

// Lag returns how far the node is behind.
func (t *Tracker) Lag() Lag {
	confirmed, _ := t.confirm()
	lag := Lag{For: time.Since(confirmed), Leaderless: t.Leaderless(), Starting: confirmed.IsZero()}

	switch {
	case lag.Starting:
		lag.For = max(1, time.Since(t.started))
	case lag.For < tolerance:
		lag.For = 0
	}

	lag.For = max(lag.For, lag.Leaderless)
	return lag
}

// Behind returns for how long the node has been behind, or 0 if that is too short to concern an operator.
func (t *Tracker) Behind() time.Duration {
	if d := t.Lag().For; d >= min(t.Grace, reportAfter) {
		return d
	}
	return 0
}

// StateAge is like Behind, but counts even a short time without a leader.
func (t *Tracker) StateAge() time.Duration { return max(t.Behind(), t.Leaderless()) }

// Explain returns why the node is behind, and what to do about it.
func (t *Tracker) Explain() string {
	_, pending := t.confirm()

	switch {
	case t.Stopped():
		return "it has stopped applying changes; read its log"
	case t.Leaderless() > 0:
		return "it has no leader; check the other nodes, and the network between their cluster ports. " +
			"If they have moved, list their new addresses in cluster.join"
	case t.Served().Before(t.Applied()):
		return "it has not turned its newest changes into answers; read its other alarms and its log, and check its CPU"
	case pending:
		return "it is still receiving changes; if this lasts, check its disk, and its link to the leader for packet loss"
	}
	return "the leader does not confirm what is committed; read the leader's log, and check the link to it"
}

// logChange logs when the node falls behind, and when it has caught up.
func (t *Tracker) logChange() {
	switch {
	case !t.logged && t.Behind() > 0:
		t.logged = true
		t.Log.Warn("this node is behind", "cause", t.Explain())
	case t.logged && t.Lag().For == 0:
		t.logged = false
		t.Log.Info("this node has caught up", "index", t.Served().Index)
	}
}
