package change

import (
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
)

// SignZone sets a zone's signing policy, and signs the zone if it is unsigned. It cancels UnsignZone.
type SignZone struct {
	Policy   zonesign.Policy `json:"policy"`
	Keys     []zonesign.Key  `json:"keys,omitempty"`
	Imported bool            `json:"imported,omitempty"` // the operator supplied the keys
}

// RollKeys begins a DNSSEC key rollover.
type RollKeys struct {
	Zone    dnszone.Name         `json:"zone"`
	Request rollover.Request     `json:"request,omitzero"`
	Keys    []zonesign.Key       `json:"keys"`
	Damage  rollover.DamagedKeys `json:"damage,omitempty"` // in an emergency; from feature.Guards
}

// NoteKeyExport records an export of a zone's private keys in the audit log, and changes nothing else.
type NoteKeyExport struct {
	Zone dnszone.Name `json:"zone"`
}

// EditForeignKeys adds and removes the records of another signer.
type EditForeignKeys struct {
	Zone   dnszone.Name             `json:"zone"`
	Add    []zonesign.ForeignRecord `json:"add,omitempty"`
	Remove []zonesign.ForeignRecord `json:"remove,omitempty"`
}

// UnsignZone deletes a zone's signing policy and begins to end its signing. No other change does the latter.
type UnsignZone struct {
	Zone  dnszone.Name `json:"zone"`
	Moved bool         `json:"moved,omitempty"` // to another provider, so the DS records stay
}

// OverrideSigningWait lets a zone's DNSSEC steps go on despite the delegated servers that hold them up.
type OverrideSigningWait struct {
	Zone dnszone.Name `json:"zone"`
}

// StepSignings advances the DNSSEC state of zones from the leader's findings. Findings that are out of date when it is
// applied are skipped.
type StepSignings struct {
	Zones []ZoneFindings `json:"zones"`
}

// ZoneFindings holds the leader's DNSSEC observations of one zone.
type ZoneFindings struct {
	Zone dnszone.Name `json:"zone"`
	rollover.Findings
	Keys []zonesign.Key `json:"keys,omitempty"` // the zone's first keys, or those for a rollover that is due
}

// level returns the feature level that the change needs.
func (b SignZone) level() int {
	if b.Policy.Owner != nil {
		return feature.Owners
	}
	return feature.Zones
}

func (b SignZone) apply(tx *txn) error {
	key := b.Policy.Name.Key()
	z, ok := tx.Zones.Get(key)
	if !ok {
		return apierr.Errorf(apierr.NotFound, "there is no zone %s; import it first", b.Policy.Name)
	}

	err := tx.putSigningPolicy(b.Policy)
	if err != nil {
		return err
	}

	b.Policy.Owner = tx.SigningPolicies.Ref(b.Policy.Name.String()).Spec.Owner
	s := tx.SigningOf(key)
	first := s == nil || (b.Imported && rollover.Supersedes(s, b.Keys))
	switch {
	case first && b.Imported:
		s, err = rollover.Import(z, tx.Fetched.Has(key), b.Policy, b.importedKeys(tx.Feature), tx.signingNow())
	case first:
		s, err = rollover.Start(z, tx.Fetched.Has(key), b.Policy, b.Keys, tx.signingNow())
	case b.Imported:
		s, err = rollover.Repair(s, b.Keys, tx.signingNow())
	default:
		s = rollover.CancelUnsign(s, tx.signingNow())
	}

	if err != nil {
		return err
	}

	if first && len(s.Foreign) > 0 {
		if len(tx.outcome.Warnings) < maxProblems {
			tx.warnf("the zone already has DNSKEY records from another DNS provider, and they stay published; once that provider has stopped signing the zone, remove them with: meridian zone key remove-foreign %s all", z.Name)
		}
	}

	if ttl := tx.largestTTL(z); ttl > time.Duration(s.Validity)/2 {
		tx.warnSigning(z.Name, fmt.Sprintf("its largest TTL (%v) is over half the signature validity, so signatures can expire in caches; lower it, or raise validity", ttl))
	}

	tx.reviseSigning(s)
	return nil
}

// importedKeys returns the keys, without their roles at a feature level that ignores those.
func (b SignZone) importedKeys(level int) []zonesign.Key {
	keys := slices.Clone(b.Keys)
	if level < feature.Moves {
		for i := range keys {
			keys[i].Role = ""
		}
	}
	return keys
}

func (b OverrideSigningWait) apply(tx *txn) error {
	s, err := tx.signingIfMatch(b.Zone)
	if err != nil {
		return err
	}
	if s, err = rollover.OverrideDelegation(s, tx.signingNow()); err != nil {
		return err
	}

	tx.reviseSigning(s)
	return nil
}

