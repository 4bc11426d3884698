package notify

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/drill"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/notification"
	"github.com/meridian-gtm/meridian/policy/wording"
)

// condition records whether one object has a problem, and which regions and services that affects.
type condition struct {
	down              bool
	unreliable        bool // it is open only because of a failure rate
	since             int64
	severity          string
	regions, services []string
	text              string // details for the standard "is down" message
	downText, upText  string // if set, they replace the standard messages
	event             string // the event type for downText; default "pool"
}

// conditions holds the condition of every monitored object, by notice key.
type conditions map[string]condition

// evaluate returns the conditions of a state's endpoints, pools, regions, services, database primaries and signed
// zones.
func evaluate(s *policy.State) conditions {
	ev := evaluation{
		state:     s,
		services:  servicesByPool(s),
		controls:  s.ActiveControls(""),
		conds:     conditions{},
		regions:   map[string]*regionTally{},
		unplanned: map[string]bool{},
		flapping:  map[string]bool{},
	}

	for _, o := range s.Pools.Refs {
		ev.addPool(&o.Spec)
	}
	ev.addUnreliablePools()
	ev.addRegions()
	addPrimaries(s, ev.services, ev.conds)
	addSignings(s, ev.conds)
	ev.addServices()
	addOutages(s, ev.conds, ev.flapping)

	return ev.conds
}

// evaluation holds what the steps of evaluate share.
type evaluation struct {
	state    *policy.State
	services map[string][]string // by pool
	controls policy.ActiveControls

	conds     conditions
	regions   map[string]*regionTally
	unplanned map[string]bool // pools that are down without a drain
	flapping  map[string]bool // pools with an endpoint that goes down and up by chance
}

// tally counts the endpoints of a pool or a region.
type tally struct {
	all, down int
	drained   int   // among the down endpoints
	since     int64 // when the last of them went down
}

// countDown counts an endpoint as down.
func (t *tally) countDown(since int64, drained bool) {
	t.down++
	if drained {
		t.drained++
	}
	t.since = max(t.since, since)
}

// regionTally counts a region's monitored endpoints, and lists the services that use them.
type regionTally struct {
	tally
	services []string
	listed   map[string]bool // the set of services
	pool     string          // the last pool whose services were added
}

// listServices adds those of a pool's services that are not listed yet.
func (r *regionTally) listServices(pool string, services []string) {
	if r.pool == pool {
		return
	}

	r.pool = pool
	for _, service := range services {
		if !r.listed[service] {
			r.listed[service] = true
			r.services = append(r.services, service)
		}
	}
}

// servicesByPool returns the IDs of the services that use each pool.
func servicesByPool(s *policy.State) map[string][]string {
	services := map[string][]string{}
	for id, o := range s.Services.Refs {
		for pool := range s.PoolsOf(&o.Spec) {
			if list := services[pool]; len(list) == 0 || list[len(list)-1] != id {
				services[pool] = append(list, id)
			}
		}
	}
	return services
}

// addPool adds the conditions of a pool and of its endpoints.
func (ev *evaluation) addPool(pool *policy.Pool) {
	if len(pool.Endpoints) == 0 {
		return
	}

	count := tally{all: len(pool.Endpoints)}
	var regions []string
	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		if region := e.RegionOr(pool); region != "" && !slices.Contains(regions, region) {
			regions = append(regions, region)
		}
		ev.addEndpoint(pool, e, &count)
	}

	c := condition{
		down:     count.down > 0 && count.all-count.down < pool.MinAvailable.Of(count.all),
		since:    count.since,
		severity: notification.Critical,
		regions:  regions,
		services: ev.services[pool.Name],
		text:     fmt.Sprintf("%d of its %d endpoints are down", count.down, count.all),
	}
	if c.down && (count.drained == count.down || inSwitchover(ev.state, pool.Name)) {
		c.markPlanned()
	}

	ev.conds["pool/"+pool.Name] = c
	ev.unplanned[pool.Name] = c.down && c.severity == notification.Critical
}

