package membership

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// A copy of a data directory has the member's ID and certificate, so it looks like that member after a move. The
// difference is that another process still answers at the recorded address. That process is the member, and the other
// stops. The peers look too, because a copy may have an outdated record, or be unable to reach the original.

// CallHolder asks a node which process runs at the caller's recorded address. [Manager.HandleHolder] serves it.
var CallHolder = peer.Call[struct{}, holder]{Name: "holder", ForAgents: true}

const (
	holderTimeout    = 2 * time.Second // for the process at the recorded address to respond
	copyCheckTimeout = 3 * time.Second // for a peer to report on it
)

// holder describes what a node found at a member's recorded address.
type holder struct {
	At       policy.Position `json:"at"` // of the state that has the record
	Node     string          `json:"node"`
	Address  string          `json:"address"`
	Running  bool            `json:"running"`  // a process with the member's ID responded
	Instance string          `json:"instance"` // of that process
}

// process identifies one run of a member.
type process struct {
	ID       string `json:"id"`
	Instance string `json:"instance"` // random at each start
}

// callInstance asks a member which process it is.
var callInstance = peer.Call[struct{}, process]{Name: "instance"}

// ServeInstance makes a port tell other members which process it belongs to.
func ServeInstance(port *peer.Port, instance string) {
	peer.Handle(port, callInstance, func(context.Context, string, struct{}) (process, error) {
		return process{ID: port.Identity().NodeID, Instance: instance}, nil
	})
}

// processAt asks which process runs at a cluster address. Unlike a status, the reply is quick even on a busy node.
func (m *Manager) processAt(ctx context.Context, addr string) (process, error) {
	return m.Peers.Ask(ctx, addr, callInstance, struct{}{})
}

// HandleHolder serves [CallHolder].
func (m *Manager) HandleHolder(ctx context.Context, from string, _ struct{}) (holder, error) {
	return m.findHolder(ctx, from), nil
}

// findHolder calls a member at its recorded address. It returns the zero holder if there is no such member.
func (m *Manager) findHolder(ctx context.Context, id string) holder {
	s := m.State()
	record, ok := s.Members.Get(id)
	if !ok {
		return holder{}
	}

	ctx, cancel := context.WithTimeout(ctx, holderTimeout)
	defer cancel()

	reply, err := m.processAt(ctx, record.Cluster)
	return holder{At: s.Position(), Node: record.Node, Address: record.Cluster, Running: err == nil && reply.ID == id, Instance: reply.Instance}
}

// askForHolders makes CallHolder at each address, and returns the replies.
func askForHolders(ctx context.Context, port *peer.Port, addrs []string) (found []holder) {
	ctx, cancel := context.WithTimeout(ctx, copyCheckTimeout)
	defer cancel()

	var mu sync.Mutex
	var calls sync.WaitGroup
	for _, addr := range slices.Compact(slices.Sorted(slices.Values(addrs))) {
		calls.Go(func() {
			if h, err := peer.Ask(ctx, port, addr, CallHolder, struct{}{}); err == nil {
				mu.Lock()
				defer mu.Unlock()
				found = append(found, h)
			}
		})
	}

	calls.Wait()
	return found
}

// refuseCopy returns an error if a process other than instance runs at the address in the newest record.
func refuseCopy(found []holder, instance, dataDir string) error {
	var newest holder
	for _, h := range found {
		if newest.At.Before(h.At) {
			newest = h
		}
	}

	for _, h := range found {
		if h.Address == newest.Address && h.Running && h.Instance != instance {
			return apierr.Errorf(apierr.Conflict, "%[1]s is a copy of the data directory of %[2]s, which is still running at %[3]s. "+
				"To add this machine as a new member, empty that directory, and start with a name of its own, cluster.join and MERIDIAN_TOKEN. "+
				"To move %[2]s here, stop it, and then copy its directory again", dataDir, newest.Node, newest.Address)
		}
	}
	return nil
}

// CheckAgentCopy returns an error if the nodes at addrs find another process at the calling agent's recorded address.
func CheckAgentCopy(ctx context.Context, port *peer.Port, addrs []string, instance, dataDir string) error {
	return refuseCopy(askForHolders(ctx, port, addrs), instance, dataDir)
}

// checkCopy returns an error if another process runs as this member at its recorded address.
func (m *Manager) checkCopy(ctx context.Context) error {
	own := make(chan holder, 1)
	go func() { own <- m.findHolder(ctx, m.ID.Get()) }()

	found := askForHolders(ctx, m.Port, m.Trust.NodeAddrs())
	return refuseCopy(append(found, <-own), m.Instance, m.Config.DataDir)
}

// hasMoved reports whether this node's name or cluster address is not the recorded one.
func (m *Manager) hasMoved() bool {
	record, ok := m.State().Members.Get(m.ID.Get())
	return ok && (record.Cluster != m.Config.Cluster.Advertise || record.Node != m.Config.Node)
}

// RunCopyCheck returns an error once this node turns out to be a copy, or nil when ctx is done. It finds the copies that
// start unnoticed: those with the original's configuration or without a network, and the old machine after a move. The
// leader calls only the recorded address, so none of them has a leader, unless it copies a cluster of one.
func (m *Manager) RunCopyCheck(ctx context.Context) error {
	for first := true; ; first = false {
		timing.Sleep(ctx, MaintenanceInterval)
		if ctx.Err() != nil {
			return nil
		}

		if m.store.Load() != nil && !m.IsRemoved() && (first || m.Leaders.Leaderless() > 0 || m.hasMoved()) {
			if err := m.checkCopy(ctx); err != nil {
				return err
			}
		}
	}
}

// checkMove returns an error if a member asks for a new address while another process holds its recorded one.
func (m *Manager) checkMove(ctx context.Context, next policy.Member) error {
	// A running node has an open connection, and the caller may wait only for discoveryInterval.
	brief, cancel := context.WithTimeout(ctx, discoveryInterval/2)
	defer cancel()

	h := m.findHolder(brief, next.ID)
	if !h.Running {
		return nil
	}

	if reply, err := m.processAt(ctx, next.Cluster); err == nil && reply.Instance == h.Instance {
		return nil // both addresses lead to one process
	}
	return apierr.Errorf(apierr.Conflict, "%s is still running at %s, and does not respond at %s; check cluster.advertise, and that the data directory is not a copy", h.Node, h.Address, next.Cluster)
}
