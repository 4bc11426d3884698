package web_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	dnssecPath          = "/zones/example.com/dnssec"
	sampleSigningPolicy = `{"name":"example.com","algorithm":15,"keys":"split","margin":"1s"}`
	passphraseBody      = `{"passphrase":"correct horse battery"}`

	// The key of RFC 8080 section 6.1.
	rfc8080Key    = "example.com. 3600 IN DNSKEY 257 3 15 l02Woi0iS8Aa25FQkUd9RMzZHJpBoRQwAQEX1SxZJA4="
	rfc8080DS     = "3613 15 2 3AA5AB37EFCE57F737FC1627013FEE07BDF241BD10F3B1964AB55C78E79A304B"
	bindKeyImport = `{"files":[{"name":"K.key","content":"` + rfc8080Key + `"},{"name":"K.private","content":` +
		`"Private-key-format: v1.2\nAlgorithm: 15 (ED25519)\nPrivateKey: ODIyNjAzODQ2MjgwODAxMjI2NDUxOTAyMDQxNDIyNjI=\n"}]}`
)

func signZone(r *rig) { r.send("PUT", dnssecPath, sampleSigningPolicy).wantStatus(200) }

func signZoneAndAdvance(r *rig) {
	signZone(r)
	r.advanceSigning()
}

// advanceSigning simulates the leader for two days, which completes the zone's current signing step.
func (r *rig) advanceSigning() {
	zone := dnszone.MustName("example.com")
	for range 2 {
		s := r.node.State().Clone()
		s.Clock += int64(24 * time.Hour)
		r.node.SetState(s)
		found := rollover.Findings{Changed: s.SigningOf(zone.Key()).Changed, Served: true}
		if _, err := r.node.Apply(change.Change{Body: change.StepSignings{Zones: []change.ZoneFindings{{Zone: zone, Findings: found}}}}); err != nil {
			r.t.Fatal(err)
		}
	}
}

// dnssec returns the sample zone's DNSSEC status.
func (r *rig) dnssec() api.Dnssec {
	return decode[api.Dnssec](r.call("GET", dnssecPath, "").wantStatus(200))
}

func TestSigningNeedsNoBodyAndWithholdsTheDS(t *testing.T) {
	r := newLoadedRig(t)
	r.call("PUT", dnssecPath, "").wantStatus(200)
	if s := r.dnssec(); s.State != "signing" || len(s.Ds) != 0 || len(s.Keys) != 1 || s.Keys[0].Algorithm != "ecdsap256sha256" {
		t.Errorf("after signing: %+v", s)
	}
	r.advanceSigning()
	if s := r.dnssec(); s.State != "waiting-for-ds" || len(s.Ds) != 1 || !s.KeyWithoutDs {
		t.Errorf("after the wait: %+v", s)
	}
}

func TestSigningRetryStartsNoSecondRollover(t *testing.T) {
	r := newLoadedRig(t)
	signZoneAndAdvance(r)
	for range 2 {
		r.call("POST", dnssecPath+"/rollovers", `{"role":"zsk"}`, "Content-Type", "application/json", "Idempotency-Key", "once").wantStatus(200)
	}
	if keys := r.dnssec().Keys; len(keys) != 3 {
		t.Errorf("keys: %+v", keys)
	}
}

func TestSigningKeysMoveToAnotherCluster(t *testing.T) {
	tier.Gate(t)

	from, to := newLoadedRig(t), newLoadedRig(t)
	from.send("POST", dnssecPath+"/import", bindKeyImport).wantStatus(200)
	file := from.send("POST", dnssecPath+"/export", passphraseBody).wantStatus(200).body
	request := `{"passphrase":%q,"files":[{"name":"backup","content":%q}]}`
	to.send("POST", dnssecPath+"/import", fmt.Sprintf(request, "a wrong passphrase", file)).wantProblem(422, "invalid")
	to.send("POST", dnssecPath+"/import", fmt.Sprintf(request, "correct horse battery", file)).wantStatus(200)
	to.advanceSigning()

	if ds := to.dnssec().Ds; len(ds) != 1 || !strings.HasSuffix(strings.ToUpper(ds[0]), " IN DS "+rfc8080DS) {
		t.Errorf("DS records: %q", ds)
	}
}

func TestSigningRefusesBadForeignRecords(t *testing.T) {
	r := newLoadedRig(t)
	signZone(r)
	for text, want := range map[string]string{
		"; nothing":                                    "found no DNSKEY",
		"example.com. A 192.0.2.1":                     "not A",
		"257 3 15 AAAA":                                "copied whole",
		"AwEAAcQ= copied alone":                        "give whole records",
		"example.com. DNSKEY 257 3 15 l02Woi0i":        "copied whole",
		"example.com. DNSKEY 257 3 8 AwEAAcQ=":         "algorithm 8",
		"example.com. CDS 0 0 0 00":                    "digest",
		strings.Replace(rfc8080Key, ".com", ".org", 1): "belongs to",
	} {
		got := r.send("POST", dnssecPath+"/foreign", fmt.Sprintf(`{"add":%q}`, text))
		if got.status/100 != 4 || !strings.Contains(string(got.body), want) {
			t.Errorf("%s: %d %s, want %q", text, got.status, got.body, want)
		}
	}

	r.send("POST", dnssecPath+"/foreign", `{"add":"\ufeff`+rfc8080Key+`\r\n@ DS `+rfc8080DS+`\r\n"}`).wantStatus(200)
	r.advanceSigning()
	if s := r.dnssec(); len(s.Foreign) != 2 || len(s.Ds) != 2 {
		t.Errorf("foreign %+v, DS %q", s.Foreign, s.Ds)
	}
}

