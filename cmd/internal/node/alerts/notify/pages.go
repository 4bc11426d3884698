package notify

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// pageTiming holds the delays of pages, which tests shorten.
var pageTiming = paging.DefaultTiming

// duePages returns the pages to send now, given the notices that the receiver wants since the last step. It queues the
// events among those.
func (w *worker) duePages(fresh []notification.Notice, now time.Time) (list []notification.Notice) {
	all, facts := w.n.currentProblems(now)
	events, missed := sortOut(fresh)
	if !w.started && w.n.statusOf(w.receiver.Name).Failing != "" {
		clear(missed) // they are the last leader's backlog
	}

	var firing []paging.Problem
	for _, v := range all {
		if w.started {
			v.Age = 0
		}
		if v, ok := w.route(v, facts.conds[v.Key]); ok {
			firing = append(firing, v)
			delete(missed, v.Key)
		}
	}
	for _, v := range missed {
		v.Services = w.ownServices(v.Services)
		firing = append(firing, v)
	}

	w.started = true
	w.pager.Blind = slices.ContainsFunc(all, hidesFailures)
	w.pager.OriginAnswers = w.n.cfg.OriginAnswers != nil && w.n.cfg.OriginAnswers()
	due, brief := w.pager.Step(firing, facts, now)
	w.pager.Recovered(fresh)
	w.queue(slices.DeleteFunc(append(brief, events...), func(v notification.Notice) bool {
		return !w.receiver.Wants(&v) || (w.receiver.PagerDuty != nil && v.What != memberRemoved)
	}), now)

	for _, key := range due {
		if w.mayTry(key, now) {
			list = append(list, w.pager.Notice(key, facts, now))
		}
	}
	return list
}

// hidesFailures reports whether a problem keeps the cluster from noticing that a server is down.
func hidesFailures(v paging.Problem) bool {
	code, ok := strings.CutPrefix(v.Key, alarmKey)
	return ok && v.Severity == notification.Critical &&
		slices.Contains([]string{alarm.VerdictFrozen.Code, alarm.TooFewVantages.Code, alarm.Abstaining.Code, alarm.ProberStuck.Code}, code)
}

// sortOut returns the notices that need no page, and by key the problems that began and ended among the others. Those
// happened during an attempt, or while the leader changed.
func sortOut(fresh []notification.Notice) (events []notification.Notice, missed map[string]paging.Problem) {
	began := map[string]notification.Notice{}
	missed = map[string]paging.Problem{}
	for _, v := range fresh {
		switch first, ok := began[v.Key]; {
		case v.Firing:
			began[v.Key] = v
		case !v.Resolves, v.What == namesRestored, v.What == memberRemoved:
			events = append(events, v)
		case ok:
			missed[v.Key] = paging.Problem{Notice: first, Group: groupOf(first, first.Cause), Age: max(missed[v.Key].Age, v.At.Sub(first.At))}
		}
	}
	return events, missed
}

// route returns a problem as the receiver sees it, and whether it sees it at all. c is its condition, if it has one.
func (w *worker) route(v paging.Problem, c condition) (paging.Problem, bool) {
	v.Services, v.Harmed = w.ownServices(v.Services), w.ownServices(v.Harmed)
	if len(w.services) > 0 && len(v.Services) == 0 {
		return v, false
	}

	wanted := w.receiver.Wants(&v.Notice)

	// A problem has not ended because it was drained, or because it has become too grave for the route.
	if !wanted && (c.planned || v.Severity == notification.Critical) {
		before := v.Notice
		before.Severity = notification.Warning
		if c.planned {
			before.Severity = notification.Critical
		}
		wanted, v.Quiet = w.receiver.Wants(&before), true
	}
	return v, wanted
}

// ownServices returns those of some services that the receiver's route selects.
func (w *worker) ownServices(services []string) (own []string) {
	if len(w.services) == 0 {
		return services
	}

	for _, id := range services {
		if w.services[id] {
			own = append(own, id)
		}
	}
	return own
}

// record replicates the records of the pages if they have changed, given those that are about to be sent. If that
// fails and this node loses leadership before the next call, a page may have to be resolved by hand.
func (w *worker) record(ctx context.Context, sending []notification.Notice) {
	s := w.n.cfg.State()
	recorded, _ := s.Incidents.Get(w.receiver.Name)
	records := w.pager.Records(sending)
	if w.receiver.PagerDuty != nil && len(sending) == 0 {
		w.keepResolutions(records)
	}

	// Below feature.Pages, a leader of release 0.9.0 would never delete the records of other receivers.
	expected := w.receiver.PagerDuty != nil || s.Feature >= feature.Pages
	if expected && ctx.Err() == nil && !slices.Equal(records, recorded) {
		_ = w.n.cfg.Incidents(ctx, w.receiver.Name, records)
	}
}
