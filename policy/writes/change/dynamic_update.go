package change

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// UpdateZone is a dynamic update (RFC 2136). Unlike EditZone, it silently skips some edits, as the RFC requires. Where
// the RFC leaves a choice, it does what BIND does.
type UpdateZone struct {
	ID            string         `json:"id"`       // from UpdateID
	Received      int64          `json:"received"` // Unix time on the node that verified the signature
	Key           dnszone.Name   `json:"key"`
	Zone          dnszone.Name   `json:"zone"`
	Prerequisites []UpdateRecord `json:"prerequisites,omitempty"`
	Updates       []UpdateRecord `json:"updates,omitempty"`
}

// UpdateRecord is a record of an update message. Its class determines its meaning (RFC 2136 sections 2.4 and 2.5).
type UpdateRecord struct {
	Name  dnszone.Name `json:"name"`
	Class uint16       `json:"class"`
	Type  uint16       `json:"type"`
	TTL   uint32       `json:"ttl,omitempty"`
	Data  []byte       `json:"data,omitempty"` // uncompressed, and valid for the type
}

const (
	classIN   = 1
	classNone = 254
	classAny  = 255
)

// rcode is the DNS response code of a failed update. Its name is the rejection's code, and starts its message.
type rcode int

const (
	formErr  rcode = 1
	nxDomain rcode = 3
	refused  rcode = 5
	yxDomain rcode = 6
	yxRRset  rcode = 7
	nxRRset  rcode = 8
	notAuth  rcode = 9
	notZone  rcode = 10
)

var rcodeNames = []string{
	formErr: "FORMERR", nxDomain: "NXDOMAIN", refused: "REFUSED", yxDomain: "YXDOMAIN",
	yxRRset: "YXRRSET", nxRRset: "NXRRSET", notAuth: "NOTAUTH", notZone: "NOTZONE",
}

// errorf returns a rejection with this response code.
func (c rcode) errorf(format string, args ...any) error {
	return apierr.Errorf(apierr.Conflict, "%s: %s", rcodeNames[c], message.Sprintf(format, args...)).WithCode(rcodeNames[c])
}

// AnswerTo returns the DNS response code and reason for a dynamic update with this outcome.
func AnswerTo(o policy.Outcome) policy.UpdateAnswer {
	if o.Refused == nil {
		return policy.UpdateAnswer{Index: o.Index}
	}

	a := policy.UpdateAnswer{Index: o.Index, Rcode: int(refused), Reason: o.Refused.Error()}
	code := slices.Index(rcodeNames, o.Refused.Code)
	if o.Unhashed {
		a.Why = &message.Reason{Code: string(o.Refused.Kind)}
	} else if o.Refused.Code == "" {
		code = message.LegacyRcode(a.Reason, rcodeNames)
	}

	if code > 0 {
		a.Rcode, a.Reason = code, strings.TrimPrefix(a.Reason, rcodeNames[code]+": ")
	}

	a.Reason = fmt.Sprintf("%.300s", a.Reason)
	return a
}

// UpdateID identifies a request by its signature. IDs sort by the Unix time at which the signature expires.
func UpdateID(key dnszone.Name, mac []byte, expires int64) string {
	sum := sha256.Sum256(append([]byte(key), mac...))
	return fmt.Sprintf("%012x%x", expires, sum[:16])
}

const (
	replayMargin     = 300 // seconds that an answer outlives its signature, for nodes with slow clocks
	maxUpdateAnswers = 200_000
)

// recordUpdateAnswer stores a dynamic update's answer for replays, and drops expired answers. State.Requests is too
// short for that on a busy cluster.
func recordUpdateAnswer(s *policy.State, body Body, o policy.Outcome) {
	b, ok := body.(UpdateZone)
	if !ok || s.Updates.Has(b.ID) {
		return
	}

	var old []string
	oldest := fmt.Sprintf("%012x", b.Received-replayMargin)
	for id := range s.Updates.All {
		if id >= oldest && s.Updates.Len()-len(old) < maxUpdateAnswers {
			break
		}
		old = append(old, id)
	}

	for _, id := range old {
		s.Updates.Delete(id)
	}
	s.Updates.Set(b.ID, AnswerTo(o))
}

func (b UpdateZone) apply(tx *txn) error {
	if first, replayed := tx.Updates.Get(b.ID); replayed {
		if first.Rcode == 0 {
			return nil
		}
		return rcode(first.Rcode).errorf("%s", first.Reason)
	}

	if err := b.CheckGrant(tx.State); err != nil {
		return err
	}

	key := tx.TSIGKeys.Ref(b.Key.Key())
	z, _ := tx.Zones.Get(b.Zone.Key())
	tx.skipReview = key.SkipReview

	u := tx.newZoneUpdater(z, slices.Concat(b.Prerequisites, b.Updates))
	for _, r := range b.Updates {
		if err := u.authorize(key, r); err != nil {
			return err
		}
	}

	if err := u.checkPrerequisites(b.Prerequisites); err != nil {
		return err
	}

	for _, r := range b.Updates {
		u.edit(r)
	}

	if err := u.commit(); err != nil {
		return err
	}
	if tx.Revision != tx.base.Revision && !tx.Editions.Has(z.Name.Key()) { // the serial is managed from now on
		tx.Editions.Set(z.Name.Key(), policy.ZoneVersion{Zone: z.Name, Serial: z.Serial()})
	}
	return nil
}

