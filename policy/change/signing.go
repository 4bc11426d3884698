package change

import (
	"fmt"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/rollover"
)

// SignZone sets a zone's signing policy, and signs the zone if it is unsigned. It cancels UnsignZone.
type SignZone struct {
	Policy   policy.SigningPolicy `json:"policy"`
	Keys     []policy.ZoneKey     `json:"keys,omitempty"`
	Imported bool                 `json:"imported,omitempty"` // the operator supplied the keys
}

// RollKeys begins a DNSSEC key rollover.
type RollKeys struct {
	Zone    policy.Name      `json:"zone"`
	Request rollover.Request `json:"request,omitzero"`
	Keys    []policy.ZoneKey `json:"keys"`
	Damage  rollover.Damage  `json:"damage,omitempty"` // in an emergency; from policy.FeatureGuards
}

// NoteKeyExport records an export of a zone's private keys in the audit log, and changes nothing else.
type NoteKeyExport struct {
	Zone policy.Name `json:"zone"`
}

// EditForeignKeys adds and removes the records of another signer.
type EditForeignKeys struct {
	Zone   policy.Name            `json:"zone"`
	Add    []policy.ForeignRecord `json:"add,omitempty"`
	Remove []policy.ForeignRecord `json:"remove,omitempty"`
}

// UnsignZone deletes a zone's signing policy and begins to end its signing. No other change does the latter.
type UnsignZone struct {
	Zone  policy.Name `json:"zone"`
	Moved bool        `json:"moved,omitempty"` // to another provider, so the DS records stay
}

// StepSignings advances the DNSSEC state of zones from the leader's findings. Findings that are out of date when it is
// applied are skipped.
type StepSignings struct {
	Zones []ZoneFindings `json:"zones"`
}

// ZoneFindings holds the leader's DNSSEC observations of one zone.
type ZoneFindings struct {
	Zone policy.Name `json:"zone"`
	rollover.Findings
	Keys []policy.ZoneKey `json:"keys,omitempty"` // the zone's first keys, or those for a rollover that is due
}

func (SignZone) level() int        { return policy.FeatureZones }
func (RollKeys) level() int        { return policy.FeatureZones }
func (EditForeignKeys) level() int { return policy.FeatureZones }
func (UnsignZone) level() int      { return policy.FeatureZones }
func (NoteKeyExport) level() int   { return policy.FeatureGuards }
func (StepSignings) level() int    { return policy.FeatureZones }

func (b SignZone) subject() string        { return "zone/" + b.Policy.Name.String() }
func (b RollKeys) subject() string        { return "zone/" + b.Zone.String() }
func (b EditForeignKeys) subject() string { return "zone/" + b.Zone.String() }
func (b NoteKeyExport) subject() string   { return "zone/" + b.Zone.String() }
func (b UnsignZone) subject() string      { return "zone/" + b.Zone.String() }

// signingScopeRule is the scope rule of a change to one zone's signing.
func signedZone(_, _ *policy.State, b Body) []string { return []string{subject(b)} }

func (b SignZone) apply(d *making) error {
	if err := Admit(d.State, b); err != nil {
		return err
	}
	key := b.Policy.Name.Key()
	z, ok := d.Zones.Get(key)
	if !ok {
		return policy.Errorf(policy.NotFound, "there is no zone %s; import it first", b.Policy.Name)
	}
	err := d.putSigningPolicy(b.Policy)
	if err != nil {
		return err
	}
	s := d.SigningOf(key)
	first := s == nil || b.Imported && rollover.Supersedes(s, b.Keys)
	switch {
	case first && b.Imported:
		s, err = rollover.Import(z, d.Fetched.Has(key), b.Policy, b.Keys, d.signingNow())
	case first:
		s, err = rollover.Start(z, d.Fetched.Has(key), b.Policy, b.Keys, d.signingNow())
	case b.Imported:
		s, err = rollover.Repair(s, b.Keys, d.signingNow())
	default:
		s = rollover.Stay(s, d.signingNow())
	}
	if err != nil {
		return err
	}
	if first && len(s.Foreign) > 0 {
		if len(d.outcome.Warnings) < maxProblems {
			d.warnf("the zone's other DNSKEY records stay published as foreign keys; when their signer has stopped, run meridian zone key remove-foreign %s all", z.Name)
		}
	}
	if ttl := d.largestTTL(z); ttl > time.Duration(s.Validity)/2 {
		d.warnSigning(z.Name, fmt.Sprintf("its largest TTL (%v) is over half the signature validity, so signatures can expire in caches; lower it, or raise validity", ttl))
	}
	d.reviseSigning(s)
	return nil
}

