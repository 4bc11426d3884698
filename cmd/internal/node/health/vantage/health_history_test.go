package vantage

import (
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/history"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// The history omits samples that say nothing about the target, and picks a step that suits the period.
func TestHistoryOfOneNode(t *testing.T) {
	s := nodetest.WithVerdicts(nodetest.State(1), map[string]policy.Status{"web/a@tcp": policy.Down})
	n := newTestInspector(t, s)
	n.Store = history.Open(t.TempDir(), nodetest.DiscardLog())
	end := time.Now().Truncate(history.Resolution)
	n.Store.SetChecks([]string{"web/a@tcp"})
	n.RecordSample("web/a@tcp", policy.Sample{OK: true, Took: units.Duration(20 * time.Millisecond)})
	n.RecordSample("web/a@tcp", policy.Sample{OK: false})
	n.RecordSample("web/a@tcp", policy.Sample{Refused: true})
	n.RecordSample("web/a@tcp", policy.Sample{Blind: true})
	n.Store.Tick(end, func(check string) (policy.Status, bool) {
		v, ok := s.Verdicts.Get(check)
		return v.Status, ok
	})

	h, err := n.History(t.Context(), policy.HistoryQuery{Endpoint: "web/a", From: end.Add(-time.Minute), To: time.Now(), Step: units.Duration(10 * time.Second)})
	if err != nil || len(h.Checks) != 1 || h.Step != policy.HistoryResolution || len(h.Checks[0].Timeline) != 1 || len(h.Checks[0].Vantages) != 1 {
		t.Fatalf("History() = %+v, %v; want one check with one interval and one vantage, at the finest step", h, err)
	}
	if p := h.Checks[0].Vantages[0].Points[0]; p.Loss != 0.5 || p.Latency < units.Duration(19*time.Millisecond) || p.Latency > units.Duration(21*time.Millisecond) {
		t.Errorf("point = %+v, want a loss of 0.5 and a latency of about 20ms", p)
	}
	if p := h.Checks[0].Timeline[0]; p.Status != policy.Down || p.Down != 1 || !p.At.Equal(end.Add(-history.Resolution)) {
		t.Errorf("timeline entry = %+v, want down throughout, at %v", p, end.Add(-history.Resolution))
	}
	if _, err := n.History(t.Context(), policy.HistoryQuery{Endpoint: "web/none", From: end, To: end.Add(1)}); apierr.KindOf(err) != apierr.NotFound {
		t.Error(err)
	}
	if h, err := n.History(t.Context(), policy.HistoryQuery{Endpoint: "web/a", From: end.Add(-90 * 24 * time.Hour), To: end}); err != nil || h.Step != units.Duration(3*time.Hour) {
		t.Errorf("90 days are returned in steps of %v, %v", h.Step, err)
	}
}

// Other nodes fill the gaps in this node's verdict history, while samples stay separate by vantage.
func TestHistoriesAreJoined(t *testing.T) {
	base := time.Date(2026, 1, 2, 3, 4, 0, 0, time.UTC)
	at := func(i int) time.Time { return base.Add(time.Duration(i) * time.Minute) }
	edge := func(index uint64) policy.VerdictEvent { return policy.VerdictEvent{Index: index, At: at(int(index))} }
	replies := []rpc.Reply[historyReply]{
		{Node: "ns2", Value: historyReply{"c": {Points: []policy.HistoryPoint{{At: at(0), Judged: true, Status: policy.Down, Down: 1}, {At: at(3), Judged: true, Status: policy.Up}}, Edges: []policy.VerdictEvent{edge(2)}}}},
		{Node: "ns1", Value: historyReply{"c": {
			Points: []policy.HistoryPoint{{At: at(0), Judged: true, Status: policy.Up, Probed: true, Loss: 1}, {At: at(1), Judged: true, Status: policy.Up, Probed: true}, {At: at(2), Probed: true}},
			Edges:  []policy.VerdictEvent{edge(3), edge(2)},
		}}},
	}

	c := policy.CheckHistory{Check: "c"}
	mergeHistory(&c, replies)
	var status []policy.Status
	for _, p := range c.Timeline {
		status = append(status, p.Status)
	}

	if !slices.Equal(status, []policy.Status{policy.Down, policy.Up, policy.Up}) || !c.Timeline[2].At.Equal(at(3)) {
		t.Errorf("the time line is %+v", c.Timeline)
	}
	if len(c.Vantages) != 1 || c.Vantages[0].Vantage != "ns1" || len(c.Vantages[0].Points) != 3 {
		t.Errorf("the vantages are %+v", c.Vantages)
	}
	if len(c.Changes) != 2 || c.Changes[0].Index != 3 {
		t.Errorf("the changes are %+v", c.Changes)
	}
}
