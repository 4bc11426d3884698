package vantage

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/history"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// historyRequest asks a node for its history of some checks. From and To are ages, so that clocks need not agree.
type historyRequest struct {
	Checks []string      `json:"checks"`
	From   time.Duration `json:"from"`
	To     time.Duration `json:"to"`
	Step   time.Duration `json:"step"`
}

// historyReply holds a node's history by check ID. Points are aligned to that node's clock.
type historyReply map[string]checkHistory

// checkHistory is one node's history of one check.
type checkHistory struct {
	Points []policy.HistoryPoint `json:"points"`
	Edges  []policy.VerdictEvent `json:"edges"`
}

// RunHistory records the health history until ctx is done.
func (svc *Inspector) RunHistory(ctx context.Context) error {
	var known *CheckList
	return svc.Store.Run(ctx, func() (checks []string, verdict func(string) (policy.Status, bool)) {
		s := svc.State()
		if list := svc.Vantage.Checks(s); list != known && !list.Postponed {
			known, checks = list, make([]string, 0, len(list.Checks))
			for i := range list.Checks {
				if c := &list.Checks[i]; !c.Address.IsValid() {
					checks = append(checks, c.ID)
				}
			}
		}

		return checks, func(check string) (policy.Status, bool) {
			v, ok := s.Verdicts.Get(check)
			return v.Status, ok
		}
	})
}

// RecordSample adds one of this vantage's samples to the history, unless it says nothing about the target.
func (svc *Inspector) RecordSample(check string, s policy.Sample) {
	if !s.Refused && !s.Blind {
		svc.Store.AddSample(check, s.OK, time.Duration(s.Took))
	}
}

// localHistory reads this node's part of the history.
func (svc *Inspector) localHistory(req historyRequest) (historyReply, error) {
	now := time.Now()
	from, to := now.Add(-req.From), now.Add(-req.To)
	answer := historyReply{}
	for _, check := range req.Checks {
		points, err := svc.Store.Read(check, now, from, to, req.Step)
		if err != nil {
			return nil, err
		}

		edges, err := svc.Store.VerdictChanges(check, from.UnixNano(), to.UnixNano())
		if err != nil {
			return nil, err
		}

		h := checkHistory{Edges: edges, Points: []policy.HistoryPoint{}}
		for _, p := range points {
			h.Points = append(h.Points, policy.HistoryPoint{
				At: p.At, Judged: p.Judged, Status: p.Status(), Down: p.Down, Probed: p.Probed, Latency: units.Duration(p.Latency), Max: units.Duration(p.Max), Loss: p.Loss,
			})
		}
		answer[check] = h
	}

	return answer, nil
}

// History asks every node for its history of an endpoint's checks, waiting at most two seconds, and merges the replies.
func (svc *Inspector) History(ctx context.Context, q policy.HistoryQuery) (policy.EndpointHistory, error) {
	s := svc.State()
	pool, e, err := find.Endpoint(s, q.Endpoint)
	if err != nil {
		return policy.EndpointHistory{}, err
	}

	now := time.Now()
	step := history.Step(now.Sub(q.From), q.To.Sub(q.From), time.Duration(q.Step))
	h := policy.EndpointHistory{
		Endpoint: policy.EndpointID(pool.Name, e.Name), From: q.From.UTC(), To: q.To.UTC(), Step: units.Duration(step), Checks: []policy.CheckHistory{}, Missing: []string{},
	}
	req := historyRequest{From: now.Sub(q.From), To: now.Sub(q.To), Step: step}
	checks := svc.Vantage.Checks(s)
	for _, at := range checks.ByEndpoint[h.Endpoint] {
		req.Checks = append(req.Checks, checks.Checks[at].ID)
		h.Checks = append(h.Checks, policy.CheckHistory{Check: checks.Checks[at].ID, Monitor: checks.Checks[at].Monitor.Name, Timeline: []policy.TimelinePoint{}, Vantages: []policy.VantageHistory{}})
	}

	if len(req.Checks) == 0 {
		return h, nil
	}

	reply := svc.gatherHistory(ctx, s, req)
	for _, r := range reply {
		if r.Err != nil {
			h.Missing = append(h.Missing, r.Node)
		}
	}

	for i := range h.Checks {
		mergeHistory(&h.Checks[i], reply)
	}
	return h, nil
}

// callHistory asks a node for its part of the history.
var callHistory = peer.Call[historyRequest, historyReply]{Name: "history"}

// gatherHistory returns each node's history: this node's first, then the others' by label. Agents keep none.
func (svc *Inspector) gatherHistory(ctx context.Context, s *policy.State, req historyRequest) []rpc.Reply[historyReply] {
	members := find.Voters(s, svc.ID())
	slices.SortFunc(members, func(a, b policy.Member) int { return strings.Compare(a.Node+a.ID, b.Node+b.ID) })
	members = append([]policy.Member{{ID: svc.ID(), Node: svc.Node}}, members...)
	return rpc.Broadcast(ctx, svc.Peers, members, rpc.ConfirmTimeout, callHistory, req, func(context.Context) (historyReply, error) { return svc.localHistory(req) })
}

// mergeHistory merges the nodes' histories of a check. Samples stay separate by vantage. Each point of the verdict
// comes from the first node that has it, since all follow the same verdicts.
func mergeHistory(c *policy.CheckHistory, replies []rpc.Reply[historyReply]) {
	conn := map[int64]policy.TimelinePoint{}
	seen := map[uint64]bool{}
	for _, t := range replies {
		v := policy.VantageHistory{Vantage: t.Node, Points: []policy.VantagePoint{}}
		of := t.Value[c.Check]
		for _, p := range of.Points {
			if _, ok := conn[p.At.UnixNano()]; !ok && p.Judged {
				conn[p.At.UnixNano()] = policy.TimelinePoint{At: p.At, Status: p.Status, Down: p.Down}
			}
			if p.Probed {
				v.Points = append(v.Points, policy.VantagePoint{At: p.At, Latency: p.Latency, Max: p.Max, Loss: p.Loss})
			}
		}

		if len(v.Points) > 0 {
			c.Vantages = append(c.Vantages, v)
		}

		for _, e := range of.Edges {
			if !seen[e.Index] {
				seen[e.Index] = true
				c.Changes = append(c.Changes, e)
			}
		}
	}

	for _, p := range conn {
		c.Timeline = append(c.Timeline, p)
	}

	slices.SortFunc(c.Timeline, func(a, b policy.TimelinePoint) int { return a.At.Compare(b.At) })
	slices.SortFunc(c.Vantages, func(a, b policy.VantageHistory) int { return strings.Compare(a.Vantage, b.Vantage) })
	slices.SortStableFunc(c.Changes, func(a, b policy.VerdictEvent) int { return b.At.Compare(a.At) })
	c.Changes = append([]policy.VerdictEvent{}, c.Changes[:min(len(c.Changes), policy.MaxVerdictChanges)]...)
}

// RegisterHandlers registers the calls by which other nodes try checks here and read this node's history.
func (svc *Inspector) RegisterHandlers(port *peer.Port) {
	peer.Handle(port, callTrial, svc.handleTrial)
	peer.Handle(port, callHistory, func(_ context.Context, _ string, req historyRequest) (historyReply, error) {
		if req.Step < history.Resolution || req.From < req.To || req.From > history.Retention+time.Hour || int64((req.From-req.To)/req.Step) > history.MaxPoints+1 {
			return nil, rpc.ErrOutOfRange
		}
		return svc.localHistory(req)
	})
}
