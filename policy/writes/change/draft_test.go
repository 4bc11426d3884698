package change

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/location"
)

// createDraft creates a draft of a batch of changes, and returns its ID.
func (cl *testCluster) createDraft(actor string, bodies ...Body) string {
	cl.t.Helper()
	var b Batch
	for _, body := range bodies {
		b.Parts = append(b.Parts, Part{Body: body})
	}
	return cl.acceptChange(Change{Actor: actor, Body: PutDraft{Title: "a change", Body: mustEncodeBody(cl.t, b)}}).Made
}

// mustEncodeBody is like EncodeBody, but fails the test on an error.
func mustEncodeBody(t testingT, b Body) []byte {
	t.Helper()
	data, err := EncodeBody(b)
	if err != nil {
		t.Fatalf("EncodeBody(%T): %v", b, err)
	}
	return data
}

// putRegion returns a change that puts a region at a latitude.
func putRegion(name string, lat float64) PutObject {
	return PutObject{Config: policy.Config{Regions: []policy.Region{{Name: name, Place: &location.Place{Lat: new(lat), Lon: new(1.0)}}}}}
}

func TestDraftIsPublishedAtomically(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Review).withEditors()
	before := configText(t, cl.s)
	id := cl.createDraft("anna", putRegion("sa", 1), EditZone{Zone: name("example.com"), Updates: []Update{{Add, name("new.example.com"), dnszone.TypeA, 60, [][]byte{{192, 0, 2, 1}}}}})
	if configText(t, cl.s) != before {
		t.Fatal("a draft has changed something")
	}

	o := cl.acceptChange(Change{Actor: "anna", Body: PublishDraft{id}})
	v, _ := cl.s.Drafts.Get(id)
	if v.Closed != policy.DraftPublished || v.Revision != o.Revision || v.Body != nil || !cl.s.Regions.Has("sa") {
		t.Fatalf("draft = %+v, want it published at revision %d, its body dropped and region sa added", v, o.Revision)
	}

	cl.reject(apierr.Conflict, "was published", PublishDraft{id})
	cl.reject(apierr.NotFound, "no draft", CloseDraft{"d999"})

	// A change that cannot apply is rejected when the draft is created.
	cl.reject(apierr.NotFound, "no zone other.example", PutDraft{Title: "x", Body: mustEncodeBody(t, Batch{[]Part{{Body: DeleteZone{name("other.example")}}}})})
	cl.reject(apierr.Invalid, "draft's content", PutDraft{Title: "x", Body: []byte("x")})
	cl.reject(apierr.Invalid, "draft's content", PutDraft{Title: "x", Body: mustEncodeBody(t, DeleteToken{"t"})})
	cl.reject(apierr.Invalid, "needs a one-line title", PutDraft{Body: mustEncodeBody(t, Batch{})})

	// A rollback can be a draft.
	back := cl.acceptChange(Change{Actor: "anna", Body: PutDraft{Title: "back", Body: mustEncodeBody(t, Rollback{Revision: o.Revision - 1})}}).Made
	cl.accept(PublishDraft{back})
	if configText(t, cl.s) != before {
		t.Fatal("the rollback did not bring back what was")
	}
}

// A draft cannot overwrite a later change to the same object. Changes to other objects do not matter.
func TestDraftIsStale(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Review).withEditors()
	cl.accept(putRegion("sa", 1))
	id := cl.createDraft("anna", putRegion("sa", 2))
	cl.accept(putRegion("elsewhere", 3))
	other := cl.createDraft("bert", putRegion("sa", 4))
	cl.accept(PublishDraft{id})
	cl.reject(apierr.Stale, "region/sa was changed in revision", PublishDraft{other})
	cl.reject(apierr.Stale, "region/sa was changed in revision", StartCanary{ID: other, Nodes: []string{"ns1"}, For: units.Duration(time.Minute)}.withSpareNode(cl))
	cl.accept(PutDraft{ID: other, Title: "looked at again", Body: mustEncodeBody(t, Batch{[]Part{{Body: putRegion("sa", 4)}}})})
	cl.accept(PublishDraft{other})
}

// withEditors adds the editor tokens that create and review drafts in these tests.
func (cl *testCluster) withEditors() *testCluster {
	cl.s = cl.s.Clone()
	for _, id := range []string{"test", "anna", "bert", "cleo"} {
		cl.s.Tokens.Set(id, policy.Token{ID: id, Name: id, Role: policy.RoleEditor})
	}
	return cl
}

