package change

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestAPrimaryCannotBlockTheConfiguration(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Zones)
	cl.accept(steeredAs(t, "steer: {pool: us}")) // an endpoint flattens static.example.com
	cl.accept(secondaryOf("example.com", false))
	cl.transferIn(zone(t, "example.com"))
	cl.accept(serviceAt("new.example.com"))
	freshCluster(t).accept(restoreOf(t, cl.s, Backup{}))
}

func TestARestartedNodeAgreesAfterAPromotion(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Zones)
	cl.accept(secondaryOf("example.com", false))
	z := zone(t, "example.com", "www.example.com A") // glue, which only a secondary zone may have at a steered name
	if err := z.Set(name("www.example.com"), dnszone.RRset{Type: dnszone.TypeNS, Data: [][]byte{[]byte(name("www.example.com"))}}); err != nil {
		t.Fatal(err)
	}

	cl.transferIn(z)
	cl.accept(DeleteObject{Object: "secondary-zone/example.com"})
	next := func() uint64 {
		s, _, err := cl.validated.Apply(cl.s, cl.s.Index+1, Change{Actor: "test", Body: serviceAt("new.example.com")})
		if err != nil {
			t.Fatal(err)
		}
		return s.Hash()
	}

	running := next()
	cl.validated = nil
	mustEqual(t, "hash after a restart", next(), running)
}

func TestRestoreBringsBackADroppedMemberForItsServices(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Zones)
	cl.accept(secondaryOf("catalog.example", true))
	cl.catalogChange([]string{"a.example"})
	member := zone(t, "a.example")
	cl.transferIn(member)
	cl.accept(serviceAt("www.a.example"))
	backup := restoreOf(t, cl.s, Backup{})
	cl.accept(DeleteObject{Object: "service/www.a.example"})
	cl.catalogChange(nil, "a.example")
	cl.accept(ApproveCatalog{Catalog: name("catalog.example")})

	cl.accept(backup)
	cl.checkServes(member)
	mustEqual(t, "the catalog is read again", cl.fetchedZone("catalog.example").Pending, true)
}

func TestRestoreWarnsOfServicesInAZoneThatNowArrivesSigned(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Zones)
	cl.accept(secondaryOf("example.org", false))
	cl.accept(serviceAt("www.example.org"))
	backup := restoreOf(t, cl.s, Backup{})
	cl.accept(DeleteObject{Object: "service/www.example.org"})

	signed := zone(t, "example.org")
	if err := signed.Set(signed.Name, dnszone.RRset{Type: dnszone.TypeRRSIG, Data: [][]byte{make([]byte, 20)}}); err != nil {
		t.Fatal(err)
	}

	cl.transferIn(signed)
	if warnings := strings.Join(cl.accept(backup).Warnings, "\n"); !strings.Contains(warnings, "signed by its primary") {
		t.Errorf("the warnings are %q", warnings)
	}
}

func TestEveryEditOfAPromotedZoneChangesItsRevision(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Zones)
	cl.accept(secondaryOf("example.org", false))
	for _, host := range []string{"a", "b", "c"} {
		cl.transferIn(zone(t, "example.org", host+".example.org A"))
	}

	cl.accept(DeleteObject{Object: "secondary-zone/example.org"})
	read := cl.s.ZoneFor(name("example.org")).Rev
	if written := cl.accept(PutZone{zone(t, "example.org")}).Revision; written <= read {
		t.Errorf("an edit took the zone from revision %d to %d", read, written)
	}
}

func TestAMembersResetOutlastsAFailedRefresh(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Zones)
	cl.accept(secondaryOf("catalog.example", true))
	cl.catalogChange([]string{"a.example"})
	cl.accept(RecordFetches{[]Fetch{{Zone: name("a.example"), Asked: cl.fetchedZone("a.example").Asked, Done: true, Problem: "timed out"}}})
	mustEqual(t, "full after a failure", cl.fetchedZone("a.example").Full, true)
	cl.transferIn(zone(t, "a.example"))
	mustEqual(t, "full after a transfer", cl.fetchedZone("a.example").Full, false)
}
