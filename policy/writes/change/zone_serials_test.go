package change

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/document"
)

// transferOfAll returns a change that lets a secondary transfer all zones, with the other settings of t.
func transferOfAll(t policy.ZoneTransfer) PutObject {
	t.Name = "all"
	t.Zones = []dnszone.Name{name("*")}
	t.Secondaries = append(t.Secondaries, "192.0.2.53")
	return PutObject{Config: policy.Config{ZoneTransfers: []policy.ZoneTransfer{t}}}
}

// withSecondary gives all zones a secondary.
func (cl *testCluster) withSecondary(t policy.ZoneTransfer) *testCluster {
	cl.accept(transferOfAll(t))
	return cl
}

// raiseSerials raises the serials of zones whose services changed since the state checked, as the leader does.
func (cl *testCluster) raiseSerials(checked *policy.State) {
	cl.accept(RaiseSerials{Services: edition.StaleServices(checked, cl.s)})
}

// managedSerial returns the serial that a zone is served with.
func (cl *testCluster) managedSerial(zone string) uint32 {
	return cl.s.Editions.Ref(name(zone).Key()).Serial
}

// transferredAnswer returns the records that secondaries get at www.example.com, as text.
func (cl *testCluster) transferredAnswer() string {
	v, _ := edition.VersionOf(cl.s, name("example.com"))
	var words []string
	for owner, set := range v.Records().Sets {
		for _, data := range set.Data {
			if owner != name("www.example.com") {
				continue
			}
			if set.Type != dnszone.TypeCNAME {
				addr, _ := netip.AddrFromSlice(data)
				words = append(words, fmt.Sprintf("%s/%d", strings.TrimPrefix(addr.String(), "192.0.2."), set.TTL))
			} else {
				words = append(words, dnszone.Name(data).String())
			}
		}
	}

	return strings.Join(words, " ")
}

// steeredAs returns a change that adds test pools and the service www.example.com with the given YAML settings.
func steeredAs(t testingT, service string) PutConfig {
	c, err := document.Decode([]byte(`
regions: [{name: us, place: {iata: IAD}}, {name: eu, place: {iata: FRA}}]
monitors: [{name: web, tcp: {port: 80}}]
pools:
  - {name: us, region: us, monitor: web, endpoints: [{name: a, address: 192.0.2.1}]}
  - {name: eu, region: eu, monitor: web, endpoints: [{name: a, address: 192.0.2.2}, {name: b, address: 192.0.2.3, weight: 1000000}, {name: c, address: 192.0.2.4, weight: 0}]}
  - {name: cdn, endpoints: [{name: a, hostname: cdn.example.net}]}
  - {name: local, endpoints: [{name: a, hostname: static.example.com, resolve: flatten}]}
services: [{name: www.example.com, ttl: {max: 90, min: 5}, `+service+`}]`), "test")
	if err != nil {
		t.Fatalf("decoding a service with %s: %v", service, err)
	}

	return PutConfig{Config: *c, Merge: true}
}

func verdictsOf(status policy.Status, checks ...string) (b RecordVerdicts) {
	for _, check := range checks {
		b.Edges = append(b.Edges, policy.VerdictChange{Check: check + "@web", Status: status, Ramp: 1})
	}
	return b
}

// transferCases lists steering settings with the records that secondaries get, when healthy and when pool us is down.
var transferCases = []struct{ service, healthy, withoutUS string }{
	{"steer: {failover: [{pool: us}, {pool: eu}]}", "1/90", "2/90 3/90"},
	{"steer: {weighted: [{pool: us, weight: 1000000}, {pool: eu}]}", "1/90 2/90 3/90", "2/90 3/90"},
	{"steer: {nearest: [{pool: us}, {pool: eu}]}", "1/90", "2/90 3/90"},
	{"steer: {geo: [{match: {countries: [DE]}, pool: eu}], default: {pool: us}}", "1/90", "2/90 3/90"},
	{"steer: {geo: [{match: {countries: [DE]}, pool: eu}], default: {pool: us}, fence: true}", "1/90", "1/90"},
	{"steer: {weighted: [{pool: cdn}, {pool: us}]}", "1/90", "cdn.example.net"},
	{"steer: {pool: us}, lastResort: {pool: local}", "1/90", "99/90"},
	{"steer: {pool: us}, lastResort: nodata", "1/90", ""},
}

