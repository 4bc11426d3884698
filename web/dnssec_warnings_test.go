package web_test

import (
	"fmt"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestSignedZoneOmitsImportedSignaturesWarning(t *testing.T) {
	const alarm, apex = "imported signatures", "/zones/example.com/rrsets/@/"
	r := newLoadedRig(t)
	ksk := newSignerKey(t, 257)
	next := newSignerKey(t, 256)
	r.copyZone(ksk).contains(alarm)
	r.importKeys(ksk.bind()).wantStatus(200)
	r.send("PUT", apex+"NS", `{"ttl":5,"records":["a.example.net.","b.example.net."]}`).wantStatus(200).omits(alarm).omits("add-foreign")
	r.copyZone(ksk).omits(alarm).omits("add-foreign")
	batch := fmt.Sprintf(`{"changes":[{"putZone":{"zone":"example.com","text":%q}}]}`, zoneWithKeys(ksk))
	r.send("POST", "/changes", batch).wantStatus(200).omits(alarm)
	r.send("POST", "/drafts", `{"title":"again",`+batch[1:]).wantStatus(201).omits(alarm)
	r.copyZone(ksk, next).omits(alarm).contains("add-foreign")
	r.send("PUT", apex+"DNSKEY", fmt.Sprintf(`{"ttl":5,"records":[%q]}`, next.data())).wantStatus(200).omits(alarm).contains("add-foreign")
	r.send("PUT", apex+"CDS", `{"ttl":5,"records":["`+rfc8080DS+`"]}`).wantStatus(201).contains("add-foreign")
}

func TestTTLOverHalfTheValidityIsShown(t *testing.T) {
	const warning = "over half the signature validity"
	r := newLoadedRig(t)
	signZone(r)
	r.call("GET", dnssecPath, "").omits(warning)
	r.send("PUT", "/zones/example.com/rrsets/slow.example.com/TXT", `{"ttl":2678400,"records":["a"]}`).wantStatus(201).contains(warning)
	r.checkGetContains(dnssecPath, warning)
	r.send("PUT", "/zones/example.com/rrsets/slow.example.com/TXT", `{"ttl":604800,"records":["a"]}`).wantStatus(200).omits(warning)
	r.call("PUT", "/config?merge=true", "signingPolicies: [{name: example.com, validity: 2d}]", "Content-Type", "application/yaml").wantStatus(200)
	r.checkGetContains(dnssecPath, warning)
}

func TestStatusWarnsOfPresignedZone(t *testing.T) {
	r := newLoadedRig(t)
	r.call("PUT", "/zones/example.com", zoneWithKeys()+"\nexample.com. 60 RRSIG SOA 13 2 60 20300101000000 20200101000000 1 example.com. AAAA\n", "Content-Type", "text/dns").wantStatus(200)
	r.call("GET", dnssecPath, "").omits("primary's signatures")
	state := r.node.State().Clone()
	state.Fetched.Set(exampleCom.Key(), policy.SecondaryZoneState{Zone: exampleCom})
	r.node.SetState(state)
	r.checkGetContains(dnssecPath, "primary's signatures")
}

func TestForeignKeysHintIsAWholeCommand(t *testing.T) {
	r := newLoadedRig(t)
	r.copyZone(newSignerKey(t, 257))
	r.call("PUT", dnssecPath, "").wantStatus(200).contains("meridian zone key remove-foreign example.com all")
}
