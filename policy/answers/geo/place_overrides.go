package geo

import (
	"fmt"
	"net/netip"
)

// Override assigns the addresses of a prefix or an autonomous system to a place, regardless of the database. Examples
// are an office behind a tunnel, a private network, or a resolver whose clients are elsewhere.
type Override struct {
	Prefix netip.Prefix // the addresses to override, if valid
	ASN    uint32       // used if Prefix is invalid; must be above 0
	Place  Place        // a missing continent or point defaults to the country's
}

// String returns the override's subject: "192.0.2.0/24" or "AS64500".
func (o *Override) String() string {
	if o.Prefix.IsValid() {
		return o.Prefix.Masked().String()
	}
	return fmt.Sprintf("AS%d", o.ASN)
}

// Override returns a copy of t whose overrides are replaced by list. A longer prefix wins over a shorter one, any
// prefix over an AS number, and both over the database. Of two overrides for the same addresses, the first wins. An
// IPv6 prefix that embeds IPv4 addresses counts as the IPv4 prefix, because clients are looked up that way. Overrides
// by AS number need a table with AS numbers.
func (t *Table) Override(list []Override) *Table {
	data := t.withoutOverrides()
	if len(list) == 0 {
		return data
	}

	by4, by6 := data.overrideRuns(list)
	o := &Table{source: data.source, asns: data.asns, base: data, overrides: list}
	var placeOf []uint32
	o.places, placeOf = data.placesWith(list)
	own := make([]Place, len(list))
	for i, place := range placeOf {
		own[i] = o.places[place]
	}

	o.areas = areasOf(own)
	at := func(place, by uint32) uint32 {
		if by == 0 {
			return place
		}
		return placeOf[by-1]
	}

	var v4 runs4[uint32]
	var v6 runs6[uint32]
	zip4(&data.v4, &by4, func(start, place, by uint32) { v4.append(start, at(place, by)) })
	zip6(&data.v6, &by6, func(start uint128, place, by uint32) { v6.append(start, at(place, by)) })
	o.addrMap, o.overrideAt = newAddrMap(v4, v6), newAddrMap(by4, by6)
	return o
}

// withoutOverrides returns the underlying table that has only the database's places.
func (t *Table) withoutOverrides() *Table {
	if t.base != nil {
		return t.base
	}
	return t
}

// overrideRuns maps every address to the index + 1 of the override that applies to it, or to 0 if none does.
func (t *Table) overrideRuns(list []Override) (v4 runs4[uint32], v6 runs6[uint32]) {
	prefixes := make([]netip.Prefix, len(list)) // invalid for overrides by AS number, so they match nothing
	byASN := map[uint32]uint32{}
	for i, o := range list {
		prefixes[i] = o.Prefix
		if _, ok := byASN[o.ASN]; !ok && !o.Prefix.IsValid() && o.ASN > 0 {
			byASN[o.ASN] = uint32(i + 1)
		}
	}

	return t.combineRuns(byASN, prefixes, func(asn, prefix uint32) uint32 {
		if prefix > 0 {
			return prefix
		}
		return asn
	})
}

// placesWith returns the table's places extended by those of the overrides, and the index of each override's place.
func (t *Table) placesWith(list []Override) (places []Place, placeOf []uint32) {
	indexOf := map[Place]uint32{}
	for _, o := range list {
		indexOf[o.Place.withCountryDefaults()] = inEmbedding // not known yet
	}

	for i, p := range t.places {
		if _, ok := indexOf[p]; ok {
			indexOf[p] = uint32(i)
		}
	}

	places = t.places[:len(t.places):len(t.places)]
	for _, o := range list {
		p := o.Place.withCountryDefaults()
		if indexOf[p] == inEmbedding {
			indexOf[p] = uint32(len(places))
			places = append(places, p)
		}
		placeOf = append(placeOf, indexOf[p])
	}
	return places, placeOf
}

// combineRuns maps every address to join(asn, prefix). asn is the value in byASN for the address's AS number, or 0.
// prefix is the index + 1 of the longest of prefixes that contains the address, or 0.
func (t *Table) combineRuns(byASN map[uint32]uint32, prefixes []netip.Prefix, join func(asn, prefix uint32) uint32) (v4 runs4[uint32], v6 runs6[uint32]) {
	prefix4, prefix6 := longestMatchRuns(prefixes)
	asn4 := runs4[uint32]{starts: []uint32{0}, values: []uint32{0}}
	asn6 := runs6[uint32]{starts: []uint128{{}}, values: []uint32{0}}
	if t.asns != nil && len(byASN) > 0 {
		asn4, asn6 = t.asns.v4, t.asns.v6
	}
	zip4(&asn4, &prefix4, func(start, asn, prefix uint32) { v4.append(start, join(byASN[asn], prefix)) })
	zip6(&asn6, &prefix6, func(start uint128, asn, prefix uint32) { v6.append(start, join(byASN[asn], prefix)) })
	return v4, v6
}

// Finding is everything that a table knows about an address.
type Finding struct {
	Place    Place
	ASN      uint32       // autonomous system number, or 0 if unknown
	Bits     int          // length of the widest prefix around the address that has the same place
	Override string       // the override that applied, "192.0.2.0/24" or "AS64500"; "" if none did
	Network  netip.Prefix // the widest prefix around the address with one place in the database, ignoring overrides
}

// Find is like [Table.Lookup], but also returns the details that explain the result. It returns the zero Finding for
// the zero Addr.
func (t *Table) Find(a netip.Addr) Finding {
	if !a.IsValid() {
		return Finding{}
	}

	a = a.WithZone("")
	place, bits := t.lookup(a)
	f := Finding{Place: t.places[place], Bits: bits}
	if t.asns != nil {
		f.ASN, _ = t.asns.lookup(a)
	}

	if t.base != nil {
		_, bits = t.base.lookup(a)
		if by, _ := t.overrideAt.lookup(a); by > 0 {
			f.Override = t.overrides[by-1].String()
		}
	}

	f.Network = netip.PrefixFrom(a, bits).Masked()
	return f
}
