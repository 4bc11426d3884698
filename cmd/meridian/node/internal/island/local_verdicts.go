package island

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/find"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/notification"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// localView holds a node's own conclusions about endpoints, for when the replicated verdicts may be out of date.
type localView struct {
	island  island
	writers writerGuard
	local   snapshot.Local // only Down, Passing and Writers are set
}

// newLocalView returns a view that overrides verdicts after the node has had no leader for grace.
func newLocalView(grace time.Duration) *localView {
	return &localView{island: island{grace: grace}, writers: writerGuard{grace: grace}}
}

// step updates the view of the node with the given member ID, and reports whether it changed.
func (v *localView) step(s *policy.State, list *vantage.CheckList, self string, opinions []health.VantageReport, leaderless time.Duration, abstaining bool, now time.Time) bool {
	v.island.self, v.writers.self = self, self
	down, removed := v.island.step(s, list, opinions, leaderless, abstaining, now)
	moved := v.writers.step(s, list, opinions, leaderless, now)
	if !removed && !moved && maps.Equal(v.island.fallbacks, v.local.Passing) {
		return false
	}
	v.local = snapshot.Local{Down: down, Passing: v.island.fallbacks, Writers: v.writers.byPool}
	return true
}

// apply copies the view into a node's local inputs.
func (v *localView) apply(l *snapshot.Local) {
	l.Down = v.local.Down
	l.Passing = v.local.Passing
	l.Writers = v.local.Writers
}

// events describes how the view differs from an earlier value of local.
func (v *localView) events(s *policy.State, was snapshot.Local) (list []notification.Event) {
	if !maps.Equal(was.Down, v.local.Down) {
		names := make([]string, 0, len(v.local.Down))
		for _, check := range slices.Sorted(maps.Keys(v.local.Down)) {
			names = append(names, find.EndpointOfCheck(check))
		}
		text := "this node follows the cluster's verdicts again"
		if len(names) > 0 {
			text = fmt.Sprintf("no leader: in island mode, this node has removed %s from its answers", strings.Join(names, ", "))
		}
		list = append(list, notification.Event{Type: "island", Index: s.Index, Text: text, Data: names})
	}

	pools := slices.AppendSeq(slices.Collect(maps.Keys(was.Writers)), maps.Keys(v.local.Writers))
	slices.Sort(pools)
	for _, pool := range slices.Compact(pools) {
		if w := v.local.Writers[pool]; w != was.Writers[pool] {
			list = append(list, notification.Event{Type: "island", Index: s.Index, Object: "pool/" + pool, Text: describeWriters(s, pool, w)})
		}
	}
	return list
}