// addEndpoint adds the condition of an endpoint if it is monitored, and counts it for its pool and its region.
func (ev *evaluation) addEndpoint(pool *policy.Pool, e *policy.Endpoint, inPool *tally) {
	h := ev.state.Health(pool, e, nil)
	if len(h.Checks) == 0 {
		return
	}

	var incident policy.Incident
	if h.Rated {
		incident = ev.state.IncidentOf(pool, e)
	}
	flapping := flaps(ev.state, &h, incident)
	if flapping {
		ev.flapping[pool.Name] = true
	}

	down := h.Status == policy.Down && !flapping
	drained := down && ev.controls.EffectOn(pool, e).Drained != ""
	c := condition{down: down, since: h.Since, severity: notification.Warning, services: ev.services[pool.Name]}

	if region := e.RegionOr(pool); region != "" {
		c.regions = []string{region}
		if ev.regions[region] == nil {
			ev.regions[region] = &regionTally{listed: map[string]bool{}}
		}

		inRegion := ev.regions[region]
		inRegion.all++
		if down && !isHealthyStandby(ev.state, pool, e, h) {
			inRegion.countDown(h.Since, drained)
		}
		inRegion.listServices(pool.Name, c.services)
	}

	if down {
		inPool.countDown(h.Since, drained)
		if v, ok := ev.state.DecisiveVerdict(pool, e, nil); ok {
			c.text = describeDownVotes(v)
		}
	}

	c.markUnreliable("endpoint", pool.Name+"/"+e.Name, incident)
	ev.conds[policy.EndpointID(pool.Name, e.Name)] = c
}

// addRegions adds the conditions of the regions. The pools must have been added.
func (ev *evaluation) addRegions() {
	domains := health.DownDomains(ev.state, nil)
	for name, r := range ev.regions {
		why, ruled := domains["region/"+name]
		c := condition{down: ruled || r.down == r.all, since: r.since, severity: notification.Critical, regions: []string{name}, services: r.services,
			text: fmt.Sprintf("%d of its %d endpoints are down", r.down, r.all)}
		if ruled {
			c.text = why
		}
		if c.down && r.drained == r.down {
			c.markPlanned()
		}
		ev.conds["region/"+name] = c
	}
}

// addServices adds the conditions of the services. The pools must have been added.
func (ev *evaluation) addServices() {
	for _, o := range ev.state.Services.All {
		c := condition{down: true, severity: notification.Critical, services: []string{o.Spec.ID()}, text: "all of its pools are down"}
		known, urgent := false, false
		for pool := range ev.state.PoolsOf(&o.Spec) {
			one, ok := ev.conds["pool/"+pool]
			known = known || ok
			urgent = urgent || ev.unplanned[pool]
			c.down = c.down && one.down && !one.unreliable
			c.since = max(c.since, one.since)
			for _, r := range one.regions {
				if !slices.Contains(c.regions, r) {
					c.regions = append(c.regions, r)
				}
			}
		}

		if c.down && !urgent {
			c.markPlanned()
		}
		if known {
			ev.conds["service/"+o.Spec.ID()] = c
		}
	}
}

// describeDownVotes returns how many vantages voted a check down, with one of their errors.
func describeDownVotes(v policy.Verdict) string {
	agreed, observed := 0, ""
	for _, b := range v.Ballots {
		if b.Absent == "" && b.Status == policy.Down {
			agreed++
			if observed == "" {
				observed = b.Error
			}
		}
	}

	text := fmt.Sprintf("%d of %d vantages", agreed, len(v.Ballots))
	if observed != "" {
		text += ": " + observed
	}
	return text
}

// firing returns a notice for each condition that is down, sorted by key.
func (conds conditions) firing(s *policy.State) (list []notification.Notice) {
	for key, c := range conds {
		if c.down {
			list = append(list, c.notice(s, key))
		}
	}
	slices.SortFunc(list, func(a, b notification.Notice) int { return strings.Compare(a.Key, b.Key) })
	return list
}

// notice returns the firing or resolving notice for a condition.
func (c condition) notice(s *policy.State, key string) notification.Notice {
	event, name, _ := strings.Cut(key, "/")
	n := notification.Notice{Event: event, What: "down", Firing: true, Severity: c.severity, Key: key, Regions: c.regions, Services: c.services,
		Text: fmt.Sprintf("%s %s is down: %s", event, name, c.text)}
	if !c.down {
		n.What = "up"
		n.Firing = false
		n.Resolves = true
		n.Text = fmt.Sprintf("%s %s is up again", event, name)
	}

	if c.downText != "" {
		n.Event, n.Text = cmp.Or(c.event, "pool"), c.downText
		if !c.down {
			n.Text = c.upText
		}
	}
	return stampNotice(s, n, c.since)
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
	l.addDrills(old, next)
	l.notices = append(l.notices, leaderlessFailures(old, next)...)
	if old.ConfigRevision != next.ConfigRevision {
		l.add("config", "changed", "config", notification.Info, fmt.Sprintf("the configuration changed (revision %d)", next.ConfigRevision), 0)
	}
	l.addMembers(old, next)

	return l.notices
}

