package impact

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// maxListed is how many warnings of one kind are listed, and how many names in each.
const maxListed = 10

// A PrivateAnswer is a flattened hostname whose private or loopback address can be served to outside sources.
type PrivateAnswer struct {
	Endpoint string // its ID
	Hostname dnszone.Name
	Address  netip.Addr // the first such address
	Services []string   // the sorted IDs of those that use the endpoint outside an inside tree
}

// Cause says what the hostname resolves to.
func (p PrivateAnswer) Cause() string {
	kind := "private"
	if p.Address.IsLoopback() {
		kind = "loopback"
	}
	return fmt.Sprintf("%s resolves to the %s address %s", p.Hostname, kind, p.Address)
}

// PrivateAnswers returns the private answers of a state, in the order of pools.
func PrivateAnswers(s *policy.State) (list []PrivateAnswer) {
	byPool := map[string][]int{} // indexes into list
	for pool, o := range s.FlatteningPools {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			addresses := s.ResolvedAddrs(e)
			if at := slices.IndexFunc(addresses, isLocal); e.Flattens() && at >= 0 {
				byPool[pool] = append(byPool[pool], len(list))
				list = append(list, PrivateAnswer{Endpoint: policy.EndpointID(pool, e.Name), Hostname: e.Hostname, Address: addresses[at]})
			}
		}
	}

	if len(list) == 0 {
		return nil
	}

	for id, o := range s.Services.Refs {
		for pool := range s.PoolsOf(o.Spec.OutsideService()) {
			for _, i := range byPool[pool] {
				list[i].Services = append(list[i].Services, id)
			}
		}
	}

	for i := range list {
		list[i].Services = slices.Compact(list[i].Services)
	}
	return slices.DeleteFunc(list, func(p PrivateAnswer) bool { return p.Services == nil })
}

// isLocal reports whether an address means nothing outside its own network.
func isLocal(a netip.Addr) bool {
	return policy.IsPrivateAddress(a) || a.IsLoopback() || a.IsLinkLocalUnicast()
}

// PrivateAnswerWarnings warns of the private answers that a change gives to services.
func PrivateAnswerWarnings(before, after *policy.State) (warnings []string) {
	if before.ConfigSum() == after.ConfigSum() && before.Zones.Sum() == after.Zones.Sum() {
		return nil
	}

	list := PrivateAnswers(after)
	if len(list) == 0 {
		return nil
	}

	known := map[string]PrivateAnswer{}
	for _, p := range PrivateAnswers(before) {
		known[p.Endpoint] = p
	}

	for _, p := range list {
		if was := known[p.Endpoint]; was.Hostname == p.Hostname {
			p.Services = slices.DeleteFunc(p.Services, func(id string) bool {
				_, found := slices.BinarySearch(was.Services, id)
				return found
			})
		}

		if len(p.Services) > 0 {
			warnings = append(warnings, fmt.Sprintf("%s: %s, which the public answers of %s will have; "+
				"if clients outside your network ask, use a hostname that has public addresses, or use the pool only under inside", p.Endpoint, p.Cause(), listServices(p.Services)))
		}
	}
	return limitWarnings(warnings, "endpoints also put private addresses in public answers")
}

// listServices names the first few services and counts the rest.
func listServices(ids []string) string {
	if len(ids) == 1 {
		return "service " + ids[0]
	}
	return "services " + message.List(ids, maxListed)
}

// limitWarnings returns the first few warnings, and one that counts the rest and ends with the words rest.
func limitWarnings(list []string, rest string) []string {
	if more := len(list) - maxListed; more > 0 {
		return append(list[:maxListed], fmt.Sprintf("%d more %s", more, rest))
	}
	return list
}
