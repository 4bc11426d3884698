package web

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestOwnControls(t *testing.T) {
	const anna, hour = "user/anna", int64(time.Hour)
	s := webtest.New().State().Clone()
	s.FormerTokens.Set("last job", policy.FormerToken{Name: "deploy", Job: true})
	s.FormerTokens.Set("replaced", policy.FormerToken{Name: "deploy"})
	for _, token := range []policy.Token{
		{ID: "job", Name: "deploy", ExpiresAt: hour, CreatedBy: "pipeline", Origin: anna},
		{ID: "other job", Name: "repair", ExpiresAt: hour, CreatedBy: "pipeline", Origin: anna},
		{ID: "brief", Name: "laptop", ExpiresAt: hour, CreatedBy: anna, Origin: anna},
		{ID: "pipeline", Name: "ci", CreatedBy: anna, Origin: anna},
	} {
		s.Tokens.Set(token.ID, token)
	}

	for _, c := range []struct {
		creator, caller string
		want            bool
	}{
		{"job", "job", true},
		{"last job", "job", true},
		{anna, "brief", true},
		{"brief", anna, true},
		{"other job", "job", false},
		{"replaced", "job", false},
		{anna, "job", false},
		{anna, "pipeline", false},
		{"user/bob", anna, false},
	} {
		if got := isOwnControl(s, caller{actor: c.caller}, &policy.Control{Actor: c.creator}); got != c.want {
			t.Errorf("the control of %q is that of %q: %v, want %v", c.creator, c.caller, got, c.want)
		}
	}

	if isOwnControl(s, caller{actor: anna}, &policy.Control{Actor: anna, Drill: "d1"}) {
		t.Error("a drill's control is that of whoever started the drill, want nobody's")
	}
}
