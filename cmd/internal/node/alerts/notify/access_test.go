package notify

import (
	"bytes"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

func TestAccessNotices(t *testing.T) {
	token := func(id, role string) change.Body {
		body := change.PutToken{ID: id, Name: id, Role: role, Hash: bytes.Repeat([]byte(id), 32)}
		if body.AllowsJoin() {
			body.JoinKey = []byte("x")
		}
		return body
	}
	user := func(name, role string) change.Body {
		return change.PutUser{Name: name, Role: role, Password: []byte("x")}
	}
	secret := func(name, value string) change.Body {
		return change.PutSecret{Name: name, Sealed: []byte(value)}
	}
	sso := func(group string) change.Body {
		return change.PutOIDC{OIDC: &policy.OIDC{
			Issuer: "https://id.example", ClientID: "m", RedirectURL: "https://gtm.example/api/v1/auth/oidc/callback",
			ClientSecret: &secrets.Ref{Secret: "sso"}, Roles: []policy.OIDCRole{{Group: group, Role: policy.RoleAdmin}},
		}}
	}

	s := policy.NewState()
	s.Feature = feature.Latest
	apply := func(body change.Body) {
		next, out, err := change.Apply(s, s.Index+1, change.Change{Actor: policy.LocalActor, Clock: s.Clock + 1, Body: body})
		if err != nil || out.Refused != nil {
			t.Fatalf("%+v: %v, %v", body, err, out.Refused)
		}
		s = next
	}
	apply(token("a", policy.RoleAdmin))

	first := s
	var all []notification.Notice
	for i, step := range []struct {
		body change.Body
		want string
	}{
		{token("b", policy.RoleEditor), ""},
		{token("c", policy.RoleAdmin), "admin-token-added"},
		{change.DeleteToken{ID: "c"}, ""},
		{user("anna", policy.RoleAdmin), "admin-added"},
		{change.UpdateUser{Name: "anna", Password: []byte("y")}, ""},
		{user("ben", policy.RoleViewer), ""},
		{change.UpdateUser{Name: "ben", Role: policy.RoleAdmin}, "admin-added"},
		{change.UpdateUser{Name: "ben", Disabled: new(true)}, ""},
		{change.UpdateUser{Name: "ben", Disabled: new(false)}, "admin-added"},
		{secret("sso", "1"), ""},
		{sso("ops"), ssoChanged},
		{change.PutOIDC{}, ssoChanged},
		{sso("ops"), ssoChanged},
		{sso("staff"), ssoChanged},
		{secret("sso", "2"), ssoChanged},
	} {
		old := s
		apply(step.body)

		got := ""
		for _, v := range diffNotices(old, s, nil, nil) {
			got += v.What
			all = append(all, v)
			if v.Firing || v.Severity != notification.Info {
				t.Errorf("%+v may page", v)
			}
		}
		if got != step.want {
			t.Errorf("step %d, %s: got %q, want %q", i, change.KindOf(step.body), got, step.want)
		}
	}

	got := diffNotices(first, s, nil, nil)
	if !slices.EqualFunc(got, all, func(a, b notification.Notice) bool { return a.ID == b.ID }) {
		t.Errorf("a node that skips the states between has %+v, want %+v", got, all)
	}

	s.Cluster.Rekey = &policy.Rekey{Generation: 1, Step: policy.RekeyReseal}
	old := s
	apply(change.NextReseal(s, func(string, []byte) []byte { return []byte("resealed") }))
	apply(change.StepRekey{Generation: 1, To: policy.RekeyDone})

	v, _ := s.Secrets.Get("sso")
	if got := diffNotices(old, s, nil, nil); len(got) > 0 || string(v.Sealed) != "resealed" {
		t.Errorf("a rekey leaves the client secret as %q with the notices %+v, want it resealed without any", v.Sealed, got)
	}
}

func TestAccessRoutes(t *testing.T) {
	v := &notification.Notice{Event: notification.EventAccess, Severity: notification.Info}
	r := notification.Receiver{Name: "ops", Alertmanager: &notification.AlertmanagerReceiver{URL: "https://alerts.example"}}
	if r.Wants(v) {
		t.Error("an Alertmanager gets access events without asking")
	}

	r.Route = &notification.Route{Events: []string{notification.EventAccess}}
	if !r.Wants(v) {
		t.Error("an Alertmanager that asks for access events gets none")
	}

	body := change.PutConfig{Config: policy.Config{Notifications: []notification.Receiver{r}}}
	for level, refused := range map[int]bool{feature.AccessEvents - 1: true, feature.AccessEvents: false} {
		s := policy.NewState()
		s.Feature = level
		if err := change.CheckProposal(s, body); (err != nil) != refused {
			t.Errorf("proposing at level %d: %v, want refused = %v", level, err, refused)
		}
		if err := body.Config.ValidateAt(level); (apierr.KindOf(err) == apierr.Invalid) != refused {
			t.Errorf("validating at level %d: %v, want refused = %v", level, err, refused)
		}
	}
}
