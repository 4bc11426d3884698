package change

import (
	"fmt"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// EditZone edits RRsets of a zone atomically. It checks all prerequisites against the current zone, applies the updates
// in order, and then validates each touched name by the rules for a whole zone.
//
// A pointer in a rejection identifies the item: "/prerequisites/0", "/updates/2". Failed prerequisites and broken zone
// rules have the kind Conflict, and malformed edits Invalid. The stored serial changes only when an update replaces the
// SOA. A zone with a managed serial (policy.ZoneVersion) is served with that serial instead.
//
// Its cost grows with the edit and with the number of services and endpoints, but not with the zone.
type EditZone struct {
	Zone          dnszone.Name   `json:"zone"`
	Prerequisites []Prerequisite `json:"prerequisites,omitempty"`
	Updates       []Update       `json:"updates,omitempty"`
}

// Require is the kind of a Prerequisite: one of the five forms of RFC 2136 section 2.4. They test the zone's records,
// and steered names do not count as records.
type Require string

// The prerequisites, with their sections and with the RCODE that a DNS UPDATE gets when they fail.
const (
	RRsetExists  Require = "rrsetExists"  // 2.4.1, NXRRSET
	RRsetEquals  Require = "rrsetEquals"  // 2.4.2, NXRRSET: these records and no others, whatever the TTL
	RRsetAbsent  Require = "rrsetAbsent"  // 2.4.3, YXRRSET
	NameInUse    Require = "nameInUse"    // 2.4.4, NXDOMAIN: an empty non-terminal is not in use
	NameNotInUse Require = "nameNotInUse" // 2.4.5, YXDOMAIN
)

// Prerequisite is a condition that a zone must meet for an edit to be applied.
type Prerequisite struct {
	Require Require      `json:"require"`
	Name    dnszone.Name `json:"name"`
	Type    uint16       `json:"type,omitempty"` // for RRsetExists, RRsetEquals and RRsetAbsent
	Data    [][]byte     `json:"data,omitempty"` // for RRsetEquals
}

// Op is the operation of an Update: one of RFC 2136 section 2.5, or Replace.
type Op string

// The update operations. Deleting something that does not exist is not an error.
const (
	// Add adds records to an RRset and sets its TTL (2.5.1). A name has only one SOA, CNAME or DNAME, so Add replaces
	// those.
	Add           Op = "add"
	Replace       Op = "replace"       // sets an RRset, whether or not it exists
	DeleteRRset   Op = "deleteRRset"   // 2.5.2
	DeleteName    Op = "deleteName"    // 2.5.3: every RRset of the name, at the apex all but SOA and NS
	DeleteRecords Op = "deleteRecords" // 2.5.4, by their data; the TTL does not matter
)

// Update is one operation of an [EditZone].
type Update struct {
	Op   Op           `json:"op"`
	Name dnszone.Name `json:"name"`
	Type uint16       `json:"type,omitempty"` // not for DeleteName
	TTL  uint32       `json:"ttl,omitempty"`  // seconds; for Add and Replace
	Data [][]byte     `json:"data,omitempty"` // uncompressed RDATA; for Add, Replace and DeleteRecords
}

// Check returns the problems of an edit that do not depend on the zone's content. It assumes that RDATA is valid for
// its type.
func (b EditZone) Check() apierr.Problems {
	var p apierr.Problems
	for i, q := range b.Prerequisites {
		at := fmt.Sprintf("/prerequisites/%d", i)
		switch q.Require {
		case RRsetExists, RRsetAbsent:
			b.checkFields(&p, at, q.Name, &q.Type, q.Data, false)
		case RRsetEquals:
			b.checkFields(&p, at, q.Name, &q.Type, q.Data, true)
		case NameInUse, NameNotInUse:
			b.checkFields(&p, at, q.Name, nil, q.Data, false)
			checkNoType(&p, at, q.Type)
		default:
			p.Add(at+"/require", `unknown prerequisite %q in the zone edit; set "require" to %s, %s, %s, %s or %s`, q.Require, RRsetExists, RRsetEquals, RRsetAbsent, NameInUse, NameNotInUse)
		}
	}

	for i, u := range b.Updates {
		at := fmt.Sprintf("/updates/%d", i)
		switch u.Op {
		case Add, Replace, DeleteRecords:
			b.checkFields(&p, at, u.Name, &u.Type, u.Data, true)
		case DeleteRRset:
			b.checkFields(&p, at, u.Name, &u.Type, u.Data, false)
		case DeleteName:
			b.checkFields(&p, at, u.Name, nil, u.Data, false)
			checkNoType(&p, at, u.Type)
		default:
			p.Add(at+"/op", `unknown update %q in the zone edit; set "op" to %s, %s, %s, %s or %s`, u.Op, Add, Replace, DeleteRRset, DeleteName, DeleteRecords)
		}

		if u.TTL > dnszone.MaxTTL {
			p.Add(at+"/ttl", "TTL %d exceeds the maximum of %d (RFC 2181 section 8)", u.TTL, dnszone.MaxTTL)
		}
	}

	return p
}

// checkFields validates the fields that prerequisites and updates share. typ is nil if no type is expected, and
// wantData is true if records are expected.
func (b EditZone) checkFields(p *apierr.Problems, at string, name dnszone.Name, typ *uint16, data [][]byte, wantData bool) {
	if !name.Valid() || !name.Under(b.Zone) {
		p.Add(at+"/name", "%s is not in the zone %s", name, b.Zone)
	}

	if typ != nil {
		if err := zonefile.CheckStorable(*typ); err != nil {
			p.Add(at+"/type", "%v", err)
		}
	}

	switch {
	case wantData && len(data) == 0:
		p.Add(at+"/records", `there are no records in the field "records", but this operation needs at least one`)
	case !wantData && len(data) > 0:
		p.Add(at+"/records", `records are not allowed here, because this operation takes no record data; remove the field "records"`)
	}

	for j, d := range data {
		if len(d) > dnszone.MaxRDataLength {
			p.Add(fmt.Sprintf("%s/records/%d", at, j), "the record's data has %d bytes; the limit is %d", len(d), dnszone.MaxRDataLength)
		}
	}
}

// checkNoType rejects a type on an operation that covers the whole name, because the caller evidently meant something
// narrower.
func checkNoType(p *apierr.Problems, at string, typ uint16) {
	if typ != 0 {
		p.Add(at+"/type", "a type is not allowed here, because this operation applies to every record type at the name; remove type")
	}
}

func (b EditZone) apply(tx *txn) error {
	old, ok := tx.Zones.Get(b.Zone.Key())
	if !ok {
		return apierr.Errorf(apierr.NotFound, "there is no zone %s", b.Zone)
	}
	if err := tx.checkZoneIfMatch(b.Zone); err != nil {
		return err
	}
	if err := b.Check().Err("the edit of zone " + b.Zone.String() + " is not valid"); err != nil {
		return err
	}

	var failed apierr.Problems
	for i, q := range b.Prerequisites {
		if why := q.failure(old); why != "" {
			failed.Add(fmt.Sprintf("/prerequisites/%d", i), "%s", why)
		}
	}

	if len(failed) > 0 {
		return apierr.New(apierr.Conflict, message.Sprintf("zone %s does not meet the prerequisites; nothing was changed, because this edit applies only if the existing records meet its conditions", b.Zone), failed...)
	}

	z := old.Copy()
	last := map[dnszone.Name]int{} // index of the last update of each name
	for i, u := range b.Updates {
		last[u.Name] = i
		if err := u.applyTo(z); err != nil {
			failed.Add(fmt.Sprintf("/updates/%d", i), "%v", err)
			return failed.Err("the edit of zone " + b.Zone.String() + " is not valid")
		}
	}

	if z.Owners.Sum() == old.Owners.Sum() {
		tx.outcome.Revision = old.Rev // the same content: nothing to do
		return nil
	}
	if err := tx.validateEditedZone(old, z, last); err != nil {
		return err
	}
	return tx.putEditedZone(z)
}

// validateEditedZone rejects an edited zone that PutZone would reject. It checks only the names in last, which maps
// each to the update to blame.
func (tx *txn) validateEditedZone(old, z *dnszone.Zone, last map[dnszone.Name]int) error {
	refusal := apierr.Errorf(apierr.Conflict, "this would make zone %s invalid; nothing was changed", z.Name)
	add := func(name dnszone.Name, t message.Text, sentence *message.Sentence) {
		p := apierr.Problem{Pointer: fmt.Sprintf("/updates/%d", last[name]), Sentence: sentence}
		refusal.Problems = append(refusal.Problems, p.WithText(t))
	}
	for _, name := range slices.SortedFunc(maps.Keys(last), func(a, b dnszone.Name) int { return last[a] - last[b] }) {
		for _, mistake := range zonefile.NameErrorTexts(z, name) {
			add(name, mistake, nil)
		}
	}

	if z.Records > zonefile.DefaultRecords && z.Records > old.Records {
		refusal.Problems = append(refusal.Problems, apierr.Problem{}.WithText(message.Sprintf("the zone would have %d records; the limit is %d", z.Records, zonefile.DefaultRecords)))
	}
	if name, err := tx.findServiceConflict(z, last); err != nil {
		add(name, message.Of(err), apierr.SentenceOf(err))
	}
	if len(refusal.Problems) > 0 {
		return refusal
	}
	return nil
}
