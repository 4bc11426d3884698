package policy

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Reliability is what one vantage's probes show about the share of probes that a target fails.
type Reliability uint8

// The reliabilities. From Reliable on, each is worse than the one before.
const (
	Unmeasured Reliability = iota // too little evidence either way
	Reliable                      // good evidence that the share is well below the limit
	Doubtful                      // some evidence that it is above the limit
	Unreliable                    // good evidence that it is
)

// FailureOpinion is one vantage's conclusion about the share of failed probes, for an endpoint and for its pool.
type FailureOpinion struct {
	FailureVote
	Rate, PoolRate uint8 // in percent
}

// FailureVote is the part of a FailureOpinion that can decide a verdict, and so must be reported at once.
type FailureVote struct {
	Endpoint, Pool Reliability
	Sampled        bool // the rates rest on at least one probe
	Recurring      bool // the endpoint has failed, recovered and failed again, and has just passed a probe
	Settled        bool // the rates rest on enough probes to be compared with those of another unreliable target
}

// Byte packs the vote into one byte.
func (v FailureVote) Byte() byte {
	b := byte(v.Endpoint) | byte(v.Pool)<<2
	if v.Sampled {
		b |= 1 << 4
	}
	if v.Settled {
		b |= 1 << 5
	}
	if v.Recurring {
		b |= 1 << 6
	}
	return b
}

// failureVoteOf is the inverse of [FailureVote.Byte].
func failureVoteOf(b byte) FailureVote {
	return FailureVote{
		Endpoint: Reliability(b & 3), Pool: Reliability(b >> 2 & 3),
		Sampled: b&(1<<4) != 0, Settled: b&(1<<5) != 0, Recurring: b&(1<<6) != 0,
	}
}

// The values of FailureVerdict.State.
const (
	StateUnreliable = "unreliable"
	StateProbation  = "probation" // it was unreliable, and another failure would continue that incident
	StateReliable   = "reliable"  // stored only while clients of an unreliable neighbour need somewhere to go
)

// FailureVerdict is the cluster's decision on the share of a check's probes that fail.
type FailureVerdict struct {
	State   string `json:"state"`
	Since   int64  `json:"since"`             // state clock at the last change of State
	Pool    bool   `json:"pool,omitempty"`    // the whole pool is or was unreliable
	Rate    int    `json:"rate"`              // in percent; as last measured while it failed, until it has all its clients back
	Settled bool   `json:"settled,omitempty"` // as in FailureVote
	// Flaky is true while an avoided target is marked down but still passes some probes. It keeps its clients if
	// all their destinations fail about as often.
	Flaky bool `json:"flaky,omitempty"`
	// Distant is true if the failures are timeouts at distant vantages, while a nearby one has none. It affects only
	// advice.
	Distant bool `json:"distant,omitempty"`

	Began int64          `json:"began,omitempty"` // state clock when the incident began; relapses keep it
	Calm  int64          `json:"calm,omitempty"`  // state clock since which an unreliable target has passed most of its probes
	Wait  units.Duration `json:"wait,omitempty"`  // how long that must last
	Ramp  int            `json:"ramp"`            // percentage of its clients that it has regained
}

// Unreliable reports whether the target is unreliable. f may be nil.
func (f *FailureVerdict) Unreliable() bool { return f != nil && f.State == StateUnreliable }

// Impaired reports whether the target is unreliable or still regains its clients. f may be nil.
func (f *FailureVerdict) Impaired() bool { return f != nil && f.Ramp < 100 }

// Recovering reports whether the target is impaired only because of failures that have ended. f may be nil.
func (f *FailureVerdict) Recovering() bool { return f.Impaired() && (f.Calm != 0 || !f.Unreliable()) }

// Recovered reports whether the target stopped failing with all its clients, and waits before it takes others. f may be
// nil.
func (f *FailureVerdict) Recovered() bool { return f.Unreliable() && !f.Impaired() }

// InIncident reports whether the target is unreliable or on probation. f may be nil.
func (f *FailureVerdict) InIncident() bool { return f != nil && f.State != StateReliable }

// Text describes the verdict on a target that is in an incident, to follow "is".
func (f *FailureVerdict) Text() string {
	switch {
	case !f.Impaired():
		return "reliable again"
	case f.Unreliable() && f.Calm != 0:
		return fmt.Sprintf("unreliable: %d%% of its probes failed, and it must now go without a relapse for %v", f.Rate, f.Wait)
	case f.Unreliable():
		return fmt.Sprintf("unreliable: %d%% of its probes fail", f.Rate)
	}
	return fmt.Sprintf("recovering after %d%% of its probes failed, and has regained %d%% of its clients", f.Rate, f.Ramp)
}

