package status

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// membership counts the members that a node can reach. The edges do not count among the nodes.
type membership struct {
	nodes, voters, votersReached int
	lostNodes, lostAgents        []string
	edges, edgesReached          int
}

func membershipOf(c policy.ClusterStatus) (n membership) {
	for _, m := range c.Members {
		if m.Edge {
			n.edges++
			if m.Reachable {
				n.edgesReached++
			}
			continue
		}

		switch {
		case m.Agent && (m.Absent || (!m.Reachable && time.Duration(m.LastHeard) > agentLostAfter)):
			n.lostAgents = append(n.lostAgents, m.Node)
		case !m.Agent && !m.Reachable:
			n.lostNodes = append(n.lostNodes, m.Node)
		}

		if !m.Agent {
			n.nodes++
		}
		if m.Voter {
			n.voters++
		}
		if m.Voter && m.Reachable {
			n.votersReached++
		}
	}

	slices.Sort(n.lostNodes)
	slices.Sort(n.lostAgents)
	return n
}

// agentLostAfter is how long an agent must be silent to count as missing.
const agentLostAfter = 10 * time.Second

// judgesHealth reports whether the cluster can still mark endpoints up and down, and this node hears of it.
func judgesHealth(c policy.ClusterStatus) bool {
	return c.Leader != "" && c.Problem == "" && c.StateAge == 0 && (c.Spare == nil || c.Spare.Vantages >= 0)
}

// reachesLeader reports whether there is a leader, and it has answered this node.
func reachesLeader(c policy.ClusterStatus) bool {
	return slices.ContainsFunc(c.Members, func(m policy.MemberStatus) bool { return m.Node == c.Leader && m.Reachable })
}

// clusterSummary says in one line whether the cluster itself is sound.
func clusterSummary(c policy.ClusterStatus) api.StatusCluster {
	n := membershipOf(c)
	s := api.StatusCluster{Tone: toneUp, Leader: c.Leader, Nodes: n.nodes + n.edges, Reachable: n.nodes - len(n.lostNodes) + n.edgesReached}
	s.Summary = countOf(s.Reachable, s.Nodes, "node") + " reachable, "
	if n.edges > 0 {
		s.Summary = countOf(n.nodes-len(n.lostNodes), n.nodes, "voter") + " and " + countOf(n.edgesReached, n.edges, "edge") + " reachable, "
	}

	switch {
	case c.Leader != "":
		s.Summary += "leader " + c.Leader
	case c.OthersLeader != "":
		s.Summary += "leader " + c.OthersLeader + ", which " + c.Node + " does not follow"
	default:
		s.Summary += "no leader"
	}

	faults := slices.DeleteFunc(slices.Clone(c.Coded), func(a policy.Alarm) bool {
		return a.Severity == policy.SeverityNote || alarm.ReferencesMissing.Is(a)
	})
	if len(faults) > 0 {
		s.Summary += ", " + count(len(faults), "alarm")
	}

	switch {
	case !judgesHealth(c) || len(c.Critical) > 0:
		s.Tone = toneDown
	case len(faults)+len(n.lostAgents) > 0 || s.Reachable < s.Nodes:
		s.Tone = toneDegraded
	}
	return s
}