// CheckGrant returns an error if the update's zone cannot be updated here, or its key has no grant in the zone.
func (b UpdateZone) CheckGrant(s *policy.State) error {
	switch key := s.TSIGKeys.Ref(b.Key.Key()); {
	case s.Fetched.Has(b.Zone.Key()):
		return refused.errorf("%s is a secondary zone; send the update to its primary", b.Zone)
	case !s.Zones.Has(b.Zone.Key()):
		return notAuth.errorf("%s is not a zone here", b.Zone)
	case key == nil || !grantsIn(key, b.Zone):
		return refused.errorf("key %s has no grant in zone %s; see meridian tsig list", b.Key, b.Zone)
	}
	return nil
}

// grantsIn reports whether any grant of a key covers a name at or below a zone's apex.
func grantsIn(key *tsigkey.Key, zone dnszone.Name) bool {
	return slices.ContainsFunc(key.Grants, func(g tsigkey.Grant) bool {
		return g.Name.Under(zone) || (g.Match != tsigkey.GrantName && zone.Under(g.Name))
	})
}

// wellFormed reports whether a record of the update section is valid (RFC 2136 section 3.4.1).
func (r UpdateRecord) wellFormed() bool {
	storable := zonefile.CheckStorable(r.Type) == nil
	switch r.Class {
	case classIN:
		return storable
	case classNone:
		return storable && r.TTL == 0
	case classAny:
		return (storable || r.Type == dnszone.TypeANY) && r.TTL == 0 && len(r.Data) == 0
	}
	return false
}

func (r UpdateRecord) String() string { return r.Name.String() + " " + zonefile.TypeString(r.Type) }

// authorize checks that an edit is well-formed and permitted, before any is applied. Deleting a name needs permission
// for every type that it has.
func (u *zoneUpdater) authorize(key *tsigkey.Key, r UpdateRecord) error {
	if !r.Name.Under(u.zone.Name) {
		return notZone.errorf("%s is not in zone %s", r.Name, u.zone.Name)
	}
	if !r.wellFormed() {
		return formErr.errorf("the update of %s is malformed", r)
	}

	steered := u.steered[r.Name]
	switch {
	case !key.Allows(r.Name, r.Type) && key.LeavesOut(r.Name, r.Type):
		return refused.errorf("key %s has no grant for %s, because a grant without types leaves out NS, SOA and DS; add one that lists the type, with meridian tsig set", key.Name, r)
	case !key.Allows(r.Name, r.Type):
		return refused.errorf("key %s has no grant for %s; see meridian tsig list", key.Name, r)
	case u.managedByDNSSEC(r.Name, r.Type):
		return refused.errorf("%s is managed by DNSSEC signing and cannot be updated", r)
	case slices.Contains(steered, r.Type), len(steered) > 0 && (r.Type == dnszone.TypeANY || (r.Type == dnszone.TypeCNAME && r.Class == classIN)):
		return refused.errorf("%s is steered; change its service instead", r)
	case r.Type == dnszone.TypeANY:
		for _, r.Type = range u.deletableTypes(r.Name) {
			if err := u.authorize(key, r); err != nil {
				return err
			}
		}
	}

	return nil
}

// checkPrerequisites checks the prerequisites in their order, and those with data last (RFC 2136 section 3.2).
func (u *zoneUpdater) checkPrerequisites(prerequisites []UpdateRecord) error {
	wanted := map[string][][]byte{}
	var sets []UpdateRecord
	for _, r := range prerequisites {
		switch {
		case r.TTL != 0:
			return formErr.errorf("the prerequisite for %s has a TTL", r)
		case !r.Name.Under(u.zone.Name):
			return notZone.errorf("%s is not in zone %s", r.Name, u.zone.Name)
		case r.Class == classIN:
			id := r.String()
			wanted[id] = append(wanted[id], r.Data)
			if len(wanted[id]) == 1 {
				sets = append(sets, r)
			}
		default:
			if err := u.checkExistence(r); err != nil {
				return err
			}
		}
	}

	for _, r := range sets {
		have, want := u.owner(r.Name)[r.Type].data(), wanted[r.String()]
		if len(subtractRecords(r.Type, have, want))+len(subtractRecords(r.Type, want, have)) > 0 {
			return nxRRset.errorf("the records of %s are not the required ones", r)
		}
	}
	return nil
}

// checkExistence checks a prerequisite that a name or an RRset exists or does not exist.
func (u *zoneUpdater) checkExistence(r UpdateRecord) error {
	exists := u.has(r.Name, r.Type)
	missing := nxRRset
	present := yxRRset
	if r.Type == dnszone.TypeANY {
		exists = len(u.owner(r.Name))+len(u.steered[r.Name]) > 0
		missing = nxDomain
		present = yxDomain
	}

	switch {
	case len(r.Data) > 0 || (r.Class != classAny && r.Class != classNone):
		return formErr.errorf("the prerequisite for %s is malformed", r)
	case r.Class == classAny && !exists:
		return missing.errorf("%s does not exist", r)
	case r.Class == classNone && exists:
		return present.errorf("%s exists", r)
	}
	return nil
}
