package change

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// createDraft creates a draft of a batch of changes, and returns its ID.
func (m *testCluster) createDraft(actor string, bodies ...Body) string {
	m.t.Helper()
	var b Batch
	for _, body := range bodies {
		b.Parts = append(b.Parts, Part{Body: body})
	}
	return m.acceptChange(Change{Actor: actor, Body: PutDraft{Title: "a change", Body: mustEncodeBody(m.t, b)}}).Made
}

// mustEncodeBody is like EncodeBody, but fails the test on an error.
func mustEncodeBody(t testingT, b Body) []byte {
	t.Helper()
	data, err := EncodeBody(b)
	if err != nil {
		t.Fatalf("%v", err)
	}
	return data
}

// putRegion returns a change that puts a region at a latitude.
func putRegion(name string, lat float64) PutObject {
	return PutObject{Config: policy.Config{Regions: []policy.Region{{Name: name, Place: &policy.Place{Lat: ptr(lat), Lon: ptr(1.0)}}}}}
}

func TestDraftIsPublishedAtomically(t *testing.T) {
	m := startCluster(t).withLevel(policy.FeatureReview).withEditors()
	before := configText(t, m.s)
	id := m.createDraft("anna", putRegion("sa", 1), EditZone{Zone: name("example.com"), Updates: []Update{{Add, name("new.example.com"), policy.TypeA, 60, [][]byte{{192, 0, 2, 1}}}}})
	if configText(t, m.s) != before {
		t.Fatal("a draft has changed something")
	}
	o := m.acceptChange(Change{Actor: "anna", Body: PublishDraft{id}})
	v, _ := m.s.Drafts.Get(id)
	if v.Closed != policy.DraftPublished || v.Revision != o.Revision || v.Body != nil || !m.s.Regions.Has("sa") {
		t.Fatalf("%+v", v)
	}
	m.reject(policy.Conflict, "was published", PublishDraft{id})
	m.reject(policy.NotFound, "no draft", CloseDraft{"d999"})
	// A change that cannot apply is rejected when the draft is created.
	m.reject(policy.NotFound, "no zone other.example", PutDraft{Title: "x", Body: mustEncodeBody(t, Batch{[]Part{{Body: DeleteZone{name("other.example")}}}})})
	m.reject(policy.Invalid, "draft's content", PutDraft{Title: "x", Body: []byte("x")})
	m.reject(policy.Invalid, "draft's content", PutDraft{Title: "x", Body: mustEncodeBody(t, DeleteToken{"t"})})
	m.reject(policy.Invalid, "needs a one-line title", PutDraft{Body: mustEncodeBody(t, Batch{})})
	// A rollback can be a draft.
	back := m.acceptChange(Change{Actor: "anna", Body: PutDraft{Title: "back", Body: mustEncodeBody(t, Rollback{Revision: o.Revision - 1})}}).Made
	m.accept(PublishDraft{back})
	if configText(t, m.s) != before {
		t.Fatal("the rollback did not bring back what was")
	}
}

// A draft cannot overwrite a later change to the same object. Changes to other objects do not matter.
func TestDraftIsStale(t *testing.T) {
	m := startCluster(t).withLevel(policy.FeatureReview).withEditors()
	m.accept(putRegion("sa", 1))
	id := m.createDraft("anna", putRegion("sa", 2))
	m.accept(putRegion("elsewhere", 3))
	other := m.createDraft("bert", putRegion("sa", 4))
	m.accept(PublishDraft{id})
	m.reject(policy.Stale, "region/sa was changed in revision", PublishDraft{other})
	m.reject(policy.Stale, "region/sa was changed in revision", StartCanary{ID: other, Nodes: []string{"ns1"}, For: policy.Duration(time.Minute)}.withSpareNode(m))
	m.accept(PutDraft{ID: other, Title: "looked at again", Body: mustEncodeBody(t, Batch{[]Part{{Body: putRegion("sa", 4)}}})})
	m.accept(PublishDraft{other})
}

// withEditors adds the editor tokens that create and review drafts in these tests.
func (m *testCluster) withEditors() *testCluster {
	m.s = m.s.Clone()
	for _, id := range []string{"test", "anna", "bert", "cleo"} {
		m.s.Tokens.Set(id, policy.Token{ID: id, Name: id, Role: policy.RoleEditor})
	}
	return m
}

