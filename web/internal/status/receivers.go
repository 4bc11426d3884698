package status

import (
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// receiverProblems returns a line for each receiver whose last delivery failed, or a note if there is no receiver.
// It waits for the leader.
func (from Sources) receiverProblems() (list []problem) {
	switch {
	case from.State.Receivers.Len() > 0:
	case from.State.Services.Len() == 0:
		return nil
	default:
		return []problem{{rank: rankAdvice,
			Kind: "set-up", Tone: toneUnknown, Summary: "Nobody is told of a failure", Cause: "no email, chat or pager is set up",
			Next: "Add one, unless you alert on the metrics", Command: "meridian notify add --help", Manual: manualReceivers}}
	}

	notifications, err := from.Notifications()
	if err != nil {
		return []problem{{rank: rankWarning,
			Kind: "notification", Tone: toneUnknown, Summary: "It is not known whether notifications are delivered", Cause: "the leader did not answer",
			Next: "To ask it again", Command: "meridian notify deliveries", Manual: manualDelivery}}
	}

	for _, r := range notifications.Receivers {
		if r.Failing == "" {
			continue
		}

		list = append(list, problem{rank: rankWarning,
			Kind: "notification", Tone: toneDegraded, Summary: "Notifications to " + r.Name + " are failing", Cause: r.Failing,
			Next: "Repair the cause, and then send a test", Command: "meridian notify test " + wording.ShellQuote(r.Name), Manual: manualDelivery})
	}
	return list
}
