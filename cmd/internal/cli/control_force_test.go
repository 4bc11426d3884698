package cli

import (
	"bytes"
	"io"
	"net/http"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

func TestScriptNeedsForceBesideDeadStandby(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	n.SetVerdict("web-eu/a@web", policy.Down)

	for _, line := range []string{"drain us-east", "drain us-east --yes", "drain us-east --dry-run", "drain us-east -o json", "share us-east 0"} {
		n.run(line+" --reason x", "", 1, "from working servers to none that work", "--force")
	}
	n.run("force down us-east --reason x", "", 1, "no working server", "--yes")
	if got := n.State().Controls.Len(); got != 0 {
		t.Fatalf("%d controls after the refusals, want 0", got)
	}

	n.run("drain us-east --reason x --force --no-wait", "", 0, "warning: service www.example.com has no working server")
	n.run("audit", "", 0, "forced (--force)")
}

func TestForceWorksWithNodeThatLacksIt(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	node := apiServer(t, n.Node).Config.Handler
	n.addr = serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(bytes.ReplaceAll(body, []byte(`"force"`), []byte(`"later"`))))
		node.ServeHTTP(w, r)
	})

	n.drain("us-east --force")
}

func TestScriptEndsNoDrainIfOneIsSomebodyElses(t *testing.T) {
	t.Parallel()
	n := newTeamNode(t)
	n.drain("region/us-east")
	if _, err := n.Apply(change.Change{Actor: "user/anna", Reason: "repair", Body: change.PutControl{Target: "region/us-east", Action: policy.Drain}}); err != nil {
		t.Fatal(err)
	}

	for _, line := range []string{"undrain us-east", "undrain us-east -o json", "lift us-east"} {
		n.run(line, "", 1, "somebody else's drain", "user/anna", "nothing was changed", "--yes")
	}
	if got := n.State().Controls.Len(); got != 2 {
		t.Errorf("%d drains are left, want 2", got)
	}
}
