package split

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// maxNames limits the pools that an alarm names.
const maxNames = 5

// A reply is a member's status, with its view.
type reply = rpc.Reply[rpc.StatusReply]

// A side is the nameservers of one region that vote, and report to the leader. A node that has not replied has no view.
type side []reply

// AddAlarms raises an alarm for each two regions that are split, if either sends its clients to the other. leader is the
// leader's label, or "".
func AddAlarms(s *policy.State, leader string, replies []reply, a *policy.Alarms) {
	led, heard := heardBy(leader, replies)
	sides := map[string]side{}
	for _, r := range heard {
		sides[r.Region] = append(sides[r.Region], r)
	}

	regions := slices.Sorted(maps.Keys(sides))
	for i, region := range regions {
		for _, other := range regions[i+1:] {
			x, y := sides[region], sides[other]
			if (x.hasLost(y) || y.hasLost(x)) && x.mayReachOwn() && y.mayReachOwn() {
				raise(s, x, y, led, a)
			}
		}
	}
}

// isPossible reports whether some voters serve more than one region.
func isPossible(voters []policy.Member) bool {
	regions := map[string]bool{}
	for _, m := range voters {
		if isSite(m) {
			regions[m.Region] = true
		}
	}
	return len(regions) > 1
}

// heardBy returns the leader with a label, and the replies of the voting nameservers that report to it. It returns none
// without the leader's view.
func heardBy(leader string, replies []reply) (m policy.Member, heard []reply) {
	at := slices.IndexFunc(replies, func(r reply) bool { return r.Node == leader && r.Value.Site != nil })
	if at < 0 {
		return m, nil
	}

	for _, r := range replies {
		if isSite(r.Member) && !slices.Contains(replies[at].Value.Site.Unheard, r.ID) {
			heard = append(heard, r)
		}
	}
	return replies[at].Member, heard
}

// Distant returns the voting nameservers that report to the leader, but have not replied.
func Distant(leader string, replies []reply) (list []policy.Member) {
	_, heard := heardBy(leader, replies)
	for _, r := range heard {
		if r.Err != nil {
			list = append(list, r.Member)
		}
	}
	return list
}

// views returns the views of those nodes that have given one.
func (x side) views() (list []*rpc.SiteView) {
	for _, r := range x {
		if r.Value.Site != nil {
			list = append(list, r.Value.Site)
		}
	}
	return list
}

// hasLost reports whether no node of x hears any node of y. A firewall may cut a link in only one direction.
func (x side) hasLost(y side) bool {
	hears := func(v *rpc.SiteView) bool {
		return slices.ContainsFunc(y, func(r reply) bool { return !slices.Contains(v.Unheard, r.ID) })
	}

	views := x.views()
	return len(views) > 0 && !slices.ContainsFunc(views, hears)
}

// mayReachOwn reports whether x reaches its own servers, or has not said.
func (x side) mayReachOwn() bool {
	views := x.views()
	return len(views) == 0 || slices.ContainsFunc(views, func(v *rpc.SiteView) bool { return v.ReachesOwn })
}

// unreachable returns the pools in a region to which x sends its clients although it cannot reach them, and the nodes
// that say so.
func (x side) unreachable(region string) (pools, nodes []string) {
	for _, r := range x {
		if v := r.Value.Site; v != nil && len(v.Unreachable[region]) > 0 {
			pools = append(pools, v.Unreachable[region]...)
			nodes = append(nodes, r.Node)
		}
	}

	slices.Sort(pools)
	slices.Sort(nodes)
	return slices.Compact(pools), nodes
}

// raise adds the alarm about two sides that have lost each other, unless no client suffers from that.
func raise(s *policy.State, x, y side, leader policy.Member, a *policy.Alarms) {
	var clauses, members, pools []string
	for _, pair := range [][2]side{{x, y}, {y, x}} {
		from, to := pair[0][0].Region, pair[1][0].Region
		names, nodes := pair[0].unreachable(to)
		if len(names) == 0 {
			continue
		}

		clauses = append(clauses, fmt.Sprintf("%s (%s) cannot reach the servers of %s in %s, but its clients are still sent there",
			from, strings.Join(nodes, ", "), describePools(names), to))
		members = append(members, nodes...)
		pools = append(pools, names...)
	}
	if len(clauses) == 0 {
		return
	}

	regions := []string{x[0].Region, y[0].Region}
	text := fmt.Sprintf("the link between regions %s and %s is cut: %s. Those servers work, and both regions still follow the leader, so those clients do not fail over. "+
		"Repair the link, and leave the databases as they are. If the application may run on both sides, %s meanwhile, so that each region serves its own clients; that can block changes, and page that there is no leader",
		regions[0], regions[1], strings.Join(clauses, ", and "), describeWayOut(leader, members))

	split := alarm.RegionsSplit.New(text, members...)
	split.Regions, split.Services = regions, servicesOf(s, pools)
	a.Raise(split)
}

func describePools(names []string) string {
	if len(names) == 1 {
		return "pool " + names[0]
	}
	return "pools " + message.List(names, maxNames)
}

// describeWayOut says how to make some nodes trust their own probes.
func describeWayOut(leader policy.Member, nodes []string) string {
	if leader.Witness {
		return "stop the witness (" + leader.Node + ")"
	}
	return "cut " + strings.Join(nodes, " and ") + " off from the other nodes"
}

// servicesOf returns the services that use any of some pools, sorted.
func servicesOf(s *policy.State, pools []string) (services []string) {
	byPool := s.ServicesByPool()
	for _, name := range pools {
		services = append(services, byPool[name]...)
	}

	slices.Sort(services)
	return slices.Compact(services)
}