func TestSteeredRecordsInTransfers(t *testing.T) {
	for _, c := range transferCases {
		cl := startCluster(t).withLevel(feature.Zones).withSecondary(policy.ZoneTransfer{FollowHealth: true})
		cl.accept(steeredAs(t, c.service))
		cl.accept(verdictsOf(policy.Up, "us/a", "eu/a", "eu/b", "eu/c"))
		cl.raiseSerials(nil)
		serial, checked := cl.managedSerial("example.com"), cl.s
		cl.accept(verdictsOf(policy.Down, "us/a"))

		if got := cl.transferredAnswer(); got != c.healthy || cl.managedSerial("example.com") != serial {
			t.Errorf("%s: %q before the tick, want %q under the old serial", c.service, got, c.healthy)
		}

		cl.raiseSerials(checked)
		if got, raised := cl.transferredAnswer(), cl.managedSerial("example.com") != serial; got != c.withoutUS || raised != (got != c.healthy) {
			t.Errorf("%s: %q after the tick, want %q; serial raised: %v", c.service, got, c.withoutUS, raised)
		}
		if got := cl.withSecondary(policy.ZoneTransfer{}).transferredAnswer(); got != c.healthy {
			t.Errorf("%s: %q without followHealth, want %q", c.service, got, c.healthy)
		}
	}
}

func zoneAtSerial(t testingT, serial uint32, apex string, records ...string) PutZone {
	z := zone(t, apex, records...)
	soa := z.SOA().Data[0]
	binary.BigEndian.PutUint32(soa[len(soa)-20:], serial)
	return PutZone{z}
}

func TestManagedSerial(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Zones).withSecondary(policy.ZoneTransfer{})
	step := func(want uint32, b Body) {
		t.Helper()
		cl.accept(b)
		if cl.managedSerial("example.org") != want {
			t.Fatalf("serial %d after %s, want %d", cl.managedSerial("example.org"), KindOf(b), want)
		}
	}
	step(100, zoneAtSerial(t, 100, "example.org"))
	revision, backup := cl.s.Revision, restoreOf(t, cl.s, Backup{})
	step(101, zoneAtSerial(t, 100, "example.org", "a.example.org A"))
	step(101, zoneAtSerial(t, 5, "example.org", "a.example.org A"))
	step(500, zoneAtSerial(t, 500, "example.org", "a.example.org A"))
	step(501, Rollback{Revision: revision})
	step(501, DeleteZone{name("example.org")})
	step(502, zoneAtSerial(t, 1, "example.org", "b.example.org A"))
	step(503, backup)
	step(503, DeleteObject{Object: "zone-transfer/all"})
	step(10_503, RecoverCluster{Member: policy.Member{ID: "again", Node: "ns1", Feature: feature.Latest}})
	step(1<<31, zoneAtSerial(t, 1<<31, "example.org"))
	step(1<<32-1, zoneAtSerial(t, 1<<32-1, "example.org"))
	step(1, zoneAtSerial(t, 1<<32-1, "example.org", "a.example.org A"))

	cl = freshCluster(t)
	cl.acceptChange(Change{Clock: int64(time.Hour + time.Millisecond), Body: backup})
	if got := cl.managedSerial("example.org"); got != 100+10_000+36_000 {
		t.Errorf("a new cluster continues an hour later at serial %d", got)
	}
}

