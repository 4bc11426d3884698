// Package stranded keeps a node from serving old answers when it can see that the cluster has moved on without it. That
// happens if its disk fails, or if its cluster port is closed to incoming connections, because entries arrive only on
// those that the leader opens. Start with [Guard].
package stranded

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/raftstore"
)

const (
	interval = time.Second

	// statusLifetime is how long another node's status counts. It allows for a few lost packets between continents.
	statusLifetime = 4 * time.Second
	// answerLifetime is how long its DNS answer counts. It is short, because nobody may be answering meanwhile.
	answerLifetime = 2500 * time.Millisecond
	// resumeWithin is how long a node that receives entries again may wait until it serves them.
	resumeWithin = 2 * time.Second
)

// Guard withholds a node's answers once it has received nothing for Grace while a majority with a leader was ahead, but
// only while nameservers that are up to date answer in its place. A node that has started from its disk gets no grace
// until it has caught up once. The exported fields must be set before use.
type Guard struct {
	Grace    time.Duration
	State    func() *policy.State
	Peers    *rpc.Client
	Behind   func() bool // reports whether the node cannot confirm that it is up to date
	Led      func() bool // reports whether it has a leader
	Intake   func() raftstore.Intake
	Answers  func(context.Context, policy.Member) bool // reports whether another node answers at its DNS address
	Withhold func(bool)                                // stops or resumes answering
	Log      *slog.Logger

	// Only Run uses these.
	statusPoller, dnsPoller rpc.Poller
	intake                  raftstore.Intake
	aheadSince, aheadAt     time.Time // when a majority was first and last seen ahead of intake
	overdueAt               time.Time // when that had last gone on for Grace
	zones                   delegations

	mu          sync.Mutex
	seen        map[string]sighting // by member ID
	leader      string              // the label of the leader that other nodes follow
	decision    decision
	stored      bool // the node serves the state from its disk, and has not been up to date since its start
	withholding bool
	waking      bool
	confirmed   bool
}

// A decision says whether the node should withhold its answers. Both fields imply that other nameservers answer.
type decision struct {
	overdue bool // it has missed changes for Grace
	missed  bool // it has missed changes
}

// A sighting is what this node last learned about another.
type sighting struct {
	rpc.StatusReply
	replied  time.Time
	answered time.Time // at its DNS address
}

// isBehind reports whether the node says that it is behind the cluster.
func (v *sighting) isBehind() bool {
	return alarm.NodeBehind.In(v.Coded)
}

// cannotWrite reports whether the node says that it cannot store changes, in its journal or in Raft's log.
func (v *sighting) cannotWrite() bool {
	return alarm.JournalUnwritable.In(v.Coded) || alarm.NotFollowing.In(v.Coded)
}

// Run watches the node until ctx is done. The DNS server outlasts it, and stays as it is.
func (g *Guard) Run(ctx context.Context) error {
	return timing.Every(ctx, interval, func() { g.step(ctx) })
}

// step decides on what is known, and asks again. A node that is up to date asks nothing.
func (g *Guard) step(ctx context.Context) {
	if !g.Behind() {
		g.aheadAt = time.Time{}
		g.zones = delegations{}
		g.noteUpToDate()
		return
	}

	s, intake := g.State(), g.Intake()
	found := g.survey(s, intake)
	overdue := g.isOverdue(intake, found.majorityAhead)
	resuming := g.Withholding() && time.Since(g.overdueAt) <= resumeWithin
	allFailed := intake.DiskFailed && !found.diskWorks // the others may stop at any change
	spare := !allFailed && g.zones.canSpare(s, g.Peers.Self(), found.answering)
	g.conclude(found.leader, decision{overdue: spare && (overdue || resuming), missed: spare && found.missed})

	g.statusPoller.Poll(ctx, find.Voters(s, g.Peers.Self()), statusLifetime, g.askStatus)
	if found.missed {
		g.dnsPoller.Poll(ctx, found.current, answerLifetime, g.askDNS)
	}
}

// A survey sums up the recent sightings.
type survey struct {
	leader        string          // the label of a leader that another node follows
	majorityAhead bool            // most voters have a leader, and changes that this node lacks
	missed        bool            // a node that is up to date serves changes that this node does not
	current       []policy.Member // the nodes that are up to date
	answering     []string        // the labels of those whose DNS answers
	diskWorks     bool            // one of the current nodes can store changes
}

