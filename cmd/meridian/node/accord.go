package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// Nodes that apply the same changes have the same state, unless a disk or memory
// has lied to one of them. Then it answers wrongly, and whoever is built from it does,
// too. So each node compares the hash of its state with what the others had at the
// same place. One that is alone with its state against more than half of all voters,
// time and again, joins anew and takes theirs. Only voters that run the same build count: between builds, the
// cause may be the program, and rejoining would not help.
const (
	accordEvery = 2 * time.Second
	accordTimes = 3         // in a row that a node finds itself to be wrong until it acts
	accordAgain = time.Hour // after it has joined anew for that: if it comes to be wrong again so soon, that does not help
)

// statusRequest asks a member for its status, and for the hash of its state at a position.
type statusRequest struct {
	Sum policy.Position `json:"sum,omitzero"`
}

// holding is the state that a node had at a position.
type holding struct {
	At     policy.Position `json:"at"`
	Hash   string          `json:"hash"`
	Level  int             `json:"level"`            // that it can apply
	Build  string          `json:"build,omitempty"`  // see buildID; empty if unknown
	Leader string          `json:"leader,omitempty"` // the id of the one that it hears now
}

// holds is what this node had at a position, or nil if it does not know that any more, or not yet.
func (n *Node) holds(at policy.Position) *holding {
	store := n.store.Load()
	if store == nil || at.Index == 0 {
		return nil
	}
	sum, ok := store.Sum(at)
	if !ok {
		return nil
	}
	return &holding{At: at, Hash: fmt.Sprintf("%016x", sum), Level: policy.FeatureLevel, Build: buildID(), Leader: store.Status().Leader}
}

// outvoted finds voters of this node's build that agree on another state than this node's. If they are more than half of all voters, it gives
// their number, and the leader if they and this node all hear the same one.
func outvoted(mine holding, voters []string, said map[string]holding) (by int, leader string) {
	against := map[string][]holding{}
	for _, id := range voters {
		if h, ok := said[id]; ok && h.At == mine.At && h.Build == mine.Build && h.Build != "" && h.Hash != mine.Hash {
			against[h.Hash] = append(against[h.Hash], h)
		}
	}
	for _, list := range against {
		if 2*len(list) <= len(voters) {
			continue
		}
		if slices.ContainsFunc(list, func(h holding) bool { return h.Leader != mine.Leader }) {
			return len(list), ""
		}
		return len(list), mine.Leader
	}
	return 0, ""
}

// accord is what a node has found of late.
type accord struct {
	times int       // in a row that it was wrong
	left  time.Time // when it last joined anew for that
}

// What a node does that is wrong.
const (
	stays  = iota
	yields // leadership: it may be as before when another leads
	leaves // its id, and its state
	warns  // and does no more: nobody could take it in, or it would be as before
)

// step takes the next finding. self is this node's id.
func (a *accord) step(by int, leader, self string, now time.Time) int {
	if by == 0 {
		a.times = 0
		return stays
	}
	a.times++
	switch {
	case a.times < accordTimes:
		return stays
	case leader == self:
		return yields
	case !a.left.IsZero() && now.Sub(a.left) < accordAgain:
		a.left = now
		return warns
	case leader == "":
		return warns
	}
	a.times, a.left = 0, now
	return leaves
}

