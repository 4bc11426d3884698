package change

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
)

// mustWarn fails the test unless an outcome has a warning that contains want.
func mustWarn(t *testing.T, o policy.Outcome, want string) {
	t.Helper()
	if !slices.ContainsFunc(o.Warnings, func(w string) bool { return strings.Contains(w, want) }) {
		t.Errorf("no warning %q in %q", want, o.Warnings)
	}
}

// transferredTypes returns the number of records of each type that secondaries get at www.example.com.
func (cl *testCluster) transferredTypes() string {
	v, _ := edition.VersionOf(cl.s, name("example.com"))
	counts := map[uint16]int{}
	if o := v.Records().Owner(name("www.example.com")); o != nil {
		for _, set := range o.RRsets {
			counts[set.Type] = len(set.Data)
		}
	}
	return fmt.Sprint(counts)
}

func TestSteeredNamesStayAtSecondaries(t *testing.T) {
	for service, signed := range map[string]string{
		"steer: {geo: [{match: {countries: [DE]}, pool: eu}], fence: true}":  "2/90 3/90",
		"steer: {geo: [{match: {countries: [DE]}, pool: cdn}], fence: true}": "cdn.example.net",
		"steer: {pool: us}, lastResort: nodata":                              "1/90",
	} {
		cl := startCluster(t).withLevel(feature.Guards).withSecondary(policy.ZoneTransfer{FollowHealth: true})
		cl.accept(steeredAs(t, service))
		cl.accept(verdictsOf(policy.Down, "us/a"))
		cl.raiseSerials(nil)
		mustEqual(t, service+" at the old level", cl.transferredTypes(), "map[]")
		serial := cl.managedSerial("example.com")
		mustEqual(t, service+" unsigned", cl.withLevel(feature.Latest).transferredTypes(), "map[13:1]")
		mustEqual(t, "the serial", cl.managedSerial("example.com"), serial+1)
		mustWarn(t, cl.accept(signWith("example.com", 1)), "secondaries answer every A query for www.example.com")
		mustEqual(t, service+" signed", cl.transferredAnswer(), signed)
		mustList(t, "stale services", edition.StaleServices(nil, cl.s))
	}
}

func TestLargeRRsetsAtSecondaries(t *testing.T) {
	var endpoints []string
	add := Update{Add, name("many.example.com"), dnszone.TypeA, 60, nil}
	for i := range byte(101) {
		endpoints = append(endpoints, fmt.Sprintf("{name: e%d, address: 192.0.2.%[1]d}", i+1))
		add.Data = append(add.Data, []byte{192, 0, 2, i})
	}

	cl := startCluster(t).withLevel(feature.Latest)
	edit, alone := EditZone{Zone: name("example.com"), Updates: []Update{add}}, cl.fork()
	mustList(t, "warnings without secondaries", alone.accept(edit).Warnings)
	mustWarn(t, alone.accept(transferOfAll(policy.ZoneTransfer{})), "many.example.com has 101 A records")
	mustWarn(t, cl.withSecondary(policy.ZoneTransfer{}).accept(edit), "many.example.com has 101 A records")
	mustWarn(t, cl.accept(mergeYAML(t, "pools: [{name: big, endpoints: ["+strings.Join(endpoints, ",")+"]}]\nservices: [{name: www.example.com, steer: {pool: big}}]")), "only 100 of the 101 A records")
	mustEqual(t, "the records", cl.transferredTypes(), "map[1:100]")
}

func TestDroppingASecondaryInTheNSSetWarns(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Latest)
	cl.accept(deleteKeepNames)
	revision := cl.accept(replaceRRset("example.com", dnszone.TypeNS, []byte(name("static.example.com")))).Revision
	mustList(t, "warnings for a hidden secondary", cl.fork().withSecondary(policy.ZoneTransfer{}).accept(DeleteObject{Object: "zone-transfer/all"}).Warnings)
	cl.withSecondary(policy.ZoneTransfer{Secondaries: []string{"192.0.2.99"}})
	for _, b := range []Body{DeleteObject{Object: "zone-transfer/all"}, transferOfAll(policy.ZoneTransfer{}), Rollback{Revision: revision}} {
		mustWarn(t, cl.fork().accept(b), "192.0.2.99 is no longer a secondary of zone example.com")
	}
}

