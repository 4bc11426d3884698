package change

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// reviewLevelCluster returns a cluster at feature.Review, which accepts changes to single objects.
func reviewLevelCluster(t testingT) *testCluster {
	return startCluster(t).withLevel(feature.Review)
}

func putPool(p policy.Pool) PutObject {
	return PutObject{Config: policy.Config{Pools: []policy.Pool{p}}}
}

func TestPutObjectTouchesNothingElse(t *testing.T) {
	cl := reviewLevelCluster(t)
	us, _ := cl.s.Pools.Get("us")
	eu, _ := cl.s.Pools.Get("eu")
	p := us.Spec
	p.MinAvailable.Count = 1
	o := cl.acceptChange(Change{IfMatch: new(us.Rev), Body: putPool(p)})
	mustEqual(t, "the outcome's revision", o.Revision, cl.s.Revision)
	got, _ := cl.s.Pools.Get("us")
	mustEqual(t, "the pool's", got.Rev, o.Revision)
	other, _ := cl.s.Pools.Get("eu")
	mustEqual(t, "another's", other.Rev, eu.Rev)
	mustEqual(t, "the configuration's", cl.s.ConfigRevision, o.Revision)

	// IfMatch refers to the object's revision, not the configuration's. A delayed request is rejected, and one for
	// another object is not (I-03).
	cl.rejectChange(apierr.Stale, `pool "us" is now at revision`, Change{IfMatch: new(us.Rev), Body: putPool(p)})
	e := eu.Spec
	e.MinAvailable.Count = 1
	cl.acceptChange(Change{IfMatch: new(eu.Rev), Body: putPool(e)})

	// An unchanged object creates no revision.
	rev := cl.s.Revision
	mustEqual(t, "the revision of what changed nothing", cl.accept(putPool(p)).Revision, got.Rev)
	mustEqual(t, "the state's", cl.s.Revision, rev)
}

func TestPutObjectCreateOnly(t *testing.T) {
	cl := reviewLevelCluster(t)
	p := pool("sa", "us", policy.Endpoint{Name: "a", Address: netip.MustParseAddr("192.0.2.77")})
	cl.rejectChange(apierr.Stale, `pool "us" is now at revision`, Change{IfMatch: new(uint64(0)), Body: putPool(pool("us", "us"))})
	cl.acceptChange(Change{IfMatch: new(uint64(0)), Body: putPool(p)})
	if !cl.s.IDs.Has("pool/sa") || !cl.s.IDs.Has("endpoint/sa/a") {
		t.Error("it has no ids")
	}

	cl.rejectChange(apierr.Stale, `pool "sa" is now at revision`, Change{IfMatch: new(uint64(0)), Body: putPool(p)})
	cl.reject(apierr.Invalid, `there is no region "mars"`, putPool(pool("x", "mars")))
	us, _ := cl.s.Pools.Get("us")
	us.Spec.Endpoints = slices.Clone(us.Spec.Endpoints)
	us.Spec.Endpoints[0].Region = "mars"

	for pointer, o := range map[string]policy.Outcome{
		"/region":             cl.reject(apierr.Invalid, `there is no region "mars"`, putPool(pool("x", "mars"))),
		"/endpoints/0/region": cl.reject(apierr.Invalid, `there is no region "mars"`, putPool(us.Spec)),
	} {
		mustEqual(t, "the pointer", o.Refused.Problems[0].Pointer, pointer)
	}

	cl.reject(apierr.Invalid, "expected one object, but found 0", PutObject{})
	cl.reject(apierr.Invalid, "expected one object, but found 2", PutObject{Config: policy.Config{Pools: []policy.Pool{p}, Regions: []policy.Region{{Name: "x"}}}})
}

func TestDeleteObjectThatIsInUse(t *testing.T) {
	cl := reviewLevelCluster(t)
	for object, by := range map[string]string{
		"pool/ap":     "pool/ap is in use by service/www.example.com; remove those references",
		"region/us":   "region/us is in use by pool/us; remove those references",
		"monitor/web": "monitor/web is in use by pool/ap, pool/eu, pool/us; remove those references",
	} {
		cl.reject(apierr.Conflict, by, DeleteObject{Object: object})
	}

	cl.reject(apierr.NotFound, `there is no pool "mars"`, DeleteObject{Object: "pool/mars"})
	cl.reject(apierr.Invalid, "is not a configuration object; use KIND/NAME, such", DeleteObject{Object: "pools/ap"})
	cl.reject(apierr.Invalid, "is not a configuration object; use KIND/NAME, such", DeleteObject{Object: "pool/"}) // never all (I-05)
	cl.accept(putPool(pool("sa", "us", policy.Endpoint{Name: "a", Address: netip.MustParseAddr("192.0.2.77")})))
	rev := cl.s.ConfigRevision
	cl.rejectChange(apierr.Stale, `pool "sa" is now at revision`, Change{IfMatch: new(rev - 1), Body: DeleteObject{Object: "pool/sa"}})
	cl.acceptChange(Change{IfMatch: new(rev), Body: DeleteObject{Object: "pool/sa"}})

	if cl.s.Pools.Has("sa") || cl.s.IDs.Has("pool/sa") || cl.s.IDs.Has("endpoint/sa/a") || cl.s.ConfigRevision == rev {
		t.Error("something of it is left")
	}
}

