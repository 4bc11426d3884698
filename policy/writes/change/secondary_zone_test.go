package change

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// secondaryOf returns a change that adds a secondary zone or a catalog.
func secondaryOf(zone string, catalog bool) PutObject {
	return PutObject{Config: policy.Config{SecondaryZones: []policy.SecondaryZone{{Name: name(zone), Primaries: []string{"192.0.2.1"}, Catalog: catalog}}}}
}

func (cl *testCluster) fetchedZone(zone string) policy.SecondaryZoneState {
	f, _ := cl.s.Fetched.Get(name(zone).Key())
	return f
}

// lastStep returns the final step of a successful refresh.
func (m *testCluster) lastStep(zone string) Fetch {
	return Fetch{Zone: name(zone), Asked: m.fetchedZone(zone).Asked, Done: true, Version: &policy.CompletedTransfer{Expire: 60}}
}

// transferIn transfers a zone one name at a time, with a restart after each.
func (cl *testCluster) transferIn(z *dnszone.Zone) {
	last := cl.lastStep(z.Name.String())
	for key, o := range z.Owners.All {
		step := Fetch{Zone: z.Name, Asked: last.Asked, Whole: true, Continues: last.Continues}
		for _, set := range o.RRsets {
			step.Sets = dnszone.AppendRRset(append(step.Sets, dnszone.NameOfKey(key)...), set)
		}
		cl.accept(RecordFetches{[]Fetch{step}})
		cl.s, last.Continues = roundTrip(cl.t, cl.s), true
	}

	last.Whole, last.Sum = true, z.Owners.Sum()
	cl.accept(RecordFetches{[]Fetch{last}})
}

// checkServes fails the test unless the cluster's zone has exactly the records of want.
func (cl *testCluster) checkServes(want *dnszone.Zone) {
	cl.t.Helper()
	got := cl.s.ZoneFor(want.Name)
	for key, o := range want.Owners.All {
		if have, _ := got.Owners.Get(key); !reflect.DeepEqual(have, o) || got.Records != want.Records {
			cl.t.Fatalf("%s is %v in %d records, want %v in %d", dnszone.NameOfKey(key), have, got.Records, o, want.Records)
		}
	}
}

// catalogChange records a refresh of catalog.example that lists and drops the given zones.
func (cl *testCluster) catalogChange(listed []string, dropped ...string) {
	step := cl.lastStep("catalog.example")
	for _, zone := range listed {
		step.Listed = append(step.Listed, CatalogMember{Zone: name(zone), ID: zone})
	}
	for _, zone := range dropped {
		step.Dropped = append(step.Dropped, name(zone))
	}
	cl.accept(RecordFetches{[]Fetch{step}})
}

// serviceAt returns a change that adds a service with the given name over pool us.
func serviceAt(owner string) PutObject {
	return PutObject{Config: policy.Config{Services: []policy.Service{{Name: name(owner), Steer: policy.Steering{Pool: "us"}}}}}
}

func TestOnlyTransfersChangeASecondaryZone(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Zones)
	first := cl.accept(PutZone{zone(t, "example.com", "first.example.com A")}).Revision
	cl.accept(PutZone{zone(t, "example.com")})
	cl.accept(secondaryOf("example.com", false))
	head, revision := *cl.s.AuditHead, cl.s.Revision
	theirs := zone(t, "example.com", "www.example.com A", "www.example.com TXT", "a.b.example.com A", "c.b.example.com A")
	cl.transferIn(theirs)
	cl.checkServes(theirs)
	mustEqual(t, "audit head", cl.s.AuditHead.Seq, head.Seq)
	mustEqual(t, "revision", cl.s.Revision, revision)
	mustEqual(t, "hidden", fmt.Sprint(cl.s.HiddenRRsets()), "[{example.com www.example.com 1 www.example.com}]")
	mustEqual(t, "A is hidden", cl.s.Hides(theirs, name("www.example.com"), dnszone.TypeA), true)
	mustEqual(t, "TXT is hidden", cl.s.Hides(theirs, name("www.example.com"), dnszone.TypeTXT), false)

	edit := EditZone{Zone: theirs.Name, Updates: []Update{{Op: DeleteName, Name: name("a.b.example.com")}}}
	for _, b := range []Body{PutZone{zone(t, "example.com")}, edit, Batch{[]Part{{Body: edit}}}} {
		cl.reject(apierr.Conflict, "read-only", b)
	}
	cl.reject(apierr.Conflict, "a service steers www.example.com", RemoveSecondary{theirs.Name})

	stale := cl.lastStep("example.com")
	cl.accept(RefreshZone{Zone: theirs.Name})
	cl.accept(RecordFetches{[]Fetch{stale}})
	mustEqual(t, "pending after an older refresh", cl.fetchedZone("example.com").Pending, true)

	cl.accept(Rollback{Revision: first}) // ends the transfers, and keeps the answers
	cl.checkServes(zone(t, "example.com", "www.example.com TXT", "a.b.example.com A", "c.b.example.com A"))
	cl.accept(edit)
	cl.accept(Rollback{Revision: revision})
	cl.checkServes(theirs)
	cl.reject(apierr.Conflict, "read-only", edit)
}

