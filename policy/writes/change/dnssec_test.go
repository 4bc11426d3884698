package change

import (
	"bytes"
	"encoding/base64"
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
)

// keyRecord returns the DNSKEY RDATA of test key n.
func keyRecord(n byte) []byte { return append([]byte{1, 1, 3, 13}, bytes.Repeat([]byte{n}, 64)...) }

// zoneKeys returns test key n as a zone's only, combined key.
func zoneKeys(n byte) []zonesign.Key {
	return []zonesign.Key{{ID: string('a' + rune(n)), DNSKEY: keyRecord(n), Sealed: []byte("a sealed key"), Role: zonesign.KeyCombined}}
}

func foreignKey(n byte) []zonesign.ForeignRecord {
	return []zonesign.ForeignRecord{{Type: dnszone.TypeDNSKEY, Data: keyRecord(n)}}
}

func fullSigningPolicy() zonesign.Policy {
	const hour = units.Duration(time.Hour)
	return zonesign.Policy{
		Name: name("example.com"), Algorithm: 13, Keys: zonesign.KeysSplit, Denial: zonesign.DenialNSEC3, Validity: 48 * hour, KeyTTL: 60,
		KSKLifetime: 900 * hour, ZSKLifetime: 90 * hour, Margin: hour, OtherSigners: []string{"192.0.2.3"},
		Parent: &zonesign.ParentSettings{Servers: []string{"192.0.2.1"}, Resolver: "192.0.2.2:5353", CheckEvery: hour, None: true},
	}
}

// signWith returns the change that signs a zone with a numbered test key.
func signWith(zone string, key byte) SignZone {
	return SignZone{Policy: zonesign.Policy{Name: name(zone)}, Keys: zoneKeys(key)}
}

// parentWith returns a view of a parent that has the DS records of the numbered test keys.
func parentWith(zone string, keys ...byte) *zonesign.ParentView {
	answer := zonesign.ParentAnswer{Server: "a.example", TTL: 60}
	for _, n := range keys {
		answer.DS = append(answer.DS, dnskey.DS(name(zone), keyRecord(n)))
	}
	return &zonesign.ParentView{Zone: name(zone).Parent(), Servers: []zonesign.ParentAnswer{answer}}
}

func (cl *testCluster) signing(zone string) *zonesign.Signing {
	return cl.s.SigningOf(name(zone).Key())
}

// stepSigningAfter plays one round of the leader's DNSSEC duty after a wait, with all servers up to date.
func (cl *testCluster) stepSigningAfter(wait time.Duration, zone string, parentKeys ...byte) {
	z, _ := cl.s.Zones.Get(name(zone).Key())
	if s := cl.signing(zone); s != nil {
		found := rollover.Findings{
			Changed: s.Changed, Served: !s.Standby || rollover.HasSharedKeys(s, z),
			LargestTTL: rollover.LargestTTL(z, rollover.SteeredTTLs(cl.s)), Parent: parentWith(zone, parentKeys...),
		}
		cl.acceptChange(Change{Clock: cl.s.Clock + int64(wait), Body: StepSignings{[]ZoneFindings{{Zone: z.Name, Findings: found}}}})
	}
}

// advanceSigningTo advances a zone's signing as far as it can go, and checks that it is then in the given state.
func (cl *testCluster) advanceSigningTo(state, zone string, parentKeys ...byte) {
	cl.t.Helper()
	for range 12 {
		cl.stepSigningAfter(time.Hour, zone, parentKeys...)
	}
	if got := rollover.Describe(cl.signing(zone)); got.State != state {
		cl.t.Fatalf("zone %s is not %s: %+v", zone, state, got)
	}
}

// securedCluster returns a cluster with a zone that is secure with key 1.
func securedCluster(t *testing.T, apex string) *testCluster {
	cl := startCluster(t).withLevel(feature.Zones)
	cl.accept(PutZone{zone(t, apex)})
	cl.accept(signWith(apex, 1))
	cl.advanceSigningTo(rollover.Secure, apex, 1)
	return cl
}

