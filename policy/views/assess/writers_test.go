package assess

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// newDatabase returns a deployment whose servers all take writes. In the pool us, b is the primary, and a its rival.
func newDatabase(t *testing.T, monitorRole, steering string) *deployment {
	d := newDeployment(t)
	d.state.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "m", Redis: &monitor.RedisCheck{Role: monitorRole}}})
	d.editPool("us", "endpoints: [{name: a, address: 192.0.2.1}, {name: b, address: 192.0.2.9}]")
	d.editService("steer: " + steering)

	for _, check := range []string{"us/a@m", "us/b@m", "eu/a@m"} {
		d.state.Verdicts.Set(check, policy.Verdict{Check: check, Status: policy.Up, Ramp: 100, Standing: &policy.ReplicationStatus{Role: monitor.RolePrimary}})
	}
	d.state.Primaries.Set("us", policy.Primary{Endpoint: "b", Rivals: []string{"a"}, Alarmed: true})
	return d
}

func TestWritersFollowTheAnswers(t *testing.T) {
	for _, c := range []struct {
		role, steering, drained string
		want                    string
		remedy, moved           bool
	}{
		{role: "observe", steering: "{pool: us, role: primary}", want: "writers are sent to b"},
		{role: "observe", steering: "{pool: us, role: primary}", drained: "endpoint/us/b", want: "writers are sent to b"},
		{role: "observe", steering: "{failover: [{pool: us, role: replica}, {pool: us, role: primary}]}", want: "no service asks for its primary"},
		{role: "primary", steering: "{pool: us}", want: "writers are split between a and b", remedy: true},
		{role: "primary", steering: "{pool: us}", drained: "endpoint/us/b", want: "writers are sent to a"},
		{role: "primary", steering: "{failover: [{pool: us}, {pool: eu}]}", drained: "pool/us", want: "writers are sent to eu/a", moved: true},
		{role: "primary", steering: "{failover: [{pool: us}, {pool: sorry}]}", drained: "pool/us", want: "writers are sent to sorry/a"},
	} {
		d := newDatabase(t, c.role, c.steering)
		if c.drained != "" {
			d.state.Controls.Set("c1", policy.Control{ID: "c1", Target: c.drained, Action: policy.Drain})
		}

		w := d.assess().Writers("us")
		remedy := strings.Contains(w.Advice(), "role: observe")
		moved := w.Moved(policy.Handover{From: "b", Phase: policy.HandoverWaiting})
		if w.String() != c.want || remedy != c.remedy || moved != c.moved {
			t.Errorf("got %q, remedy %v, moved %v; want %+v", w, remedy, moved, c)
		}
	}
}

func TestAssumedRoleAdvisesOnlyTheGrant(t *testing.T) {
	d := newDatabase(t, "primary", "{pool: us}")
	d.state.Primaries.Set("us", policy.Primary{Endpoint: "b", Rivals: []string{"a"}, Alarmed: true, Assumed: true})

	got := d.assess().Writers("us").Advice()
	if !strings.Contains(got, "REPLICA MONITOR") || strings.Contains(got, "stop") || strings.Contains(got, "observe") {
		t.Errorf("got the advice %q, want only the grant", got)
	}
}
