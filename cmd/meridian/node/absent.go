package node

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/health"
)

// absentAfter is how long an agent is silent until no verdict waits for its vote any more.
const absentAfter = health.AbsentAfter

// attend records which agents have fallen silent, so that others take over their
// checks, and which are heard again. Nodes are never left out of the count: those that are cut
// off would decide alone. Who leads has heard nobody before, so it waits as long from its beginning.
func (d *duties) attend(ctx context.Context) {
	s := d.state()
	if s.Feature < policy.FeatureRestore {
		return
	}
	ages := map[string]policy.Duration{}
	for _, v := range d.hearing.all(s, d.checks.of(s)) {
		ages[v.Vantage] = v.Age
	}
	reign := policy.Duration(time.Since(d.since))
	for id, m := range s.Members.All {
		age, heard := ages[id]
		if !heard {
			age = reign
		}
		switch {
		case !m.Agent:
			continue
		case m.Absent && heard && age <= health.DefaultFreshFor:
			d.log.Info("an agent is reporting again; its votes count", "agent", m.Node)
		case !m.Absent && min(age, reign) >= absentAfter:
			d.log.Warn("an agent stopped reporting and is marked absent; other vantages take over its probes", "agent", m.Node, "for", time.Duration(age))
		default:
			continue
		}
		m.Absent = !m.Absent
		d.do(ctx, change.PutMember{Member: m})
	}
}
