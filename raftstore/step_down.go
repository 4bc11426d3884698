package raftstore

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

const (
	// A leader steps aside if badLink of the last linkWindow calls are late on its links to a majority, and at most
	// goodLink are on another voter's. A loss of 3% in each direction makes about one call late, and 30% about ten.
	badLink  = 6
	goodLink = 2

	stepAsidePause = 5 * time.Minute  // between two such handovers in the cluster
	maxReportAge   = 10 * time.Second // of a successor's linkReport; few replies cross a bad link
	lateHandover   = 10 * time.Second // for which a handover that timed out may still take effect
	importPause    = 10 * time.Second // after a chunk of a large change, which may have filled the links
	rekeyPause     = 30 * time.Second // after the start of a rekey, whose new connections make calls late
)

// successor is a voter that has caught up, and so could take over.
type successor struct {
	Server
	late     int // late calls on the worst link that it needs for a majority
	progress progress
	links    map[string]linkState // by voter
	disk     *diskSpeed           // nil if it is not measured
}

// majorityLate returns the late calls on the worst link that a voter needs for a majority. late holds its links to all
// other voters.
func majorityLate(late map[string]int) int {
	needed := (len(late) + 1) / 2
	if needed == 0 {
		return 0
	}
	return slices.Sorted(maps.Values(late))[needed-1]
}

// successors returns the voters that could take over from this leader, those with the best links first, and those
// with slow disks last. It leaves out those whose last report is older than maxAge.
func (s *Store) successors(maxAge time.Duration) (list []successor) {
	own := s.links.lateCalls()
	reports := s.links.reports(maxAge)
	last := s.Status().LastLog

	for _, v := range s.otherVoters() {
		r, ok := reports[v.ID]
		if !ok || r.Problem != "" || len(r.Late) != len(own) || r.Applied+maxPromotionLag < last {
			continue
		}

		late := maps.Clone(r.Late)
		late[s.cfg.ServerID] = max(late[s.cfg.ServerID], own[v.ID]) // one link cannot be better from its other end
		list = append(list, successor{v, majorityLate(late), r.progress, r.Links, r.Disk})
	}

	slices.SortStableFunc(list, func(a, b successor) int {
		switch {
		case a.disk.isSlow() && !b.disk.isSlow():
			return 1
		case b.disk.isSlow() && !a.disk.isSlow():
			return -1
		}
		return cmp.Or(cmp.Compare(a.late, b.late), cmp.Compare(own[a.ID], own[b.ID]))
	})
	return list
}

// switchingPool returns a pool whose database is being switched over, or "". A new leader would not repeat the request.
func switchingPool(state *policy.State) string {
	for pool, h := range state.Handovers.All {
		if h.Phase == policy.HandoverLowering || h.Phase == policy.HandoverSwitching {
			return pool
		}
	}
	return ""
}

// switchoverDue reports whether, at the given state clock, a switchover is being requested or soon will be. Before that
// it only waits for TTLs, which a new leader continues.
func switchoverDue(state *policy.State, now int64) bool {
	for _, h := range state.Handovers.All {
		if h.Phase == policy.HandoverSwitching || (h.Phase == policy.HandoverLowering && h.Until < now+int64(lateHandover)) {
			return true
		}
	}
	return false
}

// importing reports whether a large change is being replicated at the given state clock.
func importing(state *policy.State, now int64) bool {
	for _, w := range state.Staged.All {
		if now-w.Clock < int64(importPause) {
			return true
		}
	}
	return false
}

// reconnecting reports whether, at the given state clock, a rekey may be the cause of late calls.
func reconnecting(state *policy.State, now int64) bool {
	r := state.Cluster.Rekey
	return r != nil && now-r.StartedAt < int64(rekeyPause)
}

// A failedHandover records an attempt to hand over to a voter. Raft refuses all changes for as long as a handover waits
// for a stalled connection, so the voter is tried again only once its connections have recovered.
type failedHandover struct {
	at   time.Time
	last uint64 // the end of the log then
}

// recovered reports whether the voter has heard from the leader since the failure, and has the entries of that time.
func (f failedHandover) recovered(p progress) bool {
	return p.Contact < time.Since(f.at) && p.Last >= f.last
}

// readySuccessors is like successors, but leaves out voters that have not recovered from a failed handover.
func (s *Store) readySuccessors(maxAge time.Duration, failed map[string]failedHandover) []successor {
	return slices.DeleteFunc(s.successors(maxAge), func(v successor) bool { return !failed[v.ID].recovered(v.progress) })
}

