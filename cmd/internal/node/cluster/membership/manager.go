package membership

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/trust"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/versions"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// ID holds this node's member ID, which changes when it rejoins. The zero value is a node that has not joined.
type ID struct{ p atomic.Pointer[string] }

// Get returns the ID, or "" if there is none yet.
func (i *ID) Get() string {
	if p := i.p.Load(); p != nil {
		return *p
	}
	return ""
}

// Set replaces the ID.
func (i *ID) Set(id string) { i.p.Store(&id) }

// Publisher controls whether the node serves its state.
type Publisher interface {
	Release()
	Stop()
	MarkCorrupt()
	IsCorrupt() bool
	Wait(ctx context.Context, index uint64) (time.Time, error)
}

// Reports knows when each member last sent a report.
type Reports interface {
	Ages() map[string]units.Duration
	Silence(id string) time.Duration
}

// Deps holds the dependencies of a [Manager].
type Deps struct {
	Config   nodeconfig.Config
	Token    string            // the admin token at bootstrap, or the join token; may be empty
	Notify   func(line string) // shows the operator a new admin token; may be nil
	Terminal bool              // the token itself may be shown, not only its path
	Began    time.Time         // when the node began to start
	Reloaded bool              // the process takes over from one that serves DNS
	Memory   int64             // bytes that the process may use; 0 if unknown

	SavedAhead time.Duration // the previous process's result of ClockAhead

	Validated *change.ValidationCache                // passed to the Raft store; may be nil
	Admit     raftstore.Admission                    // likewise
	Usable    func(current, next *policy.State) bool // likewise

	ID        *ID // set by the Manager
	State     func() *policy.State
	Dir       *datadir.Dir
	Journal   *datadir.Journal
	Port      *peer.Port
	Trust     *trust.Keeper
	Versions  *versions.Guard
	Peers     *rpc.Client
	Publisher Publisher
	Reports   Reports
	Leaders   *LeaderTracker
	Log       *slog.Logger
	Registry  *prometheus.Registry

	// CheckStopped returns an error if a member's DNS address still answers, and is no other or joining member's.
	CheckStopped func(ctx context.Context, m policy.Member, joining ...policy.Member) error
	// CheckMemory returns an error if a joining node would leave the configuration little or no room.
	CheckMemory func(joiner policy.Member) error
	// Answers reports whether another node answers a DNS query.
	Answers func(context.Context, policy.Member) bool
	// AskAround lets an edge learn whether it was confirmed as stopped, in which case it withholds its answers.
	AskAround func(context.Context)

	OnState   func(*policy.State)                     // receives the store's visible state whenever that may have changed
	OnCommit  func(*policy.State)                     // receives the state after every commit
	OnRestore func(*policy.State)                     // receives each state that does not follow the one before by a single commit
	OnRemoved func()                                  // called once Raft has stopped after this node's removal
	Lead      func(context.Context, *raftstore.Store) // runs the leader's duties until the term ends
}

// Manager makes a node a member of its cluster and keeps it one. It owns the Raft store.
type Manager struct {
	Deps
	Instance string // tells this process from one that runs on a copy of its data

	store             atomic.Pointer[raftstore.Store] // nil while Raft is not running
	problemText       atomic.Pointer[string]          // why the node is not taking part, or how to repair it
	joining           atomic.Bool                     // the node is joining with its token
	rejoinReason      chan string                     // carries the reason for a rejoin
	diverged          atomic.Bool                     // the state has diverged, so the rejoin must discard it
	deleted           atomic.Bool                     // files were deleted from the data directory
	recoveredPeer     atomic.Pointer[string]          // address of a node whose cluster was recovered without this one
	removed           chan struct{}                   // closed when the node is removed from the cluster
	withdrawOnce      sync.Once
	recordRemovalOnce sync.Once
	discovery         peerDiscovery
	announceThrottle  memberThrottle
}

// New returns a Manager. Nothing happens until its Run methods are called.
func New(deps Deps) *Manager {
	return &Manager{Deps: deps, Instance: datadir.RandomID(), rejoinReason: make(chan string, 1), removed: make(chan struct{})}
}

