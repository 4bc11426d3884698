package snapshot

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// wildcardState is what a zone keeps so that its wildcard services go on answering names that have only attribute
// leaves below them. Under RFC 4592 alone, a certificate challenge at _acme-challenge.shop.app would stop *.app from
// answering shop.app and the names below it. The zone therefore gets copies of the wildcard at shop.app and *.shop.app.
type wildcardState struct {
	steered bool           // a wildcard has been overlaid on the zone
	scanned *dnszone.Zone  // the records that empty describes, or nil
	empty   []string       // the keys of their empty non-terminals
	copies  []dnszone.Name // the names that hold a copy of a wildcard
}

// copyWildcards renews the copies of wildcard services in the zones that differ from those of prev. It runs last.
func (s *Snapshot) copyWildcards(prev *Snapshot) {
	if s.SameZones(prev) {
		return
	}

	for key, z := range s.zones {
		old := prev.zones[key]
		if z == old || !z.wildcards.steered {
			continue
		}

		z.dropWildcardCopies()
		if old != nil {
			z.wildcards.scanned, z.wildcards.empty = old.wildcards.scanned, old.wildcards.empty
		}

		z.wildcards.scan(z.static)
		if !z.Presigned {
			z.addWildcardCopies()
		}
	}
}

// scan updates the list of empty non-terminals. After the first call, its cost does not depend on the other names.
func (w *wildcardState) scan(static *dnszone.Zone) {
	var keys []string
	if w.scanned == nil {
		for key, o := range static.Owners.All {
			if len(o.RRsets) == 0 {
				keys = append(keys, key)
			}
		}
	} else {
		keys = slices.DeleteFunc(slices.Concat(w.empty, static.Owners.Touched(w.scanned.Owners)), func(key string) bool {
			o, ok := static.Owners.Get(key)
			return !ok || len(o.RRsets) > 0
		})
		slices.Sort(keys)
	}
	w.scanned, w.empty = static, slices.Clone(slices.Compact(keys))
}

// addWildcardCopies copies each wildcard service to the names that attribute leaves take from it.
func (z *Zone) addWildcardCopies() {
	var sources []*dnszone.Owner
	leaves := dnszone.NewAttributeLeaves(z.Owners, z.Name)
	for _, key := range z.wildcards.empty {
		name := dnszone.NameOfKey(key)
		if wildcard, ok := leaves.DisplacedWildcard(name); ok {
			if o, _ := z.Owners.Get(wildcard.Key()); o != nil && o.Service > 0 && !z.Owners.Has(name.WildcardChild().Key()) {
				z.wildcards.copies = append(z.wildcards.copies, name.WildcardChild(), name)
				sources = append(sources, o, o)
			}
		}
	}

	for i, name := range z.wildcards.copies {
		z.edit(name, func(o *dnszone.Owner) { o.RRsets, o.Service = sources[i].RRsets, sources[i].Service })
	}
}

// dropWildcardCopies undoes addWildcardCopies. It must precede any edit that may touch those names.
func (z *Zone) dropWildcardCopies() {
	for _, name := range z.wildcards.copies {
		z.edit(name, func(o *dnszone.Owner) { o.RRsets, o.Service = nil, 0 })
	}
	z.wildcards.copies = nil
}
