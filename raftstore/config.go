package raftstore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Streams is the part of the cluster port that carries Raft's connections. *peer.Streams implements it.
type Streams interface {
	Accept(ctx context.Context) (net.Conn, error)
	Dial(id, addr string, timeout time.Duration) (net.Conn, error)
	Cut()
	Mend()
}

// Calls is the part of the cluster port that carries RPCs between nodes. *peer.Port implements it.
type Calls interface {
	peer.Registry
	peer.Sender
}

// Commit describes one applied log entry, with the resulting state and outcome.
type Commit struct {
	Index   uint64
	Data    []byte // from change.Encode; must not be modified
	State   *policy.State
	Outcome policy.Outcome
	Took    time.Duration // to decode and apply it
}

// Config configures a Store. The zero value of an optional field selects its default.
type Config struct {
	Dir       string // Raft's own directory: raft.db and snapshots/
	ServerID  string // random, and never reused once its directory is lost
	LocalAddr string // host:port at which the other nodes reach this one's cluster port
	Streams   Streams
	Calls     Calls
	Logger    *slog.Logger
	Registry  prometheus.Registerer // nil for no metrics
	Clocks    func() ClockReading   // nil for this machine's clocks

	// Validated speeds up changes to the configuration. Share it with the code that makes dry runs on the store's
	// states. If it is nil, the store uses a cache of its own.
	Validated *change.ValidationCache

	// Admit, if set, decides whether a change may enter the log.
	Admit Admission

	// Bootstrap, if set, creates a cluster of this one node, and is its first change. It applies only if Dir and
	// Initial are both empty.
	Bootstrap *change.Change
	// Initial is the state from this node's journal; State never falls behind it. If it is set and Dir is empty, the
	// log was lost and Raft is not started, because a wiped node must not vote under its old ID.
	Initial *policy.State
	// Joined reports that ServerID was just issued and has never voted, so Raft may start with Initial and an empty
	// Dir.
	Joined bool

	// Edge reports that this node is an edge, which never votes, and gets fewer messages while the cluster is idle.
	Edge bool
	// Hold starts the store as if [Store.Hold] had been called, so that a node that was down does not publish each
	// outdated state as it catches up.
	Hold bool

	// Where returns the current address of a server that Raft knows at addr. If it is nil, addr is used.
	Where func(id, addr string) string

	// OnCommit is called in order for each applied entry that is newer than State was. It runs on Raft's goroutine, and
	// must be fast. OnRestore is called instead when the state changes other than by the next entry, and supersedes all
	// earlier calls.
	OnCommit  func(Commit)
	OnRestore func(*policy.State)

	// Usable reports whether State may go from current to next. If not, a hold begins, which Release ends only once
	// Usable agrees. It runs on Raft's goroutine, and must be fast. Nil accepts every state.
	Usable func(current, next *policy.State) bool

	// OnLost is called when this node's Raft log or votes are irrecoverably lost, so that it must not vote under
	// ServerID again. State stays available.
	OnLost func(error)

	// Multiplier scales the first three timeouts below, and the defaults of the next three. It ranges from 1 to
	// 20. The default, 1, suits round trips of up to 300 ms with 3% packet loss.
	Multiplier       float64
	HeartbeatTimeout time.Duration // silence before a follower starts an election; default 1 s
	ElectionTimeout  time.Duration // before a candidate retries; default 1.5 s, at least HeartbeatTimeout
	LeaseTimeout     time.Duration // without a quorum before a leader steps down; default 1 s, at most HeartbeatTimeout
	WriteTimeout     time.Duration // for one entry of a Propose, in addition to its context; default 4.5 s
	LeaderWait       time.Duration // how long Propose waits for a leader; default 3 s
	WatchInterval    time.Duration // between the leader's checks that it can commit; default 2 s
	PromoteStable    time.Duration // how long a nonvoter must keep up before promotion; default 2 s

	// Raft snapshots. A lagging node is sent one when the log no longer has the entries that it needs.
	SnapshotInterval  time.Duration // between checks whether one is due; default 1 min
	SnapshotThreshold uint64        // entries since the last one; default 8192
	SnapshotBytes     int64         // or bytes in those entries, where slow ones count as larger; default 64 MiB
	TrailingLogs      uint64        // the most entries kept before a snapshot's index; default 10240

	hooks testHooks
}

// testHooks lets tests replace parts of a store. The zero value is for production.
type testHooks struct {
	disk            func(disk) disk       // wraps the on-disk log store
	transport       func() raft.Transport // replaces the transport over Streams
	backoff         time.Duration         // first delay before reopening; default 250 ms
	noCommitBarrier bool                  // omits the barrier after commits, to measure its effect
}