// withSpareNode adds a node to the cluster that is not part of the canary, and returns b.
func (b StartCanary) withSpareNode(cl *testCluster) StartCanary {
	cl.accept(PutMember{ID: "m2", Node: "ns2", Feature: feature.Latest})
	return b
}

func TestReviewRuleRequiresApproval(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Review).withEditors()
	rule := policy.ReviewRule{Name: "four-eyes", Kinds: []string{"region", "zone"}}
	cl.accept(PutConfig{Config: policy.Config{ReviewRules: []policy.ReviewRule{rule}}, Merge: true})
	edit := EditZone{Zone: name("example.com"), Updates: []Update{{Add, name("new.example.com"), dnszone.TypeA, 60, [][]byte{{192, 0, 2, 1}}}}}
	for _, b := range []Body{putRegion("sa", 1), edit, PutZone{zone(t, "example.net")}, DeleteObject{Object: "reviewRule/four-eyes"}, Rollback{Revision: cl.s.Revision - 1}, Batch{[]Part{{Body: edit}}},
		PutConfig{Config: policy.Config{ReviewRules: []policy.ReviewRule{{Name: "four-eyes", Kinds: []string{"place"}}}}, Merge: true}} {
		cl.reject(apierr.Unsafe, `review rule "four-eyes" requires 1 other person to approve`, b)
	}
	cl.accept(PutControl{Target: "region/us", Action: policy.Drain}) // controls never need review
	cl.accept(PutObject{Config: policy.Config{Providers: []policy.Provider{{Name: "aws", DownWhen: 70}}}})

	id := cl.createDraft("anna", putRegion("sa", 1))
	cl.rejectChange(apierr.Unsafe, "valid approvals so far: 0", Change{Actor: "anna", Body: PublishDraft{id}})
	cl.rejectChange(apierr.Unsafe, "valid approvals so far: 0", Change{Actor: "anna", Body: StartCanary{ID: id, Nodes: []string{"ns1"}, For: units.Duration(time.Minute)}.withSpareNode(cl)})
	cl.rejectChange(apierr.Conflict, "so someone else must approve it", Change{Actor: "anna", Body: ReviewDraft{ID: id, Approve: true}})
	cl.rejectChange(apierr.Invalid, "add a comment to say why you reject the draft", Change{Actor: "bert", Body: ReviewDraft{ID: id}})
	cl.acceptChange(Change{Actor: "bert", Body: ReviewDraft{ID: id, Comment: "the place is wrong"}})
	cl.acceptChange(Change{Actor: "cleo", Body: ReviewDraft{ID: id, Approve: true}})
	cl.rejectChange(apierr.Conflict, "bert rejected draft", Change{Actor: "anna", Body: PublishDraft{id}})
	cl.acceptChange(Change{Actor: "anna", Body: PutDraft{ID: id, Title: "mended", Body: mustEncodeBody(t, Batch{[]Part{{Body: putRegion("sa", 2)}}})}})
	cl.rejectChange(apierr.Unsafe, "valid approvals so far: 0", Change{Actor: "anna", Body: PublishDraft{id}}) // the reviews were of the old content
	v, _ := cl.s.Drafts.Get(id)
	cl.rejectChange(apierr.Stale, "what is in the draft", Change{Actor: "bert", IfMatch: new(v.Version - 1), Body: ReviewDraft{ID: id, Approve: true}})
	cl.acceptChange(Change{Actor: "bert", IfMatch: new(v.Version), Body: ReviewDraft{ID: id, Approve: true}})
	gone := cl.s
	cl.s = cl.s.Clone()
	cl.s.Tokens.Delete("bert") // a revoked reviewer's approval no longer counts
	cl.rejectChange(apierr.Unsafe, "valid approvals so far: 0", Change{Actor: "anna", Body: PublishDraft{id}})
	cl.s = gone
	cl.acceptChange(Change{Actor: "anna", Body: PublishDraft{id}})
	if !cl.s.Regions.Has("sa") {
		t.Fatal("it was not published")
	}
}

