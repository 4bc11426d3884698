package requests

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// In these tests, a4, b4 and c4 are IPv4 addresses of the first choice, a6 and b6 its IPv6 addresses, and s4 and s6 those
// of the standby.
var expand = strings.NewReplacer(
	"a4", "198.18.0.1", "b4", "198.18.0.2", "c4", "198.18.0.3", "a6", "2001:db8::1", "b6", "2001:db8::2", "s4", "198.18.1.1", "s6", "2001:db8:1::1",
).Replace

const failoverOfAddresses = `
regions: [{name: main, downWhen: {region: 100%%}}, {name: spare}]
monitors: [{name: web, tcp: {port: 80}, interval: 1s %s}, {name: other, tcp: {port: 81}, interval: 1s}]
pools:
  - {name: main, region: main, monitor: web, endpoints: [{name: a, %s}]}
  - {name: spare, region: spare, monitor: web, endpoints: [{name: a, addresses: [s4, "s6"]}]}
services: [{name: www.example.com, steer: {failover: [{pool: main}, {pool: spare}]}}]`

func TestAddressRules(t *testing.T) {
	const flattened = "hostname: lb.example.net, resolve: flatten"

	// A step lasts until the verdicts have settled.
	type step struct{ resolves, failing, want string }
	for name, c := range map[string]struct {
		endpoint, monitor string
		steps             []step
	}{
		"dead addresses leave, and the endpoint with the last": {endpoint: `addresses: [a4, b4, "a6"]`, steps: []step{
			{want: "a4 b4 a6"}, {failing: "a4", want: "b4 a6"}, {failing: "a4 b4", want: "s4 s6"}, {failing: "b4", want: "a4 a6"},
		}},
		"dead IPv6 changes only AAAA, which is never empty": {endpoint: `addresses: ["a6", "b6", a4]`, steps: []step{
			{want: "a4 a6 b6"}, {failing: "a6", want: "a4 b6"}, {failing: "a6 b6", want: "a4 s6"},
			{failing: "a6 b6 s6", want: "a4 a6 b6"}, {failing: "a4", want: "s4 s6"},
		}},
		"a hidden address stays out until it passes": {endpoint: "addresses: [a4, b4, c4, 'a6']", steps: []step{
			{failing: "c4", want: "a4 b4 a6"}, {failing: "a4 c4", want: "b4 a6"}, {want: "a4 b4 c4 a6"}, {failing: "c4", want: "a4 b4 a6"},
		}},
		"hidden IPv6 leaves AAAA empty": {endpoint: `addresses: [a4, "a6"]`, steps: []step{
			{failing: "a6", want: "a4"}, {failing: "a4 a6", want: "s4 s6"}, {want: "a4 a6"},
		}},
		"hidden IPv4 follows IPv6": {endpoint: `addresses: ["a6", a4]`, steps: []step{
			{failing: "a4", want: "a4 a6"}, {failing: "a4 a6", want: "s4 s6"},
		}},
		"a hostname's address needs no pass, but its family does": {endpoint: flattened, steps: []step{
			{resolves: "a4 b4 a6", failing: "b4 a6", want: "a4"}, {want: "a4 b4 a6"}, {resolves: "c4 b6", failing: "b6", want: "c4 s6"},
		}},
		"new addresses end no hold": {endpoint: flattened, monitor: ", resume: manual", steps: []step{
			{resolves: "a4 a6", want: "a4 a6"}, {failing: "a4", want: "s4 s6"}, {resolves: "b4 b6", want: "s4 s6"},
		}},
		"one address needs no resume": {endpoint: `addresses: [a4, b4, "a6"]`, monitor: ", resume: manual", steps: []step{
			{want: "a4 b4 a6"}, {failing: "b4", want: "a4 a6"}, {want: "a4 b4 a6"},
		}},
		"each address fails another monitor": {endpoint: `addresses: [a4, b4, "a6"], monitors: {all: [web, other]}`, steps: []step{
			{want: "a4 b4 a6"}, {failing: "a4@web", want: "b4 a6"}, {failing: "a4@web b4@other", want: "s4 s6"},
		}},
		"one monitor is enough": {endpoint: `addresses: [a4, b4, "a6"], monitors: {any: [web, other]}`, steps: []step{
			{want: "a4 b4 a6"}, {failing: "a4@web b4", want: "a4 a6"},
		}},
		"a probe address speaks for all": {endpoint: `addresses: [a4, b4, "a6"], probe: {address: c4}`, steps: []step{
			{want: "a4 b4 a6"}, {failing: "a4 a6", want: "a4 b4 a6"}, {failing: "c4", want: "s4 s6"},
		}},
		"an exclusive monitor probes the first": {endpoint: `addresses: [a4, b4, "a6"]`, monitor: ", exclusive: true", steps: []step{
			{want: "a4 b4 a6"}, {failing: "b4", want: "a4 b4 a6"}, {failing: "a4", want: "s4 s6"},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cluster := startCluster(t, 1, "regions: [{name: main}]")
				for i, step := range c.steps {
					cluster.refuseAt(step.failing)
					if step.resolves != "" {
						cluster.resolveTo(step.resolves)
					}
					if i == 0 {
						cluster.configure(expand(fmt.Sprintf(failoverOfAddresses, c.monitor, c.endpoint)))
					}

					for range 15 {
						cluster.tick()
					}
					if got := cluster.answers(); got != expand(step.want) {
						t.Fatalf("step %d, %+v: got %s", i, step, got)
					}
				}
			})
		})
	}
}

