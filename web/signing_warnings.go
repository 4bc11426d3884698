package web

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/rollover"
	"github.com/meridian-gtm/meridian/policy/zonefile"
)

// keyTypes are the records at the apex that signing replaces.
var keyTypes = []uint16{policy.TypeDNSKEY, policy.TypeCDS, policy.TypeCDNSKEY}

func keysNotServed(zone policy.Name) string {
	return fmt.Sprintf("Meridian signs zone %[1]s, so the DNSKEY, CDS and CDNSKEY records in its data are not served; "+
		"to publish another signer's keys, run meridian zone key add-foreign %[1]s FILE", zone)
}

// withoutSignatureWarning removes the warning that is wrong where Meridian signs. A position may precede it.
func withoutSignatureWarning(list []string, zone policy.Name) []string {
	return slices.DeleteFunc(list, func(w string) bool { return strings.HasSuffix(w, zonefile.SignatureWarning(zone)) })
}

// putWarnings is what to say of a zone's new data. found comes from reading that data, which cannot tell whether
// Meridian signs the zone. z is nil if it could not be read.
func putWarnings(before *policy.State, z *policy.Zone, found []policy.Problem) (list []string) {
	for _, w := range found {
		list = append(list, w.String())
	}
	if z == nil || !before.Signings.Has(z.Name.Key()) {
		return list
	}
	list = withoutSignatureWarning(list, z.Name)
	var known keySet
	if old, ok := before.Zones.Get(z.Name.Key()); ok && old.Owner(z.Name) != nil {
		for _, set := range slices.Concat(old.Owner(z.Name).RRsets, before.ServedApex(old)) {
			known = append(known, set.Data...)
		}
	}
	for _, typ := range keyTypes {
		if slices.ContainsFunc(apexData(z, typ), func(record []byte) bool { return !known.has(record) }) {
			return append(list, keysNotServed(z.Name))
		}
	}
	return list
}

// signedEditWarnings corrects the warnings of an edit, if Meridian signs the zone.
func signedEditWarnings(state *policy.State, edit change.EditZone, list []string) []string {
	signing := state.Signings.Ref(edit.Zone.Key())
	if signing == nil {
		return list
	}
	list = withoutSignatureWarning(list, edit.Zone)
	var ttl uint32
	var keys bool
	for _, u := range edit.Updates {
		if u.Op == change.Add || u.Op == change.Replace {
			ttl, keys = max(ttl, u.TTL), keys || u.Name == edit.Zone && slices.Contains(keyTypes, u.Type)
		}
	}
	if keys {
		list = append(list, keysNotServed(edit.Zone))
	}
	return append(list, ttlWarnings(signing, "a new", ttl)...)
}

// ttlWarnings is for a TTL that outlasts signatures. Its words are those of change.SignZone, so clients show only one.
func ttlWarnings(signing *policy.Signing, which string, seconds uint32) []string {
	ttl := time.Duration(seconds) * time.Second
	if ttl <= time.Duration(signing.Validity)/2 {
		return nil
	}
	return []string{fmt.Sprintf("zone %s: %s TTL (%v) is over half the signature validity, so signatures can expire in caches; lower it, or raise validity", signing.Zone, which, ttl)}
}

// largestTTLs remembers each zone's largest TTL until records or services change. Finding it reads them all, and
// clients poll the status.
type largestTTLs struct {
	mu      sync.Mutex
	sums    [2]uint64
	steered map[policy.Name]uint32
	zones   map[policy.Name]uint32
}

func (l *largestTTLs) of(state *policy.State, z *policy.Zone) uint32 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if sums := [2]uint64{state.Services.Sum(), state.Zones.Sum()}; sums != l.sums || l.zones == nil {
		l.sums, l.steered, l.zones = sums, rollover.SteeredTTLs(state), map[policy.Name]uint32{}
	}
	if _, known := l.zones[z.Name]; !known {
		l.zones[z.Name] = rollover.LargestTTL(z, l.steered)
	}
	return l.zones[z.Name]
}