// signedAtSerial returns example.org as a primary that signs it would send it.
func signedAtSerial(t *testing.T, serial uint32) *dnszone.Zone {
	z := zone(t, "example.org")
	for _, set := range []dnszone.RRset{*zoneAtSerial(t, serial, "example.org").Zone.SOA(), {Type: dnszone.TypeRRSIG, Data: [][]byte{make([]byte, 20)}}} {
		if err := z.Set(z.Name, set); err != nil {
			t.Fatal(err)
		}
	}
	return z
}

func TestSerialDoesNotFallWhenAZoneArrivesSigned(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Guards).withSecondary(policy.ZoneTransfer{})
	cl.accept(secondaryOf("example.org", false))
	cl.transferIn(zone(t, "example.org"))
	cl.accept(serviceAt("www.example.org"))
	cl.accept(serviceAt("api.example.org"))
	cl.accept(Batch{[]Part{{Body: DeleteObject{Object: "service/api.example.org"}}, {Body: DeleteObject{Object: "service/www.example.org"}}}})
	serve := func(cl *testCluster, serial, want uint32) {
		t.Helper()
		cl.transferIn(signedAtSerial(t, serial))
		f := cl.fetchedZone("example.org")
		if got, held := cl.managedSerial("example.org"), !cl.s.Presigned(cl.s.ZoneFor(f.Zone)); got != want || f.Blocked != held || StillBlocked(cl.s, &f, serial) != held {
			t.Errorf("serial %d is served as %d, want %d: %+v", serial, got, want, f)
		}
	}
	serve(cl.fork(), 2, 2)
	serve(cl.withLevel(feature.Latest), 2, 3)
	serve(cl, 3, 3)
	mustEqual(t, "blocked at an equal serial", cl.fetchedZone("example.org").Blocked, true)
	serve(cl.fork(), 4, 4)
	cl.accept(RefreshZone{Zone: name("example.org"), Full: true})
	serve(cl, 2, 2)

	f := cl.fetchedZone("example.org")
	f.Last = &policy.CompletedTransfer{SignaturesExpire: 1000}
	for now, expired := range map[int64]bool{1000: false, 1001: true} {
		mustEqual(t, "expired signatures", edition.ExpiredSignatures(cl.s, &f, time.Unix(now, 0)) != "", expired)
	}
}

func TestStrayDS(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Latest)
	cl.accept(signWith("example.com", 1))
	s := *cl.signing("example.com")
	own, other := dnskey.DS(s.Zone, keyRecord(1)), dnskey.DS(s.Zone, keyRecord(2))
	for _, test := range []struct {
		ds   [][]byte
		want string
	}{
		{[][]byte{own}, ""},
		{[][]byte{own, slices.Concat(own[:3], []byte{200, 1})}, ""},
		{[][]byte{other}, ""},
		{[][]byte{own, other}, "whoever holds that key"},
		{[][]byte{own, {4, 210, 8, 2, 1}}, "key 1234 with algorithm 8, so resolvers"},
	} {
		s.Parent.Servers = []zonesign.ParentAnswer{{DS: test.ds}, {DS: test.ds}}
		if got := rollover.StrayDS(&s); len(got) != min(1, len(test.want)) || !strings.Contains(strings.Join(got, ""), test.want) {
			t.Errorf("StrayDS() with DS %x = %q, want one warning with %q, or none if that is empty",
				test.ds, got, test.want)
		}
	}

	s.Parent.Servers = []zonesign.ParentAnswer{{DS: [][]byte{own, other}}}
	s.Foreign = foreignKey(2)
	mustList(t, "with another signer", rollover.StrayDS(&s))
}

func TestFailingServersCountOnceTheParentHasADS(t *testing.T) {
	s := &zonesign.Signing{Zone: name("example.com"), Keys: zoneKeys(1)}
	s.Delegation.Servers = []zonesign.ServerCheck{{Server: "good.example"}, {Server: "stale.example", Fault: "lacks a key"}}
	mustEqual(t, "without a DS record", rollover.FailingServers(s), "")
	s.Parent = *parentWith("example.com", 1)
	if got := rollover.FailingServers(s); !strings.Contains(got, "keys: stale.example lacks a key; see") {
		t.Errorf("with a DS record: %q", got)
	}
}
