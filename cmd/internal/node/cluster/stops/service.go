// Package stops keeps the state's record of the nodes that are off. It checks operators' statements, reports this node's
// shutdown, and ends both when the node is heard again. Package window decides what they mean. Start with [Service].
package stops

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	pollInterval  = 5 * time.Second // between questions to the other nodes, and queries to the stopped ones
	reportTimeout = 3 * time.Second // by which the report may delay a shutdown
	// lastWords is how long after its report a node that shuts down may still be heard.
	lastWords = reportTimeout + 2*time.Second
)

// Service records and ends the stops of nodes.
type Service struct {
	Actor      string
	Edge       bool // this node is an edge, which hears of most others only through a voter, and leaves their stops to those
	State      func() *policy.State
	Peers      *rpc.Client
	Clock      timing.ClusterClock
	Log        *slog.Logger
	Ages       func() map[string]units.Duration // of the members' latest reports, by ID
	Served     func() uint64                    // returns the log index that this node answers from
	Leaderless func() time.Duration
	Propose    func(context.Context, change.Change) (policy.Outcome, error)
	Settle     func(ctx context.Context, index uint64) []policy.Publication
	LastServed func(context.Context) policy.Shutdown
	// CheckStopped returns a conflict if a member's DNS address answers.
	CheckStopped func(ctx context.Context, m policy.Member, joining ...policy.Member) error

	mu     sync.Mutex
	served map[string]uint64 // by member ID: the log index that the node last said it answers from
}

// Run ends the stops of nodes that are back, and follows what the others serve, until ctx is done.
func (svc *Service) Run(ctx context.Context) error {
	if svc.Edge {
		return nil
	}

	timing.RunSteps(ctx, []timing.Step{
		{Interval: time.Second, Do: svc.endHeard},
		{Interval: pollInterval, Do: svc.endAnswering},
		{Interval: pollInterval, Do: func(ctx context.Context) { svc.survey(ctx) }},
	})
	return nil
}

// Of returns the stop of the node with an ID, or nil if it has none or this node has heard it since. The latter needs no
// leader.
func (svc *Service) Of(id string) *policy.Stop {
	stop := svc.State().Stops.Ref(id)
	if stop == nil || (!svc.Edge && svc.heardSince(id, stop)) {
		return nil
	}
	return stop
}

// heardSince reports whether a node has sent this one a report after its stop.
func (svc *Service) heardSince(id string, stop *policy.Stop) bool {
	age, ok := svc.Ages()[id]
	return ok && svc.Clock.Now(svc.State())-int64(age) > offSince(stop)
}

// offSince returns the time of the state's clock after which any sign of life contradicts a stop.
func offSince(stop *policy.Stop) int64 {
	if stop.Confirmed != nil {
		return stop.Confirmed.At
	}
	return stop.Shutdown.At + int64(lastWords)
}

// endHeard ends the stops of the nodes that this one has heard. Every node does so, because the leader may not hear them.
func (svc *Service) endHeard(ctx context.Context) {
	for id, stop := range svc.State().Stops.Refs {
		if svc.heardSince(id, stop) {
			svc.end(ctx, id, stop, stop.Node+" was heard again")
		}
	}
}

// endAnswering ends the stops of the nodes that have started out of the cluster's reach, and answer queries.
// Only the leader does so, because the check asks every node.
func (svc *Service) endAnswering(ctx context.Context) {
	if svc.Peers.Leader().ID != svc.Peers.Self() {
		return
	}

	var all sync.WaitGroup
	defer all.Wait()

	s := svc.State()
	for _, m := range find.Nameservers(s, svc.Peers.Self()) {
		if stop := s.Stops.Ref(m.ID); stop != nil && svc.Clock.Now(s) > offSince(stop) {
			all.Go(func() {
				if isConflict(svc.CheckStopped(ctx, m)) {
					svc.end(ctx, m.ID, stop, m.Node+" answers DNS queries again")
				}
			})
		}
	}
}

func isConflict(err error) bool { return err != nil && apierr.KindOf(err) == apierr.Conflict }

// end proposes the end of a stop, if there is a leader.
func (svc *Service) end(ctx context.Context, id string, stop *policy.Stop, reason string) {
	if svc.Leaderless() > 0 {
		return
	}

	c := change.Change{Actor: svc.Actor, Reason: reason, Body: change.EndStop{ID: id, Index: stop.Index}}
	if _, err := svc.Propose(ctx, c); err != nil && ctx.Err() == nil {
		svc.Log.Warn("could not record that a stopped node is back; retrying", "member", stop.Node, "error", err)
	}
}

// ReportShutdown commits what this node serves, if that can settle a TTL window. Raft must still be running.
func (svc *Service) ReportShutdown(ctx context.Context) {
	s := svc.State()
	self, ok := s.Members.Get(svc.Peers.Self())
	if !ok || self.Witness || s.Feature < feature.Witnesses || s.Members.Len() == 1 || svc.Leaderless() > rpc.SilentAfter {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()

	report := svc.LastServed(ctx)
	if len(report.Controls) == 0 && !s.Stops.Has(self.ID) {
		return
	}

	out, err := svc.Propose(ctx, change.Change{Actor: svc.Actor, Body: change.ReportShutdown{ID: self.ID, Shutdown: report}})
	if err != nil {
		svc.Log.Warn("could not report this shutdown; drains may wait for meridian cluster confirm-stopped "+self.Node, "error", err)
		return
	}
	svc.Settle(ctx, out.Index) // the majority may end with this node, before the others learn of the commit
}
