package raftstore

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Each voter calls the others regularly, and counts the calls that are late. TCP hides a lost packet, but not the time
// that it takes to send it again. The calls are small and touch neither the log nor a disk, so they measure the link
// and not the load.
const (
	linkInterval = 500 * time.Millisecond  // from the start of one call to the next
	linkTimeout  = 1500 * time.Millisecond // for one call
	linkWindow   = 20                      // the calls that a link is judged by

	retransmitDelay = 200 * time.Millisecond // the least that Linux waits before it sends a packet again
	slowRoundTrip   = 600 * time.Millisecond // late on any link: twice the round trip that the defaults suit
)

// callLinks asks a voter for its progress and links.
var callLinks = peer.Call[peer.None, linkReport]{Name: "raft.links"}

// linkReport is a voter's reply to callLinks.
type linkReport struct {
	progress
	Late         map[string]int `json:"late"`                   // by voter: how many of the last linkWindow calls were late
	SteppedAside *time.Duration `json:"steppedAside,omitempty"` // how long ago it last handed over by itself

	// By voter.
	Outgoing map[string]linkState `json:"outgoing,omitempty"` // by its own calls
	Links    map[string]linkState `json:"links,omitempty"`    // by the calls of both ends

	Disk *diskSpeed `json:"disk,omitempty"` // nil if it is not measured
}

// link holds the recent calls to one voter.
type link struct {
	took     []time.Duration // oldest first; linkTimeout for a call that failed
	lost     []time.Duration // for the same calls: the time that a failed one stands for, or 0
	calling  bool
	report   linkReport // the last reply
	reportAt time.Time  // zero if there was none

	leaderlessAt time.Time // since when all replies have shown a healthy voter without a leader, or zero
}

// late returns how many of the recent calls were late.
func (l *link) late() (n int) {
	if len(l.took) == 0 {
		return 0
	}

	limit := min(slices.Min(l.took)+retransmitDelay, slowRoundTrip)
	for _, took := range l.took {
		if took >= limit {
			n++
		}
	}
	return n
}

// linkTable holds this node's links to the other voters.
type linkTable struct {
	mu           sync.Mutex
	links        map[string]*link // by server ID
	steppedAside time.Time        // when this node last handed over by itself
}

// begin returns the voters that are due for a call, and forgets all servers that are not voters.
func (t *linkTable) begin(voters []Server) (due []Server) {
	t.mu.Lock()
	defer t.mu.Unlock()

	links := make(map[string]*link, len(voters))
	for _, v := range voters {
		l := t.links[v.ID]
		if l == nil {
			l = new(link)
		}
		if !l.calling {
			due = append(due, v)
		}

		l.calling = true
		links[v.ID] = l
	}

	t.links = links
	return due
}

// record adds the result of a call. report is nil if the call failed, or was answered without one.
func (t *linkTable) record(id string, took time.Duration, failed bool, report *linkReport) {
	t.mu.Lock()
	defer t.mu.Unlock()

	l := t.links[id]
	if l == nil {
		return
	}

	var lost time.Duration
	if failed {
		lost = min(max(took, linkInterval), linkTimeout)
		took = linkTimeout
	}

	l.calling = false
	l.took = append(l.took, took)
	l.lost = append(l.lost, lost)
	if len(l.took) > linkWindow {
		l.took = l.took[1:]
		l.lost = l.lost[1:]
	}

	switch {
	case report == nil || report.Leader != "" || report.Problem != "":
		l.leaderlessAt = time.Time{}
	case l.leaderlessAt.IsZero():
		l.leaderlessAt = time.Now()
	}

	if report != nil {
		l.report = *report
		l.reportAt = time.Now()
	}
}

// lateCalls returns the number of late calls on each link, by server ID.
func (t *linkTable) lateCalls() map[string]int {
	t.mu.Lock()
	defer t.mu.Unlock()

	late := make(map[string]int, len(t.links))
	for id, l := range t.links {
		late[id] = l.late()
	}
	return late
}

// reports returns the replies that are no older than maxAge, by server ID. Each Contact includes the reply's age.
func (t *linkTable) reports(maxAge time.Duration) map[string]linkReport {
	t.mu.Lock()
	defer t.mu.Unlock()

	reports := map[string]linkReport{}
	for id, l := range t.links {
		if age := time.Since(l.reportAt); age <= maxAge {
			r := l.report
			r.Contact += age
			reports[id] = r
		}
	}
	return reports
}

// noteStepAside records that this node has handed over by itself.
func (t *linkTable) noteStepAside() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.steppedAside = time.Now()
}

// sinceStepAside returns how long ago a leader last handed over by itself, or nil if none is known to have.
func (t *linkTable) sinceStepAside() *time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.steppedAside.IsZero() {
		return nil
	}
	return new(time.Since(t.steppedAside))
}

// learnStepAside records another voter's result of sinceStepAside, if it is more recent. Each trip between nodes makes
// the event seem a little later, so small differences are ignored.
func (t *linkTable) learnStepAside(ago *time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if ago != nil && *ago+2*linkTimeout < time.Since(t.steppedAside) {
		t.steppedAside = time.Now().Add(-*ago)
	}
}

// otherVoters returns the voters other than this node, or nil if this node does not vote.
func (s *Store) otherVoters() []Server {
	voters := slices.DeleteFunc(s.Status().Servers, func(v Server) bool { return !v.Voter })
	self := slices.IndexFunc(voters, func(v Server) bool { return v.ID == s.cfg.ServerID })
	if self < 0 {
		return nil
	}
	return slices.Delete(voters, self, self+1)
}

// currentAddr returns the address of a server, which may have moved since it joined.
func (s *Store) currentAddr(v Server) string {
	if s.cfg.Where == nil {
		return v.Addr
	}
	return s.cfg.Where(v.ID, v.Addr)
}

// measureLinks calls the other voters regularly, until ctx is done.
func (s *Store) measureLinks(ctx context.Context, inst *instance) {
	tick := time.NewTicker(linkInterval)
	defer tick.Stop()

	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}

		for _, v := range s.links.begin(s.otherVoters()) {
			inst.group.Go(func() { s.measureLink(ctx, v) })
		}
	}
}

// measureLink makes one call to a voter, and records the result.
func (s *Store) measureLink(ctx context.Context, v Server) {
	ctx, cancel := context.WithTimeout(ctx, linkTimeout)
	defer cancel()

	began := time.Now()
	report, err := peer.Ask(ctx, s.cfg.Calls, s.currentAddr(v), callLinks, peer.None{})
	took := time.Since(began)

	switch {
	case err == nil:
		s.links.record(v.ID, took, false, &report)
		s.links.learnStepAside(report.SteppedAside)
	case apierr.KindOf(err) == apierr.NotFound: // its store is not running, but the refusal crossed the link all the same
		s.links.record(v.ID, took, false, nil)
	default:
		s.links.record(v.ID, took, true, nil)
	}
}

// handleLinks serves another voter's request for this node's progress and links.
func (s *Store) handleLinks(context.Context, string, peer.None) (linkReport, error) {
	r := linkReport{progress: s.progress(), Late: s.links.lateCalls(), SteppedAside: s.links.sinceStepAside(), Disk: s.writes.speed()}
	r.Outgoing, r.Links = s.links.states(s.cfg.ServerID)
	return r, nil
}
