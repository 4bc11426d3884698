package assess

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/units"
)

// A deployment has a service that fails over from the pool us to eu, and perhaps to the last resort sorry.
type deployment struct {
	*testing.T
	state  *policy.State
	snap   *snapshot.Snapshot
	tracer Tracer
	now    int64
	drains map[string]string // IDs by pool
}

func newDeployment(t *testing.T, lastResort bool) *deployment {
	s := policy.NewState()
	s.Feature, s.Cluster.ID = feature.Latest, "c"
	s.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "m", TCP: &monitor.TCPCheck{Port: 80}}})
	for i, name := range []string{"us", "eu", "sorry"} {
		e := policy.Endpoint{Name: "a", Address: netip.AddrFrom4([4]byte{192, 0, 2, byte(i + 1)})}
		s.Pools.Set(name, policy.Object[policy.Pool]{Spec: policy.Pool{Name: name, Monitor: "m", Endpoints: []policy.Endpoint{e}}})
		s.Verdicts.Set(name+"/a@m", policy.Verdict{Check: name + "/a@m", Status: policy.Up, Ramp: 100})
	}

	svc := policy.Service{Name: dnszone.MustName("www.example.com")}
	svc.Steer.Failover = []policy.Branch{{Steering: policy.Steering{Pool: "us"}}, {Steering: policy.Steering{Pool: "eu"}}}
	if lastResort {
		svc.LastResort = &policy.LastResort{Steering: policy.Steering{Pool: "sorry"}}
	}
	s.Services.Set(svc.ID(), policy.Object[policy.Service]{Spec: svc})
	return &deployment{T: t, state: s, drains: map[string]string{}}
}

func (d *deployment) apply(b change.Body) string {
	next, out, err := change.Apply(d.state, d.state.Index+1, change.Change{Clock: d.now, Reason: "deploy", Body: b})
	if err != nil || out.Refused != nil {
		d.Fatal(err, out.Refused)
	}
	d.state = next
	return out.Made
}

// do takes a step, such as "drain us", a second after the last.
func (d *deployment) do(step string) {
	d.now += int64(time.Second)
	switch verb, pool, _ := strings.Cut(step, " "); verb {
	case "drain":
		d.drains[pool] = d.apply(change.PutControl{Target: "pool/" + pool, Action: policy.Drain, ExpiresIn: units.Duration(time.Hour)})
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

// unplanned names the pools that are down, and the service if it has an outage, where nobody planned that.
func (d *deployment) unplanned() string {
	var err error
	if d.snap, err = snapshot.Compile(d.snap, d.state, snapshot.Local{}); err != nil {
		d.Fatal(err)
	}

	var list []string
	a := Of(d.snap, d.now)
	a.EachPlace(func(p Place) {
		if name, ok := strings.CutPrefix(p.Target, "pool/"); ok && p.Down && !p.Planned {
			list = append(list, name)
		}
	})
	if slices.ContainsFunc(a.Outages(), func(o *Outage) bool { return !o.Planned }) {
		list = append(list, "www")
	}

	if _, impacts := d.tracer.Impacts(a); (len(impacts) == 0) != (len(list) == 0) {
		d.Errorf("%d impacts, but unplanned failures of %v", len(impacts), list)
	}
	return strings.Join(list, " ")
}

// Each script begins with us drained and down. A step is followed by what is then unplanned, if anything.
func TestPlannedFailures(t *testing.T) {
	for name, script := range map[string]string{
		"it recovers":                 "lift us, up us, wait",
		"it stays dead":               "lift us, wait: us",
		"there is no leader":          "lift us, leaderless: us",
		"the drain expires":           "expire, wait: us",
		"clients return gradually":    "ramp us, wait: us",
		"it fails anew":               "lift us, up us, down us: us",
		"another fails":               "lift us, down eu: eu www",
		"the next is drained early":   "lift us, drain eu, wait: us www",
		"nothing works":               "lift us, drain eu, down eu: www, lift eu: www",
		"last resort":                 "drain eu, down eu, lift us, lift eu, up us, up eu",
		"last resort for too long":    "drain eu, down eu, lift us, wait: us www",
		"last resort after a failure": "down eu: eu www",
		"last resort fails":           "drain eu, down eu, down sorry: sorry www, lift us: sorry www",
	} {
		t.Run(name, func(t *testing.T) {
			d := newDeployment(t, strings.HasPrefix(name, "last resort"))
			for line := range strings.SplitSeq("drain us, down us, "+script, ", ") {
				step, want, _ := strings.Cut(line, ": ")
				d.do(step)
				if got := d.unplanned(); got != want {
					t.Errorf("after %s: got %q, want %q", step, got, want)
				}
			}
		})
	}
}

func TestOlderLevelsRecordNoUndrain(t *testing.T) {
	d := newDeployment(t, false)
	d.state.Feature = feature.Undrains - 1
	for _, step := range []string{"drain us", "down us", "lift us"} {
		d.do(step)
	}
	if d.state.Undrains.Len() > 0 {
		t.Error("the state differs from that of an earlier release")
	}
}
