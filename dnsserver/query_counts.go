package dnsserver

import (
	"math/bits"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// stripes is the number of counters that one count is spread over, so that workers rarely write to the same one. It is
// a power of two.
var stripes = min(1<<bits.Len(uint(runtime.GOMAXPROCS(0)-1)), 32)

// paddedCounter is an atomic counter that fills a cache line, to avoid false sharing.
type paddedCounter struct {
	atomic.Uint64
	_ [56]byte
}

// serviceMeter counts the queries for selected services, by the regions in their answers.
type serviceMeter struct {
	byID    map[string]*serviceCounts
	byIndex []atomic.Pointer[counterBinding] // by index into Snapshot.Services; nil if not counted
}

// serviceCounts holds the query counts of one service. It survives recompilations of the service.
type serviceCounts struct {
	byRegions sync.Map // regionCount values, keyed by the joined region names
	bound     atomic.Pointer[counterBinding]
}

// regionCount counts the answers whose endpoints lie in exactly these regions.
type regionCount struct {
	regions  []string
	counters []paddedCounter
}

// counterBinding maps the answer sets of one compiled service to their counters.
type counterBinding struct {
	service  *snapshot.Service
	counters [][]paddedCounter // by Pick.Set + 1
}

// bind returns the binding for a compiled service, reusing the last one if the service has not been recompiled.
func (c *serviceCounts) bind(service *snapshot.Service) *counterBinding {
	if b := c.bound.Load(); b != nil && b.service == service {
		return b
	}
	b := &counterBinding{service, [][]paddedCounter{c.countersFor(nil)}}
	for i := range service.Sets {
		b.counters = append(b.counters, c.countersFor(service.Sets[i].Regions))
	}
	c.bound.Store(b)
	return b
}

// countersFor returns the striped counters for answers in exactly these regions, creating them if necessary.
func (c *serviceCounts) countersFor(regions []string) []paddedCounter {
	key := ""
	if len(regions) > 0 { // an endpoint's region may be ""
		key = "," + strings.Join(slices.Sorted(slices.Values(regions)), ",")
	}
	count, ok := c.byRegions.Load(key)
	if !ok {
		count, _ = c.byRegions.LoadOrStore(key, regionCount{regions, make([]paddedCounter, stripes)})
	}
	return count.(regionCount).counters
}

// count counts one steering decision, if its service is selected.
func (m *serviceMeter) count(p answer.Pick, stripe uint32) {
	if int(p.At) >= len(m.byIndex) {
		return
	}

	b := m.byIndex[p.At].Load()
	if b == nil {
		return
	}

	if b.service != p.Service { // first query since the service changed; it already paid for packing
		counts := m.byID[p.Service.ID]
		if counts == nil {
			return
		}
		b = counts.bind(p.Service)
		m.byIndex[p.At].Store(b)
	}

	cells := b.counters[p.Set+1]
	cells[int(stripe)&(len(cells)-1)].Add(1)
}

// CountServices selects the services whose queries are counted, by their indexes in a published snapshot. Services that
// were already selected keep their counts. It must not be called concurrently.
func (s *Server) CountServices(snap *snapshot.Snapshot, services []int32) {
	if len(services) == 0 {
		s.meter.Store(nil)
		return
	}

	old := s.meter.Load()
	m := &serviceMeter{make(map[string]*serviceCounts, len(services)), make([]atomic.Pointer[counterBinding], slices.Max(services)+1)}
	for _, at := range services {
		service := snap.Services.At(at)
		counts := old.find(service.ID)
		if counts == nil {
			counts = new(serviceCounts)
		}
		m.byID[service.ID] = counts
		m.byIndex[at].Store(counts.bind(service))
	}
	s.meter.Store(m)
}

// find returns the counts of a service, or nil. m may be nil.
func (m *serviceMeter) find(id string) *serviceCounts {
	if m == nil {
		return nil
	}
	return m.byID[id]
}

// ServiceCounts returns the number of queries for a selected service, and the number of its answers that included each
// region.
func (s *Server) ServiceCounts(id string) (queries uint64, answers map[string]uint64) {
	counts := s.meter.Load().find(id)
	if counts == nil {
		return 0, nil
	}

	answers = map[string]uint64{}
	for _, value := range counts.byRegions.Range {
		count, sum := value.(regionCount), uint64(0)
		for i := range count.counters {
			sum += count.counters[i].Load()
		}
		queries += sum
		for _, region := range count.regions {
			answers[region] += sum
		}
	}

	return queries, answers
}