// clusterProblems returns the lines about the cluster itself.
func clusterProblems(c policy.ClusterStatus, from Sources) []problem {
	if alarm.NodeRemoved.In(c.Coded) {
		return []problem{{rank: rankBlind,
			Kind: "cluster", Tone: toneUnknown, Summary: c.Node + " was removed from the cluster, and no longer serves DNS",
			Next: "Ask another node. Shut this one down, and wipe its data directory", Manual: "/docs/operate/nodes#remove-a-node"}}
	}

	list := memberProblems(c, from)
	for _, a := range c.Coded {
		p := problem{rank: rankWarning,
			Kind: "cluster", Tone: toneDegraded, Summary: a.Text, Next: "To see every alarm", Command: "meridian cluster check", Manual: manualOther}

		switch {
		case alarm.RekeyRunning.Is(a):
			p.Next = "To follow it"
			p.Command = "meridian cluster status -w"
			p.Manual = "/docs/operate/emergencies#shut-out-a-stolen-node"
		case a.Severity == policy.SeverityNote:
			continue
		case alarm.FewNameservers.Is(a):
			p.rank, p.Tone = rankCritical, toneDown
			p.Manual = manualEdges
		case alarm.RegionsSplit.Is(a):
			p.rank, p.Tone = rankCritical, toneDown
			p.Manual = "/docs/recipes/two-data-centres#when-the-link-is-cut"
		case a.Severity == policy.SeverityCritical:
			p.rank, p.Tone = rankCritical, toneDown
		case alarm.EdgesLost.Is(a):
			adviseOnLostEdges(&p, c)
		case alarm.ReferencesMissing.Is(a):
			p.rank = rankAdvice
			p.Kind = "set-up"
			p.Tone = toneUnknown
			p.Summary = "probing.reference is incomplete on " + strings.Join(a.Members, ", ")
			p.Cause = "a node that is cut off could take other regions for dead"
			p.Next = "List two targets outside your regions in node.yaml"
			if c.UnderChart {
				p.Next = "List two targets outside your regions in config.probing.reference in the Helm values"
			}
			p.Command = ""
			p.Manual = manualReference
		}
		list = append(list, p)
	}

	return list
}

// adviseOnLostEdges gives the line about lost edges its next step.
func adviseOnLostEdges(p *problem, c policy.ClusterStatus) {
	p.Next = "To see the edges that have a problem"
	p.Command = "meridian cluster status"
	p.Manual = manualEdges

	var silent []string
	for _, m := range c.Members {
		if m.Edge && m.Silent && m.Stopped == "" {
			silent = append(silent, m.Node)
		}
	}

	if len(silent) > 0 && c.Leader != "" { // without a leader, this node may be the one that is cut off
		slices.Sort(silent)
		p.Next = "Drains wait for a silent edge. Once you have checked that " + verb(len(silent), "it is", "they are") + " off"
		p.Command = "meridian cluster confirm-stopped " + strings.Join(silent, " ")
	}
}

// passphraseAdvice advises copying the cluster's backup passphrase, until somebody has seen or chosen it.
func passphraseAdvice(s *policy.State) []problem {
	if s.Feature < feature.ClusterPassphrase || s.Cluster.PassphraseShown || s.Cluster.Passphrase != nil {
		return nil
	}

	return []problem{{rank: rankAdvice,
		Kind: "set-up", Tone: toneUnknown, Summary: "The backup passphrase has not been shown yet",
		Next: "You need it if all nodes are lost, so keep a copy elsewhere", Command: "meridian cluster show-passphrase",
		Manual: "/docs/operate/backup#keep-the-passphrase"}}
}

// voterAdvice says what would stop with a region that holds half of the voters.
func voterAdvice(c policy.ClusterStatus) []problem {
	var members []policy.Member
	for _, m := range c.Members {
		members = append(members, m.Member)
	}

	risk, ok := health.SiteRiskOf(members)
	if !ok {
		return nil
	}
	if c.UnderChart {
		risk.Next = "Spread the voters so that each region has fewer than half, with replicas and cluster.peers in the Helm values"
	}

	return []problem{{rank: rankAdvice,
		Kind: "set-up", Tone: toneUnknown, Summary: risk.Summary, Cause: risk.Effect, Next: risk.Next,
		Manual: "/docs/operate/nodes#add-a-witness"}}
}