func (b NoteKeyExport) apply(d *making) error { return Admit(d.State, b) }

// isEmergency reports whether the rollover goes through rollover.Emergency.
func (b RollKeys) interrupts(state *policy.State) bool {
	return state.Feature >= policy.FeatureGuards && b.Request.Emergency && b.Request.Role != policy.KeyZSK
}

// Order returns the keys that the rollover needs, or the error with which it would be rejected.
func (b RollKeys) Order(state *policy.State, s *policy.Signing) (rollover.Order, error) {
	if b.interrupts(state) {
		return rollover.EmergencyKeys(s, b.Request, b.Damage)
	}
	return rollover.NextKeys(s, b.Request)
}

func (b RollKeys) apply(d *making) error {
	s, err := d.matchSigned(b.Zone)
	if err != nil {
		return err
	}
	if b.interrupts(d.State) {
		s, err = rollover.Emergency(s, b.Request, b.Damage, b.Keys, d.signingNow())
	} else {
		s, err = rollover.Roll(s, b.Request, b.Keys, d.signingNow())
	}
	if err != nil {
		return err
	}
	if p := s.Policy; p.Algorithm != 0 && b.Request.Algorithm != 0 { // or the policy would roll it back
		p.Algorithm = b.Request.Algorithm
		if err := d.putSigningPolicy(p); err != nil {
			return err
		}
	}
	d.reviseSigning(s)
	return nil
}

func (b EditForeignKeys) apply(d *making) error {
	s, err := d.matchSigned(b.Zone)
	if err != nil {
		return err
	}
	if s, err = rollover.AddForeign(s, b.Add, d.signingNow()); err != nil {
		return err
	}
	z, _ := d.Zones.Get(b.Zone.Key())
	lingering, _ := d.Lingering.Get(b.Zone.Key())
	if s, err = rollover.RemoveForeign(s, b.Remove, max(int64(d.largestTTL(z)), lingering-d.Clock), d.signingNow()); err != nil {
		return err
	}
	d.reviseSigning(s)
	return nil
}

func (b UnsignZone) apply(d *making) error {
	z, ok := d.Zones.Get(b.Zone.Key())
	if !ok {
		return policy.Errorf(policy.NotFound, "there is no zone %s", b.Zone)
	}
	if err := d.matchSigningPolicy(b.Zone); err != nil {
		return err
	}
	d.outcome.Revision = d.Revision
	if name := b.Zone.String(); d.SigningPolicies.Has(name) {
		if err := (DeleteObject{Object: "signingPolicy/" + name}).apply(d); err != nil {
			return err
		}
	}
	if err := rollover.CheckUnsign(d.State, z); err != nil && !b.Moved {
		return err
	}
	s := d.SigningOf(b.Zone.Key())
	if s == nil {
		return nil
	}
	d.reviseSigning(rollover.Leave(s, b.Moved, d.signingNow()))
	if b.Moved || !s.Trusted || d.Fetched.Has(b.Zone.Key()) {
		return nil
	}
	return d.dropKeyRecords(z)
}

