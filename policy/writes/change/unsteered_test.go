package change

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// addAAAA returns an edit that gives a name an AAAA record.
func addAAAA(owner string) Body {
	return replaceRRset(owner, dnszone.TypeAAAA, netip.MustParseAddr("2001:db8::7").AsSlice())
}

// replacing returns b with the option to replace records.
func replacing(b PutObject) PutObject {
	b.ReplaceRecords = true
	return b
}

// poolAt returns a change that gives the pool of a region one server.
func poolAt(region, address string) PutObject {
	return PutObject{Config: policy.Config{Pools: []policy.Pool{pool(region, region, policy.Endpoint{Name: "a", Address: netip.MustParseAddr(address)})}}}
}

// startIPv4Cluster is like startCluster, but no server has IPv6.
func startIPv4Cluster(t *testing.T) *testCluster {
	cl := startCluster(t).withLevel(feature.Unsteered - 1)
	cl.accept(poolAt("us", "192.0.2.1"))
	cl.accept(poolAt("eu", "192.0.2.2"))
	cl.accept(poolAt("ap", "192.0.2.3"))
	return cl
}

// checkUnsteeredNames fails the test unless exactly the given names have unsteered records.
func checkUnsteeredNames(t *testing.T, cl *testCluster, want ...string) {
	t.Helper()
	var got []string
	for _, set := range cl.s.UnsteeredRRsets() {
		got = append(got, set.Name.String())
	}
	mustList(t, "unsteered names", got, want...)
}

func TestNoEditLeavesIPv6Unsteered(t *testing.T) {
	const leaveOut, replace = "leave the records out", "--replace-records"
	cl := startIPv4Cluster(t).withLevel(feature.Unsteered)
	cl.reject(apierr.Conflict, leaveOut, addAAAA("www.example.com"))
	cl.reject(apierr.Conflict, leaveOut, PutZone{zone(t, "example.com", "static.example.com A", "www.example.com AAAA")})
	cl.reject(apierr.Conflict, leaveOut, PutZone{zone(t, "www.example.com", "www.example.com AAAA")})
	cl.reject(apierr.Conflict, leaveOut, Batch{[]Part{{Body: addAAAA("shop.example.com")}, {Body: serviceAt("shop.example.com")}}})

	cl.accept(addAAAA("shop.example.com"))
	cl.reject(apierr.Invalid, replace, serviceAt("shop.example.com"))

	cl.reject(apierr.Conflict, leaveOut, PutDraft{Title: "IPv6", Body: mustEncodeBody(t, Batch{[]Part{{Body: addAAAA("www.example.com")}}})})

	// A service without servers has no family yet.
	empty := policy.Pool{Name: "fleet", Region: "us", Owner: new("autoscaler")}
	service := policy.Service{Name: name("shop.example.com"), Steer: policy.Steering{Pool: "fleet"}}
	cl.accept(PutConfig{Config: policy.Config{Pools: []policy.Pool{empty}, Services: []policy.Service{service}}, Merge: true})
	first := PutEndpoint{Pool: "fleet", Endpoint: policy.Endpoint{Name: "a", Address: netip.MustParseAddr("192.0.2.50")}}
	cl.reject(apierr.Invalid, replace, serviceAt("shop.example.com")) // it would get other pools

	first.ReplaceRecords = true
	cl.accept(first)
	mustEqual(t, "AAAA stays", hasRRset(cl.s, name("example.com"), service.Name, dnszone.TypeAAAA), false)
}

func TestUnsteeredIPv6BlocksNothing(t *testing.T) {
	cl := startIPv4Cluster(t)
	cl.accept(addAAAA("shop.example.com"))
	cl.accept(replacing(serviceAt("shop.example.com")))
	cl.accept(addAAAA("www.example.com"))
	cl.withLevel(feature.Unsteered)
	old := cl.s.Revision

	cl.accept(PutEndpoint{Pool: "us", Endpoint: policy.Endpoint{Name: "c", Address: netip.MustParseAddr("192.0.2.50")}})
	cl.accept(PutZone{zone(t, "example.com", "static.example.com A", "www.example.com AAAA", "shop.example.com AAAA")})
	cl.accept(replacing(serviceAt("static.example.com")))
	checkUnsteeredNames(t, cl, "shop.example.com", "www.example.com")

	replaced := cl.accept(replacing(serviceAt("shop.example.com"))) // the service stays the same
	checkUnsteeredNames(t, cl, "www.example.com")
	mustEqual(t, "warnings", len(replaced.Warnings) > 0, true)

	undone := cl.s.Revision
	undo, err := (*ValidationCache)(nil).Inverse(cl.s, undone, false)
	if err != nil {
		t.Fatal(err)
	}
	cl.acceptChange(Change{Body: undo, Undoes: undone})
	checkUnsteeredNames(t, cl, "shop.example.com", "www.example.com")

	cl.accept(PutZone{zone(t, "example.com")})
	checkUnsteeredNames(t, cl)
	cl.accept(Rollback{Revision: old})
	checkUnsteeredNames(t, cl, "shop.example.com", "www.example.com")

	backup := restoreOf(t, cl.s, Backup{})
	cl.accept(PutZone{zone(t, "example.com")})
	cl.accept(backup)
	checkUnsteeredNames(t, cl, "shop.example.com", "www.example.com")
}