func TestSerialRisesWhenContentChanges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cl := startCluster(t).withLevel(feature.Zones).withSecondary(policy.ZoneTransfer{FollowHealth: true})
		first, checked := cl.s.Revision, cl.s
		serials, sums := map[dnszone.Name]uint32{}, map[dnszone.Name]uint64{}
		for range 16 {
			other := rapid.SampledFrom([]string{"example.org", "www.example.com"}).Draw(t, "zone")
			check := rapid.SampledFrom([]string{"us/a", "eu/a", "eu/b"}).Draw(t, "check")
			n := rapid.IntRange(0, 63).Draw(t, "n")
			bodies := []Body{
				steeredAs(t, transferCases[n%len(transferCases)].service), DeleteObject{Object: "service/www.example.com"},
				verdictsOf(policy.Up, check), verdictsOf(policy.Down, check), PutControl{Target: "endpoint/" + check, Action: policy.Drain},
				zoneAtSerial(t, uint32(n), other), DeleteZone{name(other)}, Rollback{Revision: first + uint64(n%8)},
				EditZone{Zone: name("example.com"), Updates: []Update{{Replace, name("static.example.com"), dnszone.TypeA, 60, [][]byte{{192, 0, 2, byte(n)}}}}},
				transferOfAll(policy.ZoneTransfer{FollowHealth: n > 8, Catalog: name("catalog.invalid")}), DeleteObject{Object: "zone-transfer/all"},
			}

			cl.apply(Change{Actor: "test", Reason: "because", Body: bodies[rapid.IntRange(0, len(bodies)-1).Draw(t, "change")]})
			before := cl.s
			if rapid.Bool().Draw(t, "tick") {
				cl.raiseSerials(checked)
				checked = before
				if len(edition.StaleServices(nil, cl.s)) > 0 {
					t.Fatalf("the tick missed a service")
				}
			}

			for _, e := range cl.s.Editions.All {
				v, ok := edition.VersionOf(cl.s, e.Zone)
				if !ok {
					continue
				}
				sum := v.Records().Owners.Sum()
				if last, seen := serials[e.Zone]; seen && sum != sums[e.Zone] && !dnszone.SerialAfter(e.Serial, last) {
					t.Fatalf("%s changed, and went from serial %d to %d", e.Zone, last, e.Serial)
				}
				serials[e.Zone], sums[e.Zone] = e.Serial, sum
			}
		}

		if !slices.Equal(edition.StaleServices(nil, roundTrip(t, cl.s)), edition.StaleServices(nil, cl.s)) {
			t.Fatalf("a restarted node finds other services stale")
		}
	})
}

func TestTransferSettingsAreChecked(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Zones).withSecondary(policy.ZoneTransfer{Catalog: name("catalog.invalid")})
	cl.reject(apierr.Conflict, "rename that catalog", PutZone{zone(t, "catalog.invalid")})
	cl.reject(apierr.Conflict, "would hide", transferOfAll(policy.ZoneTransfer{Catalog: name("example.com")}))
	cl.reject(apierr.Invalid, "meridian tsig create k", transferOfAll(policy.ZoneTransfer{Key: name("k")}))
	cl.reject(apierr.Invalid, "host bits", transferOfAll(policy.ZoneTransfer{Allow: []string{"192.0.2.1/8"}}))
	cl.reject(apierr.Invalid, "IP address", transferOfAll(policy.ZoneTransfer{Secondaries: []string{"ns.example.net"}}))
	open := transferOfAll(policy.ZoneTransfer{})
	open.Config.ZoneTransfers[0].Secondaries = nil
	cl.reject(apierr.Invalid, "who may transfer", open)
}

func TestRiseBringsTransfersUpToDate(t *testing.T) {
	for what, c := range map[string]struct {
		event Body
		want  string
	}{
		"healthy": {verdictsOf(policy.Up, "us/a"), "1/90"},
		"dead":    {verdictsOf(policy.Down, "us/a"), "2/90 3/90"},
		"drained": {PutControl{Target: "region/us", Action: policy.Drain}, "2/90 3/90"},
	} {
		cl := startCluster(t).withLevel(feature.Zones).withSecondary(policy.ZoneTransfer{})
		cl.accept(steeredAs(t, "steer: {failover: [{pool: us}, {pool: eu}]}"))
		cl.withLevel(feature.LiveTransfers - 1)
		cl.accept(verdictsOf(policy.Up, "us/a", "eu/a", "eu/b", "eu/c"))
		cl.acceptChange(Change{Reason: "test", Body: c.event})
		cl.raiseSerials(nil)

		before := cl.managedSerial("example.com")
		if got := cl.transferredAnswer(); got != "1/90" {
			t.Errorf("%s: secondaries get %q before the rise, want 1/90", what, got)
		}

		cl.withLevel(feature.LiveTransfers)
		if got, raised := cl.transferredAnswer(), cl.managedSerial("example.com") != before; got != c.want || raised != (got != "1/90") {
			t.Errorf("%s: secondaries get %q after the rise, want %q; serial raised: %v", what, got, c.want, raised)
		}
		if got := cl.withSecondary(policy.ZoneTransfer{RequireTLS: true}).transferredAnswer(); got != c.want {
			t.Errorf("%s: secondaries get %q after a write without followHealth, want %q", what, got, c.want)
		}
	}
}
