package client

import (
	"context"
	"log/slog"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestUndrainNamesAnotherDrainOfTheTarget(t *testing.T) {
	addr := apiServer(t, loadedNode(t)).URL
	runLine(t, addr, "drain region/us-east --reason first", "")
	runLine(t, addr, "drain region/us-east --reason second", "")

	controls := controlsOf(t, addr)
	out, code := runLine(t, addr, "undrain "+controls[0].Id, "")
	if code != 0 || !strings.Contains(out, controls[1].Id+" is another drain of region/us-east") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

// cutOffNode has no leader.
type cutOffNode struct{ *webtest.Node }

func (n cutOffNode) Cluster(ctx context.Context) policy.ClusterStatus {
	c := n.Node.Cluster(ctx)
	c.Leader = ""
	return c
}

func TestUndrainWithoutLeaderDoubtsItsList(t *testing.T) {
	addr := serveFunc(t, web.New(web.Config{Node: cutOffNode{loadedNode(t)}, Log: slog.New(slog.DiscardHandler)}).ServeHTTP)
	if out, code := runLine(t, addr, "undrain region/us-east", ""); code != 1 || !strings.Contains(out, "may have missed changes") {
		t.Errorf("exit code %d: %s", code, out)
	}
}