// agree compares this node's state with the others' until ctx ends.
func (n *Node) agree(ctx context.Context) error {
	var a accord
	buildID() // reads the whole executable, which is too slow for the first status request
	return every(ctx, accordEvery, func() {
		store := n.store.Load()
		if store == nil || store.Held() || n.expelled() {
			a.times = 0
			return
		}
		sum, ok := store.Settled()
		if !ok {
			return
		}
		var voters []string
		for _, server := range store.Status().Servers {
			if server.Voter {
				voters = append(voters, server.ID)
			}
		}
		mine := n.holds(sum.At)
		if mine == nil || !slices.Contains(voters, n.id()) {
			a.times = 0
			return
		}
		said := map[string]holding{}
		for _, r := range askAll[toldStatus](ctx, n, n.others(), time.Second, "status", statusRequest{sum.At}, nil) {
			if r.said.Sum != nil && r.said.ID == r.ID {
				said[r.ID] = *r.said.Sum
			}
		}
		by, leader := outvoted(*mine, voters, said)
		switch what := a.step(by, leader, n.id(), time.Now()); what {
		case yields:
			n.log.Error("this leader's state differs from the majority's; transferring leadership", "index", sum.At.Index, "voters", by)
			store.Yield()
		case leaves:
			n.wrong.Store(true)
			n.rejoin(fmt.Sprintf("its state at index %d differs from that of %d of %d voters", sum.At.Index, by, len(voters)))
		case warns:
			if a.times == accordTimes {
				n.log.Error("this node's state differs from the majority's and cannot be repaired automatically; "+n.replacement(), "index", sum.At.Index, "voters", by)
			}
		}
	})
}

// distrust ends answers until there is a later state than now: this one is wrong.
func (p *publisher) distrust() {
	p.mu.Lock()
	if p.state != nil {
		p.wrong = p.state.Position()
	}
	p.mu.Unlock()
	p.poke()
}

// distrusts says whether the newest state is known to be wrong.
func (p *publisher) distrusts() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.isWrong()
}

// isWrong is distrusts, for who holds mu.
func (p *publisher) isWrong() bool {
	return p.wrong.Index > 0 && !p.wrong.Before(p.state.Position())
}

// standpoint is the state that a member holds at an index, for whoever looks at the cluster.
type standpoint struct {
	node  string
	voter bool
	index uint64
	hash  string // "": it does not say
	build string
}

// standpointOf is what a member has said of its state. One of an earlier version says it of its newest state alone.
func standpointOf(m policy.Member, said toldStatus) standpoint {
	if h := said.Sum; h != nil {
		return standpoint{m.Node, m.Voter, h.At.Index, h.Hash, h.Build}
	}
	return standpoint{m.Node, m.Voter, said.Applied, said.Hash, ""}
}

// disagreements says which nodes hold other states than others at the same index, and who of them is wrong. all are
// the members of the cluster.
func disagreements(all []standpoint, a *policy.Amiss) {
	voters := 0
	indexes := map[uint64]map[string][]standpoint{}
	for _, s := range all {
		if s.voter {
			voters++
		}
		if s.hash == "" {
			continue
		}
		if indexes[s.index] == nil {
			indexes[s.index] = map[string][]standpoint{}
		}
		indexes[s.index][s.hash] = append(indexes[s.index][s.hash], s)
	}
	for _, index := range slices.Sorted(maps.Keys(indexes)) {
		of := indexes[index]
		if len(of) < 2 {
			continue
		}
		var groups, wrong []string
		right, builds := false, map[string]bool{}
		for _, group := range of {
			var nodes []string
			votes := 0
			for _, s := range group {
				nodes = append(nodes, s.node)
				builds[s.build] = true
				if s.voter {
					votes++
				}
			}
			groups = append(groups, strings.Join(nodes, ", "))
			if 2*votes > voters {
				right = true
			} else {
				wrong = append(wrong, nodes...)
			}
		}
		slices.Sort(groups)
		slices.Sort(wrong)
		text := fmt.Sprintf("nodes hold different states at index %d: %s; ", index, strings.Join(groups, " versus "))
		switch {
		case len(builds) > 1:
			a.Warn("%s", text+"they run different builds, which may be the cause, so no node repairs itself: upgrade all nodes to the same binary and check again")
		case right:
			a.Alarm("%s", text+"wrong: "+strings.Join(wrong, ", ")+". A diverged node rejoins automatically. If this warning lasts over a minute, stop the node, move its data directory away, and start it with cluster.join and MERIDIAN_TOKEN")
		default:
			a.Alarm("%s", text+"no state has a majority: make no changes, and compare the nodes (meridian get config, meridian audit)")
		}
	}
}
