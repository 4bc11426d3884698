package events

import (
	"fmt"
	"maps"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// emitVerdicts emits events for verdicts that changed status or circuit state. The steps of a ramp produce none.
func (log *Log) emitVerdicts(old, next *policy.State) {
	servers := wording.ServersOf(next)
	for id, v := range next.Verdicts.All {
		was, _ := old.Verdicts.Get(id)
		if policy.IsAddressCheck(id) {
			log.emitAddress(next, was, v)
			continue
		}

		if v.Resumed && !was.Resumed {
			log.Emit(notification.Event{Type: "verdict", Index: next.Index, Object: find.EndpointOfCheck(id), Data: v,
				Text: servers.Target(find.EndpointOfCheck(id)) + " was resumed: it comes up when its probes pass"})
		}
		if was.Failures.Unreliable() != v.Failures.Unreliable() && v.Status != policy.Unknown {
			log.emitReliability(next, v)
		}
		if was.Status == v.Status && was.Circuit() == v.Circuit() {
			continue
		}

		edge := policy.VerdictEvent{Verdict: v, Was: was.Status, Circuit: v.Circuit(), Index: next.Index, At: time.Unix(0, next.Clock).UTC()}
		endpoint := find.EndpointOfCheck(id)
		text := servers.Target(endpoint) + " is back at full weight"
		if was.Status != v.Status {
			edge.At = time.Unix(0, v.Since).UTC()
			text = fmt.Sprintf("%s is %s (%s)", servers.Target(endpoint), v.Status, describeBallots(v))
		}

		log.recordVerdictChange(edge)
		log.Emit(notification.Event{Type: "verdict", Index: next.Index, Object: endpoint, Data: edge, Text: text})
	}

	if old.Verdicts.Len() > next.Verdicts.Len() {
		log.mu.Lock()
		maps.DeleteFunc(log.verdictChanges, func(id string, _ []policy.VerdictEvent) bool { return !next.Verdicts.Has(id) })
		log.mu.Unlock()
	}
}

// emitAddress emits the event for an address that has gone down or come back. A hostname's new address has none for
// coming up.
func (log *Log) emitAddress(s *policy.State, was, v policy.Verdict) {
	if (was.Status == policy.Down) == (v.Status == policy.Down) {
		return
	}

	endpoint := find.EndpointOfCheck(v.Check)
	_, address := policy.SplitCheckID(v.Check)
	text := fmt.Sprintf("address %s of %s is %s (%s)", address, wording.ServersOf(s).Target(endpoint), v.Status, describeBallots(v))
	log.Emit(notification.Event{Type: "address", Index: s.Index, Object: endpoint, Data: v, Text: text})
}

// emitReliability emits the event for a check that has become unreliable, or is no longer so.
func (log *Log) emitReliability(s *policy.State, v policy.Verdict) {
	endpoint := find.EndpointOfCheck(v.Check)
	server := wording.ServersOf(s).Target(endpoint)
	text := server + " is no longer unreliable"
	if v.Failures.Unreliable() {
		text = server + " is " + v.Failures.Text()
	}

	edge := policy.VerdictEvent{Verdict: v, Was: v.Status, Circuit: v.Circuit(), Index: s.Index, At: time.Unix(0, s.Clock).UTC()}
	log.Emit(notification.Event{Type: "verdict", Index: s.Index, Object: endpoint, Data: edge, Text: text})
}

// recordVerdictChange adds a verdict change to its check's recent history, and passes it on to be saved.
func (log *Log) recordVerdictChange(edge policy.VerdictEvent) {
	if log.SaveVerdictChange != nil {
		log.SaveVerdictChange(edge)
	}
	log.mu.Lock()
	defer log.mu.Unlock()
	kept := log.verdictChanges[edge.Check]
	log.verdictChanges[edge.Check] = append([]policy.VerdictEvent{edge}, kept[:min(len(kept), maxChangesPerCheck-1)]...)
}

// RecentChanges returns the latest changes of a check's verdict since this process started, newest first.
func (log *Log) RecentChanges(check string) []policy.VerdictEvent {
	log.mu.Lock()
	defer log.mu.Unlock()
	return log.verdictChanges[check] // the slice is replaced, never modified
}

// describeBallots summarizes the votes behind a verdict: how many vantages agreed and one error that they saw, or the
// signal that decided it.
func describeBallots(v policy.Verdict) string {
	if b, ok := policy.SignalBallot(v.Ballots); ok {
		return b.Vantage + reasonSuffix(b.Error)
	}

	agreed, observed := 0, ""
	for _, b := range v.Ballots {
		if b.Absent == "" && b.Status == v.Status {
			agreed++
			if observed == "" && v.Status == policy.Down {
				observed = b.Error
			}
		}
	}

	text := fmt.Sprintf("seen from %d of %d locations", agreed, len(v.Ballots))
	if observed != "" {
		text = observed + ", " + text
	}
	return text
}