// withSpareNode adds a node that is not part of the canary to m, and returns b.
func (b StartCanary) withSpareNode(m *testCluster) StartCanary {
	m.accept(PutMember{policy.Member{ID: "m2", Node: "ns2", Feature: policy.FeatureLevel}})
	return b
}

func TestReviewRuleRequiresApproval(t *testing.T) {
	m := startCluster(t).withLevel(policy.FeatureReview).withEditors()
	rule := policy.ReviewRule{Name: "four-eyes", Kinds: []string{"region", "zone"}}
	m.accept(PutConfig{Config: policy.Config{ReviewRules: []policy.ReviewRule{rule}}, Merge: true})
	edit := EditZone{Zone: name("example.com"), Updates: []Update{{Add, name("new.example.com"), policy.TypeA, 60, [][]byte{{192, 0, 2, 1}}}}}
	for _, b := range []Body{putRegion("sa", 1), edit, PutZone{zone(t, "example.net")}, DeleteObject{Object: "reviewRule/four-eyes"}, Rollback{Revision: m.s.Revision - 1}, Batch{[]Part{{Body: edit}}},
		PutConfig{Config: policy.Config{ReviewRules: []policy.ReviewRule{{Name: "four-eyes", Kinds: []string{"place"}}}}, Merge: true}} {
		m.reject(policy.Unsafe, `review rule "four-eyes" requires 1 other person to approve`, b)
	}
	m.accept(PutControl{Target: "region/us", Action: policy.Drain}) // controls never need review
	m.accept(PutObject{Config: policy.Config{Providers: []policy.Provider{{Name: "aws", DownWhen: 70}}}})

	id := m.createDraft("anna", putRegion("sa", 1))
	m.rejectChange(policy.Unsafe, "valid approvals so far: 0", Change{Actor: "anna", Body: PublishDraft{id}})
	m.rejectChange(policy.Unsafe, "valid approvals so far: 0", Change{Actor: "anna", Body: StartCanary{ID: id, Nodes: []string{"ns1"}, For: policy.Duration(time.Minute)}.withSpareNode(m)})
	m.rejectChange(policy.Conflict, "so someone else must approve it", Change{Actor: "anna", Body: ReviewDraft{ID: id, Approve: true}})
	m.rejectChange(policy.Invalid, "add a comment to say why you reject the draft", Change{Actor: "bert", Body: ReviewDraft{ID: id}})
	m.acceptChange(Change{Actor: "bert", Body: ReviewDraft{ID: id, Comment: "the place is wrong"}})
	m.acceptChange(Change{Actor: "cleo", Body: ReviewDraft{ID: id, Approve: true}})
	m.rejectChange(policy.Conflict, "bert rejected draft", Change{Actor: "anna", Body: PublishDraft{id}})
	m.acceptChange(Change{Actor: "anna", Body: PutDraft{ID: id, Title: "mended", Body: mustEncodeBody(t, Batch{[]Part{{Body: putRegion("sa", 2)}}})}})
	m.rejectChange(policy.Unsafe, "valid approvals so far: 0", Change{Actor: "anna", Body: PublishDraft{id}}) // the reviews were of the old content
	v, _ := m.s.Drafts.Get(id)
	m.rejectChange(policy.Stale, "what is in the draft", Change{Actor: "bert", IfMatch: ptr(v.Version - 1), Body: ReviewDraft{ID: id, Approve: true}})
	m.acceptChange(Change{Actor: "bert", IfMatch: ptr(v.Version), Body: ReviewDraft{ID: id, Approve: true}})
	gone := m.s
	m.s = m.s.Clone()
	m.s.Tokens.Delete("bert") // a revoked reviewer's approval no longer counts
	m.rejectChange(policy.Unsafe, "valid approvals so far: 0", Change{Actor: "anna", Body: PublishDraft{id}})
	m.s = gone
	m.acceptChange(Change{Actor: "anna", Body: PublishDraft{id}})
	if !m.s.Regions.Has("sa") {
		t.Fatal("it was not published")
	}
}

