package node

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/notify"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/wording"
)

// maxEvents is how many events a node keeps for subscribers that reconnect.
const maxEvents = 1024

// eventLog holds a node's recent events and wakes their subscribers.
type eventLog struct {
	node string

	mu             sync.Mutex
	seq            uint64
	ring           []policy.Event                  // oldest first; only the last backlog entries are served
	added          chan struct{}                   // closed when an event is added
	verdictChanges map[string][]policy.VerdictEdge // recent verdict changes by check, newest first

	saveVerdictChange func(policy.VerdictEdge) // saves a verdict change without blocking; may be nil
}

// maxChangesPerCheck is how many verdict changes a node remembers for each check.
const maxChangesPerCheck = 8

// newEventLog returns an empty log for the node with the given label.
func newEventLog(node string) *eventLog {
	// Sequence numbers keep growing across restarts, so a subscriber that reconnects misses no new event.
	return &eventLog{node: node, seq: uint64(time.Now().UnixMilli()) << 10, added: make(chan struct{}), verdictChanges: map[string][]policy.VerdictEdge{}}
}

// emit adds an event, setting its sequence number, time and node.
func (e *eventLog) emit(ev policy.Event) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.seq++
	ev.Seq, ev.At, ev.Node = e.seq, time.Now(), e.node
	if e.ring = append(e.ring, ev); len(e.ring) >= 2*maxEvents { // trim rarely, so that a storm of verdicts does not copy it each time
		e.ring = append(e.ring[:0:0], e.ring[len(e.ring)-maxEvents:]...)
	}
	close(e.added)
	e.added = make(chan struct{})
}

// since returns the events after seq, and a channel that is closed when there are more.
func (e *eventLog) since(seq uint64) ([]policy.Event, <-chan struct{}) {
	e.mu.Lock()
	defer e.mu.Unlock()
	i, first := len(e.ring), max(0, len(e.ring)-maxEvents)
	for i > first && e.ring[i-1].Seq > seq {
		i--
	}
	return append([]policy.Event(nil), e.ring[i:]...), e.added
}

// subscribe returns a channel of the events after seq, followed by new ones, until ctx is done.
func (e *eventLog) subscribe(ctx context.Context, seq uint64) <-chan policy.Event {
	out := make(chan policy.Event)
	go func() {
		defer close(out)
		for {
			list, more := e.since(seq)
			for _, ev := range list {
				select {
				case out <- ev:
					seq = ev.Seq
				case <-ctx.Done():
					return
				}
			}
			select {
			case <-more:
			case <-ctx.Done():
				return
			}
		}
	}()
	return out
}

// controlText describes a control that is new or has entered another phase.
func controlText(s *policy.State, c policy.Control) string {
	switch c.Phase {
	case policy.Planned:
		return fmt.Sprintf("%s scheduled a %s of %s for %s: %s", wording.Actor(s, c.Actor), c.Action, c.Target, time.Unix(0, c.StartsAt).UTC().Format(time.RFC3339), c.Reason)
	case policy.Near:
		return fmt.Sprintf("%s of %s starts soon: services with a TTL range now use their minimum TTL", c.Action, c.Target)
	case policy.Refused:
		return fmt.Sprintf("planned %s of %s was refused: %s", c.Action, c.Target, wording.Named(s, c.Problem))
	}
	return wording.Control(s, c)
}

// stepText describes a gradual control that has advanced, paused, resumed or turned back.
func stepText(s *policy.State, c, was policy.Control) string {
	switch {
	case c.Phase == policy.Paused:
		return fmt.Sprintf("%s of %s paused with %d %% of its traffic left: %s", c.Action, c.Target, c.Kept(), wording.Named(s, c.Problem))
	case c.Phase == policy.Returning && was.Phase != policy.Returning && c.Problem != "":
		return fmt.Sprintf("%s of %s is rolling back, now at %d %% of its traffic: %s", c.Action, c.Target, c.Kept(), wording.Named(s, c.Problem))
	case c.Phase == policy.Returning:
		return fmt.Sprintf("%s of %s is being lifted, now at %d %% of its traffic", c.Action, c.Target, c.Kept())
	case c.Phase == policy.Ramping && was.Phase == policy.Paused && was.Kept() == c.Kept():
		return fmt.Sprintf("%s of %s resumed", c.Action, c.Target)
	}
	return fmt.Sprintf("%s of %s: %d %% of its traffic left (step %d of %d)", c.Action, c.Target, c.Kept(), c.Ramp.Done, len(c.Ramp.Steps))
}

