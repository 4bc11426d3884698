package change

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/location"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

func TestInitOnce(t *testing.T) {
	cl := startCluster(t)
	if cl.s.Cluster.ID != "c" || cl.s.Feature != 1 || cl.s.Epoch != 1 || cl.s.Members.Len() != 1 || cl.s.Tokens.Len() != 1 {
		t.Fatalf("header = %+v, want cluster c at level 1 and epoch 1, with one member and one token", cl.s.Header)
	}
	cl.reject(apierr.Conflict, "the cluster exists already, with id c", InitCluster{Cluster: policy.Cluster{ID: "other"}})
	if cl.s.Cluster.ID != "c" {
		t.Fatal("the cluster has another id")
	}
}

func TestFeatureLevel(t *testing.T) {
	cl := startCluster(t)
	cl.accept(RaiseFeature{1})
	cl.accept(RaiseFeature{0}) // a lower level has no effect
	mustEqual(t, "the feature level", cl.s.Feature, 1)
	cl.accept(PutMember{ID: "m2", Node: "old", Feature: 0})
	cl.reject(apierr.Conflict, "node old is at feature level 0; upgrade it before level 1", RaiseFeature{1})

	// A level above this version's must stop the node, which cannot know what it means.
	before := cl.s
	if _, _, err := Apply(cl.s, cl.index+1, Change{Body: RaiseFeature{feature.Latest + 1}}); apierr.KindOf(err) != apierr.Unsupported || !strings.Contains(err.Error(), "upgrade this node") {
		t.Fatalf("raising the level above the latest: %v, want an Unsupported error that says to upgrade this node",
			err)
	}
	if cl.s != before {
		t.Fatal("another state")
	}
}

func TestMembers(t *testing.T) {
	cl := startCluster(t)
	cl.accept(PutMember{ID: "m2", Node: "ns2"})
	cl.accept(PutMember{ID: "m2", Node: "ns2", Region: "eu"})
	cl.reject(apierr.Conflict, `node "ns2" is in the cluster already with id m2`, PutMember{ID: "m9", Node: "ns2"})
	cl.accept(PutMember{ID: "m4", Node: "ns4", Cluster: "192.0.2.4:7300"})
	cl.reject(apierr.Conflict, "ns4 already uses the address 192.0.2.4:7300", PutMember{ID: "a1", Node: "probe1", Cluster: "192.0.2.4:7300", Agent: true, Feature: feature.Latest})

	agent := policy.Member{ID: "a1", Node: "probe1", Cluster: "192.0.2.5:7300", Agent: true, Feature: feature.Latest}
	for want, spoil := range map[string]func(*policy.Member){
		"label":            func(a *policy.Member) { a.Node = "a\nb" },
		"region":           func(a *policy.Member) { a.Region = "<b>" },
		"is not valid":     func(a *policy.Member) { a.Cluster = "x y:1" },
		"address and port": func(a *policy.Member) { a.Cluster = "" },
		"a limit of -1":    func(a *policy.Member) { a.Budget = -1 },
	} {
		bad := agent
		spoil(&bad)
		cl.reject(apierr.Invalid, want, PutMember{Member: bad})
	}

	agent.Absent = true
	cl.accept(PutMember{Member: agent})
	cl.reject(apierr.Invalid, "applies only to probe-only agents", PutMember{ID: "m2", Node: "ns2", Absent: true})
	cl.accept(DeleteMember{ID: "m4"})
	cl.reject(apierr.Invalid, "needs an id and a node label", PutMember{ID: "m9"})
	cl.accept(DeleteMember{"m2"})
	cl.reject(apierr.NotFound, `no member with id "m2"`, DeleteMember{"m2"})
	cl.reject(apierr.Conflict, "member m2 was removed from the cluster", PutMember{ID: "m2", Node: "ns2"})
	cl.accept(PutMember{ID: "m3", Node: "ns2"})
}

