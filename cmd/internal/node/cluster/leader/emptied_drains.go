package leader

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// showClosedWindow is how long an emptied drain outlasts its TTL window, so that whoever waits for it sees it close.
const showClosedWindow = 5 * time.Second

// EndEmptiedDrains ends the drains whose endpoints were deleted, once their TTL windows have closed. It does not wait
// for a node that is out of reach, or for a secondary that lags, because those will get the deletion first. One that
// is bound to a machine also outlasts an ordinary reboot.
func (d *Duties) EndEmptiedDrains(ctx context.Context) {
	s := d.State()
	var ids []string
	var queries []policy.WindowQuery
	for id, c := range s.Controls.Refs {
		if e, ok := s.EmptiedDrains.Get(id); ok && (c.Binding == nil || s.MachineIsLongGone(c, d.Clock())) {
			ids = append(ids, id)
			queries = append(queries, policy.WindowQuery{Index: e.Index, Endpoints: e.Endpoints, By: []string{"control/" + id}})
		}
	}
	if len(ids) == 0 || d.Windows == nil {
		return
	}

	due := map[string]uint64{}
	for i, w := range d.Windows(ctx, queries) {
		if hasBeenShownClosed(w) {
			due[ids[i]] = queries[i].Index
		}
	}

	if len(due) > 0 {
		d.TryCommit(ctx, change.EndDrains{Drains: due})
	}
}

// hasBeenShownClosed reports whether the known parts of a window have been closed for showClosedWindow.
func hasBeenShownClosed(w policy.Window) bool {
	closes := w.Secondaries.ClosesAt
	for i := range w.Nodes {
		n := &w.Nodes[i]
		if len(n.StillServed) > 0 {
			return false
		}
		closes = timing.Later(closes, n.ClosesAt)
	}

	return w.State != policy.WindowPublishing && !closes.IsZero() && time.Since(closes) >= showClosedWindow
}
