package steer

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// Step records which children or members one branch used and skipped, for explanations.
type Step struct {
	Path    string   `json:"path"`
	Kind    string   `json:"kind"`
	Kept    []string `json:"kept,omitempty"`
	Dropped []string `json:"dropped,omitempty"` // each with the reason
	Notes   []string `json:"notes,omitempty"`   // remarks on the kept entries
}

// beginStep appends a step for a branch to the trace and returns its index, or nil if there is no trace.
func (e *evaluation) beginStep(n *Node) *int {
	if e.trace == nil {
		return nil
	}
	*e.trace = append(*e.trace, Step{Path: n.Path, Kind: n.Kind})
	i := len(*e.trace) - 1
	return &i
}

// traceKept records in step at that a child or member is used.
func (e *evaluation) traceKept(at *int, what string) {
	if at != nil {
		(*e.trace)[*at].Kept = append((*e.trace)[*at].Kept, what)
	}
}

// traceNote adds a remark on the branch or a used member to step at.
func (e *evaluation) traceNote(at *int, format string, args ...any) {
	if at != nil {
		(*e.trace)[*at].Notes = append((*e.trace)[*at].Notes, fmt.Sprintf(format, args...))
	}
}

// traceDropped records in step at why a child or member is skipped.
func (e *evaluation) traceDropped(at *int, format string, args ...any) {
	if at != nil {
		(*e.trace)[*at].Dropped = append((*e.trace)[*at].Dropped, fmt.Sprintf(format, args...))
	}
}

// traceChildren records in step at whether each child of a branch was used, and why not.
func (e *evaluation) traceChildren(at *int, n *Node, k policy.AnswerKind, order []int, children []childResult) {
	if at == nil {
		return
	}

	for _, i := range order {
		switch {
		case children[i].kept:
			e.traceKept(at, n.Children[i].Path)
		case len(children[i].shares) == 0:
			e.traceDropped(at, "%s: nothing %s", n.Children[i].Path, e.wantedText(k))
		case n.Kind == policy.BranchWeighted:
			e.traceDropped(at, "%s: weight 0, standby only", n.Children[i].Path)
		case e.tier.asIfHealthy():
			e.traceDropped(at, "%s: nothing is healthy, and %s comes first", n.Children[i].Path, preferred(n.Kind))
		default:
			e.traceDropped(at, "%s: %s is available", n.Children[i].Path, preferred(n.Kind))
		}
	}

	if n.Kind != policy.BranchGeo {
		return
	}
	if len(order) == 0 {
		e.traceDropped(at, "%s: no branch matches this client, and there is a fence with no default", n.Path)
	}

	for i, c := range n.Children {
		switch {
		case slices.Contains(order, i):
		case n.Fence:
			e.traceDropped(at, "%s: not the best match, and the fence prevents fallback to it", c.Path)
		default:
			e.traceDropped(at, "%s: does not match the client", c.Path)
		}
	}
}

// traceMembers records in step at whether each member of a pool was used, and why not.
func (e *evaluation) traceMembers(at *int, n *Node, k policy.AnswerKind, members []int) {
	if at == nil {
		return
	}

	p := n.Pool
	usable := e.members(n, k, e.regions)
	for i := range p.Members {
		switch m := &p.Members[i]; {
		case slices.Contains(members, i):
			e.traceKept(at, m.ID)
		case slices.Contains(usable, i):
			e.traceDropped(at, "%s: available, but its pool is below minAvailable", m.ID)
		default:
			e.traceDropped(at, "%s: %s", m.ID, e.whyNot(n, m, k))
		}
	}
}

// preferred describes the child that a kind of branch prefers, for the trace.
func preferred(kind string) string {
	switch kind {
	case policy.BranchNearest:
		return "a nearer region"
	case policy.BranchLatency:
		return "a faster region"
	case policy.BranchGeo:
		return "a better match"
	}
	return "a higher-priority branch"
}

// wantedText completes the trace message "nothing ..." for an unavailable child.
func (e *evaluation) wantedText(k policy.AnswerKind) string {
	switch {
	case e.limit.reach > policy.Unreachable:
		return "for " + k.String() + " responds as well as another branch"
	case e.tier >= LastResort:
		return "to serve for " + k.String()
	}
	return "available for " + k.String()
}

// whyNot returns the reason that a pool branch skips a member.
func (e *evaluation) whyNot(n *Node, m *Member, k policy.AnswerKind) string {
	p := n.Pool
	up := func(o Member) bool {
		return e.considers(&o, k) && o.Status == policy.Up && !e.drained(&o)
	}
	down := e.down(m) && !p.ServesInPanic(m, k)
	switch {
	case m.Alias && e.form == onlyAddresses:
		return "is a hostname, and this client gets addresses"
	case !m.Alias && e.form == onlyAliases:
		return "has addresses, and this client gets a hostname"
	case k == policy.IPv6 && e.class.skipsIPv6(m):
		return "its IPv6 is down"
	case k == policy.IPv6 && m.Has[k] && !m.servesIPv6():
		return "its IPv6 address has never passed a probe"
	case k == policy.IPv6 && m.Has[k] && e.class.isElsewhere(m):
		return "is not where this client's A answer leads"
	case m.donor && e.class.skipDonors:
		return "is a Galera donor, and a synced member is available"
	case !e.considers(m, k):
		return lacksText(k)
	case n.followsPrimary():
		return n.whyNotInRole(m)
	case e.drained(m) && m.Drained == byRamp:
		return "has recovered, and its ramp has not reached this client"
	case e.drained(m) && m.moving:
		return fmt.Sprintf("limited to %d%% by %s, and this client is not among them", m.Share, m.Drained)
	case e.drained(m):
		return "drained by " + m.Drained
	case !e.tier.asIfHealthy() && down && m.Why != "":
		return "down: " + m.Why
	case !e.tier.asIfHealthy() && down:
		return "down"
	case m.reach() < e.limit.reach:
		return "down, and another server is more responsive"
	case m.downBefore(e.limit.cutoff):
		return "went down before the last healthy servers did"
	case e.regions != nil && !e.regions[m.Region]:
		return "region " + m.Region + " does not have both IPv4 and IPv6 available (families: together)"
	case !e.tier.asIfHealthy() && m.Status == policy.Unknown && slices.ContainsFunc(p.Members, up):
		return "health unknown, and another server is up"
	case e.tier == Available && m.Pending:
		return "awaits its first probes"
	case n.Role != "" && e.roleRank(n, m) > rankWanted:
		return n.whyNotInRole(m)
	case m.Failures.Avoided && m.Weight > 0:
		return fmt.Sprintf("unreliable: %d%% of its probes failed, and another server is clearly better", m.Failures.Rate)
	case e.tier.asIfHealthy() && m.Unfit:
		return "is a replica, but its monitor requires the primary"
	}

	return "weight 0, standby only"
}

// lacksText returns the reason for skipping a member without a kind of answer.
func lacksText(k policy.AnswerKind) string {
	if k.IsAddress() {
		return "has no " + k.String() + " address"
	}
	return "has no " + k.String() + " record"
}
