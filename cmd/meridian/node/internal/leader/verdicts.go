package leader

import (
	"cmp"
	"context"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/health"
)

// DecideVerdicts counts the vantages' opinions, proposes the verdict changes, and reports whether there were any. The
// leader's own loss of connectivity shows in its report like that of any other vantage, so the result does not depend
// on which node leads.
func (d *Duties) DecideVerdicts(ctx context.Context) bool {
	s := d.State()
	list := d.Checks(s)
	rule := list.Rule(true)
	rule.Began = d.startClock

	edges := health.Step(s, list.Checks, d.Reports.Opinions(s, list), rule, d.Clock())
	if len(edges) == 0 {
		return false
	}

	d.TryCommit(ctx, change.RecordVerdicts{Edges: limitToOneEntry(edges)})
	return true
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
	for _, r := range e.Rivals {
		n += 3 + len(r)
	}
	return n
}
