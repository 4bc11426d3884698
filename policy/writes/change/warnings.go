package change

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// maxNegativeTTL is the SOA minimum, in seconds, beyond which certificate challenges in a signed zone tend to time out.
const maxNegativeTTL = 300

// NegativeTTLWarning returns a warning if a zone is signed and its SOA minimum lets resolvers deny new names for long (RFC
// 8198). Otherwise it returns "".
func NegativeTTLWarning(s *policy.State, zone dnszone.Name) string {
	z, ok := s.Zones.Get(zone.Key())
	if !ok || !s.Signings.Has(zone.Key()) || z.SOA() == nil {
		return ""
	}

	minimum := soaField(z.SOA().Data[0], soaMinimum)
	if minimum <= maxNegativeTTL {
		return ""
	}

	return fmt.Sprintf("zone %s is signed and its SOA minimum is %d s, so resolvers may deny new names such as "+
		"_acme-challenge for that long; lower it to %d or less", zone, minimum, maxNegativeTTL)
}

// warnOfNegativeTTL adds the [NegativeTTLWarning] warning when a change signs such a zone, or changes the SOA minimum of a
// signed one.
func (tx *txn) warnOfNegativeTTL() {
	if tx.Signings.Len() == 0 {
		return
	}

	keys := slices.Concat(tx.Signings.Touched(tx.base.Signings), tx.Zones.Touched(tx.base.Zones))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		zone := dnszone.NameOfKey(key)
		if text := NegativeTTLWarning(tx.State, zone); text != NegativeTTLWarning(tx.base, zone) {
			tx.warnLimited(text)
		}
	}
}

// warnOfGrants warns of anything that would block or delay a TSIG key's updates.
func (tx *txn) warnOfGrants(k *tsigkey.Key) {
	for name, rule := range tx.ReviewRules.All {
		if len(k.Grants) > 0 && !k.SkipReview && slices.Contains(rule.Spec.Kinds, "zone") {
			text := fmt.Sprintf("review rule %s refuses this key's updates; to exempt them, run: meridian tsig set %s --skip-review", name, k.Name)
			tx.warnSentence(message.NewSentence(text, message.UpdatesReviewed, name, k.Name))
		}
	}

	for i, text := range zonefile.FormatGrants(k.Grants) {
		name, below := k.Grants[i].Name, false
		tx.Zones.Ascend(name.Key(), func(_ string, z *dnszone.Zone) bool {
			below = z.Name.Under(name)
			return false
		})

		if z := tx.ZoneFor(name); z == nil && !below {
			tx.warnLimited(fmt.Sprintf("no zone here holds the grant %q; grants take full names, such as www.example.com", text))
		} else if z != nil && tx.Fetched.Has(z.Name.Key()) {
			tx.warnLimited(fmt.Sprintf("the grant %q is in the secondary zone %s, which refuses updates", text, z.Name))
		}
	}

	for _, signing := range tx.Signings.Refs {
		if grantsIn(k, signing.Zone) {
			tx.warnLimited(NegativeTTLWarning(tx.State, signing.Zone))
		}
	}
}
