package change

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// External hostnames can be flattened from feature.Roles. A zone that comes to hold one cannot take its addresses
// away.
func TestFlattenExternalHostnames(t *testing.T) {
	cl := startCluster(t)
	doc := serviceConfig(flattenPool("db.example.org"), "example.com")
	doc.Pools[0].Endpoints = append(doc.Pools[0].Endpoints, policy.Endpoint{Name: "far", Hostname: name("db.example.net"), Resolve: "flatten"})

	put := Change{Body: PutConfig{Config: doc, Force: true}}
	for _, level := range []int{feature.Restore, feature.Roles} {
		names, must := Unresolved(cl.withLevel(level).s, put)
		if want := level == feature.Roles; must != want || (len(names) == 2) != want {
			t.Errorf("at level %d there are %v to resolve (%v)", level, names, must)
		}

		if level == feature.Restore {
			cl.reject(apierr.Invalid, "flattens db.example.org (answers with its addresses), but db.example.org is not in any hosted zone; give the endpoint addresses instead", put.Body)
			if err := CheckProposal(cl.s, put.Body); err == nil || !strings.Contains(err.Error(), "to flatten db.example.net, which no zone here holds, needs feature level 9 on every node, but ns1 supports only level 8; upgrade") {
				t.Error(err)
			}
			cl.reject(apierr.Conflict, "resolutions.record needs feature level 9", RecordResolutions{})
		}
	}

	cl.accept(RecordResolutions{[]policy.Resolution{{Name: name("db.example.org"), Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.7")}, At: cl.s.Clock}}})
	if names, _ := Unresolved(cl.s, put); !slices.Equal(names, []dnszone.Name{name("db.example.net")}) {
		t.Errorf("there are %v to resolve", names)
	}

	cl.accept(put.Body)
	if names, _ := Unresolved(cl.s, put); len(names) != 0 {
		t.Errorf("what is there already is waited for: %v", names)
	}

	cl.reject(apierr.Conflict, "endpoint/p/lb flattens db.example.org (answers with its addresses), but after this change the zone example.org has no db.example.org", PutZone{zone(t, "example.org")})
	cl.accept(PutZone{zone(t, "example.org", "db.example.org A")})
	cl.s.Resolutions.Delete(name("db.example.org").Key())
	cl.reject(apierr.Conflict, "but after this change db.example.org is not in any hosted zone, and the vantages have not resolved it yet", DeleteZone{name("example.org")})
}

// Unresolved lists the hostnames that a change introduces, except those in a batch's own zones.
func TestUnresolved(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Roles)
	pool := flattenPool("lb.example.org")
	one := PutObject{Config: policy.Config{Pools: []policy.Pool{pool}}}
	z := PutZone{zone(t, "example.org", "lb.example.org A")}

	count := func(want int, b Body) {
		t.Helper()
		if names, _ := Unresolved(cl.s, Change{Body: b}); len(names) != want {
			t.Errorf("%s brings %v", KindOf(b), names)
		}
	}

	count(1, one)
	count(1, Batch{Parts: []Part{{Body: one}}})
	count(0, Batch{Parts: []Part{{Body: z}, {Body: one}}})
	rev := cl.accept(one).Revision
	cl.accept(DeleteObject{Object: "pool/p"})
	count(1, Rollback{rev, true})
}

// A configuration cannot have more external hostnames than the vantages can resolve.
func TestTooManyExternalHostnames(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Roles)
	var doc policy.Config
	for i := range policy.MaxResolutions + 1 {
		p := flattenPool(fmt.Sprintf("e%d.example.org", i))
		p.Name = fmt.Sprint("p", i)
		doc.Pools = append(doc.Pools, p)
	}

	cl.reject(apierr.Invalid, "limit of 500 hostnames to resolve", PutConfig{Config: doc, Merge: true})
	doc.Pools = doc.Pools[1:]
	cl.accept(PutConfig{Config: doc, Merge: true})
}

// Unused hostnames are deleted, but not recent ones, which a pending change may need, nor those of a running canary.
func TestRecordResolutions(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Roles).withEditors()
	cl.accept(PutObject{Config: policy.Config{Pools: []policy.Pool{flattenPool("used.example.org")}}})
	id := cl.createDraft("anna", PutObject{Config: policy.Config{Pools: []policy.Pool{flattenPool("tried.example.org")}}})
	if names, must := Unresolved(cl.s, Change{Body: PublishDraft{id}}); len(names) != 1 || !must {
		t.Errorf("the draft brings %v", names)
	}

	cl.accept(PutMember{ID: "m2", Node: "ns2", Feature: feature.Roles})
	cl.accept(StartCanary{ID: id, Nodes: []string{"ns1"}, For: units.Duration(2 * time.Hour)})
	now := cl.s.Clock + int64(time.Hour)
	of := func(name_ string, ago time.Duration) policy.Resolution {
		return policy.Resolution{Name: name(name_), At: now - int64(ago)}
	}
	cl.apply(Change{Clock: now, Body: RecordResolutions{[]policy.Resolution{
		of("used.example.org", time.Hour), of("tried.example.org", time.Hour), of("old.example.org", time.Hour), of("new.example.org", time.Minute), of("late.example.org", -time.Hour)}}})

	var got []string
	for _, r := range cl.s.Resolutions.All {
		got = append(got, r.Name.String()+" "+time.Duration(now-r.At).String())
	}

	if text := strings.Join(got, ", "); text != "late.example.org 0s, new.example.org 1m0s, tried.example.org 1h0m0s, used.example.org 1h0m0s" {
		t.Errorf("there are %s", text)
	}

	var many []policy.Resolution
	for i := range 3 * policy.MaxResolutions {
		many = append(many, of(fmt.Sprintf("n%d.example.net", i), 0))
	}

	cl.accept(RecordResolutions{many})
	if cl.s.Resolutions.Len() != maxResolutions {
		t.Errorf("there are %d names", cl.s.Resolutions.Len())
	}
}
