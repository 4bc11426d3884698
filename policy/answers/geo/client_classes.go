package geo

import (
	"fmt"
	"net/netip"
	"slices"
)

// Part is the set of addresses that share a place, an AS number and a prefix. [Table.Divide] returns one for each
// combination that occurs.
type Part struct {
	Place     uint32 // index into Places
	ASN       uint32 // one of the requested AS numbers, or 0 for any other
	Prefix    int    // index of the most specific requested prefix, or -1
	Class     uint16
	Addresses float64 // number of IPv4 addresses
	Nets      float64 // number of IPv6 /48 networks, except those that embed IPv4 addresses
}

// Divide groups all addresses into classes by three properties: their place, their AS number if it is in asns
// (otherwise 0), and the index of the most specific of prefixes that contains them (the first of equal prefixes, or
// -1). IPv6 prefixes that embed IPv4 addresses count as the IPv4 prefix.
//
// class assigns a class below [MaxClasses] to each such triple. It is called once per triple: first for (0, 0, -1), the
// triple of the zero Addr, and then in order of first occurrence by address, IPv4 first. The returned parts are the
// triples that occur, in that order.
//
// Divide scans all runs once, which takes tens of milliseconds for a country table and tenths of a second for a city
// table. Call it when places change, never for a change of health.
//
// It panics if a class is out of range, which is a bug in the caller and not in the data.
func (t *Table) Divide(prefixes []netip.Prefix, asns []uint32, class func(place, asn uint32, prefix int) uint16) (*Classes, []Part) {
	d := divider{class: class, byPlace: make([]int32, len(t.places)), byKey: map[partKey]int32{}}
	matches4, matches6 := d.matchRuns(t, prefixes, asns)
	c := &Classes{zeroAddrClass: d.parts[d.part(0, 0)].Class}
	var v4 addrMap[uint16] // only its IPv4 half is used
	v4.v4.reserve(len(t.v4.starts) + len(matches4.starts))
	c.v6.reserve(len(t.v6.starts) + len(matches6.starts))

	var partStart uint32 // first address of the current part
	current := int32(-1)
	zip4(&t.v4, &matches4, func(start, place, matchIndex uint32) {
		if current >= 0 {
			d.parts[current].Addresses += float64(start - partStart)
		}
		current, partStart = d.part(place, matchIndex), start
		v4.v4.append(start, d.parts[current].Class)
	})
	d.parts[current].Addresses += float64(1<<32 - uint64(partStart))
	c.v4 = newClassTable4(&v4.v4)

	var partStart6 uint128
	current = -1
	zip6(&t.v6, &matches6, func(start uint128, place, matchIndex uint32) {
		if current >= 0 {
			d.parts[current].Nets += start.minus(partStart6).nets48()
		}

		if matchIndex == inEmbedding {
			current = -1
			c.v6.append(start, v4.embeddingValue())
			return
		}

		current, partStart6 = d.part(place, matchIndex), start
		c.v6.append(start, d.parts[current].Class)
	})
	d.parts[current].Nets += uint128{}.minus(partStart6).nets48() // 2^128 wraps to 0; the last part begins after the embeddings
	c.v6.finish()

	if p := &d.parts[0]; p.Addresses == 0 && p.Nets == 0 {
		d.parts = d.parts[1:] // no address has the triple (0, 0, -1)
	}
	return c, d.parts
}

// Fold is like [Table.Divide] by place alone, but needs only two bytes per place and does not scan the addresses. Use
// it when a table must be divided in very many ways. Lookups return the prefix of the place, so scopes are longer than
// necessary where neighbouring places share a class. parts must be the result of Divide without prefixes or AS numbers.
func (t *Table) Fold(parts []Part, class func(place, asn uint32, prefix int) uint16) (*Classes, []Part) {
	c := &Classes{table: t, classOfPlace: make([]uint16, len(t.places))}
	c.zeroAddrClass = class(0, 0, -1)
	c.classOfPlace[0] = c.zeroAddrClass
	list := slices.Clone(parts)
	for i := range list {
		p := &list[i]
		p.Class = c.zeroAddrClass
		if p.Place != 0 {
			p.Class = class(p.Place, 0, -1)
		}
		if p.Class >= MaxClasses {
			panic(fmt.Sprintf("geo: class %d for place %d; the largest is %d", p.Class, p.Place, MaxClasses-1))
		}
		c.classOfPlace[p.Place] = p.Class
	}

	return c, list
}

// nets48 converts a number of IPv6 addresses to a number of /48 networks.
func (w uint128) nets48() float64 { return float64(w.hi)*0x1p-16 + float64(w.lo)*0x1p-80 }

// A divider assigns a Part to each triple of [Table.Divide] in order of first occurrence.
type divider struct {
	class   func(place, asn uint32, prefix int) uint16
	parts   []Part
	byPlace []int32 // part index + 1, by place, for triples without AS number or prefix (nearly all addresses)
	byKey   map[partKey]int32
	matches []match // by match index; the first has neither AS number nor prefix
}

// match is a requested AS number (or 0) and the index + 1 of a requested prefix (or 0).
type match struct{ asn, prefix uint32 }

// partKey identifies a part by its place and its index in divider.matches.
type partKey struct{ place, match uint32 }

// matchRuns maps every address to an index into d.matches. IPv6 addresses that embed IPv4 addresses map to inEmbedding.
func (d *divider) matchRuns(t *Table, prefixes []netip.Prefix, asns []uint32) (v4 runs4[uint32], v6 runs6[uint32]) {
	byASN := map[uint32]uint32{}
	for _, n := range asns {
		byASN[n] = n
	}

	d.matches = []match{{}}
	indexOf := map[match]uint32{{}: 0}
	v4, v6 = t.combineRuns(byASN, prefixes, func(asn, prefix uint32) uint32 {
		p := match{asn, prefix}
		i, ok := indexOf[p]
		if !ok {
			i = uint32(len(d.matches))
			indexOf[p] = i
			d.matches = append(d.matches, p)
		}
		return i
	})
	return v4, v6.overwrite(embeddingSpans(), inEmbedding)
}

// part returns the index of the part for a place and match. It creates and classifies the part on first use.
func (d *divider) part(place, matchIndex uint32) int32 {
	if matchIndex == 0 && d.byPlace[place] > 0 {
		return d.byPlace[place] - 1
	}
	return d.partSlow(place, matchIndex)
}

// partSlow handles new parts and those with an AS number or prefix. It is separate so that part can be inlined.
func (d *divider) partSlow(place, matchIndex uint32) int32 {
	if i, ok := d.byKey[partKey{place, matchIndex}]; ok {
		return i
	}

	i := int32(len(d.parts))
	p := Part{Place: place, ASN: d.matches[matchIndex].asn, Prefix: int(d.matches[matchIndex].prefix) - 1}
	p.Class = d.class(p.Place, p.ASN, p.Prefix)
	if p.Class >= MaxClasses {
		panic(fmt.Sprintf("geo: class %d for place %d, AS number %d and prefix %d; the largest is %d", p.Class, place, p.ASN, p.Prefix, MaxClasses-1))
	}

	d.parts = append(d.parts, p)
	if matchIndex == 0 {
		d.byPlace[place] = i + 1
	} else {
		d.byKey[partKey{place, matchIndex}] = i
	}
	return i
}