// emitControls emits events for controls that were created, have advanced or have ended.
func (e *eventLog) emitControls(old, next *policy.State) {
	for id, c := range next.Controls.All {
		was, ok := old.Controls.Get(id)
		text := ""
		switch {
		case !ok || was.Phase != c.Phase && c.Ramp == nil || c.Ramp != nil && (was.Phase == policy.Planned || was.Phase == policy.Near):
			text = controlText(next, c)
		case was.Phase != c.Phase || was.Kept() != c.Kept():
			text = stepText(next, c, was)
		case was.Problem != c.Problem && c.Problem != "":
			text = fmt.Sprintf("%s of %s: %s", c.Action, c.Target, wording.Named(next, c.Problem))
		}
		if text != "" {
			e.emit(policy.Event{Type: "control", Index: next.Index, Object: "control/" + id, Data: c, Text: text})
		}
	}
	for id, c := range old.Controls.All {
		if next.Controls.Has(id) {
			continue
		}
		why, ok := notify.ControlEnd(next, c)
		if !ok {
			continue
		}
		if c.Phase == policy.Returning && c.Problem != "" {
			why = "rolled back: " + wording.Named(next, c.Problem)
		}
		e.emit(policy.Event{Type: "control", Index: next.Index, Object: "control/" + id, Data: c,
			Text: fmt.Sprintf("%s of %s %s", c.Action, c.Target, why)})
	}
}

// emitChanges emits events for the differences between two consecutively published states.
func (e *eventLog) emitChanges(old, next *policy.State) {
	if old.Verdicts.Sum() != next.Verdicts.Sum() {
		e.emitVerdicts(old, next)
	}
	if old.Primaries.Sum() != next.Primaries.Sum() || old.Handovers.Sum() != next.Handovers.Sum() {
		e.emitPrimaries(old, next)
	}
	if old.Controls.Sum() != next.Controls.Sum() {
		e.emitControls(old, next)
	}
	if old.Drills.Sum() != next.Drills.Sum() {
		e.emitDrills(old, next)
	}
	if old.Signals.Sum() != next.Signals.Sum() {
		e.emitSignals(old, next)
	}
	if old.Resolutions.Sum() != next.Resolutions.Sum() {
		e.emitResolutions(old, next)
	}
	if old.ConfigRevision != next.ConfigRevision {
		e.emit(policy.Event{Type: "config", Index: next.Index, Text: fmt.Sprintf("configuration changed (revision %d)", next.ConfigRevision)})
	}
	e.emitSecondaryZones(old, next)
	e.emitSignings(old, next)
	if old.Zones.Sum() != next.Zones.Sum() {
		e.emitZones(old, next)
	}
	if old.Members.Sum() != next.Members.Sum() {
		for id, m := range next.Members.All {
			if was, ok := old.Members.Get(id); !ok {
				e.emit(policy.Event{Type: "member", Index: next.Index, Object: "member/" + m.Node, Data: m, Text: fmt.Sprintf("node %s has joined", m.Node)})
			} else if was.Voter != m.Voter {
				text := "node %s is no longer a voter"
				if m.Voter {
					text = "node %s is now a voter"
				}
				e.emit(policy.Event{Type: "member", Index: next.Index, Object: "member/" + m.Node, Data: m, Text: fmt.Sprintf(text, m.Node)})
			} else if was.Absent != m.Absent {
				text := "agent %s is reporting again, and its votes count"
				if m.Absent {
					text = "agent %s is absent: other vantages take over its probes"
				}
				e.emit(policy.Event{Type: "member", Index: next.Index, Object: "member/" + m.Node, Data: m, Text: fmt.Sprintf(text, m.Node)})
			}
		}
		for id, m := range old.Members.All {
			if !next.Members.Has(id) {
				e.emit(policy.Event{Type: "member", Index: next.Index, Object: "member/" + m.Node, Data: m, Text: fmt.Sprintf("node %s was removed", m.Node)})
			}
		}
	}
}

// emitDrills emits events for drills that are new, have changed phase or have new timeline entries.
func (e *eventLog) emitDrills(old, next *policy.State) {
	for id, r := range next.Drills.All {
		was, _ := old.Drills.Get(id)
		if was.Seq == r.Seq && was.Phase == r.Phase {
			continue
		}
		kind := "drill"
		if r.Practice {
			kind = "practice run"
		}
		text := fmt.Sprintf("%s %s (%s) %s", kind, id, r.Plan.Name, wording.DrillPhase(r.Phase))
		if n := len(r.Timeline); n > 0 {
			if results := strings.TrimPrefix(wording.Named(next, r.Timeline[n-1].Text), r.Phase+": "); results != r.Phase {
				text += ": " + results
			}
		}
		e.emit(policy.Event{Type: "drill", Index: next.Index, Object: "drill/" + id, Text: text})
	}
}

// emitSignals emits events for signals that changed status, became stale or fresh, or were deleted.
func (e *eventLog) emitSignals(old, next *policy.State) {
	emit := func(v policy.Signal, format string, args ...any) {
		e.emit(policy.Event{Type: "signal", Index: next.Index, Object: policy.SignalVoice + v.Name, Data: v, Text: fmt.Sprintf("signal "+v.Name+" "+format, args...)})
	}
	for name, v := range next.Signals.All {
		was, ok := old.Signals.Get(name)
		switch {
		case v.Stale && !was.Stale:
			emit(v, "is stale: it was last set at %s and is valid for %v", time.Unix(0, v.At).UTC().Format(time.RFC3339), v.MaxAge)
		case v.Stale:
		case !ok:
			emit(v, "is %s, first set by %s%s", v.Status, wording.Actor(next, v.Actor), reasonSuffix(v.Reason))
		case v.Status != was.Status:
			emit(v, "is %s (was %s), set by %s%s", v.Status, was.Status, wording.Actor(next, v.Actor), reasonSuffix(v.Reason))
		case was.Stale:
			emit(v, "was refreshed by %s and is %s%s", wording.Actor(next, v.Actor), v.Status, reasonSuffix(v.Reason))
		}
	}
	for name, v := range old.Signals.All {
		if !next.Signals.Has(name) {
			emit(v, "was deleted")
		}
	}
}

