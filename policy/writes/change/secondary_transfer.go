package change

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"reflect"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// RecordFetches records the leader's refreshes of secondary zones. It creates no revision and is not audited, because a
// busy primary would push the operators' changes out of the history.
type RecordFetches struct {
	Fetches []Fetch
}

// Fetch is one step in the refresh of a zone. With only Zone and Asked, it re-evaluates the zone's expiry.
type Fetch struct {
	Zone    dnszone.Name              `json:"zone"`
	Asked   uint64                    `json:"asked"`             // Fetched.Asked when the refresh began
	Done    bool                      `json:"done,omitempty"`    // the refresh has ended
	Problem string                    `json:"problem,omitempty"` // why the refresh failed
	Blocked bool                      `json:"blocked,omitempty"` // it ended because of StillBlocked; from feature.Guards
	Version *policy.CompletedTransfer `json:"version,omitempty"` // set if the zone was transferred

	// Records come in one or more steps. They are served once the last one arrives.
	Sets      []byte `json:"-"`                   // for Zone.Extend if Whole, else for Zone.Patch
	Whole     bool   `json:"whole,omitempty"`     // they replace the zone
	Continues bool   `json:"continues,omitempty"` // earlier steps brought some records
	Sum       uint64 `json:"sum,omitempty"`       // checksum of the finished zone

	// A catalog brings these instead.
	Listed  []CatalogMember `json:"listed,omitempty"` // new or changed members
	Dropped []dnszone.Name  `json:"dropped,omitempty"`
}

// MarshalBinary encodes each step as JSON followed by its RRsets, both prefixed with their length.
func (b RecordFetches) MarshalBinary() (out []byte, _ error) {
	for _, f := range b.Fetches {
		head, err := json.Marshal(f)
		if err != nil {
			return nil, err
		}
		for _, part := range [][]byte{head, f.Sets} {
			out = append(binary.AppendUvarint(out, uint64(len(part))), part...)
		}
	}
	return out, nil
}

// UnmarshalBinary decodes the output of MarshalBinary.
func (b *RecordFetches) UnmarshalBinary(in []byte) error {
	for len(in) > 0 {
		var parts [2][]byte
		for i := range parts {
			n, used := binary.Uvarint(in)
			if used <= 0 || n > uint64(len(in)-used) {
				return errors.New("a transfer step is truncated")
			}
			parts[i], in = in[used:used+int(n)], in[used+int(n):]
		}

		f := Fetch{Sets: parts[1]}
		if err := json.Unmarshal(parts[0], &f); err != nil {
			return err
		}
		b.Fetches = append(b.Fetches, f)
	}

	return nil
}

func (b RecordFetches) apply(tx *txn) error {
	tx.isTransfer = true
	steered := tx.steeredNameLookup()
	for _, step := range b.Fetches {
		key := step.Zone.Key()
		f, ok := tx.Fetched.Get(key)
		if !ok || f.Asked != step.Asked {
			continue
		}

		if step.Done {
			tx.finishFetch(&f, step, steered)
			tx.Arrivals.Delete(key)
		} else if len(step.Sets) > 0 {
			if z := tx.assembleZone(step); z != nil { // otherwise the last step finds a wrong checksum
				tx.Arrivals.Set(key, policy.PendingTransfer{Zone: z})
			}
		}

		f.Expired = tx.SecondaryZoneExpired(&f, tx.Clock)
		tx.Fetched.Set(key, f)
	}

	return nil
}

// assembleZone returns the zone in transfer with a step's records added, or nil if they cannot be applied.
func (tx *txn) assembleZone(step Fetch) *dnszone.Zone {
	z, _ := tx.Zones.Get(step.Zone.Key())
	if step.Continues {
		arrival, _ := tx.Arrivals.Get(step.Zone.Key())
		z = arrival.Zone
	} else if step.Whole {
		z = dnszone.New(step.Zone)
	}

	if z == nil {
		return nil
	}

	z = z.Copy()
	add := z.Patch
	if step.Whole {
		add = z.Extend
	}
	if add(step.Sets) != nil {
		return nil
	}
	return z
}

// finishFetch applies the last step of a refresh, and updates the zone's status in f.
func (tx *txn) finishFetch(f *policy.SecondaryZoneState, step Fetch, steered steeredNameFunc) {
	f.Pending = false
	f.Blocked = step.Blocked
	f.Problem = step.Problem

	switch {
	case step.Problem == "" || tx.Feature < feature.Codes:
		f.Why = nil
	case !step.Blocked: // else it is still blocked for the same reason
		f.Why = &message.Reason{Code: "refresh-failed"}
	}

	f.Full = f.Full && f.Catalog != "" && step.Problem != "" // a catalog asks for a reset only once
	switch {
	case step.Version == nil:
	case tx.IsCatalog(f.Zone):
		tx.applyCatalog(f, step, steered)
	default:
		tx.finishTransfer(f, step, steered)
	}

	if f.Problem == "" || f.Blocked { // the primary is alive, so the zone must not expire
		f.Refreshed = tx.Clock
	}
	if f.Problem != "" {
		f.Failing = cmp.Or(f.Failing, tx.Clock)
		return
	}

	f.Failing = 0
	if step.Version != nil {
		f.Last, f.Transferred = step.Version, tx.Clock
	}
}

