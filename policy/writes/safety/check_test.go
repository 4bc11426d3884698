package safety

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

var (
	v4a, v4b = netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
	v6a      = netip.MustParseAddr("2001:db8::1")
)

// baseState returns a state with a service in three regions. Only eu and ap have IPv6.
func baseState() *policy.State {
	s := policy.NewState()
	pool := func(name, region string, endpoints ...policy.Endpoint) policy.Branch {
		s.Regions.Set(region, policy.Object[policy.Region]{Spec: policy.Region{Name: region, Provider: "p-" + region, AZs: []string{"a", "b"}}})
		s.Pools.Set(name, policy.Object[policy.Pool]{Spec: policy.Pool{Name: name, Region: region, Endpoints: endpoints}})
		return policy.Branch{Pool: name}
	}

	svc := policy.Service{Name: dnszone.MustName("www.example.com"), Steer: policy.Steering{Nearest: []policy.Branch{
		pool("us", "us", policy.Endpoint{Name: "a", AZ: "a", Address: v4a}, policy.Endpoint{Name: "b", AZ: "b", Address: v4b}),
		pool("eu", "eu", policy.Endpoint{Name: "a", Addresses: []netip.Addr{v4a, v6a}}),
		pool("ap", "ap", policy.Endpoint{Name: "a", Addresses: []netip.Addr{v4a, v6a}}),
	}}}

	s.Services.Set(svc.ID(), policy.Object[policy.Service]{Spec: svc})
	return s
}

// drain returns a copy of s with the targets drained.
func drain(s *policy.State, targets ...string) *policy.State {
	s = s.Clone()
	for _, t := range targets {
		s.Controls.Set(t, policy.Control{ID: t, Target: t, Action: policy.Drain})
	}
	return s
}

// withRecordType returns a copy of s in which the endpoint "POOL/NAME" has a record of the type.
func withRecordType(s *policy.State, id, typ string) *policy.State {
	s = s.Clone()
	pool, name, _ := strings.Cut(id, "/")
	o, _ := s.Pools.Get(pool)
	o.Spec.Endpoints = slices.Clone(o.Spec.Endpoints)
	for i := range o.Spec.Endpoints {
		if o.Spec.Endpoints[i].Name == name {
			o.Spec.Endpoints[i].Records = map[string][]string{typ: {"10 mail.example.com."}}
		}
	}

	s.Pools.Set(pool, o)
	return s
}

// withRule returns a copy of s with the safety rule.
func withRule(s *policy.State, r policy.SafetyRule) *policy.State {
	s = s.Clone()
	s.SafetyRules.Set(r.Name, policy.Object[policy.SafetyRule]{Spec: r})
	return s
}

