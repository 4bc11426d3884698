package house

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// wallReading matches a reading of the wall clock in the form that the state uses for the cluster's clock.
var wallReading = regexp.MustCompile(`\bNow\(\)\.UnixNano\(\)`)

// ownClocks are the files that compare such readings with nothing in the state, or start the cluster's clock from one.
var ownClocks = []string{
	"timing/next_tick.go", "breakglass/local_controls.go", "incidents/recorder.go", "membership/bootstrap.go",
	"membership/recovery.go", "notify/send.go", "web/handler_oidc.go", "webtest/fake_node.go",
}

// The cluster's clock can be hours from the wall clock, so a deadline in the state must be judged by the former.
func TestHouseUsesTheClusterClock(t *testing.T) {
	for _, p := range listPackages(t) {
		if strings.HasPrefix(p.path(), testTree) {
			continue
		}

		for file := range grepSource(t, p.Dir, wallReading) {
			if !slices.Contains(ownClocks, filepath.Base(p.Dir)+"/"+filepath.Base(file)) {
				t.Errorf("%s reads the wall clock like a time in the state: use timing.ClusterClock, or stateClock in web", file)
			}
		}
	}
}
