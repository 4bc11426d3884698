package vantage

import (
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// workload tracks what a node probes: its own checks, and those for which it stands in. The zero value is ready to use.
type workload struct {
	mu      sync.Mutex
	list    *CheckList
	id      string
	present []health.VantageReport
	standIn []int

	standbys   []policy.Check
	standbysOf [3]uint64 // epoch, configuration revision and feature level
}

// update calls set with the checks to probe if they have changed. present lists the vantages that are reporting.
func (w *workload) update(list *CheckList, id string, present []health.VantageReport, set func([]policy.Check)) {
	w.mu.Lock()
	defer w.mu.Unlock()

	same := list == w.list && id == w.id
	if same && slices.EqualFunc(present, w.present, func(a, b health.VantageReport) bool { return a.Vantage == b.Vantage && a.Abstaining == b.Abstaining }) {
		return
	}

	standIn := health.StandInChecks(list.Checks, present, list.Rule(true), id)
	if !same || !slices.Equal(standIn, w.standIn) {
		set(health.Workload(list.Checks, list.Rule(true), id, standIn))
	}

	w.list = list
	w.id = id
	w.present = present
	w.standIn = standIn
}

// standbysFor is health.Standbys with a cache.
func (w *workload) standbysFor(s *policy.State) []policy.Check {
	w.mu.Lock()
	defer w.mu.Unlock()
	if of := [...]uint64{s.Epoch, s.ConfigRevision, uint64(s.Feature)}; of != w.standbysOf {
		w.standbys, w.standbysOf = health.Standbys(s), of
	}
	return w.standbys
}
