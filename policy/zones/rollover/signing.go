package rollover

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

const maxDefaultKeyTTL = 3600

// Start begins signing a zone with the keys that FirstKeys specified. secondary is set if the zone comes from another
// primary.
func Start(z *dnszone.Zone, secondary bool, p zonesign.Policy, keys []zonesign.Key, now LogPosition) (*zonesign.Signing, error) {
	order, err := FirstKeys(z, p)
	if err := cmp.Or(err, order.check(keys)); err != nil {
		return nil, err
	}
	return newSigning(z, secondary, p, FirstDenial(z, p, false, now.Level), keys, now)
}

// Import signs a zone with the keys that signed it elsewhere.
func Import(z *dnszone.Zone, secondary bool, p zonesign.Policy, keys []zonesign.Key, now LogPosition) (*zonesign.Signing, error) {
	if len(keys) == 0 || len(keys) > MaxKeys || slices.ContainsFunc(keys, func(k zonesign.Key) bool { return len(k.DNSKEY) <= headerSize }) {
		return nil, apierr.Errorf(apierr.Invalid, "the import has no DNSSEC keys, too many, or an incomplete one; import between 1 and %d valid keys", MaxKeys)
	}

	keys = slices.Clone(keys)
	if err := assignRoles(keys); err != nil {
		return nil, err
	}

	s, err := newSigning(z, secondary, p, FirstDenial(z, p, true, now.Level), keys, now)
	if err != nil {
		return nil, err
	}
	if Outdated(s) {
		return nil, apierr.Errorf(apierr.Conflict, `the imported keys (%s keys, algorithm %s) are not the kind that the zone's signing policy asks for; set "keys" and "algorithm" in the policy to match, and import again; you can change the policy back afterwards`, keyScheme(s), Algorithm(s))
	}

	s.Imported = true
	return s, nil
}

// newSigning returns a zone's first Signing. A secondary zone that arrives signed starts on standby.
func newSigning(z *dnszone.Zone, secondary bool, p zonesign.Policy, denial zonesign.Denial, keys []zonesign.Key, now LogPosition) (*zonesign.Signing, error) {
	s := &zonesign.Signing{Zone: z.Name, Denial: denial, Policy: p, Steps: []zonesign.Step{stepSign}}
	s.FormerDenial = firstFormerDenial(p, now.Level)
	addKeys(s, keys, now)
	s = Configure(s, z, p, now)

	existing := existingKeys(z)
	if len(existing) > 0 {
		s.FormerKeyTTL = z.Owner(z.Name).Find(dnszone.TypeDNSKEY).TTL
	}
	if secondary && len(existing) > 0 {
		s.Standby, s.Steps = true, []zonesign.Step{stepShare, stepAddDS, stepSign}
	}

	beginStep(s, now)
	return AddForeign(s, existing, now)
}

// Supersedes reports whether imported keys can replace a zone's own, because the parent trusts only them. That happens
// when a zone that is moving in was first signed with new keys by mistake.
func Supersedes(s *zonesign.Signing, keys []zonesign.Key) bool {
	with := clone(s)
	with.Keys = slices.DeleteFunc(slices.Clone(keys), func(k zonesign.Key) bool { return len(k.DNSKEY) <= headerSize })
	return !s.Trusted && parentKnown(s) && allParentsHave(with, isAnchor)
}

// Repair replaces the private halves of a signed zone's keys. It never adds a key, so an old backup does no harm.
func Repair(was *zonesign.Signing, keys []zonesign.Key, now LogPosition) (*zonesign.Signing, error) {
	s, found := clone(was), false
	var tags []uint16
	for _, k := range keys {
		tags = append(tags, dnskey.Tag(k.DNSKEY))
		if i := keyIndex(s.Keys, k.DNSKEY); i >= 0 {
			s.Keys[i].ID = k.ID
			s.Keys[i].Sealed = k.Sealed
			found = true
		}
	}

	if !found {
		return nil, apierr.Errorf(apierr.Unsafe, "zone %s is already signed, and does not use the keys that you are importing (key tags %v); new keys can be imported only into an unsigned zone", s.Zone, tags)
	}

	markChanged(s, now)
	return s, nil
}

// Configure applies a signing policy. A different algorithm or key scheme makes a rollover [Due].
func Configure(was *zonesign.Signing, z *dnszone.Zone, p zonesign.Policy, now LogPosition) *zonesign.Signing {
	s := clone(was)
	s.Policy = p
	s.Denial, s.FormerDenial = nextDenial(was, p, now.Level)
	s.Validity = cmp.Or(p.Validity, zonesign.DefaultValidity)

	quarter := uint32(time.Duration(s.Validity) / 4 / time.Second)
	s.KeyTTL = cmp.Or(uint32(p.KeyTTL), max(1, min(maxDefaultKeyTTL, z.SOA().TTL, quarter)))
	if s.KeyTTL < was.KeyTTL {
		s.FormerKeyTTL = max(s.FormerKeyTTL, was.KeyTTL)
	}
	markChanged(s, now)
	return s
}