// apply does nothing: the change exists for its audit entry.
func (NoteKeyExport) apply(*txn) error { return nil }

// isEmergency reports whether the rollover goes through rollover.Emergency.
func (b RollKeys) isEmergency(state *policy.State) bool {
	return state.Feature >= feature.Guards && b.Request.Emergency && b.Request.Role != zonesign.KeyZSK
}

// resolve turns the emergency rollover of a combined key into the ordinary one that replaces it. It returns other
// rollovers as they are.
func (b RollKeys) resolve(state *policy.State, s *zonesign.Signing) (_ RollKeys, _ *zonesign.Signing, err error) {
	if state.Feature >= feature.CombinedKeys && b.isEmergency(state) && rollover.HasUsableCombinedKey(s, b.Damage) {
		s, b.Request, err = rollover.CombinedEmergency(s, b.Request)
	}
	return b, s, err
}

// Order returns the keys that the rollover needs, or the error with which it would be rejected.
func (b RollKeys) Order(state *policy.State, s *zonesign.Signing) (rollover.KeySpec, error) {
	b, s, err := b.resolve(state, s)
	if err != nil {
		return rollover.KeySpec{}, err
	}

	if b.isEmergency(state) {
		return rollover.EmergencyKeys(s, b.Request, b.Damage)
	}
	return rollover.NextKeys(s, b.Request)
}

func (b RollKeys) apply(tx *txn) error {
	s, err := tx.signingIfMatch(b.Zone)
	if err != nil {
		return err
	}

	roll, s, err := b.resolve(tx.State, s)
	if err != nil {
		return err
	}

	if roll.isEmergency(tx.State) {
		s, err = rollover.Emergency(s, roll.Request, roll.Damage, roll.Keys, tx.signingNow())
	} else {
		s, err = rollover.Roll(s, roll.Request, roll.Keys, tx.signingNow())
	}

	if err != nil {
		return err
	}

	if p := s.Policy; p.Algorithm != 0 && b.Request.Algorithm != 0 { // or the policy would roll it back
		p.Algorithm, p.Owner = b.Request.Algorithm, nil // the stored policy keeps its owner
		if err := tx.putSigningPolicy(p); err != nil {
			return err
		}
	}

	tx.reviseSigning(s)
	return nil
}

func (b EditForeignKeys) apply(tx *txn) error {
	s, err := tx.signingIfMatch(b.Zone)
	if err != nil {
		return err
	}
	if s, err = rollover.AddForeign(s, b.Add, tx.signingNow()); err != nil {
		return err
	}

	z, _ := tx.Zones.Get(b.Zone.Key())
	lingering, _ := tx.Lingering.Get(b.Zone.Key())
	if s, err = rollover.RemoveForeign(s, b.Remove, max(int64(tx.largestTTL(z)), lingering-tx.Clock), tx.signingNow()); err != nil {
		return err
	}

	tx.reviseSigning(s)
	return nil
}

func (b UnsignZone) apply(tx *txn) error {
	z, ok := tx.Zones.Get(b.Zone.Key())
	if !ok {
		return apierr.Errorf(apierr.NotFound, "there is no zone %s", b.Zone)
	}
	if err := tx.checkSigningPolicyIfMatch(b.Zone); err != nil {
		return err
	}

	tx.outcome.Revision = tx.Revision
	if name := b.Zone.String(); tx.SigningPolicies.Has(name) {
		if err := (DeleteObject{Object: "signingPolicy/" + name}).apply(tx); err != nil {
			return err
		}
	}

	if err := rollover.CheckUnsign(tx.State, z); err != nil && !b.Moved {
		return err
	}

	s := tx.SigningOf(b.Zone.Key())
	if s == nil {
		return nil
	}

	tx.reviseSigning(rollover.BeginUnsign(s, b.Moved, tx.signingNow()))
	if b.Moved || !s.Trusted || tx.Fetched.Has(b.Zone.Key()) {
		return nil
	}
	return tx.dropKeyRecords(z)
}

// dropKeyRecords deletes the DNSKEY, CDS and CDNSKEY records that a zone was imported with, which signing has hidden.
// After unsigning they would be served again, and the next signing would take them for another signer's and publish
// their DS records.
func (tx *txn) dropKeyRecords(old *dnszone.Zone) error {
	z := old.Copy()
	for _, typ := range []uint16{dnszone.TypeDNSKEY, dnszone.TypeCDS, dnszone.TypeCDNSKEY} {
		if err := z.Set(z.Name, dnszone.RRset{Type: typ}); err != nil {
			return err
		}
	}

	if z.Records == old.Records {
		return nil
	}

	tx.warnSigning(z.Name, "the DNSKEY, CDS and CDNSKEY records that it moved in with were deleted; remove them from your zone file too")
	return tx.putZone(z)
}