// withRRset sets an RRset in z, and returns z.
func withRRset(t testingT, z *dnszone.Zone, owner string, typ uint16, ttl uint32, data ...[]byte) *dnszone.Zone {
	if err := z.Set(name(owner), dnszone.RRset{Type: typ, TTL: ttl, Data: data}); err != nil {
		t.Fatalf("setting type %d of %s: %v", typ, owner, err)
	}
	return z
}

// signedElsewhere returns a zone with the given DNSKEY records and a signature, as from another signer.
func signedElsewhere(t testingT, apex string, keys ...[]byte) *dnszone.Zone {
	z := withRRset(t, zone(t, apex), apex, dnszone.TypeDNSKEY, 300, keys...)
	return withRRset(t, z, apex, dnszone.TypeRRSIG, 300, make([]byte, 40))
}

// fillSigningTables puts a row in each DNSSEC table.
func (cl *testCluster) fillSigningTables() {
	cl.accept(PutZone{withRRset(cl.t, zone(cl.t, "signed.example"), "old.signed.example", dnszone.TypeA, 3600, []byte{192, 0, 2, 1})})
	cl.accept(EditZone{Zone: name("signed.example"), Updates: []Update{{Replace, name("old.signed.example"), dnszone.TypeA, 5, [][]byte{{192, 0, 2, 1}}}}})
	cl.accept(signWith("signed.example", 1))
	cl.stepSigningAfter(0, "signed.example", 1)
	cl.accept(secondaryOf("taken.example", false))
	cl.transferIn(signedElsewhere(cl.t, "taken.example", keyRecord(9)))
	cl.accept(signWith("taken.example", 2))
}

func TestSigningSurvivesARestart(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Zones)
	cl.fillSigningTables()
	s := roundTrip(t, cl.s)
	mustEqual(t, "hash", s.Hash(), cl.s.Hash())
	mustEqual(t, "rows", [3]int{s.Signings.Len(), s.Takeovers.Len(), s.Lingering.Len()}, [3]int{1, 1, 1})
}

func TestSigningCountsLoweredTTLs(t *testing.T) {
	for what, withTTL := range map[string]func(uint32) Body{
		"import": func(ttl uint32) Body {
			return PutZone{withRRset(t, zone(t, "example.com"), "a.example.com", dnszone.TypeA, ttl, []byte{192, 0, 2, 1})}
		},
		"edit": func(ttl uint32) Body {
			return EditZone{Zone: name("example.com"), Updates: []Update{{Replace, name("a.example.com"), dnszone.TypeA, ttl, [][]byte{{192, 0, 2, 1}}}}}
		},
		"service": func(ttl uint32) Body {
			c := config("us", "eu", "ap")
			c.Services[0].TTL = &policy.TTL{Max: units.Seconds(ttl), Min: 5}
			return PutConfig{Config: c}
		},
	} {
		cl := startCluster(t).withLevel(feature.Zones)
		cl.accept(withTTL(3600))
		cl.accept(withTTL(10))
		cl.accept(signWith("example.com", 1))
		cl.stepSigningAfter(0, "example.com")
		cl.stepSigningAfter(59*time.Minute, "example.com")
		mustEqual(t, what+": CDS records within the old TTL", len(cl.signing("example.com").CDS), 0)
		cl.stepSigningAfter(10*time.Minute, "example.com")
		mustEqual(t, what+": CDS records after it", len(cl.signing("example.com").CDS), 1)
	}
}

