package change

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnskey"
	"github.com/meridian-gtm/meridian/policy/rollover"
)

const childZone = "sub.example.org"

// editAtChild returns an edit that replaces or deletes an RRset at childZone's name in its parent.
func editAtChild(typ uint16, data ...[]byte) Body {
	update := Update{Replace, name(childZone), typ, 60, data}
	if len(data) == 0 {
		update = Update{DeleteRRset, name(childZone), typ, 0, nil}
	}
	return EditZone{Zone: name("example.org"), Updates: []Update{update}}
}

func TestSigningRefusesADSForAnUnsignedChild(t *testing.T) {
	ds := dnskey.DS(name(childZone), keyRecord(2))
	m := securedCluster(t, "example.org")
	m.accept(editAtChild(policy.TypeNS, []byte(name("ns.example"))))
	m.accept(PutZone{zone(t, childZone)})
	m.accept(signWith(childZone, 2))
	m.advanceSigningTo(rollover.WaitingForDS, childZone)
	secure := m.accept(editAtChild(policy.TypeDS, ds)).Revision
	oldFile := zoneNamed(m.s, "example.org")
	m.accept(UnsignZone{Zone: name(childZone)})
	m.accept(editAtChild(policy.TypeDS))
	m.advanceSigningTo(rollover.Unsigned, childZone)
	for _, b := range []Body{Rollback{Revision: secure}, PutZone{oldFile}, editAtChild(policy.TypeDS, ds)} {
		m.reject(policy.Unsafe, "is not signed", b)
	}

	m = startCluster(t).withLevel(policy.FeatureZones) // below an unsigned parent, a DS record has no effect
	m.accept(PutZone{zone(t, "example.org")})
	m.accept(PutZone{zone(t, childZone)})
	m.accept(PutZone{oldFile})
	if got := fmt.Sprint(m.accept(signWith("example.org", 1)).Warnings); !strings.Contains(got, "has DS records for "+childZone) {
		t.Errorf("signing the parent warns: %s", got)
	}
}

func TestSigningWarnsOfAChildWithoutDelegation(t *testing.T) {
	m := startCluster(t).withLevel(policy.FeatureZones)
	for i, step := range []struct {
		body  Body
		warns bool
	}{
		{PutZone{zone(t, "example.org")}, false},
		{PutZone{zone(t, childZone)}, false},
		{signWith("example.org", 1), true},
		{editAtChild(policy.TypeNS, []byte(name("ns.example"))), false},
		{editAtChild(policy.TypeNS), true},
		{DeleteZone{name(childZone)}, false},
		{PutZone{zone(t, childZone)}, true},
	} {
		lists := [][]string{m.accept(step.body).Warnings}
		for _, z := range m.s.Zones.All {
			if z.Name.Under(name("example.org")) {
				lists = append(lists, rollover.Warnings(m.s, z))
			}
		}
		for _, list := range lists {
			mustEqual(t, fmt.Sprint(i, list), strings.Contains(fmt.Sprint(list), "no NS records for "+childZone), step.warns)
		}
	}
}

func TestSigningAgainForgetsTheKeysThatAZoneCameWith(t *testing.T) {
	const apex = "example.org"
	m := startCluster(t).withLevel(policy.FeatureZones)
	m.accept(PutZone{withRRset(t, signedElsewhere(t, apex, keyRecord(1)), apex, policy.TypeCDNSKEY, 300, keyRecord(1))})
	lost := signWith(apex, 1)
	lost.Imported = true
	m.accept(lost)
	m.advanceSigningTo(rollover.Secure, apex, 1)
	m.accept(UnsignZone{Zone: name(apex)})
	m.advanceSigningTo(rollover.Unsigned, apex)
	mustEqual(t, "CDNSKEY of the unsigned zone", zoneNamed(m.s, apex).Owner(name(apex)).Find(policy.TypeCDNSKEY), nil)
	m.accept(signWith(apex, 2))
	m.advanceSigningTo(rollover.WaitingForDS, apex)
	mustEqual(t, "DS records", len(m.signing(apex).CDS), 1)
}