// memberProblems returns the lines about a missing leader, and missing nodes and agents.
func memberProblems(c policy.ClusterStatus, from Sources) (list []problem) {
	add := func(r rank, tone api.EndpointState, summary, cause, next string) {
		list = append(list, problem{rank: r,
			Kind: "cluster", Tone: tone, Summary: summary, Cause: cause, Next: next, Command: "meridian cluster status", Manual: manualCutOff})
	}

	frozen, alone := "it still answers DNS, but takes no changes except meridian drain --break-glass", "it still answers DNS, and fails over by itself"
	if slices.ContainsFunc(c.Members, func(m policy.MemberStatus) bool { return m.ID == c.ID && m.Witness }) {
		frozen, alone = "it is a witness, and takes no changes", "it is a witness, so no client depends on it"
	}

	n := membershipOf(c)
	needed := health.Quorum(n.voters)
	switch {
	case from.Snapshot == nil:
		add(rankBlind, toneUnknown, c.Node+" does not answer DNS yet, and knows nothing of your services", c.Problem, "Ask another node, and read this node's log")
	case c.Withholding && c.Problem != "":
		add(rankBlind, toneUnknown, c.Node+" cannot take changes, so what it knows is out of date",
			"it withholds its DNS answers while other nodes give newer ones; "+c.Problem, "Ask another node, and check this one's log and its disk")
	case c.Withholding && c.Leader != "":
		add(rankBlind, toneUnknown, c.Node+" has not caught up with the leader, so what it knows is out of date",
			"it withholds its DNS answers while other nodes give newer ones", "Ask another node. If this lasts, check this one's link to the leader")
	case c.Withholding:
		add(rankBlind, toneUnknown, c.Node+" receives no changes from the leader, so what it knows is out of date",
			"it withholds its DNS answers while other nodes give newer ones", "Ask another node, and check that the leader can connect to this one's cluster port")
	case c.OthersLeader != "":
		cause, suspect := "it still answers DNS, but misses their changes", "its cluster port"
		if c.Problem != "" {
			cause, suspect = c.Problem, "its disk"
		}
		add(rankBlind, toneUnknown, c.Node+" has no leader, although other nodes follow "+c.OthersLeader+", so what it knows may be out of date",
			cause, "Ask another node, and check this one's log and "+suspect)
	case c.Leader == "" && n.votersReached < needed && len(n.lostNodes) > 0:
		add(rankBlind, toneUnknown, c.Node+" is cut off from the cluster, so what it knows may be out of date",
			fmt.Sprintf("it cannot reach %s; %s", joinNames(n.lostNodes), frozen), "Ask another node, and check the network and the other nodes")
		return list
	case c.Leader == "":
		add(rankBlind, toneUnknown, c.Node+" has no leader, so what it knows may be out of date", frozen, "An election takes seconds. If this lasts, ask another node")
	case c.Problem != "":
		add(rankBlind, toneUnknown, c.Node+" does not follow the cluster, so what it knows may be out of date", c.Problem, "Ask another node, and read this node's log")
	case c.StateAge > 0:
		add(rankBlind, toneUnknown, c.Node+" is behind the cluster, so what it knows may be out of date", alone, "Ask another node")
	case !judgesHealth(c):
		add(rankBlind, toneUnknown, "Too few nodes and agents vote on health, so nothing can fail over", c.Spare.DescribeVerdicts(), "Bring the missing ones back, and check their probing.reference")
	}

	if k := len(n.lostNodes); k > 0 {
		cause := "a node that is down slows lookups, and one that is cut off misses changes"
		lostDNS := slices.ContainsFunc(c.Members, func(m policy.MemberStatus) bool { return m.ServesDNS() && !m.Edge && !m.Reachable })
		if !lostDNS {
			cause = "a witness only votes and probes, so lookups and drains go on"
		}
		if c.Leader != "" && c.Spare != nil {
			cause = c.Spare.DescribeChanges() + "; " + cause
		}
		add(rankMember, toneDegraded, fmt.Sprintf("%s %s cannot be reached from %s", verb(k, "Node", "Nodes"), joinNames(n.lostNodes), c.Node), cause, "Check the machine and the network to its cluster port")

		if name := anyServiceName(from.State); name != "" && lostDNS {
			p := &list[len(list)-1]
			p.Next += ". To see which nodes answer DNS"
			p.Command = "meridian dig " + wording.ShellQuote(name)
		}
	}
	if k := len(n.lostAgents); k > 0 {
		add(rankMember, toneDegraded, fmt.Sprintf("%s %s %s no probe results", verb(k, "Agent", "Agents"), joinNames(n.lostAgents), verb(k, "sends", "send")), "", "Check the machine and its network")
	}
	return list
}

// anyServiceName returns the name of a service that is not a wildcard, or "" if there is none.
func anyServiceName(s *policy.State) string {
	for name := range s.Services.Refs {
		if !strings.HasPrefix(name, "*") {
			return name
		}
	}
	return ""
}
