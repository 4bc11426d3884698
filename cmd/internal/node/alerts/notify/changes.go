package notify

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// maxSuspectServices is how many of a notice's services are searched for a recent change.
const maxSuspectServices = 5

// The kinds of notice about a large loss of names.
const (
	namesLost     = "names-lost"
	namesRestored = "names-restored"
)

// addNameLosses adds a notice for each new large loss of names, and one for each that has been repaired.
func (l *noticeList) addNameLosses(old, next *policy.State) {
	for id, loss := range next.NameLosses.All {
		before, known := old.NameLosses.Get(id)
		if known && before.Restored == loss.Restored {
			continue
		}

		key := fmt.Sprint(namesLost, "/", loss.Index)
		text, undo := wording.NameLoss(next, loss)
		if undo != "" {
			undo = ". If that was not intended: " + undo
		}

		v := notification.Notice{Event: "config", What: namesLost, Severity: notification.Warning, Key: key, Text: text + undo}
		v = stampNotice(next, v, loss.At)
		if !known {
			l.notices = append(l.notices, v)
		}
		if loss.Restored {
			l.notices = append(l.notices, recovery(next, v, namesRestored, "resolved: "+text, time.Unix(0, next.Clock)))
		}
	}
}

// tellRemoved sends a receiver that was removed between two states the losses of names and the changes of access between
// them. A change that deletes everything would otherwise leave nobody to hear of it.
func (n *Notifier) tellRemoved(ctx context.Context, r *notification.Receiver, old, next *policy.State) {
	l := noticeList{state: next}
	l.addNameLosses(old, next)
	l.addAccess(old, next)

	list := slices.DeleteFunc(l.notices, func(v notification.Notice) bool { return !r.Wants(&v) })
	if len(list) > 0 && r.PagerDuty == nil {
		deadline := time.Now().Add(retryFor)
		retry(ctx, deadline, func() attempt { return n.deliver(ctx, r, list, deadline) })
		n.forgetStatus(ctx, r.Name)
	}
}

// withSuspects adds to each firing notice the change that came shortly before its problem, if there is one.
func withSuspects(s *policy.State, list []notification.Notice) []notification.Notice {
	suspects := assess.SuspectsIn(s)
	for i, v := range list {
		if !v.Firing {
			continue
		}
		if advice, suspect := describeSuspect(suspects, v); advice != "" {
			list[i].Text = strings.TrimSuffix(v.Text, ".") + ". " + advice
			list[i].Suspect = suspect
		}
	}
	return list
}

// describeSuspect returns a problem's ordinary remedy and the change that came shortly before it, or "" if none did.
// suspect is the sentence in that advice which names the change.
func describeSuspect(suspects *assess.Suspects, v notification.Notice) (advice, suspect string) {
	target, remedy := v.Key, "Repair it"
	if v.Event == "service" { // one key may stand for several services
		target, remedy = "", "Bring a server back"
	}
	if strings.HasPrefix(v.Key, string(assess.NameHidden)) {
		remedy = "Delete those records, or the service"
	}

	found := suspects.Find(v.At, target, v.Services[:min(len(v.Services), maxSuspectServices)])
	if found.Revision == 0 {
		return "", ""
	}
	return fmt.Sprintf("%s. %s. If that is the cause: meridian undo %d", remedy, found, found.Revision), found.String()
}
