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
func atChild(typ uint16, data ...[]byte) Body {
	update := Update{Replace, name(childZone), typ, 60, data}
	if len(data) == 0 {
		update = Update{DeleteRRset, name(childZone), typ, 0, nil}
	}
	return EditZone{Zone: name("example.org"), Updates: []Update{update}}
}

func TestSigningRefusesADSForAnUnsignedChild(t *testing.T) {
	ds := dnskey.DS(name(childZone), keyRecord(2))
	m := secured(t, "example.org")
	m.ok(atChild(policy.TypeNS, []byte(name("ns.example"))))
	m.ok(PutZone{zone(t, childZone)})
	m.ok(signWith(childZone, 2))
	m.reaches(rollover.WaitingForDS, childZone)
	secure := m.ok(atChild(policy.TypeDS, ds)).Revision
	oldFile := zoneNamed(m.s, "example.org")
	m.ok(UnsignZone{Zone: name(childZone)})
	m.ok(atChild(policy.TypeDS))
	m.reaches(rollover.Unsigned, childZone)
	for _, b := range []Body{Rollback{Revision: secure}, PutZone{oldFile}, atChild(policy.TypeDS, ds)} {
		m.refuse(policy.Unsafe, "is not signed", b)
	}

	m = started(t).level(policy.FeatureZones) // below an unsigned parent, a DS record has no effect
	m.ok(PutZone{zone(t, "example.org")})
	m.ok(PutZone{zone(t, childZone)})
	m.ok(PutZone{oldFile})
	if got := fmt.Sprint(m.ok(signWith("example.org", 1)).Warnings); !strings.Contains(got, "has DS records for "+childZone) {
		t.Errorf("signing the parent warns: %s", got)
	}
}

