package rollover

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// DamagedKeys lists the sealed private keys that cannot be decrypted. It stops matching a key once an import repairs that.
type DamagedKeys [][]byte

// FindDamage returns the zone's KSKs and combined keys that open cannot unseal. It returns nil if a ZSK fails too,
// because a new KSK would not help then.
func FindDamage(s *zonesign.Signing, open func(name string, sealed []byte) ([]byte, error)) (d DamagedKeys) {
	for _, k := range s.Keys {
		switch _, err := open(k.SealName(), k.Sealed); {
		case err == nil:
		case !isAnchor(k):
			return nil
		case k.SignsKeys:
			d = append(d, k.Sealed)
		}
	}
	return d
}

// includes reports whether k is one of the damaged keys.
func (d DamagedKeys) includes(k zonesign.Key) bool {
	return slices.ContainsFunc(d, func(sealed []byte) bool { return bytes.Equal(sealed, k.Sealed) })
}

// EmergencyKeys is like NextKeys for a lost KSK. Unlike other rollovers, this one may interrupt another.
func EmergencyKeys(s *zonesign.Signing, r Request, d DamagedKeys) (KeySpec, error) {
	if why := whyUninterruptible(s, d); why != "" && hasRole(s, zonesign.KeyKSK) {
		return KeySpec{}, apierr.Errorf(apierr.Unsafe, "cannot replace the KSK of zone %[1]s now: "+why, s.Zone)
	}
	resting := *s
	resting.Steps = nil
	return NextKeys(&resting, r)
}

// InEmergency reports whether a lost KSK is being replaced.
func InEmergency(s *zonesign.Signing) bool { return slices.Contains(s.Steps, stepReplaceKSK) }

// whyUninterruptible returns why an emergency rollover cannot begin and what to do, or "" if it can. The result is a
// format string that takes the zone's name.
func whyUninterruptible(s *zonesign.Signing, d DamagedKeys) string {
	const (
		status = " (see meridian zone status %[1]s)"
		resign = "run meridian zone unsign %[1]s, and sign the zone again once it is unsigned"
	)
	bothSchemes := hasRole(s, zonesign.KeyCombined) && hasRole(s, zonesign.KeyKSK)
	switch {
	case Step(s) == "":
	case s.Leaving != "":
		return "signing is ending, which destroys the key; let it end" + status + ", or cancel with meridian zone sign %[1]s and try again"
	case s.Standby || Step(s) == stepSign:
		return "signing is still starting; try again afterwards" + status + ", or " + resign
	case bothSchemes || len(algorithms(s.Keys)) > 1:
		return "a change of algorithm or key scheme is replacing all keys; finish it" + status + ", or " + resign
	case len(KeysToShare(s)) > 0:
		return "the other signer must publish the new ZSK first; try again after this step" + status
	case len(s.Keys) >= MaxKeys, InEmergency(s) && !slices.ContainsFunc(s.Keys, d.includes):
		return "an emergency rollover is already running; finish it" + status + ", or " + resign
	}

	return ""
}

// Emergency begins replacing every KSK with the one that EmergencyKeys specified (RFC 7583 section 3.3.2). A ZSK
// rollover that it interrupts continues afterwards.
func Emergency(was *zonesign.Signing, r Request, d DamagedKeys, keys []zonesign.Key, now LogPosition) (*zonesign.Signing, error) {
	order, err := EmergencyKeys(was, r, d)
	if err := cmp.Or(err, order.check(keys)); err != nil {
		return nil, err
	}

	s := clone(was)
	s.Steps = []zonesign.Step{stepAddDS, stepReplaceKSK, stepSwitchDS}
	if slices.ContainsFunc(s.Keys, func(k zonesign.Key) bool { return k.Retiring && !isAnchor(k) }) {
		s.Steps = append(s.Steps, stepSwitchSignatures)
	}

	s.Steps = append(s.Steps, stepRemove)
	for i, k := range s.Keys {
		if isAnchor(k) {
			s.Keys[i].Retiring, s.Keys[i].SignsKeys = true, k.SignsKeys && !d.includes(k)
		}
	}

	addKeys(s, keys, now)
	beginStep(s, now)
	if slices.ContainsFunc(s.Keys, d.includes) && !anyParentHas(s, func(k zonesign.Key) bool { return k.SignsKeys }) {
		s.Steps = s.Steps[1:] // no trusted key can sign the old DNSKEY set, so keeping it would prolong the outage
		beginStep(s, now)
	}
	return s, nil
}
