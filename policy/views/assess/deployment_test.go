package assess

import (
	"encoding/json"
	"errors"
	"net/netip"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

const www = "www.example.com"

// A deployment has the service www, which fails over from the pool us to eu, and the unused pool sorry. Each pool has the
// endpoint a, which the monitor m finds up.
type deployment struct {
	*testing.T
	state  *policy.State
	snap   *snapshot.Snapshot // nil after an edit that has no revision, so that everything is compiled again
	logs   Logs
	frozen map[string]bool // as in snapshot.Local
	tracer Tracer
	now    int64
	drains map[string]string // IDs by pool
}

func newDeployment(t *testing.T) *deployment {
	s := policy.NewState()
	s.Feature, s.Cluster.ID = feature.Latest, "c"
	s.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "m", TCP: &monitor.TCPCheck{Port: 80}}})
	for i, name := range []string{"us", "eu", "sorry"} {
		e := policy.Endpoint{Name: "a", Address: netip.AddrFrom4([4]byte{192, 0, 2, byte(i + 1)})}
		s.Pools.Set(name, policy.Object[policy.Pool]{Spec: policy.Pool{Name: name, Monitor: "m", Endpoints: []policy.Endpoint{e}}})
		s.Verdicts.Set(name+"/a@m", policy.Verdict{Check: name + "/a@m", Status: policy.Up, Ramp: 100})
	}

	svc := policy.Service{Name: dnszone.MustName(www)}
	svc.Steer.Failover = []policy.Branch{{Pool: "us"}, {Pool: "eu"}}
	s.Services.Set(svc.ID(), policy.Object[policy.Service]{Spec: svc})

	d := &deployment{T: t, state: s, drains: map[string]string{}}
	d.setZone("")
	return d
}

// assess returns the assessment of the present state.
func (d *deployment) assess() *Assessment {
	var err error
	d.snap, err = snapshot.Compile(d.snap, d.state, snapshot.Local{Frozen: d.frozen})
	if err != nil {
		d.Fatal(err)
	}

	d.state = d.state.Clone() // later edits must not reach the snapshot
	return WithLogs(d.snap, d.now, d.logs)
}

// setZone stores the zone example.com with some further records.
func (d *deployment) setZone(records string) {
	text := "$TTL 300\n@ SOA ns1 hostmaster 1 1h 15m 2w 60\n@ NS ns1\nns1 A 192.0.2.53\n" + records + "\n"
	z, _, err := zonefile.Parse(strings.NewReader(text), dnszone.MustName("example.com"), "", zonefile.Limits{})
	if err != nil {
		d.Fatal(err)
	}

	d.state.Zones.Set(z.Name.Key(), z)
	d.snap = nil
}

// edited returns an object with some of its fields replaced. Those are in YAML, such as "ttl: 5, answers: 2".
func edited[T any](t *testing.T, object T, fields string) (result T) {
	t.Helper()
	var all map[string]any
	before, _ := json.Marshal(object)
	if err := errors.Join(json.Unmarshal(before, &all), yaml.Unmarshal([]byte("{"+fields+"}"), &all)); err != nil {
		t.Fatal(err)
	}

	after, _ := json.Marshal(all)
	if err := document.DecodeInto(after, "", &result); err != nil {
		t.Fatal(err)
	}
	return result
}

// editPool replaces some fields of a pool, as edited does.
func (d *deployment) editPool(name, fields string) {
	d.state.Pools.Set(name, policy.Object[policy.Pool]{Spec: edited(d.T, d.state.Pools.Ref(name).Spec, fields)})
	d.snap = nil
}

// editService replaces some fields of the service, as edited does.
func (d *deployment) editService(fields string) {
	d.state.Services.Set(www, policy.Object[policy.Service]{Spec: edited(d.T, d.state.Services.Ref(www).Spec, fields)})
	d.snap = nil
}

// setVerdicts gives a status to checks such as "us/a@m".
func (d *deployment) setVerdicts(status policy.Status, checks ...string) {
	for _, check := range checks {
		d.state.Verdicts.Set(check, policy.Verdict{Check: check, Status: status, Ramp: 100})
	}
}

func (d *deployment) apply(b change.Body) string {
	next, out, err := change.Apply(d.state, d.state.Index+1, change.Change{Clock: d.now, Reason: "deploy", Body: b})
	if err != nil || out.Refused != nil {
		d.Fatalf("applying %T: error %v, refusal %v; want neither", b, err, out.Refused)
	}
	d.state = next
	return out.Made
}

// do takes steps such as "drain us" and "down eu", each a second after the last.
func (d *deployment) do(steps ...string) {
	for _, step := range steps {
		d.take(step)
	}
}

func (d *deployment) take(step string) {
	d.now += int64(time.Second)
	switch verb, pool, _ := strings.Cut(step, " "); verb {
	case "drain":
		d.drains[pool] = d.apply(change.PutControl{Target: "pool/" + pool, Action: policy.Drain, ExpiresIn: units.Duration(time.Hour), Force: d.state.Feature >= feature.ForcedDrains})
	case "lift":
		d.apply(change.DeleteControl{ID: d.drains[pool]})
	case "ramp":
		d.apply(change.DeleteControl{ID: d.drains[pool], Over: units.Duration(time.Hour)})
	case "expire":
		d.now += int64(time.Hour)
		d.apply(change.ExpireControls{})
	case "leaderless":
		d.now += int64(9 * time.Second)
	case "wait":
		d.now += int64(8 * time.Second)
		old := d.state
		d.apply(change.ExpireControls{})
		if !change.ControlsDue(old, d.now) || !Differs(old, d.state) || change.ControlsDue(d.state, d.now) {
			d.Error("the end of the grace period is not noticed exactly once")
		}
	default:
		v := policy.Verdict{Check: pool + "/a@m", Since: d.now, Ramp: 100}
		if err := v.Status.UnmarshalText([]byte(verb)); err != nil {
			d.Fatal(err)
		}
		d.apply(change.RecordVerdicts{Edges: []policy.VerdictChange{{Verdict: v}}})
	}
}
