package alarms

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// Some edges are always down, so the table of alarms lowers most of their problems, and each kind is one alarm that names
// the edges. What is critical is that too few nameservers are left.

// AddNameserverAlarms adds to c the alarms about its edges, and those in dns, which are about the nodes' DNS addresses.
// withholding has the labels of the nodes that give no answers on purpose.
func AddNameserverAlarms(c *policy.ClusterStatus, dns []policy.Alarm, withholding []string, now time.Time) {
	edges := map[string]*policy.Alarms{} // by label
	for _, m := range c.Members {
		if m.Edge {
			edges[m.Node] = &policy.Alarms{Coded: slices.Clone(m.Coded)}
			addClockAndCertificate(m, c.Node, edges[m.Node], now)
		}
	}

	silent := map[string]bool{}
	for _, a := range dns {
		node := a.Members[0]
		silent[node] = a.Severity == policy.SeverityCritical
		switch {
		case edges[node] == nil:
			c.Raise(a)
		case !silent[node]:
			edges[node].Raise(a)
		}
	}

	if len(edges) == 0 {
		return
	}

	addLostEdges(c, silent, len(edges))
	addEdgeProblems(c, edges)
	if c.Leader != "" { // otherwise this node may be the one that is cut off
		addFewNameservers(c, func(node string) bool { return silent[node] || slices.Contains(withholding, node) })
	}
}

// addLostEdges warns of the edges that cannot be reached, or whose DNS is silent.
func addLostEdges(c *policy.ClusterStatus, silentDNS map[string]bool, edges int) {
	var silent, unconfirmed, heard, mute []string
	for _, m := range c.Members {
		switch {
		case !m.Edge:
		case m.Reachable && silentDNS[m.Node]:
			mute = append(mute, m.Node)
		case m.Reachable:
		case m.Stopped != "":
			silent = append(silent, m.Node)
		case m.Silent:
			silent = append(silent, m.Node)
			unconfirmed = append(unconfirmed, m.Node)
		default:
			heard = append(heard, m.Node)
		}
	}

	lost := slices.Concat(silent, heard, mute)
	if len(lost) == 0 {
		return
	}

	text := fmt.Sprintf("lost %d of %d edges", len(lost), edges)
	add := func(format string, labels []string) {
		if len(labels) > 0 {
			text += fmt.Sprintf(format, message.List(slices.Sorted(slices.Values(labels)), maxLabels))
		}
	}

	add("; %s cannot be reached", silent)
	add("; %s can be heard but not called, so check the link and the firewall of the cluster port", heard)
	add("; DNS queries to %s get no answer", mute)
	if len(unconfirmed) > 0 && c.Leader != "" {
		text += ". Drains wait for an unreachable edge until you run meridian cluster confirm-stopped"
	}

	slices.Sort(lost)
	c.Raise(alarm.EdgesLost.New(text, lost...))
}

// addEdgeProblems adds one alarm for each code among the edges' own, with the text of the first edge that has it. The
// forms of a code that receivers hear of are kept apart from those that they do not.
func addEdgeProblems(c *policy.ClusterStatus, edges map[string]*policy.Alarms) {
	type form struct {
		code     string
		notifies bool
	}

	var merged []*policy.Alarm
	byForm := map[form]*policy.Alarm{}
	for _, node := range slices.Sorted(maps.Keys(edges)) {
		for _, own := range edges[node].Coded {
			own = alarm.OfEdge(own, node)
			key := form{own.Code, alarm.Notifies(own)}
			first := byForm[key]
			if first == nil {
				byForm[key] = &own
				merged = append(merged, &own)
				continue
			}

			if first.Severity == policy.SeverityNote {
				first.Severity = own.Severity
			}
			if !slices.Contains(first.Members, node) {
				first.Members = append(first.Members, node)
			}
		}
	}

	slices.SortStableFunc(merged, func(a, b *policy.Alarm) int { return strings.Compare(a.Code, b.Code) })
	for _, shared := range merged {
		shared.Text = "edge " + shared.Members[0] + ": " + shared.Text
		if others := shared.Members[1:]; len(others) > 0 {
			shared.Text += ". The same goes for " + message.List(others, maxLabels)
		}
		c.Raise(*shared)
	}
}

// addFewNameservers raises an alarm if the loss of edges leaves fewer than half of the nameservers, or fewer than two.
// mute reports whether a running node is known to give no answers.
func addFewNameservers(c *policy.ClusterStatus, mute func(node string) bool) {
	all, left, edgeLost := 0, 0, false
	for _, m := range c.Members {
		if !m.ServesDNS() {
			continue
		}

		all++
		if isLeft(m) && !mute(m.Node) {
			left++
		} else if m.Edge {
			edgeLost = true
		}
	}

	if edgeLost && (2*left < all || left < 2) {
		alarm.FewNameservers.Raise(&c.Alarms, "only %d of the %d nameservers are left, and they take all queries; "+
			"bring edges back, or run meridian cluster remove for those that are gone for good", left, all)
	}
}

// isLeft reports whether a nameserver runs, and does not say that it fails queries. One that is heard counts, even if
// it was too slow to give its status.
func isLeft(m policy.MemberStatus) bool {
	if !m.Reachable {
		return m.Stopped == "" && time.Duration(m.LastHeard) <= MemberLostAfter
	}
	return m.Published.Index > 0 && !alarm.SigningFailed.In(m.Coded)
}

// AddEdgeSetting warns if the setting in node.yaml contradicts the node's member record, which may be nil.
func AddEdgeSetting(a *policy.Alarms, record *policy.Member, setting bool) {
	switch {
	case record == nil || record.Edge == setting:
	case host.UnderChart():
		alarm.EdgeSetting.Raise(a, `the Helm values have "edge: %t", which does not convert a pod that has joined; change that value back, or remove the node and delete its volume`, setting)
	case setting:
		alarm.EdgeSetting.Raise(a, `node.yaml has "edge: true", but this node joined as a voter, and stays one; remove that line, or empty its data directory and run meridian join --edge`)
	default:
		alarm.EdgeSetting.Raise(a, `node.yaml lacks "edge: true", but this node joined as an edge, and stays one; add that line, or empty its data directory and run meridian join`)
	}
}