// survey compares the other nodes with this one.
func (g *Guard) survey(s *policy.State, intake raftstore.Intake) (found survey) {
	g.mu.Lock()
	defer g.mu.Unlock()

	maps.DeleteFunc(g.seen, func(_ string, v sighting) bool { return time.Since(v.replied) > statusLifetime })
	self, _ := s.Members.Get(g.Peers.Self())

	// An edge, or a node whose disk has failed, follows the votes on health, so only an operator's change counts.
	followsVotes := self.Edge || intake.DiskFailed

	voters, ahead := 0, 0
	for _, m := range find.Voters(s, "") {
		if m.Voter {
			voters++
		}

		v, ok := g.seen[m.ID]
		if !ok || v.Leader == "" || v.Leader == self.Node {
			continue
		}

		found.leader = max(found.leader, v.Leader)
		counts := !followsVotes || v.Revision > s.Revision
		if m.Voter && counts && v.Applied > intake.Committed {
			ahead++
		}
		if v.isBehind() || v.Published.Index <= s.Index {
			continue
		}

		found.current = append(found.current, m)
		found.missed = found.missed || counts
		found.diskWorks = found.diskWorks || !v.cannotWrite()
		if time.Since(v.answered) <= answerLifetime {
			found.answering = append(found.answering, m.Node)
		}
	}

	found.majorityAhead = 2*ahead > voters
	return found
}

// isOverdue reports whether a majority is ahead, and has been for Grace without anything arriving. A short gap in the
// evidence, as in an election, does not restart that time.
func (g *Guard) isOverdue(intake raftstore.Intake, majorityAhead bool) bool {
	now := time.Now()
	if intake != g.intake || intake.Busy || now.Sub(g.aheadAt) > statusLifetime {
		g.intake, g.aheadSince = intake, now
	}
	if !majorityAhead {
		return false
	}

	g.aheadAt = now
	if now.Sub(g.aheadSince) < g.Grace {
		return false
	}

	g.overdueAt = now
	return true
}

// askStatus records another node's status. It also tells that node, which may be unable to ask, why this one is silent.
func (g *Guard) askStatus(ctx context.Context, m policy.Member) {
	reply, err := g.Peers.Ask(ctx, m.Cluster, rpc.CallStatus, rpc.StatusRequest{Withholding: g.Withholding()})
	if err != nil {
		return
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	if g.seen == nil {
		g.seen = map[string]sighting{}
	}
	g.seen[m.ID] = sighting{reply, time.Now(), g.seen[m.ID].answered}
}

// askDNS records whether another node answers queries.
func (g *Guard) askDNS(ctx context.Context, m policy.Member) {
	var answered time.Time
	if g.Answers(ctx, m) {
		answered = time.Now()
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	v := g.seen[m.ID]
	v.answered = answered
	g.seen[m.ID] = v
}

// NoteStoredState must be called before a node that could not catch up at its start serves the state on its disk.
func (g *Guard) NoteStoredState() {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.stored = true
	g.enforce()
}

// noteUpToDate lets the node answer, and gives it Grace from now on.
func (g *Guard) noteUpToDate() {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.leader, g.decision, g.stored = "", decision{}, false
	g.enforce()
}

// conclude records what a step has found, and puts it into effect.
func (g *Guard) conclude(leader string, v decision) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.leader, g.decision = leader, v
	g.enforce()
}

// enforce stops or resumes the answers. The caller must hold g.mu.
func (g *Guard) enforce() {
	withhold := g.decision.overdue || (g.stored && g.decision.missed)
	if withhold == g.withholding {
		return
	}

	g.withholding = withhold
	g.Withhold(g.withholding || g.waking || g.confirmed)
	if withhold {
		g.Log.Warn("this node withholds its DNS answers, because " + g.Reason())
	} else {
		g.Log.Info("this node answers DNS queries again")
	}
}

// SetWaking withholds the answers of a node that has woken from a pause, or ends that reason to withhold them.
func (g *Guard) SetWaking(waking bool) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.waking = waking
	g.Withhold(g.withholding || g.waking || g.confirmed)
}

// SetConfirmed withholds the answers of an edge that was confirmed as stopped, or ends that reason to withhold them.
func (g *Guard) SetConfirmed(confirmed bool) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.confirmed = confirmed
	g.Withhold(g.withholding || g.waking || g.confirmed)
}

// Withholding reports whether the node gives no answers because it misses changes.
func (g *Guard) Withholding() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.withholding
}

// Reason returns why a node that withholds its answers misses changes, and what to do about it.
func (g *Guard) Reason() string {
	switch {
	case g.Intake().DiskFailed:
		return "its disk takes none of the changes that other nodes serve; free some space, or repair the disk"
	case g.Led():
		return "it has not caught up with the changes that other nodes serve; if this lasts, check its link to the leader"
	}
	return "it receives no changes; check that its cluster port accepts connections"
}

// Stranded reports whether this node has no leader although other nodes follow one, and returns that leader's label.
func (g *Guard) Stranded() (leader string, ok bool) {
	if g.Led() {
		return "", false
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	return g.leader, g.leader != ""
}
