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
	d := divider{class: class, plain: make([]int32, len(t.places)), others: map[triple]int32{}}
	sides4, sides6 := d.sides(t, prefixes, asns)
	c := &Classes{none: d.parts[d.part(0, 0)].Class}
	var v4 space[uint16] // only its IPv4 half is used
	v4.v4.reserve(len(t.v4.starts) + len(sides4.starts))
	c.v6.reserve(len(t.v6.starts) + len(sides6.starts))

	var since uint32 // first address of the current part
	in := int32(-1)
	zip4(&t.v4, &sides4, func(start, place, side uint32) {
		if in >= 0 {
			d.parts[in].Addresses += float64(start - since)
		}
		in, since = d.part(place, side), start
		v4.v4.append(start, d.parts[in].Class)
	})
	d.parts[in].Addresses += float64(1<<32 - uint64(since))
	c.v4 = newRanges(&v4.v4)

	var since6 word
	in = -1
	zip6(&t.v6, &sides6, func(start word, place, side uint32) {
		if in >= 0 {
			d.parts[in].Nets += start.minus(since6).nets()
		}
		if side == inEmbedding {
			in = -1
			c.v6.append(start, v4.embedded())
			return
		}
		in, since6 = d.part(place, side), start
		c.v6.append(start, d.parts[in].Class)
	})
	d.parts[in].Nets += word{}.minus(since6).nets() // 2^128 wraps to 0; the last part begins after the embeddings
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
	c := &Classes{table: t, of: make([]uint16, len(t.places))}
	c.none = class(0, 0, -1)
	c.of[0] = c.none
	list := slices.Clone(parts)
	for i := range list {
		p := &list[i]
		if p.Class = c.none; p.Place != 0 {
			p.Class = class(p.Place, 0, -1)
		}
		if p.Class >= MaxClasses {
			panic(fmt.Sprintf("geo: class %d for place %d; the largest is %d", p.Class, p.Place, MaxClasses-1))
		}
		c.of[p.Place] = p.Class
	}
	return c, list
}

// nets48 converts a number of IPv6 addresses to a number of /48 networks.
func (w word) nets() float64 { return float64(w.hi)*0x1p-16 + float64(w.lo)*0x1p-80 }

// A divider assigns a Part to each triple of [Table.Divide] in order of first occurrence.
type divider struct {
	class  func(place, asn uint32, prefix int) uint16
	parts  []Part
	plain  []int32 // part index + 1, by place, for triples without AS number or prefix (nearly all addresses)
	others map[triple]int32
	pairs  []pair // by match index; the first has neither AS number nor prefix
}

// match is a requested AS number (or 0) and the index + 1 of a requested prefix (or 0).
type pair struct{ asn, prefix uint32 }

// partKey identifies a part by its place and its index in divider.matches.
type triple struct{ place, side uint32 }

// matchRuns maps every address to an index into d.matches. IPv6 addresses that embed IPv4 addresses map to inEmbedding.
func (d *divider) sides(t *Table, prefixes []netip.Prefix, asns []uint32) (v4 runs4[uint32], v6 runs6[uint32]) {
	byASN := map[uint32]uint32{}
	for _, n := range asns {
		byASN[n] = n
	}
	d.pairs = []pair{{}}
	indexOf := map[pair]uint32{{}: 0}
	v4, v6 = t.over(byASN, prefixes, func(asn, prefix uint32) uint32 {
		p := pair{asn, prefix}
		i, ok := indexOf[p]
		if !ok {
			i = uint32(len(d.pairs))
			indexOf[p] = i
			d.pairs = append(d.pairs, p)
		}
		return i
	})
	return v4, v6.carve(embeddingSpans(), inEmbedding)
}

// part returns the index of the part for a place and match. It creates and classifies the part on first use.
func (d *divider) part(place, side uint32) int32 {
	if side == 0 && d.plain[place] > 0 {
		return d.plain[place] - 1
	}
	return d.rarer(place, side)
}

// partSlow handles new parts and those with an AS number or prefix. It is separate so that part can be inlined.
func (d *divider) rarer(place, side uint32) int32 {
	if i, ok := d.others[triple{place, side}]; ok {
		return i
	}
	i := int32(len(d.parts))
	p := Part{Place: place, ASN: d.pairs[side].asn, Prefix: int(d.pairs[side].prefix) - 1}
	if p.Class = d.class(p.Place, p.ASN, p.Prefix); p.Class >= MaxClasses {
		panic(fmt.Sprintf("geo: class %d for place %d, AS number %d and prefix %d; the largest is %d", p.Class, place, p.ASN, p.Prefix, MaxClasses-1))
	}
	d.parts = append(d.parts, p)
	if side == 0 {
		d.plain[place] = i + 1
	} else {
		d.others[triple{place, side}] = i
	}
	return i
}
