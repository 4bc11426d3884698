package cmdutil

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestNoRouteIsNotMendedByAllow(t *testing.T) {
	for detail, want := range map[string]bool{"this node has no IPv6 route": false, "add it to probing.allow": true} {
		advice := trialAdvice([]api.TrialCheck{{Result: policy.TrialUnknown, Blocking: true, Detail: detail}}, "it")
		if strings.Contains(advice, "--allow") != want {
			t.Errorf("%s: got %q", detail, advice)
		}
	}
}
