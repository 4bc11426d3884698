package health

import (
	"cmp"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// judgeLag updates LagKnown and LaggingSince in the verdict on a check, and reports whether either has changed. Both
// outlast a time without a role, so a restart does not hide a broken replica.
func (b *ballotBox) judgeLag(v *policy.Verdict, check int, now int64) bool {
	known, since := v.LagKnown, v.LaggingSince

	switch st := v.Standing; {
	case st == nil:
		v.LagKnown, v.LaggingSince = false, 0
	case st.Role == "":
	case st.Role != monitor.RoleReplica, st.Hidden: // a hidden replica is marked as lagging, whatever its lag
		v.LaggingSince = 0
	case !st.Lagging:
		v.LagKnown, v.LaggingSince = true, 0
	case v.LagKnown || b.measuresLag(check):
		v.LagKnown, v.LaggingSince = true, cmp.Or(since, now)
	}

	return v.LagKnown != known || v.LaggingSince != since
}

// measuresLag reports whether some voter knows the lag of the replica that a check probes.
func (b *ballotBox) measuresLag(check int) bool {
	for _, i := range b.voters(check) {
		if list := b.reports[i]; check < len(list) && list[check].Standing.Role == monitor.RoleReplica && list[check].Lag >= 0 {
			return true
		}
	}
	return false
}
