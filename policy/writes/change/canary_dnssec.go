package change

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
)

// checkCanarySigning rejects a canary whose keys or DS records would differ between nodes, because rollover steps see
// only those in the state.
func checkCanarySigning(s, after *policy.State, v policy.Draft) error {
	if isDNSSECDraft(v.Body) {
		return apierr.Errorf(apierr.Unsafe, "a canary cannot roll keys or unsign a zone: a canary tries a draft on only some nodes, but all nodes must use the same DNSSEC keys; publish the draft without a canary")
	}
	return checkCanaryDS(s, changedDS(s, after))
}

// checkCanaryDS rejects a canary that changes the DS records of these zones while the keys of one of them are changing.
func checkCanaryDS(s *policy.State, zones []dnszone.Name) error {
	if s.Feature < feature.Guards {
		return nil
	}
	for _, zone := range zones {
		if signing := s.SigningOf(zone.Key()); signing != nil && rollover.Step(signing) != "" {
			return apierr.Errorf(apierr.Unsafe, "a canary (a trial of a draft on some nodes) cannot change the DS records of zone %s while its keys are changing; publish that change without a canary", zone)
		}
	}
	return nil
}

// changedDS returns the sorted names of the hosted zones whose DS records differ in after.
func changedDS(s, after *policy.State) (zones []dnszone.Name) {
	for _, key := range after.Zones.Touched(s.Zones) {
		for _, z := range rollover.ZonesUnder(s, dnszone.NameOfKey(key)) {
			if !sameRRset(ownDS(s, z.Name), ownDS(after, z.Name)) {
				zones = append(zones, z.Name)
			}
		}
	}
	slices.Sort(zones)
	return slices.Compact(zones)
}

// ownDS returns a zone's DS RRset in its parent in this cluster. It may be empty.
func ownDS(s *policy.State, zone dnszone.Name) dnszone.RRset {
	if parent := rollover.OwnParent(s, zone); parent != nil {
		return rollover.DSIn(parent, zone)
	}
	return dnszone.RRset{Type: dnszone.TypeDS}
}

// draftedTTLs computes policy.Canary.TTLs: the largest TTL that a draft introduces in each zone. It includes unsigned
// zones, which may be signed next.
func draftedTTLs(s, after *policy.State) map[string]uint32 {
	ttls := map[string]uint32{}
	note := func(name dnszone.Name, ttl uint32) {
		if z := s.ZoneFor(name); z != nil {
			ttls[z.Name.String()] = max(ttls[z.Name.String()], ttl)
		}
	}

	for _, key := range after.Zones.Touched(s.Zones) {
		was, _ := s.Zones.Get(key)
		is, _ := after.Zones.Get(key)
		if is != nil && (was == nil || was.Owners.Sum() != is.Owners.Sum()) {
			note(is.Name, rollover.LargestTTL(is, nil))
		}
	}

	for _, id := range after.Services.Touched(s.Services) {
		if is := after.Services.Ref(id); is != nil && !sameJSON(s.Services.Ref(id), is) {
			for _, name := range is.Spec.Owners() {
				note(name, uint32(is.Spec.TTLRange(s.Feature).Max))
			}
		}
	}
	return ttls
}

// runningTTLs returns the TTLs of a draft's canary, or nil if it is not running. The draft may be nil.
func runningTTLs(v *policy.Draft) map[string]uint32 {
	if v == nil || v.Canary == nil || v.Canary.State != policy.CanaryRunning {
		return nil
	}
	return v.Canary.TTLs
}

// canaryTTL returns the largest TTL that running canaries add to a zone.
func canaryTTL(s *policy.State, zone dnszone.Name) (ttl uint32) {
	name := zone.String()
	for _, v := range s.Drafts.Refs {
		ttl = max(ttl, runningTTLs(v)[name])
	}
	return ttl
}

// noteCachedCanaryTTLs records how long resolvers may cache the answers of canaries that have just ended, as for
// lowered TTLs.
func (tx *txn) noteCachedCanaryTTLs(before *policy.State) {
	for _, id := range tx.Drafts.Touched(before.Drafts) {
		if len(runningTTLs(tx.Drafts.Ref(id))) > 0 {
			continue
		}
		for zone, ttl := range runningTTLs(before.Drafts.Ref(id)) {
			if key := dnszone.MustName(zone).Key(); tx.Zones.Has(key) {
				tx.noteCachedTTL(key, time.Duration(ttl)*time.Second)
			}
		}
	}
}
