package change

import (
	"bytes"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// loggedIn returns a change by the OIDC login with a name and a subject.
func loggedIn(name, subject string, b Body) Change {
	return Change{Actor: "oidc/" + name, Person: policy.OIDCPerson("https://id.example.com", subject), Reason: "because", Body: b}
}

// withOIDC turns OIDC on, so that the approvals of its logins count.
func (cl *testCluster) withOIDC() *testCluster {
	cl.s = cl.s.Clone()
	cl.s.Cluster.OIDC = &policy.OIDC{Issuer: "https://id.example.com"}
	return cl
}

// approvers returns the actors whose approval of a draft counts.
func (cl *testCluster) approvers(id string) []string {
	v, _ := cl.s.Drafts.Get(id)
	approve, _ := cl.s.Approvers(v)
	return approve
}

func regionDraft(t *testing.T) PutDraft {
	return PutDraft{Title: "a change", Body: mustEncodeBody(t, Batch{[]Part{{Body: putRegion("sa", 1)}}})}
}

func TestDraftsCountPersons(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Subjects).withOIDC()
	id := cl.acceptChange(loggedIn("anna", "1", regionDraft(t))).Made
	approve, reject := ReviewDraft{ID: id, Approve: true}, ReviewDraft{ID: id, Comment: "no"}

	cl.rejectChange(apierr.Conflict, "oidc/anna wrote draft", loggedIn("Anna", "1", approve))
	cl.rejectChange(apierr.Conflict, "oidc/anna wrote draft", loggedIn("anna", "9", approve))

	cl.acceptChange(loggedIn("Anna", "1", reject))
	cl.acceptChange(loggedIn("ANNA", "1", approve))
	mustList(t, "approvers after the author lifted a rejection", cl.approvers(id))

	cl.acceptChange(loggedIn("ben", "2", reject))
	cl.acceptChange(loggedIn("Ben", "2", approve))
	cl.acceptChange(loggedIn("BEN", "2", approve))
	cl.acceptChange(loggedIn("cara", "3", approve))
	mustList(t, "approvers", cl.approvers(id), "oidc/BEN", "oidc/cara")

	cl.s = roundTrip(t, cl.s)
	cl.acceptChange(loggedIn("ben", "2", PutDraft{ID: id, Title: "edited", Body: regionDraft(t).Body}))
	cl.rejectChange(apierr.Conflict, "oidc/ben wrote draft", loggedIn("Ben", "2", approve))
}

func TestGatesCountPersons(t *testing.T) {
	const refusal = "oidc/anna turned on switch g"
	cl := clusterWithRules(t, policy.SafetyRule{Name: "gated", Gate: "g", TwoPeople: true})

	cl.acceptChange(loggedIn("anna", "1", PutSwitch{"g", true}))
	cl.rejectChange(apierr.Unsafe, refusal, loggedIn("Anna", "1", drain("region/us")))

	id := cl.acceptChange(loggedIn("ben", "2", drain("region/us"))).Made
	cl.rejectChange(apierr.Unsafe, refusal, loggedIn("Anna", "1", DeleteControl{ID: id}))
	cl.acceptChange(loggedIn("ben", "2", DeleteControl{ID: id}))

	id = cl.acceptChange(loggedIn("Anna", "1", PutControl{Target: "region/us", Action: policy.Drain, StartsIn: units.Duration(time.Hour)})).Made
	cl.acceptChange(Change{Actor: "node/ns1", Clock: cl.s.Clock + int64(time.Hour), Body: ExpireControls{}})
	mustEqual(t, "the phase of her scheduled drain", cl.s.Controls.Ref(id).Phase, policy.Refused)
}

func TestDrillsCountPersons(t *testing.T) {
	p := evacuateUS
	p.Approvals = 2
	dc := newDrillCluster(t, p)
	dc.withLevel(feature.Subjects)

	start := loggedIn("anna", "1", StartDrill{Plan: "away"})
	id := dc.acceptChange(start).Made
	dc.leaderRound()
	dc.rejectChange(apierr.Conflict, "oidc/anna started drill", loggedIn("Anna", "1", ApproveDrill{id}))

	dc.acceptChange(loggedIn("ben", "2", ApproveDrill{id}))
	dc.rejectChange(apierr.Conflict, "oidc/ben has already approved", loggedIn("Ben", "2", ApproveDrill{id}))

	dc.acceptChange(loggedIn("cara", "3", ApproveDrill{id}))
	for range 5 {
		if dc.s.Controls.Len() == 0 {
			dc.leaderRound()
		}
	}

	mustEqual(t, "the drill has controls", dc.s.Controls.Len() > 0, true)
	for _, c := range dc.s.Controls.All {
		mustEqual(t, "whom a gate sees behind the drill's control", c.Login(), start.login())
	}
}

// An older node does not see the person. Until the level is raised, a newer one must reach the same state.
func TestPersonsNeedTheirLevel(t *testing.T) {
	older := startCluster(t).withLevel(feature.Subjects - 1).withOIDC()
	newer := startCluster(t).withLevel(feature.Subjects - 1).withOIDC()

	var id string
	session := policy.Session{ID: string(bytes.Repeat([]byte("a"), 64)), Subject: "anna", Role: policy.RoleEditor}
	for _, body := range []Body{PutSession{session}, PutSwitch{"g", true}, drain("region/us"), regionDraft(t)} {
		c := loggedIn("anna", "1", body)
		id = newer.acceptChange(c).Made

		c.Person = ""
		older.acceptChange(c)
		mustEqual(t, "the hash after "+KindOf(body), newer.s.Hash(), older.s.Hash())
	}

	newer.withLevel(feature.Subjects)
	newer.rejectChange(apierr.Conflict, "wrote draft", loggedIn("anna", "1", ReviewDraft{ID: id, Approve: true}))
	newer.acceptChange(loggedIn("ben", "2", ReviewDraft{ID: id, Approve: true}))
	mustList(t, "approvers of a draft from before the upgrade", newer.approvers(id), "oidc/ben")
}
