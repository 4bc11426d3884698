package cli

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestHealthFilterWithoutMatches(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	expectLine(t, addr, "get health --state degraded", "", 0, "There are no matching servers.")
}

func TestHealthFilterMentionsDrainedServersThatAreDown(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	node.SetVerdict("web-eu/a@web", policy.Up)
	node.SetVerdict("web-us-east/a@web", policy.Down)
	node.SetVerdict("web-us-east/b@web", policy.Up)
	wantOutput(t, addr, "drain us-east --reason r --no-wait", 0)

	const note = "Not listed: 1 drained server that is down too. To list it, use --state down,drained\n"
	for flags, want := range map[string]string{
		"--state down": note, "--state down -o json": note, "us-east --state down": note,
		"--state down --pool web-eu": "", "--state down,drained": "", "--state up": "",
	} {
		var out, errs bytes.Buffer
		args := append(strings.Fields("get health "+flags), "--addr", addr, "--token", webtest.Token)
		if code := execute(t.Context(), args, nil, &out, &errs); code != 0 || errs.String() != want || strings.Contains(out.String(), "Not listed") {
			t.Errorf("%s exits with %d and prints %q, and %q as errors; want 0, and %q only as errors", flags, code, &out, &errs, want)
		}
	}
}

func TestSinceIsWhenTheShownStateBegan(t *testing.T) {
	early, late := webtest.Start, webtest.Start.Add(time.Hour)
	for name, c := range map[string]struct {
		health api.EndpointHealth
		want   string
	}{
		"down":                  {api.EndpointHealth{Measured: "down", Effective: "down", Since: early}, sinceText(early)},
		"in a simulated outage": {api.EndpointHealth{Measured: "up", Effective: "down", Since: early}, "-"},
		"back without a leader": {api.EndpointHealth{Measured: "down", Effective: "up", Since: early}, "-"},
		"drained after failing": {api.EndpointHealth{Measured: "down", Effective: "drained", Since: early, DrainedSince: late}, sinceText(late)},
		"failed while drained":  {api.EndpointHealth{Measured: "down", Effective: "drained", Since: late, DrainedSince: early}, sinceText(late)},
		"healed while drained":  {api.EndpointHealth{Measured: "up", Effective: "drained", Since: late, DrainedSince: early}, sinceText(early)},
	} {
		if got := sinceText(stateSince(c.health)); got != c.want {
			t.Errorf("%s: since %s, want %s", name, got, c.want)
		}
	}
}

func TestVotesAreDated(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	node.SetVerdict("web-eu/a@web", policy.Up)

	at := sinceText(webtest.Start)
	wantOutput(t, addr, "describe web-eu", 0, "Votes at the last decision", at+"  ns1 up")
	wantOutput(t, addr, "describe web-eu/a", 0, "VOTED is from the last decision", "up since "+at)
}
