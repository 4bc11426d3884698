package node

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/raftstore/peer"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/history"
	"github.com/meridian-gtm/meridian/policy"
)

// historyRequest asks a node for its history of some checks. From and To are ages, so that clocks need not agree.
type historyRequest struct {
	Checks []string      `json:"checks"`
	From   time.Duration `json:"from"`
	To     time.Duration `json:"to"`
	Step   time.Duration `json:"step"`
}

// historyAnswer holds a node's history by check ID. Points are aligned to that node's clock.
type historyAnswer map[string]historyOf

// historyOf is one node's history of one check.
type historyOf struct {
	Points []policy.HistoryPoint `json:"points"`
	Edges  []policy.VerdictEdge  `json:"edges"`
}

// keepHistory records the health history until ctx is done.
func (n *evidenceService) keepHistory(ctx context.Context) error {
	var known *checkList
	return n.past.Run(ctx, func() (checks []string, verdict func(string) (policy.Status, bool)) {
		s := n.state()
		if list := n.vantage.checks(s); list != known {
			known, checks = list, make([]string, 0, len(list.checks))
			for i := range list.checks {
				checks = append(checks, list.checks[i].ID)
			}
		}
		return checks, func(check string) (policy.Status, bool) {
			v, ok := s.Verdicts.Get(check)
			return v.Status, ok
		}
	})
}

// sampled adds one of this vantage's samples to the history, unless it says nothing about the target.
func (n *evidenceService) sampled(check string, s policy.Sample) {
	if !s.Refused && !s.Blind {
		n.past.Sample(check, s.OK, time.Duration(s.Took))
	}
}

// tellHistory reads this node's part of the history.
func (n *evidenceService) tellHistory(ask historyRequest) (historyAnswer, error) {
	now := time.Now()
	from, to := now.Add(-ask.From), now.Add(-ask.To)
	answer := historyAnswer{}
	for _, check := range ask.Checks {
		points, err := n.past.Read(check, now, from, to, ask.Step)
		if err != nil {
			return nil, err
		}
		edges, err := n.past.Edges(check, from.UnixNano(), to.UnixNano())
		if err != nil {
			return nil, err
		}
		h := historyOf{Edges: edges, Points: []policy.HistoryPoint{}}
		for _, p := range points {
			h.Points = append(h.Points, policy.HistoryPoint{
				At: p.At, Judged: p.Judged, Status: p.Status(), Down: p.Down, Probed: p.Probed, Latency: policy.Duration(p.Latency), Max: policy.Duration(p.Max), Loss: p.Loss,
			})
		}
		answer[check] = h
	}
	return answer, nil
}

// History asks every node for its history of an endpoint's checks, waiting at most two seconds, and merges the replies.
func (n *evidenceService) History(ctx context.Context, q policy.HistoryQuery) (policy.EndpointHistory, error) {
	s := n.state()
	pool, e, err := endpoint(s, q.Endpoint)
	if err != nil {
		return policy.EndpointHistory{}, err
	}
	now := time.Now()
	step := history.Step(now.Sub(q.From), q.To.Sub(q.From), time.Duration(q.Step))
	h := policy.EndpointHistory{
		Endpoint: policy.EndpointID(pool.Name, e.Name), From: q.From.UTC(), To: q.To.UTC(), Step: policy.Duration(step), Checks: []policy.CheckHistory{}, Missing: []string{},
	}
	ask := historyRequest{From: now.Sub(q.From), To: now.Sub(q.To), Step: step}
	checks := n.vantage.checks(s)
	for _, at := range checks.of[h.Endpoint] {
		ask.Checks = append(ask.Checks, checks.checks[at].ID)
		h.Checks = append(h.Checks, policy.CheckHistory{Check: checks.checks[at].ID, Monitor: checks.checks[at].Monitor.Name, Timeline: []policy.TimelinePoint{}, Vantages: []policy.VantageHistory{}})
	}
	if len(ask.Checks) == 0 {
		return h, nil
	}
	told := n.askHistory(ctx, s, ask)
	for _, r := range told {
		if r.err != nil {
			h.Missing = append(h.Missing, r.Node)
		}
	}
	for i := range h.Checks {
		joinHistory(&h.Checks[i], told)
	}
	return h, nil
}

// askHistory returns each node's history: this node's first, then the others' by label. Agents keep none.
func (n *evidenceService) askHistory(ctx context.Context, s *policy.State, ask historyRequest) []reply[historyAnswer] {
	members := nodesOf(s, n.id())
	slices.SortFunc(members, func(a, b policy.Member) int { return strings.Compare(a.Node+a.ID, b.Node+b.ID) })
	members = append([]policy.Member{{ID: n.id(), Node: n.node}}, members...)
	return askAll(ctx, n.peers, members, settleFor, "history", ask, func(context.Context) (historyAnswer, error) { return n.tellHistory(ask) })
}

// joinHistory merges the nodes' histories of a check. Samples stay separate by vantage. Each point of the verdict comes
// from the first node that has it, since all follow the same verdicts.
func joinHistory(c *policy.CheckHistory, told []reply[historyAnswer]) {
	line := map[int64]policy.TimelinePoint{}
	seen := map[uint64]bool{}
	for _, t := range told {
		v := policy.VantageHistory{Vantage: t.Node, Points: []policy.VantagePoint{}}
		of := t.said[c.Check]
		for _, p := range of.Points {
			if _, ok := line[p.At.UnixNano()]; !ok && p.Judged {
				line[p.At.UnixNano()] = policy.TimelinePoint{At: p.At, Status: p.Status, Down: p.Down}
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
	for _, p := range line {
		c.Timeline = append(c.Timeline, p)
	}
	slices.SortFunc(c.Timeline, func(a, b policy.TimelinePoint) int { return a.At.Compare(b.At) })
	slices.SortFunc(c.Vantages, func(a, b policy.VantageHistory) int { return strings.Compare(a.Vantage, b.Vantage) })
	slices.SortStableFunc(c.Changes, func(a, b policy.VerdictEdge) int { return b.At.Compare(a.At) })
	c.Changes = append([]policy.VerdictEdge{}, c.Changes[:min(len(c.Changes), policy.MaxChanges)]...)
}

// answerHistory registers the call by which other nodes read this node's history.
func (n *evidenceService) answerHistory(port *peer.Port) {
	port.Handle("history", func(_ context.Context, _ string, body []byte) ([]byte, error) {
		var ask historyRequest
		if err := json.Unmarshal(body, &ask); err != nil || ask.Step < history.Finest || ask.From < ask.To || ask.From > history.Span+time.Hour || int64((ask.From-ask.To)/ask.Step) > history.MaxPoints+1 {
			return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
		}
		answer, err := n.tellHistory(ask)
		if err != nil {
			return nil, err
		}
		return json.Marshal(answer)
	})
}
