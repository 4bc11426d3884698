package cli

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestRevokeRefusesAmbiguousName(t *testing.T) {
	t.Parallel()
	node := webtest.New()
	s := node.State().Clone()
	s.Tokens.Set("restored", policy.Token{ID: "restored", Name: "bootstrap", Role: policy.RoleAdmin})
	node.SetState(s)

	out, code := runLine(t, apiServer(t, node).URL, "token revoke bootstrap --yes", "")
	if code != cmdutil.ExitError || !strings.Contains(out, "restored or testtoke") || !strings.Contains(out, "You are using testtoke") {
		t.Errorf("got exit code %d: %s", code, out)
	}
}

func TestRevokeByName(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	expectLine(t, addr, "token create join --role node", "", 0, "Created")
	expectLine(t, addr, "token revoke join -y", "", 0, "Revoked")
}
