package web

import (
	"crypto/sha256"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestStatusNotesExpiringToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const day = int64(24 * time.Hour)
		node := webtest.New()
		state := node.State().Clone()
		for name, days := range map[string][2]int64{"deploy": {-85, 5}, "unused": {-85, 5}, "brief": {-4, 1}, "young": {-5, 85}} {
			hash := sha256.Sum256([]byte(name))
			state.Tokens.Set(name, policy.Token{
				ID: name, Name: name, Hash: hash[:], Role: policy.RoleViewer, CreatedAt: state.Clock + days[0]*day, ExpiresAt: state.Clock + days[1]*day,
			})
		}
		node.SetState(state)

		// The two servers share only the state, as two nodes do.
		used, asked := newTestServer(), newTestServer()
		for _, s := range []*server{used, asked} {
			s.cfg.Node, s.cfg.Registry = node, nil
			s.cfg.Now = func() time.Time { return time.Unix(0, state.Clock) }
		}

		for _, token := range []string{"deploy", "deploy", "brief", "young"} {
			callAs(used, token, "GET", "/zones", "")
			synctest.Wait()
		}
		if writes := node.State().Index - state.Index; writes != 2 {
			t.Errorf("got %d writes, want one for each long-lived token", writes)
		}

		for token, want := range map[string]string{webtest.Token: "Token deploy is in use", "deploy": "Token deploy is in use", "young": "1 token is in use"} {
			if got := callAs(asked, token, "GET", "/status", "").Body.String(); !strings.Contains(got, want) {
				t.Errorf("as %s: want %q in %s", token, want, got)
			}
		}
	})
}
