package versions

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/trust"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/journal"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// oldestLevel is the content of datadir.OldestPeerFile once this version has started.
var oldestLevel = strconv.Itoa(feature.Previous)

// assignmentTimeout is how long an agent's assignment may take, which can be large.
const assignmentTimeout = 30 * time.Second

// CheckStart returns an error if this version has not started on a data directory yet, and finds a running voter that
// is too old. That includes the process which it would replace. It writes nothing, so that process may still be using
// the directory.
func CheckStart(ctx context.Context, dir *datadir.Dir, cluster nodeconfig.Cluster) error {
	identity, _ := dir.LoadIdentity("")
	if identity == nil {
		return nil // a member that joins checks then, and the start reports any damage
	}

	if saved, _ := dir.Read(datadir.OldestPeerFile); string(saved) == oldestLevel {
		// An old version that was put back leaves the file as it is.
		if own, err := Ask(ctx, peer.NewCaller(identity), identity.NodeID, cluster.Listen); err != nil || !own.isTooOld() {
			return nil
		}
	}

	// The roster is cheaper to read than the journal, but exists only from feature.MemberKeys.
	addrs := trust.SavedAddrs(dir)
	if len(addrs) == 0 {
		addrs = cluster.Join
		if s := storedState(dir); s != nil {
			addrs = suspects(find.Voters(s, ""))
		}
	}
	return checkAddrs(ctx, identity, addrs)
}

// RecordStart notes that this version has passed [CheckStart], so that no old voter can keep it from starting again.
func RecordStart(dir *datadir.Dir, log *slog.Logger) {
	if !dir.Has(datadir.TLSDir) {
		return // it is no member yet
	}
	if err := dir.Update(datadir.OldestPeerFile, []byte(oldestLevel)); err != nil {
		log.Warn("could not record this version's first start, so the next one looks for old voters again", "error", err)
	}
}

// CheckJoin returns an error if a voter of the cluster that has just admitted a node runs a version that is too old.
func CheckJoin(ctx context.Context, identity *peer.Identity, members []policy.Member) error {
	return checkAddrs(ctx, identity, suspects(members))
}

// storedState returns the state in a node's journal, or nil.
func storedState(dir *datadir.Dir) *policy.State {
	if !dir.Has(datadir.JournalDir) {
		return nil
	}

	_, s, _ := journal.Open(dir.Path(datadir.JournalDir), slog.New(slog.DiscardHandler)) // the start reports any damage
	return s
}

// suspects returns the addresses of the voters whose records have a level that is too low.
func suspects(members []policy.Member) (addrs []string) {
	for _, m := range members {
		if m.Voter && m.Feature < feature.Previous {
			addrs = append(addrs, m.Cluster)
		}
	}
	return addrs
}

// checkAddrs returns an error if the nodes at addrs lead to a running voter that is too old.
func checkAddrs(ctx context.Context, identity *peer.Identity, addrs []string) error {
	port := peer.NewCaller(identity)
	ask := func(addr string) (Running, error) { return Ask(ctx, port, "", addr) }

	if identity.Agent {
		listed := askEach(addrs, func(addr string) ([]policy.Member, error) { return listVoters(ctx, port, addr) })
		addrs = suspects(slices.Concat(listed...))
		ask = func(addr string) (Running, error) { return askAsAgent(ctx, port, addr) }
	}

	old := slices.DeleteFunc(askEach(addrs, ask), func(r Running) bool { return !r.Voter || !r.isTooOld() })
	if len(old) == 0 {
		return nil
	}

	ways := "Either upgrade the cluster release by release, or stop all nodes that run an older version, and then start them on this one"
	if !slices.ContainsFunc(old, func(r Running) bool { return r.ID != identity.NodeID }) {
		ways += ". This node is the only one, so a restart in place of the reload is enough"
	}
	return fmt.Errorf("%w, and older voters are running: %s. %s", ErrTooOld, describe(old), ways)
}

// askEach asks at all distinct addresses at once, and returns the replies that come.
func askEach[T any](addrs []string, ask func(addr string) (T, error)) (replies []T) {
	var mu sync.Mutex
	var calls sync.WaitGroup
	for _, addr := range slices.Compact(slices.Sorted(slices.Values(addrs))) {
		calls.Go(func() {
			if reply, err := ask(addr); err == nil {
				mu.Lock()
				defer mu.Unlock()
				replies = append(replies, reply)
			}
		})
	}

	calls.Wait()
	return replies
}

// callVoters is [rpc.CallAssignment] with only the part of the reply that all releases share.
var callVoters = peer.Call[rpc.AssignmentRequest, voterList]{Spec: rpc.CallAssignment.Spec}

type voterList struct {
	Nodes []policy.Member `json:"nodes"`
}

// listVoters returns the voters' records from an agent's assignment.
func listVoters(ctx context.Context, port *peer.Port, addr string) ([]policy.Member, error) {
	ctx, cancel := context.WithTimeout(ctx, assignmentTimeout)
	defer cancel()

	list, err := peer.Ask(ctx, port.Unscreened(""), addr, callVoters, rpc.AssignmentRequest{})
	return list.Nodes, err
}

// askAsAgent is like Ask for an agent, which may not ask for a status. It takes the level that the node lists for itself.
func askAsAgent(ctx context.Context, port *peer.Port, addr string) (Running, error) {
	voters, err := listVoters(ctx, port, addr)
	for _, m := range voters {
		if m.Cluster == addr {
			return Running{Node: m.Node, Voter: m.Voter, Level: m.Feature}, err
		}
	}
	return Running{}, err
}
