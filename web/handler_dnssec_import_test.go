package web_test

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/policy/zones/keyfile"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

var exampleCom = dnszone.MustName("example.com")

// signerKey is a key of the DNS provider that a zone is moving from.
type signerKey dnskey.Pair

func newSignerKey(t *testing.T, flags uint16) signerKey {
	private, record, err := sign.Generate(dnskey.ECDSAP256, flags)
	if err != nil {
		t.Fatal(err)
	}
	return signerKey{DNSKEY: record, PKCS8: private}
}

func (k signerKey) tag() string { return fmt.Sprint(dnskey.Tag(k.DNSKEY)) }

func (k signerKey) data() string {
	text, _ := zonefile.FormatRData(dnszone.TypeDNSKEY, k.DNSKEY)
	return text
}

func (k signerKey) pem(role string) []api.KeyFile {
	return []api.KeyFile{{Name: k.tag() + ".pem", Role: role, Content: string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: k.PKCS8}))}}
}

func (k signerKey) bind() []api.KeyFile {
	base, public, private, _ := keyfile.WriteBIND(exampleCom, dnskey.Pair(k), time.Unix(1, 0))
	return []api.KeyFile{{Name: base + ".key", Content: string(public)}, {Name: base + ".private", Content: string(private)}}
}

// zoneWithKeys returns the sample zone file with the keys' DNSKEY records.
func zoneWithKeys(keys ...signerKey) string {
	text := webtest.Zone
	for _, k := range keys {
		text += "\nexample.com. 60 DNSKEY " + k.data() + "\n"
	}
	return text
}

// copyZone replaces the sample zone with one that has the keys' DNSKEY records, as if copied from the provider.
func (r *rig) copyZone(keys ...signerKey) response {
	return r.call("PUT", "/zones/example.com", zoneWithKeys(keys...), "Content-Type", "text/dns").wantStatus(200)
}

func (r *rig) importKeys(files ...[]api.KeyFile) response {
	body, _ := json.Marshal(map[string]any{"files": slices.Concat(files...)})
	return r.send("POST", dnssecPath+"/import", string(body))
}

// contains checks that the response's body contains each of parts.
func (a response) contains(parts ...string) response {
	a.t.Helper()
	for _, part := range parts {
		if !strings.Contains(string(a.body), part) {
			a.t.Errorf("%s lacks %q: %s", a.request, part, a.body)
		}
	}
	return a
}

// omits checks that the response's body does not contain part.
func (a response) omits(part string) response {
	a.t.Helper()
	if strings.Contains(string(a.body), part) {
		a.t.Errorf("%s says %q: %s", a.request, part, a.body)
	}
	return a
}

// checkSigningKeys checks that the zone has exactly the given keys.
func (r *rig) checkSigningKeys(keys ...signerKey) {
	r.t.Helper()
	have := r.node.State().SigningOf(exampleCom.Key()).Keys
	if !slices.EqualFunc(have, keys, func(a zonesign.Key, b signerKey) bool { return slices.Equal(a.DNSKEY, b.DNSKEY) }) {
		r.t.Errorf("the zone has other keys: %+v", r.dnssec().Keys)
	}
}

// recordParentDS simulates the leader finding a key's DS record at the parent.
func (r *rig) recordParentDS(k signerKey) {
	view := zonesign.ParentView{Servers: []zonesign.ParentAnswer{{Server: "192.0.2.1:53", TTL: 60, DS: [][]byte{dnskey.DS(exampleCom, k.DNSKEY)}}}}
	found := rollover.Findings{Changed: r.node.State().SigningOf(exampleCom.Key()).Changed, Parent: &view}
	if _, err := r.node.Apply(change.Change{Body: change.StepSignings{Zones: []change.ZoneFindings{{Zone: exampleCom, Findings: found}}}}); err != nil {
		r.t.Fatal(err)
	}
}

