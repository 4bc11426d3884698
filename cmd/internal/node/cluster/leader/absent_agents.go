package leader

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// absentAfter is how long an agent must be silent before verdicts stop waiting for its vote.
const absentAfter = health.AbsentAfter

// MarkAbsentAgents marks silent agents as absent, so that other vantages take over their checks, and unmarks those that
// report again. Nodes are never marked: a minority that is cut off could then decide alone. Silence counts from the
// start of the leader's term at the earliest.
func (d *Duties) MarkAbsentAgents(ctx context.Context) {
	s := d.State()
	if s.Feature < feature.Restore {
		return
	}

	ages := map[string]units.Duration{}
	for _, v := range d.Reports.Opinions(s, d.Checks(s)) {
		ages[v.Vantage] = v.Age
	}

	inOffice := units.Duration(time.Since(d.startTime))
	for id, m := range s.Members.All {
		age, reported := ages[id]
		if !reported {
			age = inOffice
		}

		switch {
		case !m.Agent:
			continue
		case m.Absent && reported && age <= health.DefaultFreshFor:
			d.Log.Info("an agent is reporting again; its votes count", "agent", m.Node)
		case !m.Absent && min(age, inOffice) >= absentAfter:
			d.Log.Warn("an agent stopped reporting and is marked absent; other vantages take over its probes", "agent", m.Node, "for", time.Duration(age))
		default:
			continue
		}

		m.Absent = !m.Absent
		d.TryCommit(ctx, change.PutMember{Member: m})
	}
}
