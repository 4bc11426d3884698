package node

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/trust"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// A fleet is a cluster of real members, with an operator who does nothing for a member until it says what to do.
type fleet struct {
	t       *testing.T
	members []*fleetMember
	token   string // the admin token
	marks   int
}

type memberKind int

const (
	voterKind memberKind = iota
	edgeKind
	agentKind
)

// A fleetMember is a data directory with its configuration.
type fleetMember struct {
	kind     memberKind
	cfg      Config
	replaced bool     // another member has taken its name
	saved    []string // the cluster addresses that it has had reason to save
	id       string   // when it was last up to date

	node *Node  // nil for an agent
	stop func() // nil while it is off
	log  *memberLog
}

// A memberLog holds the log of one run.
type memberLog struct {
	mu    sync.Mutex
	lines []string
}

func (l *memberLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, string(line))
	return len(line), nil
}

// last returns the last n lines.
func (l *memberLog) last(n int) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(l.lines[max(0, len(l.lines)-n):], "")
}

// newFleet starts the voter v1.
func newFleet(t *testing.T) *fleet {
	f := &fleet{t: t, token: nodetest.Token}
	first := &fleetMember{cfg: nodetest.NodeConfig(t, "v1")}
	f.members = append(f.members, first)
	f.run(first, f.token)

	f.await("the feature level is raised", func() bool { return first.node.State().Feature == feature.Latest })
	f.settle()
	return f
}

// await is like nodetest.Eventually, but asks less often, and shows the logs if it fails.
func (f *fleet) await(what string, done func() bool) {
	f.t.Helper()
	for end := time.Now().Add(nodetest.Patience); !done(); time.Sleep(100 * time.Millisecond) {
		if time.Now().Before(end) {
			continue
		}

		for _, m := range f.where(isOn) {
			f.t.Logf("the end of the log of %s at %s:\n%s", m.cfg.Node, m.cfg.Cluster.Listen, m.log.last(20))
		}
		f.t.Fatalf("%s: not within %v", what, nodetest.Patience)
	}
}

func isOn(m *fleetMember) bool { return m.stop != nil }

// where returns the members for which keep returns true, sorted by kind.
func (f *fleet) where(keep func(*fleetMember) bool) []*fleetMember {
	list := slices.DeleteFunc(slices.Clone(f.members), func(m *fleetMember) bool { return !keep(m) })
	slices.SortStableFunc(list, func(a, b *fleetMember) int { return int(a.kind - b.kind) })
	return list
}

// run starts a member, after stopping it if it runs.
func (f *fleet) run(m *fleetMember, token string) {
	f.t.Helper()
	f.halt(m)

	cfg := m.cfg
	nodetest.Must(f.t, cfg.Complete())
	m.log = new(memberLog)
	opts := Options{Token: token, Log: slog.New(slog.NewTextHandler(m.log, nil))}

	if m.kind == agentKind {
		a, err := NewAgent(cfg, opts)
		nodetest.Must(f.t, err)
		m.stop = nodetest.RunInBackground(f.t, a)
		return
	}

	n, err := New(cfg, opts)
	nodetest.Must(f.t, err)
	m.node, m.stop = n, nodetest.RunInBackground(f.t, n)
}

// halt stops a member if it runs.
func (f *fleet) halt(m *fleetMember) {
	if isOn(m) {
		m.stop()
		m.stop = nil
	}
}

// leader waits for a leader that is ready, and returns it.
func (f *fleet) leader() (leader *fleetMember) {
	f.t.Helper()
	f.await("there is a leader", func() bool {
		leaders := f.where(func(m *fleetMember) bool {
			return isOn(m) && m.kind == voterKind && m.node.leaders.LeaderID() == m.node.id.Get() && m.node.Ready() == nil
		})
		if len(leaders) == 1 {
			leader = leaders[0]
		}
		return leader != nil
	})
	return leader
}

// add joins a member through the leader.
func (f *fleet) add(kind memberKind, name string) {
	f.t.Helper()
	through := f.leader().cfg.Cluster.Listen
	m := &fleetMember{kind: kind, cfg: nodetest.NodeConfig(f.t, name, through)}
	m.cfg.Edge = kind == edgeKind
	if kind == agentKind {
		m.cfg = nodetest.AgentConfig(f.t, name, through)
	}

	f.members = append(f.members, m)
	f.run(m, f.token)
}

// settle returns once every running member is up to date, or has been shut out and says so.
func (f *fleet) settle() {
	f.t.Helper()
	f.marks++
	mark := fmt.Sprint("mark", f.marks)
	f.await("a change is committed", func() bool {
		n := f.leader().node
		sealed, err := n.Seal(mark, []byte("x"))
		return err == nil && n.commit(f.t.Context(), change.PutSecret{Name: mark, Sealed: sealed}) == nil
	})

	s := f.leader().node.State()
	current := append(f.where(func(m *fleetMember) bool { return isOn(m) && isCalled(m, s) }), f.leader())
	for _, m := range f.where(isOn) {
		if f.attend(m, mark, current) && m.kind != agentKind {
			current = append(current, m)
		}
	}

	f.await("no ID is being replaced", func() bool {
		return !slices.ContainsFunc(find.Members(f.leader().node.State()), func(m policy.Member) bool {
			return strings.HasPrefix(m.Node, change.ReplacedLabelPrefix)
		})
	})
	for _, m := range f.where(isOn) {
		f.awaitSaved(m)
	}
}

