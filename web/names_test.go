package web_test

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestTokenNamesOutliveTheToken(t *testing.T) {
	r := loaded(t)
	r.node.Grant("viewer", "viewer", "viewer")
	putAway(r)
	for _, name := range []string{"deploy", "oncall"} { // the second is revoked after the index was built
		token := into[api.TokenMade](r.send("POST", "/tokens", `{"name":"`+name+`","role":"editor"}`).is(201))
		as := []string{"Authorization", "Bearer " + token.Token, "Content-Type", mediaJSON}
		named := `"actorName": "` + name + `"`
		r.call("GET", "/session", "", as...).mentions(named)
		r.call("GET", "/users", "", as...).is(403).mentions(name)
		id := into[api.DraftWritten](r.call("POST", "/drills", `{"plan":"away","practice":true}`, as...).is(201)).Id
		r.call("POST", "/drills/"+id+"/abort", "", as...).is(200)
		run, _ := r.node.State().Drills.Get(id)
		if _, err := r.node.Do(change.Change{Body: change.PutReport{Report: drill.Report(&run)}}); err != nil {
			t.Fatal(err)
		}
		control := into[api.Control](r.drain(drainUSEast, as...).is(201))
		r.call("PUT", "/signals/billing", `{"status":"up"}`, as...).is(200)
		draft := into[api.DraftWritten](r.call("POST", "/drafts", aDraft, as...).is(201)).Id
		r.call("POST", "/drafts/"+draft+"/reviews", `{"verdict":"approve"}`, as...).is(409).mentions(name)
		r.call("DELETE", "/tokens/"+token.Id, "").is(200)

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
			r.call("GET", path, "", "Authorization", "Bearer viewer").is(200).mentions(want...)
		}
		if page := string(r.call("GET", "/reports/"+id, "", "Accept", "text/html").is(200).body); strings.Contains(page, token.Id) {
			t.Errorf("the report shows the token ID:\n%s", page)
		}
		if e := into[api.AuditPage](r.call("GET", "/audit?refused=true", "")).Items[0]; !strings.Contains(e.Refused, name) {
			t.Errorf("the refusal has no name: %s", e.Refused)
		}
		r.call("GET", "/audit?refused=true", "", "Accept", "application/x-ndjson").mentions(token.Id + " wrote draft")
		r.call("DELETE", "/controls/"+control.Id, "").is(200)
	}
}

func TestLoginMethodsNeedNoCredentials(t *testing.T) {
	r := loaded(t)
	expect := func(want api.LoginMethods) {
		t.Helper()
		if got := into[api.LoginMethods](r.raw("GET", "/api/v1/auth/methods", "").is(200)); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
	expect(api.LoginMethods{})
	r.send("POST", "/users", `{"name":"oncall","role":"viewer","password":"correct horse battery"}`).is(201)
	expect(api.LoginMethods{Password: true})
	r.send("PATCH", "/users/oncall", `{"disabled":true}`).is(200)
	putOIDC(r)
	expect(api.LoginMethods{Oidc: true})
}
