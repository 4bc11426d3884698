package status

import (
	"github.com/meridian-gtm/meridian/policy/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// receiverProblems returns a line for each receiver whose last delivery failed. It waits for the leader.
func (from Sources) receiverProblems() (list []problem) {
	if from.State.Receivers.Len() == 0 {
		return nil
	}

	notifications, err := from.Notifications()
	if err != nil {
		return []problem{{rank: rankWarning, StatusProblem: api.StatusProblem{
			Kind: "notification", Tone: toneUnknown, Summary: "It is not known whether notifications are delivered", Cause: "the leader did not answer",
			Next: "To ask it again", Command: "meridian notify deliveries", Manual: manualDelivery,
		}}}
	}

	for _, r := range notifications.Receivers {
		if r.Failing == "" {
			continue
		}

		list = append(list, problem{rank: rankWarning, StatusProblem: api.StatusProblem{
			Kind: "notification", Tone: toneDegraded, Summary: "Notifications to " + r.Name + " are failing", Cause: r.Failing,
			Next: "Repair the receiver, and then send it a test", Command: "meridian notify test " + wording.ShellQuote(r.Name), Manual: manualDelivery,
		}})
	}
	return list
}
