package notify

import (
	"context"
	"maps"
	"net/http/httptrace"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// leaderlessKey is the key under which every node says that it has no leader.
const leaderlessKey = "no-leader"

// rejoinTime is how long a node may take to find its leader once its network is back.
const rejoinTime = 10 * time.Second

// Leaderless speaks for a node that has no leader to deliver its notices. It is not safe for concurrent use.
type Leaderless struct {
	// OnOpen, if set, is called as soon as a receiver may have the alert, while Lost may still wait for slower ones. Calls
	// can be concurrent.
	OnOpen func(receiver string)

	n      *Notifier
	notice notification.Notice // the latest
	extent paging.Extent       // of that notice, if it fires
	told   map[string]*told    // by receiver that has been sent the problem, and not yet its end
	outage localOutage         // in the latest view
}

// told is what a receiver knows of the missing leader.
type told struct {
	id       string        // of the last notice that needs no further attempt
	accepted paging.Extent // of the last attempt, if that needs no other
	arrived  bool          // it may have the problem
	cutOff   bool          // the last attempt could not connect
	heldAt   time.Time     // when an attempt was last put off, because the network seemed to have returned
	backoff

	repeated map[string]bool // IDs of the alerts in the last request, if Alertmanager accepted it
	ended    map[string]bool // IDs of those that another node has resolved there
}

// NewLeaderless returns the node's Leaderless. open lists the receivers that an earlier process left with the alert.
func (n *Notifier) NewLeaderless(open []string) *Leaderless {
	l := &Leaderless{n: n, told: map[string]*told{}}
	l.notice = notification.Notice{Event: "leader", Severity: notification.Critical, Key: leaderlessKey, Cause: leaderlessKey, At: time.Now()}
	for _, name := range open {
		l.told[name] = &told{arrived: true, ended: map[string]bool{}}
	}
	return l
}

// Open returns the receivers that have yet to hear that there is a leader again, sorted.
func (l *Leaderless) Open() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(l.told)), func(name string) bool { return !l.told[name].arrived })
}

// Lost tells the receivers that this node has no leader, and what is wrong in its view. It also repeats the
// open alerts to Alertmanager. Call it every few seconds for as long as that lasts.
func (l *Leaderless) Lost(ctx context.Context, view View, now time.Time) {
	s := l.n.cfg.State()
	text, extent := l.describe(view)

	age := now.Sub(l.notice.At)
	differs := text != l.notice.Text || !slices.Equal(view.Down, l.notice.Services)
	if v := l.notice; !v.Firing || (differs && age >= holdFor) || (extent.Exceeds(l.extent) && age >= pageTiming.Update) {
		v.What, v.Firing, v.Resolves = "lost", true, false
		v.Services, v.Text = view.Down, text
		l.replace(stampNotice(s, v, now.UnixNano()), extent)
	}

	for name, o := range s.Receivers.Refs {
		if l.told[name] == nil && (o.Spec.Alertmanager != nil || l.wantedBy(&o.Spec)) {
			l.told[name] = &told{ended: map[string]bool{}}
		}
	}
	l.deliver(ctx, s, now)
}

// describe returns the text and the extent of the notice for a view.
func (l *Leaderless) describe(view View) (string, paging.Extent) {
	if view.Served == nil {
		l.outage = localOutage{}
	} else if view.Served.Position != l.outage.of {
		l.outage = findLocalOutage(view.Served, l.outage.to, l.n.cfg.Log)
	}

	details, extent := view.describe()
	extent.Parts = append(extent.Parts, l.outage.parts...)

	text := l.n.cfg.Node + " has no leader"
	if view.Remark != "" {
		text += ", " + view.Remark
	}

	const limits = ". It takes no changes and sends no other notifications; see meridian status on that node"
	return text + l.outage.text + details + limits, extent
}

// Found resolves what Lost opened, once no voter that this node reaches lacks a leader: they all share one page. Call it
// every few seconds while there is a leader.
func (l *Leaderless) Found(ctx context.Context, now time.Time) {
	s := l.n.cfg.State()
	if !l.notice.Resolves {
		l.replace(recovery(s, l.notice, "back", l.n.cfg.Node+" has a leader again", now), paging.Extent{})
	}

	maps.DeleteFunc(l.told, func(_ string, t *told) bool { return !t.arrived })
	if l.n.recovered.Swap(false) {
		l.inherit(s)
	}

	if len(l.told) > 0 && l.n.voterLacksLeader() {
		l.notice.At = now // the outage has not ended yet
		return
	}

	l.deliver(ctx, s, now)
	maps.DeleteFunc(l.told, func(name string, t *told) bool { return t.id == l.notice.ID || !s.Receivers.Has(name) })
}

// inherit takes over the page that the nodes which a recovery left out may have opened.
func (l *Leaderless) inherit(s *policy.State) {
	for name, o := range s.Receivers.Refs {
		if l.told[name] == nil && l.wantedBy(&o.Spec) {
			l.told[name] = &told{arrived: true, ended: map[string]bool{}}
		}
	}
}

