package snapshot

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// A Preview describes what a change does to DNS answers.
type Preview struct {
	// Effects and More are as from [Comparison.Effects], once the endpoints that await a verdict are up.
	Effects []Effect
	More    int
	// TTLs is the number of services that have no effect, but whose TTL changes.
	TTLs int
	// Rechecked is the number of services whose answers depend on results that no preview can know. DependsOn names
	// those: "checks" that are new or changed, "lookups" of new hostnames, or "loads" that may be shed differently.
	Rechecked int
	DependsOn []string
	// Records is the number of ordinary records that change, apart from those that Effects covers.
	Records int
	// Others describes what else changes: the names that wildcards answer, and the transfers and signing of zones.
	Others []string
	// Settled compares the two sides once those endpoints are up.
	Settled *Comparison
}

// Unchanged reports whether every client is certain to get the same records as before, with the same TTLs.
func (p *Preview) Unchanged() bool {
	return len(p.Effects)+p.TTLs+p.Rechecked+p.Records+len(p.Others) == 0
}

// Preview compares s with the snapshot before a change. Both must have the same verdicts and local inputs, apart from
// what the change did; see [Snapshot.WithInputsOf]. demand may be nil.
func (s *Snapshot) Preview(before *Snapshot, demand *capacity.Demand) (*Preview, error) {
	measured, err := s.measured(before.State)
	if err != nil {
		return nil, err
	}

	was, err := before.settled(before.State)
	if err != nil {
		return nil, err
	}

	is, err := s.settled(before.State)
	if err != nil {
		return nil, err
	}

	first := measured.Compare(before, demand)
	p := &Preview{Settled: first, Records: s.changedRecords(before)}
	if was != before || is != s {
		if is, err = is.measured(before.State); err != nil {
			return nil, err
		}
		p.Settled = is.Compare(was, demand)
	}

	found := stages{atFirst: first, settled: p.Settled}.listEffects(maxEffects)
	p.Effects = found.effects
	p.More = found.more
	p.TTLs = found.onlyTTL

	if p.Rechecked, p.DependsOn, err = s.undecidedServices(before, p.Settled); err != nil {
		return nil, err
	}

	p.Others = slices.Concat(s.LossWarnings(before), s.otherNameChanges(before, len(p.Effects) > 0), zoneChanges(before.State, s.State))
	if len(p.Effects)+p.TTLs+len(p.Others) == 0 {
		p.Others = transferredChanges(before.State, s.State)
	}
	return p, nil
}

// WithInputsOf returns s if it has the same local inputs as another snapshot from the same node. Otherwise it compiles
// state, the one that s is of, with the inputs of the other.
func (s *Snapshot) WithInputsOf(other *Snapshot, state *policy.State) (*Snapshot, error) {
	if s.local.Generation == other.local.Generation {
		return s, nil
	}
	return Compile(s, state, other.local)
}

// A probe identifies the checks that have the same result.
type probe struct {
	host, monitor string
	port          int
}

// probeOf returns the probe of an endpoint by a monitor.
func probeOf(e *policy.Endpoint, m *monitor.Monitor) probe {
	p := probe{host: e.ProbeHost(m), monitor: m.Fingerprint()}
	if e.Probe != nil {
		p.port = e.Probe.Port
	}
	return p
}

// eachCheck calls visit for every check of a state, in no particular order. It is much faster than State.Checks.
func eachCheck(s *policy.State, visit func(id string, e *policy.Endpoint, m *monitor.Monitor)) {
	for _, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			names, _ := o.Spec.MonitorsOf(e).Names()
			for _, name := range names {
				if m := s.Monitors.Ref(name); m != nil {
					visit(policy.CheckID(&o.Spec, e, name), e, &m.Spec)
				}
			}
		}
	}
}

