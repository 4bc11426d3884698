package web_test

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/dnskey"
	"github.com/meridian-gtm/meridian/policy/keyfile"
	"github.com/meridian-gtm/meridian/policy/rollover"
	"github.com/meridian-gtm/meridian/policy/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

var exampleCom = policy.MustName("example.com")

// providerKey is a key of the DNS provider that a zone is moving from.
type oldKey dnskey.Pair

func newOldKey(t *testing.T, flags uint16) oldKey {
	private, record, err := sign.Generate(dnskey.ECDSAP256, flags)
	if err != nil {
		t.Fatal(err)
	}
	return oldKey{DNSKEY: record, PKCS8: private}
}

func (k oldKey) tag() string { return fmt.Sprint(dnskey.Tag(k.DNSKEY)) }

func (k oldKey) data() string {
	text, _ := zonefile.FormatRData(policy.TypeDNSKEY, k.DNSKEY)
	return text
}

func (k oldKey) pem(role string) []api.KeyFile {
	return []api.KeyFile{{Name: k.tag() + ".pem", Role: role, Content: string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: k.PKCS8}))}}
}

func (k oldKey) bind() []api.KeyFile {
	base, public, private, _ := keyfile.WriteBIND(exampleCom, dnskey.Pair(k), time.Unix(1, 0))
	return []api.KeyFile{{Name: base + ".key", Content: string(public)}, {Name: base + ".private", Content: string(private)}}
}

// zoneWithKeys returns the sample zone file with the keys' DNSKEY records.
func zoneWith(keys ...oldKey) string {
	text := webtest.Zone
	for _, k := range keys {
		text += "\nexample.com. 60 DNSKEY " + k.data() + "\n"
	}
	return text
}

// copyZone replaces the sample zone with one that has the keys' DNSKEY records, as if copied from the provider.
func (r *rig) copyZone(keys ...oldKey) answer {
	return r.call("PUT", "/zones/example.com", zoneWith(keys...), "Content-Type", "text/dns").is(200)
}

func (r *rig) importKeys(files ...[]api.KeyFile) answer {
	body, _ := json.Marshal(map[string]any{"files": slices.Concat(files...)})
	return r.send("POST", dnssecPath+"/import", string(body))
}

// contains checks that the response's body contains each of parts.
func (a answer) says(parts ...string) answer {
	a.t.Helper()
	for _, part := range parts {
		if !strings.Contains(string(a.body), part) {
			a.t.Errorf("%s lacks %q: %s", a.what, part, a.body)
		}
	}
	return a
}

// omits checks that the response's body does not contain part.
func (a answer) omits(part string) answer {
	a.t.Helper()
	if strings.Contains(string(a.body), part) {
		a.t.Errorf("%s says %q: %s", a.what, part, a.body)
	}
	return a
}

// checkSigningKeys checks that the zone has exactly the given keys.
func (r *rig) signsWith(keys ...oldKey) {
	r.t.Helper()
	have := r.node.State().SigningOf(exampleCom.Key()).Keys
	if !slices.EqualFunc(have, keys, func(a policy.ZoneKey, b oldKey) bool { return slices.Equal(a.DNSKEY, b.DNSKEY) }) {
		r.t.Errorf("the zone has other keys: %+v", r.dnssec().Keys)
	}
}

// recordParentDS simulates the leader finding a key's DS record at the parent.
func (r *rig) parentTrusts(k oldKey) {
	view := policy.ParentView{Servers: []policy.ParentAnswer{{Server: "192.0.2.1:53", TTL: 60, DS: [][]byte{dnskey.DS(exampleCom, k.DNSKEY)}}}}
	found := rollover.Findings{Changed: r.node.State().SigningOf(exampleCom.Key()).Changed, Parent: &view}
	if _, err := r.node.Do(change.Change{Body: change.StepSignings{Zones: []change.ZoneFindings{{Zone: exampleCom, Findings: found}}}}); err != nil {
		r.t.Fatal(err)
	}
}