// RaftStore returns the Raft store, or nil while Raft is not running.
func (m *Manager) RaftStore() *raftstore.Store { return m.store.Load() }

// ClockAhead returns how far this node's wall clock is ahead of the state's clock. Until that is measured, it returns
// SavedAhead.
func (m *Manager) ClockAhead() time.Duration {
	if store := m.store.Load(); store != nil {
		return cmp.Or(store.WallClockAhead(), m.SavedAhead)
	}
	return m.SavedAhead
}

// Remedy returns the recorded explanation of why the node is not taking part, if there is one.
func (m *Manager) Remedy() (text string, ok bool) {
	if p := m.problemText.Load(); p != nil {
		return *p, true
	}
	return "", false
}

// Problem returns the reason that Raft is not running on this node.
func (m *Manager) Problem() string {
	if p := m.problemText.Load(); p != nil {
		return *p
	}
	return "it is still starting; try again"
}

// CatchingUp reports whether the node is not following the log, because it is starting, behind or removed.
func (m *Manager) CatchingUp() bool {
	store := m.store.Load()
	return store == nil || store.Held() || m.IsRemoved()
}

// ApplyStopped reports whether Raft runs, but no longer applies the log.
func (m *Manager) ApplyStopped() bool {
	store := m.store.Load()
	return store != nil && (store.Status().Problem != "" || store.ApplyHangs())
}

// storeStartTimeout is how long a write waits for Raft to start.
const storeStartTimeout = 10 * time.Second

// AwaitStore returns the Raft store, waiting for it to start, or nil if it is not running. A restarted node is ready as
// soon as it serves its journal, which can be before Raft has opened its files.
func (m *Manager) AwaitStore(ctx context.Context) *raftstore.Store {
	ctx, cancel := context.WithTimeout(ctx, storeStartTimeout)
	defer cancel()
	for m.store.Load() == nil && m.problemText.Load() == nil && ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-time.After(progressPoll):
		}
	}
	return m.store.Load()
}

// Run makes this node a member of its cluster and runs Raft, rejoining when necessary, until ctx is done or the
// node is removed. It returns [ErrStartOver] if the node has diverged.
func (m *Manager) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	go func() {
		select {
		case <-m.removed:
			cancel()
		case <-ctx.Done():
		}
	}()

	err := errRejoin
	for errors.Is(err, errRejoin) && !m.IsRemoved() {
		err = m.runStore(ctx)
	}

	if m.IsRemoved() {
		m.OnRemoved()
		return nil
	}
	if errors.Is(err, raftstore.ErrDiverged) {
		return m.startOver(ctx, err)
	}
	return err
}

// runStore runs Raft under one member ID. It returns errRejoin if the node must rejoin under another.
func (m *Manager) runStore(outer context.Context) error {
	ctx, cancel := context.WithCancel(outer)
	defer cancel()

	bootstrap, joined, err := m.obtainIdentity(ctx)
	if err != nil {
		if ctx.Err() != nil {
			return nil
		}
		return err
	}

	initial := m.State()
	if initial.Index == 0 || m.Publisher.IsCorrupt() {
		initial = nil
	}

	registry := prometheus.NewRegistry()
	store, err := raftstore.Open(raftstore.Config{
		Dir: m.Dir.Path(datadir.RaftDir), ServerID: m.ID.Get(), LocalAddr: m.Config.Cluster.Advertise,
		Streams: m.Port.Streams(), Calls: m.Port, Logger: m.Log, Registry: registry,
		Bootstrap: bootstrap, Initial: initial, Joined: joined, Hold: bootstrap == nil, Multiplier: m.Config.Cluster.RaftMultiplier,
		Edge: m.Config.Edge,
		OnCommit: func(c raftstore.Commit) {
			m.Journal.Append(c.Index, c.Data, c.State, c.Took)
			m.OnCommit(c.State)
		},
		OnRestore: func(s *policy.State) {
			m.Journal.Replace(s)
			m.OnRestore(s)
		},
		OnLost:    m.handleLostLog,
		Where:     m.AddressOf,
		Validated: m.Validated,
		Admit:     m.Admit,
		Usable:    m.Usable,
	})
	if err != nil {
		return err
	}
	if err := m.Registry.Register(registry); err != nil {
		return err
	}
	defer m.Registry.Unregister(registry)

	select {
	case <-m.rejoinReason: // drop a request that concerned the previous ID
	default:
	}

	m.store.Store(store)
	done := make(chan error, 1)
	go func() { done <- store.Run(ctx) }()
	leadDone := make(chan error, 1)
	go func() {
		leadDone <- store.RunAsLeader(ctx, func(ctx context.Context, _ uint64) { m.Lead(ctx, store) })
	}()

	changed := store.Watch(ctx)
	serving := false
	for {
		held := store.Held()
		m.Trust.Update(trust.RosterOf(store.State()))
		m.OnState(store.State())
		if !held {
			m.Publisher.Release()
		}

		if !serving && store.State().Cluster.ID != "" { // until then there is no cluster to join, and no token
			m.Port.ServeJoin(m.handleJoin, m.joinKeys)
			peer.Handle(m.Port, peer.CallRejoin, func(ctx context.Context, _ string, r peer.JoinRequest) (peer.JoinReply, error) {
				return m.HandleRejoin(ctx, peer.CallerOf(ctx), r)
			})
			peer.Handle(m.Port, callCancelJoin, m.handleCancelJoin)
			serving = true
		}

		select {
		case <-changed:
		case err := <-done:
			cancel()
			return errors.Join(err, <-leadDone)
		case why := <-m.rejoinReason:
			cancel()
			if err := errors.Join(<-done, <-leadDone); err != nil {
				m.Log.Error("stopping Raft", "error", err)
			}
			return m.abandonID(outer, why)
		}
	}
}

