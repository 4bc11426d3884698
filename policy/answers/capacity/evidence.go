package capacity

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// The origins of a target's load.
const (
	fromReport    = "report"    // a report for the target itself
	fromPools     = "pools"     // the sum of its pools' reports
	fromEndpoints = "endpoints" // the sum of its endpoints' reports
	fromRegion    = "region"    // its part of its region's report
	fromServices  = "services"  // an estimate from its services' reports
)

// reportSpread is how far apart two reports may be and still describe one moment.
const reportSpread = int64(15 * time.Second)

// A departure describes how a site without flow lost its clients. Times are on the state's clock.
type departure struct {
	failed bool         // it is down, and not only drained
	began  int64        // when it left the answers
	ttl    int64        // the longest of its services
	heirs  map[int]bool // the sites that its clients get now
}

// strict reports whether forecasts demand that load is conserved. Safety rules read them, so the answer must be the same
// on every node.
func (m *Model) strict() bool { return m.before.state.Feature >= feature.Evidence }

// noteDepartures records where the clients of a unit went that its sites without flow used to get.
func (m *Model) noteDepartures(u *unit) {
	var ttl int64
	for _, target := range u.services {
		spec := &m.before.state.Services.Ref(strings.TrimPrefix(target, "service/")).Spec
		ttl = max(ttl, int64(spec.TTLRange(m.before.state.Feature).Max)*int64(time.Second))
	}

	for class, shares := range u.former {
		for _, from := range shares {
			if from.site == nowhere || m.sites[from.site].flow > 0 {
				continue
			}

			s := &m.sites[from.site]
			if s.departure == nil {
				s.departure = m.departureOf(s)
			}

			s.departure.ttl = max(s.departure.ttl, ttl)
			for _, to := range u.now[class] {
				if to.site != nowhere && to.share > shareOf(shares, to.site) {
					s.departure.heirs[to.site] = true
				}
			}
		}
	}
}

// departureOf returns when and why a site left the answers.
func (m *Model) departureOf(s *site) *departure {
	d := &departure{heirs: map[int]bool{}}
	for _, member := range m.before.pool(poolKey{pool: s.pool}).Members {
		if member.Region != s.region {
			continue
		}

		down := member.Status == policy.Down
		d.failed = d.failed || down
		if c := m.before.state.Controls.Ref(member.Drained); c != nil {
			d.began = max(d.began, drainedAt(c))
		} else if c := m.before.state.Controls.Ref(member.Shared); c != nil && member.Share == 0 {
			d.began = max(d.began, drainedAt(c))
		} else if down && member.Fell != 0 {
			d.began = max(d.began, member.Fell)
		} else if down { // it went down with its failure domain
			d.began = max(d.began, m.lastFall[s.region])
		}
	}

	return d
}

// drainedAt returns when a control had its full effect, if its ramp was never paused.
func drainedAt(c *policy.Control) int64 {
	if c.Ramp == nil {
		return c.Since()
	}
	return c.Since() + int64(len(c.Ramp.Steps)-1)*int64(c.Ramp.Every)
}

// currentLoads is like siteLoads for the loads in the state, whose times it knows. It adds where each load came from,
// and marks the sites whose clients may be in no report.
func (m *Model) currentLoads(loads Loads) siteLoads {
	list := m.siteLoads(loads)
	reportedAt := func(target string) (int64, bool) {
		_, used := loads[target]
		l, _ := m.before.state.Loads.Get(target)
		return l.At, used
	}

	services := int64(math.MaxInt64)
	for target := range loads {
		if policy.TargetKind(target) == policy.TargetService {
			at, _ := reportedAt(target)
			services = min(services, at)
		}
	}

	for i := range list {
		s, l := &m.sites[i], &list[i]
		note := func(origin, target string) {
			if at, ok := reportedAt(target); ok && l.origin == "" {
				l.origin, l.at = origin, at
			} else if ok {
				l.at = min(l.at, at)
			}
		}

		note(fromPools, "pool/"+s.pool)
		if l.origin == "" {
			for _, id := range s.endpoints {
				note(fromEndpoints, id)
			}
		}

		note(fromRegion, "region/"+s.region)
		if l.origin == "" && l.known && services != math.MaxInt64 {
			l.origin, l.at = fromServices, services
		}
	}

	for i := range list {
		if d := m.sites[i].departure; d != nil {
			list[i].unsettled = d.unsettled(&list[i], list)
		}
	}
	return list
}

