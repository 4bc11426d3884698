package change

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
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
	cl := securedCluster(t, "example.org")
	cl.accept(editAtChild(dnszone.TypeNS, []byte(name("ns.example"))))
	cl.accept(PutZone{zone(t, childZone)})
	cl.accept(signWith(childZone, 2))
	cl.advanceSigningTo(rollover.WaitingForDS, childZone)
	secure := cl.accept(editAtChild(dnszone.TypeDS, ds)).Revision
	oldFile := zoneNamed(cl.s, "example.org")
	cl.accept(UnsignZone{Zone: name(childZone)})
	cl.accept(editAtChild(dnszone.TypeDS))
	cl.advanceSigningTo(rollover.Unsigned, childZone)
	for _, b := range []Body{Rollback{Revision: secure}, PutZone{oldFile}, editAtChild(dnszone.TypeDS, ds)} {
		cl.reject(apierr.Unsafe, "is not signed", b)
	}

	cl = startCluster(t).withLevel(feature.Zones) // below an unsigned parent, a DS record has no effect
	cl.accept(PutZone{zone(t, "example.org")})
	cl.accept(PutZone{zone(t, childZone)})
	cl.accept(PutZone{oldFile})
	if got := fmt.Sprint(cl.accept(signWith("example.org", 1)).Warnings); !strings.Contains(got, "has DS records for "+childZone) {
		t.Errorf("signing the parent warns: %s", got)
	}
}

func TestSigningWarnsOfAChildWithoutDelegation(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Zones)
	for i, step := range []struct {
		body  Body
		warns bool
	}{
		{PutZone{zone(t, "example.org")}, false},
		{PutZone{zone(t, childZone)}, false},
		{signWith("example.org", 1), true},
		{editAtChild(dnszone.TypeNS, []byte(name("ns.example"))), false},
		{editAtChild(dnszone.TypeNS), true},
		{DeleteZone{name(childZone)}, false},
		{PutZone{zone(t, childZone)}, true},
	} {
		lists := [][]string{cl.accept(step.body).Warnings}
		for _, z := range cl.s.Zones.All {
			if z.Name.Under(name("example.org")) {
				lists = append(lists, rollover.Warnings(cl.s, z))
			}
		}
		for _, list := range lists {
			mustEqual(t, fmt.Sprint(i, list), strings.Contains(fmt.Sprint(list), "no NS records for "+childZone), step.warns)
		}
	}
}

func TestSigningAgainForgetsTheKeysThatAZoneCameWith(t *testing.T) {
	const apex = "example.org"
	cl := startCluster(t).withLevel(feature.Zones)
	cl.accept(PutZone{withRRset(t, signedElsewhere(t, apex, keyRecord(1)), apex, dnszone.TypeCDNSKEY, 300, keyRecord(1))})
	lost := signWith(apex, 1)
	lost.Imported = true
	cl.accept(lost)
	cl.advanceSigningTo(rollover.Secure, apex, 1)
	cl.accept(UnsignZone{Zone: name(apex)})
	cl.advanceSigningTo(rollover.Unsigned, apex)
	mustEqual(t, "CDNSKEY of the unsigned zone", zoneNamed(cl.s, apex).Owner(name(apex)).Find(dnszone.TypeCDNSKEY), nil)
	cl.accept(signWith(apex, 2))
	cl.advanceSigningTo(rollover.WaitingForDS, apex)
	mustEqual(t, "DS records", len(cl.signing(apex).CDS), 1)
}

func TestBlockedUnsigningChangesNothing(t *testing.T) {
	const apex = "example.com" // it has services
	cl := securedCluster(t, apex)
	cl.accept(secondaryOf(apex, false))
	cl.accept(UnsignZone{Zone: name(apex)})
	cl.transferIn(signedElsewhere(t, apex, keyRecord(9)))
	cl.advanceSigningTo(rollover.Leaving, apex)
	s := cl.signing(apex)
	findings := ZoneFindings{Zone: s.Zone, Changed: s.Changed, Parent: parentWith(apex)}
	mustEqual(t, "unchanged", sameJSON(findings.Next(cl.s, rollover.LogPosition{Clock: cl.s.Clock + int64(time.Hour)}), s), true)
	mustEqual(t, "explained", strings.Contains(fmt.Sprint(rollover.Warnings(cl.s, zoneNamed(cl.s, apex))), "do not cover its services"), true)
}

