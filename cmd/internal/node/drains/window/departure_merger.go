package window

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
)

// departureReply is one of a node's departures as sent to a peer. As in Reply, times are ages.
type departureReply struct {
	Service  string         `json:"service"`
	Endpoint string         `json:"endpoint"`
	Cause    string         `json:"cause"`
	By       string         `json:"by,omitempty"`
	Index    uint64         `json:"index"`
	Decided  int64          `json:"decided,omitempty"`
	Applied  *time.Duration `json:"applied,omitempty"`
	Left     time.Duration  `json:"left"`
	TTL      uint32         `json:"ttl"`
	ToGo     time.Duration  `json:"toGo"`
	Last     *time.Duration `json:"last,omitempty"`
	Returned *time.Duration `json:"returned,omitempty"`
	Moved    *time.Duration `json:"moved,omitempty"`
}

// LocalDepartures returns the endpoints that recently left this node's answers, oldest first.
func (svc *Service) LocalDepartures() []departureReply {
	latest, now := svc.Recorder.Tracker.latest(), time.Now()
	ahead := svc.Clock.Lag()

	list := make([]departureReply, 0, len(latest))
	for _, e := range latest {
		if e.predatesProcess(svc.Started, ahead) {
			continue
		}

		d := departureReply{
			Service: e.service, Endpoint: e.endpoint, Cause: e.cause, By: e.by, Index: e.index, Decided: e.decided,
			Left: now.Sub(e.leftAt), TTL: e.window.ttl, ToGo: e.window.closesAt().Sub(now),
		}
		for _, t := range []struct {
			at time.Time
			to **time.Duration
		}{{e.applied, &d.Applied}, {e.lastAnswer, &d.Last}, {e.returnedAt, &d.Returned}, {e.movedAt, &d.Moved}} {
			if !t.at.IsZero() {
				age := now.Sub(t.at)
				*t.to = &age
			}
		}
		list = append(list, d)
	}

	return list
}

// LocalLeaderPeriods returns the periods in which this node had a leader.
func (svc *Service) LocalLeaderPeriods() leaderPeriodsReply {
	return svc.Recorder.Tracker.leaders.ages(time.Now())
}

// predatesProcess reports whether a removal was decided well before this process started, and this process never
// returned the endpoint. The time of the departure then only bounds when the process before stopped, which may have
// been long ago. ahead is how far the wall clock is ahead of the state's.
func (dep *Departure) predatesProcess(started time.Time, ahead time.Duration) bool {
	const restart = 5 * time.Second // the bound is close enough within it
	return dep.by != "" && dep.decided != 0 && dep.lastAnswer.IsZero() && dep.leftAt.After(started) && started.Sub(time.Unix(0, dep.decided))-ahead > restart
}

// Departures asks every node which endpoints recently left its answers, and merges the entries that stem from one
// decision.
func (svc *Service) Departures(ctx context.Context) policy.Departures {
	return svc.departures(ctx, math.MaxInt)
}

// departures is like Departures, but returns at most limit departures, the newest ones.
func (svc *Service) departures(ctx context.Context, limit int) policy.Departures {
	members := find.Nameservers(svc.State(), "")
	var outside []rpc.Reply[[]observedReply]
	var both sync.WaitGroup
	var hasLeader []rpc.Reply[leaderPeriodsReply]
	both.Go(func() {
		hasLeader = rpc.Gather(ctx, svc.Peers, members, time.Second, CallLeaderPeriods, struct{}{}, func(context.Context) (leaderPeriodsReply, error) { return svc.LocalLeaderPeriods(), nil })
	})
	both.Go(func() {
		outside = rpc.Gather(ctx, svc.Peers, members, time.Second, CallOutside, struct{}{}, func(context.Context) ([]observedReply, error) { return svc.Recorder.Prober.results(), nil })
	})
	replies := rpc.Gather(ctx, svc.Peers, members, time.Second, CallDepartures, struct{}{}, func(context.Context) ([]departureReply, error) { return svc.LocalDepartures(), nil })
	both.Wait()
	out := policy.Departures{Leaderless: leaderlessPeriods(hasLeader), Running: runningSince(hasLeader)}
	j := newDepartureMerger()
	for i, r := range replies {
		if r.Err != nil {
			out.Missing = append(out.Missing, r.Node)
			continue
		}

		out.Asked = append(out.Asked, r.Node)
		out.Forgotten = max(out.Forgotten, forgottenUpTo(r.Value))
		for _, d := range r.Value {
			j.add(r.Node, d, r.ReceivedAt)
		}
		for _, t := range outside[i].Value {
			out.Outside = append(out.Outside, t.atTime(outside[i].ReceivedAt))
		}
	}

	out.Items = j.list()
	out.Items = out.Items[:min(len(out.Items), limit)]
	for _, r := range replies {
		if r.Err != nil {
			svc.addStopped(out.Items, r.Member)
		}
	}

	svc.Recorder.Tracker.addSecondaries(out.Items)
	return out
}

