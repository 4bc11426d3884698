package alarms

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// MemberLostAfter is how long a member must be silent before it is reported as lost.
const MemberLostAfter = 10 * time.Second

// ForCluster derives the cluster's problems from its status: missing members, failure tolerance, the members' own
// problems, clocks, certificates and versions. It leaves edges to [AddNameserverAlarms].
// othersLeader is as for [AddMissingMembers].
func ForCluster(c policy.ClusterStatus, othersLeader string, now time.Time) (a policy.Alarms) {
	AddMissingMembers(c, othersLeader, &a)
	addPresentMembers(c, &a, now)
	return a
}

// ForPresentMembers is like ForCluster, but leaves out missing members and failure tolerance.
func ForPresentMembers(c policy.ClusterStatus, now time.Time) (a policy.Alarms) {
	addPresentMembers(c, &a, now)
	return a
}

// addPresentMembers reports the members' own problems, clocks, certificates and versions.
func addPresentMembers(c policy.ClusterStatus, a *policy.Alarms, now time.Time) {
	vantages := slices.DeleteFunc(slices.Clone(c.Members), func(m policy.MemberStatus) bool { return m.Edge })
	addMemberProblems(vantages, a)
	for _, m := range vantages {
		addClockAndCertificate(m, c.Node, a, now)
	}

	if c.Authority != nil && c.Authority.Soon {
		alarm.AuthorityExpiring.Raise(a, "the cluster's certificate authority expires on %s; all cluster certificates expire with it; replace it with meridian cluster rekey", expiryDate(c.Authority))
	}

	witnessLeads := func(m policy.MemberStatus) bool { return m.Witness && m.Reachable && m.Node == c.Leader }
	mayAnswer := func(m policy.MemberStatus) bool { return m.ServesDNS() && m.Reachable }
	if slices.ContainsFunc(c.Members, witnessLeads) && !slices.ContainsFunc(c.Members, mayAnswer) {
		alarm.NoNameserver.Raise(a, "only witnesses can be reached, and they serve no DNS; start a nameserver, or join a node without --witness")
	}

	addMixedVersions(c, a)
}

// addClockAndCertificate reports a member's clock if it differs from that of the node self, and its certificate if it
// expires soon.
func addClockAndCertificate(m policy.MemberStatus, self string, a *policy.Alarms, now time.Time) {
	if m.Clock != nil && m.Clock.Off {
		d := time.Duration(m.Clock.Difference)
		direction := "ahead of"
		if d < 0 {
			direction = "behind"
		}
		alarm.ClockSkew.Raise(a, "the clock of %s is %s %s that of %s (±%s): check NTP on both. Events may appear out of order, and a node that is off by over an hour cannot renew certificates",
			m.Node, units.Duration(d.Abs()).Brief(), direction, self, m.Clock.Uncertainty.Brief())
	}

	switch {
	case m.Certificate == nil || !m.Certificate.Soon:
	case m.Certificate.Expires.Before(now):
		alarm.MemberCertificate.Raise(a, "the certificate of %s expired on %s, so other nodes reject it; check its log for the renewal error", m.Node, expiryDate(m.Certificate))
	default:
		alarm.MemberCertificate.Mild().Raise(a, "the certificate of %s expires on %s and was not renewed automatically four months ahead; check its log for the error", m.Node, expiryDate(m.Certificate))
	}
}