// voterLacksLeader reports whether another voter is known to have no leader.
func (n *Notifier) voterLacksLeader() bool {
	return n.cfg.VoterLacksLeader != nil && n.cfg.VoterLacksLeader()
}

// wantedBy reports whether a receiver gets the notice. One that hears of a lost member also hears of a lost majority.
func (l *Leaderless) wantedBy(r *notification.Receiver) bool {
	asMember := l.notice
	asMember.Event = "member"
	return r.Wants(&l.notice) || r.Wants(&asMember)
}

// replace makes a new notice due at every receiver for which it is news.
func (l *Leaderless) replace(v notification.Notice, extent paging.Extent) {
	l.notice, l.extent = v, extent
	for _, t := range l.told {
		t.until = time.Time{}
		if v.Firing && !extent.Exceeds(t.accepted) {
			t.id = v.ID
		}
		if v.Resolves { // the page stays open for a while, but whatever fails next is news
			t.accepted = paging.Extent{Severity: t.accepted.Severity}
		}
	}
}

// deliver makes one attempt for each receiver that is due.
func (l *Leaderless) deliver(ctx context.Context, s *policy.State, now time.Time) {
	var all sync.WaitGroup
	defer all.Wait()

	for name, t := range l.told {
		o := s.Receivers.Ref(name)
		if o == nil || now.Before(t.until) || (t.id == l.notice.ID && o.Spec.Alertmanager == nil) {
			continue
		}
		if l.notice.Resolves && o.Spec.ReadByPeople() && now.Sub(l.notice.At) < pageTiming.Linger {
			continue
		}

		all.Go(func() { l.try(ctx, &o.Spec, t, now) })
	}
}

// try makes one attempt. If a connection succeeds after a failed one, or only slowly, the node's network may just have
// returned, and its leader with it. The problem then waits for rejoinTime.
func (l *Leaderless) try(ctx context.Context, r *notification.Receiver, t *told, now time.Time) {
	ctx, putOff := context.WithCancel(ctx)
	defer putOff()

	if began, cutOff := time.Now(), t.cutOff; !t.arrived && now.Sub(t.heldAt) > time.Minute {
		ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{ConnectDone: func(_, _ string, err error) {
			if err == nil && (cutOff || time.Since(began) > time.Second) {
				putOff()
			}
		}})
	}

	a := l.send(ctx, r, t)
	t.accepted = paging.Extent{} // even a failed attempt may have replaced or resolved it
	t.cutOff = !a.connected
	if !t.arrived && a.mayHaveArrived() {
		t.arrived = true
		if l.OnOpen != nil {
			l.OnOpen(r.Name)
		}
	}

	if a.err != nil && ctx.Err() == nil {
		t.repeated = nil // they may expire meanwhile
		l.n.cfg.Log.Warn("could not deliver the notification about this node's leader", "receiver", r.Name, "error", a.err)
	}

	switch {
	case a.accepted(), a.refused && !r.ReadByPeople():
		t.id, t.accepted = l.notice.ID, l.extent
		t.backoff = backoff{until: now.Add(resendEvery)}
	case ctx.Err() != nil:
		t.repeated = nil
		t.heldAt = timing.Later(now, time.Now())
		t.until = t.heldAt.Add(rejoinTime)
	default:
		t.fail(a, now)
	}
}

// send sends the latest notice to a receiver.
func (l *Leaderless) send(ctx context.Context, r *notification.Receiver, t *told) attempt {
	list := []notification.Notice{l.notice}
	if r.Alertmanager != nil {
		list[0].Services, list[0].Cause = nil, "" // labels must be the same from every node and release
	}
	if r.Alertmanager != nil && l.notice.Firing {
		if !l.wantedBy(r) {
			list = nil
		}
		list = append(list, l.alertsToRepeat(ctx, r, t)...)
	}

	return l.n.sendAll(ctx, r, list, l.n.send)
}

// alertsToRepeat returns the open alerts that an Alertmanager should keep. This node may only be cut off from a majority
// that goes on, and Alertmanager is then the one place where it can learn what that has resolved.
func (l *Leaderless) alertsToRepeat(ctx context.Context, r *notification.Receiver, t *told) (list []notification.Notice) {
	var active map[string]*alertLabels
	if len(t.repeated) > 0 {
		active = l.n.activeAlerts(ctx, r) // without an answer, every alert stays
	} else {
		l.n.adoptLabels(ctx, r)
	}

	// An Alertmanager without any alert, or without this node's own, may have restarted and forgotten them.
	remembers := len(active) > 0 && (active[leaderlessKey] != nil || !l.wantedBy(r))

	before := t.repeated
	t.repeated = map[string]bool{}
	for _, v := range l.n.currentAlerts(r, nil) {
		switch {
		case v.Resolves, t.ended[v.ID]: // the majority may have opened it again
		case remembers && before[v.ID] && active[v.Key] == nil:
			t.ended[v.ID] = true
		default:
			t.repeated[v.ID] = true
			list = append(list, v)
		}
	}
	return list
}