// Incident is the failure verdict on one of an endpoint's checks, while it is unreliable or on probation.
type Incident struct {
	*FailureVerdict
	Check   string
	Monitor string
	Avoided bool // the monitor makes clients leave
	Writers bool // the monitor selects the one server that takes writes, so no setting would make them leave
}

// Effect describes what the incident does to clients, or what to do if they stay.
func (i Incident) Effect() string {
	switch {
	case i.Avoided:
		return "its clients leave if they have a clearly better destination"
	case i.Distant:
		return "only probes from afar time out, so check the links, or lengthen the timeout of monitor " + i.Monitor
	case i.Writers:
		return "its clients stay, because monitor " + i.Monitor + " selects the one server that takes writes"
	}
	return "to move its clients, set maxFailureRate on monitor " + i.Monitor
}

// IncidentOf returns the gravest incident among an endpoint's checks. Its FailureVerdict is nil if there is none.
func (s *State) IncidentOf(pool *Pool, e *Endpoint) (worst Incident) {
	names, _ := pool.MonitorsOf(e).Names()
	for _, name := range names {
		v := s.Verdicts.Ref(CheckID(pool, e, name))
		if v == nil || !v.Failures.InIncident() {
			continue
		}

		found := Incident{FailureVerdict: v.Failures, Check: v.Check, Monitor: name}
		if m := s.Monitor(name); m != nil {
			found.Avoided, found.Writers = m.AvoidsUnreliable(), m.SelectsWriter()
		}
		if found.graverThan(worst) {
			worst = found
		}
	}
	return worst
}

// graverThan orders incidents by how many clients they keep away, and then by whether they move any.
func (i Incident) graverThan(other Incident) bool {
	return other.FailureVerdict == nil || i.Ramp < other.Ramp || (i.Ramp == other.Ramp && i.Avoided && !other.Avoided)
}

// PoolIncident returns the gravest incident of a pool as a whole, with the start of the earliest and the mean rate of
// its live endpoints. Its FailureVerdict is nil if there is none.
func (s *State) PoolIncident(pool *Pool) (worst Incident) {
	began := int64(math.MaxInt64)
	live, rates := 0, 0
	for i := range pool.Endpoints {
		found := s.IncidentOf(pool, &pool.Endpoints[i])
		if found.Impaired() {
			live++
			rates += found.Rate
		} else if s.Health(pool, &pool.Endpoints[i], nil).Status == Up {
			live++
		}
		if found.FailureVerdict == nil || !found.Pool {
			continue
		}

		began = min(began, found.Began)
		if found.graverThan(worst) {
			worst = found
		}
	}

	if worst.FailureVerdict != nil {
		worst.FailureVerdict = new(*worst.FailureVerdict) // the state's own must not change
		worst.Began = began
		worst.Rate = rates / max(1, live)
	}
	return worst
}

// PoolsInIncident returns the pools with an endpoint that is unreliable or on probation.
func (s *State) PoolsInIncident() (list []*Pool) {
	for check, v := range s.Verdicts.Refs {
		if !v.Failures.InIncident() {
			continue
		}
		name, _, _ := strings.Cut(check, "/")
		if o := s.Pools.Ref(name); o != nil && (len(list) == 0 || list[len(list)-1].Name != name) {
			list = append(list, &o.Spec)
		}
	}
	return list
}

// assignNeighbourhoods sets Check.Neighbourhood. Pools are neighbours if a service uses both, directly or through
// other neighbours.
func (s *State) assignNeighbourhoods(checks []Check) {
	if !slices.ContainsFunc(checks, func(c Check) bool { return c.Monitor.AvoidsUnreliable() }) {
		return
	}

	// A union-find forest of the monitored pools.
	parent := map[string]string{}
	for i := range checks {
		parent[checks[i].Pool()] = checks[i].Pool()
	}
	root := func(pool string) string {
		for parent[pool] != pool {
			parent[pool] = parent[parent[pool]]
			pool = parent[pool]
		}
		return pool
	}

	for _, o := range s.Services.Refs {
		first := ""
		for pool := range s.PoolsOf(&o.Spec) {
			switch {
			case parent[pool] == "":
			case first == "":
				first = root(pool)
			default:
				parent[root(pool)] = first
			}
		}
	}

	names := map[string]string{} // by root
	for i := range checks {
		if top := root(checks[i].Pool()); names[top] == "" && checks[i].Monitor.AvoidsUnreliable() {
			names[top] = checks[i].Pool()
		}
	}
	for i := range checks {
		checks[i].Neighbourhood = names[root(checks[i].Pool())]
	}
}