// AddMissingMembers reports unreachable voters and silent or absent agents, and the effect on failure tolerance.
// othersLeader is the label of the leader that other nodes follow, or "".
func AddMissingMembers(c policy.ClusterStatus, othersLeader string, a *policy.Alarms) {
	var silent, absent []string
	voters := 0
	reached := 0
	gone := false

	for _, m := range c.Members {
		if m.Voter {
			voters++
			if m.Reachable {
				reached++
			}
		}

		switch {
		case m.Absent:
			absent = append(absent, m.Node)
		case m.Agent && time.Duration(m.LastHeard) > MemberLostAfter:
			silent = append(silent, m.Node)
		case !m.Agent && !m.Edge && !m.Reachable:
			gone = true
			alarm.NodeUnreachable.Raise(a, "node %s cannot be reached from %s", m.Node, c.Node)
		}
	}

	var tolerance policy.FailureTolerance
	if c.Spare != nil {
		tolerance = *c.Spare
	}

	switch {
	case c.Leader == "" && othersLeader != "" && c.Withholding && c.Problem != "":
		alarm.NoLeader.Raise(a, "%s has no leader, although other nodes follow %s: it cannot take their changes, and leaves DNS queries to them; check its log and its disk, and meanwhile use another node", c.Node, othersLeader)
	case c.Leader == "" && othersLeader != "" && c.Withholding:
		alarm.NoLeader.Raise(a, "%s has no leader, although other nodes follow %s: it misses their changes, and leaves DNS queries to them; check that %[2]s can connect to its cluster port, and meanwhile use another node", c.Node, othersLeader)
	case c.Leader == "" && slices.ContainsFunc(c.Members, func(m policy.MemberStatus) bool { return m.ID == c.ID && m.Witness }):
		alarm.NoLeader.Raise(a, "the witness %s has no leader, and reaches %d of %d voting nodes; it serves no DNS, so ask a nameserver what clients get, or run meridian dig NAME", c.Node, reached, voters)
	case c.Leader == "" && othersLeader != "":
		alarm.NoLeader.Raise(a, "%s has no leader, although other nodes follow %s: it still serves DNS, but misses their changes; check its other alarms and its link to %[2]s, and meanwhile use another node", c.Node, othersLeader)
	case c.Leader == "":
		alarm.NoLeader.Raise(a, "the cluster has no leader: DNS is still served, but changes are blocked and the cluster cannot mark servers up or down; %d of %d voting nodes can be reached from %s, and %d are needed", reached, voters, c.Node, voters/2+1)
	case tolerance.Vantages < 0:
		alarm.TooFewVantages.Raise(a, "too few nodes and agents vote on health, so servers cannot be marked up or down and failover cannot happen: %s", tolerance.DescribeVerdicts())
	case tolerance.Vantages == 0 && (gone || len(silent) > 0):
		alarm.NoSpareVantage.Raise(a, "%s", tolerance.DescribeVerdicts())
	}

	if c.Leader != "" && reached < voters && tolerance.Voters <= 0 {
		alarm.NoSpareVoter.Raise(a, "%s", tolerance.DescribeChanges())
	}
	if len(silent) > 0 {
		alarm.AgentSilent.Raise(a, "%s silent (sending no probe results); if that lasts for a minute, other nodes and agents will take over the probing", describeAgents(silent))
	}
	if len(absent) > 0 {
		alarm.AgentAbsent.Raise(a, "%s absent (no probe results for over a minute): other nodes and agents have taken over the probing. Two regions must now agree before a server is marked down. If an agent is gone for good, run meridian cluster remove %s", describeAgents(absent), absent[0])
	}
}

// describeAgents returns the start of a sentence about agents, such as "agents a, b are".
func describeAgents(labels []string) string {
	if len(labels) == 1 {
		return "agent " + labels[0] + " is"
	}
	return "agents " + message.List(labels, maxLabels) + " are"
}

// maxLabels is how many members an alarm names.
const maxLabels = 10

// addMemberProblems adds the problems that members report about themselves, merging identical ones.
func addMemberProblems(members []policy.MemberStatus, a *policy.Alarms) {
	var merged []*policy.Alarm
	byText := map[string]*policy.Alarm{}
	for _, m := range members {
		for _, own := range m.Coded {
			first := byText[own.Text]
			if first == nil {
				first = &own
				first.Members = nil
				byText[own.Text] = first
				merged = append(merged, first)
			}

			first.Members = append(first.Members, m.Node)
			if own.Severity == policy.SeverityCritical {
				first.Severity = own.Severity
			}
		}
	}

	for _, shared := range merged {
		slices.Sort(shared.Members)
		shared.Text = strings.Join(shared.Members, ", ") + ": " + shared.Text
		a.Raise(*shared)
	}
}

// addMixedVersions warns if members run different versions or support different feature levels.
func addMixedVersions(c policy.ClusterStatus, a *policy.Alarms) {
	versions := map[string][]string{}
	levels := map[int]bool{}
	for _, m := range c.Members {
		if m.Version != "" {
			versions[m.Version] = append(versions[m.Version], m.Node)
		}
		if !m.Agent && !(m.Edge && m.Stopped != "") {
			levels[m.Feature] = true
		}
	}

	const later = "; new features become available once every node is upgraded"
	switch {
	case len(versions) > 1:
		var parts []string
		for _, v := range slices.Sorted(maps.Keys(versions)) {
			parts = append(parts, v+" on "+message.List(versions[v], maxLabels))
		}
		text := "versions are mixed: " + strings.Join(parts, "; ")
		if len(levels) > 1 {
			text += later
		}
		alarm.MixedVersions.Raise(a, "%s", text)
	case len(levels) > 1:
		alarm.MixedVersions.Raise(a, "nodes support different sets of Meridian features (feature levels %s, where higher is newer)%s", strings.Trim(fmt.Sprint(slices.Sorted(maps.Keys(levels))), "[]"), later)
	}
}

// expiryDate formats the day on which a certificate expires.
func expiryDate(c *policy.NodeCertificate) string { return c.Expires.UTC().Format(time.DateOnly) }

// AddUnresolvedHostnames warns of endpoint hostnames that cannot be resolved.
func AddUnresolvedHostnames(s *policy.State, a *policy.Alarms) {
	const most = 10
	more := 0
	for _, name := range s.ExternalNames() {
		r, _ := s.Resolutions.Get(name.Key())
		if r.Failing == 0 {
			continue
		}

		more++
		if more <= most {
			alarm.HostnameUnresolved.Raise(a, "%s", r.Problem())
		}
	}

	if more > most {
		alarm.HostnameUnresolved.Raise(a, "%d more server hostnames cannot be resolved; see meridian get health", more-most)
	}
}