func TestRequestIsAppliedOnce(t *testing.T) {
	cl := startCluster(t)
	drain := Change{Request: "r1", Reason: "x", Body: PutControl{Target: "region/us", Action: policy.Drain}}
	first := cl.acceptChange(drain)
	again := cl.apply(drain)
	if !again.Replayed || again.Made != first.Made || again.Index != first.Index || cl.s.Controls.Len() != 1 {
		t.Fatalf("the retry gives %+v; there are %d controls", again, cl.s.Controls.Len())
	}

	// A rejection is stored like any other outcome.
	gone := Change{Request: "r2", Body: DeleteControl{ID: "c999"}}
	cl.rejectChange(apierr.NotFound, "no drain or other override", gone)
	if o := cl.apply(gone); !o.Replayed || o.Refused == nil || o.Refused.Kind != apierr.NotFound {
		t.Fatalf("retrying a refused request: outcome = %+v, want its NotFound refusal replayed", o)
	}

	// Without a request ID, each change is applied.
	drain.Request = ""
	cl.acceptChange(drain)
	cl.acceptChange(drain)
	mustEqual(t, "the number of controls", cl.s.Controls.Len(), 3)
	if cl.s.Requests.Len() != 2 {
		t.Fatalf("%d requests are kept", cl.s.Requests.Len())
	}

	// A retry works on a restored state as well.
	cl.s = roundTrip(t, cl.s)
	if o := cl.apply(gone); !o.Replayed {
		t.Fatal("a restored state does not know the request")
	}
}

func TestRequestsBounded(t *testing.T) {
	cl := startCluster(t)
	for i := range MaxRequests + 10 {
		cl.index++
		next, _, err := Apply(cl.s, cl.index, Change{Request: fmt.Sprintf("q%d", i), Body: ExpireControls{}})
		if err != nil {
			t.Fatal(err)
		}
		cl.s = next
	}

	if cl.s.Requests.Len() != MaxRequests || cl.s.RequestLog.Len() != MaxRequests {
		t.Fatalf("%d requests and %d in the log; %d are the most", cl.s.Requests.Len(), cl.s.RequestLog.Len(), MaxRequests)
	}
	if cl.s.Requests.Has("q9") || !cl.s.Requests.Has("q10") {
		t.Fatal("not the oldest were forgotten")
	}
}

// The table of 8192 outcomes must not hold 8192 long lists of problems.
func TestStoredRejectionIsTruncated(t *testing.T) {
	cl := startCluster(t)
	c := config("us", "eu", "ap")
	for i := range 100 {
		c.Regions = append(c.Regions, policy.Region{Name: fmt.Sprintf("r%d", i), Provider: "no good"})
	}

	bad := Change{Request: "r", Body: PutConfig{Config: c}}
	o := cl.rejectChange(apierr.Invalid, "no good", bad)
	mustEqual(t, "the number of errors reported at once", len(o.Refused.Problems), 100)
	kept := cl.apply(bad).Refused
	mustEqual(t, "the number of mistakes kept", len(kept.Problems), maxProblems)
	mustEqual(t, "the last of them", kept.Problems[maxProblems-1].Message, "and 81 more")
}

func TestClockNeverGoesBack(t *testing.T) {
	cl := startCluster(t)
	cl.acceptChange(Change{Clock: 5000, Body: ExpireControls{}})
	cl.acceptChange(Change{Clock: 3000, Body: ExpireControls{}})
	mustEqual(t, "the clock", cl.s.Clock, 5000)
	cl.rejectChange(apierr.NotFound, "", Change{Clock: 7000, Body: DeleteControl{ID: "c"}})
	mustEqual(t, "the clock after a refusal", cl.s.Clock, 7000)
}