func TestDrain(t *testing.T) {
	www := dnszone.MustName("www.example.com")
	keep := func(n int, to ...string) policy.SafetyRule {
		return policy.SafetyRule{Name: "keep", AtLeast: &policy.AtLeast{Regions: n}, AppliesTo: to}
	}
	for _, c := range []struct {
		name    string
		before  *policy.State
		targets []string
		refused []string // fragments of the rejection; nil if allowed
	}{
		{"one region of three", baseState(), []string{"region/us"}, nil},
		{"the last but one", drain(baseState(), "region/us"), []string{"region/eu"}, nil},
		{"the last region", drain(baseState(), "region/us", "region/eu"), []string{"region/ap"}, []string{"service www.example.com", "no undrained IPv4 server", "no undrained IPv6 server"}},
		{"all at once by provider", drain(baseState(), "provider/p-us", "provider/p-eu"), []string{"provider/p-ap"}, []string{"IPv4", "IPv6"}},
		{"the last of one family, though the other has more", drain(baseState(), "region/eu"), []string{"endpoint/ap/a"}, []string{"no undrained IPv6 server left"}},
		{"a family that had nothing left before", drain(baseState(), "region/eu", "region/ap"), []string{"endpoint/us/a"}, nil},
		{"what is drained already", drain(baseState(), "region/us", "region/eu", "region/ap"), []string{"pool/us"}, nil},
		{"one AZ", drain(baseState(), "region/eu", "region/ap"), []string{"az/us/a"}, nil},
		{"the other AZ", drain(baseState(), "region/eu", "region/ap", "az/us/a"), []string{"az/us/b"}, []string{"no undrained IPv4"}},

		{"the last that carries a type", withRecordType(baseState(), "us/a", "MX"), []string{"endpoint/us/a"}, []string{"no undrained MX server left"}},
		{"the last but one that carries it", withRecordType(withRecordType(baseState(), "us/a", "MX"), "eu/a", "MX"), []string{"region/us"}, nil},
		{"a type that nobody carried undrained", drain(withRecordType(baseState(), "us/a", "MX"), "endpoint/us/a"), []string{"region/us"}, nil},

		{"rule kept", withRule(baseState(), keep(2)), []string{"region/us"}, nil},
		{"rule broken", withRule(drain(baseState(), "region/us"), keep(2)), []string{"region/eu"}, []string{`safety rule "keep" requires 2 undrained regions for service www.example.com; 1 would be left (ap)`}},
		{"rule of that very service", withRule(drain(baseState(), "region/us"), policy.SafetyRule{Name: "keep", Service: www, AtLeast: &policy.AtLeast{Regions: 2}}), []string{"region/eu"}, []string{"1 would be left"}},
		{"rule of another service", withRule(drain(baseState(), "region/us"), policy.SafetyRule{Name: "keep", Service: dnszone.MustName("x"), AtLeast: &policy.AtLeast{Regions: 2}}), []string{"region/eu"}, nil},
		{"rule for drills", withRule(drain(baseState(), "region/us"), keep(2, "drill")), []string{"region/eu"}, nil},
		{"rule for operators", withRule(drain(baseState(), "region/us"), keep(2, "drill", "operator")), []string{"region/eu"}, []string{"keep"}},
		{"broken before and no worse", withRule(drain(baseState(), "region/us", "region/eu"), keep(3)), []string{"endpoint/us/a"}, nil},
		{"part of a region leaves the region", withRule(baseState(), keep(3)), []string{"endpoint/us/a"}, nil},
		{"the rest of it does not", withRule(drain(baseState(), "endpoint/us/a"), keep(3)), []string{"endpoint/us/b"}, []string{"2 would be left (ap, eu)"}},
		{"none would be left", withRule(drain(baseState(), "region/us", "region/eu"), keep(1)), []string{"region/ap"}, []string{"0 would be left (none)"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := Check(c.before, drain(c.before, c.targets...), Options{})
			if len(c.refused) == 0 {
				if err != nil {
					t.Fatalf("refused: %v", err)
				}
				return
			}

			if apierr.KindOf(err) != apierr.Unsafe {
				t.Fatalf("not refused as unsafe: %v", err)
			}

			for _, f := range c.refused {
				if !strings.Contains(err.Error(), f) {
					t.Errorf("%q is not in %q", f, err)
				}
			}
		})
	}
}

// Draining a dead region is always allowed while an undrained endpoint remains.
func TestDrainIgnoresHealth(t *testing.T) {
	s := baseState()
	for name, o := range s.Pools.All {
		o.Spec.Monitor = "m"
		s.Pools.Set(name, o)
	}

	s.Verdicts.Set("us/a@m", policy.Verdict{Status: policy.Down})
	s.Verdicts.Set("us/b@m", policy.Verdict{Status: policy.Down})
	if err := Check(s, drain(s, "region/us"), Options{}); err != nil {
		t.Errorf("draining a dead region: %v", err)
	}

	for _, check := range []string{"eu/a@m", "ap/a@m"} {
		s.Verdicts.Set(check, policy.Verdict{Status: policy.Down})
	}

	if err := Check(s, drain(s, "region/us", "region/eu"), Options{}); err != nil {
		t.Errorf("draining while all is down, with a member left: %v", err)
	}
}

// Of 10,000 services, a drain checks only those that it may empty, in order.
func TestDrainOfManyServices(t *testing.T) {
	s := baseState()
	var want []string
	for i := range 10_000 {
		svc := policy.Service{Name: dnszone.MustName(fmt.Sprintf("s%05d.example.com", i)), Steer: policy.Steering{Failover: []policy.Branch{{Pool: "us"}, {Pool: "eu"}}}}
		if i%2_500 == 0 {
			svc.Steer = policy.Steering{Pool: "us"}
			want = append(want, svc.ID())
		}
		s.Services.Set(svc.ID(), policy.Object[policy.Service]{Spec: svc})
	}

	var got []string
	for id := range (checker{before: stateView{State: s}, after: stateView{State: drain(s, "region/us")}}).affectedServices() {
		got = append(got, id)
	}

	if !slices.Equal(got, want) {
		t.Errorf("a drain of us is held against %d services, want %v", len(got), want)
	}
}

func TestForecastCacheIsForOneTransition(t *testing.T) {
	before := policy.NewState()
	after := before.Clone()
	after.Controls.Set("c1", policy.Control{ID: "c1", Target: "region/us", Action: policy.Drain})

	var c ForecastCache
	first, _ := c.get(before, after)
	if again, _ := c.get(before.Clone(), after.Clone()); again != first {
		t.Error("the same transition was forecast twice")
	}

	after.Controls.Set("c2", policy.Control{ID: "c2", Target: "region/eu", Action: policy.Drain})
	if other, _ := c.get(before, after); other == first {
		t.Error("another transition got the same forecast")
	}
}