func TestDeadHostnameCannotOutrunItsProbes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1, "regions: [{name: main}]")
		c.resolveTo("a4 a6")
		c.configure(expand(fmt.Sprintf(failoverOfAddresses, ", fall: 5", "hostname: lb.example.net, resolve: flatten")))
		for range 5 {
			c.tick()
		}

		c.refuseAt("b4 c4")
		for i := range 20 {
			c.resolveTo([]string{"b4 a6", "c4 a6"}[i%2])
			c.tick()
			if got := c.answers(); i >= 5 && got != expand("s4 s6") {
				t.Fatalf("after %d changes, got %s", i+1, got)
			}
		}

		if n := c.state.Verdicts.Len(); n != len(c.checks) {
			t.Errorf("%d checks have %d verdicts", len(c.checks), n)
		}
	})
}

// withTwoAddresses calls test with a cluster whose first choice has been up at a4 and b4 for a minute.
func withTwoAddresses(t *testing.T, monitorKeys string, test func(c *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 1, expand(fmt.Sprintf(failoverOfAddresses, monitorKeys, `addresses: [a4, b4, "a6"]`)))
		c.wantAfter(60, "a4 b4 a6")
		test(c)
	})
}

// wantAfter lets some seconds pass, and checks the answers.
func (c *cluster) wantAfter(seconds int, want string) {
	c.Helper()
	for range seconds {
		c.tick()
	}
	if got := c.answers(); got != expand(want) {
		c.Fatalf("got %s, want %s", got, expand(want))
	}
}

func TestLossyAddressLeavesAlone(t *testing.T) {
	for lossy, want := range map[string]string{"a4": "b4 a6", "b4": "a4 a6", "a4 b4": "s4 s6"} {
		withTwoAddresses(t, ", fall: 20"+maxFailureRate, func(c *cluster) {
			rates := map[string]float64{}
			for address := range strings.FieldsSeq(expand(lossy)) {
				rates[address] = 0.5
			}

			c.setServers(rates, nil)
			c.wantAfter(90, want)
			c.setServers(nil, nil)
			c.wantAfter(400, "a4 b4 a6")
		})
	}
}

func TestRemovingTheWorkingAddressFailsOverAtOnce(t *testing.T) {
	withTwoAddresses(t, ", fall: 10", func(c *cluster) {
		c.refuseAt("a4")
		c.wantAfter(15, "b4 a6")
		c.configure(expand(fmt.Sprintf(failoverOfAddresses, ", fall: 10", "address: a4")))
		c.configure("services: [{name: www.example.com, steer: {failover: [{pool: main}, {pool: spare}]}, families: independent}]")
		c.wantAfter(1, "s4 s6")
	})
}

