package assess

import (
	"slices"
	"testing"
)

// addReporter adds a sidecar or log for the server of the pool us.
func (d *deployment) addReporter(r Reporter) {
	r.Target, r.Endpoints = "endpoint/us/a", []string{"endpoint/us/a"}
	d.logs.Reporters = append(d.logs.Reporters, r)
}

func TestSilenceMattersOnlyOnServersThatWorkForClients(t *testing.T) {
	for _, steps := range [][]string{{"down us"}, {"drain us"}, {"down us", "down eu"}} {
		d := newDeployment(t)
		d.addReporter(Reporter{Silent: true})
		d.do(steps...)

		if slices.ContainsFunc(d.assess().Findings(), func(f Finding) bool { return f.Code == LogSilent }) {
			t.Errorf("after %q, the silent log is a finding", steps)
		}
	}
}
