package node

import (
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/probes"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// workload tracks what a node probes: its own checks, and those for which it stands in. The zero value is ready to use.
type workload struct {
	mu      sync.Mutex
	list    *checkList
	id      string
	present []health.Heard
	standIn []int

	standbys   []policy.Check
	standbysOf [2]uint64 // epoch and configuration revision
}

// update calls set with the checks to probe if they have changed. present lists the vantages that are reporting.
func (w *workload) update(list *checkList, id string, present []health.Heard, set func([]policy.Check)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	same := list == w.list && id == w.id
	if same && slices.EqualFunc(present, w.present, func(a, b health.Heard) bool { return a.Vantage == b.Vantage && a.Abstaining == b.Abstaining }) {
		return
	}
	standIn := health.StandIn(list.checks, present, list.rule(true), id)
	if !same || !slices.Equal(standIn, w.standIn) {
		set(health.Workload(list.checks, list.rule(true), id, standIn))
	}
	w.list, w.id, w.present, w.standIn = list, id, present, standIn
}

// standbysFor is health.Standbys with a cache.
func (w *workload) standbysFor(s *policy.State) []policy.Check {
	w.mu.Lock()
	defer w.mu.Unlock()
	if of := [2]uint64{s.Epoch, s.ConfigRevision}; of != w.standbysOf {
		w.standbys, w.standbysOf = health.Standbys(s), of
	}
	return w.standbys
}

// nodeVantage is a node's part in health checking. It decides which checks the node probes, and holds the reports of all
// vantages. The exported fields must be set before use.
type nodeVantage struct {
	state      func() *policy.State
	id         func() string // returns this node's member ID
	removed    func() bool   // reports whether the node was removed from the cluster
	reports    *reportTable
	prober     *probes.Prober
	references *probes.References

	cache      checkCache
	steered    steeredCache
	workload   workload
	probesMu   sync.Mutex
	suspicions suspicionRelay
}

// checks returns the check list of s, which is cached.
func (v *nodeVantage) checks(s *policy.State) *checkList { return v.cache.get(s) }

// steeredIn returns the steered names of s, which are cached.
func (v *nodeVantage) steeredIn(s *policy.State) *policy.SteeredNames { return v.steered.get(s) }

// takeSuspicions returns the encoded keys of the checks that other vantages began to suspect since the agent last asked.
func (v *nodeVantage) takeSuspicions(agent string) []byte { return v.suspicions.take(agent) }

// updateProbes gives the prober the checks that follow from the current state and from which vantages are missing.
func (v *nodeVantage) updateProbes() {
	v.probesMu.Lock() // so that an older state cannot overtake a newer one
	defer v.probesMu.Unlock()
	if v.removed() {
		v.prober.SetChecks(nil)
		return
	}
	s := v.state()
	v.workload.update(v.cache.get(s), v.id(), v.reports.present(s), v.prober.SetChecks)
}

// standbys returns the unmonitored endpoints that the node may try in order to test its own network.
func (v *nodeVantage) standbys() []policy.Check { return v.workload.standbysFor(v.state()) }
