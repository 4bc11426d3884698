package web

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// keyTypes lists the record types at the apex that signing replaces.
var keyTypes = []uint16{dnszone.TypeDNSKEY, dnszone.TypeCDS, dnszone.TypeCDNSKEY}

// keysNotServedWarning returns the warning for key records in the data of a zone that Meridian signs.
func keysNotServedWarning(zone dnszone.Name) string {
	return fmt.Sprintf("Meridian signs zone %[1]s, so the DNSKEY, CDS and CDNSKEY records in its data are not served; "+
		"to publish another signer's keys, run meridian zone key add-foreign %[1]s FILE", zone)
}

// withoutSignatureWarning removes the warning about imported signatures, which does not apply to a zone that Meridian
// signs. A file position may precede its text.
func withoutSignatureWarning(list []string, zone dnszone.Name) []string {
	return slices.DeleteFunc(list, func(w string) bool { return strings.HasSuffix(w, zonefile.SignatureWarning(zone)) })
}

// zonePutWarnings returns the warnings for replacing a zone's data with z, which is nil if it could not be parsed. It
// corrects found, the parser's warnings, because the parser does not know whether Meridian signs the zone.
func zonePutWarnings(before *policy.State, z *dnszone.Zone, found []apierr.Problem) (list []string) {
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
			return append(list, keysNotServedWarning(z.Name))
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
			ttl = max(ttl, u.TTL)
			keys = keys || (u.Name == edit.Zone && slices.Contains(keyTypes, u.Type))
		}
	}

	if keys {
		list = append(list, keysNotServedWarning(edit.Zone))
	}
	return append(list, ttlWarnings(signing, "a new", ttl)...)
}

// ttlWarnings warns if a TTL exceeds half the signature validity. Its wording matches that of change.SignZone, so that
// clients show only one of the two.
func ttlWarnings(signing *zonesign.Signing, which string, seconds uint32) []string {
	ttl := time.Duration(seconds) * time.Second
	if ttl <= time.Duration(signing.Validity)/2 {
		return nil
	}
	return []string{fmt.Sprintf("zone %s: %s TTL (%v) is over half the signature validity, so signatures can expire in caches; lower it, or raise validity", signing.Zone, which, ttl)}
}

// largestTTLCache caches each zone's largest TTL until records or services change. Finding it reads all of them, and
// clients poll the status.
type largestTTLCache struct {
	mu      sync.Mutex
	sums    [2]uint64
	steered map[dnszone.Name]uint32
	zones   map[dnszone.Name]uint32
}

// get returns the largest TTL of z's records and services.
func (l *largestTTLCache) get(state *policy.State, z *dnszone.Zone) uint32 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if sums := [2]uint64{state.Services.Sum(), state.Zones.Sum()}; sums != l.sums || l.zones == nil {
		l.sums = sums
		l.steered = rollover.SteeredTTLs(state)
		l.zones = map[dnszone.Name]uint32{}
	}
	if _, known := l.zones[z.Name]; !known {
		l.zones[z.Name] = rollover.LargestTTL(z, l.steered)
	}
	return l.zones[z.Name]
}