// unsettled reports whether some of a departed site's clients may be in no report. That is so until the sites that get
// them have reported after its TTL window, unless its own report still shows those who have not moved. The report of a
// site that failed shows nothing, because it falls while the clients are still being turned away.
func (d *departure) unsettled(own *siteLoad, all siteLoads) bool {
	if own.origin == fromServices { // such estimates follow the answers at once
		return false
	}

	for i := range d.heirs {
		heir := &all[i]
		if heir.origin == "" || heir.origin == fromServices || heir.at >= d.began+d.ttl {
			continue
		}
		if d.failed || !own.known || (own.at > d.began && own.at-heir.at > reportSpread) {
			return true
		}
	}
	return false
}

// addOrigin notes where the load of a region or pool came from, and the time of the oldest report in it.
func (m *Model) addOrigin(t *TargetLoad, l *limit, loads siteLoads) {
	var oldest *siteLoad
	for _, i := range l.sites {
		if one := &loads[i]; one.origin != "" && (oldest == nil || one.at < oldest.at) {
			oldest = one
		}
	}

	if oldest == nil || t.Now == nil {
		return
	}

	t.Origin, t.ReportedAt = oldest.origin, time.Unix(0, oldest.at).UTC()
	if own, ok := m.before.state.Loads.Get(l.target); ok && own.ExpiresAt() > m.before.state.Clock {
		t.Origin, t.ReportedAt = fromReport, time.Unix(0, own.At).UTC()
	}
}

// isFlaky reports whether a member that is marked down still passes some probes, and so may have clients.
func (m *Model) isFlaky(member *steer.Member) bool {
	return m.before.state.Feature >= feature.ServerRates && member.Failures.Measured && member.Forced == ""
}

// outOfService returns Down or Drained if no endpoint of a region or pool can serve after the change, Unreliable
// if clients avoid all those that can, and "" otherwise.
func (m *Model) outOfService(l *limit) (result string) {
	for _, i := range l.sites {
		p := m.after.pool(poolKey{pool: m.sites[i].pool})
		if p == nil {
			continue
		}

		for _, member := range p.Members {
			switch {
			case member.Region != m.sites[i].region:
			case member.Drained != "" || member.Share == 0:
				if result == "" {
					result = Drained
				}
			case member.Status == policy.Down && m.isFlaky(&member):
				result = Unreliable
			case member.Status == policy.Down:
				if result != Unreliable {
					result = Down
				}
			case member.Failures.Avoided && member.Failures.Regained == 0:
				result = Unreliable
			default:
				return ""
			}
		}
	}

	return result
}

// doubts describes the load that transfers move and that no report accounts for.
func (m *Model) doubts(transfers []transfer, loads siteLoads) []string {
	unsettled, relayed := map[int]bool{}, map[string]bool{}
	for _, t := range transfers {
		if t.pending && loads[t.from].unsettled {
			unsettled[t.from] = true
		}
		if t.vague != "" {
			relayed[t.vague] = true
		}
	}

	var list []string
	for i := range unsettled {
		list = append(list, "the clients of "+m.sites[i].reporter()+" may be in no load report until the others have reported after its TTL window")
	}
	for pool := range relayed {
		list = append(list, "clients follow a CNAME in pool/"+pool+" to a service that divides them among several pools")
	}

	slices.Sort(list)
	list = slices.Compact(list)
	return list[:min(len(list), maxDescribed)]
}