// BeginUnsign begins unsigning a zone. If the zone has moved to another provider, its DS records stay, and so do its
// signatures.
func BeginUnsign(was *zonesign.Signing, moved bool, now LogPosition) *zonesign.Signing {
	if moved && !was.Standby {
		return setLeaving(was, stepHandOver, now)
	}
	return setLeaving(was, stepRemoveDS, now)
}

// HandingOver reports whether a zone is being unsigned because it has moved to another provider.
func HandingOver(s *zonesign.Signing) bool { return s.Leaving == stepHandOver }

// CancelUnsign cancels [BeginUnsign], and resumes the step that it interrupted.
func CancelUnsign(was *zonesign.Signing, now LogPosition) *zonesign.Signing {
	return setLeaving(was, "", now)
}

// setLeaving returns a copy of was with the given unsigning step, or with none if step is empty.
func setLeaving(was *zonesign.Signing, step zonesign.Step, now LogPosition) *zonesign.Signing {
	s := clone(was)
	if s.Leaving != step {
		s.Leaving = step
		restartWait(s, now)
	}
	return s
}

// Restored adapts a Signing from a backup to a cluster that never had it. The current step starts its wait again.
func Restored(was *zonesign.Signing, now LogPosition) *zonesign.Signing {
	s := clone(was)
	s.Parent.Since, s.Imported = 0, true
	restartWait(s, now)
	return s
}

// CheckDelete rejects deleting a signed zone whose keys resolvers may still need.
func CheckDelete(s *zonesign.Signing, clock int64) error {
	var why string
	switch {
	case s.Leaving == stepHandOver && s.Wait.Over, !mayHaveDS(s):
		return nil
	case s.Leaving == stepHandOver:
		why = "resolvers may still be using these nameservers"
	case anyParentHas(s, isAnchor):
		why = "its parent has a DS record for its keys"
	case !parentKnown(s):
		why = "its parent may have a DS record, and could not be checked"
	case s.Trusted && clock < s.Parent.Settles:
		why = "resolvers may cache its DS record until " + timeText(s.Parent.Settles)
	default:
		return nil
	}

	advice := "run meridian zone unsign %[1]s first, with --moved if another provider serves it now"
	if s.Leaving != "" {
		advice = "see meridian zone status %[1]s"
	}
	return apierr.Errorf(apierr.Unsafe, "cannot delete signed zone %[1]s: %[2]s; "+advice, s.Zone, why)
}

// UncheckedMove returns why it is not certain that a zone which is being handed over has left this cluster, or "".
func UncheckedMove(s *zonesign.Signing) string {
	if !HandingOver(s) || parentless(s) {
		return ""
	}

	var doubts []string
	if !parentKnown(s) {
		doubts = append(doubts, "not every server of the parent answers")
	}
	if s.Delegation.Problem != "" {
		doubts = append(doubts, "the delegation could not be checked ("+s.Delegation.Problem+")")
	}

	silent := slices.DeleteFunc(slices.Clone(s.Delegation.Servers), func(d zonesign.ServerCheck) bool { return d.Error == "" })
	if len(silent) > 0 {
		doubts = append(doubts, describeServers(silent))
	}
	return strings.Join(doubts, "; ")
}

// CheckPolicy rejects a policy that would hide the parent's DS records from the safety checks.
func CheckPolicy(s *zonesign.Signing, p zonesign.Policy) error {
	if p.ParentOrDefault().None && hasDS(s) {
		return apierr.Errorf(apierr.Unsafe, `the signing policy cannot declare that zone %s has no parent (the key "none" under "parent"): its parent has DS records for it`, s.Zone)
	}
	return nil
}

// CheckUnsign rejects unsigning a zone that has services and would then be served with its primary's signatures.
func CheckUnsign(state *policy.State, z *dnszone.Zone) error {
	if !state.Fetched.Has(z.Name.Key()) || !z.Signed() {
		return nil
	}
	if _, steered := SteeredTTLs(state)[z.Name]; steered {
		return apierr.Errorf(apierr.Conflict, "cannot stop signing zone %s: its primary's signatures do not cover its services, so the names that Meridian steers would fail DNSSEC validation; first delete those services, or unsign the zone at the primary", z.Name)
	}
	return nil
}
