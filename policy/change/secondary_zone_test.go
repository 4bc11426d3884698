package change

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// secondaryOf returns a change that adds a secondary zone or a catalog.
func secondaryOf(zone string, catalog bool) PutObject {
	return PutObject{Config: policy.Config{SecondaryZones: []policy.SecondaryZone{{Name: name(zone), Primaries: []string{"192.0.2.1"}, Catalog: catalog}}}}
}

func (m *testCluster) fetchedZone(zone string) policy.Fetched {
	f, _ := m.s.Fetched.Get(name(zone).Key())
	return f
}

// lastStep returns the final step of a successful refresh.
func (m *testCluster) lastStep(zone string) Fetch {
	return Fetch{Zone: name(zone), Asked: m.fetchedZone(zone).Asked, Done: true, Version: &policy.FetchedVersion{SOATimers: policy.SOATimers{Expire: 60}}}
}

// transferIn transfers a zone one name at a time, with a restart after each.
func (m *testCluster) transferIn(z *policy.Zone) {
	last := m.lastStep(z.Name.String())
	for key, o := range z.Owners.All {
		step := Fetch{Zone: z.Name, Asked: last.Asked, Whole: true, Continues: last.Continues}
		for _, set := range o.RRsets {
			step.Sets = policy.AppendRRset(append(step.Sets, policy.NameOfKey(key)...), set)
		}
		m.accept(RecordFetches{[]Fetch{step}})
		m.s, last.Continues = roundTrip(m.t, m.s), true
	}
	last.Whole, last.Sum = true, z.Owners.Sum()
	m.accept(RecordFetches{[]Fetch{last}})
}

// checkServes fails the test unless the cluster's zone has exactly the records of want.
func (m *testCluster) checkServes(want *policy.Zone) {
	m.t.Helper()
	got := m.s.ZoneFor(want.Name)
	for key, o := range want.Owners.All {
		if have, _ := got.Owners.Get(key); !reflect.DeepEqual(have, o) || got.Records != want.Records {
			m.t.Fatalf("%s is %v in %d records, want %v in %d", policy.NameOfKey(key), have, got.Records, o, want.Records)
		}
	}
}

// catalogChange records a refresh of catalog.example that lists and drops the given zones.
func (m *testCluster) catalogChange(listed []string, dropped ...string) {
	step := m.lastStep("catalog.example")
	for _, zone := range listed {
		step.Listed = append(step.Listed, CatalogMember{Zone: name(zone), ID: zone})
	}
	for _, zone := range dropped {
		step.Dropped = append(step.Dropped, name(zone))
	}
	m.accept(RecordFetches{[]Fetch{step}})
}

// serviceAt returns a change that adds a service with the given name over pool us.
func serviceAt(owner string) PutObject {
	return PutObject{Config: policy.Config{Services: []policy.Service{{Name: name(owner), Steer: policy.Steering{Pool: "us"}}}}}
}

func TestOnlyTransfersChangeASecondaryZone(t *testing.T) {
	m := startCluster(t).withLevel(policy.FeatureZones)
	first := m.accept(PutZone{zone(t, "example.com", "first.example.com A")}).Revision
	m.accept(PutZone{zone(t, "example.com")})
	m.accept(secondaryOf("example.com", false))
	head, revision := *m.s.AuditHead, m.s.Revision
	theirs := zone(t, "example.com", "www.example.com A", "www.example.com TXT", "a.b.example.com A", "c.b.example.com A")
	m.transferIn(theirs)
	m.checkServes(theirs)
	mustEqual(t, "audit head", m.s.AuditHead.Seq, head.Seq)
	mustEqual(t, "revision", m.s.Revision, revision)
	mustEqual(t, "hidden", fmt.Sprint(m.s.Hidden()), "[{example.com www.example.com 1 www.example.com}]")
	mustEqual(t, "A is hidden", m.s.Hides(theirs, name("www.example.com"), policy.TypeA), true)
	mustEqual(t, "TXT is hidden", m.s.Hides(theirs, name("www.example.com"), policy.TypeTXT), false)

	edit := EditZone{Zone: theirs.Name, Updates: []Update{{Op: DeleteName, Name: name("a.b.example.com")}}}
	for _, b := range []Body{PutZone{zone(t, "example.com")}, edit, Batch{[]Part{{Body: edit}}}} {
		m.reject(policy.Conflict, "read-only", b)
	}
	m.reject(policy.Conflict, "a service steers www.example.com", RemoveSecondary{theirs.Name})

	stale := m.lastStep("example.com")
	m.accept(RefreshZone{Zone: theirs.Name})
	m.accept(RecordFetches{[]Fetch{stale}})
	mustEqual(t, "pending after an older refresh", m.fetchedZone("example.com").Pending, true)

	m.accept(Rollback{Revision: first}) // ends the transfers, and keeps the answers
	m.checkServes(zone(t, "example.com", "www.example.com TXT", "a.b.example.com A", "c.b.example.com A"))
	m.accept(edit)
	m.accept(Rollback{Revision: revision})
	m.checkServes(theirs)
	m.reject(policy.Conflict, "read-only", edit)
}

