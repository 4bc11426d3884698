package assess

import (
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy/model/feed"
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

func TestFailingJobMattersWhileClientsRemain(t *testing.T) {
	d := newDeployment(t)
	d.addReporter(Reporter{Sidecar: true, Current: true, Jobs: []Job{{Name: feed.JobClose, Problem: "a command failed"}}})
	d.logs.Traffic = []Traffic{{Endpoints: []string{"endpoint/us/a"}, Rate: 5}}
	d.do("drain us")

	if !slices.ContainsFunc(d.assess().Findings(), func(f Finding) bool { return f.Code == SidecarFailing }) {
		t.Error("a drained server cannot close its clients' connections, and that is no finding")
	}
}