func TestBlockedUnsigningChangesNothing(t *testing.T) {
	const apex = "example.com" // it has services
	m := securedCluster(t, apex)
	m.accept(secondaryOf(apex, false))
	m.accept(UnsignZone{Zone: name(apex)})
	m.transferIn(signedElsewhere(t, apex, keyRecord(9)))
	m.advanceSigningTo(rollover.Leaving, apex)
	s := m.signing(apex)
	findings := ZoneFindings{Zone: s.Zone, Findings: rollover.Findings{Changed: s.Changed, Parent: parentWith(apex)}}
	mustEqual(t, "unchanged", sameJSON(findings.Next(m.s, rollover.Now{Clock: m.s.Clock + int64(time.Hour)}), s), true)
	mustEqual(t, "explained", strings.Contains(fmt.Sprint(rollover.Warnings(m.s, zoneNamed(m.s, apex))), "do not cover its services"), true)
}

func TestSigningRejectsNSEC3ForLongZoneName(t *testing.T) {
	withLength := func(octets int) SignZone {
		b := signWith(strings.Repeat("a", octets-202)+strings.Repeat(".abc", 50), 1)
		b.Policy.Denial = policy.DenialNSEC3
		return b
	}
	m := startCluster(t).withLevel(policy.FeatureZones)
	fits, long := withLength(222), withLength(223)
	m.accept(PutZone{zone(t, fits.Policy.Name.String())})
	m.accept(PutZone{zone(t, long.Policy.Name.String())})
	m.accept(fits)
	m.reject(policy.Invalid, "too long for nsec3", long)
}

func TestSigningRefusesOnlyHarmfulMissingDelegations(t *testing.T) {
	const apex, want = "example.org", "no NS records"
	child, delegate := PutZone{zone(t, childZone)}, editAtChild(policy.TypeNS, []byte(name("ns.example")))
	warns := func(m *testCluster, b Body) {
		t.Helper()
		if got := m.accept(b).Warnings; !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("warnings: %q", got)
		}
	}
	m := startCluster(t).withLevel(policy.FeatureGuards)
	m.accept(PutZone{zone(t, apex, "www.example.org A")})
	m.accept(child)
	warns(m, signWith(apex, 1))
	m.accept(delegate)
	warns(m, editAtChild(policy.TypeNS)) // no DS record is published yet
	m.accept(delegate)
	m.advanceSigningTo(rollover.WaitingForDS, apex)
	m.reject(policy.Unsafe, want, editAtChild(policy.TypeNS))
	m.advanceSigningTo(rollover.Secure, apex, 1)
	m.reject(policy.Unsafe, want, PutZone{zone(t, apex)})
	m.accept(DeleteZone{name(childZone)})
	m.accept(editAtChild(policy.TypeNS))
	warns(m, child) // it hides nothing
	warns(m, signWith(childZone, 2))

	for _, hidden := range []string{childZone, "www." + childZone, "*." + apex} {
		m = securedCluster(t, apex)
		m.accept(PutZone{zone(t, apex, hidden+" A")})
		warns(m, child) // only a warning at the previous level, as in its logs
		m.accept(DeleteZone{name(childZone)})
		m.withLevel(policy.FeatureGuards).reject(policy.Unsafe, "would hide names", child)
		m.accept(Batch{[]Part{{Body: child}, {Body: delegate}}})
	}
}

func TestSigningUnderAReviewRule(t *testing.T) {
	const apex = "example.org"
	m := securedCluster(t, apex).withEditors()
	m.accept(PutConfig{Config: policy.Config{ReviewRules: []policy.ReviewRule{{Name: "four-eyes", Kinds: []string{"zone"}}}}, Merge: true})
	m.reject(policy.Conflict, "needs feature level 11", PutDraft{Title: "early", Body: mustEncodeBody(t, UnsignZone{Zone: name(apex)})})

	m.withLevel(policy.FeatureGuards)
	m.accept(RollKeys{Zone: name(apex), Keys: zoneKeys(2)}) // it leaves the policy alone
	m.advanceSigningTo(rollover.Secure, apex, 2)
	m.reject(policy.Unsafe, "four-eyes", UnsignZone{Zone: name(apex)})
	for _, c := range []struct {
		body  Body
		state string
	}{{RollKeys{Zone: name(apex), Keys: zoneKeys(3)}, rollover.Secure}, {UnsignZone{Zone: name(apex)}, rollover.Leaving}} {
		id := m.acceptChange(Change{Actor: "anna", Body: PutDraft{Title: "keys", Body: mustEncodeBody(t, c.body)}}).Made
		m.acceptChange(Change{Actor: "bert", Body: ReviewDraft{ID: id, Approve: true}})
		m.reject(policy.Unsafe, "a canary cannot roll", StartCanary{ID: id, Nodes: []string{"ns1"}, For: policy.MinCanary}.withSpareNode(m))
		m.accept(PublishDraft{id})
		m.advanceSigningTo(c.state, apex, 3)
	}
}
