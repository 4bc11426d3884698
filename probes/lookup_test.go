package probes

import (
	"errors"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestFailedProbeSaysWhere(t *testing.T) {
	check := newTarget(t, closedAddr(t), monitor.Monitor{TCP: &monitor.TCPCheck{}}).Check
	check.Host = "lb.test"

	lookups := fakeLookups{}
	p, err := New(Config{Guard: loopbackGuard, Lookups: func() Lookups { return lookups }})
	if err != nil {
		t.Fatal(err)
	}

	if r, err := p.ProbeNow(t.Context(), check); err != nil || r.Source != "127.0.0.1" {
		t.Errorf("the source is %q (error %v), want 127.0.0.1", r.Source, err)
	}

	current := p.sample(t.Context(), check, nil).Lookup
	lookups = fakeLookups{expired: true, err: errors.New("no resolver answers")}
	expired := p.sample(t.Context(), check, nil).Lookup
	if current.Expired || !expired.Expired || expired.Cause != monitor.CauseRefused || !expired.FailedWith(current) {
		t.Errorf("got %+v and %+v, want a current and an expired refusal at one address", current, expired)
	}
}

func TestFailuresAtSeveralAddresses(t *testing.T) {
	failAtFirst := func(addresses ...string) policy.ProbeLookup {
		all := addrList(parseAddrs(addresses...))
		target := Target{Check: policy.Check{Host: "lb.test"}, Trace: &Trace{host: "lb.test", resolved: &all, tried: new(all[:1])}}
		return target.describeLookup(errors.New("failed"))
	}

	const a, b, c = "127.0.0.1", "127.0.0.2", "127.0.0.3"
	for other, want := range map[[2]string]bool{{a, c}: true, {b, a}: true, {c, a}: false, {b, c}: false} {
		if got := failAtFirst(a, b).FailedWith(failAtFirst(other[:]...)); got != want {
			t.Errorf("%v: FailedWith() = %v, want %v", other, got, want)
		}
	}
}
