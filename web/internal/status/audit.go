package status

import (
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

const manualRetention = "/docs/change/configuration#how-long-the-audit-log-is-kept"

// auditAdvice returns a line if changes are so frequent that the history will be short.
func auditAdvice(from Sources) []problem {
	flood, found := assess.FindAuditFlood(from.State, from.Clock)
	if !found {
		return nil
	}

	p := api.StatusProblem{
		Kind: "set-up", Tone: toneUnknown,
		Summary: "At the current pace of changes, undo, rollback and the complete audit log reach back only " + roughly(flood.Reach),
		Next:    "Slow the writer down, or export the log more often. To see the changes", Command: "meridian audit", Manual: manualRetention,
	}
	if flood.Actor != "" {
		p.Cause = "most are by " + wording.Actor(from.State, flood.Actor)
	}
	return []problem{{rank: rankAdvice, StatusProblem: p}}
}
