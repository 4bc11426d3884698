package change

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// failure returns why the prerequisite does not hold in z, or "" if it holds.
func (q Prerequisite) failure(z *dnszone.Zone) string {
	o := z.Owner(q.Name)
	if o == nil {
		o = &dnszone.Owner{}
	}

	set := o.Find(q.Type)
	if set == nil {
		set = &dnszone.RRset{Type: q.Type}
	}

	n, typ := len(set.Data), zonefile.TypeString(q.Type)
	switch q.Require {
	case NameInUse:
		if len(o.RRsets) == 0 {
			return fmt.Sprintf("%s is not in use: it has no records", q.Name)
		}
	case NameNotInUse:
		if len(o.RRsets) > 0 {
			return fmt.Sprintf("%s is in use: it has %s records", q.Name, formatTypes(o))
		}
	case RRsetExists:
		if n == 0 {
			return fmt.Sprintf("%s has no %s records", q.Name, typ)
		}
	case RRsetAbsent:
		if n > 0 {
			return fmt.Sprintf("%s has %s records: %s", q.Name, typ, formatRecords(q.Type, set.Data))
		}
	case RRsetEquals:
		lacking := subtractRecords(q.Type, q.Data, set.Data)
		beyond := subtractRecords(q.Type, set.Data, q.Data)
		var parts []string
		if len(lacking) > 0 {
			parts = append(parts, "lacks "+formatRecords(q.Type, lacking))
		}
		if len(beyond) > 0 {
			parts = append(parts, "has "+formatRecords(q.Type, beyond)+" beyond what is required")
		}
		if len(parts) > 0 {
			return fmt.Sprintf("%s %s %s", q.Name, typ, strings.Join(parts, " and "))
		}
	}

	return ""
}

// applyTo applies the update to z, which must be the caller's own copy.
func (u Update) applyTo(z *dnszone.Zone) error {
	o := z.Owner(u.Name)
	if o == nil {
		o = &dnszone.Owner{}
	}

	set := dnszone.RRset{Type: u.Type, TTL: u.TTL, Data: distinctRecords(u.Type, u.Data)}
	had := o.Find(u.Type)
	switch u.Op {
	case Add:
		if had != nil && u.Type != dnszone.TypeSOA && u.Type != dnszone.TypeCNAME && u.Type != dnszone.TypeDNAME {
			set.Data = append(slices.Clip(had.Data), subtractRecords(u.Type, set.Data, had.Data)...)
		}
	case DeleteRRset:
	case DeleteRecords:
		if had == nil {
			return nil
		}
		set.TTL, set.Data = had.TTL, subtractRecords(u.Type, had.Data, u.Data)
	case DeleteName:
		for _, s := range slices.Clone(o.RRsets) {
			if u.Name == z.Name && (s.Type == dnszone.TypeSOA || s.Type == dnszone.TypeNS) {
				continue
			}
			if err := z.Set(u.Name, dnszone.RRset{Type: s.Type}); err != nil {
				return err
			}
		}
		return nil
	}

	return z.Set(u.Name, set)
}

// distinctRecords returns data without duplicates, keeping the first of each. Names are compared without case.
func distinctRecords(typ uint16, data [][]byte) [][]byte {
	seen := map[string]bool{}
	var out [][]byte
	for _, d := range data {
		if key := string(zonefile.Canonical(typ, d)); !seen[key] {
			seen[key] = true
			out = append(out, d)
		}
	}
	return out
}

// subtractRecords returns the records of list that are not in other.
func subtractRecords(typ uint16, list, other [][]byte) [][]byte {
	exclude := map[string]bool{}
	for _, d := range other {
		exclude[string(zonefile.Canonical(typ, d))] = true
	}

	var out [][]byte
	for _, d := range list {
		if !exclude[string(zonefile.Canonical(typ, d))] {
			out = append(out, d)
		}
	}
	return out
}

// maxListed is how many records, types or objects a message lists.
const maxListed = 3

// formatRecords lists the first few records, for a message.
func formatRecords(typ uint16, data [][]byte) string {
	var list []string
	for _, d := range data[:min(len(data), maxListed)] {
		text, err := zonefile.FormatRData(typ, d)
		if err != nil || len(text) > 100 {
			text = fmt.Sprintf("one of %d octets", len(d))
		}
		list = append(list, text)
	}

	return strings.Join(message.ShortenedOf(list, len(data)), ", ")
}

// formatTypes lists the first few types that an owner has, for a message.
func formatTypes(o *dnszone.Owner) string {
	var list []string
	for _, s := range o.RRsets[:min(len(o.RRsets), maxListed)] {
		list = append(list, zonefile.TypeString(s.Type))
	}
	return strings.Join(message.ShortenedOf(list, len(o.RRsets)), ", ")
}
