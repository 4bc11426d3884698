package web_test

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestTokenNamesOutliveTheToken(t *testing.T) {
	r := newLoadedRig(t)
	r.node.AddToken("viewer", "viewer", "viewer")
	putDrillPlan(r)

	for _, name := range []string{"deploy", "oncall"} { // the second is revoked after the index was built
		token := decode[api.TokenMade](r.send("POST", "/tokens", `{"name":"`+name+`","role":"editor"}`).wantStatus(201))
		as := []string{"Authorization", "Bearer " + token.Token, "Content-Type", mediaJSON}
		named := `"actorName": "` + name + `"`
		r.call("GET", "/session", "", as...).mentions(named)
		r.call("GET", "/users", "", as...).wantStatus(403).mentions(name)
		id := decode[api.DraftWritten](r.call("POST", "/drills", `{"plan":"away","practice":true}`, as...).wantStatus(201)).Id
		r.call("POST", "/drills/"+id+"/abort", "", as...).wantStatus(200)
		run, _ := r.node.State().Drills.Get(id)
		if _, err := r.node.Apply(change.Change{Body: change.PutReport{Report: drill.Report(&run)}}); err != nil {
			t.Fatal(err)
		}
		control := decode[api.Control](r.drain(drainUSEast, as...).wantStatus(201))
		r.call("PUT", "/signals/billing", `{"status":"up"}`, as...).wantStatus(200)
		draft := decode[api.DraftWritten](r.call("POST", "/drafts", sampleDraft, as...).wantStatus(201)).Id
		r.call("POST", "/drafts/"+draft+"/reviews", `{"verdict":"approve"}`, as...).wantStatus(409).mentions(name)
		r.call("DELETE", "/tokens/"+token.Id, "").wantStatus(200)

		for path, want := range map[string][]string{
			"/controls":               {named},
			"/signals":                {named},
			"/drafts":                 {`"authorName": "` + name},
			"/drills/" + id:           {named, "by " + name},
			"/reports":                {named, `"practice": true`},
			"/revisions":              {named, `"action": "drain"`, `"target": "region/us-east"`},
			"/audit?actor=" + name:    {named},
			"/audit?kind=drill.start": {`"practice": true`},
			"/audit?limit=1":          {`"objectName": "` + name},
		} {
			r.call("GET", path, "", "Authorization", "Bearer viewer").wantStatus(200).mentions(want...)
		}
		if page := string(r.call("GET", "/reports/"+id, "", "Accept", "text/html").wantStatus(200).body); strings.Contains(page, token.Id) {
			t.Errorf("the report shows the token ID:\n%s", page)
		}
		if e := decode[api.AuditPage](r.call("GET", "/audit?refused=true", "")).Items[0]; !strings.Contains(e.Refused, name) {
			t.Errorf("the refusal has no name: %s", e.Refused)
		}
		r.call("GET", "/audit?refused=true", "", "Accept", "application/x-ndjson").mentions(token.Id + " wrote draft")
		r.call("DELETE", "/controls/"+control.Id, "").wantStatus(200)
	}
}

func TestTokenNamesInKeptEntries(t *testing.T) {
	r := newLoadedRig(t)
	token := decode[api.TokenMade](r.send("POST", "/tokens", `{"name":"deploy","role":"editor"}`).wantStatus(201))
	r.drain(drainUSEast, "Authorization", "Bearer "+token.Token, "Content-Type", mediaJSON).wantStatus(201)
	r.call("DELETE", "/tokens/"+token.Id, "").wantStatus(200)

	state := r.node.State().Clone()
	for range auditlog.MaxEntries {
		state.AppendAudit(auditlog.Entry{Actor: "key/dhcp", Kind: "zone.update"})
	}
	r.node.SetState(state)

	r.call("GET", "/audit?actor="+token.Id, "").wantStatus(200).mentions(`"actorName": "deploy"`)
}

func TestLoginMethodsNeedNoCredentials(t *testing.T) {
	r := newLoadedRig(t)
	expect := func(want api.LoginMethods) {
		t.Helper()
		if got := decode[api.LoginMethods](r.callRaw("GET", "/api/v1/auth/methods", "").wantStatus(200)); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}

	expect(api.LoginMethods{})
	r.send("POST", "/users", `{"name":"oncall","role":"viewer","password":"correct horse battery"}`).wantStatus(201)
	expect(api.LoginMethods{Password: true})
	r.send("PATCH", "/users/oncall", `{"disabled":true}`).wantStatus(200)
	putOIDC(r)
	expect(api.LoginMethods{Oidc: true})
}
