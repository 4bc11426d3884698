package notify

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// condition records whether one object has a problem, and which regions and services that affects.
type condition struct {
	down              bool
	unreliable        bool   // it is open only because of a failure rate
	flaps             bool   // of a pool, as in assess.Place
	unmonitored       bool   // likewise
	tie               string // likewise, with the remedy
	since             int64
	changed           int64 // the time of the notice that last opened or closed it
	severity          string
	regions, services []string
	server, address   string // of an endpoint whose server fails in some pool
	text              string // details for the standard "is down" message, or how it is unreliable
	downText, upText  string // if set, they replace the standard messages
	event             string // the event type for downText; default "pool"
	clients           string // the end of that message: where they went
	due               int64  // the state's clock at which time alone changes it, or 0
	deserted          bool   // of a pool that is down only because it has lost its clients
	weakened          bool   // some of its endpoints are down
	booting           bool   // of a new endpoint that has not been up yet
	chosen            string // of competing primaries: the one that counts

	// These are for pages.
	group, cause string // of a failing place: the name of its cause, and the key of the widest object in that
	probeError   string // of one endpoint of a pool, region or service
	lowered      string // its present severity, if it was announced with another
	planned      bool   // it follows from a drain
	passes       bool   // its probes pass again, and only the flap penalty keeps it down
	mended       bool   // it was unreliable, and has just stopped failing
}

// extent returns how far a condition reaches. A program is not told again that a place is down because a further service
// has been configured to use it.
func (c condition) extent() paging.Extent {
	e := paging.Extent{Severity: c.severity}
	if !c.unreliable {
		e.Parts = []string{"down"}
	}
	if c.chosen != "" { // the advice on which server to stop depends on it
		e.Parts = append(e.Parts, "primary "+c.chosen)
	}
	if c.group == "" {
		e.Services = c.services
	}
	return e
}

// conditions holds the condition of every monitored object, by notice key.
type conditions map[string]condition

// describeDownVotes returns how many vantages voted a check down, with one of their errors.
func describeDownVotes(v policy.Verdict) string {
	agreed := 0
	for _, b := range v.Ballots {
		if b.Absent == "" && b.Status == policy.Down {
			agreed++
		}
	}

	if agreed == 0 && v.Waits != "" {
		return "it passes its probes, but is held down; see meridian get health"
	}

	text := fmt.Sprintf("seen from %d of %d locations", agreed, len(v.Ballots))
	if observed := snapshot.BallotError(v.Ballots); observed != "" {
		text = observed + ", " + text
	}
	return text
}

// subject names the object of the condition with a key, as in "pool web" or "server 192.0.2.1". s may be nil.
func (c condition) subject(s *policy.State, key string) string {
	switch endpoint := strings.TrimPrefix(key, assess.AddressDown.Kind().NoticeKey+"/"); {
	case c.server != "":
		return "server " + c.server
	case s != nil && policy.IsEndpointID(endpoint):
		return "server " + wording.ServersOf(s).Of(endpoint).Name
	}
	return strings.Replace(strings.TrimPrefix(key, assess.Cascading.Kind().NoticeKey+"/"), "/", " ", 1)
}

// notice returns the firing or resolving notice for a condition.
func (c condition) notice(s *policy.State, key string) notification.Notice {
	event, _, _ := strings.Cut(key, "/")
	subject := c.subject(s, key)
	n := notification.Notice{Event: event, What: "down", Firing: true, Severity: c.severity, Key: key, Regions: c.regions, Services: c.services,
		Cause: cmp.Or(c.cause, key), Text: fmt.Sprintf("%s is down: %s%s", subject, c.text, c.clients)}
	if !c.down {
		n.What = "up"
		n.Firing = false
		n.Resolves = true
		n.Text = subject + " is up again"
	}

	switch {
	case c.unreliable && c.down:
		n.Text = subject + " is " + c.text
	case c.unreliable:
		n.Text = subject + " is reliable again"
	case c.downText != "":
		n.Event, n.Text = cmp.Or(c.event, "pool"), c.downText
		if !c.down {
			n.Text = c.upText
		}
	}
	return stampNotice(s, n, cmp.Or(c.changed, c.since))
}

// stampNotice sets a notice's time, index and ID. A zero at means the state's clock. The ID depends only on the
// cluster, the event and its time, so it is the same on every node.
func stampNotice(s *policy.State, n notification.Notice, at int64) notification.Notice {
	if at == 0 {
		at = s.Clock
	}
	n.At, n.Index = time.Unix(0, at).UTC(), s.Index
	h := sha256.Sum256(fmt.Appendf(nil, "%s %s %s %d", s.Cluster.ID, n.Key, n.What, at))
	n.ID = hex.EncodeToString(h[:12])
	return n
}

