package assess

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// An example turns a healthy deployment into one that has a finding about a target.
type example struct {
	code   Code
	target string
	cause  func(*deployment)
}

// examples has at least one entry for each kind.
var examples = []example{
	{ZoneExpired, "service/" + www, func(d *deployment) {
		d.state.Fetched.Set(dnszone.MustName("example.com").Key(), policy.SecondaryZoneState{Expired: true})
	}},
	{NameHidden, "service/" + www, func(d *deployment) { d.setZone("www NS ns.example.net.") }},
	{NoPrimary, "service/" + www, func(d *deployment) { d.losePrimary(time.Minute) }},
	{NoAnswer, "service/" + www, func(d *deployment) {
		d.editService("lastResort: nodata")
		d.do("down us", "down eu")
	}},
	{NothingWorks, "service/" + www, func(d *deployment) { d.do("down us", "down eu") }},
	{InPanic, "service/" + www, func(d *deployment) {
		d.editPool("us", "panicThreshold: 60%, "+threeEndpoints)
		d.setVerdicts(policy.Down, "us/b@m", "us/c@m")
	}},
	{OnLastResort, "service/" + www, func(d *deployment) {
		d.editService("lastResort: {pool: sorry}")
		d.do("down us", "down eu")
	}},
	{OnDrained, "service/" + www, func(d *deployment) {
		d.do("drain us")
		d.editService("steer: {pool: us}")
	}},
	{GaveWay, "service/" + www, func(d *deployment) {
		d.state.Controls.Set("c1", policy.Control{ID: "c1", Target: "pool/us", Action: policy.Drain, GiveWay: true})
		d.do("down eu")
	}},
	{Down, "pool/us", func(d *deployment) {
		d.editPool("us", "panicThreshold: 60%, "+threeEndpoints)
		d.setVerdicts(policy.Down, "us/b@m", "us/c@m")
	}},
	{Unreliable, "pool/us", func(d *deployment) {
		failures := &policy.FailureVerdict{State: policy.StateUnreliable, Pool: true, Rate: 50}
		d.state.Verdicts.Set("us/a@m", policy.Verdict{Check: "us/a@m", Status: policy.Up, Ramp: 100, Failures: failures})
	}},
	{FailingRequests, "endpoint/us/a", func(d *deployment) { d.failRequests("us") }},
	{SidecarSilent, "endpoint/us/a", func(d *deployment) { d.addReporter(Reporter{Sidecar: true, Silent: true}) }},
	{SidecarFailing, "endpoint/us/a", func(d *deployment) {
		d.addReporter(Reporter{Sidecar: true, Current: true, Jobs: []Job{{Name: feed.JobLogs, Problem: "no file"}}})
	}},
	{LogSilent, "endpoint/us/a", func(d *deployment) { d.addReporter(Reporter{Silent: true}) }},
	{Overloaded, "pool/us", func(d *deployment) { d.overload("us") }},
	{Overloaded, "region/east", func(d *deployment) {
		d.state.Regions.Set("east", policy.Object[policy.Region]{Spec: policy.Region{Name: "east", Capacity: &policy.Capacity{Limit: 100}}})
		d.editPool("us", "region: east")
		d.reportLoad("us", 160)
	}},
	{Cascading, "service/" + www, func(d *deployment) {
		d.editService("steer: {weighted: [{pool: us}, {pool: eu}]}")
		for _, check := range []string{"us/a@m", "eu/a@m"} {
			d.state.Verdicts.Set(check, policy.Verdict{Check: check, Status: policy.Up, Ramp: 100, PenaltyAt: 1, Relapse: &policy.Relapse{Spread: 1}})
		}
	}},
	{Depleted, "pool/us", func(d *deployment) {
		d.editPool("us", threeEndpoints)
		d.setVerdicts(policy.Down, "us/b@m", "us/c@m")
	}},
	{Unknown, "pool/us", func(d *deployment) { d.setVerdicts(policy.Unknown, "us/a@m", "eu/a@m") }},
	{Unmonitored, "pool/us", func(d *deployment) { d.editPool("us", "monitor: ''") }},
	{ControlRefused, "control/c1", func(d *deployment) {
		d.state.Controls.Set("c1", policy.Control{ID: "c1", Target: "pool/us", Action: policy.Drain, Phase: policy.Refused})
	}},
	{NoDestination, "control/c1", func(d *deployment) {
		d.state.Controls.Set("c1", policy.Control{ID: "c1", Target: "pool/eu", Action: policy.Drain, AwaitsDestination: true})
	}},
	{FailoverPaused, "drill/d1", func(d *deployment) {
		plan := policy.DrillPlan{Evacuate: []string{"pool/us"}}
		d.state.Drills.Set("d1", policy.Drill{ID: "d1", Plan: plan, Real: true, Phase: policy.DrillPaused, Steps: []policy.DrillStepRun{{Paused: true}}})
	}},
	{RoleAssumed, "pool/us", func(d *deployment) { d.state.Primaries.Set("us", policy.Primary{Endpoint: "a", Assumed: true}) }},
	{NoStandby, "pool/us", func(d *deployment) { d.setReplicas(lagging(time.Minute)) }},
	{AddressDown, "endpoint/eu/a", func(d *deployment) { d.setVerdicts(policy.Down, d.addAddress()) }},
	{AddressUnverified, "endpoint/eu/a", func(d *deployment) { d.frozen = map[string]bool{d.addAddress(): true} }},
	{PrivateAddress, "endpoint/eu/a", func(d *deployment) {
		d.setZone("vm A 10.1.0.9")
		d.editPool("eu", "endpoints: [{name: a, hostname: vm.example.com, resolve: flatten}]")
	}},
	{Bypassed, "host/www.example.org", func(d *deployment) {
		d.state.EntryPoints.Set("host/www.example.org", policy.EntryPoint{Service: www, Elsewhere: "it does not exist"})
	}},
	{Bypassed, "zone/example.com", func(d *deployment) {
		d.state.EntryPoints.Set("zone/example.com", policy.EntryPoint{Elsewhere: "its parent zone does not delegate it"})
	}},
	{Unsteered, "service/" + www, func(d *deployment) {
		z := d.state.ZoneFor(dnszone.MustName(www)).Copy() // no edit can add the record
		if err := z.Set(dnszone.MustName(www), dnszone.RRset{Type: dnszone.TypeAAAA, TTL: 60, Data: [][]byte{make([]byte, 16)}}); err != nil {
			d.Fatal(err)
		}
		d.state.Zones.Set(z.Name.Key(), z)
	}},
	{NameserverMoved, "", func(d *deployment) {
		d.state.Members.Set("1", policy.Member{Node: "ns1", DNSAddress: "192.0.2.54:53"})
		d.state.FormerAddresses.Set("192.0.2.53", policy.FormerAddress{Node: "ns1", Kind: policy.FormerAdvertised})
	}},
	{NameserverLocal, "", func(d *deployment) { d.setZone("@ NS meridian-0.meridian-peers.meridian.svc.cluster.local.") }},
	{NodeUnlisted, "", func(d *deployment) {
		d.state.Members.Set("1", policy.Member{Node: "ns1", DNSAddress: "192.0.2.53:53"})
		d.state.Members.Set("2", policy.Member{Node: "ns2", DNSAddress: "192.0.2.54:53"})
	}},
	{StaticSecondary, "", func(d *deployment) {
		d.state.Feature = feature.LiveTransfers - 1
		transfer := policy.ZoneTransfer{Name: "all", Zones: []dnszone.Name{dnszone.MustName("example.com")}, Secondaries: []string{"192.0.2.99"}}
		d.apply(change.PutObject{Config: policy.Config{ZoneTransfers: []policy.ZoneTransfer{transfer}}})
	}},
}

