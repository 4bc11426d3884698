package change

import (
	"bytes"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/zonefile"
)

// maxUpdatedSet is the size in bytes up to which updates can grow a record set. It leaves a message room for signatures.
const maxUpdatedSet = 60_000

// updating is a zone during a dynamic update. Edits collect in maps, so each takes constant time.
type updating struct {
	d       *making
	zone    *policy.Zone // before the update
	steered map[policy.Name][]uint16
	owners  map[policy.Name]map[uint16]*looseSet
	edited  map[policy.Name]int
}

// looseSet is a record set with at least one record.
type looseSet struct {
	ttl     uint32
	records map[string][]byte // by canonical form
}

func (s *looseSet) data() [][]byte {
	if s == nil {
		return nil
	}
	return slices.SortedFunc(maps.Values(s.records), bytes.Compare)
}

func (d *making) beginUpdate(z *policy.Zone, records []UpdateRecord) *updating {
	u := &updating{
		d: d, zone: z, steered: map[policy.Name][]uint16{},
		owners: map[policy.Name]map[uint16]*looseSet{}, edited: map[policy.Name]int{},
	}
	names := make([]policy.Name, len(records))
	for i, r := range records {
		names[i] = r.Name
	}
	for name, id := range d.SteeredBy(names...) {
		if d.ZoneFor(name) == z {
			u.steered[name] = d.steeredTypes(&d.Services.Ref(id).Spec)
		}
	}
	return u
}

// steeredTypes are the types that a service can answer with, whatever its health.
func (d *making) steeredTypes(s *policy.Service) (types []uint16) {
	for k := range policy.AnswerKinds {
		if d.AnyEndpoint(s, func(e *policy.Endpoint) bool { return e.Has(k) || e.Flattens() && k.Family() }) {
			types = append(types, k.Type())
		}
	}
	if d.AnyEndpoint(s, (*policy.Endpoint).Alias) {
		types = append(types, policy.TypeCNAME)
	}
	return types
}

// before is what a name had before the update, as clients saw it.
func (u *updating) before(name policy.Name) *policy.Owner {
	if name == u.zone.Name {
		return &policy.Owner{RRsets: u.d.ServedApex(u.zone)}
	}
	if o := u.zone.Owner(name); o != nil {
		return o
	}
	return &policy.Owner{}
}

// owner is what a name has now, by type.
func (u *updating) owner(name policy.Name) map[uint16]*looseSet {
	if u.owners[name] == nil {
		u.owners[name] = map[uint16]*looseSet{}
		for _, set := range u.before(name).RRsets {
			loose := &looseSet{set.TTL, map[string][]byte{}}
			for _, data := range set.Data {
				loose.records[string(zonefile.Canonical(set.Type, data))] = data
			}
			u.owners[name][set.Type] = loose
		}
	}
	return u.owners[name]
}

func (u *updating) has(name policy.Name, typ uint16) bool {
	return u.owner(name)[typ] != nil || slices.Contains(u.steered[name], typ)
}

// generated reports whether a record set belongs to DNSSEC signing.
func (u *updating) generated(name policy.Name, typ uint16) bool {
	switch typ {
	case policy.TypeRRSIG, policy.TypeNSEC, policy.TypeNSEC3:
		return true
	case policy.TypeDNSKEY, policy.TypeCDS, policy.TypeCDNSKEY, policy.TypeNSEC3PARAM:
		return name == u.zone.Name && u.d.Signings.Has(name.Key())
	}
	return false
}

func (u *updating) essential(name policy.Name, typ uint16) bool {
	return name == u.zone.Name && (typ == policy.TypeSOA || typ == policy.TypeNS)
}

// deletable lists the types that go when a name is deleted.
func (u *updating) deletable(name policy.Name) []uint16 {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(u.owner(name))), func(typ uint16) bool {
		return u.essential(name, typ) || u.generated(name, typ)
	})
}

// edit follows RFC 2136 section 3.4.2.
func (u *updating) edit(r UpdateRecord) {
	u.edited[r.Name] = 0
	sets, key := u.owner(r.Name), string(zonefile.Canonical(r.Type, r.Data))
	set := sets[r.Type]
	switch {
	case r.Class == classIN:
		if u.ignores(r) {
			return
		}
		if set == nil || r.Type == policy.TypeSOA || r.Type == policy.TypeCNAME || r.Type == policy.TypeDNAME {
			set = &looseSet{records: map[string][]byte{}}
		}
		sets[r.Type], set.ttl, set.records[key] = set, r.TTL, r.Data
		if r.TTL > policy.MaxTTL { // RFC 2181 section 8
			set.ttl = 0
		}
	case r.Type == policy.TypeANY:
		for _, typ := range u.deletable(r.Name) {
			delete(sets, typ)
		}
	case set == nil:
	case r.Class == classNone && len(set.records) > 1:
		delete(set.records, key)
	case !u.essential(r.Name, r.Type):
		if _, last := set.records[key]; last || r.Class == classAny {
			delete(sets, r.Type)
		}
	}
}