// describeRejection returns the message of a change that was rejected as unsafe, with its first reason.
func describeRejection(s *policy.State, e *apierr.Error) string {
	text := wording.WithTokenNames(s, e.Message)
	if len(e.Problems) > 0 {
		text += ": " + wording.WithTokenNames(s, e.Problems[0].Message)
	}
	return text
}

// diffNotices returns the notices for the differences between two consecutive states and their conditions.
func diffNotices(old, next *policy.State, oldConds, nextConds conditions) []notification.Notice {
	l := noticeList{state: next, notices: diffConditions(next, oldConds, nextConds)}
	l.addControls(old, next)
	l.addRefusals(old, next)
	l.addNameLosses(old, next)
	l.addDrills(old, next)
	l.notices = append(l.notices, leaderlessFailures(old, next)...)
	if old.ConfigRevision != next.ConfigRevision {
		l.add("config", "changed", "config", notification.Info, fmt.Sprintf("the configuration changed (revision %d)", next.ConfigRevision), 0)
	}
	l.addMembers(old, next)
	l.addAccess(old, next)

	return l.notices
}

// diffConditions returns the notices for the conditions that have changed, sorted by key. It updates nextConds, so that
// a lasting problem keeps the severity with which it was announced.
func diffConditions(next *policy.State, oldConds, nextConds conditions) (list []notification.Notice) {
	for key, c := range nextConds {
		before := oldConds[key]
		escalates := c.down && before.down && c.extent().Exceeds(before.extent())
		eases := c.down && before.down && before.severity == notification.Critical && c.severity != before.severity
		if eases {
			c.lowered, c.severity = c.severity, before.severity
		}

		if c.down == before.down && !escalates {
			if c.changed != before.changed || eases {
				c.changed = before.changed
				nextConds[key] = c
			}
			continue
		}

		// A verdict that is no newer than the last notice did not cause this one. Its time would date a recovery before
		// its outage, or repeat an ID.
		c.changed = c.since
		if escalates || before.unreliable || c.since <= max(before.changed, before.since) {
			c.changed = max(next.Clock, before.changed+1)
		}
		nextConds[key] = c

		if !c.down { // the recovery must reach the receivers that got the problem
			c.severity = before.severity
			c.server = cmp.Or(c.server, before.server)
			c.unreliable = before.unreliable
		}

		n := c.notice(next, key)
		if !c.down && before.deserted && c.weakened {
			n.Text = c.subject(next, key) + " stopped losing clients to the failure, although some of its servers were still down"
		}
		if !c.down && lostMonitor(next, key, oldConds, nextConds) {
			n.Text = c.subject(next, key) + noLongerMonitored
		}
		if !c.down {
			n.Text = cmp.Or(before.describeReplacement(next, key), n.Text)
		}
		list = append(list, n)
	}

	for key, before := range oldConds {
		if _, ok := nextConds[key]; !ok && before.down { // no longer monitored
			before.down, before.changed = false, max(next.Clock, before.changed+1)
			n := before.notice(next, key)
			if before.downText == "" || strings.HasPrefix(key, "service/") {
				n.Text = before.subject(next, key) + noLongerMonitored
			}
			list = append(list, n)
		}
	}

	slices.SortFunc(list, func(a, b notification.Notice) int { return strings.Compare(a.Key, b.Key) })
	return withPlans(next, withSuspects(next, list))
}

// lostMonitor reports whether a pool, or a pool of a service, has just come to rely on endpoints without a monitor.
func lostMonitor(s *policy.State, key string, oldConds, nextConds conditions) bool {
	if id, ok := strings.CutPrefix(key, "service/"); ok && s.Services.Has(id) {
		return slices.ContainsFunc(slices.Collect(s.PoolsOf(&s.Services.Ref(id).Spec)), func(pool string) bool {
			return lostMonitor(s, "pool/"+pool, oldConds, nextConds)
		})
	}
	return nextConds[key].unmonitored && (oldConds[key].down || !oldConds[key].unmonitored)
}

const noLongerMonitored = " is no longer monitored"

// noticeList collects the notices that one state gives rise to.
type noticeList struct {
	state   *policy.State
	notices []notification.Notice
}

// add appends a notice that neither fires nor resolves. A zero at means the state's clock.
func (l *noticeList) add(event, what, key, severity, text string, at int64) {
	n := notification.Notice{Event: event, What: what, Severity: severity, Key: key, Text: text}
	l.notices = append(l.notices, stampNotice(l.state, n, at))
}

