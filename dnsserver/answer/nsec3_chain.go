package answer

import (
	"bytes"
	"cmp"
	"encoding/base32"
	"encoding/binary"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/tidwall/btree"

	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// maxSyncHashNames is the most names that are hashed while a view is being built. A larger zone is hashed in the
// background.
const maxSyncHashNames = 1 << 14

// hashLabelLen is the length of the first label of an NSEC3 record's owner.
const hashLabelLen = 32

// nsec3Params is the RDATA of an NSEC3PARAM record: algorithm, flags, iterations, salt length and salt.
type nsec3Params []byte

// nsec3ParamsOf returns the parameters of a zone's NSEC3 chain, or nil if it has none (RFC 5155 section 4.1).
func nsec3ParamsOf(z *snapshot.Zone) nsec3Params {
	if set := z.Apex.Find(dnszone.TypeNSEC3PARAM); set != nil {
		for _, p := range set.Data {
			if len(p) >= 5 && p[0] == 1 && p[1] == 0 && len(p) == 5+int(p[4]) {
				return p
			}
		}
	}
	return nil
}

func (p nsec3Params) iterations() int { return int(binary.BigEndian.Uint16(p[2:])) }

// hash returns the NSEC3 hash of a wire-format name, with the salt and iterations of p.
func (p nsec3Params) hash(name []byte) sign.Hash { return sign.HashWith(name, p[5:], p.iterations()) }

// matches reports whether an NSEC3 record has these parameters, ignoring its flags.
func (p nsec3Params) matches(record []byte) bool {
	return len(record) > len(p) && record[0] == p[0] && bytes.HasPrefix(record[2:], p[2:])
}

// nsec3Link is one hashed name in an NSEC3 chain.
type nsec3Link struct {
	hash sign.Hash
	key  string // sort key of the name, or in a presigned zone of the NSEC3 owner
}

// compareLinks orders links by hash.
func compareLinks(a, b nsec3Link) int {
	if c := cmp.Compare(binary.BigEndian.Uint64(a.hash[:]), binary.BigEndian.Uint64(b.hash[:])); c != 0 {
		return c
	}
	return bytes.Compare(a.hash[8:], b.hash[8:])
}

// nsec3Chain holds a zone's names in the order of their NSEC3 hashes. Successive versions of a zone share most of it.
type nsec3Chain struct {
	zone    *snapshot.Zone
	apexLen int // length of the apex's sort key
	params  nsec3Params
	done    chan struct{}

	// tree holds the result of linksOf. If it had that type, each package that can reach a View would compile all of the
	// B-tree's methods again.
	tree atomic.Value

	copyMu sync.Mutex // copying links writes a marker, which readers ignore
}

// linksOf returns the links of a chain, or nil until c.done is closed.
func linksOf(c *nsec3Chain) *btree.BTreeG[nsec3Link] {
	links, _ := c.tree.Load().(*btree.BTreeG[nsec3Link])
	return links
}

// newNSEC3Chain returns a zone's chain, which may still be under construction in the background. before is the chain of
// an earlier version, or nil.
func newNSEC3Chain(z *snapshot.Zone, params nsec3Params, before *nsec3Chain) *nsec3Chain {
	c := &nsec3Chain{zone: z, apexLen: len(z.Name.Key()), params: params, done: make(chan struct{})}
	build, quick := c.build, z.Owners.Len() <= maxSyncHashNames
	if before != nil && bytes.Equal(before.params, params) && before.zone.Presigned == z.Presigned {
		if changed, ok := z.Owners.Since(before.zone.Owners); ok {
			build = func() { c.buildIncrementally(before, changed) }
			quick = linksOf(before) != nil
		}
	}

	if quick {
		build()
	} else {
		go build()
	}
	return c
}

// build hashes all names of the zone and publishes the chain.
func (c *nsec3Chain) build() {
	defer close(c.done)

	list := make([]nsec3Link, 0, c.zone.Owners.Len())
	var hiding *string // the last delegation or DNAME
	for key, o := range c.zone.Owners.All {
		if link, ok := c.linkOf(key); ok && c.includes(o, hiding != nil && strings.HasPrefix(key, *hiding)) {
			list = append(list, link)
			if occludes(c.zone, o) {
				hiding = new(key)
			}
		}
	}

	slices.SortFunc(list, compareLinks)
	links := btree.NewBTreeGOptions(func(a, b nsec3Link) bool { return compareLinks(a, b) < 0 }, btree.Options{NoLocks: true})
	for _, link := range list {
		links.Load(link)
	}
	c.tree.Store(links)
}

// buildIncrementally builds the chain from an earlier one and the sort keys that have changed since.
func (c *nsec3Chain) buildIncrementally(before *nsec3Chain, changed []string) {
	defer close(c.done)

	<-before.done

	before.copyMu.Lock()
	links := linksOf(before).IsoCopy()
	before.copyMu.Unlock()

	updateLink := func(key string, o *dnszone.Owner) {
		link, ok := c.linkOf(key)
		if _, by := occludedBy(c.zone, c.apexLen, key); ok && o != nil && c.includes(o, by != nil) {
			links.Set(link)
		} else if ok {
			links.Delete(link)
		}
	}

	slices.Sort(changed)
	for _, key := range slices.Compact(changed) {
		oldOwner, _ := before.zone.Owners.Get(key)
		newOwner, _ := c.zone.Owners.Get(key)
		updateLink(key, newOwner)
		if occludes(before.zone, oldOwner) != occludes(c.zone, newOwner) {
			c.zone.Owners.Ascend(key, func(below string, o *dnszone.Owner) bool {
				updateLink(below, o)
				return strings.HasPrefix(below, key)
			})
		}
	}
	c.tree.Store(links)
}

// linkOf returns the link for the name with the given sort key. In a presigned zone, it returns false for names that
// cannot own an NSEC3 record.
func (c *nsec3Chain) linkOf(key string) (link nsec3Link, ok bool) {
	link.key = key
	if !c.zone.Presigned {
		var name wireName
		name.setKey(key)
		link.hash = c.params.hash(name.suffix(0))
		return link, true
	}

	if len(key) != c.apexLen+hashLabelLen+1 {
		return link, false
	}

	hash, err := base32.HexEncoding.DecodeString(strings.ToUpper(key[c.apexLen : c.apexLen+hashLabelLen]))
	ok = err == nil && copy(link.hash[:], hash) == len(link.hash)
	return link, ok
}

// includes reports whether an owner belongs in the chain. occluded reports whether it lies below a delegation or DNAME.
func (c *nsec3Chain) includes(o *dnszone.Owner, occluded bool) bool {
	if !c.zone.Presigned {
		return !occluded
	}
	set := o.Find(dnszone.TypeNSEC3)
	return set != nil && slices.ContainsFunc(set.Data, c.params.matches)
}

// find returns the link that matches or covers a hash. The chain must be ready.
func (c *nsec3Chain) find(hash sign.Hash) (link nsec3Link, ok bool) {
	links := linksOf(c)
	links.Descend(nsec3Link{hash: hash}, func(l nsec3Link) bool {
		link, ok = l, true
		return false
	})
	if !ok {
		return links.Max()
	}
	return link, true
}

// nextHash returns the hash that follows the given one in the chain, wrapping around at the end.
func (c *nsec3Chain) nextHash(hash sign.Hash) sign.Hash {
	links := linksOf(c)
	next, _ := links.Min()
	links.Ascend(nsec3Link{hash: incrementHash(hash)}, func(l nsec3Link) bool {
		next = l
		return false
	})
	return next.hash
}

// incrementHash returns hash plus one, as a big-endian number that wraps around.
func incrementHash(hash sign.Hash) sign.Hash {
	for i := len(hash) - 1; i >= 0; i-- {
		hash[i]++
		if hash[i] != 0 {
			break
		}
	}
	return hash
}