// diffConditions returns the notices for the conditions that have changed, sorted by key. It updates nextConds, so that
// a lasting problem keeps the severity with which it was announced.
func diffConditions(next *policy.State, oldConds, nextConds conditions) (list []notification.Notice) {
	for key, c := range nextConds {
		before, ok := oldConds[key]
		switch {
		case c.down && before.down && c.severity == notification.Critical && before.severity != notification.Critical:
			c.since = 0 // a new notice ID, because it is no longer planned
			list = append(list, c.notice(next, key))
		case before.down && c.severity != before.severity: // the recovery must reach the receivers that got the problem
			c.severity = before.severity
			if c.down {
				nextConds[key] = c
			}
		}

		if before.unreliable && !c.down {
			c.event, c.since = before.event, 0
			c.downText, c.upText = before.downText, before.upText
		}
		if c.down != before.down && (ok || c.down) {
			list = append(list, c.notice(next, key))
		}
	}

	for key, before := range oldConds {
		if _, ok := nextConds[key]; !ok && before.down { // no longer monitored
			before.down, before.since = false, 0
			n := before.notice(next, key)
			if event, name, _ := strings.Cut(key, "/"); before.downText == "" || event == "service" {
				n.Text = fmt.Sprintf("%s %s is no longer monitored", event, name)
			}
			list = append(list, n)
		}
	}

	slices.SortFunc(list, func(a, b notification.Notice) int { return strings.Compare(a.Key, b.Key) })
	return list
}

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
			l.add("safety", "refused", "control/"+id, notification.Warning, fmt.Sprintf("the planned %s of %s was refused: %s", c.Action, c.Target, wording.WithTokenNames(next, c.Problem)), 0)
		case c.Phase == policy.Paused && before.Phase != policy.Paused && ok, c.Phase == policy.Returning && c.Problem != "" && before.Phase != policy.Returning:
			what, phrase := "paused", "paused"
			if c.Phase == policy.Returning {
				what, phrase = "returning", "rolling back"
			}
			l.add("control", what, "control/"+id, notification.Warning, fmt.Sprintf("the %s of %s is %s at %d %% of its traffic: %s", c.Action, c.Target, phrase, c.KeptPercent(), wording.WithTokenNames(next, c.Problem)), 0)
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
		if why, ok := DescribeControlEnd(next, c); ok {
			l.add("control", what, "control/"+id, notification.Info, fmt.Sprintf("%s of %s %s", c.Action, c.Target, why), 0)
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
		text := fmt.Sprintf("drill %s (%s)", id, r.Plan.Name)
		switch {
		case r.Practice:
		case r.Ended() && !(known && before.Ended()):
			severity := notification.Info
			if r.Phase != policy.DrillDone {
				severity = notification.Warning
				text += fmt.Sprintf(" %s (%s): %s", wording.DrillPhase(r.Phase), r.Code, wording.WithTokenNames(next, r.Problem))
			} else {
				text += " is done"
			}
			l.add("drill", r.Phase, "drill/"+id, severity, text, r.EndedAt)
		case !known:
			l.add("drill", "put", "drill/"+id, notification.Info, fmt.Sprintf("%s was started by %s", text, wording.Actor(next, r.Actor)), r.CreatedAt)
		}
	}

	for _, id := range next.Reports.Touched(old.Reports) { // only the report has the recovery time that the nodes measured
		if v, _ := next.Reports.Get(id); v.Met != nil && !*v.Met && !old.Reports.Has(id) && next.Drills.Has(v.Drill) {
			took := drill.RecoveryText(v.Reached, v.RTO)
			text := fmt.Sprintf("drill %s (%s) missed its recovery target of %v: recovery took %v", v.Drill, v.Plan, v.RTO, took)
			l.add("drill", "missed-rto", "drill/"+v.Drill, notification.Warning, text, v.At.Ended)
		}
	}
}

// addMembers adds notices for members that have joined or were removed.
func (l *noticeList) addMembers(old, next *policy.State) {
	for id, m := range next.Members.All {
		if !old.Members.Has(id) {
			l.add("member", "joined", "member/"+m.Node, notification.Info, fmt.Sprintf("%s has joined", m.Node), 0)
		}
	}

	for id, m := range old.Members.All {
		if !next.Members.Has(id) {
			n := notification.Notice{Event: "member", What: "removed", Resolves: true, Severity: notification.Critical, Key: "member/" + m.Node, Text: m.Node + " was removed"}
			l.notices = append(l.notices, stampNotice(next, n, 0))
		}
	}
}
