package leader

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// DecideVerdicts counts the vantages' opinions, proposes the verdict changes, and reports whether there were any. The
// leader's own loss of connectivity shows in its report like that of any other vantage, so the result does not depend
// on which node leads.
func (d *Duties) DecideVerdicts(ctx context.Context) bool {
	s := d.State()
	list := d.Checks(s)
	if d.ReplaceFailing != nil && d.ReplaceFailing(ctx, d.Term, list, d.Reports.Opinions(s, list)) {
		s = d.State()
		list = d.Checks(s)
	}

	rule := list.Rule(true)
	rule.Began = d.startClock
	rule.MaxEdges = health.MaxEntryVerdicts
	rule.Chases = d.chases.Load()
	if found := d.recovered.Load(); found != nil {
		rule.RecoveredUnderLoad = *found
	}

	reports := d.Reports.Opinions(s, list)
	edges := health.Step(s, list.Checks, reports, rule, d.Clock())
	if d.Adoptable != nil {
		edges = withAdopted(edges, d.Adoptable(s, d.Clock()))
	}

	r := round{state: s, list: list, reports: reports, now: d.Clock(), led: time.Since(d.startTime), edges: limitToOneEntry(edges)}
	r.promotions = d.duePromotions(s, r.edges)
	r.dropStaleRoles()

	switch {
	case len(r.promotions) > 0:
		d.TryCommit(ctx, change.AdoptPromotions{Promotions: r.promotions, Edges: r.edges})
	case len(r.edges) > 0:
		d.TryCommit(ctx, change.RecordVerdicts{Edges: r.edges})
	}
	return d.detectOutage(ctx, s, list) || len(r.edges)+len(r.promotions) > 0
}

// maxEntryPromotions limits the promotions in one log entry.
const maxEntryPromotions = 100

// duePromotions returns the promotions to adopt together with some edges. It leaves out a server whose verdict still says
// that it is a replica, because the promotion would seem to have failed. The nodes follow it by themselves meanwhile.
func (d *Duties) duePromotions(s *policy.State, edges []policy.VerdictChange) (list []policy.Promotion) {
	if d.Promotions != nil {
		list = d.Promotions(s)
	}
	if len(list) == 0 {
		return nil
	}

	next := withVerdicts(s, edges)
	list = slices.DeleteFunc(list, func(p policy.Promotion) bool {
		pool, server, err := find.Endpoint(s, policy.EndpointID(p.Pool, p.Endpoint))
		if err != nil {
			return true
		}

		standing := next.ReplicationStatusOf(pool, server)
		return standing != nil && standing.Role == monitor.RoleReplica
	})
	return list[:min(len(list), maxEntryPromotions)]
}

// detectOutage counts the votes in a simulated outage, proposes the endpoints that they newly find down, and reports
// whether there were any.
func (d *Duties) detectOutage(ctx context.Context, s *policy.State, list *vantage.CheckList) bool {
	o := d.Reports.Outage(s, list)
	if o == nil {
		return false
	}

	found := o.Detect(s, d.Reports.SimulatedOpinions(s, o), d.Clock())
	if len(found) == 0 {
		return false
	}

	d.TryCommit(ctx, change.DetectOutage{ID: o.Drill, Endpoints: found[:min(len(found), health.MaxEntryVerdicts)]})
	return true
}

// withAdopted adds adopted failures to the edges, except where the votes have the same result. It modifies both.
func withAdopted(edges []policy.VerdictChange, adopted map[string]policy.VerdictChange) []policy.VerdictChange {
	for i, e := range edges {
		if failure, ok := adopted[e.Check]; ok && e.Status != policy.Down {
			edges[i] = failure
		}
		delete(adopted, e.Check)
	}

	for _, check := range slices.Sorted(maps.Keys(adopted)) {
		edges = append(edges, adopted[check])
	}
	return edges
}

// findRecovered notes the unreliable endpoints that have stopped failing with all their clients, and the chases. It
// evaluates services, so DecideVerdicts only reads its latest result.
func (d *Duties) findRecovered(context.Context) {
	if d.Published == nil {
		return
	}

	if snap := d.Published(); snap != nil && snap.Position != d.recoveredAt {
		d.recoveredAt = snap.Position
		d.chases.Store(new(snap.Chases()))
		d.recovered.Store(new(snap.RecoveredUnderLoad()))
	}
}

// limitToOneEntry returns as many verdict changes as fit in one log entry, failures first.
func limitToOneEntry(edges []policy.VerdictChange) []policy.VerdictChange {
	size := 0
	for i := range edges {
		size += encodedSize(&edges[i])
	}

	if len(edges) <= health.MaxEntryVerdicts && size <= health.MaxEntryBytes {
		return edges
	}

	slices.SortStableFunc(edges, func(a, b policy.VerdictChange) int { return cmp.Compare(b.Status, a.Status) })
	size = 0
	for i := range edges {
		size += encodedSize(&edges[i])
		if i > 0 && (i == health.MaxEntryVerdicts || size > health.MaxEntryBytes) {
			return edges[:i]
		}
	}
	return edges
}

// encodedSize estimates the encoded size of a verdict change in bytes.
func encodedSize(e *policy.VerdictChange) int {
	n := health.VerdictBytes + len(e.Check)
	for i := range e.Ballots {
		b := &e.Ballots[i]
		n += health.BallotBytes + len(b.Vantage) + len(b.Error)
	}
	if e.Failures != nil {
		n += 200
	}
	if e.Relapse != nil {
		n += 200
	}
	for _, r := range e.Rivals {
		n += 3 + len(r)
	}
	return n
}
