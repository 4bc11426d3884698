package notify

import (
	"context"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/paging"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/notification"
)

// pageTiming holds the delays of pages, which tests shorten.
var pageTiming = paging.DefaultTiming

// recordTimeout limits how long a page waits for its record to be replicated.
const recordTimeout = 5 * time.Second

// readByPeople reports whether a receiver gets one page for each cause, instead of a notice for each object.
func readByPeople(r *notification.Receiver) bool { return r.Webhook == nil && r.Alertmanager == nil }

// A pageSender delivers to one receiver that people read.
type pageSender struct {
	n        *Notifier
	receiver *notification.Receiver
	services map[string]bool // that its route lists
	pager    *paging.Pager
	recorded []string // the records of its open pages, as last replicated
	started  bool     // the pager has seen the problems once
}

func (n *Notifier) newPageSender(r *notification.Receiver) *pageSender {
	timing := pageTiming
	if r.PagerDuty != nil {
		timing.Update = 0 // an update there disturbs nobody
	}

	records, _ := n.cfg.State().Incidents.Get(r.Name)
	ps := &pageSender{n: n, receiver: r, services: map[string]bool{}, pager: paging.New(timing, records), recorded: records}
	if r.Route != nil {
		for _, name := range r.Route.Services {
			ps.services[name.String()] = true
		}
	}
	return ps
}

// run delivers the pages, and the events after an index, until ctx ends.
func (ps *pageSender) run(ctx context.Context, lastIndex uint64) {
	n := ps.n
	seq := n.seqAfterIndex(lastIndex)
	for timing.Sleep(ctx, batchWindow) {
		if n.observed() == 0 {
			continue // an open page must not end because nothing is known
		}

		fresh, next, index := n.nextBatch(ps.receiver, seq)
		if list := ps.step(fresh, time.Now()); len(list) > 0 {
			ps.record(ctx, list)
			if n.deliver(ctx, ps.receiver, list) {
				ps.pager.Sent(list)
			}
		}
		if ctx.Err() != nil {
			return
		}

		ps.record(ctx, nil)
		seq = next
		n.markDelivered(ps.receiver.Name, index)
	}
}

// step returns what to send, given the notices that the receiver wants since the last step.
func (ps *pageSender) step(fresh []notification.Notice, now time.Time) []notification.Notice {
	all, facts := ps.n.currentProblems(now)
	events, missed := ps.sortOut(fresh)

	var firing []paging.Problem
	for _, v := range all {
		if ps.started {
			v.Age = 0
		}
		if v, ok := ps.route(v, facts.conds[v.Key]); ok {
			firing = append(firing, v)
			delete(missed, v.Key)
		}
	}
	for _, v := range missed {
		v.Services = ps.ownServices(v.Services)
		firing = append(firing, v)
	}

	ps.started = true
	list := slices.DeleteFunc(ps.pager.Step(firing, facts, now), func(v notification.Notice) bool {
		return !v.Firing && !v.Resolves && !ps.receiver.Wants(&v)
	})

	for _, v := range fresh {
		if v.Resolves {
			ps.pager.Recovered(v)
		}
	}
	return append(list, events...)
}

// sortOut returns the notices that need no page, and by key the problems that began and ended among the others. Those
// happened while the receiver was unreachable, or while the leader changed.
func (ps *pageSender) sortOut(fresh []notification.Notice) (events []notification.Notice, missed map[string]paging.Problem) {
	began := map[string]notification.Notice{}
	missed = map[string]paging.Problem{}
	for _, v := range fresh {
		switch first, ok := began[v.Key]; {
		case v.Firing:
			began[v.Key] = v
		case v.What == memberRemoved:
			ps.pager.Drop(v.Key)
			events = append(events, v)
		case !v.Resolves, v.What == namesRestored:
			events = append(events, v)
		case ok:
			missed[v.Key] = paging.Problem{Notice: first, Group: groupOf(first, first.Cause), Age: max(missed[v.Key].Age, v.At.Sub(first.At))}
		}
	}
	return events, missed
}

// route returns a problem as the receiver sees it, and whether it sees it at all. c is its condition, if it has one.
func (ps *pageSender) route(v paging.Problem, c condition) (paging.Problem, bool) {
	v.Services = ps.ownServices(v.Services)
	if len(ps.services) > 0 && len(v.Services) == 0 {
		return v, false
	}

	wanted := ps.receiver.Wants(&v.Notice)

	// A problem has not ended because it was drained, or because it has become too grave for the route.
	if !wanted && (c.planned || v.Severity == notification.Critical) {
		before := v.Notice
		before.Severity = notification.Warning
		if c.planned {
			before.Severity = notification.Critical
		}
		wanted, v.Quiet = ps.receiver.Wants(&before), true
	}
	return v, wanted
}

// ownServices returns those of some services that the receiver's route selects.
func (ps *pageSender) ownServices(services []string) (own []string) {
	if len(ps.services) == 0 {
		return services
	}

	for _, id := range services {
		if ps.services[id] {
			own = append(own, id)
		}
	}
	return own
}

// record replicates the records of the pages if they have changed, given the notices that are about to be sent. If that
// fails and this node loses leadership before the next call, a page may have to be resolved by hand.
func (ps *pageSender) record(ctx context.Context, unsent []notification.Notice) {
	full := ps.n.cfg.State().Feature >= feature.Pages // older nodes expect only keys, and only for PagerDuty
	records := ps.pager.Records(unsent, full)
	if slices.Equal(records, ps.recorded) || (ps.receiver.PagerDuty == nil && !full) {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()

	if err := ps.n.cfg.Incidents(ctx, ps.receiver.Name, records); err != nil {
		ps.n.cfg.Log.Debug("could not replicate the open pages", "receiver", ps.receiver.Name, "error", err)
		return
	}
	ps.recorded = records
}