func TestServicesAndThePrimarysSignaturesExcludeEachOther(t *testing.T) {
	m := startCluster(t).withLevel(policy.FeatureZones)
	plain, signed := zone(t, "example.org"), zone(t, "example.org")
	if err := signed.Set(signed.Name, policy.RRset{Type: policy.TypeRRSIG, Data: [][]byte{make([]byte, 20)}}); err != nil {
		t.Fatal(err)
	}
	m.accept(secondaryOf("example.org", false))
	m.accept(serviceAt("www.example.org")) // before the first transfer
	m.transferIn(plain)
	m.transferIn(signed)
	m.checkServes(plain)
	mustEqual(t, "blocked", m.fetchedZone("example.org").Blocked, true)

	m.accept(DeleteObject{Object: "service/www.example.org"})
	m.transferIn(signed)
	m.checkServes(signed)
	m.reject(policy.Conflict, "signed by its primary", serviceAt("www.example.org"))
	m.reject(policy.Conflict, "served unsigned", DeleteObject{Object: "secondary-zone/example.org"})
	m.reject(policy.Conflict, "read-only", DeleteZone{signed.Name})
	m.accept(RemoveSecondary{signed.Name})
	mustEqual(t, "zones", m.s.Zones.Len(), 1)
}

func TestCatalogTakesAZoneThatAnotherDrops(t *testing.T) {
	m := startCluster(t).withLevel(policy.FeatureZones)
	m.accept(secondaryOf("catalog.example", true))
	m.accept(secondaryOf("other.example", true))
	m.catalogChange([]string{"a.example", "b.example", "c.example", "d.example", "e.example"})
	move := func(zone string) {
		step := m.lastStep("other.example")
		step.Listed = []CatalogMember{{Zone: name(zone), ID: zone}}
		m.accept(RecordFetches{[]Fetch{step}})
		m.catalogChange(nil, zone)
	}
	move("a.example")
	mustEqual(t, "reread after a drop", m.fetchedZone("other.example").Pending, true)
	move("b.example")
	mustEqual(t, "reread during a hold", m.fetchedZone("other.example").Pending, false)
	m.accept(ApproveCatalog{Catalog: name("catalog.example")})
	mustEqual(t, "reread after approval", m.fetchedZone("other.example").Pending, true)
}

func TestCatalogHoldsDangerousDrops(t *testing.T) {
	m := startCluster(t).withLevel(policy.FeatureZones)
	m.accept(secondaryOf("catalog.example", true))
	var all []string
	for i := range 10 {
		all = append(all, fmt.Sprintf("z%d.example", i))
	}
	m.catalogChange(append(all, "example.com"))
	mustEqual(t, "skipped", fmt.Sprint(m.fetchedZone("catalog.example").Skipped), "[example.com]")
	for _, member := range all {
		m.transferIn(zone(t, member))
	}
	expect := func(zones int, held bool) {
		t.Helper()
		mustEqual(t, "zones", m.s.Zones.Len()-1, zones)
		mustEqual(t, "held", m.fetchedZone("catalog.example").Hold != "", held)
	}
	approve := ApproveCatalog{Catalog: name("catalog.example")}

	m.catalogChange(nil, all[:3]...)
	expect(10, true)
	m.catalogChange(all[:3])
	expect(10, false)
	m.catalogChange(nil, all[:2]...) // exactly 20%
	expect(8, false)
	m.catalogChange(nil, all[2:4]...)
	m.reject(policy.Stale, "review it again", ApproveCatalog{Catalog: approve.Catalog, Serial: 9})
	m.accept(approve)
	expect(6, false)

	m.accept(serviceAt("www.z4.example"))
	m.catalogChange(nil, all[4])
	expect(6, true)
	m.reject(policy.Conflict, "--keep", approve)
	approve.Keep = true
	m.accept(approve)
	expect(6, false)

	m.accept(DeleteObject{Object: "secondary-zone/catalog.example"})
	m.accept(PutZone{zone(t, "z5.example", "mine.z5.example A")})
	m.accept(secondaryOf("catalog.example", true))
	m.catalogChange(all[5:])
	mustEqual(t, "not taken back", fmt.Sprint(m.fetchedZone("catalog.example").Skipped), "[z5.example]")
	m.accept(RemoveSecondary{approve.Catalog})
	expect(2, false)
}
