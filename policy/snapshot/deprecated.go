package snapshot

import (
	"cmp"
	"iter"
	"math"
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/querystats"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// Geographies returns the number of distinct divisions of clients into classes that the services use.
//
// Deprecated: The number is an implementation detail, and has no replacement.
func (s *Snapshot) Geographies() int { return len(s.classifiers) }

// Unshared returns the indexes of l that lie in chunks that l does not share with other.
//
// Deprecated: Use [List.Diff], which yields only the elements that differ.
func (l *List[T]) Unshared(other *List[T]) (indexes []int32) {
	for c := range l.chunks {
		if c < len(other.chunks) && l.chunk(c) == other.chunk(c) {
			continue
		}
		for i := c << chunkBits; i < min(l.length, (c+1)<<chunkBits); i++ {
			indexes = append(indexes, int32(i))
		}
	}
	return indexes
}

// Deprecated: Use [NewLazyList].
func LaterList[T any](n int, last func(int32) *T, build func(i int32, last *T) *T) List[T] {
	return NewLazyList[T](n, last, build)
}

// Deprecated: Use [List.Invalidate].
func (l List[T]) Anew(indexes []int32, last func(int32) *T, build func(i int32, last *T) *T) List[T] {
	return l.Invalidate(indexes, last, build)
}

// Deprecated: Use [List.InvalidateAll].
func (l List[T]) AllAnew(build func(i int32, last *T) *T) List[T] { return l.InvalidateAll(build) }

// Deprecated: Use [List.Diff].
func (l *List[T]) Unlike(other *List[T]) iter.Seq[int32] { return l.Diff(other) }

// Deprecated: Use [List.Grow].
func (l List[T]) Longer(n int) List[T] { return l.Grow(n) }

// Deprecated: Use [List.DropLast].
func (l List[T]) Shorter() List[T] { return l.DropLast() }

// Deprecated: Use [Service.EachServedEndpoint].
func (svc *Service) Handed(yield func(endpoint string, ttl uint32)) { svc.EachServedEndpoint(yield) }

// Deprecated: Use [Snapshot.DeparturesSince].
func (s *Snapshot) Left(prev *Snapshot) (list []Departure) { return s.DeparturesSince(prev) }

// Deprecated: Use [Snapshot.EachServing].
func (s *Snapshot) Serving(endpoints map[string]bool, yield func(at int32, service, endpoint string, ttl uint32)) {
	s.EachServing(endpoints, yield)
}

// Deprecated: Use [Snapshot.DownInIslandMode].
func (s *Snapshot) Islanded(pool, endpoint string) bool { return s.DownInIslandMode(pool, endpoint) }

// Deprecated: Use [Snapshot.AutomationRuleStatus].
func (s *Snapshot) Kept() map[string][]steer.Kept { return s.AutomationRuleStatus() }

// Deprecated: Use [Snapshot.ChangedServices].
func (s *Snapshot) Differing(before *Snapshot) (list []string) { return s.ChangedServices(before) }

// Deprecated: Use [Snapshot.WorldReach].
func (s *Snapshot) World() *Reach { return s.WorldReach() }

// Deprecated: Use [Snapshot.Locate].
func (s *Snapshot) Where(a netip.Addr) *Where { return s.Locate(a) }

// Deprecated: Use [Location].
type Where = Location

// Deprecated: Use [EndpointStatus].
type Standing = EndpointStatus

// Deprecated: Use [ServiceRef].
type Place = ServiceRef

// Deprecated: Use [BranchDistance].
type Leg = BranchDistance

// Count counts the endpoints by effective status, and lists the services that have unavailable endpoints, worst first.
//
// Deprecated: Use package assess, which also knows standbys and names that do not resolve.
func (s *Snapshot) Count() (e querystats.EndpointCount, list querystats.ServiceCount) {
	for _, p := range s.pools.All() {
		for i := range p.Members {
			switch m := &p.Members[i]; {
			case m.Drained != "":
				e.Drained++
			case m.Status == policy.Up && (m.Ramp < 100 || m.Share < 100 || m.Measured != policy.Up || m.Failures.Impaired), servedByPanic(p, m):
				e.Degraded++
			case m.Status == policy.Up:
				e.Up++
			case m.Status == policy.Down:
				e.Down++
			default:
				e.Unknown++
			}
		}
	}

	list.Items = []querystats.DegradedService{}
	for _, svc := range s.Services.All() {
		list.All++
		if up, all := s.Healthy(svc.ID); up < all {
			list.Items = append(list.Items, querystats.DegradedService{Service: svc.ID, Up: up, Endpoints: all})
		}
	}

	list.Short = len(list.Items)
	slices.SortFunc(list.Items, func(a, b querystats.DegradedService) int {
		return cmp.Or(cmp.Compare(a.Up*b.Endpoints, b.Up*a.Endpoints), strings.Compare(a.Service, b.Service))
	})
	list.Items = list.Items[:min(len(list.Items), querystats.MaxDegradedServices)]
	s.countFailing(&list)
	return e, list
}

// countFailing adds the services that have no available endpoint for some of their clients.
func (s *Snapshot) countFailing(list *querystats.ServiceCount) {
	var down, drained []querystats.FailingService
	for svc, tiers := range s.Tiers {
		switch {
		case tiers.Has(steer.Withheld):
			down = append(down, querystats.FailingService{Service: svc.ID, Serves: querystats.ServesNothing})
		case tiers.Has(steer.DrainedDown):
			down = append(down, querystats.FailingService{Service: svc.ID, Serves: querystats.ServesDrainedDown})
		case tiers.Has(steer.LastResort):
			down = append(down, querystats.FailingService{Service: svc.ID, Serves: querystats.ServesLastResort})
		case tiers.Has(steer.Drained):
			drained = append(drained, querystats.FailingService{Service: svc.ID, Serves: querystats.ServesDrained})
		}
	}

	byName := func(a, b querystats.FailingService) int { return strings.Compare(a.Service, b.Service) }
	slices.SortFunc(down, byName)
	slices.SortFunc(drained, byName)
	list.Down, list.Drained = len(down), len(drained)
	list.Failing = slices.Concat(down, drained)[:min(len(down)+len(drained), querystats.MaxDegradedServices)]
}

// servedByPanic reports whether a member is down but served because its pool is in panic mode.
func servedByPanic(p *steer.Pool, m *steer.Member) bool {
	for k := range policy.AnswerKinds {
		if m.Has[k] && p.ServesInPanic(m, k) {
			return true
		}
	}
	return false
}

// Unhealthy counts the undrained endpoints of a service that are down, and those with no verdict yet.
//
// Deprecated: Use package assess, which also knows standbys and frozen verdicts.
func (s *Snapshot) Unhealthy(service string) (down, unknown int) {
	svc := s.serviceByID(service)
	if svc == nil {
		return 0, 0
	}

	for _, p := range svc.Pools() {
		for i := range p.Members {
			switch m := &p.Members[i]; {
			case m.Drained != "" || m.Status == policy.Up:
			case m.Status == policy.Down:
				down++
			default:
				unknown++
			}
		}
	}

	return down, unknown
}

// Healthy returns how many endpoints of a service are up, reliable and not drained, and how many it has.
//
// Deprecated: Use package assess, which also knows standbys and frozen verdicts.
func (s *Snapshot) Healthy(service string) (up, all int) {
	svc := s.serviceByID(service)
	if svc == nil {
		return 0, 0
	}

	for _, p := range svc.Pools() {
		all += len(p.Members)
		for i := range p.Members {
			if m := &p.Members[i]; m.Status == policy.Up && m.Drained == "" && !m.Failures.Impaired {
				up++
			}
		}
	}
	return up, all
}

// PoolsBySide is like Pools, but yields the pools of each side separately. Clients never move from one side to the other.
//
// Deprecated: Use [Service.Pools], which returns the pools of both sides.
func (svc *Service) PoolsBySide(yield func([]*steer.Pool) bool) {
	if yield(svc.tree.Pools) && svc.inside != nil {
		yield(svc.inside.tree.Pools)
	}
}

// RegionShares returns each region's share of the service's answers if every located IPv4 address asked equally often.
// It uses A records where there are any. An answer with several regions is split evenly between them.
//
// Deprecated: Use [Comparison.RegionShares], which weights clients and not addresses.
func (svc *Service) RegionShares() map[string]float64 {
	shares, weights := map[string]float64{}, svc.classifier.locatedWeights()
	kind, _ := svc.Kind(dnszone.TypeANY)
	for class := range svc.outcomes[kind] {
		o := &svc.outcomes[kind][class]
		for i, set := range o.sets {
			regions := svc.Sets[set].Regions
			for _, region := range regions {
				shares[region] += weights[class] * o.probs[i] / float64(len(regions))
			}
		}
	}

	return shares
}

// locatedWeights returns each class's share of the addresses that have a place, or of all addresses if none has.
func (cf *classifier) locatedWeights() []float64 {
	if len(cf.countryBlocks) == 0 {
		return cf.weight
	}

	weights, total := make([]float64, len(cf.weight)), 0.0
	for _, p := range cf.countryBlocks {
		weights[p.class] += p.addresses
		total += p.addresses
	}

	for class := range weights {
		weights[class] /= total
	}
	return weights
}

// EffectsFrom is like [Comparison.Effects], with clients weighted by population.
//
// Deprecated: Use [Snapshot.Compare] and [Comparison.Effects].
func (s *Snapshot) EffectsFrom(before *Snapshot) (list []Effect, more int) {
	return s.Compare(before, nil).Effects()
}

// AllEffectsFrom is like EffectsFrom, but compares every service. Checks must use it, because a limit on what is
// listed must not limit what is checked.
//
// Deprecated: Use [Comparison.Effects], or [Comparison.Difference] for each service.
func (s *Snapshot) AllEffectsFrom(before *Snapshot) []Effect {
	c := s.Compare(before, nil)
	return stages{atFirst: c, settled: c}.listEffects(math.MaxInt).effects
}

// ReachFrom is like [Comparison.Difference], with clients weighted by population.
//
// Deprecated: Use [Snapshot.Compare] and [Comparison.Difference].
func (s *Snapshot) ReachFrom(before *Snapshot, svc *Service, typ uint16) Effect {
	return s.Compare(before, nil).Difference(svc, typ)
}

// AllMoves returns Moves and the moves omitted from it.
//
// Deprecated: Use Moves, which has the largest ones.
func (e *Effect) AllMoves() []Move { return slices.Concat(e.Moves, e.unlisted) }