func TestServicesAndThePrimarysSignaturesExcludeEachOther(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Zones)
	plain, signed := zone(t, "example.org"), zone(t, "example.org")
	if err := signed.Set(signed.Name, dnszone.RRset{Type: dnszone.TypeRRSIG, Data: [][]byte{make([]byte, 20)}}); err != nil {
		t.Fatal(err)
	}
	cl.accept(secondaryOf("example.org", false))
	cl.accept(serviceAt("www.example.org")) // before the first transfer
	cl.transferIn(plain)
	cl.transferIn(signed)
	cl.checkServes(plain)
	mustEqual(t, "blocked", cl.fetchedZone("example.org").Blocked, true)

	cl.accept(DeleteObject{Object: "service/www.example.org"})
	cl.transferIn(signed)
	cl.checkServes(signed)
	cl.reject(apierr.Conflict, "signed by its primary", serviceAt("www.example.org"))
	cl.reject(apierr.Conflict, "served unsigned", DeleteObject{Object: "secondary-zone/example.org"})
	cl.reject(apierr.Conflict, "read-only", DeleteZone{signed.Name})
	cl.accept(RemoveSecondary{signed.Name})
	mustEqual(t, "zones", cl.s.Zones.Len(), 1)
}

func TestCatalogTakesAZoneThatAnotherDrops(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Zones)
	cl.accept(secondaryOf("catalog.example", true))
	cl.accept(secondaryOf("other.example", true))
	cl.catalogChange([]string{"a.example", "b.example", "c.example", "d.example", "e.example"})

	move := func(zone string) {
		step := cl.lastStep("other.example")
		step.Listed = []CatalogMember{{Zone: name(zone), ID: zone}}
		cl.accept(RecordFetches{[]Fetch{step}})
		cl.catalogChange(nil, zone)
	}

	move("a.example")
	mustEqual(t, "reread after a drop", cl.fetchedZone("other.example").Pending, true)
	move("b.example")
	mustEqual(t, "reread during a hold", cl.fetchedZone("other.example").Pending, false)
	cl.accept(ApproveCatalog{Catalog: name("catalog.example")})
	mustEqual(t, "reread after approval", cl.fetchedZone("other.example").Pending, true)
}

func TestCatalogHoldsDangerousDrops(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Zones)
	cl.accept(secondaryOf("catalog.example", true))
	var all []string
	for i := range 10 {
		all = append(all, fmt.Sprintf("z%d.example", i))
	}
	cl.catalogChange(append(all, "example.com"))
	mustEqual(t, "skipped", fmt.Sprint(cl.fetchedZone("catalog.example").Skipped), "[example.com]")
	for _, member := range all {
		cl.transferIn(zone(t, member))
	}
	expect := func(zones int, held bool) {
		t.Helper()
		mustEqual(t, "zones", cl.s.Zones.Len()-1, zones)
		mustEqual(t, "held", cl.fetchedZone("catalog.example").Hold != "", held)
	}
	approve := ApproveCatalog{Catalog: name("catalog.example")}

	cl.catalogChange(nil, all[:3]...)
	expect(10, true)
	cl.catalogChange(all[:3])
	expect(10, false)
	cl.catalogChange(nil, all[:2]...) // exactly 20%
	expect(8, false)
	cl.catalogChange(nil, all[2:4]...)
	cl.reject(apierr.Stale, "review it again", ApproveCatalog{Catalog: approve.Catalog, Serial: 9})
	cl.accept(approve)
	expect(6, false)

	cl.accept(serviceAt("www.z4.example"))
	cl.catalogChange(nil, all[4])
	expect(6, true)
	cl.reject(apierr.Conflict, "--keep", approve)
	approve.Keep = true
	cl.accept(approve)
	expect(6, false)

	cl.accept(DeleteObject{Object: "secondary-zone/catalog.example"})
	cl.accept(PutZone{zone(t, "z5.example", "mine.z5.example A")})
	cl.accept(secondaryOf("catalog.example", true))
	cl.catalogChange(all[5:])
	mustEqual(t, "not taken back", fmt.Sprint(cl.fetchedZone("catalog.example").Skipped), "[z5.example]")
	cl.accept(RemoveSecondary{approve.Catalog})
	expect(2, false)
}
