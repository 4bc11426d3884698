package leader

import (
	"context"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
)

// showClosedWindow is how long an emptied drain outlasts its TTL window, so that whoever waits for it sees it close.
const showClosedWindow = 5 * time.Second

// EndEmptiedDrains ends the drains whose endpoints were deleted, once their TTL windows have closed. It does not wait
// for a node that is out of reach, which will apply the deletion first.
func (d *Duties) EndEmptiedDrains(ctx context.Context) {
	s := d.State()
	var ids []string
	var queries []policy.WindowQuery
	for id := range s.Controls.Refs {
		if e, ok := s.EmptiedDrains.Get(id); ok {
			ids = append(ids, id)
			queries = append(queries, policy.WindowQuery{Index: e.Index, Endpoints: e.Endpoints, By: []string{"control/" + id}})
		}
	}
	if len(ids) == 0 || d.Windows == nil {
		return
	}

	justClosed := func(n policy.NodeWindow) bool { return time.Since(n.ClosesAt) < showClosedWindow }
	due := map[string]uint64{}
	for i, w := range d.Windows(ctx, queries) {
		if (w.State == policy.WindowDrained || w.ClosedWhereReachable) && !slices.ContainsFunc(w.Nodes, justClosed) {
			due[ids[i]] = queries[i].Index
		}
	}

	if len(due) > 0 {
		d.TryCommit(ctx, change.EndDrains{Drains: due})
	}
}
