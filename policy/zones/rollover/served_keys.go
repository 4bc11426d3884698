package rollover

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

// ServedKeys is what one nameserver shows of a zone's keys. Each list holds DNSKEY RDATA.
type ServedKeys struct {
	Published   [][]byte // its DNSKEY set
	KeySigners  [][]byte // the keys with a valid signature over that set
	ZoneSigners [][]byte // the keys with a valid signature over its other records
}

// KnownKeys returns the DNSKEY RDATA of a zone's own and foreign keys, published or not.
func KnownKeys(s *zonesign.Signing) (keys [][]byte) {
	for _, k := range s.Keys {
		keys = append(keys, k.DNSKEY)
	}
	for _, r := range s.Foreign {
		if r.Type == dnszone.TypeDNSKEY {
			keys = append(keys, r.Data)
		}
	}
	return keys
}

// Faults returns, for each of the delegated servers, why its answers would fail validation after the current step, or
// "". The text follows the server's name. Meridian's own servers pass once they answer with the current step.
func Faults(s *zonesign.Signing, servers []ServedKeys) []string {
	faults := make([]string, len(servers))
	if s.Leaving != "" || (Step(s) != "" && !stepNeedsDelegation(s)) {
		return faults
	}

	next := afterStep(s)
	var signers [][]byte
	for _, k := range next.Keys {
		if k.SignsZone {
			signers = append(signers, k.DNSKEY)
		}
	}

	usesSigners := func(v ServedKeys) bool { return shareKey(v.ZoneSigners, signers) }
	if (Step(s) == "" || Step(s) == stepSign) && !slices.ContainsFunc(servers, usesSigners) {
		signers = nil // no resolver gets Meridian's signatures yet
	}

	for i, v := range servers {
		faults[i] = v.fault(next, signers)
	}
	return faults
}

// afterStep returns the Signing that follows the current step, with its DS records given out.
func afterStep(s *zonesign.Signing) *zonesign.Signing {
	next := clone(s)
	next.Delegation.Withheld = false
	if Step(s) != "" {
		nextStep(next, LogPosition{})
	}
	return next
}

// fault tests a server against the three ways in which resolvers mix it with s: the parent's DS records with its keys,
// Meridian's keys with its signatures, and its keys with Meridian's signatures, which are made by signers.
func (v ServedKeys) fault(s *zonesign.Signing, signers [][]byte) string {
	switch {
	case len(v.Published) == 0:
		return "answers unsigned"
	case len(v.KeySigners) == 0 || len(v.ZoneSigners) == 0:
		return "has missing, expired or invalid signatures"
	}

	set := expectedDS(s)
	for _, ds := range set {
		trusted := func(key []byte) bool {
			return key[keyAlgorithmAt] == ds[dsAlgorithmAt] && slices.ContainsFunc(set, func(ds []byte) bool { return refersTo(s.Zone, ds, key) })
		}
		if !slices.ContainsFunc(v.KeySigners, trusted) {
			return fmt.Sprintf("does not sign its DNSKEY records with key %d", uint16(ds[0])<<8|uint16(ds[1]))
		}
	}

	kept := *s
	kept.Foreign = slices.DeleteFunc(slices.Clone(s.Foreign), isRemoved)
	published := kept.Apex()[0].Data
	if !shareKey(v.ZoneSigners, published) {
		return fmt.Sprintf("signs with key %d, which Meridian does not keep in the DNSKEY records", dnskey.Tag(v.ZoneSigners[0]))
	}

	for _, key := range published {
		if !slices.ContainsFunc(v.ZoneSigners, func(signer []byte) bool { return AlgorithmOf(signer) == AlgorithmOf(key) }) {
			return fmt.Sprintf("does not sign with algorithm %s", AlgorithmOf(key))
		}
	}

	if len(signers) > 0 && !shareKey(v.Published, signers) {
		return fmt.Sprintf("does not publish key %d", dnskey.Tag(signers[0]))
	}
	return ""
}

// expectedDS returns the DS records that the parent will have if the operator follows the status.
func expectedDS(s *zonesign.Signing) [][]byte {
	set, _ := wantedDS(s)
	if foreignDSUnknown(s) { // the other signer's records stay
		for _, a := range s.Parent.Servers {
			set = append(set, slices.DeleteFunc(slices.Clone(a.DS), matchesKeys(s, isRetiring))...)
		}
	}
	return set
}

// shareKey reports whether two lists have a key in common.
func shareKey(a, b [][]byte) bool {
	return slices.ContainsFunc(a, func(key []byte) bool {
		return slices.ContainsFunc(b, func(other []byte) bool { return bytes.Equal(key, other) })
	})
}
