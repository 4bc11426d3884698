package change

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// withAddresses returns a configuration whose one endpoint has addresses that end in the given numbers.
func withAddresses(hosts ...byte) policy.Config {
	e := policy.Endpoint{Name: "a"}
	for _, host := range hosts {
		e.Addresses = append(e.Addresses, netip.AddrFrom4([4]byte{192, 0, 2, host}))
	}

	c := config("us")
	c.Pools = []policy.Pool{pool("us", "us", e)}
	return c
}

func TestVerdictsOnAddresses(t *testing.T) {
	const first, second, third = "us/a@web#192.0.2.1", "us/a@web#192.0.2.2", "us/a@web#192.0.2.3"
	cl := startCluster(t).withLevel(feature.Addresses - 1)
	record := func(status policy.Status, checks ...string) {
		for _, check := range checks {
			cl.accept(RecordVerdicts{Edges: []policy.VerdictChange{{Check: check, Status: status, Ramp: 100}}})
		}
	}

	cl.accept(PutConfig{Config: withAddresses(1, 2, 3)})
	record(policy.Up, "us/a@web", first)
	mustList(t, "below the feature level", keys(cl.s.Verdicts), "us/a@web")
	key := cl.s.AllChecks()[0].Key

	cl.withLevel(feature.Addresses)
	mustEqual(t, "the key of the endpoint's check after the upgrade", cl.s.AllChecks()[0].Key, key)
	record(policy.Up, first, second)
	record(policy.Down, second, third)
	stored := roundTrip(t, cl.s).Verdicts
	mustEqual(t, "the second and third have passed", fmt.Sprint(stored.Ref(second).PassedIPv4, stored.Ref(third).PassedIPv4), "true false")

	cl.accept(PutObject{Config: policy.Config{Pools: withAddresses(1, 3).Pools}})
	record(policy.Up, second)
	mustList(t, "without the second", keys(cl.s.Verdicts), "us/a@web", first, third)

	elsewhere := withAddresses(1, 3)
	elsewhere.Monitors[0].Target = &monitor.ProbeTarget{Address: netip.MustParseAddr("192.0.2.9")}
	cl.accept(PutConfig{Config: elsewhere})
	mustList(t, "with a target", keys(cl.s.Verdicts), "us/a@web")
}

// servedAddresses returns the addresses of the pool us that are not withheld.
func (cl *testCluster) servedAddresses() (list []string) {
	pool := &cl.s.Pools.Ref("us").Spec
	for _, a := range cl.s.AddressHealth(pool, &pool.Endpoints[0], nil) {
		if !a.Withheld {
			list = append(list, a.Address.String())
		}
	}
	return list
}

func TestFurtherAddressesAcrossUpgradeAndEdits(t *testing.T) {
	cl := startCluster(t).withLevel(feature.ProvenAddresses - 1)
	record := func(host string, status policy.Status) {
		cl.accept(RecordVerdicts{Edges: []policy.VerdictChange{{Check: "us/a@web#" + host, Status: status, Ramp: 100}}})
	}

	cl.accept(PutConfig{Config: withAddresses(1, 2, 3, 4)})
	record("192.0.2.1", policy.Up)
	record("192.0.2.2", policy.Up)
	record("192.0.2.3", policy.Down)
	mustList(t, "below the level", cl.servedAddresses(), "192.0.2.1", "192.0.2.2", "192.0.2.3", "192.0.2.4")

	cl.withLevel(feature.ProvenAddresses)
	mustList(t, "after the upgrade", cl.servedAddresses(), "192.0.2.1", "192.0.2.2", "192.0.2.4")

	cl.accept(PutConfig{Config: withAddresses(1, 2, 3, 4, 5)})
	mustList(t, "with a new address", cl.servedAddresses(), "192.0.2.1", "192.0.2.2", "192.0.2.4")
	record("192.0.2.5", policy.Up)

	edited := withAddresses(2, 1, 3, 4, 5)
	other := edited.Monitors[0]
	other.Name, other.Rise = "other", 7
	edited.Monitors, edited.Pools[0].Monitor = append(edited.Monitors, other), other.Name
	cl.accept(PutConfig{Config: edited})
	mustList(t, "with another order and monitor", cl.servedAddresses(), "192.0.2.2", "192.0.2.1", "192.0.2.4", "192.0.2.5")
}

func TestLastIPv4AddressIsServedUnproven(t *testing.T) {
	c := withAddresses(1, 2)
	e := &c.Pools[0].Endpoints[0]
	e.Addresses = append([]netip.Addr{netip.MustParseAddr("2001:db8::1"), netip.MustParseAddr("2001:db8::2")}, e.Addresses...)

	cl := startCluster(t).withLevel(feature.ProvenAddresses)
	cl.accept(PutConfig{Config: c})
	for _, step := range []struct {
		host   string
		status policy.Status
		want   string
	}{
		{"192.0.2.1", policy.Down, "192.0.2.2"},
		{"192.0.2.2", policy.Down, "192.0.2.1"},
		{"192.0.2.2", policy.Up, "192.0.2.2"},
	} {
		cl.accept(RecordVerdicts{Edges: []policy.VerdictChange{{Check: "us/a@web#" + step.host, Status: step.status, Ramp: 100}}})
		mustList(t, fmt.Sprint(step.host, " is ", step.status), cl.servedAddresses(), "2001:db8::1", step.want)
	}
}

func TestSharedFurtherAddressIsSlowedAndNotRefused(t *testing.T) {
	c := config("us")
	c.Monitors[0].Interval, c.Monitors[0].Timeout = units.Duration(time.Second), 0
	for i := range 2 * policy.MaxTargetRate {
		p := withAddresses(byte(1+i), 250).Pools[0]
		p.Name, p.Endpoints[0].Probe = fmt.Sprint("p", i), &monitor.ProbeTarget{Port: 1000 + i}
		c.Pools = append(c.Pools, p)
	}

	cl := startCluster(t).withLevel(feature.Addresses)
	cl.accept(PutConfig{Config: c})

	rate := 0.0
	for _, check := range cl.s.AllChecks() {
		if check.Host == "192.0.2.250" {
			rate += 1 / time.Duration(check.Monitor.Interval).Seconds()
		}
	}
	mustEqual(t, "probes a second", rate, policy.MaxTargetRate)
}

func TestResponsiveNeedsItsLevel(t *testing.T) {
	resort := &policy.LastResort{Mode: policy.ResortResponsive}
	tree := policy.Steering{Failover: []policy.Branch{{Pool: "us", LastResort: resort}}}
	s := startCluster(t).withLevel(feature.Responsive - 1).s

	for where, c := range map[string]policy.Config{
		"service":     {Services: []policy.Service{{LastResort: resort}}},
		"branch":      {Services: []policy.Service{{Steer: tree}}},
		"last resort": {Services: []policy.Service{{LastResort: &policy.LastResort{Steering: tree}}}},
		"inside":      {Services: []policy.Service{{Inside: &policy.Inside{LastResort: resort}}}},
		"template":    {Templates: []policy.Template{{Steer: tree}}},
	} {
		if CheckProposal(s, PutObject{Config: c}) == nil {
			t.Errorf("%s: an older node would get a mode that it cannot read", where)
		}
	}
}
