package change

import (
	"encoding/json"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// parsedConfig decodes a configuration from JSON.
func parsedConfig(t *testing.T, text string) (c policy.Config) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &c); err != nil {
		t.Fatal(err)
	}
	return c
}

// ownedEndpoint returns an endpoint in 192.0.2.0/24.
func ownedEndpoint(name, owner string, host byte) policy.Endpoint {
	return policy.Endpoint{Name: name, Owner: &owner, Address: netip.AddrFrom4([4]byte{192, 0, 2, host})}
}

// endpointOwners returns NAME=OWNER for each endpoint of a pool.
func endpointOwners(s *policy.State, pool string) (list []string) {
	for _, e := range s.Pools.Ref(pool).Spec.Endpoints {
		list = append(list, e.Name+"="+policy.OwnerName(e.Owner))
	}
	return list
}

// mustWarnWithCode fails the test unless the outcome has a warning with the code and the text.
func mustWarnWithCode(t *testing.T, o policy.Outcome, code, fragment string) {
	t.Helper()
	if !slices.ContainsFunc(o.Codes, func(w policy.WarningCode) bool { return w.Code == code && strings.Contains(w.Message, fragment) }) {
		t.Fatalf("no warning %s with %q in %q", code, fragment, o.Warnings)
	}
}

func TestEveryKindKeepsItsOwner(t *testing.T) {
	for _, kind := range policy.ObjectKinds {
		with := func(owner *string) any {
			v := kind.New()
			reflect.ValueOf(v).Elem().FieldByName("Owner").Set(reflect.ValueOf(owner))
			return v
		}

		s := policy.NewState()
		var c policy.Config
		kind.Add(&c, with(new("")))
		mustEqual(t, "the level of a "+kind.Text+" with an owner", c.Feature(), feature.Owners)
		kind.Set(s, "x", with(new("terraform")), 1)
		mustEqual(t, "the kept owner of a "+kind.Text, policy.OwnerName(kind.OwnerOf(kind.Inherit(s, "x", with(nil)))), "terraform")
		mustEqual(t, "the removed owner of a "+kind.Text, kind.OwnerOf(kind.Inherit(s, "x", with(new("")))), nil)
	}
}

func TestOwnerIsKeptTakenAndRemoved(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Owners)
	put := func(owner *string, provider string) policy.Outcome {
		return cl.accept(PutObject{Config: policy.Config{Regions: []policy.Region{{Name: "sa", Owner: owner, Provider: provider}}}})
	}
	owner := func() string { return policy.OwnerName(cl.s.Regions.Ref("sa").Spec.Owner) }
	created := put(new("terraform"), "aws").Revision
	mustList(t, "the warnings of a write without changes", put(nil, "aws").Warnings)
	mustEqual(t, "the revision", cl.s.Revision, created)
	mustWarnWithCode(t, put(nil, "gcp"), message.OwnedChanged, "region sa is managed by terraform")
	mustEqual(t, "the owner", owner(), "terraform")
	mustList(t, "the warnings of the owner's write", put(new("terraform"), "aws").Warnings)
	mustWarnWithCode(t, put(new("git"), "aws"), message.OwnerChanged, "was managed by terraform, and is now managed by git")
	mustWarnWithCode(t, put(new(""), "aws"), message.OwnerChanged, "was managed by git")
	mustEqual(t, "the removed owner", cl.s.Regions.Ref("sa").Spec.Owner, nil)

	for bad, why := range map[string]string{strings.Repeat("é", 101): "101 characters", "a\nb": "cannot be printed", "a\u202eb": "cannot be printed"} {
		p := pool("us", "us", ownedEndpoint("a", bad, 1))
		cl.reject(apierr.Invalid, why, putPool(p))
		cl.reject(apierr.Invalid, why, PutObject{Config: policy.Config{Regions: []policy.Region{{Name: "sa", Owner: &bad}}}})
	}
}

func TestOwnersNeedTheirLevel(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Owners - 1)
	put := PutEndpoint{Pool: "us", Endpoint: ownedEndpoint("c", "x", 3)}
	cl.reject(apierr.Conflict, "feature level 12", put)
	for _, b := range []Body{put, DeleteEndpoint{Pool: "us", Name: "a"}, putPool(pool("us", "us", put.Endpoint)), Batch{[]Part{{Body: put}}}} {
		if CheckProposal(cl.s, b) == nil {
			t.Errorf("%s can be proposed at level 11", KindOf(b))
		}
	}
}

func TestPruningLeavesOwnedObjects(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Owners)
	cl.accept(PutConfig{Merge: true, Config: parsedConfig(t, `{"regions":[{"name":"sa","owner":"terraform"},{"name":"af"}],
		"pools":[{"name":"shared","endpoints":[{"name":"a","owner":"external-dns","address":"192.0.2.9"}]}]}`)})
	o := cl.accept(PutConfig{Config: config("us", "eu", "ap")})
	mustWarnWithCode(t, o, message.OwnedKept, "terraform: region sa")
	mustWarnWithCode(t, o, message.OwnedKept, "external-dns: pool shared")
	mustList(t, "the regions", keys(cl.s.Regions), "ap", "eu", "sa", "us")
	mustList(t, "the pools", keys(cl.s.Pools), "ap", "eu", "shared", "us")
}