func TestKeyImportSkipsUnpublishedKeys(t *testing.T) {
	ksk := newSignerKey(t, 257)
	zsk := newSignerKey(t, 256)
	spare := newSignerKey(t, 256)
	other := newSignerKey(t, 257)

	for name, c := range map[string]struct {
		files    []api.KeyFile
		stranger signerKey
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
			r := newLoadedRig(t)
			r.copyZone(ksk, zsk)
			r.importKeys(c.files).wantStatus(c.status).contains("key "+c.stranger.tag(), "DNSKEY records")
			if c.status == 200 {
				r.checkSigningKeys(ksk, zsk)
			}
		})
	}

	t.Run("after signing by mistake", func(t *testing.T) {
		r := newLoadedRig(t)
		r.copyZone(ksk, zsk)
		r.call("PUT", dnssecPath, "").wantStatus(200)
		r.recordParentDS(ksk)
		r.importKeys(ksk.bind(), zsk.bind(), spare.bind()).wantStatus(200)
		r.checkSigningKeys(ksk, zsk)
	})
}

func TestKeyImportTakesABackupNewerThanTheZonesRecords(t *testing.T) {
	tier.Gate(t)

	from := newLoadedRig(t)
	to := newLoadedRig(t)
	current := newSignerKey(t, 257)
	from.importKeys(current.bind()).wantStatus(200)
	file := from.send("POST", dnssecPath+"/export", passphraseBody).wantStatus(200).body
	to.copyZone(newSignerKey(t, 257))
	request := fmt.Sprintf(`{"passphrase":"correct horse battery","files":[{"name":"backup","content":%q}]}`, file)
	to.send("POST", dnssecPath+"/import", request).wantStatus(200).contains("key " + current.tag())
	to.checkSigningKeys(current)
}

func TestKeyImportCorrectsSwappedRoles(t *testing.T) {
	r := newLoadedRig(t)
	ksk := newSignerKey(t, 257)
	zsk := newSignerKey(t, 256)
	r.importKeys(zsk.pem("ksk"), ksk.pem("zsk")).wantStatus(200)
	r.importKeys(ksk.pem(""), zsk.pem("")).wantStatus(200) // a repair needs no roles
	r.importKeys(ksk.pem("ksk"), zsk.pem("zsk")).wantStatus(409).contains("other role", "meridian zone unsign example.com")
	r.recordParentDS(ksk)
	r.importKeys(ksk.pem("ksk"), zsk.pem("zsk")).wantStatus(200)
	r.checkSigningKeys(ksk, zsk)
}

func TestKeyImportTakesRolesFromTheCopiedZone(t *testing.T) {
	r := newLoadedRig(t)
	ksk := newSignerKey(t, 257)
	zsk := newSignerKey(t, 256)
	r.copyZone(ksk, zsk)
	r.importKeys(ksk.pem("zsk"), zsk.pem("ksk")).wantStatus(200).contains("its role is taken from")
	r.checkSigningKeys(ksk, zsk)
}

func TestKeyImportRefusesOneKeyInBothRoles(t *testing.T) {
	k := newSignerKey(t, 257)
	newLoadedRig(t).importKeys(k.pem("ksk"), k.pem("zsk")).wantStatus(422).contains("--ksk alone")
}

func TestKeyImportNamesAMissingZSK(t *testing.T) {
	r := newLoadedRig(t)
	ksk := newSignerKey(t, 257)
	zsk := newSignerKey(t, 256)
	r.copyZone(ksk, zsk)
	r.importKeys(ksk.bind()).wantStatus(200).contains("no file was given for ZSK "+zsk.tag(), "combined key")
	r.call("GET", dnssecPath, "").contains("remove-foreign example.com all").omits("the other signer's DS record")
	r.importKeys(ksk.bind(), zsk.bind()).wantStatus(200).contains("key " + zsk.tag() + " was skipped")
}

func TestSigningImportedZoneKeepsNSEC3(t *testing.T) {
	ksk := newSignerKey(t, 257)
	for records, want := range map[string]string{"": "nsec", "example.com. 0 NSEC3PARAM 1 0 0 -\n": "nsec3"} {
		r := newLoadedRig(t)
		r.call("PUT", "/zones/example.com", zoneWithKeys(ksk)+records, "Content-Type", "text/dns").wantStatus(200)
		r.call("GET", dnssecPath, "").contains(`"denial": "nsec3"`) // which the form offers
		r.importKeys(ksk.bind()).wantStatus(200).omits("--denial nsec3")
		r.call("GET", dnssecPath, "").contains(`"denial": "` + want + `"`)
	}
}