// maxWatchdogMisses is how many checks of the commit watchdog must fail in a row before the leader steps down.
const maxWatchdogMisses = 3

// withDefaults returns a copy of c with defaults in the unset fields, and the timeouts scaled by Multiplier.
func (c Config) withDefaults() Config {
	def := func(d *time.Duration, v time.Duration) {
		if *d == 0 {
			*d = v
		}
	}

	if c.Multiplier == 0 {
		c.Multiplier = 1
	}

	scale := func(d time.Duration) time.Duration { return time.Duration(float64(d) * c.Multiplier) }
	def(&c.HeartbeatTimeout, time.Second)                                   // a round trip of 300 ms, and one retransmission
	def(&c.ElectionTimeout, max(1500*time.Millisecond, c.HeartbeatTimeout)) // the same, and two round trips to connect
	def(&c.LeaseTimeout, min(time.Second, c.HeartbeatTimeout))
	def(&c.WatchInterval, scale(2*time.Second))
	def(&c.WriteTimeout, scale(4500*time.Millisecond))
	def(&c.LeaderWait, scale(3*time.Second))
	def(&c.PromoteStable, 2*time.Second)
	def(&c.SnapshotInterval, time.Minute)
	def(&c.hooks.backoff, 250*time.Millisecond)
	c.HeartbeatTimeout = scale(c.HeartbeatTimeout)
	c.ElectionTimeout = scale(c.ElectionTimeout)
	c.LeaseTimeout = scale(c.LeaseTimeout)
	if c.Edge {
		c.HeartbeatTimeout *= edgePatience
		c.ElectionTimeout *= edgePatience
	}

	if c.SnapshotThreshold == 0 {
		c.SnapshotThreshold = 8192
	}
	if c.TrailingLogs == 0 {
		c.TrailingLogs = 10240
	}
	if c.SnapshotBytes == 0 {
		c.SnapshotBytes = 64 << 20
	}
	return c
}

// validate reports all invalid settings at once. Defaults must have been applied.
func (c Config) validate() error {
	var errs []error
	add := func(bad bool, format string, args ...any) {
		if bad {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}

	add(c.Dir == "", "Dir is empty")
	add(c.ServerID == "", "ServerID is empty")
	add(c.LocalAddr == "", "LocalAddr is empty")
	add(c.Logger == nil, "Logger is nil")
	add(c.Calls == nil, "Calls is nil")
	add(c.Streams == nil && c.hooks.transport == nil, "Streams is nil")
	add(c.Multiplier < 1 || c.Multiplier > 20, "Multiplier is %v; it must be between 1 and 20", c.Multiplier)
	add(c.ElectionTimeout < c.HeartbeatTimeout, "ElectionTimeout %v is below HeartbeatTimeout %v", c.ElectionTimeout, c.HeartbeatTimeout)
	add(c.LeaseTimeout > c.HeartbeatTimeout, "LeaseTimeout %v is above HeartbeatTimeout %v", c.LeaseTimeout, c.HeartbeatTimeout)

	for name, d := range map[string]time.Duration{"HeartbeatTimeout": c.HeartbeatTimeout, "LeaseTimeout": c.LeaseTimeout} {
		add(d < 5*time.Millisecond, "%s is %v; the minimum is 5 ms", name, d)
	}

	if len(errs) == 0 {
		return nil
	}
	return apierr.Errorf(apierr.Invalid, "the replicated store cannot be opened: %v", errors.Join(errs...))
}

// raftConfig returns the configuration for hashicorp/raft.
func (c Config) raftConfig(logger *raftLogger) *raft.Config {
	r := raft.DefaultConfig()
	r.LocalID = raft.ServerID(c.ServerID)
	r.HeartbeatTimeout = c.HeartbeatTimeout
	r.ElectionTimeout = c.ElectionTimeout
	r.LeaderLeaseTimeout = c.LeaseTimeout
	r.SnapshotInterval = c.SnapshotInterval
	r.SnapshotThreshold = c.SnapshotThreshold
	r.TrailingLogs = c.TrailingLogs
	r.MaxAppendEntries = 256   // per round trip to a follower that is catching up; maxAppendBytes limits their size
	r.ShutdownOnRemove = false // a removed node keeps answering DNS, without a leader
	r.NoLegacyTelemetry = true // keeps node IDs out of metric names
	r.Logger = logger
	return r
}