func TestEditRevivesNoAddress(t *testing.T) {
	const listed, flattened = `addresses: [a4, b4, "a6"]`, "hostname: lb.example.net, resolve: flatten"
	for name, edit := range map[string]struct{ from, to, neverPassed string }{
		"another monitor":         {from: listed, to: listed + ", monitor: other"},
		"the same for a hostname": {from: flattened, to: flattened + ", monitor: other"},
		"another order":           {from: `addresses: [b4, a4, "a6"]`, to: listed, neverPassed: "b4"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := startCluster(t, 1, "regions: [{name: main}]")
				c.refuseAt(edit.neverPassed)
				c.resolveTo("a4 b4 a6")
				c.configure(expand(fmt.Sprintf(failoverOfAddresses, "", edit.from)))
				for range 5 {
					c.tick()
				}

				c.refuseAt("b4 a6")
				c.wantAfter(15, "a4 s6")
				c.configure(expand(fmt.Sprintf(failoverOfAddresses, "", edit.to)))
				c.wantAfter(15, "a4 s6")

				c.refuseAt("")
				c.wantAfter(15, "a4 b4 a6")
			})
		})
	}
}

func TestLastResortStaysWithTheSteadyEndpoint(t *testing.T) {
	withTwoAddresses(t, "", func(c *cluster) {
		broken, slow := policy.Sample{Cause: monitor.CauseStatus, Detail: 503}, policy.Sample{Cause: monitor.CauseTimeout, Detail: health.TimeoutConnected}
		c.configure("services: [{name: www.example.com, steer: {failover: [{pool: main}, {pool: spare}]}, lastResort: responsive}]")
		c.setServers(nil, map[string]policy.Sample{"endpoint/main/a": slow})
		c.wantAfter(15, "s4 s6")

		for _, main := range []policy.Sample{broken, slow, {Cause: monitor.CauseRefused}, slow} {
			c.setServers(nil, map[string]policy.Sample{"endpoint/main/a": main, "endpoint/spare/a": slow})
			c.wantAfter(15, "s4 s6")
		}
		c.wantAfter(120, "a4 b4 a6") // now both fail alike
	})
}

func TestLastResortKeepsTheSlowAddress(t *testing.T) {
	withTwoAddresses(t, "", func(c *cluster) {
		refused, slow := policy.Sample{Cause: monitor.CauseRefused}, policy.Sample{Cause: monitor.CauseTimeout, Detail: health.TimeoutConnected}
		c.configure("services: [{name: www.example.com, steer: {failover: [{pool: spare}, {pool: main}]}, lastResort: responsive}]")
		c.setServers(nil, map[string]policy.Sample{"endpoint/spare/a": refused, expand("a4"): refused, expand("b4"): slow})
		c.wantAfter(15, "b4 a6")
	})
}

// refuseAt makes some addresses refuse all probes, or those of the monitor after "@". All others pass.
func (c *cluster) refuseAt(addresses string) {
	fixed := map[string]policy.Sample{}
	for address := range strings.FieldsSeq(expand(addresses)) {
		fixed[address] = policy.Sample{Cause: monitor.CauseRefused}
	}
	c.setServers(nil, fixed)
}

// resolveTo commits the addresses of lb.example.net.
func (c *cluster) resolveTo(addresses string) {
	r := policy.Resolution{Name: dnszone.MustName("lb.example.net"), TTL: 60, At: c.state.Clock}
	for address := range strings.FieldsSeq(expand(addresses)) {
		r.Addresses = append(r.Addresses, netip.MustParseAddr(address))
	}
	c.apply(change.RecordResolutions{Resolutions: []policy.Resolution{r}})
}

// answers returns the addresses in the answers to an A and an AAAA query.
func (c *cluster) answers() string {
	var list []string
	for _, kind := range []policy.AnswerKind{policy.IPv4, policy.IPv6} {
		if d := c.snap.Decide(snapshot.Query{Kind: kind}); d.Set >= 0 {
			for _, data := range c.snap.Services.At(0).Sets[d.Set].Data {
				address, _ := netip.AddrFromSlice(data)
				list = append(list, address.String())
			}
		}
	}
	return cmp.Or(strings.Join(list, " "), "nothing")
}