func TestSigningImportedZoneWarnsOfNSEC3BelowItsLevel(t *testing.T) {
	ksk := newSignerKey(t, 257)
	hashed := func() *rig {
		r := newLoadedRig(t)
		r.node.SetFeature(feature.HashedNames - 1)
		r.call("PUT", "/zones/example.com", zoneWithKeys(ksk)+"example.com. 0 NSEC3PARAM 1 0 0 -\n", "Content-Type", "text/dns").wantStatus(200)
		return r
	}
	hashed().importKeys(ksk.bind()).wantStatus(200).contains("--denial nsec3")
	hashed().call("PUT", dnssecPath, "").wantStatus(200).contains("--denial nsec3")
	hashed().send("PUT", dnssecPath, `{"name":"example.com","denial":"nsec"}`).wantStatus(200).omits("--denial nsec3")
}

func TestASecondSignerImportsKeysThatThePrimaryLacks(t *testing.T) {
	r, own := newLoadedRig(t), newSignerKey(t, 257)
	r.copyZone(newSignerKey(t, 257), newSignerKey(t, 256))
	state := r.node.State().Clone()
	state.Fetched.Set(exampleCom.Key(), policy.SecondaryZoneState{Zone: exampleCom})
	r.node.SetState(state)
	r.importKeys(own.bind()).wantStatus(200).omits("no file was given")
	if signing := r.node.State().SigningOf(exampleCom.Key()); signing == nil || !signing.Standby {
		t.Errorf("the keys do not wait for the primary: %+v", signing)
	}
}

// powerDNS returns the key as pdnsutil export-zone-key writes it, saved under the given name.
func (k signerKey) powerDNS(name, role string) []api.KeyFile {
	_, _, private, _ := keyfile.WriteBIND(exampleCom, dnskey.Pair(k), time.Time{})
	return []api.KeyFile{{Name: name, Role: role, Content: strings.Replace(string(private), "v1.3", "v1.2", 1)}}
}

func TestKeyImportTakesTheFormsOfCoreDNSAndPowerDNS(t *testing.T) {
	ksk, zsk := newSignerKey(t, 257), newSignerKey(t, 256)
	asKSK := zsk.bind()
	asKSK[0].Role, asKSK[1].Role = "ksk", "ksk"

	for name, c := range map[string]struct {
		copied, want []signerKey
		files        []api.KeyFile
		refusal      string
	}{
		"flags 256":                {copied: []signerKey{zsk}, files: zsk.bind(), want: []signerKey{zsk}},
		"flags 256, private half":  {copied: []signerKey{zsk}, files: zsk.powerDNS("1.private", ""), want: []signerKey{zsk}},
		"flags 256, no DNSKEY":     {files: zsk.bind(), refusal: "--ksk"},
		"flags 256, given as KSK":  {files: asKSK, want: []signerKey{zsk}},
		"a ZSK that has a KSK":     {copied: []signerKey{ksk, zsk}, files: asKSK, refusal: "its KSK is missing"},
		"private halves":           {copied: []signerKey{ksk, zsk}, files: slices.Concat(ksk.powerDNS("1.private", ""), zsk.powerDNS("2.key", "")), want: []signerKey{ksk, zsk}},
		"private half, no DNSKEY":  {files: ksk.powerDNS("1", ""), refusal: "--ksk FILE"},
		"private half with a role": {files: ksk.powerDNS("1", "ksk"), want: []signerKey{ksk}},
		"another zone's key":       {copied: []signerKey{zsk}, files: ksk.powerDNS("1", ""), refusal: "not among the DNSKEY records"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newLoadedRig(t)
			r.copyZone(c.copied...)
			if c.refusal != "" {
				r.importKeys(c.files).wantStatus(422).contains(c.refusal)
				return
			}

			r.importKeys(c.files).wantStatus(200)
			r.checkSigningKeys(c.want...)
			r.recordParentDS(c.want[0])
			if key := r.dnssec().Keys[0]; !key.SignsKeys || !key.DsAtParent || key.SignsZone != (len(c.want) == 1) {
				t.Errorf("the first key is %+v", key)
			}
		})
	}
}
