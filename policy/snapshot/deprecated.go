package snapshot

import (
	"iter"
	"net/netip"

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
