package web

import (
	"encoding/json"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/web/internal/auditedits"
)

// entrySummary holds the details that a client needs to describe an audit entry in one line.
type entrySummary struct {
	objectName, reason string
	action, target     string // of the control, if there is exactly one
	scheduled          bool   // the entry created that control, to start later
	practice           bool
	run                string // what it did to a drill or a real failover
	runReason          string // why that was started, if the entry is one of its steps
}

// summarizeEntry extracts the one-line details from an audit entry and its edits.
func (s *server) summarizeEntry(state *policy.State, e auditlog.Entry, after map[string]json.RawMessage) entrySummary {
	run, runReason := auditedits.SummarizeRun(state, e, after, s.displayName)
	summary := entrySummary{reason: e.Reason, run: run, runReason: runReason}
	if at := strings.LastIndex(e.Reason, " (by "); at >= 0 && e.Kind == "draft.publish" { // publishing appends the author
		summary.reason = e.Reason[:at] + s.replaceTokenIDs(e.Reason[at:])
	}

	switch kind, id, _ := strings.Cut(e.Object, "/"); kind {
	case "token":
		summary.objectName = s.actorName(id)
	case "drill":
		run, _ := state.Drills.Get(id)
		summary.practice = run.Practice
	}

	controls := 0
	for _, edit := range e.Edits {
		value := edit.Before
		if value == nil {
			value = after[edit.ID()]
		}

		var fields struct {
			Action, Target string
			StartsAt       int64
			Practice       bool
		}

		switch kind, _, _ := strings.Cut(edit.Object, "/"); {
		case kind == "control" && json.Unmarshal(value, &fields) == nil:
			controls++
			summary.action, summary.target = fields.Action, fields.Target
			summary.scheduled = edit.Before == nil && fields.StartsAt > e.Clock
		case kind == "drill" && edit.After != "" && json.Unmarshal(value, &fields) == nil: // not an old run being dropped
			summary.practice = fields.Practice
		}
	}

	if controls > 1 {
		summary.action = ""
		summary.target = ""
		summary.scheduled = false
	}
	return summary
}
