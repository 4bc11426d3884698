package health

import (
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// provisionalFor is how long, beyond the monitor's timeout, a new address is served without any verdict. It ends only
// the wait for probes that are never sent.
const provisionalFor = units.Duration(10 * time.Second)

// endsProvisional reports whether a provisional verdict has lost its credit: most vantages have seen the first probes
// of its check fail, or there has been no verdict for too long.
func (b *ballotBox) endsProvisional(check int, v policy.Verdict, now int64) bool {
	voters, failing := b.voters(check), 0
	for _, i := range voters {
		if list := b.reports[i]; check < len(list) && (list[check].Status == policy.Down || list[check].Against > 0) {
			failing++
		}
	}
	return failing >= Quorum(len(voters)) || elapsed(v.Since, now) > b.checks[check].Monitor.Timeout+provisionalFor
}

// nameHosts sets the Host of the edges whose stored verdicts await a new one.
func nameHosts(s *policy.State, checks []policy.Check, edges []policy.VerdictChange) {
	for i := range edges {
		if v := s.Verdicts.Ref(edges[i].Check); v == nil || v.NewHost == "" {
			continue
		}
		if at, ok := slices.BinarySearchFunc(checks, edges[i].Check, func(c policy.Check, id string) int { return strings.Compare(c.ID, id) }); ok {
			edges[i].Host = checks[at].Host
		}
	}
}

// withoutHistory returns the verdict from which the first one on a new host starts. The flap penalty and the lag
// were the old host's, but a wait for an operator stays. Any other verdict is returned unchanged.
func withoutHistory(v policy.Verdict) policy.Verdict {
	if v.NewHost == "" {
		return v
	}

	v.NewHost, v.Provisional = "", false
	v.Penalty, v.PenaltyAt = 0, 0
	v.LagKnown, v.LaggingSince = false, 0
	return v
}
