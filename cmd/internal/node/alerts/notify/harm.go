package notify

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// findHarm returns, for each failing place, the services whose clients have not escaped to working servers: the service
// is down, or the clients get failing servers at the place or where they went.
func (ev *evaluation) findHarm() map[string][]string {
	failing := ev.assessment.FailingInUse()
	traces := 0

	// Following clients is slow. In a mass failure, any failing pool of the service counts as their destination.
	movedTo := func(place, service string, pools []string) bool {
		traces++
		return traces > maxPageTraces || slices.ContainsFunc(ev.assessment.MovedTo(assess.Place{Target: place}, service), func(to snapshot.Site) bool {
			return slices.Contains(pools, to.Pool)
		})
	}

	harm := map[string][]string{}
	for _, key := range ev.conds.downKeys() {
		c := ev.conds[key]
		kind, name, _ := strings.Cut(key, "/")
		wide := kind == policy.TargetPool || kind == policy.TargetRegion
		if c.group == "" || c.planned || (!wide && !c.unreliable) {
			continue
		}

		own, _, _ := strings.Cut(name, "/")
		isHere := func(pool string) bool { return kind != policy.TargetRegion && pool == own }
		for _, id := range c.services {
			pools := failing[id]
			stranded := wide && ev.conds["service/"+id].down
			if stranded || slices.ContainsFunc(pools, isHere) || (wide && len(pools) > 0 && movedTo(key, id, pools)) {
				harm[key] = append(harm[key], id)
			}
		}
	}
	return harm
}
