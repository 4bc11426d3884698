package assess

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// replicasNow is the time at which the replicas are assessed.
const replicasNow = int64(time.Hour)

// lagging returns the verdict on a replica that has lagged for a time.
func lagging(d time.Duration) policy.Verdict {
	standing := &policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true}
	return policy.Verdict{Status: policy.Up, Standing: standing, LagKnown: true, LaggingSince: replicasNow - int64(d)}
}

// dead returns the verdict on a replica that kept up until it went down.
func dead(d time.Duration) policy.Verdict {
	return policy.Verdict{Status: policy.Down, Since: replicasNow - int64(d), Standing: &policy.ReplicationStatus{}, LagKnown: true}
}

var (
	keepingUp  = policy.Verdict{Status: policy.Up, Standing: &policy.ReplicationStatus{Role: monitor.RoleReplica}, LagKnown: true}
	unmeasured = policy.Verdict{Status: policy.Up, Standing: &policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true}}
)

// setReplicas makes us a database whose primary is a, with the replicas r0, r1 and so on.
func (d *deployment) setReplicas(replicas ...policy.Verdict) {
	m := edited(d.T, monitor.Monitor{Name: "m"}, "redis: {port: 6379, role: observe, maxLag: 20s}, interval: 2s, timeout: 1s")
	d.state.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: m})
	d.state.Verdicts.Set("us/a@m", policy.Verdict{Check: "us/a@m", Status: policy.Up, Ramp: 100, Standing: &policy.ReplicationStatus{Role: monitor.RolePrimary}})
	d.state.Primaries.Set("us", policy.Primary{Endpoint: "a"})

	endpoints := "{name: a, address: 192.0.2.1}"
	for i, v := range replicas {
		endpoints += fmt.Sprintf(", {name: r%d, address: 192.0.2.1%[1]d}", i)
		v.Check, v.Ramp = fmt.Sprintf("us/r%d@m", i), 100
		d.state.Verdicts.Set(v.Check, v)
	}

	d.editPool("us", "endpoints: ["+endpoints+"]")
	d.editService("steer: {pool: us, role: primary}")
	d.now = replicasNow
}

func TestNoStandby(t *testing.T) {
	broken := lagging(10 * time.Minute)
	for name, c := range map[string]struct {
		replicas []policy.Verdict
		drained  string
		primary  policy.Primary
		want     bool
	}{
		"no replica":                     {},
		"under a minute":                 {replicas: []policy.Verdict{lagging(59 * time.Second)}},
		"both lag":                       {replicas: []policy.Verdict{broken, lagging(time.Minute)}, want: true},
		"the second has just begun":      {replicas: []policy.Verdict{broken, lagging(time.Second)}},
		"one keeps up":                   {replicas: []policy.Verdict{broken, keepingUp}},
		"the one that keeps up, drained": {replicas: []policy.Verdict{broken, keepingUp}, drained: "r1", want: true},
		"drained":                        {replicas: []policy.Verdict{broken}, drained: "r0"},
		"lag never known":                {replicas: []policy.Verdict{unmeasured}},
		"dead":                           {replicas: []policy.Verdict{dead(time.Minute)}},
		"the other is dead":              {replicas: []policy.Verdict{broken, dead(time.Minute)}, want: true},
		"the other has just died":        {replicas: []policy.Verdict{broken, dead(time.Second)}},
		"several primaries":              {replicas: []policy.Verdict{broken}, primary: policy.Primary{MultiPrimary: true}},
		"a rival":                        {replicas: []policy.Verdict{broken}, primary: policy.Primary{Rivals: []string{"x"}}},
		"no primary":                     {replicas: []policy.Verdict{broken}, primary: policy.Primary{Lost: 1}},
		"just promoted":                  {replicas: []policy.Verdict{broken}, primary: policy.Primary{Since: replicasNow - 1}},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDeployment(t)
			d.setReplicas(c.replicas...)
			c.primary.Endpoint = "a"
			d.state.Primaries.Set("us", c.primary)
			if c.drained != "" {
				d.state.Controls.Set("c1", policy.Control{ID: "c1", Target: "endpoint/us/" + c.drained, Action: policy.Drain})
			}

			if found := d.findings(NoStandby); (len(found) == 1) != c.want {
				t.Errorf("got %+v, want a finding: %v", found, c.want)
			}
		})
	}
}

func TestStandbyIsStillLackingOnceThePrimaryFails(t *testing.T) {
	d := newDeployment(t)
	d.setReplicas(lagging(10 * time.Minute))
	d.state.Primaries.Set("us", policy.Primary{Endpoint: "a", Lost: replicasNow})

	if !d.assess().LacksStandby("us") {
		t.Error("LacksStandby = false, so the warning would be resolved")
	}
}

func TestEarlierLag(t *testing.T) {
	for name, c := range map[string]struct {
		replica  policy.Verdict
		stateAge time.Duration
		noLimit  bool
		want     string
	}{
		"broken long before":     {replica: lagging(time.Minute), want: "replica us/r0 lagged before"},
		"stopped by the failure": {replica: lagging(2 * time.Second), want: "replica us/r0 reported no lag"},
		"not lagging yet":        {replica: keepingUp, stateAge: 30 * time.Second, want: "replica us/r0 reported no lag"},
		"without maxLag":         {replica: keepingUp, noLimit: true, want: "it is not known how far"},
		"never measured":         {replica: unmeasured, want: "it is not known"},
		"long without a leader":  {replica: keepingUp, stateAge: 10 * time.Minute, want: "it is not known"},
	} {
		d := newDeployment(t)
		d.setReplicas(c.replica)
		d.state.Clock = replicasNow - int64(c.stateAge)
		if c.noLimit {
			d.state.Monitors.Ref("m").Spec.Redis.MaxLag = 0
		}

		if got := d.state.DescribeEarlierLag("us", policy.Primary{Endpoint: "a", Lost: replicasNow}); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
