package events

import (
	"fmt"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// EmitChanges emits events for the differences between two consecutively published states, and notes the change.
func (log *Log) EmitChanges(old, next *policy.State) {
	if differs(old, next) {
		log.NoteChange()
	}

	if old.Verdicts.Sum() != next.Verdicts.Sum() {
		log.emitVerdicts(old, next)
	}
	if old.Primaries.Sum() != next.Primaries.Sum() || old.Handovers.Sum() != next.Handovers.Sum() {
		log.emitPrimaries(old, next)
	}
	if old.Controls.Sum() != next.Controls.Sum() {
		log.emitControls(old, next)
	}
	if old.Drills.Sum() != next.Drills.Sum() {
		log.emitDrills(old, next)
	}
	if old.Signals.Sum() != next.Signals.Sum() {
		log.emitSignals(old, next)
	}
	if old.Sheds.Sum() != next.Sheds.Sum() {
		log.emitShedding(old, next)
	}
	if old.Resolutions.Sum() != next.Resolutions.Sum() {
		log.emitResolutions(old, next)
	}
	if old.ConfigRevision != next.ConfigRevision {
		log.Emit(notification.Event{Type: "config", Index: next.Index, Text: fmt.Sprintf("configuration changed (revision %d)", next.ConfigRevision)})
	}

	log.emitSecondaryZones(old, next)
	log.emitSignings(old, next)
	if old.Zones.Sum() != next.Zones.Sum() {
		log.emitZones(old, next)
	}

	if old.Members.Sum() != next.Members.Sum() {
		log.emitMembers(old, next)
	}
}

// emitMembers emits events for members that have joined, were removed, or have changed their vote or presence.
func (log *Log) emitMembers(old, next *policy.State) {
	emit := func(m policy.Member, format string) {
		log.Emit(notification.Event{Type: "member", Index: next.Index, Object: "member/" + m.Node, Data: m, Text: fmt.Sprintf(format, m.Node)})
	}

	for id, m := range next.Members.All {
		was, known := old.Members.Get(id)
		switch {
		case !known:
			emit(m, "node %s has joined")
		case m.Voter && !was.Voter:
			emit(m, "node %s is now a voter")
		case !m.Voter && was.Voter:
			emit(m, "node %s is no longer a voter")
		case m.Absent && !was.Absent:
			emit(m, "agent %s is absent: others take over its probes")
		case !m.Absent && was.Absent:
			emit(m, "agent %s is reporting again, and its votes count")
		}
	}

	for id, m := range old.Members.All {
		if !next.Members.Has(id) {
			emit(m, "node %s was removed")
		}
	}
}

// emitDrills emits events for drills that are new, have changed phase or have new timeline entries.
func (log *Log) emitDrills(old, next *policy.State) {
	for id, r := range next.Drills.All {
		was, _ := old.Drills.Get(id)
		if was.Seq == r.Seq && was.Phase == r.Phase {
			continue
		}

		kind := r.Noun()
		if r.Practice {
			kind = "practice run"
		}

		text := fmt.Sprintf("%s %s (%s) %s", kind, id, r.Plan.Name, wording.DrillPhase(r.Phase))
		if n := len(r.Timeline); n > 0 {
			if results := strings.TrimPrefix(wording.WithTokenNames(next, r.Timeline[n-1].Text), r.Phase+": "); results != r.Phase {
				text += ": " + results
			}
		}
		log.Emit(notification.Event{Type: "drill", Index: next.Index, Object: "drill/" + id, Text: text})
	}
}

// emitSignals emits events for signals that changed status, became stale or fresh, or were deleted.
func (log *Log) emitSignals(old, next *policy.State) {
	emit := func(v policy.Signal, format string, args ...any) {
		log.Emit(notification.Event{Type: "signal", Index: next.Index, Object: policy.SignalVantagePrefix + v.Name, Data: v, Text: fmt.Sprintf("signal "+v.Name+" "+format, args...)})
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
