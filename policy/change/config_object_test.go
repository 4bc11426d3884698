package change

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// reviewLevelCluster returns a cluster at policy.FeatureReview, which accepts changes to single objects.
func reviewLevelCluster(t testingT) *testCluster {
	return startCluster(t).withLevel(policy.FeatureReview)
}

func putPool(p policy.Pool) PutObject {
	return PutObject{Config: policy.Config{Pools: []policy.Pool{p}}}
}

func TestPutObjectTouchesNothingElse(t *testing.T) {
	m := reviewLevelCluster(t)
	us, _ := m.s.Pools.Get("us")
	eu, _ := m.s.Pools.Get("eu")
	p := us.Spec
	p.MinAvailable.Count = 1
	o := m.acceptChange(Change{IfMatch: ptr(us.Rev), Body: putPool(p)})
	mustEqual(t, "the outcome's revision", o.Revision, m.s.Revision)
	got, _ := m.s.Pools.Get("us")
	mustEqual(t, "the pool's", got.Rev, o.Revision)
	other, _ := m.s.Pools.Get("eu")
	mustEqual(t, "another's", other.Rev, eu.Rev)
	mustEqual(t, "the configuration's", m.s.ConfigRevision, o.Revision)
	// IfMatch refers to the object's revision, not the configuration's. A delayed request is rejected, and one for
	// another object is not (I-03).
	m.rejectChange(policy.Stale, `pool "us" is now at revision`, Change{IfMatch: ptr(us.Rev), Body: putPool(p)})
	e := eu.Spec
	e.MinAvailable.Count = 1
	m.acceptChange(Change{IfMatch: ptr(eu.Rev), Body: putPool(e)})
	// An unchanged object creates no revision.
	rev := m.s.Revision
	mustEqual(t, "the revision of what changed nothing", m.accept(putPool(p)).Revision, got.Rev)
	mustEqual(t, "the state's", m.s.Revision, rev)
}

func TestPutObjectCreateOnly(t *testing.T) {
	m := reviewLevelCluster(t)
	p := pool("sa", "us", policy.Endpoint{Name: "a", Address: netip.MustParseAddr("192.0.2.77")})
	m.rejectChange(policy.Stale, `pool "us" is now at revision`, Change{IfMatch: ptr(uint64(0)), Body: putPool(pool("us", "us"))})
	m.acceptChange(Change{IfMatch: ptr(uint64(0)), Body: putPool(p)})
	if !m.s.IDs.Has("pool/sa") || !m.s.IDs.Has("endpoint/sa/a") {
		t.Error("it has no ids")
	}
	m.rejectChange(policy.Stale, `pool "sa" is now at revision`, Change{IfMatch: ptr(uint64(0)), Body: putPool(p)})
	m.reject(policy.Invalid, `there is no region "mars"`, putPool(pool("x", "mars")))
	us, _ := m.s.Pools.Get("us")
	us.Spec.Endpoints = slices.Clone(us.Spec.Endpoints)
	us.Spec.Endpoints[0].Region = "mars"
	for pointer, o := range map[string]policy.Outcome{
		"/region":             m.reject(policy.Invalid, `there is no region "mars"`, putPool(pool("x", "mars"))),
		"/endpoints/0/region": m.reject(policy.Invalid, `there is no region "mars"`, putPool(us.Spec)),
	} {
		mustEqual(t, "the pointer", o.Refused.Problems[0].Pointer, pointer)
	}
	m.reject(policy.Invalid, "expected one object, but found 0", PutObject{})
	m.reject(policy.Invalid, "expected one object, but found 2", PutObject{Config: policy.Config{Pools: []policy.Pool{p}, Regions: []policy.Region{{Name: "x"}}}})
}

func TestDeleteObjectThatIsInUse(t *testing.T) {
	m := reviewLevelCluster(t)
	for object, by := range map[string]string{
		"pool/ap":     "pool/ap is in use by service/www.example.com; remove those references",
		"region/us":   "region/us is in use by pool/us; remove those references",
		"monitor/web": "monitor/web is in use by pool/ap, pool/eu, pool/us; remove those references",
	} {
		m.reject(policy.Conflict, by, DeleteObject{Object: object})
	}
	m.reject(policy.NotFound, `there is no pool "mars"`, DeleteObject{Object: "pool/mars"})
	m.reject(policy.Invalid, "is not a configuration object; use KIND/NAME, such", DeleteObject{Object: "pools/ap"})
	m.reject(policy.Invalid, "is not a configuration object; use KIND/NAME, such", DeleteObject{Object: "pool/"}) // never all (I-05)
	m.accept(putPool(pool("sa", "us", policy.Endpoint{Name: "a", Address: netip.MustParseAddr("192.0.2.77")})))
	rev := m.s.ConfigRevision
	m.rejectChange(policy.Stale, `pool "sa" is now at revision`, Change{IfMatch: ptr(rev - 1), Body: DeleteObject{Object: "pool/sa"}})
	m.acceptChange(Change{IfMatch: ptr(rev), Body: DeleteObject{Object: "pool/sa"}})
	if m.s.Pools.Has("sa") || m.s.IDs.Has("pool/sa") || m.s.IDs.Has("endpoint/sa/a") || m.s.ConfigRevision == rev {
		t.Error("something of it is left")
	}
}