// finishTransfer starts serving a completely transferred zone, or records in f why it cannot.
func (tx *txn) finishTransfer(f *policy.SecondaryZoneState, step Fetch, steered steeredNameFunc) {
	z := tx.assembleZone(step)
	if z == nil || z.Owners.Sum() != step.Sum || z.SOA() == nil {
		f.Problem, f.Why = tx.Explain(message.Coded("transfer-interrupted", "the transfer was interrupted while the zone was being replicated to the cluster's nodes; it will be repeated"))
		return
	}

	old, existed := tx.Zones.Get(f.Zone.Key())
	if existed && old.Owners.Sum() == z.Owners.Sum() {
		return
	}

	if tx.Presigned(z) && !(existed && old.Signed()) {
		if name := steered(f.Zone); name != "" {
			f.Blocked = true
			f.Problem, f.Why = tx.Explain(blockedText(z.Serial(), name))
			return
		}

		if text, falls := fallingSerialText(tx.State, f.Zone, z.Serial()); falls {
			f.Blocked = true
			f.Problem, f.Why = tx.Explain(text)
			return
		}
	}

	z.ID = tx.assignID("zone/" + z.Name.String())
	z.Rev = tx.Revision
	if existed {
		z.Rev = max(z.Rev, old.Rev+1)
	}
	tx.Zones.Set(f.Zone.Key(), z)
}

// StillBlocked reports whether a transfer of this serial would be blocked for the same reason as the last one, and so
// can be skipped.
func StillBlocked(s *policy.State, f *policy.SecondaryZoneState, serial uint32) bool {
	if s.Feature < feature.Guards || !f.Blocked || f.Pending || s.Signings.Has(f.Zone.Key()) {
		return false
	}

	name := (&txn{State: s, base: s}).steeredNameLookup()(f.Zone)
	if name == "" {
		text, falls := fallingSerialText(s, f.Zone, serial)
		return falls && reflect.DeepEqual(f.Why, text.Reason())
	}
	if f.Why == nil {
		return message.LegacySame(f.Problem, blockedText(serial, name))
	}
	return reflect.DeepEqual(f.Why, blockedText(serial, name).Reason())
}

// fallingSerialText explains that the first signed version of a zone is not served, if its serial does not pass the one
// that the zone's own secondaries have. The signature fixes the serial, so they would keep the unsigned version. A full
// refresh accepts it anyway.
func fallingSerialText(s *policy.State, zone dnszone.Name, serial uint32) (_ message.Text, falls bool) {
	e, f := s.Editions.Ref(zone.Key()), s.Fetched.Ref(zone.Key())
	if s.Feature < feature.Secondaries || !e.Transferred() || f.Full || dnszone.SerialAfter(serial, e.Serial) {
		return message.Text{}, false
	}
	return message.Coded("signed-serial-falls", "the zone's version with serial %d is signed and is not served: Meridian's secondaries already have serial %d and would ignore it; publish no DS record until you raise the primary's serial above theirs or run meridian zone secondary refresh --full", serial, e.Serial), true
}

// blockedText explains that a signed version of a zone is not served because the zone has a steered name.
func blockedText(serial uint32, steered dnszone.Name) message.Text {
	return message.Coded("signed-and-steered", "the zone's version with serial %d is not served: it is signed by the primary, which cannot sign Meridian's answers for the steered name %s; publish no DS record until you delete that name's service or take over signing with meridian zone sign", serial, steered)
}

// steeredNameFunc returns a steered name that is in a zone, or would be once the zone is transferred. It returns "" if
// there is none.
type steeredNameFunc func(zone dnszone.Name) dnszone.Name

// steeredNameLookup returns a steeredNameFunc that scans the services at most once, however often it is called.
func (tx *txn) steeredNameLookup() steeredNameFunc {
	var found map[dnszone.Name]dnszone.Name
	return func(zone dnszone.Name) dnszone.Name {
		if found != nil {
			return found[zone]
		}

		found = map[dnszone.Name]dnszone.Name{}
		for _, o := range tx.Services.Refs {
			for _, name := range o.Spec.Owners() {
				for above := name; above != "" && found[above] == ""; above = above.Parent() {
					found[above] = name
					if tx.base.Zones.Has(above.Key()) {
						break
					}
				}
			}
		}

		return found[zone]
	}
}