// checkGetContains checks that a GET of path succeeds and contains want.
func (r *rig) checkGetContains(path, want string) {
	r.t.Helper()
	if got := r.call("GET", path, "").wantStatus(200).body; !strings.Contains(string(got), want) {
		r.t.Errorf("%s lacks %q: %s", path, want, got)
	}
}

func TestSigningKeyExportIsAudited(t *testing.T) {
	r := newLoadedRig(t)
	signZone(r)
	r.send("POST", dnssecPath+"/export", passphraseBody).wantStatus(200)
	r.checkGetContains("/audit", "dnssec.export")
}

func TestSigningEmergencyInterruptsFromItsFeatureLevel(t *testing.T) {
	r := newLoadedRig(t)
	signZoneAndAdvance(r)
	r.send("POST", dnssecPath+"/rollovers", `{"role":"zsk"}`).wantStatus(200)
	r.node.SetFeature(feature.Zones)
	r.send("POST", dnssecPath+"/rollovers", `{"emergency":true}`).wantProblem(409, "unsafe")
	r.node.SetFeature(feature.Guards)
	r.send("POST", dnssecPath+"/rollovers", `{"emergency":true}`).wantStatus(200)
}

func TestSigningEmergencyReplacesACombinedKey(t *testing.T) {
	r := newLoadedRig(t)
	r.send("PUT", dnssecPath, `{"name":"example.com"}`).wantStatus(200)
	r.advanceSigning()
	r.send("POST", dnssecPath+"/rollovers", `{}`).wantStatus(200)

	r.node.SetFeature(feature.CombinedKeys - 1)
	r.send("POST", dnssecPath+"/rollovers", `{"emergency":true}`).wantProblem(409, "unsafe")
	roll := change.RollKeys{Zone: dnszone.MustName("example.com"), Request: rollover.Request{Emergency: true}}
	if _, err := r.node.Apply(change.Change{Body: roll}); err == nil || !strings.Contains(err.Error(), "has one combined key") {
		t.Errorf("error of Apply = %v, want the refusal of earlier levels", err)
	}

	r.node.SetFeature(feature.CombinedKeys)
	r.send("POST", dnssecPath+"/rollovers", `{"emergency":true,"algorithm":15}`).wantProblem(422, "invalid")
	r.send("POST", dnssecPath+"/rollovers", `{"emergency":true}`).wantStatus(200)
	if keys := r.dnssec().Keys; len(keys) != 3 || !keys[0].Retiring || !keys[1].Retiring || keys[2].Retiring {
		t.Errorf("keys = %+v, want two retiring keys and a new one", keys)
	}

	r.damageFirstKey()
	r.checkGetContains(dnssecPath, "without a backup run meridian zone unsign")
	r.send("POST", dnssecPath+"/rollovers", `{"emergency":true}`).wantProblem(409, "unsafe")
}

// damageFirstKey makes the sample zone's oldest key impossible to decrypt.
func (r *rig) damageFirstKey() {
	state, key := r.node.State().Clone(), dnszone.MustName("example.com").Key()
	signing, _ := state.Signings.Get(key)
	signing.Keys = slices.Clone(signing.Keys)
	signing.Keys[0].Sealed = []byte("damaged")
	state.Signings.Set(key, signing)
	r.node.SetState(state)
}

func TestSigningReplacesAKSKThatCannotBeDecrypted(t *testing.T) {
	r := newLoadedRig(t)
	signZoneAndAdvance(r)
	r.damageFirstKey()
	r.checkGetContains(dnssecPath, "a KSK cannot be decrypted")
	r.send("POST", dnssecPath+"/rollovers", `{"emergency":true}`).wantStatus(200)

	if s := r.dnssec(); s.Keys[0].SignsKeys || !s.Keys[2].SignsKeys || !s.Keys[2].Published || len(s.Ds) != 2 || len(s.Warnings) > 0 {
		t.Errorf("after the emergency rollover the status is %+v, want only the new KSK signing, two DS and no warning",
			s)
	}
}

func TestSigningByDraft(t *testing.T) {
	for body, state := range map[string]string{
		`"rollKeys":{"zone":"example.com","request":{"role":"zsk"}}`: "rolling", `"unsign":{"zone":"example.com"}`: "leaving",
	} {
		r := newLoadedRig(t)
		signZoneAndAdvance(r)
		for _, bad := range []string{body + `,"undo":1`, `"unsign":{}`, `"rollKeys":{}`} {
			r.send("POST", "/drafts", `{"title":"keys",`+bad+`}`).wantProblem(422, "invalid")
		}

		path := "/drafts/" + decode[api.DraftWritten](r.send("POST", "/drafts", `{"title":"keys",`+body+`}`).wantStatus(201)).Id
		r.checkGetContains(path, state)
		r.checkGetContains(dnssecPath, "waiting-for-ds")
		r.call("POST", path+"/publish", "").wantStatus(200)
		r.checkGetContains(dnssecPath, state)
	}
}

func TestSigningPolicyTakesDays(t *testing.T) {
	r := newLoadedRig(t)
	r.call("PUT", "/config?merge=true", "signingPolicies: [{name: example.com, kskLifetime: 90d, validity: 1d12h}]", "Content-Type", "application/yaml").wantStatus(200)
	if p := r.dnssec().Policy; p.KskLifetime != "2160h0m0s" || p.Validity != "36h0m0s" {
		t.Errorf("the policy is %+v, want a KSK lifetime of 2160h and a validity of 36h", p)
	}
}