func TestSigningOutlastsRollbackImportAndPrune(t *testing.T) {
	cl := securedCluster(t, "example.org")
	signedAt := cl.s.Revision
	cl.accept(RollKeys{Zone: name("example.org"), Keys: zoneKeys(2)})
	cl.advanceSigningTo(rollover.Secure, "example.org", 2)

	want := string(mustJSON(cl.signing("example.org")))
	for _, b := range []Body{
		PutZone{signedElsewhere(t, "example.org", keyRecord(1))}, PutConfig{Config: config("us", "eu", "ap")},
		Rollback{Revision: signedAt}, Rollback{Revision: signedAt - 1},
	} {
		cl.accept(b)
		mustEqual(t, KindOf(b), string(mustJSON(cl.signing("example.org"))), want)
	}

	cl.reject(apierr.Unsafe, "has a DS record", Rollback{Revision: signedAt - 2})
	old := signWith("example.org", 1)
	old.Imported = true
	cl.reject(apierr.Unsafe, "already signed", old)

	sealed := []byte(base64.StdEncoding.EncodeToString(old.Keys[0].Sealed))
	for _, r := range cl.s.Audit.All {
		if e, err := r.Decode(); err != nil || bytes.Contains(mustJSON(e), sealed) {
			t.Errorf("the audit holds a sealed key: %s, %v", mustJSON(e), err)
		}
	}
}

func TestSigningGuardsDeletion(t *testing.T) {
	remove := DeleteZone{name("example.org")}
	cl := securedCluster(t, "example.org")
	cl.reject(apierr.Unsafe, "has a DS record", remove)
	cl.accept(UnsignZone{Zone: remove.Name})
	cl.advanceSigningTo(rollover.Leaving, "example.org", 1)
	cl.stepSigningAfter(0, "example.org")
	cl.reject(apierr.Unsafe, "may cache", remove)
	cl.advanceSigningTo(rollover.Unsigned, "example.org")
	cl.accept(remove)

	cl = securedCluster(t, "example.org")
	cl.accept(UnsignZone{Zone: remove.Name, Moved: true})
	mustEqual(t, "CDS records of a zone that moved", len(cl.signing("example.org").CDS), 0)
	cl.reject(apierr.Unsafe, "still be using", remove)
	cl.advanceSigningTo(rollover.Leaving, "example.org", 1)
	cl.accept(remove)
	mustEqual(t, "signings", cl.s.Signings.Len(), 0)
}

func TestDeletionWarnsOfUncheckedMove(t *testing.T) {
	apex := name("example.org")
	for want, found := range map[string]rollover.Findings{
		"":                                       {},
		"not every server of the parent answers": {Parent: &zonesign.ParentView{Problem: "timeout"}},
		"could not be checked (timeout)":         {Delegation: &zonesign.DelegationView{Problem: "timeout"}},
		"ns.example cannot be checked":           {Delegation: &zonesign.DelegationView{Servers: []zonesign.ServerCheck{{Server: "ns.example", Error: "timeout"}}}},
	} {
		for _, remove := range []Body{DeleteZone{apex}, Batch{[]Part{{Body: DeleteZone{apex}}}}} {
			cl := securedCluster(t, "example.org").withLevel(feature.Latest)
			cl.accept(UnsignZone{Zone: apex, Moved: true})
			cl.advanceSigningTo(rollover.Leaving, "example.org", 1)
			found.Changed = cl.signing("example.org").Changed
			cl.accept(StepSignings{[]ZoneFindings{{Zone: apex, Findings: found}}})

			out := cl.accept(remove)
			if want != "" {
				mustWarnWithCode(t, out, message.MoveUnchecked, want)
			} else if slices.ContainsFunc(out.Codes, func(c policy.WarningCode) bool { return c.Code == message.MoveUnchecked }) {
				t.Errorf("got %q, want no warning about a move that was checked", out.Warnings)
			}
		}
	}
}

func TestSigningGuardsTheDSInAnOwnParent(t *testing.T) {
	const child = "sub.example.com"
	setDS := func(key byte) Body {
		z := withRRset(t, zone(t, "example.com"), child, dnszone.TypeNS, 60, []byte(name("ns.example")))
		return PutZone{withRRset(t, z, child, dnszone.TypeDS, 60, dnskey.DS(name(child), keyRecord(key)))}
	}
	cl := securedCluster(t, child)
	before := cl.accept(setDS(1)).Revision
	cl.accept(RollKeys{Zone: name(child), Keys: zoneKeys(2)})
	cl.reject(apierr.Unsafe, "would break", setDS(2))
	cl.advanceSigningTo(rollover.Rolling, child, 1)
	cl.accept(setDS(2))
	cl.advanceSigningTo(rollover.Secure, child, 2)
	cl.reject(apierr.Unsafe, "would break", Rollback{Revision: before})
}

