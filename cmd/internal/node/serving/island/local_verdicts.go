package island

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// localView holds a node's own conclusions about endpoints, for when the replicated verdicts may be out of date.
type localView struct {
	island  *island
	writers writerGuard
	local   snapshot.Local // only the fields that apply copies are set
}

// newLocalView returns a view that overrides verdicts after the node has been behind for grace.
func newLocalView(grace time.Duration) *localView {
	i := newIsland(grace)
	return &localView{island: i, writers: writerGuard{grace: grace, island: i}}
}

// step updates the view, and reports whether it changed.
func (v *localView) step(in *inputs) bool {
	v.island.step(in)
	moved := v.writers.step(in)

	was := v.local
	v.local = v.island.result
	v.local.Writers = v.writers.byPool
	v.local.Overdue = overdueDrains(in, was.Overdue)
	if in.lag.For > v.writers.grace { // it would not learn of an abort
		self, _ := in.state.Members.Get(in.self)
		v.local.Unsilenced = in.state.Silenced(self.Node, in.clock)
		v.local.Overdue = append(v.local.Overdue, in.state.OutageControls()...)
	}

	sameVerdict := func(a, b policy.Verdict) bool { return a.Ramp == b.Ramp && a.Standing == b.Standing }
	return moved || !maps.Equal(was.DownSince, v.local.DownSince) || !maps.Equal(was.Passing, v.local.Passing) ||
		!maps.Equal(was.Reach, v.local.Reach) || was.Unsilenced != v.local.Unsilenced ||
		!maps.EqualFunc(was.Recovered, v.local.Recovered, sameVerdict) || !slices.Equal(was.Overdue, v.local.Overdue)
}

// overdueDrains returns the IDs of the drains whose time has passed while the node was behind. Those in earlier stay
// overdue until the leader has lifted them.
func overdueDrains(in *inputs, earlier []string) (ids []string) {
	for id, c := range in.state.Controls.Refs {
		expired := c.Action == policy.Drain && c.ExpiresAt != 0 && c.ExpiresAt <= in.clock
		if expired && (in.lag.For > 0 || slices.Contains(earlier, id)) {
			ids = append(ids, id)
		}
	}
	return ids
}

// apply copies the view into a node's local inputs.
func (v *localView) apply(l *snapshot.Local) {
	l.Down = v.local.Down
	l.DownSince = v.local.DownSince
	l.Recovered = v.local.Recovered
	l.Passing = v.local.Passing
	l.Reach = v.local.Reach
	l.Writers = v.local.Writers
	l.Overdue = v.local.Overdue
	l.Unsilenced = v.local.Unsilenced
}

// events describes how the view differs from an earlier value of local.
func (v *localView) events(in *inputs, was snapshot.Local) (list []notification.Event) {
	s := in.state
	if !maps.Equal(was.Down, v.local.Down) {
		names := make([]string, 0, len(v.local.Down))
		for _, check := range slices.Sorted(maps.Keys(v.local.Down)) {
			if endpoint, address := policy.SplitCheckID(check); !address.IsValid() {
				names = append(names, find.EndpointOfCheck(check))
			} else if !v.local.Down[endpoint] {
				names = append(names, "address/"+address.String())
			}
		}

		text := "this node follows the cluster's verdicts again"
		switch {
		case len(names) > 0:
			text = fmt.Sprintf("in island mode, this node has removed %s from its answers", strings.Join(names, ", "))
		case in.lag.For > 0:
			text = "this node is still behind, but island mode no longer removes anything from its answers"
		}
		list = append(list, notification.Event{Type: "island", Index: s.Index, Text: text, Data: names})
	}

	for _, id := range v.local.Overdue {
		if c, _ := s.Controls.Get(id); !slices.Contains(was.Overdue, id) {
			text := fmt.Sprintf("the drain of %s (%s) has expired while this node is behind, so it gives way if nothing else works", c.Target, id)
			if c.Action != policy.Drain {
				text = fmt.Sprintf("in island mode, this node has ended the simulated outage of %s (drill %s)", c.Target, c.Drill)
			}
			list = append(list, notification.Event{Type: "island", Index: s.Index, Object: "control/" + id, Text: text})
		}
	}

	pools := slices.AppendSeq(slices.Collect(maps.Keys(was.Writers)), maps.Keys(v.local.Writers))
	slices.Sort(pools)
	for _, pool := range slices.Compact(pools) {
		if text := describeWriters(s, pool, v.local.Writers[pool]); text != describeWriters(s, pool, was.Writers[pool]) {
			list = append(list, notification.Event{Type: "island", Index: s.Index, Object: "pool/" + pool, Text: text})
		}
	}
	return list
}