// LatestDepartures is like Departures, but leaves out the older ones that only reports need.
func (svc *Service) LatestDepartures(ctx context.Context) policy.Departures {
	return svc.departures(ctx, keepDepartures)
}

// departureMerger merges the departures that several nodes report for the same decision.
type departureMerger struct {
	byDecision map[string]*policy.Departure
	returned   map[*policy.Departure]time.Time // when removals in island mode were undone
}

func newDepartureMerger() *departureMerger {
	return &departureMerger{byDecision: map[string]*policy.Departure{}, returned: map[*policy.Departure]time.Time{}}
}

// add merges in a departure that node reported at now.
func (m *departureMerger) add(node string, t departureReply, now time.Time) {
	key := fmt.Sprint(t.Service, "\n", t.Endpoint, "\n", t.Cause, "\n", t.By, "\n", t.Decided)
	if t.Decided == 0 {
		key += "\n" + node // a local decision
	}

	d := m.byDecision[key]
	if d == nil {
		d = &policy.Departure{Service: t.Service, Endpoint: t.Endpoint, Cause: t.Cause, By: t.By, Index: t.Index}
		if t.Decided != 0 {
			d.DecidedAt = time.Unix(0, t.Decided).UTC()
		}
		m.byDecision[key] = d
	}

	n := policy.NodeDeparture{Node: node, Index: t.Index, PublishedAt: now.Add(-t.Left), MaxTTL: t.TTL, ClosesAt: now.Add(t.ToGo)}
	if t.Last != nil {
		n.LastAnswer = now.Add(-*t.Last)
	}
	if t.Moved != nil {
		n.MovedAt = now.Add(-*t.Moved)
	}

	delete(m.returned, d) // only the node's latest removal counts
	if t.Returned != nil {
		m.returned[d] = now.Add(-*t.Returned)
	}

	if t.Applied != nil {
		if at := now.Add(-*t.Applied); d.CommittedAt.IsZero() || at.Before(d.CommittedAt) {
			d.CommittedAt = at
		}
	}

	d.Index, d.MaxTTL = min(d.Index, t.Index), max(d.MaxTTL, t.TTL)
	d.PublishedAt = timing.Later(d.PublishedAt, n.PublishedAt)
	d.ClosesAt = timing.Later(d.ClosesAt, n.ClosesAt)
	d.LastAnswer = timing.Later(d.LastAnswer, n.LastAnswer)
	d.Nodes = append(d.Nodes, n)
}

// list returns the merged departures, newest first.
func (m *departureMerger) list() []policy.Departure {
	m.separateUndone()

	list := make([]policy.Departure, 0, len(m.byDecision))
	for _, d := range m.byDecision {
		slices.SortFunc(d.Nodes, byNode)
		list = append(list, *d)
	}
	slices.SortFunc(list, func(a, b policy.Departure) int {
		return cmp.Or(b.PublishedAt.Compare(a.PublishedAt), cmp.Compare(a.Service, b.Service), cmp.Compare(a.Endpoint, b.Endpoint))
	})
	return list
}

func byNode(a, b policy.NodeDeparture) int { return cmp.Compare(a.Node, b.Node) }

// LastPromotion returns when an endpoint last left this node's answers because another was promoted, or the zero
// time. Drains count too, because the drain of a primary ends in a promotion.
func (svc *Service) LastPromotion() (newest time.Time) {
	for e := range svc.Recorder.Tracker.newestFirst {
		if e.cause == policy.DeparturePromotion || e.cause == string(policy.Drain) {
			newest = timing.Later(newest, e.leftAt)
		}
	}
	return newest
}
