package change

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/policy/zonefile"
)

// maxNegativeTTL is the SOA minimum, in seconds, beyond which certificate challenges in a signed zone tend to time out.
const maxDenial = 300

// SlowDenial returns a warning if a zone is signed and its SOA minimum lets resolvers deny new names for long (RFC
// 8198). Otherwise it returns "".
func SlowDenial(s *policy.State, zone policy.Name) string {
	z, ok := s.Zones.Get(zone.Key())
	if !ok || !s.Signings.Has(zone.Key()) || z.SOA() == nil {
		return ""
	}
	minimum := soaField(z.SOA().Data[0], soaMinimum)
	if minimum <= maxDenial {
		return ""
	}
	return fmt.Sprintf("zone %s is signed and its SOA minimum is %d s, so resolvers may deny new names such as "+
		"_acme-challenge for that long; lower it to %d or less", zone, minimum, maxDenial)
}

// warnOfNegativeTTL adds the [SlowDenial] warning when a change signs such a zone, or changes the SOA minimum of a
// signed one.
func (d *making) warnOfDenial() {
	if d.Signings.Len() == 0 {
		return
	}
	keys := slices.Concat(d.Signings.Touched(d.base.Signings), d.Zones.Touched(d.base.Zones))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		zone := policy.NameOfKey(key)
		if text := SlowDenial(d.State, zone); text != SlowDenial(d.base, zone) {
			d.warnBriefly(text)
		}
	}
}

// warnOfGrants warns of anything that would block or delay a TSIG key's updates.
func (d *making) warnOfGrants(k *policy.TSIGKey) {
	for name, rule := range d.ReviewRules.All {
		if len(k.Grants) > 0 && !k.SkipReview && slices.Contains(rule.Spec.Kinds, "zone") {
			d.warnBriefly(fmt.Sprintf("review rule %s refuses this key's updates; to exempt them, run: meridian tsig set %s --skip-review", name, k.Name))
		}
	}
	for i, text := range zonefile.FormatGrants(k.Grants) {
		name, below := k.Grants[i].Name, false
		d.Zones.From(name.Key(), func(_ string, z *policy.Zone) bool {
			below = z.Name.Under(name)
			return false
		})
		if z := d.ZoneFor(name); z == nil && !below {
			d.warnBriefly(fmt.Sprintf("no zone here holds the grant %q; grants take full names, such as www.example.com", text))
		} else if z != nil && d.Fetched.Has(z.Name.Key()) {
			d.warnBriefly(fmt.Sprintf("the grant %q is in the secondary zone %s, which refuses updates", text, z.Name))
		}
	}
	for _, signing := range d.Signings.Refs {
		if grantsIn(k, signing.Zone) {
			d.warnBriefly(SlowDenial(d.State, signing.Zone))
		}
	}
}

// warnf adds a warning to the outcome.
func (d *making) warnf(format string, args ...any) { d.outcome.Warn(message.Sprintf(format, args...)) }

// warnLimited adds a warning to the outcome, unless the text is empty or there are maxProblems warnings already.
func (d *making) warnBriefly(text string) {
	if text != "" && len(d.outcome.Warnings) < maxProblems {
		d.outcome.Warnings = append(d.outcome.Warnings, text)
	}
}