// dropKeyRecords deletes the DNSKEY, CDS and CDNSKEY records that a zone was imported with, which signing has hidden.
// After unsigning they would be served again, and the next signing would take them for another signer's and publish
// their DS records.
func (d *making) dropKeyRecords(old *policy.Zone) error {
	z := old.Copy()
	for _, typ := range []uint16{policy.TypeDNSKEY, policy.TypeCDS, policy.TypeCDNSKEY} {
		if err := z.Set(z.Name, policy.RRset{Type: typ}); err != nil {
			return err
		}
	}
	if z.Records == old.Records {
		return nil
	}
	d.warnSigning(z.Name, "the DNSKEY, CDS and CDNSKEY records that it moved in with were deleted; remove them from your zone file too")
	return d.putZone(z)
}

func (b StepSignings) apply(d *making) error {
	for _, f := range b.Zones {
		key := f.Zone.Key()
		switch was, is := d.SigningOf(key), f.Next(d.State, d.signingNow()); {
		case is != nil:
			d.putSigning(is)
		case was != nil:
			d.linger(key, time.Duration(rollover.KeysExpire(was, d.Clock)-d.Clock))
			d.dropSigning(key)
		}
	}
	return nil
}

// Next returns the zone's Signing after these findings, or nil if the zone is then unsigned.
func (f ZoneFindings) Next(state *policy.State, now rollover.Now) *policy.Signing {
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
	lingering, _ := state.Lingering.Get(key)
	f.LargestTTL = max(f.LargestTTL, canaryTTL(state, f.Zone))
	next := rollover.Advance(s, f.Findings, lingering, now)
	if next == nil && rollover.CheckUnsign(state, z) != nil {
		return s
	}
	return next
}

// Signed returns a zone's Signing, or an error if Meridian does not sign the zone.
func Signed(s *policy.State, zone policy.Name) (*policy.Signing, error) {
	if signing := s.SigningOf(zone.Key()); signing != nil {
		return signing, nil
	}
	return nil, policy.Errorf(policy.Conflict, "zone %[1]s is not signed by Meridian; run meridian zone sign %[1]s first", zone)
}

// signingIfMatch checks IfMatch against the zone's signing policy, and returns the zone's Signing.
func (d *making) matchSigned(zone policy.Name) (*policy.Signing, error) {
	if err := d.matchSigningPolicy(zone); err != nil {
		return nil, err
	}
	return Signed(d.State, zone)
}

// checkSigningPolicyIfMatch is like checkIfMatch for a zone's signing policy.
func (d *making) matchSigningPolicy(zone policy.Name) error {
	p, _ := d.base.SigningPolicies.Get(zone.String())
	return d.match("the signing policy of "+zone.String(), p.Rev)
}

func (d *making) signingNow() rollover.Now { return rollover.Now{Index: d.Index, Clock: d.Clock} }

// largestTTL returns the largest TTL of the zone's records and steered names.
func (d *making) largestTTL(z *policy.Zone) time.Duration {
	return time.Duration(rollover.LargestTTL(z, rollover.SteeredTTLs(d.State))) * time.Second
}

func (d *making) putSigningPolicy(p policy.SigningPolicy) error {
	return PutObject{Config: policy.Config{SigningPolicies: []policy.SigningPolicy{p}}}.apply(d)
}

// reviseSigning stores an operator's change to a Signing, with a new revision if it differs.
func (d *making) reviseSigning(s *policy.Signing) {
	d.outcome.Revision = d.Revision
	if d.putSigning(s) {
		d.revise()
	}
}

// putSigning stores a Signing in Signings, or in Takeovers if it is on standby, and reports whether it changed.
func (d *making) putSigning(s *policy.Signing) bool {
	key, in, out := s.Zone.Key(), d.Signings, d.Takeovers
	if same(d.SigningOf(key), s) {
		return false
	}
	if s.Standby {
		in, out = out, in
	}
	out.Delete(key)
	in.Set(key, *s)
	return true
}

func (d *making) dropSigning(key string) {
	d.Signings.Delete(key)
	d.Takeovers.Delete(key)
}

func (d *making) warnSigning(zone policy.Name, text string) {
	if len(d.outcome.Warnings) < maxProblems {
		d.outcome.Warnings = append(d.outcome.Warnings, "zone "+zone.String()+": "+text)
	}
}