func TestDynamicUpdateLeavesNoIPv6Unsteered(t *testing.T) {
	cl := clusterWithGrant(t, "*.example.com").withLevel(feature.Unsteered)
	cl.accept(poolAt("us", "192.0.2.1"))
	cl.accept(serviceAt("shop.example.com"))

	update := cl.dynamicUpdate("add shop AAAA")
	update.Updates[0].Data = netip.MustParseAddr("2001:db8::7").AsSlice()
	if got := AnswerTo(cl.apply(Change{Body: update})); got.Rcode != int(refused) || !strings.Contains(got.Reason, "never fail over") {
		t.Errorf("got %+v, want REFUSED because the clients would never fail over", got)
	}
}

func TestEmptyPoolRefillsBesideAAAA(t *testing.T) {
	server := policy.Endpoint{Name: "a", Address: netip.MustParseAddr("192.0.2.50")}
	empty := policy.Pool{Name: "fleet", Region: "us", Owner: new("autoscaler")}
	service := policy.Service{Name: name("shop.example.com"), Steer: policy.Steering{Pool: "fleet"}}

	for _, refill := range []Body{
		PutEndpoint{Pool: "fleet", Endpoint: server},
		PutObject{Config: policy.Config{Pools: []policy.Pool{*empty.WithEndpoint(server)}}},
	} {
		cl := startIPv4Cluster(t).withLevel(feature.Unsteered)
		cl.accept(PutConfig{Config: policy.Config{Pools: []policy.Pool{empty}, Services: []policy.Service{service}}, Merge: true})
		cl.accept(addAAAA("shop.example.com"))
		cl.accept(refill)
		checkUnsteeredNames(t, cl, "shop.example.com")
	}
}

func TestReplacingOnlyRecordsReportsItsRevision(t *testing.T) {
	object := replacing(serviceAt("shop.example.com"))
	for _, b := range []Body{object, PutConfig{Config: object.Config, Merge: true, RecordOptions: object.RecordOptions}} {
		cl := startIPv4Cluster(t)
		cl.accept(serviceAt("shop.example.com"))
		cl.accept(addAAAA("shop.example.com"))
		cl.withLevel(feature.Unsteered)

		revision := cl.accept(b).Revision
		mustEqual(t, "the revision of "+KindOf(b), revision, cl.s.Revision)
		mustEqual(t, "the revision of its repetition", cl.acceptChange(Change{Body: b, IfMatch: &revision}).Revision, revision)

		cl.acceptChange(cl.undoOf(revision))
		checkUnsteeredNames(t, cl, "shop.example.com")
	}
}

func TestServiceWithOnlyIPv6KeepsARecords(t *testing.T) {
	cl := startIPv4Cluster(t).withLevel(feature.Unsteered)
	cl.accept(poolAt("us", "2001:db8::1"))
	cl.accept(replacing(serviceAt("static.example.com")))
	checkUnsteeredNames(t, cl, "static.example.com")

	cl.accept(secondaryOf("example.com", false))
	cl.transferIn(zone(t, "example.com", "static.example.com A"))
	checkUnsteeredNames(t, cl, "static.example.com")
}

func TestInsideServiceKeepsPublicAAAA(t *testing.T) {
	cl := startIPv4Cluster(t).withLevel(feature.Unsteered)
	cl.accept(addAAAA("shop.example.com"))
	inside := &policy.Inside{Sources: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}, Steer: policy.Steering{Pool: "us"}}
	put := PutObject{Config: policy.Config{Services: []policy.Service{{Name: name("shop.example.com"), Inside: inside}}}}
	cl.reject(apierr.Invalid, "outside clients would lose them", replacing(put))
}

func TestServiceHidesAAAAOfPrimary(t *testing.T) {
	www, theirs := name("www.example.com"), zone(t, "example.com", "www.example.com AAAA")
	transfer := policy.ZoneTransfer{Name: "all", Zones: []dnszone.Name{theirs.Name}, Secondaries: []string{"192.0.2.99"}}

	for _, secondaryFirst := range []bool{true, false} {
		cl := startIPv4Cluster(t)
		check := func(hidden bool) {
			t.Helper()
			z := cl.s.ZoneFor(www)
			mustEqual(t, "hidden", cl.s.Hides(z, www, dnszone.TypeAAAA), hidden)
			mustEqual(t, "unsteered", len(cl.s.UnsteeredRRsets()) > 0, !hidden)
			mustEqual(t, "transferred", edition.TransferZone(cl.s, z).Owner(www).Find(dnszone.TypeAAAA) != nil, !hidden)
		}

		steps := [2]func(){func() { cl.withLevel(feature.Unsteered) }, func() { cl.accept(secondaryOf("example.com", false)) }}
		if secondaryFirst {
			steps[0], steps[1] = steps[1], steps[0]
		}

		cl.accept(PutZone{theirs})
		cl.accept(PutObject{Config: policy.Config{ZoneTransfers: []policy.ZoneTransfer{transfer}}})
		steps[0]()
		check(false)

		serial := cl.s.ServedSerial(theirs)
		steps[1]()
		check(true)
		mustEqual(t, "serial rose", cl.s.ServedSerial(theirs) > serial, true)
	}
}

func TestDeletingUnsteeredIPv6GivesNoWarning(t *testing.T) {
	cl := startIPv4Cluster(t)
	cl.accept(addAAAA("www.example.com"))

	unset := EditZone{Zone: name("example.com"), Updates: []Update{{Op: DeleteRRset, Name: name("www.example.com"), Type: dnszone.TypeAAAA}}}
	mustWarn(t, cl.fork().accept(unset), "no longer override")
	mustList(t, "warnings", cl.withLevel(feature.Unsteered).accept(unset).Warnings)
}
