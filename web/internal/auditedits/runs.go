package auditedits

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// runDecisions says, by kind of change, what a person did to a run. The other changes of a run are the leader's.
var runDecisions = map[string]string{
	"drill.start": "started", "drill.outage": "started", "failover.start": "started", "drill.approve": "approved",
	"drill.abort": "aborted", "failover.retry": "retried a step of", "failover.skip": "skipped a step of",
}

// phaseVerbs says what a run did when it entered a phase.
var phaseVerbs = map[string]string{
	policy.DrillApproval: "asked for approval", policy.DrillPreflight: "began its checks", policy.DrillPaused: "paused",
	policy.DrillWindow: "began to wait for cached answers to expire", policy.DrillHolding: "began its hold",
	policy.DrillRecovering: "began to wait for its clients to return",
	policy.DrillDone:       "finished", policy.DrillAborted: "was aborted", policy.DrillFailed: "failed",
	policy.DrillSkipped: "was skipped", policy.DrillExpired: "ran out of time",
}

// An auditedRun is a run as the audit log has it.
type auditedRun struct {
	ID, Plan, Phase, Actor, Reason string
	Real                           bool
}

// SummarizeRun says in one line what an audit entry did to a drill or a real failover, and who had started that. For the
// leader's steps, which have no reason of their own, it also returns the run's. It returns "" for any other entry. name
// returns what people call an actor.
func SummarizeRun(s *policy.State, e auditlog.Entry, after map[string]json.RawMessage, name func(actor string) string) (summary, reason string) {
	if family, _, _ := strings.Cut(e.Kind, "."); (family != "drill" && family != "failover") || e.Refused != "" {
		return "", ""
	}

	run := runOf(s, e, after)
	if run.ID == "" {
		return "", ""
	}

	subject := "drill " + run.ID + " (" + run.Plan + ")"
	if run.Real {
		subject = "failover " + run.ID + " (" + run.Plan + ")"
	}

	did := controlChanges(e, after)
	if verb, ok := runDecisions[e.Kind]; ok {
		if len(did) == 0 {
			return verb + " " + subject, ""
		}
		return verb + " " + subject + ", which " + strings.Join(did, ", "), ""
	}

	switch verb := phaseVerbs[run.Phase]; {
	case len(did) > 0:
	case beganOutage(s, run.ID, e):
		did = []string{"began a simulated outage"}
	case verb != "":
		did = []string{verb}
	default:
		did = []string{"recorded its progress"}
	}

	starter := name(run.Actor)
	if strings.HasPrefix(run.Actor, "node/") {
		starter = "its schedule"
	}
	return subject + " " + strings.Join(did, ", ") + "; started by " + starter, run.Reason
}

// runOf returns the run that an entry is about, or the zero value. Its Phase is set only if the entry changed the run.
func runOf(s *policy.State, e auditlog.Entry, after map[string]json.RawMessage) auditedRun {
	id, named := strings.CutPrefix(e.Object, "drill/")
	for _, edit := range e.Edits {
		// An entry can also end another run, or drop old ones.
		own := edit.Object == e.Object || (!named && edit.Before == nil)

		var run auditedRun
		if own && strings.HasPrefix(edit.Object, "drill/") && json.Unmarshal(after[edit.ID()], &run) == nil {
			return run
		}
	}

	if r := s.Drills.Ref(id); r != nil {
		return auditedRun{ID: id, Plan: r.Plan.Name, Actor: r.Actor, Reason: r.Reason, Real: r.Real}
	}
	if v := s.Reports.Ref(id); v != nil {
		return auditedRun{ID: id, Plan: v.Plan, Actor: v.Actor, Reason: v.Reason, Real: v.Real}
	}
	return auditedRun{}
}

// beganOutage reports whether an entry added the control of a run's simulated outage. The audit log cannot show that
// control once the nodes have detected the outage, because that changes it without an entry.
func beganOutage(s *policy.State, id string, e auditlog.Entry) bool {
	var steps []policy.DrillStepRun
	if r := s.Drills.Ref(id); r != nil {
		steps = r.Steps
	} else if v := s.Reports.Ref(id); v != nil {
		steps = v.Steps
	}

	for _, step := range steps {
		added := func(edit auditlog.Edit) bool {
			return edit.Before == nil && slices.Contains(step.Controls, strings.TrimPrefix(edit.Object, "control/"))
		}
		if step.Kind == policy.StepOutage && slices.ContainsFunc(e.Edits, added) {
			return true
		}
	}
	return false
}

// controlChanges says what a run's entry did to traffic, as in "drained region/us-east".
func controlChanges(e auditlog.Entry, after map[string]json.RawMessage) (list []string) {
	for _, edit := range e.Edits {
		if !strings.HasPrefix(edit.Object, "control/") {
			continue
		}

		value := after[edit.ID()]
		if value == nil {
			value = edit.Before
		}

		var c policy.Control
		if json.Unmarshal(value, &c) != nil {
			continue
		}
		if verb := controlVerb(&c, edit); verb != "" {
			list = append(list, verb+" "+c.Target)
		}
	}

	slices.Sort(list)
	list = slices.Compact(list)
	return message.ShortenedOf(list[:min(len(list), maxSummaryObjects)], len(list))
}

// controlVerb returns the words that precede a control's target, or "" if its edit moved nobody.
func controlVerb(c *policy.Control, edit auditlog.Edit) string {
	added, removed := edit.Before == nil, edit.After == ""
	switch {
	case c.Phase == policy.Imminent && added:
		return "lowered the TTLs for"
	case c.Phase == policy.Imminent:
		return ""
	case c.Action != policy.Drain && added:
		return "began a simulated outage of"
	case c.Action != policy.Drain && removed:
		return "ended the simulated outage of"
	case c.Action != policy.Drain:
		return ""
	case removed:
		return "undrained"
	case c.Phase == policy.Returning:
		return "began to undrain"
	case c.Phase == policy.InForce:
		return "drained"
	}
	return "began to drain"
}