const threeEndpoints = "endpoints: [{name: a, address: 192.0.2.1}, {name: b, address: 192.0.2.11}, {name: c, address: 192.0.2.21}]"

// losePrimary makes us the service's only database, which has had no primary for a time.
func (d *deployment) losePrimary(age time.Duration) {
	m := edited(d.T, monitor.Monitor{Name: "m"}, "redis: {port: 6379, role: observe}")
	d.state.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: m})
	d.editService("steer: {pool: us, role: primary}")
	d.setVerdicts(policy.Down, "us/a@m")

	d.now = int64(time.Hour)
	d.state.Primaries.Set("us", policy.Primary{Endpoint: "a", Lost: d.now - int64(age)})
}

func (d *deployment) failRequests(pool string) {
	id := policy.EndpointID(pool, "a")
	d.logs = Logs{Failing: []string{id}, Endpoints: map[string]Logged{id: {FailingSince: 1}}}
}

func (d *deployment) reportLoad(pool string, load float64) {
	d.state.Loads.Set("pool/"+pool, feed.Load{Target: "pool/" + pool, Value: load, At: d.state.Clock, MaxAge: feed.MaxLoadAge})
}

func (d *deployment) overload(pool string) {
	d.editPool(pool, "capacity: 100")
	d.reportLoad(pool, 160)
}

