package stops

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host/dnsclient"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Call asks a node for its contacts. [Service.Contacts] serves it.
var Call = peer.Call[struct{}, map[string]Contact]{Name: "contacts"}

// A Contact is what one node knows of another.
type Contact struct {
	Heard  bool   `json:"heard,omitempty"`  // it sends reports, or has not had the time yet
	Served uint64 `json:"served,omitempty"` // a log index that it has published
}

// Contacts returns what this node knows of each node, by ID.
func (svc *Service) Contacts(string, struct{}) map[string]Contact {
	contacts := map[string]Contact{svc.Peers.Self(): {Heard: true, Served: svc.Served()}}

	svc.mu.Lock()
	defer svc.mu.Unlock()

	for _, m := range find.Nodes(svc.State(), svc.Peers.Self()) {
		contacts[m.ID] = Contact{Heard: svc.Peers.Silence(m.ID) == 0, Served: svc.served[m.ID]}
	}
	return contacts
}

// NoteServed records the log index that an edge says it answers from.
func (svc *Service) NoteServed(id string, index uint64) {
	svc.mu.Lock()
	defer svc.mu.Unlock()

	if svc.served == nil {
		svc.served = map[string]uint64{}
	}
	svc.served[id] = index
}

// survey returns what all reachable voters together know of each node. It remembers what they serve, so that the index of
// a dead node outlasts a rolling restart of the others.
func (svc *Service) survey(ctx context.Context) map[string]Contact {
	local := func(context.Context) (map[string]Contact, error) { return svc.Contacts("", struct{}{}), nil }
	replies := rpc.Broadcast(ctx, svc.Peers, find.Voters(svc.State(), ""), time.Second, Call, struct{}{}, local)

	all, served := map[string]Contact{}, map[string]uint64{}
	for _, r := range replies {
		for id, c := range r.Value {
			served[id] = max(served[id], c.Served)
			all[id] = Contact{Heard: all[id].Heard || c.Heard, Served: served[id]}
		}
	}

	for _, r := range replies {
		if r.Err == nil { // its own word counts, because a node can go back
			served[r.ID] = r.Value[r.ID].Served
		}
	}

	svc.mu.Lock()
	defer svc.mu.Unlock()

	svc.served = served
	return all
}

// Confirmation returns the change which states that the nodes with some labels or IDs are off. It returns an error if
// any node hears one of them, or gets its DNS answers.
func (svc *Service) Confirmation(ctx context.Context, names []string) (body change.ConfirmStopped, err error) {
	nodes, err := nodesNamed(svc.State(), names)
	if err != nil {
		return body, err
	}

	errs := make([]error, len(nodes))
	var all sync.WaitGroup
	for i, m := range nodes {
		all.Go(func() { errs[i] = svc.CheckStopped(ctx, m) })
	}
	all.Wait()

	contacts := svc.survey(ctx)
	if len(contacts) == 0 {
		return body, apierr.Errorf(apierr.Unavailable, "this edge reaches no voter, so it cannot tell which nodes are running; use another node")
	}

	for i, m := range nodes {
		switch {
		case isConflict(errs[i]) && contacts[m.ID].Heard:
			return body, apierr.Errorf(apierr.Conflict, "%s is running, and still answers for your zones at %s; stop it first", m.Node, dnsclient.AddressOf(m))
		case isConflict(errs[i]):
			return body, apierr.Errorf(apierr.Conflict, "%[1]s is not stopped: it still answers for your zones at %[2]s. Stop it first. "+
				"If another server has taken its address, run meridian cluster remove %[1]s --force", m.Node, dnsclient.AddressOf(m))
		case contacts[m.ID].Heard:
			return body, apierr.Errorf(apierr.Conflict, "%s has not been silent for %v, so it may still be running; "+
				"check that its cluster port is open, or stop it, wait that long, and try again", m.Node, rpc.SilentAfter)
		}
		body.Nodes = append(body.Nodes, change.StoppedNode{ID: m.ID, Node: m.Node, Served: contacts[m.ID].Served})
	}
	return body, cmp.Or(append(errs, ctx.Err())...)
}

// nodesNamed returns the nodes with some labels or IDs, each once.
func nodesNamed(s *policy.State, names []string) (nodes []policy.Member, err error) {
	for _, name := range names {
		m, ok := s.Members.Get(name)
		if !ok {
			m, _ = find.Member(s, name, "")
		}

		switch {
		case m.ID == "":
			return nil, apierr.Errorf(apierr.NotFound, "there is no node %.100q; meridian cluster status lists them", name)
		case m.Agent:
			return nil, apierr.Errorf(apierr.Invalid, "%s is an agent, for which no drain waits; leave it out", m.Node)
		case !slices.ContainsFunc(nodes, func(n policy.Member) bool { return n.ID == m.ID }):
			nodes = append(nodes, m)
		}
	}
	return nodes, nil
}
