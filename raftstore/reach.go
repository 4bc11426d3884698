package raftstore

import (
	"slices"
	"time"
)

// Raft sends entries only from the leader, so a voter whose link to the leader is broken would miss every change. The
// leader then hands over to a voter that reaches both. See "One broken link" in DESIGN.md.
const (
	brokenAfter   = 3 * linkTimeout            // spent in failed calls, among the last linkWindow calls
	strandedAfter = 12 * time.Second           // longer than ioTimeout, after which Raft replaces a dead connection
	freshReport   = linkInterval + linkTimeout // the longest time between two replies on a working link
)

// linkState says whether calls cross a link. Higher values are worse. The numbers are sent between nodes.
type linkState int

const (
	linkWorking  linkState = iota + 1 // the last call was answered, as were nearly all recent ones
	linkUnsteady                      // neither working nor broken, or not measured yet
	linkBroken                        // the last call failed, and calls have failed for brokenAfter
)

// outgoing returns the state of the link by this node's own calls. The gap between working and broken keeps a node that
// dies or returns from looking broken to one voter while it looks working to another.
func (l *link) outgoing() linkState {
	if len(l.lost) == 0 {
		return linkUnsteady
	}

	var lost time.Duration
	for _, d := range l.lost {
		lost += d
	}

	switch failing := l.lost[len(l.lost)-1] > 0; {
	case failing && lost >= brokenAfter:
		return linkBroken
	case failing || lost > linkTimeout:
		return linkUnsteady
	}
	return linkWorking
}

// states returns the state of each link of the voter self, by server ID: for its own calls, and for the worse of both
// directions. A firewall may let only one end open connections.
func (t *linkTable) states(self string) (outgoing, both map[string]linkState) {
	t.mu.Lock()
	defer t.mu.Unlock()

	outgoing = make(map[string]linkState, len(t.links))
	both = make(map[string]linkState, len(t.links))
	for id, l := range t.links {
		outgoing[id] = l.outgoing()
		both[id] = outgoing[id]
		if time.Since(l.reportAt) <= freshReport {
			both[id] = max(both[id], l.report.Outgoing[self])
		}
	}
	return outgoing, both
}

// stranded returns the voters that answer calls, but have long reported that they have no leader. That happens on a
// link that drops only large packets or new connections.
func (t *linkTable) stranded() (ids []string) {
	t.mu.Lock()
	defer t.mu.Unlock()

	for id, l := range t.links {
		if !l.leaderlessAt.IsZero() && l.reportAt.Sub(l.leaderlessAt) >= strandedAfter {
			ids = append(ids, id)
		}
	}
	return ids
}

// loses reports whether the successor's link is broken to a voter that the leader, with the given links, still reaches.
func (v successor) loses(own map[string]linkState) bool {
	for id, state := range v.links {
		if state == linkBroken && own[id] == linkWorking {
			return true
		}
	}
	return false
}

// reachesMore reports whether the successor has working links to all voters that the leader reaches, and to another.
func (v successor) reachesMore(own map[string]linkState) (more bool) {
	if own[v.ID] != linkWorking {
		return false
	}

	for id, state := range v.links {
		switch {
		case own[id] == linkBroken:
			more = more || state == linkWorking
		case state != linkWorking:
			return false
		}
	}
	return more
}

// widerLeader returns a voter that would get changes to more voters than this leader does, if there is one. failed is
// keyed by server ID.
func (s *Store) widerLeader(failed map[string]failedHandover) (successor, bool) {
	_, own := s.links.states(s.cfg.ServerID)
	if !s.steppedAsideRecently() { // nothing shows that a successor would do better, so this must not repeat at once
		for _, id := range s.links.stranded() {
			own[id] = linkBroken
		}
	}

	list := s.readySuccessors(freshReport, failed)
	if i := slices.IndexFunc(list, func(v successor) bool { return v.reachesMore(own) }); i >= 0 {
		return list[i], true
	}
	return successor{}, false
}
