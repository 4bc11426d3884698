package impact

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// ReducedNames warns of what [LostNames] does not count, and no rule refuses: several names that lose one of their two
// address families, and names that a new delegation or DNAME hides.
func ReducedNames(before, after *policy.State) (warnings []string) {
	var hidden []dnszone.Name
	dropped := map[uint16][]dnszone.Name{}
	for _, zone := range after.Zones.Touched(before.Zones) {
		was, _ := before.Zones.Get(zone)
		is, _ := after.Zones.Get(zone)
		if was == nil || is == nil {
			continue
		}

		for _, key := range is.Owners.Touched(was.Owners) {
			old, _ := was.Owners.Get(key)
			now, _ := is.Owners.Get(key)
			gains := func(typ uint16) bool { return findRRset(old, typ) == nil && findRRset(now, typ) != nil }

			if gains(dnszone.TypeNS) || gains(dnszone.TypeDNAME) {
				hidden = append(hidden, hiddenBy(before, after, was, dnszone.NameOfKey(key))...)
			} else if typ := droppedFamily(old, now); typ != 0 {
				n := dnszone.NameOfKey(key)
				if svc, _ := serviceAt(after, n); svc == nil {
					dropped[typ] = append(dropped[typ], n)
				}
			}
		}
	}

	for _, typ := range []uint16{dnszone.TypeA, dnszone.TypeAAAA} {
		if n := len(dropped[typ]); n > 1 {
			warnings = append(warnings, fmt.Sprintf("%d names lose their %s records, and keep only the other address family: %s",
				n, zonefile.TypeString(typ), dnszone.List(dropped[typ], n)))
		}
	}

	if n := len(hidden); n == 1 {
		warnings = append(warnings, fmt.Sprintf("a new delegation or DNAME hides %s, which is no longer answered here", hidden[0]))
	} else if n > 1 {
		warnings = append(warnings, fmt.Sprintf("a new delegation or DNAME hides %d names, which are no longer answered here: %s",
			n, dnszone.List(hidden, n)))
	}
	return warnings
}

// droppedFamily returns the type of the address records that a name loses while it has the other type, or 0.
func droppedFamily(old, now *dnszone.Owner) uint16 {
	v4, v6 := findRRset(now, dnszone.TypeA) != nil, findRRset(now, dnszone.TypeAAAA) != nil
	switch {
	case v6 && !v4 && findRRset(old, dnszone.TypeA) != nil:
		return dnszone.TypeA
	case v4 && !v6 && findRRset(old, dnszone.TypeAAAA) != nil:
		return dnszone.TypeAAAA
	}
	return 0
}

// hiddenBy returns the names that a zone answered from its records until it got a cut. It leaves out glue, and services,
// which [Overrides] covers.
func hiddenBy(before, after *policy.State, z *dnszone.Zone, cut dnszone.Name) (list []dnszone.Name) {
	glue := nameserversAt(after.ZoneFor(cut), cut)
	eachName(before, z, cut, func(n dnszone.Name) bool {
		_, _, wasHidden := answerOf(before, n)
		_, at, isHidden := answerOf(after, n)
		svc, _ := serviceAt(after, n)
		if !wasHidden && isHidden && at == cut && svc == nil && !slices.Contains(glue, n) {
			list = append(list, n)
		}
		return true
	})
	return list
}