// attend waits for a member to come back. If it cannot do that alone, attend waits for its advice, and follows it. It
// returns false for a member that stays out. current holds the nodes that are known to be up to date.
func (f *fleet) attend(m *fleetMember, mark string, current []*fleetMember) bool {
	f.t.Helper()
	since := time.Now()
	s, name := f.leader().node.State(), m.cfg.Node
	_, hasKey := s.Cluster.MemberKeys[m.id]
	back := func() bool { return f.isBack(m, mark, since) }
	out := func() bool { return m.node != nil && m.node.members.IsRemoved() }

	if !f.hasRoute(m, s, current) {
		f.await(name+" returns, or asks for an address", func() bool {
			return back() || out() || f.says(m, "new addresses in cluster.join") || f.says(m, "MERIDIAN_TOKEN")
		})

		if !back() && !out() {
			f.t.Logf("  %s gets an address", name)
			m.cfg.Cluster.Join = []string{f.leader().cfg.Cluster.Listen}
			f.run(m, "")
		}
	}

	switch {
	case m == f.leader():
	case find.IsRemoved(s, m.id) && !find.IsLeftBehind(s, m.id):
		f.await(name+" says that it was removed", func() bool { return out() && f.says(m, "to add it back") })
		f.t.Logf("  %s was removed", name)
		f.halt(m)
		f.members = slices.DeleteFunc(f.members, func(other *fleetMember) bool { return other == m })
		return false
	case find.IsLeftBehind(s, m.id) && !hasKey:
		f.await(name+" asks for a token", func() bool { return f.says(m, "restart it with a new token") })
		f.t.Logf("  %s gets a token", name)
		f.run(m, f.token)
	}

	f.await(name+" is back", back)
	return true
}

// isCalled reports whether the leader of a state sends its log to a member's address.
func isCalled(m *fleetMember, s *policy.State) bool {
	record, ok := s.Members.Get(m.id)
	return ok && !record.Agent && record.Cluster == m.cfg.Cluster.Listen
}

// hasRoute reports whether a member is new, leads, is called by the leader, or knows the address of a current node.
func (f *fleet) hasRoute(m *fleetMember, s *policy.State, current []*fleetMember) bool {
	if m.id == "" || m == f.leader() || isCalled(m, s) {
		return true
	}

	known := slices.Concat(m.saved, m.cfg.Cluster.Join)
	return slices.ContainsFunc(current, func(n *fleetMember) bool { return slices.Contains(known, n.cfg.Cluster.Listen) })
}

// says reports whether a phrase is in a node's alarms or an agent's log.
func (f *fleet) says(m *fleetMember, phrase string) bool {
	if m.kind == agentKind {
		return strings.Contains(m.log.last(100), phrase)
	}

	status := m.node.Cluster(f.t.Context())
	return slices.ContainsFunc(status.Coded, func(a policy.Alarm) bool { return strings.Contains(a.Text, phrase) })
}

// isBack reports whether a member has its role and the current keys, and has a secret or has reported since a time.
func (f *fleet) isBack(m *fleetMember, secret string, since time.Time) bool {
	leader := f.leader().node
	record, ok := nodetest.MemberOf(leader, m.cfg.Node)
	pending := slices.ContainsFunc(leader.State().RekeyPending(), func(p policy.Member) bool { return p.ID == record.ID })
	if !ok || pending || record.Cluster != m.cfg.Cluster.Listen || record.Voter != (m.kind == voterKind) {
		return false
	}

	if m.kind == agentKind {
		age, reported := leader.vantage.Reports.Ages()[record.ID]
		return reported && time.Duration(age) < time.Since(since)
	}

	value, _ := m.node.secret(secret)
	return value != "" && record.ID == m.node.id.Get() && m.node.Ready() == nil
}

// awaitSaved waits until a member has saved the current members, and notes what it then knows.
func (f *fleet) awaitSaved(m *fleetMember) {
	f.t.Helper()
	f.await(m.cfg.Node+" saves the members", func() bool {
		leader := f.leader().node
		s := leader.State()
		record, _ := nodetest.MemberOf(leader, m.cfg.Node)
		m.id = record.ID

		m.saved = nil
		for _, voter := range find.Voters(s, "") {
			m.saved = append(m.saved, voter.Cluster)
		}

		slices.Sort(m.saved)
		if !slices.Equal(m.saved, trust.SavedAddrs(datadir.New(m.cfg.DataDir))) {
			return false
		}
		if m.kind == agentKind {
			return true
		}

		for _, edge := range find.Edges(s, "") {
			m.saved = append(m.saved, edge.Cluster)
		}
		return m.node.State().Members.Sum() == s.Members.Sum() && maps.EqualFunc(m.node.State().Cluster.MemberKeys, s.Cluster.MemberKeys,
			func(a, b policy.MemberKey) bool { return a.Generation == b.Generation })
	})
}
