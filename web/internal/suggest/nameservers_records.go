package suggest

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// An rrsetKey names an RRset in one zone. Glue has the same name and type in several.
type rrsetKey struct {
	zone, name dnszone.Name
	typ        uint16
}

// A recordEditor changes records in a copy of a state.
type recordEditor struct {
	before, after *policy.State
	touched       map[rrsetKey]bool
	warnings      []string
}

func (e *recordEditor) warnf(format string, args ...any) {
	e.warnings = append(e.warnings, fmt.Sprintf(format, args...))
}

// in returns the RRset, which has no data if it does not exist.
func (k rrsetKey) in(s *policy.State) dnszone.RRset {
	if o := s.ZoneFor(k.zone).Owner(k.name); o != nil && o.Find(k.typ) != nil {
		return *o.Find(k.typ)
	}
	return dnszone.RRset{Type: k.typ}
}

// set adds a record, or removes it. A new RRset gets the TTL of the zone's NS records.
func (e *recordEditor) set(k rrsetKey, data []byte, present bool) {
	set := k.in(e.after)
	same := func(d []byte) bool {
		return slices.Equal(zonefile.Canonical(k.typ, d), zonefile.Canonical(k.typ, data))
	}
	if slices.ContainsFunc(set.Data, same) == present {
		return
	}
	if e.before.Fetched.Has(k.zone.Key()) {
		e.warnf("%s is a secondary zone, so change %s %s at its primary", k.zone, k.name, zonefile.TypeString(k.typ))
		return
	}

	set.TTL = cmp.Or(k.in(e.before).TTL, rrsetKey{k.zone, k.zone, dnszone.TypeNS}.in(e.before).TTL)
	set.Data = slices.DeleteFunc(slices.Clone(set.Data), same)
	if present {
		set.Data = append(set.Data, data)
	}

	z := e.after.ZoneFor(k.zone).Copy()
	if err := z.Set(k.name, set); err != nil {
		e.warnf("%s cannot be changed: %v", k.name, err)
		return
	}

	e.after.Zones.Set(k.zone.Key(), z)
	e.touched[k] = true
}

// setAddress adds or removes an address of a name in one zone.
func (e *recordEditor) setAddress(zone, name dnszone.Name, a netip.Addr, present bool) {
	e.set(rrsetKey{zone, name, addressType(a)}, a.AsSlice(), present)
}

func addressType(a netip.Addr) uint16 {
	if a.Is4() {
		return dnszone.TypeA
	}
	return dnszone.TypeAAAA
}

// replaceAddress replaces an address of a name wherever it is, also as glue. Without a valid successor it removes it.
func (e *recordEditor) replaceAddress(name dnszone.Name, old, successor netip.Addr) {
	for z := e.after.ZoneFor(name); z != nil; z = e.after.ZoneFor(z.Name.Parent()) {
		if !slices.Contains(z.AddressesOf(name), old) {
			continue
		}

		e.setAddress(z.Name, name, old, false)
		if successor.IsValid() {
			e.setAddress(z.Name, name, successor, true)
		}
	}
}

// changes returns the edits as a batch, which fails if somebody else has changed one of the RRsets.
func (e *recordEditor) changes() []api.ChangeItem {
	keys := slices.SortedFunc(maps.Keys(e.touched), func(a, b rrsetKey) int {
		return cmp.Or(cmp.Compare(a.zone, b.zone), cmp.Compare(a.name, b.name), cmp.Compare(a.typ, b.typ))
	})

	items := []api.ChangeItem{}
	var edit *api.ZoneEdit
	for _, k := range keys {
		was, is := recordTexts(k.in(e.before)), recordTexts(k.in(e.after))
		if slices.Equal(was, is) {
			continue
		}
		if edit == nil || edit.Zone != k.zone.String() {
			edit = &api.ZoneEdit{Zone: k.zone.String()}
			items = append(items, api.ChangeItem{EditZone: edit})
		}

		must := api.Prerequisite{Require: "rrsetEquals", Name: k.name.FQDN(), Type: zonefile.TypeString(k.typ), Records: was}
		if len(was) == 0 {
			must.Require = "rrsetAbsent"
		}

		update := api.Update{Op: "deleteRRset", Name: must.Name, Type: must.Type, Records: is}
		if len(is) > 0 {
			update.Op, update.Ttl = "replace", new(k.in(e.after).TTL)
		}

		edit.Prerequisites = append(edit.Prerequisites, must)
		edit.Updates = append(edit.Updates, update)
	}
	return items
}

// recordTexts returns the sorted records of an RRset in presentation format.
func recordTexts(set dnszone.RRset) (list []string) {
	for _, data := range set.Data {
		text, _ := zonefile.FormatRData(set.Type, data) // stored records are valid
		list = append(list, text)
	}

	slices.Sort(list)
	return list
}
