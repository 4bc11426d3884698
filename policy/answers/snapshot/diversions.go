package snapshot

import (
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
)

// A Site is the part of a pool that is in one region.
type Site struct{ Pool, Region string }

// A Diversion describes clients that are away from their first choice.
type Diversion struct {
	From Site
	To   []Site // in no particular order; empty if the clients get no answer
	Shed bool   // some of them were moved by shedding

	classifier *classifier
	classes    [][]byte  // for each of To, a bitmap of the classes that went there
	shares     []float64 // for each of To, the share of the clients that went there
}

// minDiverted is the share of a class below which a difference is only rounding.
const minDiverted = 1e-4

// Diversions compares the answers of a service with those that it would give if the members that impaired selects were
// up, free of controls and had all their clients, and nothing were shed. It returns the sites that would then have more
// clients, in no particular order. Clients that only move within their pool count if they have all left a region.
func (s *Snapshot) Diversions(svc *Service, impaired func(*steer.Pool, *steer.Member) bool) []Diversion {
	found := map[Site]*Diversion{}
	restored := whatif.Restored(func(p *steer.Pool, i int) bool { return impaired(p, &p.Members[i]) })
	for side := range svc.sides {
		if pools, changed := side.poolsAssuming(restored); changed || side.shedsClients() {
			side.compareWith(s.rebuildTree(side, pools), found)
		}
	}

	var list []Diversion
	for d := range maps.Values(found) {
		list = append(list, *d)
	}
	return list
}

// shedsClients reports whether part of any class of one side of a service is shed.
func (svc *Service) shedsClients() bool {
	return svc.tree.HasCapacity() && slices.ContainsFunc(svc.outcomes[firstKind(svc.tree)], func(o outcome) bool { return o.sheds() })
}

// compareWith adds to found the sites that have fewer clients in one side of a service than they would under tree.
func (svc *Service) compareWith(tree *steer.Tree, found map[Site]*Diversion) {
	sites := map[string]Site{} // by endpoint
	for _, p := range tree.Pools {
		for i := range p.Members {
			sites[p.Members[i].ID] = Site{p.Name, p.Members[i].Region}
		}
	}

	ideal := &Service{TTL: svc.TTL, minTTL: svc.minTTL, spec: svc.spec}
	b := outcomeBuilder{svc: ideal, known: map[setKey]int32{}}
	gains := map[Site]float64{}
	var bands []steer.Band
	for k := range policy.AnswerKinds {
		list := svc.outcomes[k]
		for class, users := range svc.distinctClasses(list) {
			if users == 0 {
				continue
			}

			now := &list[class]
			if k == policy.IPv6 && now.tier == steer.Nothing && tree.FollowsIPv4() {
				continue // these clients use IPv4, and are counted there
			}

			bands = tree.AppendBands(bands[:0], k, steer.Class{Orders: svc.classifier.orders[class]})
			would := b.classOutcome(bands, k, nil)
			clear(gains)
			now.addShares(gains, svc.Sets, sites, 1)
			served := slices.Collect(maps.Keys(gains))
			would.addShares(gains, ideal.Sets, sites, -1)
			svc.addDiversions(found, class, users, gains, served, now.sheds())
		}
	}
}

// distinctClasses returns, by class, the share of the clients that each outcome of one kind stands for. It is 0 if an
// earlier class stands for this one too.
func (svc *Service) distinctClasses(list []outcome) []float64 {
	kinds := 0.0
	for _, outcomes := range svc.outcomes {
		kinds += float64(min(len(outcomes), 1))
	}

	users := make([]float64, len(list))
	for class := range list {
		share := svc.classifier.classUsers()[class]
		if svc.isInside { // the world's population says nothing about them
			share = 1 / float64(len(list))
		}

		first := int(svc.classifier.firstAlike[class])
		if first > class || list[class].division != nil || list[first].division != nil {
			first = class
		}
		users[first] += share / kinds
	}
	return users
}

// addShares adds each site's share of the outcome to shares, multiplied by sign.
func (o *outcome) addShares(shares map[Site]float64, sets []AnswerSet, sites map[string]Site, sign float64) {
	for i, set := range o.sets {
		endpoints := sets[set].Endpoints
		for _, id := range endpoints {
			shares[sites[id]] += sign * o.probs[i] / float64(len(endpoints))
		}
	}
}

// addDiversions adds to found the sites that lose clients of one class, which has a share of the users. gains holds the
// change in each site's share of the class, and served the sites that still have a share.
func (svc *Service) addDiversions(found map[Site]*Diversion, class int, users float64, gains map[Site]float64, served []Site, shed bool) {
	moved := 0.0
	byPool := map[string]float64{}
	for site, gain := range gains {
		byPool[site.Pool] += gain
		moved += max(gain, 0)
	}

	for from, gain := range gains {
		if gain > -minDiverted || (byPool[from.Pool] > -minDiverted && slices.Contains(served, from)) {
			continue
		}

		d := found[from]
		if d == nil {
			d = &Diversion{From: from}
			found[from] = d
		}

		lost := -gain
		d.Shed = d.Shed || shed
		for to, gain := range gains {
			if gain >= minDiverted {
				d.addDestination(to, svc, class, users*lost*gain/moved)
			}
		}
	}
}