func TestSigningRejectsNSEC3ForLongZoneName(t *testing.T) {
	withLength := func(length int) SignZone {
		b := signWith(strings.Repeat("a", length-202)+strings.Repeat(".abc", 50), 1)
		b.Policy.Denial = zonesign.DenialNSEC3
		return b
	}

	cl := startCluster(t).withLevel(feature.Zones)
	fits, long := withLength(222), withLength(223)
	cl.accept(PutZone{zone(t, fits.Policy.Name.String())})
	cl.accept(PutZone{zone(t, long.Policy.Name.String())})
	cl.accept(fits)
	cl.reject(apierr.Invalid, "too long for nsec3", long)
}

func TestSigningRefusesOnlyHarmfulMissingDelegations(t *testing.T) {
	const apex, want = "example.org", "no NS records"
	child := PutZone{zone(t, childZone)}
	delegate := editAtChild(dnszone.TypeNS, []byte(name("ns.example")))
	warns := func(cl *testCluster, b Body) {
		t.Helper()
		if got := cl.accept(b).Warnings; !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("warnings: %q", got)
		}
	}
	cl := startCluster(t).withLevel(feature.Guards)
	cl.accept(PutZone{zone(t, apex, "www.example.org A")})
	cl.accept(child)
	warns(cl, signWith(apex, 1))
	cl.accept(delegate)
	warns(cl, editAtChild(dnszone.TypeNS)) // no DS record is published yet
	cl.accept(delegate)
	cl.advanceSigningTo(rollover.WaitingForDS, apex)
	cl.reject(apierr.Unsafe, want, editAtChild(dnszone.TypeNS))
	cl.advanceSigningTo(rollover.Secure, apex, 1)
	cl.reject(apierr.Unsafe, want, PutZone{zone(t, apex)})
	cl.accept(DeleteZone{name(childZone)})
	cl.accept(editAtChild(dnszone.TypeNS))
	warns(cl, child) // it hides nothing
	warns(cl, signWith(childZone, 2))

	for _, hidden := range []string{childZone, "www." + childZone, "*." + apex} {
		cl = securedCluster(t, apex)
		cl.accept(PutZone{zone(t, apex, hidden+" A")})
		warns(cl, child) // only a warning at the previous level, as in its logs
		cl.accept(DeleteZone{name(childZone)})
		cl.withLevel(feature.Guards).reject(apierr.Unsafe, "would break names under it", child)
		cl.accept(Batch{[]Part{{Body: child}, {Body: delegate}}})
	}
}

func TestSigningUnderAReviewRule(t *testing.T) {
	const apex = "example.org"
	cl := securedCluster(t, apex).withEditors()
	cl.accept(PutConfig{Config: policy.Config{ReviewRules: []policy.ReviewRule{{Name: "four-eyes", Kinds: []string{"zone"}}}}, Merge: true})
	cl.reject(apierr.Conflict, "needs feature level 11", PutDraft{Title: "early", Body: mustEncodeBody(t, UnsignZone{Zone: name(apex)})})

	cl.withLevel(feature.Guards)
	cl.accept(RollKeys{Zone: name(apex), Keys: zoneKeys(2)}) // it leaves the policy alone
	cl.advanceSigningTo(rollover.Secure, apex, 2)
	cl.reject(apierr.Unsafe, "four-eyes", UnsignZone{Zone: name(apex)})
	for _, c := range []struct {
		body  Body
		state string
	}{{RollKeys{Zone: name(apex), Keys: zoneKeys(3)}, rollover.Secure}, {UnsignZone{Zone: name(apex)}, rollover.Leaving}} {
		id := cl.acceptChange(Change{Actor: "anna", Body: PutDraft{Title: "keys", Body: mustEncodeBody(t, c.body)}}).Made
		cl.acceptChange(Change{Actor: "bert", Body: ReviewDraft{ID: id, Approve: true}})
		cl.reject(apierr.Unsafe, "a canary cannot roll", StartCanary{ID: id, Nodes: []string{"ns1"}, For: policy.MinCanary}.withSpareNode(cl))
		cl.accept(PublishDraft{id})
		cl.advanceSigningTo(c.state, apex, 3)
	}
}