func TestSigningTakesOverASignedSecondary(t *testing.T) {
	const apex = "example.org"
	cl := startCluster(t).withLevel(feature.Zones)
	cl.accept(secondaryOf(apex, false))
	cl.transferIn(signedElsewhere(t, apex, keyRecord(9)))
	cl.accept(signWith(apex, 1))
	cl.advanceSigningTo(rollover.Signing, apex, 9)
	cl.transferIn(signedElsewhere(t, apex, keyRecord(9), keyRecord(1)))
	cl.advanceSigningTo(rollover.WaitingForDS, apex, 9)
	cl.reject(apierr.Unsafe, "only through these", EditForeignKeys{Zone: name(apex), Remove: foreignKey(9)})
	cl.stepSigningAfter(0, apex, 9, 1)
	mustEqual(t, "zones signed while the old DS set is cached", cl.s.Signings.Len(), 0)
	cl.advanceSigningTo(rollover.Secure, apex, 9, 1)
	cl.transferIn(signedElsewhere(t, apex, keyRecord(9), keyRecord(8), keyRecord(1)))
	mustEqual(t, "keys after the primary adds one", len(cl.signing(apex).Apex()[0].Data), 3)

	cl.accept(EditForeignKeys{Zone: name(apex), Remove: append(foreignKey(9), foreignKey(8)...)})
	cl.advanceSigningTo(rollover.Secure, apex, 9, 1)
	mustEqual(t, "CDS records", len(cl.signing(apex).CDS), 1)
	mustEqual(t, "foreign keys while their DS stands", len(cl.signing(apex).Foreign), 2)
	cl.advanceSigningTo(rollover.Secure, apex, 1)
	mustEqual(t, "foreign keys after that", len(cl.signing(apex).Foreign), 0)
}

func TestSigningAcceptsTheKeysThatTheParentTrusts(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Zones)
	cl.accept(signWith("example.com", 1))
	cl.advanceSigningTo(rollover.WaitingForDS, "example.com", 9)
	mustEqual(t, "DS without key", rollover.Describe(cl.signing("example.com")).DSWithoutKey, true)
	right := signWith("example.com", 9)
	right.Imported = true
	cl.accept(right)
	cl.advanceSigningTo(rollover.Secure, "example.com", 9)
}

func TestSigningCopiesSignalsForBootstrapping(t *testing.T) {
	cl := securedCluster(t, "example.org")
	copies := func() *dnszone.Owner {
		return zoneNamed(cl.s, "_signal.ns.example").Owner(name("_dsboot.example.org._signal.ns.example"))
	}
	cl.accept(PutZone{zone(t, "_signal.ns.example")})
	mustEqual(t, "copy", string(copies().Find(dnszone.TypeCDNSKEY).Data[0]), string(keyRecord(1)))
	cl.accept(UnsignZone{Zone: name("example.org")})
	mustEqual(t, "copies after unsign", copies(), nil)
}

func TestSigningPolicyIsValidated(t *testing.T) {
	cl := securedCluster(t, "example.org")
	for want, p := range map[string]zonesign.Policy{
		"half the validity": {Validity: units.Duration(time.Minute), KeyTTL: 31},
		"must be between":   {Validity: -1},
		"keys: split":       {ZSKLifetime: units.Duration(time.Hour)},
		"nsec, compact":     {Denial: "nsec5"},
		"not an IP address": {Parent: &zonesign.ParentSettings{Servers: []string{"a.example"}}},
	} {
		p.Name = name("example.org")
		cl.reject(apierr.Invalid, want, SignZone{Policy: p})
	}
	cl.reject(apierr.Unsafe, "has DS records", SignZone{Policy: zonesign.Policy{Name: name("example.org"), Parent: &zonesign.ParentSettings{None: true}}})
}
