package change

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// A parent can take a zone's first DS record from a copy of its CDS records at _dsboot.ZONE._signal.NAMESERVER
// (RFC 9615). An operator opts in by creating the zone _signal.NAMESERVER. The labels are in wire form.
const (
	bootLabel   = "\x07_dsboot"
	signalLabel = "\x07_signal"
)

// syncBootstrapRecords keeps the CDS and CDNSKEY copies in signaling zones (RFC 9615) equal to the originals.
func (tx *txn) syncBootstrapRecords(before *policy.State) error {
	keys := tx.SigningsTouched(before)
	for _, key := range tx.Zones.Touched(before.Zones) {
		if strings.HasPrefix(string(dnszone.NameOfKey(key)), signalLabel) { // new, or edited by hand
			for key := range tx.Zones.All {
				keys = append(keys, key)
			}
		} else if tx.Signings.Has(key) {
			keys = append(keys, key)
		}
	}

	for _, key := range keys {
		hosts := apexNameservers(tx.State, key)
		for _, host := range slices.Concat(apexNameservers(before, key), hosts) {
			var original zonesign.Signing
			if s := tx.Signings.Ref(key); s != nil && s.Leaving == "" && slices.Contains(hosts, host) {
				original = *s
			}
			if err := tx.copyBootstrapRecords(dnszone.NameOfKey(key), host, &original); err != nil {
				return err
			}
		}
	}

	return nil
}

// apexNameservers returns the names in the NS records at a zone's apex.
func apexNameservers(s *policy.State, key string) (hosts []dnszone.Name) {
	if z, ok := s.Zones.Get(key); ok {
		if set := z.Owner(z.Name).Find(dnszone.TypeNS); set != nil {
			for _, data := range set.Data {
				hosts = append(hosts, dnszone.Name(zonefile.Canonical(dnszone.TypeNS, data)))
			}
		}
	}
	return hosts
}

// copyBootstrapRecords copies a zone's CDS and CDNSKEY records to the signaling zone of one nameserver, if that zone is
// hosted here.
func (tx *txn) copyBootstrapRecords(zone, host dnszone.Name, s *zonesign.Signing) error {
	name := bootLabel + zone[:len(zone)-1] + signalLabel + host
	if !name.Valid() || host.Under(zone) { // RFC 9615 section 4.4
		return nil
	}

	key := (signalLabel + host).Key()
	old, ok := tx.Zones.Get(key)
	if !ok || tx.Fetched.Has(key) {
		return nil
	}

	z := old.Copy()
	for _, set := range []dnszone.RRset{{Type: dnszone.TypeCDS, TTL: s.KeyTTL, Data: s.CDS}, {Type: dnszone.TypeCDNSKEY, TTL: s.KeyTTL, Data: s.CDNSKEY}} {
		if err := z.Set(name, set); err != nil {
			return err
		}
	}

	if z.Owners.Sum() != old.Owners.Sum() {
		tx.Zones.Set(key, z)
	}
	return nil
}