// steppedAsideRecently reports whether any leader has handed over by itself within stepAsidePause.
func (s *Store) steppedAsideRecently() bool {
	ago := s.links.sinceStepAside()
	return ago != nil && *ago < stepAsidePause
}

// reasonToStepAside returns the voter that this leader should hand over to, and why. why is "" if it should stay.
func (s *Store) reasonToStepAside(inst *instance, failed map[string]failedHandover) (to successor, why string) {
	if inst.fsm.stopped.Load() != nil {
		if list := s.readySuccessors(freshReport, failed); len(list) > 0 {
			return list[0], "this leader has stopped applying changes"
		}
	}

	if to, ok := s.widerLeader(failed); ok && !switchoverDue(s.State(), s.Clock()) {
		return to, "this leader's link to a node is broken, and another voter reaches that node"
	}
	if to, ok := s.betterLeader(failed); ok && switchingPool(s.State()) == "" {
		return to, "this leader's links to the other nodes are slow or lose packets"
	}
	if to, ok := s.fasterLeader(failed); ok && switchingPool(s.State()) == "" {
		return to, "this leader's disk is slow"
	}
	return successor{}, ""
}

// betterLeader returns the voter that this leader should hand over to because its links lose packets, if there is
// one. failed is keyed by server ID.
func (s *Store) betterLeader(failed map[string]failedHandover) (successor, bool) {
	if majorityLate(s.links.lateCalls()) < badLink || s.steppedAsideRecently() {
		return successor{}, false
	}
	if importing(s.State(), s.Clock()) || reconnecting(s.State(), s.Clock()) {
		return successor{}, false
	}

	_, own := s.links.states(s.cfg.ServerID)
	list := slices.DeleteFunc(s.readySuccessors(maxReportAge, failed), func(v successor) bool {
		return v.late > goodLink || v.loses(own)
	})
	if len(list) == 0 {
		return successor{}, false
	}
	return list[0], true
}

// runStepAside hands over whenever this node leads and another voter is much better placed, until ctx is done.
func (s *Store) runStepAside(ctx context.Context, inst *instance) {
	var failedAt time.Time // a handover that timed out may still succeed
	followed := time.Now() // when this node was last not the leader
	failed := map[string]failedHandover{}
	for {
		select {
		case <-time.After(2 * linkInterval):
		case <-ctx.Done():
			return
		}

		if inst.raft.State() != raft.Leader {
			if time.Since(failedAt) < lateHandover {
				s.links.noteStepAside()
			}
			failedAt = time.Time{}
			followed = time.Now()
			clear(failed)
			continue
		}
		if time.Since(followed) < linkWindow*linkInterval { // the calls may date from an outage that the election ended
			continue
		}

		next, why := s.reasonToStepAside(inst, failed)
		if why == "" {
			continue
		}

		s.log.Warn(why+"; handing over", "to", s.label(next.ID))
		if err := s.handOver(ctx, inst, next.Server); err != nil {
			s.log.Warn("could not hand over; retrying", "error", err)
			failedAt = time.Now()
			if !errors.Is(err, raft.ErrLeadershipTransferInProgress) { // an earlier attempt is to blame for that
				failed[next.ID] = failedHandover{failedAt, inst.raft.LastIndex()}
			}
			continue
		}

		s.links.noteStepAside()
	}
}

// handOver transfers leadership to a voter.
func (s *Store) handOver(ctx context.Context, inst *instance, to Server) error {
	return awaitFuture(ctx, inst, func() raft.Future {
		return inst.raft.LeadershipTransferToServer(raft.ServerID(to.ID), raft.ServerAddress(to.Addr))
	})
}

// label returns the name of the node with the given server ID, or else the ID.
func (s *Store) label(id string) string {
	m, _ := s.State().Members.Get(id)
	return cmp.Or(m.Node, id)
}

// StepDown makes the leader with the server ID from hand over to the voter to, or to the one with the best links if to
// is empty. It returns the ID of the new leader. It may be called on any node, and again after an error: if the lead
// has already moved as requested, it does nothing.
func (s *Store) StepDown(ctx context.Context, from, to string) (leader string, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*s.cfg.WriteTimeout)
	defer cancel()

	for {
		changed := s.changed.wait()
		st := s.Status()
		switch {
		case st.Leader == "":
		case st.Leader == to, to == "" && st.Leader != from:
			return st.Leader, nil
		default:
			err = s.requestStepDown(ctx, st, to)
			if kind := apierr.KindOf(err); err != nil && kind != apierr.NotLeader && kind != apierr.Unavailable {
				return "", err
			}
		}

		select {
		case <-changed:
		case <-time.After(linkInterval):
		case <-ctx.Done():
			if s.Status().Leader == "" {
				return "", s.noLeaderError()
			}
			return "", apierr.Errorf(apierr.Unavailable, "the leader has not handed over in time (%v); see meridian cluster status, and try again", cmp.Or(err, ctx.Err()))
		}
	}
}

