package sign

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// Entry is an RRset of a signed zone, without its signatures.
type Entry struct {
	Owner  dnszone.Name
	Set    dnszone.RRset
	Signed bool // false for delegations, glue and other occluded records
}

// SignZone signs a whole zone. It yields each RRset of [Signer.EntriesWithDenial], followed by its signatures, until yield returns
// false.
func (s *Signer) SignZone(z *dnszone.Zone, at time.Time, yield func(dnszone.Name, dnszone.RRset) bool) error {
	if z.SOA() == nil {
		return fmt.Errorf("zone %s has no SOA record", z.Name)
	}

	for e := range s.EntriesWithDenial(z) {
		if !yield(e.Owner, e.Set) {
			break
		}
		if !e.Signed {
			continue
		}

		signatures, err := s.Sign(e.Owner, e.Set, at)
		if err != nil {
			return err
		}
		if !yield(e.Owner, dnszone.RRset{Type: dnszone.TypeRRSIG, TTL: e.Set.TTL, Data: signatures}) {
			break
		}
	}

	return nil
}

// EntriesWithDenial yields a zone's RRsets and its NSEC or NSEC3 chain, without signatures. The apex must already hold the keys.
//
// The SOA comes first, and names follow in canonical order. An NSEC record comes just before the name it points to, and
// NSEC3 records come last. Compact denial needs the private key at query time, so it gets an NSEC chain here.
func (s *Signer) EntriesWithDenial(z *dnszone.Zone) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		soa := z.SOA()
		if soa == nil || !yield(Entry{z.Name, *soa, true}) {
			return
		}

		minimum := binary.BigEndian.Uint32(soa.Data[0][len(soa.Data[0])-4:])
		out := emitter{zone: z.Name, ttl: min(soa.TTL, minimum), yield: yield} // RFC 9077
		var links denialChain = &nsecChain{emitter: out}
		if s.denial == zonesign.DenialNSEC3 {
			links = &nsec3Chain{emitter: out}
		}

		for n := range nodes(z) {
			if !n.occluded && !links.add(n.name, BitmapTypes(s.denial, n.types(), n.cut)) {
				return
			}

			for _, set := range n.sets {
				if dnszone.IsSignatureOrDenial(set.Type) || set.Type == dnszone.TypeSOA {
					continue
				}
				if !yield(Entry{n.name, set, !n.occluded && (!n.cut || set.Type == dnszone.TypeDS)}) {
					return
				}
			}
		}
		links.finish()
	}
}

// node is a name that has records of its own.
type node struct {
	name     dnszone.Name
	sets     []dnszone.RRset
	cut      bool // it is a delegation
	occluded bool // it lies below a delegation or DNAME
}

// types returns the types of the node's RRsets.
func (n node) types() []uint16 {
	types := make([]uint16, len(n.sets))
	for i, set := range n.sets {
		types[i] = set.Type
	}
	return types
}

// nodes yields the names of a zone that have records other than DNSSEC proofs, in canonical order.
func nodes(z *dnszone.Zone) iter.Seq[node] {
	return func(yield func(node) bool) {
		var cover string // the key of the last delegation or DNAME
		for key, o := range z.Owners.All {
			if !slices.ContainsFunc(o.RRsets, func(set dnszone.RRset) bool { return !dnszone.IsSignatureOrDenial(set.Type) }) {
				continue
			}

			n := node{name: dnszone.NameOfKey(key), sets: o.RRsets, occluded: cover != "" && strings.HasPrefix(key, cover)}
			n.cut = n.name != z.Name && o.Find(dnszone.TypeNS) != nil
			if !n.occluded && (n.cut || o.Find(dnszone.TypeDNAME) != nil) {
				cover = key
			}
			if !yield(n) {
				return
			}
		}
	}
}

// denialChain builds a zone's NSEC or NSEC3 chain from its names, which must be added in canonical order.
type denialChain interface {
	add(name dnszone.Name, types []uint16) (more bool)
	finish()
}

// emitter yields the records of a denial chain.
type emitter struct {
	zone  dnszone.Name
	ttl   uint32
	yield func(Entry) bool
}

// emit yields one denial record, and reports whether to continue.
func (e emitter) emit(owner dnszone.Name, typ uint16, data []byte) bool {
	return e.yield(Entry{owner, dnszone.RRset{Type: typ, TTL: e.ttl, Data: [][]byte{data}}, true})
}

// nsecChain is a denialChain that emits each NSEC record as soon as the next name is known.
type nsecChain struct {
	emitter
	last  dnszone.Name
	types []uint16
}

// add emits the previous name's NSEC record, which points to name, and reports whether to continue.
func (c *nsecChain) add(name dnszone.Name, types []uint16) bool {
	more := c.last == "" || c.emit(c.last, dnszone.TypeNSEC, AppendNSEC(nil, []byte(name), c.types))
	c.last, c.types = name, types
	return more
}

// finish emits the last NSEC record, which points back to the apex.
func (c *nsecChain) finish() { c.add(c.zone, nil) }

// nsec3Chain is a denialChain that collects all hashes, and emits the NSEC3 records in finish.
type nsec3Chain struct {
	emitter
	last  dnszone.Name
	links []nsec3Link
}

// nsec3Link is a hashed name with the types for its bitmap.
type nsec3Link struct {
	hash  Hash
	types []uint16
}

// add collects the hashes of name and its new empty non-terminals. Nothing is emitted until finish.
func (c *nsec3Chain) add(name dnszone.Name, types []uint16) bool {
	c.links = append(c.links, nsec3Link{HashName(name), types})
	// Ancestors that the previous name does not share are empty non-terminals (RFC 5155 section 7.1).
	for above := name.Parent(); len(above) > len(c.zone) && !c.last.Under(above); above = above.Parent() {
		c.links = append(c.links, nsec3Link{hash: HashName(above)})
	}
	c.last = name
	return true
}

// finish sorts the hashes and emits the NSEC3 records that link them in a ring.
func (c *nsec3Chain) finish() {
	slices.SortFunc(c.links, func(a, b nsec3Link) int { return bytes.Compare(a.hash[:], b.hash[:]) })
	for i, link := range c.links {
		next := c.links[(i+1)%len(c.links)]
		if !c.emit(link.hash.Owner(c.zone), dnszone.TypeNSEC3, AppendNSEC3(nil, next.hash, link.types)) {
			return
		}
	}
}
