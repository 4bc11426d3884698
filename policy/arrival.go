package policy

import "encoding/json"

// Arrival holds the next version of a secondary zone while its pieces pass through the Raft log. Building it piece by
// piece keeps each log entry quick to apply. No query is answered from it.
type Arrival struct{ Zone *Zone }

// MarshalJSON encodes the zone's binary form as a JSON string.
func (a Arrival) MarshalJSON() ([]byte, error) {
	wire, err := a.Zone.MarshalBinary()
	if err != nil {
		return nil, err
	}
	return json.Marshal(wire)
}

// UnmarshalJSON decodes the output of MarshalJSON.
func (a *Arrival) UnmarshalJSON(text []byte) (err error) {
	var wire []byte
	if err = json.Unmarshal(text, &wire); err == nil {
		a.Zone, err = ParseZone(wire)
	}
	return err
}

func hashArrival(key string, a Arrival) uint64 { return mix(hashBytes(key) + a.Zone.Owners.Sum()) }

// Patch applies a sequence of owner names and RRsets in binary form. An RRset without data is deleted.
func (z *Zone) Patch(sets []byte) error { return readSets(sets, z.Set) }

// Extend is a faster Patch for names that sort after all existing ones. The owner tree does not log these names as
// changed, so use it only on a zone that has never been served.
func (z *Zone) Extend(sets []byte) error {
	fill := Filler{zone: z}
	if last, _, ok := z.Owners.m.Max(); ok {
		fill.key, fill.unordered = last, last == ""
		// The filler counts children in place, so it needs its own copy of each possible parent.
		for name := NameOfKey(last); name != "" && name.Under(z.Name); name = name.Parent() {
			own := *z.Owner(name)
			z.Owners.Set(name.Key(), &own)
		}
	}
	defer z.Owners.CompactFrom(fill.key) // compacting the whole zone at the end would delay other changes
	defer fill.flushHash()
	return readSets(sets, fill.Set)
}

// readSets decodes a sequence of owner names and RRsets, and calls put for each pair until the first error.
func readSets(sets []byte, put func(Name, RRset) error) error {
	r := zoneReader{b: sets}
	for len(r.b) > 0 && r.err == nil {
		if name, set := r.name(), r.rrset(); r.err == nil {
			r.err = put(name, set)
		}
	}
	return r.err
}
