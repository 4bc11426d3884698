package policy

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// serialFromEnd is the offset of the serial from the end of SOA RDATA (RFC 1035 section 3.3.13).
const serialFromEnd = 20

// Serial returns the serial in the zone's own SOA record, or 0 if it has none.
func (z *Zone) Serial() uint32 {
	soa := z.SOA()
	if soa == nil || len(soa.Data[0]) < serialFromEnd {
		return 0
	}
	return binary.BigEndian.Uint32(soa.Data[0][len(soa.Data[0])-serialFromEnd:])
}

// ServedApex returns the RRsets that are served at a zone's apex: its own, with the managed serial and the DNSSEC keys
// filled in. The caller must not modify them.
func (s *State) ServedApex(z *Zone) []RRset {
	apex := z.Owner(z.Name)
	if apex == nil {
		return nil
	}
	key := z.Name.Key()
	served := Owner{RRsets: slices.Clone(apex.RRsets)}
	if e, soa := s.Editions.Ref(key), served.Find(TypeSOA); e != nil && soa != nil && len(soa.Data[0]) >= serialFromEnd {
		data := bytes.Clone(soa.Data[0])
		binary.BigEndian.PutUint32(data[len(data)-serialFromEnd:], e.Serial)
		soa.Data = [][]byte{data}
	}
	signing := s.Signings.Ref(key)
	if signing == nil {
		return served.RRsets
	}
	sets := slices.DeleteFunc(served.RRsets, func(set RRset) bool {
		return slices.Contains([]uint16{TypeDNSKEY, TypeCDS, TypeCDNSKEY, TypeNSEC3PARAM, TypeNSEC, TypeRRSIG}, set.Type)
	})
	for _, set := range signing.Apex() {
		if set.Data = slices.CompactFunc(slices.SortedFunc(slices.Values(set.Data), bytes.Compare), bytes.Equal); len(set.Data) > 0 {
			sets = append(sets, set)
		}
	}
	slices.SortFunc(sets, func(a, b RRset) int { return int(a.Type) - int(b.Type) })
	return sets
}
