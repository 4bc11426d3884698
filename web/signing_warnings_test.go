package web_test

import (
	"fmt"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestSignedZoneRaisesNoAlarmOfImportedSignatures(t *testing.T) {
	const alarm, apex = "imported signatures", "/zones/example.com/rrsets/@/"
	r, ksk, next := loaded(t), newOldKey(t, 257), newOldKey(t, 256)
	r.copyZone(ksk).says(alarm)
	r.importKeys(ksk.bind()).is(200)
	r.send("PUT", apex+"NS", `{"ttl":5,"records":["a.example.net.","b.example.net."]}`).is(200).omits(alarm).omits("add-foreign")
	r.copyZone(ksk).omits(alarm).omits("add-foreign")
	batch := fmt.Sprintf(`{"changes":[{"putZone":{"zone":"example.com","text":%q}}]}`, zoneWith(ksk))
	r.send("POST", "/changes", batch).is(200).omits(alarm)
	r.send("POST", "/drafts", `{"title":"again",`+batch[1:]).is(201).omits(alarm)
	r.copyZone(ksk, next).omits(alarm).says("add-foreign")
	r.send("PUT", apex+"DNSKEY", fmt.Sprintf(`{"ttl":5,"records":[%q]}`, next.data())).is(200).omits(alarm).says("add-foreign")
	r.send("PUT", apex+"CDS", `{"ttl":5,"records":["`+rfc8080DS+`"]}`).is(201).says("add-foreign")
}

func TestTTLOverHalfTheValidityIsShown(t *testing.T) {
	const warning = "over half the signature validity"
	r := loaded(t)
	signed(r)
	r.call("GET", dnssecPath, "").omits(warning)
	r.send("PUT", "/zones/example.com/rrsets/slow.example.com/TXT", `{"ttl":2678400,"records":["a"]}`).is(201).says(warning)
	r.shows(dnssecPath, warning)
	r.send("PUT", "/zones/example.com/rrsets/slow.example.com/TXT", `{"ttl":604800,"records":["a"]}`).is(200).omits(warning)
	r.call("PUT", "/config?merge=true", "signingPolicies: [{name: example.com, validity: 2d}]", "Content-Type", "application/yaml").is(200)
	r.shows(dnssecPath, warning)
}

func TestStatusSaysThatThePrimarySigns(t *testing.T) {
	r := loaded(t)
	r.call("PUT", "/zones/example.com", zoneWith()+"\nexample.com. 60 RRSIG SOA 13 2 60 20300101000000 20200101000000 1 example.com. AAAA\n", "Content-Type", "text/dns").is(200)
	r.call("GET", dnssecPath, "").omits("primary's signatures")
	state := r.node.State().Clone()
	state.Fetched.Set(exampleCom.Key(), policy.Fetched{Zone: exampleCom})
	r.node.Return(state)
	r.shows(dnssecPath, "primary's signatures")
}

func TestForeignKeysHintIsAWholeCommand(t *testing.T) {
	r := loaded(t)
	r.copyZone(newOldKey(t, 257))
	r.call("PUT", dnssecPath, "").is(200).says("meridian zone key remove-foreign example.com all")
}
