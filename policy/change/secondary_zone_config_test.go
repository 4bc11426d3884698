package change

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestAPrimaryCannotBlockTheConfiguration(t *testing.T) {
	m := startCluster(t).withLevel(policy.FeatureZones)
	m.accept(steeredAs(t, "steer: {pool: us}")) // an endpoint flattens static.example.com
	m.accept(secondaryOf("example.com", false))
	m.transferIn(zone(t, "example.com"))
	m.accept(serviceAt("new.example.com"))
	freshCluster(t).accept(restoreOf(t, m.s, Backup{}))
}

func TestARestartedNodeAgreesAfterAPromotion(t *testing.T) {
	m := startCluster(t).withLevel(policy.FeatureZones)
	m.accept(secondaryOf("example.com", false))
	z := zone(t, "example.com", "www.example.com A") // glue, which only a secondary zone may have at a steered name
	if err := z.Set(name("www.example.com"), policy.RRset{Type: policy.TypeNS, Data: [][]byte{[]byte(name("www.example.com"))}}); err != nil {
		t.Fatal(err)
	}
	m.transferIn(z)
	m.accept(DeleteObject{Object: "secondary-zone/example.com"})
	next := func() uint64 {
		s, _, err := Apply(m.s, m.s.Index+1, Change{Actor: "test", Body: serviceAt("new.example.com")})
		if err != nil {
			t.Fatal(err)
		}
		return s.Hash()
	}
	running := next()
	validated.recent = nil
	mustEqual(t, "hash after a restart", next(), running)
}

func TestRestoreBringsBackADroppedMemberForItsServices(t *testing.T) {
	m := startCluster(t).withLevel(policy.FeatureZones)
	m.accept(secondaryOf("catalog.example", true))
	m.catalogChange([]string{"a.example"})
	member := zone(t, "a.example")
	m.transferIn(member)
	m.accept(serviceAt("www.a.example"))
	backup := restoreOf(t, m.s, Backup{})
	m.accept(DeleteObject{Object: "service/www.a.example"})
	m.catalogChange(nil, "a.example")
	m.accept(ApproveCatalog{Catalog: name("catalog.example")})

	m.accept(backup)
	m.checkServes(member)
	mustEqual(t, "the catalog is read again", m.fetchedZone("catalog.example").Pending, true)
}

func TestRestoreWarnsOfServicesInAZoneThatNowArrivesSigned(t *testing.T) {
	m := startCluster(t).withLevel(policy.FeatureZones)
	m.accept(secondaryOf("example.org", false))
	m.accept(serviceAt("www.example.org"))
	backup := restoreOf(t, m.s, Backup{})
	m.accept(DeleteObject{Object: "service/www.example.org"})
	signed := zone(t, "example.org")
	if err := signed.Set(signed.Name, policy.RRset{Type: policy.TypeRRSIG, Data: [][]byte{make([]byte, 20)}}); err != nil {
		t.Fatal(err)
	}
	m.transferIn(signed)
	if warnings := strings.Join(m.accept(backup).Warnings, "\n"); !strings.Contains(warnings, "signed by its primary") {
		t.Errorf("the warnings are %q", warnings)
	}
}

func TestEveryEditOfAPromotedZoneChangesItsRevision(t *testing.T) {
	m := startCluster(t).withLevel(policy.FeatureZones)
	m.accept(secondaryOf("example.org", false))
	for _, host := range []string{"a", "b", "c"} {
		m.transferIn(zone(t, "example.org", host+".example.org A"))
	}
	m.accept(DeleteObject{Object: "secondary-zone/example.org"})
	read := m.s.ZoneFor(name("example.org")).Rev
	if written := m.accept(PutZone{zone(t, "example.org")}).Revision; written <= read {
		t.Errorf("an edit took the zone from revision %d to %d", read, written)
	}
}

func TestAMembersResetOutlastsAFailedRefresh(t *testing.T) {
	m := startCluster(t).withLevel(policy.FeatureZones)
	m.accept(secondaryOf("catalog.example", true))
	m.catalogChange([]string{"a.example"})
	m.accept(RecordFetches{[]Fetch{{Zone: name("a.example"), Asked: m.fetchedZone("a.example").Asked, Done: true, Problem: "timed out"}}})
	mustEqual(t, "full after a failure", m.fetchedZone("a.example").Full, true)
	m.transferIn(zone(t, "a.example"))
	mustEqual(t, "full after a transfer", m.fetchedZone("a.example").Full, false)
}