// reasonSuffix returns ": " and the reason, or "" if there is none.
func reasonSuffix(reason string) string {
	if reason == "" {
		return ""
	}
	return ": " + reason
}

// emitVerdicts emits events for verdicts that changed status or circuit state. The steps of a ramp produce none.
func (e *eventLog) emitVerdicts(old, next *policy.State) {
	for id, v := range next.Verdicts.All {
		was, _ := old.Verdicts.Get(id)
		if v.Resumed && !was.Resumed {
			e.emit(policy.Event{Type: "verdict", Index: next.Index, Object: endpointOfCheck(id), Data: v,
				Text: fmt.Sprintf("%s was resumed: it comes up when the vantages agree", endpointOfCheck(id))})
		}
		if was.Status == v.Status && was.Circuit() == v.Circuit() {
			continue
		}
		edge := policy.VerdictEdge{Edge: policy.Edge{Verdict: v, Was: was.Status}, Circuit: v.Circuit(), Index: next.Index, At: time.Unix(0, next.Clock).UTC()}
		endpoint := endpointOfCheck(id)
		text := fmt.Sprintf("%s is back at full weight: circuit %s", endpoint, v.Circuit())
		if was.Status != v.Status {
			edge.At = time.Unix(0, v.Since).UTC()
			text = fmt.Sprintf("%s is %s, was %s: circuit %s (%s)", endpoint, v.Status, was.Status, orUnknown(v.Circuit()), describeBallots(v))
		}
		e.recordVerdictChange(edge)
		e.emit(policy.Event{Type: "verdict", Index: next.Index, Object: endpoint, Data: edge, Text: text})
	}
	if old.Verdicts.Len() > next.Verdicts.Len() {
		e.mu.Lock()
		maps.DeleteFunc(e.verdictChanges, func(id string, _ []policy.VerdictEdge) bool { return !next.Verdicts.Has(id) })
		e.mu.Unlock()
	}
}

func orUnknown(circuit string) string {
	if circuit == "" {
		return "unknown"
	}
	return circuit
}

// recordVerdictChange adds a verdict change to its check's recent history, and passes it on to be saved.
func (e *eventLog) recordVerdictChange(edge policy.VerdictEdge) {
	if e.saveVerdictChange != nil {
		e.saveVerdictChange(edge)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	kept := e.verdictChanges[edge.Check]
	e.verdictChanges[edge.Check] = append([]policy.VerdictEdge{edge}, kept[:min(len(kept), maxChangesPerCheck-1)]...)
}

// recentChanges returns the latest changes of a check's verdict since this process started, newest first.
func (e *eventLog) recentChanges(check string) []policy.VerdictEdge {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.verdictChanges[check] // the slice is replaced, never modified
}

// emitZones emits events for zones that were created, changed or deleted.
func (e *eventLog) emitZones(old, next *policy.State) {
	for key, z := range next.Zones.All {
		if was, ok := old.Zones.Get(key); !ok || was.Rev != z.Rev {
			e.emit(policy.Event{Type: "zone", Index: next.Index, Object: "zone/" + z.Name.String(),
				Text: fmt.Sprintf("zone %s is at revision %d with %d records", z.Name, z.Rev, z.Records)})
		}
	}
	for key, z := range old.Zones.All {
		if !next.Zones.Has(key) {
			e.emit(policy.Event{Type: "zone", Index: next.Index, Object: "zone/" + z.Name.String(), Text: fmt.Sprintf("zone %s was deleted", z.Name)})
		}
	}
}

// endpointOfCheck returns the ID of the endpoint that a check ID refers to.
func endpointOfCheck(check string) string {
	endpoint, _, _ := strings.Cut(check, "@")
	return "endpoint/" + endpoint
}

// describeBallots summarizes the votes behind a verdict: how many vantages agreed and one error that they saw, or the signal
// that decided it.
func describeBallots(v policy.Verdict) string {
	if b, ok := policy.SignalBallot(v.Ballots); ok {
		return b.Vantage + reasonSuffix(b.Error)
	}
	agreed, saw := 0, ""
	for _, b := range v.Ballots {
		if b.Absent == "" && b.Status == v.Status {
			agreed++
			if saw == "" && v.Status == policy.Down {
				saw = b.Error
			}
		}
	}
	text := fmt.Sprintf("%d of %d vantages", agreed, len(v.Ballots))
	if saw != "" {
		text += ": " + saw
	}
	return text
}
