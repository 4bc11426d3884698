package change

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnskey"
	"github.com/meridian-gtm/meridian/policy/rollover"
)

// followSigning updates and checks the DNSSEC state after any change to zones, services or signing policies.
func (d *making) followSigning(before *policy.State) error {
	if d.Feature < policy.FeatureZones {
		return nil
	}
	for _, key := range d.Zones.Touched(before.Zones) {
		if err := d.followSignedZone(before, key); err != nil {
			return err
		}
	}
	d.lingerServices(before)
	d.lingerCanaries(before)
	for _, name := range d.SigningPolicies.Touched(before.SigningPolicies) {
		if err := d.followSigningPolicy(policy.MustName(name)); err != nil {
			return err
		}
	}
	if err := d.checkDelegations(before); err != nil {
		return err
	}
	return d.followBootstrap(before)
}

// checkDelegations warns of zones that their signed parent makes invalid, and rejects a change that would break working
// names.
func (d *making) checkDelegations(before *policy.State) error {
	guards := d.Feature >= policy.FeatureGuards && !d.restores && !d.fetches
	var zones []*policy.Zone
	for _, key := range d.Zones.Touched(before.Zones) {
		was, _ := before.Zones.Get(key)
		if is, ok := d.Zones.Get(key); ok && was != nil {
			zones = append(zones, rollover.ChangedChildren(d.State, was, is, policy.TypeNS)...)
		} else if ok || guards && was != nil {
			zones = append(zones, rollover.Family(d.State, policy.NameOfKey(key))...)
		}
	}
	for _, name := range d.SigningPolicies.Touched(before.SigningPolicies) {
		zones = append(zones, rollover.Family(d.State, policy.MustName(name))...)
	}
	broken := rollover.BrokenDelegations(d.State, zones)
	slices.Sort(broken)
	d.outcome.Warnings = append(d.outcome.Warnings, slices.Compact(broken)...)
	if !guards {
		return nil
	}
	slices.SortFunc(zones, func(a, b *policy.Zone) int { return cmp.Compare(a.Name, b.Name) })
	for _, z := range zones {
		if err := rollover.CheckDelegation(before, d.State, z.Name); err != nil {
			return err
		}
	}
	return nil
}

// followSignedZone updates the DNSSEC state of one zone that was edited, transferred or deleted.
func (d *making) followSignedZone(before *policy.State, key string) error {
	was, _ := before.Zones.Get(key)
	is, _ := d.Zones.Get(key)
	s := d.SigningOf(key)
	if is == nil {
		d.Lingering.Delete(key)
		if s == nil {
			return nil
		}
		d.dropSigning(key)
		return rollover.CheckDelete(s, d.Clock)
	}
	if was == nil {
		return nil
	}
	d.linger(key, time.Duration(rollover.Lowered(was, is))*time.Second)
	if !d.Fetched.Has(key) {
		return d.guardChildren(was, is)
	}
	if s != nil {
		d.putSigning(rollover.FollowPrimary(s, was, is, d.signingNow()))
	}
	return nil
}

// checkChildDS rejects DS records in a zone that would break hosted zones below it. A restore keeps the live records
// instead.
func (d *making) guardChildren(was, is *policy.Zone) error {
	for _, child := range rollover.ChangedChildren(d.State, was, is, policy.TypeDS) {
		err := rollover.CheckChild(d.State, child, rollover.DSIn(is, child.Name).Data)
		if err != nil && d.restores {
			is = is.Copy()
			err = is.Set(child.Name, rollover.DSIn(was, child.Name))
			d.Zones.Set(is.Name.Key(), is)
			d.warnSigning(child.Name, "its DS records were kept, because those in the backup are for other keys")
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// noteCachedServiceTTLs records how long resolvers may cache old answers of services that were deleted, renamed or
// given a lower TTL.
func (d *making) lingerServices(before *policy.State) {
	for _, id := range d.Services.Touched(before.Services) {
		was, is := before.Services.Ref(id), d.Services.Ref(id)
		if was == nil {
			continue
		}
		ttl := was.Spec.TTLRange().Max
		if is != nil && is.Spec.TTLRange().Max >= ttl && slices.Equal(was.Spec.Names, is.Spec.Names) {
			continue
		}
		for _, name := range was.Spec.Owners() {
			if z := d.ZoneFor(name); z != nil {
				d.linger(z.Name.Key(), time.Duration(ttl)*time.Second)
			}
		}
	}
}

// noteCachedTTL records in State.Lingering that resolvers may cache a zone's answers for ttl from now. Unsigned zones
// need that too: they may be signed next.
func (d *making) linger(key string, ttl time.Duration) {
	until := d.Clock + int64(ttl)
	if old, _ := d.Lingering.Get(key); ttl > 0 && until > old {
		d.Lingering.Set(key, until)
	}
}

// followSigningPolicy applies a zone's new, changed or deleted signing policy to its Signing, and warns of the
// consequences.
func (d *making) followSigningPolicy(zone policy.Name) error {
	p, s := d.SigningPolicies.Ref(zone.String()), d.SigningOf(zone.Key())
	z, exists := d.Zones.Get(zone.Key())
	switch {
	case p == nil:
		if s != nil && s.Leaving == "" {
			d.warnSigning(zone, "it stays signed with its last policy; to turn DNSSEC off, run meridian zone unsign")
		}
	case !exists:
		d.warnSigning(zone, "it does not exist; its signing policy takes effect once it does")
	case s == nil:
		_, err := rollover.FirstKeys(z, p.Spec)
		return err
	default:
		if s.Leaving != "" {
			d.warnSigning(zone, "unsigning continues, and this policy then signs it with new keys; to keep the current keys, run meridian zone sign")
		}
		if !same(s.Policy, p.Spec) {
			s = rollover.Configure(s, z, p.Spec, d.signingNow())
			d.putSigning(s)
			if rollover.Outdated(s) {
				d.warnSigning(zone, "this policy starts a rollover to new keys, which will need a new DS record")
			}
			return rollover.CheckPolicy(s, p.Spec)
		}
	}
	return nil
}

// signingTable presents Signings and Takeovers to the audit log: steps and public data, without private keys or routine
// checks.
var signings = objects{
	prefix: "dnssec/",
	count:  func(s *policy.State) int { return s.Signings.Len() + s.Takeovers.Len() },
	touched: func(was, is *policy.State) (names []string) {
		for _, key := range is.SigningsTouched(was) {
			names = append(names, policy.NameOfKey(key).String())
		}
		return names
	},
	value: func(state *policy.State, name string) json.RawMessage {
		zone, err := policy.ParseName(name)
		if err != nil {
			return nil
		}
		s := state.SigningOf(zone.Key())
		if s == nil {
			return nil
		}
		keys := map[uint16]policy.ZoneKey{}
		for _, k := range s.Keys {
			k.Sealed = nil
			keys[dnskey.Tag(k.DNSKEY)] = k
		}
		return raw(map[string]any{
			"state": rollover.StateOf(s), "step": rollover.Step(s), "keys": keys, "foreign": append([]policy.ForeignRecord{}, s.Foreign...),
		})
	},
}
