package answer

import (
	"iter"
	"slices"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/dnsserver/sigcache"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// View is everything a query needs: a snapshot, and the answers of its
// services packed as records. It never changes.
type View struct {
	snapshot *snapshot.Snapshot
	services packings
	names    *names
	signed   map[policy.Name]*security
}

// packed is the answers of one service.
type packed struct {
	service   *snapshot.Service
	sets      []packedSet          // in common with services that are steered alike
	uses      []use                // by set
	addresses [2]policy.AnswerKind // that decides about A and AAAA; AnswerKinds: none does
}

// use is what one service knows of giving a set.
type use struct {
	last       atomic.Int64 // about when it was given last, by Request.Mono; 0 never
	signatures sigcache.Bookmark
}

// kind is [snapshot.Service.Kind], of the types that are asked for most without a look at the service.
func (p *packed) kind(typ uint16) (k policy.AnswerKind, ok bool) {
	switch typ {
	case policy.TypeA:
		k = p.addresses[0]
	case policy.TypeAAAA:
		k = p.addresses[1]
	default:
		return p.service.Kind(typ)
	}
	return k, k < policy.AnswerKinds
}

// packedSet is a snapshot.AnswerSet as records, or else a CNAME's target.
type packedSet struct {
	typ     uint16
	single  bool // the answer is the one IPv4 address
	address [4]byte
	stride  int
	records []byte // addresses only: what is written as it is
	data    [][]byte
	cname   []byte
}

func (s *packedSet) rrset(ttl uint32) policy.RRset {
	return policy.RRset{Type: s.typ, TTL: ttl, Data: s.data}
}

// lastEvery is how exactly it is known when a set was given last, in
// nanoseconds: between two notes of it all workers share its cache line unchanged.
const lastEvery = 1e6

// given notes that a set is given now.
func (p *packed) given(set int32, now int64) {
	if last := &p.uses[set].last; now-last.Load() > lastEvery {
		last.Store(now)
	}
}

// NewView has the answers of a snapshot packed, each service's when it is first asked for. What was packed is used again
// for as long as the service is the very same. prev is the view before, or nil.
func NewView(prev *View, s *snapshot.Snapshot) *View {
	v := &View{snapshot: s, services: packings{&s.Services}}
	switch { // secure comes first, so that large zones are hashed while their names are seated
	case prev == nil:
		v.signed, v.names = secure(s, nil), newNames(s)
	case prev.snapshot.SameZones(s):
		v.signed, v.names = prev.signed, prev.names
		return v
	default:
		v.signed, v.names = secure(s, prev.signed), prev.names.update(s)
	}
	v.attach()
	return v
}

// packings are the answers of a snapshot's services, by Snapshot.Services.
type packings struct {
	of *snapshot.List[snapshot.Service]
}

// At is the answers of a service.
func (p packings) At(i int32) *packed { return packedOf(p.of.At(i)) }

// Len is how many services there are.
func (p packings) Len() int { return p.of.Len() }

// All goes through the answers of all services.
func (p packings) All() iter.Seq2[int, *packed] {
	return func(yield func(int, *packed) bool) {
		for i, service := range p.of.All() {
			if !yield(i, packedOf(service)) {
				return
			}
		}
	}
}

// packedOf is what every view has of a service.
func packedOf(service *snapshot.Service) *packed {
	if p, ok := service.Memo.Load().(*packed); ok {
		return p
	}
	service.Memo.CompareAndSwap(nil, pack(service))
	return service.Memo.Load().(*packed)
}

func pack(service *snapshot.Service) *packed {
	if service.Common.Load() == nil {
		service.Common.CompareAndSwap(nil, packSets(service.Sets))
	}
	sets := service.Common.Load().([]packedSet)
	p := &packed{service: service, sets: sets, uses: make([]use, len(sets)), addresses: [2]policy.AnswerKind{policy.AnswerKinds, policy.AnswerKinds}}
	for i, typ := range [...]uint16{policy.TypeA, policy.TypeAAAA} {
		if k, ok := service.Kind(typ); ok {
			p.addresses[i] = k
		}
	}
	return p
}

func packSets(sets []snapshot.AnswerSet) []packedSet {
	list := make([]packedSet, len(sets))
	for i, set := range sets {
		out := &list[i]
		if set.CNAME != "" {
			out.cname = []byte(set.CNAME)
			out.typ, out.data = policy.TypeCNAME, [][]byte{out.cname}
			continue
		}
		out.typ, out.data = set.Type, set.Data
		if set.Type == policy.TypeA || set.Type == policy.TypeAAAA {
			out.records, out.stride = wire.Pack(set.Type, set.Data)
			if out.single = set.Type == policy.TypeA && len(set.Data) == 1; out.single {
				out.address = [4]byte(set.Data[0])
			}
		}
	}
	return list
}

// Snapshot is what the view was made of.
func (v *View) Snapshot() *snapshot.Snapshot { return v.snapshot }

// Position orders views: a later one never gives way to an earlier one.
func (v *View) Position() policy.Position { return v.snapshot.Position }

// MaxTTL is the largest TTL, in seconds, that this view hands out for answers
// of a region, 0 if it has none. After the last worker has left the view, a
// resolver may use such an answer for that long, and up to a second more.
// It goes through all services.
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

// LastGiven calls yield for the endpoints in the answers of a service that the
// view, or one before it with the very same answers, has given, with when that
// was last, by Request.Mono, to about a millisecond.
func (v *View) LastGiven(service int32, yield func(endpoint string, at int64)) {
	p, ok := v.snapshot.Services.Last(service).Memo.Load().(*packed)
	if !ok { // nobody has asked for it
		return
	}
	for i := range p.sets {
		if at := p.uses[i].last.Load(); at != 0 {
			for _, e := range p.service.Sets[i].Endpoints {
				yield(e, at)
			}
		}
	}
}