func TestPoolKeepsForeignEndpoints(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Owners)
	p := pool("web", "us", ownedEndpoint("own", "terraform", 1))
	p.Owner = new("terraform")
	cl.accept(putPool(p))
	cl.accept(PutEndpoint{Pool: "web", Endpoint: ownedEndpoint("eu", "terraform:eu", 2)})
	cl.accept(PutEndpoint{Pool: "web", Endpoint: ownedEndpoint("plain", "", 3)})

	revision := cl.s.Revision
	p = pool("web", "us", ownedEndpoint("own", "", 1), ownedEndpoint("plain", "", 3))
	p.Endpoints[0].Owner = nil
	mustWarnWithCode(t, cl.accept(putPool(p)), message.OwnedKept, "terraform:eu: endpoint web/eu")
	mustEqual(t, "the revision", cl.s.Revision, revision)
	mustList(t, "the endpoints", endpointOwners(cl.s, "web"), "own=terraform", "eu=terraform:eu", "plain=")

	p.Endpoints = nil
	cl.accept(putPool(p))
	mustList(t, "the endpoints", endpointOwners(cl.s, "web"), "eu=terraform:eu")
	cl.reject(apierr.Unsafe, "eu (terraform:eu)", DeleteObject{Object: "pool/web"})
	mustWarnWithCode(t, cl.accept(DeleteObject{Object: "pool/web", Force: true}), message.OwnedChanged, "terraform:eu")
}

func TestUndoAndRollbackRestoreOwnersExactly(t *testing.T) {
	for _, b := range []Body{
		PutEndpoint{Pool: "us", Endpoint: ownedEndpoint("c", "x", 3)},
		PutObject{Config: parsedConfig(t, `{"regions":[{"name":"us","owner":"x"}]}`)},
		PutObject{Config: parsedConfig(t, `{"pools":[{"name":"new","endpoints":[{"name":"a","owner":"x","address":"192.0.2.9"}]}]}`)},
		PutConfig{Merge: true, Config: parsedConfig(t, `{"regions":[{"name":"us","owner":"x"},{"name":"sa","owner":"x"}]}`)},
	} {
		cl := startCluster(t).withLevel(feature.Owners)
		want, first := cl.s.Config(), cl.s.Revision
		changed := cl.accept(b).Revision

		undo, err := noCache.Inverse(cl.s, changed, false)
		if err != nil {
			t.Fatal(err)
		}

		for _, back := range []Body{undo, Rollback{Revision: first}} {
			fresh := &testCluster{t: t, s: cl.s, index: cl.index}
			fresh.accept(back)
			if !sameJSON(fresh.s.Config(), want) {
				t.Errorf("%s after %s gives another configuration", KindOf(back), KindOf(b))
			}
		}
	}
}

func TestEndpointPreconditionsAndPointers(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Owners)
	create := Change{IfMatch: new(uint64(0)), Body: PutEndpoint{Pool: "us", Endpoint: ownedEndpoint("c", "x", 3)}}
	cl.acceptChange(create)
	cl.rejectChange(apierr.Stale, `already has an endpoint "c"`, create)
	cl.reject(apierr.NotFound, `there is no pool "mars"`, DeleteEndpoint{Pool: "mars", Name: "a"})
	cl.reject(apierr.NotFound, `has no endpoint "z"`, DeleteEndpoint{Pool: "us", Name: "z"})
	bad := ownedEndpoint("d", "x", 4)
	bad.Region = "mars"
	o := cl.reject(apierr.Invalid, "mars", PutEndpoint{Pool: "us", Endpoint: bad})
	mustEqual(t, "the pointer", o.Refused.Problems[0].Pointer, "/region")
	cl.accept(Batch{[]Part{{Body: DeleteEndpoint{Pool: "us", Name: "a"}}, {Body: DeleteEndpoint{Pool: "us", Name: "b"}}}})
	cl.reject(apierr.Conflict, "only a pool with an owner may be empty", DeleteEndpoint{Pool: "us", Name: "c"})
}

func TestServiceWithoutEndpoints(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Owners)
	empty := parsedConfig(t, `{"pools":[{"name":"shared","owner":"terraform","monitor":"web","minAvailable":2,"panicThreshold":"50%"}]}`)
	cl.accept(PutObject{Config: empty})
	o := cl.accept(PutConfig{Merge: true, Config: parsedConfig(t, `{"services":[{"name":"app.example.com","steer":{"pool":"shared"}},
		{"name":"geo.example.com","steer":{"fence":true,"geo":[{"match":{"countries":["DE"]},"pool":"shared"}],"default":{"pool":"us"}}}]}`)})
	mustWarnWithCode(t, o, message.ServiceEmpty, "service app.example.com has no endpoint,")
	mustWarnWithCode(t, o, message.ServiceEmpty, "service geo.example.com has no endpoint in the fenced branch")

	add := PutEndpoint{Pool: "shared", Endpoint: ownedEndpoint("a", "terraform", 1)}
	mustList(t, "the warnings", cl.accept(add).Warnings)
	cl.reject(apierr.Unsafe, "service app.example.com would have no endpoint left", PutObject{Config: empty})
	mustWarnWithCode(t, cl.accept(PutObject{Config: empty, Force: true}), message.ServiceEmpty, "app.example.com")
	cl.accept(add)
	mustWarnWithCode(t, cl.accept(DeleteEndpoint{Pool: "shared", Name: "a"}), message.ServiceEmpty, "app.example.com")
	roundTrip(t, cl.s)
}