// Apply itself checks IfMatch, so that a delayed write loses against one that came in between (I-03).
func TestIfMatch(t *testing.T) {
	cl := startCluster(t)
	cl.accept(PutSecret{secrets.Secret{Name: "s", Sealed: []byte{1}}})
	control := cl.accept(PutControl{Target: "region/us", Action: policy.Drain}).Made
	z := func() uint64 {
		o, _ := cl.s.Zones.Get(name("example.com").Key())
		return o.Rev
	}
	changed := zone(t, "example.com", "static.example.com A", "more.example.com A")
	other := config("us", "eu", "ap")
	other.Services[0].TTL = &policy.TTL{Min: 7, Max: 7}

	for _, c := range []struct {
		body    Body
		current func() uint64
	}{
		{PutZone{changed}, z},
		{PutConfig{Config: other}, func() uint64 { return cl.s.ConfigRevision }},
		{PutControl{Target: "region/eu", Action: policy.Drain}, func() uint64 { return cl.s.Revision }},
		{DeleteControl{ID: control}, func() uint64 { return cl.s.Revision }},
		{PutSecret{secrets.Secret{Name: "s", Sealed: []byte{2}}}, func() uint64 { return cl.s.Revision }},
		{DeleteSecret{"s"}, func() uint64 { return cl.s.Revision }},
		{PutZone{zone(t, "example.org")}, func() uint64 { return 0 }}, // create only
		{PutZone{zone(t, "example.org", "a.example.org A")}, func() uint64 {
			o, _ := cl.s.Zones.Get(name("example.org").Key())
			return o.Rev
		}},
		{DeleteZone{name("example.org")}, func() uint64 {
			o, _ := cl.s.Zones.Get(name("example.org").Key())
			return o.Rev
		}},
	} {
		rev := c.current()
		for _, wrong := range []uint64{rev + 1, rev - 1} {
			o := cl.rejectChange(apierr.Stale, fmt.Sprintf("is now at revision %d, but this change is based on %d", rev, wrong), Change{Reason: "x", IfMatch: &wrong, Body: c.body})
			if o.Revision != 0 {
				t.Fatal("a refusal made a revision")
			}
		}

		o := cl.acceptChange(Change{Reason: "x", IfMatch: &rev, Body: c.body})
		if o.Revision != cl.s.Revision {
			t.Fatalf("%s says revision %d; the state is at %d", KindOf(c.body), o.Revision, cl.s.Revision)
		}
	}

	// An existing zone fails a create-only write.
	cl.rejectChange(apierr.Stale, "", Change{IfMatch: new(uint64(0)), Body: PutZone{changed}})
}

// The configuration has its own revision, which verdicts and zones do not raise. Unchanged objects keep their
// revisions.
func TestRevisions(t *testing.T) {
	cl := startCluster(t)
	rev, conf := cl.s.Revision, cl.s.ConfigRevision
	cl.accept(RecordVerdicts{[]policy.VerdictChange{{Check: "us/a@web", Status: policy.Up, Ramp: 100}}})
	cl.accept(ExpireControls{})
	if cl.s.Revision != rev || cl.s.ConfigRevision != conf {
		t.Fatal("a verdict raised the revision")
	}

	cl.accept(PutZone{zone(t, "example.com", "static.example.com A")})
	if cl.s.Revision != rev+1 || cl.s.ConfigRevision != conf {
		t.Fatalf("a zone took the revision to %d and the configuration's to %d", cl.s.Revision, cl.s.ConfigRevision)
	}
	if o := cl.accept(PutZone{zone(t, "example.com", "static.example.com A")}); o.Revision != rev+1 || cl.s.Revision != rev+1 {
		t.Fatal("the same zone again is another revision")
	}
	if o := cl.accept(PutConfig{Config: config("us", "eu", "ap")}); o.Revision != conf || cl.s.Revision != rev+1 {
		t.Fatal("the same configuration again is another revision")
	}

	c := config("us", "eu", "ap")
	c.Pools[1].MinAvailable.Count = 2
	cl.accept(PutConfig{Config: c})
	us, _ := cl.s.Pools.Get("us")
	eu, _ := cl.s.Pools.Get("eu")
	if cl.s.ConfigRevision != rev+2 || eu.Rev != rev+2 || us.Rev != conf {
		t.Fatalf("the configuration is at %d, the pool that changed at %d, another at %d", cl.s.ConfigRevision, eu.Rev, us.Rev)
	}
}

func TestSecrets(t *testing.T) {
	cl := startCluster(t)
	c := config("us", "eu", "ap")
	c.Monitors[0].HTTP.Authorization = &secrets.Ref{Secret: "token"}
	cl.reject(apierr.Invalid, `/monitors/0/http/authorization/secret: there is no secret "token"`, PutConfig{Config: c})
	cl.reject(apierr.Invalid, "a name is missing", PutSecret{})
	cl.reject(apierr.Invalid, "has 0 bytes; the allowed range is 1 to 65536", PutSecret{secrets.Secret{Name: "token"}})
	cl.reject(apierr.Invalid, "has 65537 bytes; the allowed range is", PutSecret{secrets.Secret{Name: "token", Sealed: make([]byte, 65537)}})
	cl.accept(PutSecret{secrets.Secret{Name: "token", Sealed: []byte{1}}})
	cl.accept(PutConfig{Config: c})
	cl.reject(apierr.Conflict, `monitor "web" uses the secret "token"`, DeleteSecret{"token"})
	cl.accept(PutConfig{Config: config("us", "eu", "ap")})
	cl.accept(DeleteSecret{"token"})
	cl.reject(apierr.NotFound, `no secret "token"`, DeleteSecret{"token"})
}