// ignores reports whether adding a record does nothing.
func (u *updating) ignores(r UpdateRecord) bool {
	sets := u.owner(r.Name)
	switch {
	case r.Type == policy.TypeCNAME:
		for typ := range sets {
			if !besideCNAME(typ) {
				return true
			}
		}
	case r.Type == policy.TypeSOA:
		return sets[r.Type] == nil || int32(soaField(r.Data, soaSerial)-soaField(sets[r.Type].data()[0], soaSerial)) <= 0
	case r.Type == policy.TypeDS && r.Name == u.zone.Name, r.Name.Wildcard() && (r.Type == policy.TypeNS || r.Type == policy.TypeDNAME):
		return true
	}
	return sets[policy.TypeCNAME] != nil && !besideCNAME(r.Type)
}

func besideCNAME(typ uint16) bool {
	const typeKEY = 25
	return typ == policy.TypeCNAME || typ == policy.TypeRRSIG || typ == policy.TypeNSEC || typ == typeKEY
}

// Fields of an SOA record, as offsets from its end.
const (
	soaSerial  = 20
	soaMinimum = 4
)

func soaField(data []byte, fromEnd int) uint32 {
	if len(data) < fromEnd {
		return 0
	}
	return binary.BigEndian.Uint32(data[len(data)-fromEnd:])
}

// commit stores the edited zone, if it differs and can be served.
func (u *updating) commit() error {
	z := u.zone.Copy()
	for i, name := range slices.Sorted(maps.Keys(u.edited)) {
		u.edited[name] = i
		if err := u.store(z, name); err != nil {
			return err
		}
	}
	if z.Owners.Sum() == u.zone.Owners.Sum() {
		return nil
	}
	if refusal, ok := u.d.edited(u.zone, z, u.edited).(*policy.Error); ok {
		return denied.errorf("%s", refusal.Problems[0].Text())
	}
	for _, server := range u.d.unreachableServers(z) {
		if !slices.Contains(u.d.unreachableServers(u.zone), server) {
			return denied.errorf("the name server %s would have no address in the zone", server)
		}
	}
	return u.d.putEdited(z)
}

// store writes the sets of a name that have changed.
func (u *updating) store(z *policy.Zone, name policy.Name) error {
	was, sets, is := u.before(name), u.owner(name), &policy.Owner{}
	if sets[policy.TypeNS] == nil && (was.Find(policy.TypeNS) != nil || was.Find(policy.TypeDS) == nil) {
		delete(sets, policy.TypeDS) // it goes with its delegation, and does not come without one
	}
	for typ, set := range sets {
		is.RRsets = append(is.RRsets, policy.RRset{Type: typ, TTL: set.ttl, Data: set.data()})
	}
	for _, typ := range typesOfBoth(was, is) {
		old, set := was.Find(typ), is.Find(typ)
		switch {
		case set == nil:
			set = &policy.RRset{Type: typ}
		case old != nil && sameSet(*old, *set):
			continue
		case zonefile.AnswerSize(z.Name, name, *set) > maxUpdatedSet && (old == nil || len(set.Data) >= len(old.Data)):
			return denied.errorf("%s %s would exceed the limit of %d bytes", name, zonefile.TypeString(typ), maxUpdatedSet)
		}
		if err := z.Set(name, *set); err != nil {
			return err
		}
	}
	return nil
}

// unreachableServers lists the zone's name servers that lie within it and have no address.
func (d *making) unreachableServers(z *policy.Zone) (names []policy.Name) {
	servers := z.Owner(z.Name).Find(policy.TypeNS)
	if servers == nil {
		return nil
	}
	for _, data := range servers.Data {
		name := policy.Name(zonefile.Canonical(policy.TypeNS, data))
		if name.Valid() && name.Under(z.Name) && !addressable(z, name) && len(d.SteeredBy(name)) == 0 {
			names = append(names, name)
		}
	}
	return names
}

// addressable reports whether a name has addresses, of its own or by a wildcard, or is delegated.
func addressable(z *policy.Zone, name policy.Name) bool {
	encloser := name
	for z.Owner(encloser) == nil {
		encloser = encloser.Parent()
	}
	for n := encloser; n != z.Name; n = n.Parent() {
		if z.Owner(n).Find(policy.TypeNS) != nil {
			return true
		}
	}
	if encloser != name {
		name = "\x01*" + encloser
	}
	o := z.Owner(name)
	return o != nil && (o.Find(policy.TypeA) != nil || o.Find(policy.TypeAAAA) != nil)
}