func TestKeyImportLeavesOutStrangers(t *testing.T) {
	ksk, zsk, spare, other := newOldKey(t, 257), newOldKey(t, 256), newOldKey(t, 256), newOldKey(t, 257)
	for name, c := range map[string]struct {
		files    []api.KeyFile
		stranger oldKey
		status   int
	}{
		"alone":             {other.bind(), other, 422},
		"alone as PEM":      {other.pem(""), other, 422},
		"for the ZSK":       {slices.Concat(ksk.bind(), spare.bind()), spare, 422},
		"with a role":       {slices.Concat(ksk.pem("ksk"), zsk.pem("zsk"), spare.pem("zsk")), spare, 422},
		"in a glob":         {slices.Concat(ksk.bind(), zsk.bind(), spare.bind()), spare, 200},
		"in a glob of PEMs": {slices.Concat(ksk.pem(""), zsk.pem(""), other.pem("")), other, 200},
	} {
		t.Run(name, func(t *testing.T) {
			r := loaded(t)
			r.copyZone(ksk, zsk)
			r.importKeys(c.files).is(c.status).says("key "+c.stranger.tag(), "DNSKEY records")
			if c.status == 200 {
				r.signsWith(ksk, zsk)
			}
		})
	}
	t.Run("after signing by mistake", func(t *testing.T) {
		r := loaded(t)
		r.copyZone(ksk, zsk)
		r.call("PUT", dnssecPath, "").is(200)
		r.parentTrusts(ksk)
		r.importKeys(ksk.bind(), zsk.bind(), spare.bind()).is(200)
		r.signsWith(ksk, zsk)
	})
}

func TestKeyImportTakesABackupNewerThanTheZonesRecords(t *testing.T) {
	from, to, current := loaded(t), loaded(t), newOldKey(t, 257)
	from.importKeys(current.bind()).is(200)
	file := from.send("POST", dnssecPath+"/export", aPassphrase).is(200).body
	to.copyZone(newOldKey(t, 257))
	request := fmt.Sprintf(`{"passphrase":"correct horse battery","files":[{"name":"backup","content":%q}]}`, file)
	to.send("POST", dnssecPath+"/import", request).is(200).says("key " + current.tag())
	to.signsWith(current)
}

func TestKeyImportCorrectsSwappedRoles(t *testing.T) {
	r, ksk, zsk := loaded(t), newOldKey(t, 257), newOldKey(t, 256)
	r.importKeys(zsk.pem("ksk"), ksk.pem("zsk")).is(200)
	r.importKeys(ksk.pem(""), zsk.pem("")).is(200) // a repair needs no roles
	r.importKeys(ksk.pem("ksk"), zsk.pem("zsk")).is(409).says("other role", "meridian zone unsign example.com")
	r.parentTrusts(ksk)
	r.importKeys(ksk.pem("ksk"), zsk.pem("zsk")).is(200)
	r.signsWith(ksk, zsk)
}

func TestKeyImportTakesRolesFromTheCopiedZone(t *testing.T) {
	r, ksk, zsk := loaded(t), newOldKey(t, 257), newOldKey(t, 256)
	r.copyZone(ksk, zsk)
	r.importKeys(ksk.pem("zsk"), zsk.pem("ksk")).is(200).says("its role is taken from")
	r.signsWith(ksk, zsk)
}

func TestKeyImportRefusesOneKeyInBothRoles(t *testing.T) {
	k := newOldKey(t, 257)
	loaded(t).importKeys(k.pem("ksk"), k.pem("zsk")).is(422).says("--ksk alone")
}

func TestKeyImportNamesAMissingZSK(t *testing.T) {
	r, ksk, zsk := loaded(t), newOldKey(t, 257), newOldKey(t, 256)
	r.copyZone(ksk, zsk)
	r.importKeys(ksk.bind()).is(200).says("no file was given for ZSK "+zsk.tag(), "combined key")
	r.call("GET", dnssecPath, "").says("remove-foreign example.com all").omits("the other signer's DS record")
	r.importKeys(ksk.bind(), zsk.bind()).is(200).says("key " + zsk.tag() + " was skipped")
}

func TestMovingInWarnsOfNSEC3(t *testing.T) {
	ksk := newOldKey(t, 257)
	hashed := func() *rig {
		r := loaded(t)
		r.call("PUT", "/zones/example.com", zoneWith(ksk)+"example.com. 0 NSEC3PARAM 1 0 0 -\n", "Content-Type", "text/dns").is(200)
		return r
	}
	hashed().importKeys(ksk.bind()).is(200).says("--denial nsec3")
	hashed().call("PUT", dnssecPath, "").is(200).says("--denial nsec3")
	hashed().send("PUT", dnssecPath, `{"name":"example.com","denial":"nsec"}`).is(200).omits("--denial nsec3")
}

func TestASecondSignerImportsKeysThatThePrimaryLacks(t *testing.T) {
	r, own := loaded(t), newOldKey(t, 257)
	r.copyZone(newOldKey(t, 257), newOldKey(t, 256))
	state := r.node.State().Clone()
	state.Fetched.Set(exampleCom.Key(), policy.Fetched{Zone: exampleCom})
	r.node.Return(state)
	r.importKeys(own.bind()).is(200).omits("no file was given")
	if signing := r.node.State().SigningOf(exampleCom.Key()); signing == nil || !signing.Standby {
		t.Errorf("the keys do not wait for the primary: %+v", signing)
	}
}
