package web_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

// TestSecretsAreNotRevealed searches a response, the state and the log for a stored secret's value (S-19).
func TestSecretsAreNotRevealed(t *testing.T) {
	r := newLoadedRig(t)
	const canary = "Bearer canary-0f2a9c"
	body, _ := json.Marshal(map[string]string{"value": canary})
	r.call("PUT", "/secrets/probe", string(body), "Content-Type", "application/json").wantStatus(201)
	r.call("PUT", "/secrets/probe", string(body), "Content-Type", "application/json").wantStatus(200)
	r.call("PUT", "/secrets/probe", `{"value":""}`, "Content-Type", "application/json").wantProblem(422, "invalid")
	r.call("PUT", "/secrets/pro%2Fbe", string(body), "Content-Type", "application/json").wantProblem(422, "invalid")

	list := r.call("GET", "/secrets", "").wantStatus(200)
	if l := decode[api.SecretList](list); len(l.Items) != 1 || l.Items[0].Name != "probe" {
		t.Errorf("the list is %+v", l)
	}

	sealed, _ := r.node.State().Secrets.Get("probe")
	for where, text := range map[string]string{"the list": string(list.body), "the state": string(sealed.Sealed), "the log": r.logs.String()} {
		if strings.Contains(text, "canary") {
			t.Errorf("%s has the secret", where)
		}
	}

	using := "monitors: [{name: web, http: {port: 8080, authorization: {secret: probe}}}]"
	r.call("PUT", "/config?merge=true", using, "Content-Type", "application/yaml").wantStatus(200)
	r.call("DELETE", "/secrets/probe", "").wantProblem(409, "conflict")
	r.call("PUT", "/config?merge=true", "monitors: [{name: web, http: {port: 8080}}]", "Content-Type", "application/yaml").wantStatus(200)
	r.call("DELETE", "/secrets/probe", "").wantStatus(200)
}