func TestVerdicts(t *testing.T) {
	cl := startCluster(t)
	up := func(check string) policy.VerdictChange {
		return policy.VerdictChange{Check: check, Status: policy.Up, Ramp: 100}
	}
	cl.accept(RecordVerdicts{[]policy.VerdictChange{up("us/a@web"), up("us/gone@web"), up("gone/a@web"), up("us/a@other"), up("eu/b@web")}})
	mustList(t, "the verdicts", keys(cl.s.Verdicts), "eu/b@web", "us/a@web")

	// An edited monitor keeps its last verdict, and a deleted check loses it.
	c := config("us", "ap")
	c.Monitors[0].HTTP.Path = "/other"
	cl.accept(PutConfig{Config: c})
	mustList(t, "the verdicts after an edit", keys(cl.s.Verdicts), "us/a@web")
	c.Pools[0].Monitor = ""
	cl.accept(PutConfig{Config: c})
	mustList(t, "the verdicts without a monitor", keys(cl.s.Verdicts))
	cl.accept(RecordVerdicts{[]policy.VerdictChange{up("us/a@")}})
	mustList(t, "the verdicts of what nothing checks", keys(cl.s.Verdicts))
}

func TestUnknownChanges(t *testing.T) {
	good, err := Encode(Change{Body: ExpireControls{}})
	if err != nil {
		t.Fatal(err)
	}

	body := func(h string, b string) []byte {
		return append(append([]byte{entryFormat, byte(len(h))}, h...), b...)
	}
	for what, b := range map[string][]byte{
		"nothing": nil, "another format": append([]byte{2}, good[1:]...), "cut in the header": good[:5],
		"a header that is no JSON": body("{{", ""), "a length beyond the end": {entryFormat, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1},
		"a length without an end": {entryFormat, 0xff}, "another kind": body(`{"kind":"zone.rename","v":1}`, "{}"),
		"another version": body(`{"kind":"zone.delete","v":2}`, "{}"), "no version": body(`{"kind":"zone.delete"}`, "{}"),
		"a body that is no JSON": body(`{"kind":"zone.delete","v":1}`, "{"), "no body": body(`{"kind":"zone.delete","v":1}`, ""),
		"a zone cut off":      body(`{"kind":"zone.put","v":1}`, "\x07exam"),
		"a chunk without id":  body(`{"kind":"stage.chunk","v":1}`, "\x00\x05ab"),
		"a name that is none": body(`{"kind":"zone.delete","v":1}`, `{"name":""}`),
	} {
		if _, err := Decode(b); apierr.KindOf(err) != apierr.Unsupported {
			t.Errorf("%s: Decode() = %v, want an Unsupported error", what, err)
		}
	}

	s := policy.NewState()
	if next, _, err := Apply(s, 1, Change{}); apierr.KindOf(err) != apierr.Unsupported || next != s {
		t.Errorf("a change without a body: %v", err)
	}
}

// A change that Decode cannot read must not reach the log, where it would stop every node.
func TestEncodeRejectsUndecodableChanges(t *testing.T) {
	for what, b := range map[string]Body{
		"a zone without a name": DeleteZone{}, "no zone": PutZone{},
		"a status that is none": RecordVerdicts{[]policy.VerdictChange{{Was: 9}}},
		"a number that is none": PutConfig{Config: policy.Config{Regions: []policy.Region{{Name: "r", Place: &location.Place{Lat: new(nan()), Lon: new(0.0)}}}}},
	} {
		if _, err := Encode(Change{Body: b}); err == nil {
			t.Errorf("%s is written down", what)
		}
	}

	if _, err := Encode(Change{}); err == nil {
		t.Error("no body is written down")
	}

	// Applied without encoding, as in a dry run, such a change is only rejected.
	cl := startCluster(t)
	for _, b := range []Body{PutZone{}, PutConfig{Config: policy.Config{Regions: []policy.Region{{Name: "r", Place: &location.Place{Lat: new(nan()), Lon: new(0.0)}}}}}} {
		if _, o, err := Apply(cl.s, 99, Change{Body: b}); err != nil || o.Refused == nil || o.Refused.Kind != apierr.Invalid {
			t.Errorf("Apply(%s) = %+v, %v; want an Invalid refusal and no error", KindOf(b), o, err)
		}
	}
}

func nan() float64 {
	zero := 0.0
	return zero / zero
}