// addAddress gives the endpoint of eu a second address that works, and returns the check of its first.
func (d *deployment) addAddress() string {
	d.editPool("eu", "endpoints: [{name: a, addresses: [192.0.2.2, 192.0.2.12]}]")
	d.setVerdicts(policy.Up, policy.AddressCheckID("eu/a@m", netip.MustParseAddr("192.0.2.12")))
	return policy.AddressCheckID("eu/a@m", netip.MustParseAddr("192.0.2.2"))
}

// findings returns all findings with a code.
func (d *deployment) findings(code Code) []Finding {
	list := d.assess().Findings()
	for _, f := range slices.Concat(NameserversOf(d.state).Findings(), StaticSecondaries(d.state)) {
		list = append(list, f.Finding)
	}
	return withCode(code, list)
}

func TestExamples(t *testing.T) {
	for _, e := range examples {
		t.Run(string(e.code), func(t *testing.T) {
			d, k := newDeployment(t), e.code.Kind()
			if found := d.findings(e.code); len(found) > 0 {
				t.Fatalf("the healthy deployment has %+v", found)
			}

			before := d.assess().DetectedKeys()
			e.cause(d)
			if k.findPlaces != nil && slices.Equal(before, d.assess().DetectedKeys()) {
				t.Error("incidents and drills would not notice the change")
			}

			found := d.findings(e.code)
			if len(found) != 1 || found[0].Target != e.target || found[0].Text == "" {
				t.Fatalf("got %+v, want one finding about %q", found, e.target)
			}
			if e.target != "" && !slices.Equal(found[0].Services, []string{www}) {
				t.Errorf("it affects the services %q, want %s", found[0].Services, www)
			}

			if states, _ := new(Tracer).Trace(d.assess()); states[0] != k.State {
				t.Errorf("the service is %s, want %s", states[0], k.State)
			}

			detected := withCode(e.code, d.assess().Detected())
			if hasFinder := k.findPlaces != nil || k.findRisks != nil; hasFinder != (len(detected) == 1) {
				t.Errorf("Detected returned %+v, but having a finder is %v", detected, hasFinder)
			}
		})
	}
}

func TestMissingPrimaryIsAWarningAtFirst(t *testing.T) {
	for age, want := range map[time.Duration]policy.Severity{29 * time.Second: policy.SeverityWarning, 30 * time.Second: policy.SeverityCritical} {
		d := newDeployment(t)
		d.losePrimary(age)
		if found := d.findings(NoPrimary); len(found) != 1 || found[0].Severity != want {
			t.Errorf("after %v: got %+v, want one that is %s", age, found, want)
		}
	}
}

func TestDepletedPoolNamesPanicMode(t *testing.T) {
	d := newDeployment(t)
	d.editPool("us", "panicThreshold: 60%, "+threeEndpoints)
	d.setVerdicts(policy.Down, "us/b@m", "us/c@m")

	if found := d.findings(Depleted); len(found) != 1 || !strings.Contains(found[0].Cause, "panic mode") {
		t.Errorf("got %+v, want one finding that names panic mode", found)
	}
}
