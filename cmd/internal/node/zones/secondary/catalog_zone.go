package secondary

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// readCatalog returns the members of a catalog zone. A broken catalog must change nothing (RFC 9432 section 5.1).
func readCatalog(z *dnszone.Zone) (map[dnszone.Name]change.CatalogMember, error) {
	if version := catalogProperty(z, "version", z.Name, dnszone.TypeTXT); len(version) != 1 || string(version[0]) != "\x012" {
		return nil, errors.New(`this is not a version 2 catalog zone: it needs exactly one TXT record at the name "version", with the value "2"`)
	}

	members := map[dnszone.Name]change.CatalogMember{}
	for name, set := range z.SetsOf(dns.TypePTR) {
		if name.Parent() != "\x05zones"+z.Name {
			continue
		}

		m := change.CatalogMember{Zone: dnszone.NameFromRData(set.Data[0]), ID: strings.TrimSuffix(name.String(), "."+name.Parent().String())}
		moves := catalogProperty(z, "coo", name, dns.TypePTR)
		if len(set.Data) > 1 || len(moves) > 1 {
			return nil, fmt.Errorf("the catalog is broken: %s has more than one PTR record", name)
		}
		if _, duplicate := members[m.Zone]; duplicate {
			return nil, fmt.Errorf("the catalog is broken: it lists %s twice", m.Zone)
		}
		if len(moves) == 1 {
			m.MovesTo = dnszone.NameFromRData(moves[0])
		}

		members[m.Zone] = m
		if len(members) > policy.MaxCatalogZones {
			return nil, fmt.Errorf("the catalog is over the limit of %d zones", policy.MaxCatalogZones)
		}
	}

	return members, nil
}

// catalogProperty returns the record data of a type at label.of, or nil.
func catalogProperty(z *dnszone.Zone, label string, of dnszone.Name, typ uint16) [][]byte {
	name := dnszone.Name(append([]byte{byte(len(label))}, label...)) + of
	if !name.Valid() {
		return nil
	}
	if o := z.Owner(name); o != nil && o.Find(typ) != nil {
		return o.Find(typ).Data
	}
	return nil
}

// catalogChanges fills a step with the difference between a catalog zone and the state.
func catalogChanges(s *policy.State, z *dnszone.Zone, step *change.Fetch) error {
	members, err := readCatalog(z)
	if err != nil {
		return err
	}

	for _, f := range s.Fetched.Refs {
		switch m, listed := members[f.Zone]; {
		case f.Catalog != z.Name:
		case !listed:
			step.Dropped = append(step.Dropped, f.Zone)
		case m.ID == f.MemberID && m.MovesTo == f.MovesTo && !f.Held:
			delete(members, f.Zone)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(members)) {
		step.Listed = append(step.Listed, members[name])
	}
	return nil
}
