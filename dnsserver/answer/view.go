package answer

import (
	"iter"
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/dnsserver/sigcache"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// View holds everything needed to answer a query: a snapshot, an index of its names, and its services' answers in wire
// format. It is immutable.
type View struct {
	snapshot *snapshot.Snapshot
	services packedServices
	names    *nameIndex
	signed   map[dnszone.Name]*zoneSecurity
}

// packedService holds the answer sets of one service in wire format.
type packedService struct {
	service      *snapshot.Service
	sets         []packedSet          // shared with identically steered services
	usage        []setUsage           // by set index
	addressKinds [2]policy.AnswerKind // the kinds that answer A and AAAA; AnswerKinds if none does
}

// setUsage records one service's use of an answer set.
type setUsage struct {
	lastServed atomic.Int64 // roughly when it was last served, by Request.Mono; 0 if never
	signatures sigcache.Bookmark
}

// kind is like [snapshot.Service.EitherKind], but does not read the service for A and AAAA, the most common types.
func (p *packedService) kind(typ uint16) (k policy.AnswerKind, ok bool) {
	switch typ {
	case dnszone.TypeA:
		k = p.addressKinds[0]
	case dnszone.TypeAAAA:
		k = p.addressKinds[1]
	default:
		return p.service.EitherKind(typ)
	}
	return k, k < policy.AnswerKinds
}

// packedSet is a snapshot.AnswerSet in wire format: records of one type, or a CNAME's target.
type packedSet struct {
	typ     uint16
	single  bool // the answer is one IPv4 address, in address
	address [4]byte
	stride  int
	records []byte // A and AAAA only: complete records of stride bytes each
	data    [][]byte
	cname   []byte
}

// rrset returns the answer set as an RRset with the given TTL. It shares the record data.
func (s *packedSet) rrset(ttl uint32) dnszone.RRset {
	return dnszone.RRset{Type: s.typ, TTL: ttl, Data: s.data}
}

// lastServedResolution is the precision of setUsage.lastServed, in nanoseconds. Between updates, all workers share its
// cache line without writing to it.
const lastServedResolution = 1e6

// markServed records that an answer set was served at now.
func (p *packedService) markServed(set int32, now int64) {
	if last := &p.usage[set].lastServed; now-last.Load() > lastServedResolution {
		last.Store(now)
	}
}

// NewView returns the view for a snapshot. It packs each service's answers on first use, and reuses them until the
// service is recompiled. prev is the previous view, or nil.
func NewView(prev *View, s *snapshot.Snapshot) *View {
	v := &View{snapshot: s, services: packedServices{&s.Services}}
	switch { // buildSecurity comes first, so that large zones are hashed while their names are indexed
	case prev == nil:
		v.signed, v.names = buildSecurity(s, nil), newNameIndex(s)
	case prev.snapshot.SameZones(s):
		v.signed, v.names = prev.signed, prev.names
		return v
	default:
		v.signed, v.names = buildSecurity(s, prev.signed), prev.names.update(s)
	}

	v.attachSecurity()
	return v
}

// packedServices gives access to the packed answers of a snapshot's services, by index into Snapshot.Services.
type packedServices struct {
	list *snapshot.List[snapshot.Service]
}

// At returns the packed answers of service i.
func (p packedServices) At(i int32) *packedService { return packedOf(p.list.At(i)) }

// Len returns the number of services.
func (p packedServices) Len() int { return p.list.Len() }

// All yields the packed answers of all services.
func (p packedServices) All() iter.Seq2[int, *packedService] {
	return func(yield func(int, *packedService) bool) {
		for i, service := range p.list.All() {
			if !yield(i, packedOf(service)) {
				return
			}
		}
	}
}

// packedOf returns a service's packed answers, packing them on first use. All views with that service share the result.
func packedOf(service *snapshot.Service) *packedService {
	if p, ok := service.Memo.Load().(*packedService); ok {
		return p
	}
	service.Memo.CompareAndSwap(nil, packService(service))
	return service.Memo.Load().(*packedService)
}

// packService packs a service's answers, sharing the records with identically steered services.
func packService(service *snapshot.Service) *packedService {
	if service.Common.Load() == nil {
		service.Common.CompareAndSwap(nil, packSets(service.Sets))
	}

	sets := service.Common.Load().([]packedSet)
	p := &packedService{service: service, sets: sets, usage: make([]setUsage, len(sets)), addressKinds: [2]policy.AnswerKind{policy.AnswerKinds, policy.AnswerKinds}}
	for i, typ := range [...]uint16{dnszone.TypeA, dnszone.TypeAAAA} {
		if k, ok := service.EitherKind(typ); ok {
			p.addressKinds[i] = k
		}
	}
	return p
}

// packSets converts answer sets to wire format.
func packSets(sets []snapshot.AnswerSet) []packedSet {
	list := make([]packedSet, len(sets))
	for i, set := range sets {
		out := &list[i]
		if set.CNAME != "" {
			out.cname = []byte(set.CNAME)
			out.typ, out.data = dnszone.TypeCNAME, [][]byte{out.cname}
			continue
		}

		out.typ, out.data = set.Type, set.Data
		if set.Type == dnszone.TypeA || set.Type == dnszone.TypeAAAA {
			out.records, out.stride = wire.Pack(set.Type, set.Data)
			out.single = set.Type == dnszone.TypeA && len(set.Data) == 1
			if out.single {
				out.address = [4]byte(set.Data[0])
			}
		}
	}

	return list
}

// Snapshot returns the snapshot that the view was built from.
func (v *View) Snapshot() *snapshot.Snapshot { return v.snapshot }

// Position returns the position of the view's snapshot. A server never replaces a view with an earlier one.
func (v *View) Position() policy.Position { return v.snapshot.Position }

// MaxTTL returns the largest TTL, in seconds, of the view's answers that include a region, or 0 if there are none.
// After the last worker has left the view, a resolver may use such an answer for that long, plus up to a second. MaxTTL
// scans all services.
func (v *View) MaxTTL(region string) (ttl uint32) {
	for _, p := range v.services.All() {
		for i := range p.service.Sets {
			if set := &p.service.Sets[i]; set.TTL > ttl && slices.Contains(set.Regions, region) {
				ttl = set.TTL
			}
		}
	}
	return ttl
}

// LastServed calls yield for each endpoint of a service that was included in an answer, by this view or an earlier one
// with the same compiled service. at is the time of the last such answer, by Request.Mono, to about a millisecond.
func (v *View) LastServed(service int32, yield func(endpoint string, at int64)) {
	p, ok := v.snapshot.Services.Last(service).Memo.Load().(*packedService)
	if !ok { // never queried
		return
	}

	for i := range p.sets {
		if at := p.usage[i].lastServed.Load(); at != 0 {
			for _, e := range p.service.Sets[i].Endpoints {
				yield(e, at)
			}
		}
	}
}