// callStepDown asks the leader to hand over. The request is the successor's ID, which may be empty.
var callStepDown = peer.Call[string, peer.None]{Name: "raft.step-down"}

// requestStepDown asks the leader in st, once, to hand over.
func (s *Store) requestStepDown(ctx context.Context, st Status, to string) error {
	inst := s.running.Load()
	if inst == nil {
		return apierr.Errorf(apierr.NotLeader, "Raft is not running on this node")
	}

	if st.Leader == s.cfg.ServerID {
		_, err := s.handleStepDown(ctx, st.Leader, to)
		return err
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go s.cancelOnLeaderChange(ctx, inst, st.LeaderAddr, cancel)

	_, err := peer.Ask(ctx, s.cfg.Calls, st.LeaderAddr, callStepDown, to)
	if apierr.KindOf(err) == apierr.NotFound { // its store is not running
		return apierr.Errorf(apierr.NotLeader, "%v", err)
	}
	return err
}

// handleStepDown serves callStepDown.
func (s *Store) handleStepDown(ctx context.Context, _, to string) (peer.None, error) {
	inst := s.running.Load()
	if inst == nil || inst.raft.State() != raft.Leader {
		return peer.None{}, apierr.Errorf(apierr.NotLeader, "this node is not the leader")
	}
	if pool := switchingPool(s.State()); pool != "" {
		return peer.None{}, apierr.Errorf(apierr.Conflict, "the database of pool %s is being switched over, which a new leader would not continue; try again when that has ended (see meridian get primaries)", pool)
	}

	next, err := s.chooseSuccessor(ctx, inst, to)
	if err != nil {
		return peer.None{}, err
	}

	s.log.Info("handing over on request", "to", s.label(next.ID))
	if err := s.handOver(ctx, inst, next); err != nil {
		return peer.None{}, apierr.Errorf(apierr.Unavailable, "%s did not take over: %v", s.label(next.ID), err)
	}
	return peer.None{}, nil
}

// chooseSuccessor returns the voter to, or the best one if to is empty. It asks the voter first, because writes wait
// during a handover, even to a node that is down.
func (s *Store) chooseSuccessor(ctx context.Context, inst *instance, to string) (Server, error) {
	voters := s.otherVoters()
	if to != "" {
		voters = slices.DeleteFunc(voters, func(v Server) bool { return v.ID != to })
	}

	switch {
	case len(voters) == 0 && to != "":
		return Server{}, apierr.Errorf(apierr.Conflict, "%s is not a voter, so it cannot lead; see meridian cluster status", s.label(to))
	case len(voters) == 0:
		return Server{}, apierr.Errorf(apierr.Conflict, "the leader is the only voter, so no other node can take over")
	}

	ranked := s.successors(maxReportAge)
	rank := func(v Server) int {
		if i := slices.IndexFunc(ranked, func(r successor) bool { return r.ID == v.ID }); i >= 0 {
			return i
		}
		return len(ranked)
	}
	slices.SortStableFunc(voters, func(a, b Server) int { return cmp.Compare(rank(a), rank(b)) })

	var problems []error
	for _, v := range voters {
		err := s.checkCaughtUp(ctx, inst, v)
		if err == nil {
			return v, nil
		}
		problems = append(problems, err)
	}
	return Server{}, apierr.Errorf(apierr.Conflict, "the leader keeps the lead: %v; see meridian cluster status", errors.Join(problems...))
}

// checkCaughtUp returns an error unless a voter answers, and is close to the end of this leader's log.
func (s *Store) checkCaughtUp(ctx context.Context, inst *instance, v Server) error {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.LeaderWait)
	defer cancel()

	p, err := peer.Ask(ctx, s.cfg.Calls, v.Addr, callStatus, peer.None{})
	switch {
	case err != nil:
		return errors.New(s.label(v.ID) + " cannot be reached")
	case p.Problem != "" || p.Applied+maxPromotionLag < inst.raft.LastIndex():
		return errors.New(s.label(v.ID) + " has not caught up")
	}
	return nil
}