// ownRecord returns this node's member record, as its configuration describes it.
func (m *Manager) ownRecord() policy.Member {
	member := MemberRecord(m.Config, m.ID.Get())
	member.DNSAddress = nodeconfig.DNSAddress(m.Config)
	member.Memory = m.Memory
	member.Witness = m.Config.Witness
	return member
}

// atLevel returns a node's record without the fields that need a higher feature level. The node announces them
// once the level is raised.
func atLevel(member policy.Member, level int) policy.Member {
	if level < feature.Health && !member.Agent {
		member.Budget = 0
	}
	if level < feature.Islands || member.Agent {
		member.DNSAddress = ""
	}
	if level < feature.Memory || member.Agent {
		member.Memory = 0
	}
	if level < feature.Witnesses {
		member.Witness = false
	}
	return member
}

// MemberRecord returns the member record of a node with the given configuration and ID. It lacks the fields that
// not every feature level can store.
func MemberRecord(c nodeconfig.Config, id string) policy.Member {
	return policy.Member{
		ID: id, Node: c.Node, Region: c.Region, Cluster: c.Cluster.Advertise, API: c.API.Listen,
		DNS: c.DNS.Listen, Feature: feature.Latest, Budget: c.Probing.Budget,
	}
}

// OtherVoters returns the other nodes except the edges, with the addresses at which they were last found.
func (m *Manager) OtherVoters() []policy.Member {
	list := find.Voters(m.State(), m.ID.Get())
	for i, member := range list {
		list[i].Cluster = m.AddressOf(member.ID, member.Cluster)
	}
	return list
}

// VoterAddrs returns the addresses of the other voters in the state and in Raft's log. The log is ahead while the state is
// held back, as for lack of a new cluster key. A leader counts only at an address that is in the log.
func (m *Manager) VoterAddrs() (addrs []string) {
	for _, member := range m.OtherVoters() {
		addrs = append(addrs, member.Cluster)
	}

	store := m.store.Load()
	if store == nil {
		return addrs
	}

	st := store.Status()
	for _, server := range st.Servers {
		if (server.Voter && server.ID != m.ID.Get()) || (server.Addr == st.LeaderAddr && st.Leader != m.ID.Get()) {
			addrs = append(addrs, server.Addr)
		}
	}
	return addrs
}

// knowsOthers reports whether this node has heard of another that could admit it. An edge cannot.
func (m *Manager) knowsOthers() bool {
	return len(m.VoterAddrs())+len(m.Config.Cluster.Join)+len(m.Trust.RosterAddrs()) > 0 || m.recoveredPeer.Load() != nil
}