func TestSigningWarnsOfAChildWithoutDelegation(t *testing.T) {
	m := started(t).level(policy.FeatureZones)
	for i, step := range []struct {
		body  Body
		warns bool
	}{
		{PutZone{zone(t, "example.org")}, false},
		{PutZone{zone(t, childZone)}, false},
		{signWith("example.org", 1), true},
		{atChild(policy.TypeNS, []byte(name("ns.example"))), false},
		{atChild(policy.TypeNS), true},
		{DeleteZone{name(childZone)}, false},
		{PutZone{zone(t, childZone)}, true},
	} {
		lists := [][]string{m.ok(step.body).Warnings}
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
	m := started(t).level(policy.FeatureZones)
	m.ok(PutZone{withSet(t, signedElsewhere(t, apex, keyRecord(1)), apex, policy.TypeCDNSKEY, 300, keyRecord(1))})
	lost := signWith(apex, 1)
	lost.Imported = true
	m.ok(lost)
	m.reaches(rollover.Secure, apex, 1)
	m.ok(UnsignZone{Zone: name(apex)})
	m.reaches(rollover.Unsigned, apex)
	mustEqual(t, "CDNSKEY of the unsigned zone", zoneNamed(m.s, apex).Owner(name(apex)).Find(policy.TypeCDNSKEY), nil)
	m.ok(signWith(apex, 2))
	m.reaches(rollover.WaitingForDS, apex)
	mustEqual(t, "DS records", len(m.signing(apex).CDS), 1)
}

func TestSigningThatCannotEndIsNoNews(t *testing.T) {
	const apex = "example.com" // it has services
	m := secured(t, apex)
	m.ok(secondaryOf(apex, false))
	m.ok(UnsignZone{Zone: name(apex)})
	m.arrive(signedElsewhere(t, apex, keyRecord(9)))
	m.reaches(rollover.Leaving, apex)
	s := m.signing(apex)
	look := ZoneFindings{Zone: s.Zone, Findings: rollover.Findings{Changed: s.Changed, Parent: parentWith(apex)}}
	mustEqual(t, "unchanged", same(look.Next(m.s, rollover.Now{Clock: m.s.Clock + int64(time.Hour)}), s), true)
	mustEqual(t, "explained", strings.Contains(fmt.Sprint(rollover.Warnings(m.s, zoneNamed(m.s, apex))), "do not cover its services"), true)
}

func TestSigningRefusesNSEC3WithoutRoomForAHash(t *testing.T) {
	withLength := func(octets int) SignZone {
		b := signWith(strings.Repeat("a", octets-202)+strings.Repeat(".abc", 50), 1)
		b.Policy.Denial = policy.DenialNSEC3
		return b
	}
	m := started(t).level(policy.FeatureZones)
	fits, long := withLength(222), withLength(223)
	m.ok(PutZone{zone(t, fits.Policy.Name.String())})
	m.ok(PutZone{zone(t, long.Policy.Name.String())})
	m.ok(fits)
	m.refuse(policy.Invalid, "too long for nsec3", long)
}

func TestSigningRefusesOnlyHarmfulMissingDelegations(t *testing.T) {
	const apex, want = "example.org", "no NS records"
	child, delegate := PutZone{zone(t, childZone)}, atChild(policy.TypeNS, []byte(name("ns.example")))
	warns := func(m *machine, b Body) {
		t.Helper()
		if got := m.ok(b).Warnings; !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("warnings: %q", got)
		}
	}
	m := started(t).level(policy.FeatureGuards)
	m.ok(PutZone{zone(t, apex, "www.example.org A")})
	m.ok(child)
	warns(m, signWith(apex, 1))
	m.ok(delegate)
	warns(m, atChild(policy.TypeNS)) // no DS record is published yet
	m.ok(delegate)
	m.reaches(rollover.WaitingForDS, apex)
	m.refuse(policy.Unsafe, want, atChild(policy.TypeNS))
	m.reaches(rollover.Secure, apex, 1)
	m.refuse(policy.Unsafe, want, PutZone{zone(t, apex)})
	m.ok(DeleteZone{name(childZone)})
	m.ok(atChild(policy.TypeNS))
	warns(m, child) // it hides nothing
	warns(m, signWith(childZone, 2))

	for _, hidden := range []string{childZone, "www." + childZone, "*." + apex} {
		m = secured(t, apex)
		m.ok(PutZone{zone(t, apex, hidden+" A")})
		warns(m, child) // only a warning at the previous level, as in its logs
		m.ok(DeleteZone{name(childZone)})
		m.level(policy.FeatureGuards).refuse(policy.Unsafe, "would hide names", child)
		m.ok(Batch{[]Part{{Body: child}, {Body: delegate}}})
	}
}

func TestSigningUnderAReviewRule(t *testing.T) {
	const apex = "example.org"
	m := secured(t, apex).people()
	m.ok(PutConfig{Config: policy.Config{ReviewRules: []policy.ReviewRule{{Name: "four-eyes", Kinds: []string{"zone"}}}}, Merge: true})
	m.refuse(policy.Conflict, "needs feature level 11", PutDraft{Title: "early", Body: encoded(t, UnsignZone{Zone: name(apex)})})

	m.level(policy.FeatureGuards)
	m.ok(RollKeys{Zone: name(apex), Keys: zoneKeys(2)}) // it leaves the policy alone
	m.reaches(rollover.Secure, apex, 2)
	m.refuse(policy.Unsafe, "four-eyes", UnsignZone{Zone: name(apex)})
	for _, c := range []struct {
		body  Body
		state string
	}{{RollKeys{Zone: name(apex), Keys: zoneKeys(3)}, rollover.Secure}, {UnsignZone{Zone: name(apex)}, rollover.Leaving}} {
		id := m.accepted(Change{Actor: "anna", Body: PutDraft{Title: "keys", Body: encoded(t, c.body)}}).Made
		m.accepted(Change{Actor: "bert", Body: ReviewDraft{ID: id, Approve: true}})
		m.refuse(policy.Unsafe, "a canary cannot roll", StartCanary{ID: id, Nodes: []string{"ns1"}, For: policy.MinCanary}.on(m))
		m.ok(PublishDraft{id})
		m.reaches(c.state, apex, 3)
	}
}
