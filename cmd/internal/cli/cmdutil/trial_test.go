package cmdutil

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestTrialWarnsWithoutSpareVote(t *testing.T) {
	var out strings.Builder
	PrintTrial(&out, &api.Trial{Checks: []api.TrialCheck{{Check: "web/a@m", Destination: "192.0.2.1:80", NoSpareVote: true}, {Check: "web/b@m"}}})

	if want := "warning: 192.0.2.1:80 in pool web passed with no vote to spare"; !strings.Contains(out.String(), want) {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}