func (b StepSignings) apply(tx *txn) error {
	for _, f := range b.Zones {
		key := f.Zone.Key()
		switch was, is := tx.SigningOf(key), f.Next(tx.State, tx.signingNow()); {
		case is != nil:
			tx.putSigning(is)
		case was != nil:
			tx.noteCachedTTL(key, time.Duration(rollover.KeysExpire(was, tx.Clock)-tx.Clock))
			tx.dropSigning(key)
		}
	}

	return nil
}

// Next returns the zone's Signing after these findings, or nil if the zone is then unsigned.
func (f ZoneFindings) Next(state *policy.State, now rollover.LogPosition) *zonesign.Signing {
	key := f.Zone.Key()
	s := state.SigningOf(key)
	z, ok := state.Zones.Get(key)
	if s == nil {
		if p := state.SigningPolicies.Ref(f.Zone.String()); ok && p != nil {
			s, _ = rollover.Start(z, state.Fetched.Has(key), p.Spec, f.Keys, now) // rollover.Warnings reports a lasting error
		}
		return s
	}

	if request, at := rollover.Due(s); at != 0 && at <= now.Clock && f.Changed == s.Changed {
		if next, err := rollover.Roll(s, request, f.Keys, now); err == nil {
			return next
		}
	}

	if state.Feature < feature.Moves {
		f.Delegation = nil
	}

	lingering, _ := state.Lingering.Get(key)
	f.LargestTTL = max(f.LargestTTL, canaryTTL(state, f.Zone))
	next := rollover.Advance(s, f.Findings, lingering, now)
	if next == nil && rollover.CheckUnsign(state, z) != nil {
		return s
	}
	return next
}

// SigningOf returns a zone's Signing, or an error if Meridian does not sign the zone.
func SigningOf(s *policy.State, zone dnszone.Name) (*zonesign.Signing, error) {
	if signing := s.SigningOf(zone.Key()); signing != nil {
		return signing, nil
	}
	return nil, apierr.Errorf(apierr.Conflict, "zone %[1]s is not signed by Meridian; run meridian zone sign %[1]s first", zone)
}

// signingIfMatch checks IfMatch against the zone's signing policy, and returns the zone's Signing.
func (tx *txn) signingIfMatch(zone dnszone.Name) (*zonesign.Signing, error) {
	if err := tx.checkSigningPolicyIfMatch(zone); err != nil {
		return nil, err
	}
	return SigningOf(tx.State, zone)
}

// checkSigningPolicyIfMatch is like checkIfMatch for a zone's signing policy.
func (tx *txn) checkSigningPolicyIfMatch(zone dnszone.Name) error {
	p, _ := tx.base.SigningPolicies.Get(zone.String())
	return tx.checkIfMatch("the signing policy of "+zone.String(), p.Rev)
}

// signingNow returns the log index, clock and feature level of the current change.
func (tx *txn) signingNow() rollover.LogPosition {
	return rollover.LogPosition{Index: tx.Index, Clock: tx.Clock, Level: tx.Feature}
}

// largestTTL returns the largest TTL of the zone's records and steered names.
func (tx *txn) largestTTL(z *dnszone.Zone) time.Duration {
	return time.Duration(rollover.LargestTTL(z, rollover.SteeredTTLs(tx.State))) * time.Second
}

func (tx *txn) putSigningPolicy(p zonesign.Policy) error {
	return PutObject{Config: policy.Config{SigningPolicies: []zonesign.Policy{p}}}.apply(tx)
}

// reviseSigning stores an operator's change to a Signing, with a new revision if it differs.
func (tx *txn) reviseSigning(s *zonesign.Signing) {
	tx.outcome.Revision = tx.Revision
	if tx.putSigning(s) {
		tx.bumpRevision()
	}
}

// putSigning stores a Signing in Signings, or in Takeovers if it is on standby, and reports whether it changed.
func (tx *txn) putSigning(s *zonesign.Signing) bool {
	key := s.Zone.Key()
	in := tx.Signings
	out := tx.Takeovers

	if sameJSON(tx.SigningOf(key), s) {
		return false
	}
	if s.Standby {
		in, out = out, in
	}

	out.Delete(key)
	in.Set(key, *s)
	return true
}

// dropSigning deletes a zone's signing state and its takeover record.
func (tx *txn) dropSigning(key string) {
	tx.Signings.Delete(key)
	tx.Takeovers.Delete(key)
}

// warnSigning adds a warning that names the zone, unless there are already maxProblems warnings.
func (tx *txn) warnSigning(zone dnszone.Name, text string) {
	if len(tx.outcome.Warnings) < maxProblems {
		tx.outcome.Warnings = append(tx.outcome.Warnings, "zone "+zone.String()+": "+text)
	}
}
