package vantage

import (
	"cmp"
	"math"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// EdgeProbes holds what an edge probes while it reaches no voter, and decides which of its failures count. The zero value
// probes nothing.
//
// An edge has no other vantage to compare with, and the servers may never have been open to it. A failure therefore counts
// only once a later probe of another server has passed.
type EdgeProbes struct {
	mu     sync.Mutex
	list   *CheckList     // nil while the edge does not probe
	checks []policy.Check // that the prober has

	// Times are those of Sample.Started.
	proofs   map[string]bool  // the IDs of the checks whose success shows that the network works
	failedAt map[string]int64 // by check ID, since when it has been failing
	passedAt int64            // when the latest of the proofs passed
}

// never is the failedAt of a check that must fail again before that can count.
const never = math.MaxInt64

// update calls set with the checks to probe if they have changed. list is nil for none.
func (e *EdgeProbes) update(s *policy.State, list *CheckList, set func([]policy.Check)) {
	e.mu.Lock()
	if list == e.list {
		e.mu.Unlock()
		return
	}

	var checks []policy.Check
	if list != nil {
		checks = sparseChecks(list.Checks, probeStretch(s))
	}

	proofs, failedAt := map[string]bool{}, map[string]int64{}
	for i := range checks {
		c := &checks[i]
		if !c.Address.IsValid() && !c.Monitor.Invert {
			proofs[c.ID] = true
		}
		if at, failing := e.failedAt[c.ID]; failing {
			failedAt[c.ID] = at
		}
	}

	e.list, e.checks = list, checks
	e.proofs, e.failedAt = proofs, failedAt
	e.mu.Unlock()

	set(checks)
}

// probeStretch returns the factor by which an edge lengthens the monitors' intervals, so that all edges together probe no
// more often than the voters.
func probeStretch(s *policy.State) int {
	voters := max(1, len(find.Voters(s, "")))
	return max(1, (len(find.Edges(s, ""))+voters-1)/voters)
}

// sparseChecks returns the checks that send probes, with their intervals multiplied by stretch. A first failure is still
// confirmed at the monitor's own pace. Failure rates are left out, because only the leader judges them.
func sparseChecks(checks []policy.Check, stretch int) []policy.Check {
	checks = slices.DeleteFunc(slices.Clone(checks), func(c policy.Check) bool { return c.Monitor.Signal != nil })
	for i := range checks {
		m := &checks[i].Monitor
		m.MaxFailureRate = nil
		checks[i].Neighbourhood = ""

		if stretch > 1 {
			m.Confirm = cmp.Or(m.Confirm, m.Interval)
			m.Interval *= units.Duration(stretch)
			m.Rise = (m.Rise + stretch - 1) / stretch
		}
	}
	return checks
}

// Record notes the result of a probe. The prober must call it for each sample.
func (e *EdgeProbes) Record(check string, s policy.Sample) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.list == nil {
		return
	}

	if s.OK {
		delete(e.failedAt, check)
		if e.proofs[check] {
			e.passedAt = max(e.passedAt, s.Started)
		}
		return
	}

	if at, failing := e.failedAt[check]; !failing || at == never {
		e.failedAt[check] = s.Started
	}

	// Otherwise the first probe that passes after an outage of the network would prove all the others dead.
	if e.allFail() {
		for id := range e.failedAt {
			if !e.counts(id) {
				e.failedAt[id] = never
			}
		}
	}
}

// allFail reports whether the latest probe of every proof has failed. The caller must hold e.mu.
func (e *EdgeProbes) allFail() bool {
	if len(e.failedAt) < len(e.proofs) {
		return false
	}

	for id := range e.proofs {
		if _, failing := e.failedAt[id]; !failing {
			return false
		}
	}
	return true
}

// counts reports whether a check is failing, and a proof has passed since that began. The caller must hold e.mu.
func (e *EdgeProbes) counts(check string) bool {
	at, failing := e.failedAt[check]
	return failing && at < e.passedAt
}

// withhold makes the opinions unknown that rest on failures which do not count. Addresses follow their endpoint.
func (e *EdgeProbes) withhold(opinions []policy.Opinion) {
	e.mu.Lock()
	defer e.mu.Unlock()

	doubtful := false
	for i := range opinions {
		o := &opinions[i]
		switch {
		case i >= len(e.checks) || e.checks[i].Key != o.Key: // the prober has yet to get the new list
			doubtful = true
		case !e.checks[i].Address.IsValid():
			doubtful = (o.Status != policy.Up || o.Against > 0) && !e.counts(e.checks[i].ID)
		}

		if doubtful {
			o.Status, o.Against = policy.Unknown, 0
		}
	}
}