func TestCanary(t *testing.T) {
	m := startCluster(t).withLevel(policy.FeatureReview).withEditors()
	m.accept(PutMember{policy.Member{ID: "m2", Node: "ns2", Feature: policy.FeatureLevel}})
	m.accept(PutSignal{Name: "slo", Status: policy.Up, MaxAge: policy.Duration(time.Hour)})
	id := m.createDraft("anna", putRegion("sa", 1))
	minute := policy.Duration(time.Minute)
	m.reject(policy.Invalid, "", StartCanary{ID: id, Nodes: []string{"ns1", "ns2"}, For: minute})
	m.reject(policy.Invalid, "", StartCanary{ID: id, Nodes: []string{"nobody"}, For: minute})
	m.reject(policy.Invalid, "", StartCanary{ID: id, Nodes: []string{"ns1"}, For: 1})
	m.reject(policy.Invalid, "", StartCanary{ID: id, Nodes: []string{"ns1"}, For: minute, AbortWhen: []string{"down:pool/none"}})
	m.reject(policy.Invalid, "", StartCanary{ID: id, Nodes: []string{"ns1"}, For: minute, AbortWhen: []string{"rain"}})
	start := StartCanary{ID: id, Nodes: []string{"ns1"}, For: minute, AbortWhen: []string{"down:pool/us", "signal:slo"}}
	m.accept(start)
	at := func(node string) *policy.State {
		t.Helper()
		s, err := new(Trial).Canaried(m.s, node, m.s.Clock)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	if !at("ns1").Regions.Has("sa") || at("ns2").Regions.Has("sa") || m.s.Regions.Has("sa") || at("ns1").Index != m.s.Index {
		t.Fatal("the draft is not in use at ns1 alone")
	}
	v := func() policy.Draft { v, _ := m.s.Drafts.Get(id); return v }
	if b := new(Trial).Canary(m.s, v(), m.s.Clock+int64(minute)-1); b != nil {
		t.Fatalf("%+v before its time is over", b)
	}
	if b, ok := new(Trial).Canary(m.s, v(), m.s.Clock+int64(minute)).(PublishDraft); !ok {
		t.Fatalf("%+v when its time is over", b)
	}
	// Each abort condition ends the canary, and the node stops serving the draft.
	m.accept(PutSignal{Name: "slo", Status: policy.Down, MaxAge: policy.Duration(time.Hour)})
	end, ok := new(Trial).Canary(m.s, v(), m.s.Clock).(EndCanary)
	if !ok || !strings.Contains(end.Problem, "the signal slo is down") {
		t.Fatalf("%+v", end)
	}
	m.accept(end)
	if at("ns1").Regions.Has("sa") || v().Canary.State != policy.CanaryAborted || v().Closed != "" {
		t.Fatalf("%+v", v())
	}
	m.reject(policy.Invalid, "", start) // the signal is down already
	m.accept(PutSignal{Name: "slo", Status: policy.Up, MaxAge: minute})
	start.Hold = true
	m.accept(start)
	if end, ok := new(Trial).Canary(m.s, v(), m.s.Clock+int64(minute)).(EndCanary); !ok || !strings.Contains(end.Problem, "stale") {
		t.Fatalf("%+v when the signal is stale", end)
	}
	m.accept(RecordVerdicts{[]policy.Edge{{Verdict: policy.Verdict{Check: "us/a@web", Status: policy.Down}}, {Verdict: policy.Verdict{Check: "us/b@web", Status: policy.Down}}}})
	if end, ok := new(Trial).Canary(m.s, v(), m.s.Clock).(EndCanary); !ok || !strings.Contains(end.Problem, "of pool/us are down") {
		t.Fatalf("%+v when the pool is down", end)
	}
	over := m.s.Clone()
	over.Tokens.Delete("anna")
	if end, ok := new(Trial).Canary(over, v(), m.s.Clock).(EndCanary); !ok {
		t.Fatalf("%+v when its author may nothing any more", end)
	}
	if s, err := new(Trial).Canaried(m.s, "ns1", v().Canary.EndsAt+int64(CanaryGrace)); err != nil || s != m.s {
		t.Fatal("a node that does not hear of the end goes on")
	}
	m.accept(EndCanary{ID: id, Passed: true})
	m.accept(PublishDraft{id})
}