// Deleting a pool counts towards the limit on deleted endpoints (I-04).
func TestDeleteObjectIsGuarded(t *testing.T) {
	m := reviewLevelCluster(t)
	var list []policy.Endpoint
	for i := range 30 {
		list = append(list, policy.Endpoint{Name: fmt.Sprintf("e%d", i), Address: netip.AddrFrom4([4]byte{10, 1, 0, byte(i)})})
	}
	m.accept(putPool(pool("big", "us", list...)))
	m.reject(policy.Unsafe, "this would delete 30 of 36 endpoints", DeleteObject{Object: "pool/big"})
	m.reject(policy.Unsafe, "this would delete 29 of 36 endpoints", putPool(pool("big", "us", list[:1]...)))
	m.accept(DeleteObject{Object: "pool/big", Force: true})
}

func TestObjectsInABatch(t *testing.T) {
	m := reviewLevelCluster(t)
	us, _ := m.s.Pools.Get("us")
	fresh := pool("sa", "sa", policy.Endpoint{Name: "a", Address: netip.MustParseAddr("192.0.2.77")})
	m.accept(Batch{[]Part{
		{ptr(uint64(0)), "", PutObject{Config: policy.Config{Regions: []policy.Region{{Name: "sa"}}}}},
		{ptr(uint64(0)), "", putPool(fresh)},
		{ptr(us.Rev), "", putPool(us.Spec)},
	}})
	m.reject(policy.Conflict, "change 1 of 2 (object.delete) was refused, so nothing was changed: region/sa is in use by pool/sa", Batch{[]Part{
		{nil, "", DeleteObject{Object: "region/sa"}}, {nil, "", DeleteObject{Object: "pool/sa"}},
	}})
	m.accept(Batch{[]Part{{nil, "", DeleteObject{Object: "pool/sa"}}, {nil, "", DeleteObject{Object: "region/sa"}}}})
}

func putReceiver(r policy.Receiver) PutObject {
	return PutObject{Config: policy.Config{Notifications: []policy.Receiver{r}}}
}

func TestNotified(t *testing.T) {
	m := reviewLevelCluster(t)
	hook := policy.Receiver{Name: "ops", Webhook: &policy.WebhookReceiver{URL: "https://example.net/x", Secret: &policy.SecretRef{Secret: "hook"}}}
	m.reject(policy.Invalid, `/webhook/secret/secret: there is no secret "hook"`, putReceiver(hook))
	m.accept(PutSecret{policy.Secret{Name: "hook", Sealed: []byte{1}}})
	m.accept(putReceiver(hook))
	m.reject(policy.Conflict, `notification "ops" uses the secret "hook"`, DeleteSecret{"hook"})
	rev := m.s.Revision
	m.accept(PutNotified{map[string]uint64{"ops": 20, "nobody": 7}})
	m.accept(PutNotified{map[string]uint64{"ops": 19}}) // a former leader cannot move it back
	mustList(t, "who was told", keys(m.s.Notified), "ops")
	upto, _ := m.s.Notified.Get("ops")
	mustEqual(t, "up to", upto, 20)
	mustEqual(t, "the revision", m.s.Revision, rev)
	m.reject(policy.Conflict, "needs feature level 8", PutIncidents{"ops", []string{"pool/eu"}})
	m.withLevel(policy.FeatureRestore)
	m.accept(PutIncidents{"ops", []string{"region/eu", "pool/eu", "pool/eu"}})
	m.accept(PutIncidents{"nobody", []string{"pool/eu"}})
	mustList(t, "who has incidents", keys(m.s.Incidents), "ops")
	open, _ := m.s.Incidents.Get("ops")
	mustList(t, "of what", open, "pool/eu", "region/eu")
	m.reject(policy.Invalid, "201 incidents; the limit is 200", PutIncidents{"ops", make([]string, 201)})
	m.accept(PutIncidents{"ops", nil})
	mustEqual(t, "incidents that have ended", m.s.Incidents.Len(), 0)
	m.accept(PutIncidents{"ops", []string{"pool/eu"}})
	m.accept(DeleteObject{Object: "notification/ops"})
	mustEqual(t, "what is left", m.s.Notified.Len()+m.s.Incidents.Len(), 0)
	m.accept(DeleteSecret{"hook"})
}