// addControls adds notices for controls that are new, have changed phase or have ended.
func (l *noticeList) addControls(old, next *policy.State) {
	for id, c := range next.Controls.All {
		before, ok := old.Controls.Get(id)
		switch {
		case c.Phase == policy.Refused && before.Phase != policy.Refused:
			l.add("safety", "refused", "control/"+id, notification.Warning, fmt.Sprintf("the planned %s was refused: %s", wording.ControlName(next, &c), wording.WithTokenNames(next, c.Problem)), 0)
		case c.Phase == policy.Paused && before.Phase != policy.Paused && ok, c.Phase == policy.Returning && c.Problem != "" && before.Phase != policy.Returning:
			what, phrase := "paused", "paused"
			if c.Phase == policy.Returning {
				what, phrase = "returning", "rolling back"
			}
			l.add("control", what, "control/"+id, notification.Warning, fmt.Sprintf("the %s is %s at %d %% of its traffic: %s", wording.ControlName(next, &c), phrase, c.KeptPercent(), wording.WithTokenNames(next, c.Problem)), 0)
		case !ok:
			l.add("control", "put", "control/"+id, notification.Info, wording.Control(next, c), c.CreatedAt)
		case c.Active() && !before.Active():
			l.add("control", "put", "control/"+id, notification.Info, wording.Control(next, c), c.Since())
		}
	}

	for id, c := range old.Controls.All {
		if next.Controls.Has(id) {
			continue
		}

		what := "lifted"
		if c.ExpiresAt != 0 && c.ExpiresAt <= next.Clock {
			what = "expired"
		}
		if why, ok := wording.ControlEnd(next, c); ok {
			l.add("control", what, "control/"+id, notification.Info, fmt.Sprintf("%s %s", wording.ControlName(old, &c), why), 0)
		}
	}
}

// addRefusals adds notices for changes that were rejected as unsafe.
func (l *noticeList) addRefusals(old, next *policy.State) {
	next.RequestLog.Ascend(fmt.Sprintf("%016x", old.Index+1), func(_ string, request string) bool {
		if o, ok := next.Requests.Get(request); ok && o.Refused != nil && o.Refused.Kind == apierr.Unsafe {
			l.add("safety", "refused", fmt.Sprintf("refusal/%d", o.Index), notification.Warning, describeRejection(next, o.Refused), int64(o.Index))
			l.notices[len(l.notices)-1].At = time.Unix(0, next.Clock).UTC()
		}
		return true
	})
}

// addDrills adds notices for drills that have started, have ended or have missed their recovery target.
func (l *noticeList) addDrills(old, next *policy.State) {
	for id, r := range next.Drills.All {
		before, known := old.Drills.Get(id)
		var text strings.Builder
		fmt.Fprintf(&text, "%s %s (%s)", r.Noun(), id, r.Plan.Name)
		switch {
		case r.Practice:
		case r.Ended() && !(known && before.Ended()):
			severity := notification.Info
			if r.Phase != policy.DrillDone {
				severity = notification.Warning
				fmt.Fprintf(&text, " %s (%s): %s", wording.DrillPhase(r.Phase), r.Code, wording.WithTokenNames(next, r.Problem))
			} else {
				text.WriteString(" is done")
				for _, warning := range drill.BypassWarnings(r.Checks) {
					text.WriteString(". " + strings.TrimSuffix(warning, "."))
				}
			}
			if r.Real {
				text.WriteString(". " + strings.Join(drill.NextActions(next, &r), " "))
			}
			l.add("drill", r.Phase, "drill/"+id, severity, text.String(), r.EndedAt)
		case !known:
			l.add("drill", "put", "drill/"+id, notification.Info, fmt.Sprintf("%s was started by %s", text.String(), wording.Actor(next, r.Actor)), r.CreatedAt)
		}
	}

	for _, id := range next.Reports.Touched(old.Reports) { // only the report has the recovery time that the nodes measured
		if v, _ := next.Reports.Get(id); v.Met != nil && !*v.Met && !old.Reports.Has(id) && next.Drills.Has(v.Drill) {
			took := drill.RecoveryText(v.Reached, v.RTO)
			text := fmt.Sprintf("drill %s (%s) missed its recovery target of %v: new connections moved in %v", v.Drill, v.Plan, v.RTO, took)
			l.add("drill", "missed-rto", "drill/"+v.Drill, notification.Warning, text, v.At.Ended)
		}
	}
}

// addMembers adds notices for members that have joined or were removed.
func (l *noticeList) addMembers(old, next *policy.State) {
	for id, m := range next.Members.All {
		if !old.Members.Has(id) {
			l.add("member", "joined", memberKey+m.Node, notification.Info, fmt.Sprintf("%s has joined", m.Node), 0)
		}
	}

	for id, m := range old.Members.All {
		if !next.Members.Has(id) && !strings.HasPrefix(m.Node, change.ReplacedLabelPrefix) { // that one has only a new ID
			l.notices = append(l.notices, removal(next, memberKey+m.Node))
		}
	}
}