// settled returns the snapshot once the checks that await a verdict have one, or s if there are none. They pass, unless
// they follow a signal that says otherwise, or the same probe is failing in the state known.
func (s *Snapshot) settled(known *policy.State) (*Snapshot, error) {
	var failing map[probe]bool // listed only if needed
	var signals []policy.Check
	next, controls := s.State.Clone(), s.State.ActiveControls("")
	eachCheck(s.State, func(id string, e *policy.Endpoint, m *monitor.Monitor) {
		v, _ := s.State.Verdicts.Get(id)
		switch {
		case m.Signal != nil:
			signals = append(signals, policy.Check{ID: id, Monitor: m.WithDefaults(), Revision: v.Revision})
			return
		case v.Status == policy.Down && m.Resume == monitor.ResumeManual && !v.Resumed:
			return
		case v.Status != policy.Unknown && v.NewHost == "":
			return
		case failing == nil:
			failing = failingProbes(known)
		}

		v = policy.Verdict{Check: id, Status: policy.Up, Since: next.Clock, Ramp: 100, Failures: v.Failures}
		if len(failing) > 0 && failing[probeOf(e, m)] {
			pool, _, _ := strings.Cut(id, "/")
			v.Status = policy.Down
			v.DownWhileDrained = controls.EffectOn(&next.Pools.Ref(pool).Spec, e).Drained != ""
		} else if m.Exclusive && hasRival(s.State, id, m.Name) {
			v.Status, v.Waits = policy.Down, policy.WaitsForRival
		}
		next.Verdicts.Set(id, v)
	})

	passNewAddresses(next)
	if len(signals) > 0 {
		slices.SortFunc(signals, func(a, b policy.Check) int { return strings.Compare(a.ID, b.ID) })
		for _, edge := range health.Step(s.State, signals, nil, health.Rule{}, next.Clock) {
			next.Verdicts.Set(edge.Check, edge.Verdict)
		}
	}

	if next.Verdicts.Sum() == s.State.Verdicts.Sum() {
		return s, nil
	}

	settled, err := Compile(s, next, s.local)
	if err != nil {
		return nil, fmt.Errorf("previewing the answers after the first probes: %w", err)
	}
	return settled, nil
}

// passNewAddresses records in s that the addresses which await their first verdict have passed.
func passNewAddresses(s *policy.State) {
	if s.Feature < feature.ProvenAddresses {
		return
	}

	for _, o := range s.Pools.Refs {
		for _, id := range s.AddressCheckIDs(&o.Spec) {
			if _, address := policy.SplitCheckID(id); !s.Verdicts.Has(id) {
				s.Verdicts.Set(id, policy.Verdict{Check: id, Ramp: 100, PassedIPv4: address.Is4(), PassedIPv6: address.Is6()})
			}
		}
	}
}

// hasRival reports whether another endpoint of a check's pool has the one place that an exclusive monitor allows.
func hasRival(s *policy.State, check, monitor string) bool {
	name, _, _ := strings.Cut(check, "/")
	pool := &s.Pools.Ref(name).Spec
	return slices.ContainsFunc(pool.Endpoints, func(e policy.Endpoint) bool {
		id := policy.CheckID(pool, &e, monitor)
		v, _ := s.Verdicts.Get(id)
		return id != check && (v.Status == policy.Up || v.Provisional)
	})
}

// measured returns the snapshot once the destinations that a change gives to the clients of unreliable endpoints have
// proved reliable, or s if there are none. Those that the state known has already are left as they are.
func (s *Snapshot) measured(known *policy.State) (*Snapshot, error) {
	wanted := health.Destinations(s.State)
	if len(wanted) == 0 {
		return s, nil
	}

	next, already := s.State.Clone(), health.Destinations(known)
	for id := range wanted {
		v, _ := next.Verdicts.Get(id)
		was, _ := known.Verdicts.Get(id)
		isNew := !already[id] || (was.Status != policy.Unknown && was.Revision != v.Revision) // or it has a new address
		if v.Status == policy.Up && v.Failures == nil && isNew {
			v.Failures = &policy.FailureVerdict{State: policy.StateReliable, Since: next.Clock, Ramp: 100}
			next.Verdicts.Set(id, v)
		}
	}

	measured, err := Compile(s, next, s.local)
	if err != nil {
		return nil, fmt.Errorf("previewing the answers once failure rates are measured: %w", err)
	}
	return measured, nil
}

// failingProbes returns the probes that fail in a state. It leaves out those that depend on the name of a service.
func failingProbes(s *policy.State) map[probe]bool {
	failing := map[probe]bool{}
	eachCheck(s, func(id string, e *policy.Endpoint, m *monitor.Monitor) {
		v, _ := s.Verdicts.Get(id)
		if v.Status != policy.Down || v.Waits != "" || v.NewHost != "" || m.Signal != nil || m.Exec != nil {
			return
		}
		if p := probeOf(e, m); !strings.Contains(p.monitor, "{service}") {
			failing[p] = true
		}
	})
	return failing
}