func TestCanary(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Review).withEditors()
	cl.accept(PutMember{ID: "m2", Node: "ns2", Feature: feature.Latest})
	cl.accept(PutSignal{Name: "slo", Status: policy.Up, MaxAge: units.Duration(time.Hour)})
	id := cl.createDraft("anna", putRegion("sa", 1))
	minute := units.Duration(time.Minute)
	cl.reject(apierr.Invalid, "", StartCanary{ID: id, Nodes: []string{"ns1", "ns2"}, For: minute})
	cl.reject(apierr.Invalid, "", StartCanary{ID: id, Nodes: []string{"nobody"}, For: minute})
	cl.reject(apierr.Invalid, "", StartCanary{ID: id, Nodes: []string{"ns1"}, For: 1})
	cl.reject(apierr.Invalid, "", StartCanary{ID: id, Nodes: []string{"ns1"}, For: minute, AbortWhen: []string{"down:pool/none"}})
	cl.reject(apierr.Invalid, "", StartCanary{ID: id, Nodes: []string{"ns1"}, For: minute, AbortWhen: []string{"rain"}})
	start := StartCanary{ID: id, Nodes: []string{"ns1"}, For: minute, AbortWhen: []string{"down:pool/us", "signal:slo"}}
	cl.accept(start)

	at := func(node string) *policy.State {
		t.Helper()
		s, err := new(CanaryCache).ServedState(cl.s, node, cl.s.Clock)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	if !at("ns1").Regions.Has("sa") || at("ns2").Regions.Has("sa") || cl.s.Regions.Has("sa") || at("ns1").Index != cl.s.Index {
		t.Fatal("the draft is not in use at ns1 alone")
	}

	v := func() policy.Draft {
		v, _ := cl.s.Drafts.Get(id)
		return v
	}
	if b := new(CanaryCache).NextCanaryChange(cl.s, v(), cl.s.Clock+int64(minute)-1); b != nil {
		t.Fatalf("%+v before its time is over", b)
	}
	if b, ok := new(CanaryCache).NextCanaryChange(cl.s, v(), cl.s.Clock+int64(minute)).(PublishDraft); !ok {
		t.Fatalf("%+v when its time is over", b)
	}

	// Each abort condition ends the canary, and the node stops serving the draft.
	cl.accept(PutSignal{Name: "slo", Status: policy.Down, MaxAge: units.Duration(time.Hour)})
	end, ok := new(CanaryCache).NextCanaryChange(cl.s, v(), cl.s.Clock).(EndCanary)
	if !ok || !strings.Contains(end.Problem, "the signal slo is down") {
		t.Fatalf("with the signal down, the next change is %+v, want an EndCanary that names the signal", end)
	}

	cl.accept(end)
	if at("ns1").Regions.Has("sa") || v().Canary.State != policy.CanaryAborted || v().Closed != "" {
		t.Fatalf("draft = %+v, want it still open, with its canary aborted and no longer served", v())
	}

	cl.reject(apierr.Invalid, "", start) // the signal is down already
	cl.accept(PutSignal{Name: "slo", Status: policy.Up, MaxAge: minute})
	start.Hold = true
	cl.accept(start)
	if end, ok := new(CanaryCache).NextCanaryChange(cl.s, v(), cl.s.Clock+int64(minute)).(EndCanary); !ok || !strings.Contains(end.Problem, "stale") {
		t.Fatalf("%+v when the signal is stale", end)
	}

	cl.accept(RecordVerdicts{[]policy.VerdictChange{{Check: "us/a@web", Status: policy.Down}, {Check: "us/b@web", Status: policy.Down}}})
	if end, ok := new(CanaryCache).NextCanaryChange(cl.s, v(), cl.s.Clock).(EndCanary); !ok || !strings.Contains(end.Problem, "of pool/us are down") {
		t.Fatalf("%+v when the pool is down", end)
	}

	over := cl.s.Clone()
	over.Tokens.Delete("anna")
	if end, ok := new(CanaryCache).NextCanaryChange(over, v(), cl.s.Clock).(EndCanary); !ok {
		t.Fatalf("%+v when its author may nothing any more", end)
	}
	if s, err := new(CanaryCache).ServedState(cl.s, "ns1", v().Canary.EndsAt+int64(CanaryGrace)); err != nil || s != cl.s {
		t.Fatal("a node that does not hear of the end goes on")
	}

	cl.accept(EndCanary{ID: id, Passed: true})
	cl.accept(PublishDraft{id})
}
