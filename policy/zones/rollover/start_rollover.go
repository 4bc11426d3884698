package rollover

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

// Request holds the options of a key rollover.
type Request struct {
	Role      zonesign.KeyRole   `json:"role,omitempty"`      // KeyKSK or KeyZSK; default all keys
	Algorithm zonesign.Algorithm `json:"algorithm,omitempty"` // default the policy's
	Emergency bool               `json:"emergency,omitempty"` // the KSK is lost or stolen, or the combined key is stolen
}

// NextKeys specifies the keys for a rollover, or returns why it cannot begin.
func NextKeys(s *zonesign.Signing, r Request) (KeySpec, error) {
	target := cmp.Or(s.Policy.Keys, keyScheme(s))
	o := KeySpec{Algorithm: cmp.Or(r.Algorithm, s.Policy.Algorithm, Algorithm(s)), Roles: rolesOf(target)}
	if r.Emergency { // a pending change of policy can wait
		r.Role = cmp.Or(r.Role, zonesign.KeyKSK)
		o.Algorithm = cmp.Or(r.Algorithm, Algorithm(s))
		target = keyScheme(s)
	}

	newAlgorithm := !slices.Equal(algorithms(s.Keys), []zonesign.Algorithm{o.Algorithm})
	combined := keyScheme(s) == zonesign.KeysCombined
	switch {
	case r.Role != "" && r.Role != zonesign.KeyKSK && r.Role != zonesign.KeyZSK:
		return o, apierr.Errorf(apierr.Invalid, "the role must be ksk or zsk, not %q; omit it to roll all keys", r.Role)
	case r.Emergency && combined:
		return o, apierr.Errorf(apierr.Unsafe, "zone %[1]s has one combined key as KSK and ZSK, so an emergency rollover cannot replace it; if it is lost, the only option is to remove the DS record at the parent: run meridian zone unsign %[1]s, then sign again once unsigned", s.Zone)
	case Step(s) != "":
		status := Describe(s)
		return o, apierr.Errorf(apierr.Unsafe, "cannot start a rollover while zone %s is %s: it is waiting for %s", s.Zone, status.State, status.WaitText())
	case newAlgorithm && len(s.Foreign) > 0:
		return o, apierr.Errorf(apierr.Unsafe, "cannot change the algorithm of zone %s while it has foreign keys (those of another provider that signs it): all signers must use the same algorithm (RFC 4035 section 2.2)", s.Zone)
	case combined && r.Role == zonesign.KeyZSK:
		return o, apierr.Errorf(apierr.Invalid, "zone %s has one combined key and no ZSK to roll separately; start the rollover without naming a key role", s.Zone)
	case combined || r.Role == "":
	case newAlgorithm || target != keyScheme(s):
		return o, apierr.Errorf(apierr.Invalid, "a change of algorithm or key scheme (combined or split keys) replaces all keys, so it cannot be done in an emergency rollover, or in a rollover of only the KSK or only the ZSK")
	default:
		o.Roles = []zonesign.KeyRole{r.Role}
	}

	for _, key := range s.Apex()[0].Data {
		o.taken = append(o.taken, dnskey.Tag(key))
	}
	return o, nil
}

// Roll begins a rollover to the keys that NextKeys specified.
func Roll(was *zonesign.Signing, r Request, keys []zonesign.Key, now LogPosition) (*zonesign.Signing, error) {
	order, err := NextKeys(was, r)
	if err := cmp.Or(err, order.check(keys)); err != nil {
		return nil, err
	}

	only := zonesign.KeyCombined // both roles
	if len(keys) == 1 {
		only = keys[0].Role
	}

	s := clone(was)
	for i, k := range s.Keys {
		s.Keys[i].Retiring = only == zonesign.KeyCombined || only == k.Role
	}

	addKeys(s, keys, now)
	switch {
	case len(algorithms(s.Keys)) > 1: // RFC 6781 section 4.1.4
		s.Steps = []zonesign.Step{stepAddSignatures, stepPublish, stepSwitchDS, stepUnpublish, stepRemove}
	case only == zonesign.KeyZSK: // RFC 7583 section 3.2.1
		s.Steps = []zonesign.Step{stepPublish, stepSwitchSignatures, stepRemove}
	case r.Emergency: // RFC 7583 section 3.3.2
		s.Steps = []zonesign.Step{stepAddDS, stepReplaceKSK, stepSwitchDS, stepRemove}
	case only == zonesign.KeyKSK: // RFC 7583 section 3.3.1
		s.Steps = []zonesign.Step{stepPublish, stepSwitchDS, stepRemove}
	default:
		s.Steps = []zonesign.Step{stepPublish, stepSwitchSignatures, stepSwitchDS, stepRemove}
	}

	beginStep(s, now)
	return s, nil
}

// Outdated reports whether the policy asks for another algorithm or key scheme than the zone has.
func Outdated(s *zonesign.Signing) bool {
	return cmp.Or(s.Policy.Algorithm, Algorithm(s)) != Algorithm(s) || cmp.Or(s.Policy.Keys, keyScheme(s)) != keyScheme(s)
}

// RollsAt returns when a key's lifetime ends, or 0 if it has none.
func RollsAt(s *zonesign.Signing, k zonesign.Key) int64 {
	lifetime := s.Policy.ZSKLifetime
	if isAnchor(k) {
		lifetime = s.Policy.KSKLifetime
	}
	if lifetime == 0 || k.Retiring {
		return 0
	}
	return k.Created + int64(lifetime)
}

// Due returns the next rollover that the policy asks for, and its time. The time is 0 if there is none, or if it cannot
// begin.
func Due(s *zonesign.Signing) (r Request, at int64) {
	if Step(s) != "" {
		return r, 0
	}

	for _, k := range s.Keys {
		waitsForDS := isAnchor(k) && !allParentsHave(s, isCurrentAnchor) && !parentless(s) // its DS may be on the way to the parent
		if end := RollsAt(s, k); end != 0 && (at == 0 || end < at) && !waitsForDS {
			r.Role, at = k.Role, end
		}
	}

	if Outdated(s) {
		at = max(s.Wait.Began, 1)
	}
	if Outdated(s) || r.Role == zonesign.KeyCombined {
		r.Role = ""
	}
	if _, err := NextKeys(s, r); err != nil {
		return r, 0
	}
	return r, at
}