// Deleting a pool counts towards the limit on deleted endpoints (I-04).
func TestDeleteObjectIsGuarded(t *testing.T) {
	cl := reviewLevelCluster(t)
	var list []policy.Endpoint
	for i := range 30 {
		list = append(list, policy.Endpoint{Name: fmt.Sprintf("e%d", i), Address: netip.AddrFrom4([4]byte{10, 1, 0, byte(i)})})
	}
	cl.accept(putPool(pool("big", "us", list...)))
	cl.reject(apierr.Unsafe, "this would delete 30 of 36 endpoints", DeleteObject{Object: "pool/big"})
	cl.reject(apierr.Unsafe, "this would delete 29 of 36 endpoints", putPool(pool("big", "us", list[:1]...)))
	cl.accept(DeleteObject{Object: "pool/big", Force: true})
}

func TestObjectsInABatch(t *testing.T) {
	cl := reviewLevelCluster(t)
	us, _ := cl.s.Pools.Get("us")
	fresh := pool("sa", "sa", policy.Endpoint{Name: "a", Address: netip.MustParseAddr("192.0.2.77")})
	cl.accept(Batch{[]Part{
		{new(uint64(0)), "", PutObject{Config: policy.Config{Regions: []policy.Region{{Name: "sa"}}}}},
		{new(uint64(0)), "", putPool(fresh)},
		{new(us.Rev), "", putPool(us.Spec)},
	}})

	cl.reject(apierr.Conflict, "change 1 of 2 (object.delete) was refused, so nothing was changed: region/sa is in use by pool/sa", Batch{[]Part{
		{nil, "", DeleteObject{Object: "region/sa"}}, {nil, "", DeleteObject{Object: "pool/sa"}},
	}})
	cl.accept(Batch{[]Part{{nil, "", DeleteObject{Object: "pool/sa"}}, {nil, "", DeleteObject{Object: "region/sa"}}}})
}

func putReceiver(r notification.Receiver) PutObject {
	return PutObject{Config: policy.Config{Notifications: []notification.Receiver{r}}}
}

func TestNotified(t *testing.T) {
	cl := reviewLevelCluster(t)
	hook := notification.Receiver{Name: "ops", Webhook: &notification.WebhookReceiver{URL: "https://example.net/x", Secret: &secrets.Ref{Secret: "hook"}}}
	cl.reject(apierr.Invalid, `/webhook/secret/secret: there is no secret "hook"`, putReceiver(hook))
	cl.accept(PutSecret{secrets.Secret{Name: "hook", Sealed: []byte{1}}})
	cl.accept(putReceiver(hook))
	cl.reject(apierr.Conflict, `notification "ops" uses the secret "hook"`, DeleteSecret{"hook"})
	rev := cl.s.Revision
	cl.accept(PutNotified{map[string]uint64{"ops": 20, "nobody": 7}})
	cl.accept(PutNotified{map[string]uint64{"ops": 19}}) // a former leader cannot move it back
	mustList(t, "the notified receivers", keys(cl.s.Notified), "ops")
	upto, _ := cl.s.Notified.Get("ops")
	mustEqual(t, "up to", upto, 20)
	mustEqual(t, "the revision", cl.s.Revision, rev)
	cl.reject(apierr.Conflict, "needs feature level 8", PutIncidents{"ops", []string{"pool/eu"}})
	cl.withLevel(feature.Restore)
	cl.accept(PutIncidents{"ops", []string{"region/eu", "pool/eu", "pool/eu"}})
	cl.accept(PutIncidents{"nobody", []string{"pool/eu"}})
	mustList(t, "who has incidents", keys(cl.s.Incidents), "ops")
	open, _ := cl.s.Incidents.Get("ops")
	mustList(t, "of what", open, "pool/eu", "region/eu")
	cl.reject(apierr.Invalid, "201 incidents; the limit is 200", PutIncidents{"ops", make([]string, 201)})
	cl.accept(PutIncidents{"ops", nil})
	mustEqual(t, "incidents that have ended", cl.s.Incidents.Len(), 0)
	cl.accept(PutIncidents{"ops", []string{"pool/eu"}})

	cl.reject(apierr.Conflict, "needs feature level 16", PutReceiverFailure{"ops", "refused"})
	cl.withLevel(feature.Receipts)
	cl.accept(PutReceiverFailure{"ops", "refused"})
	cl.accept(PutReceiverFailure{"nobody", "refused"})
	mustList(t, "the failing receivers", keys(cl.s.FailingReceivers), "ops")

	cl.accept(DeleteObject{Object: "notification/ops"})
	mustEqual(t, "what is left", cl.s.FailingReceivers.Len()+cl.s.Notified.Len()+cl.s.Incidents.Len(), 0)
	cl.accept(DeleteSecret{"hook"})
}
