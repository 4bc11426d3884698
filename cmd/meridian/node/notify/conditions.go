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
	conds := conditions{}
	services := map[string][]string{} // by pool
	for id, o := range s.Services.Refs {
		for pool := range s.PoolsOf(&o.Spec) {
			if list := services[pool]; len(list) == 0 || list[len(list)-1] != id {
				services[pool] = append(list, id)
			}
		}
	}

	type count struct {
		all, down int
		drained   int // among the down endpoints
		since     int64
		services  []string
		listed    map[string]bool // the set of services
		pool      string          // the last pool whose services were added
	}

	inRegion, forces := map[string]*count{}, s.ActiveControls("")
	unplanned := map[string]bool{} // pools that are down without a drain
	for _, o := range s.Pools.Refs {
		pool := &o.Spec
		total, down, drained, since := 0, 0, 0, int64(0)
		var regions []string
		for i := range pool.Endpoints {
			e := &pool.Endpoints[i]
			h := s.Health(pool, e, nil)
			region := e.RegionOr(pool)
			if region != "" && !slices.Contains(regions, region) {
				regions = append(regions, region)
			}

			total++
			if len(h.Checks) == 0 {
				continue
			}

			isDown := h.Status == policy.Down
			isDrained := isDown && forces.EffectOn(pool, e).Drained != ""
			if isDrained {
				drained++
			}

			c := condition{down: isDown, since: h.Since, severity: notification.Warning, services: services[pool.Name]}
			if region != "" {
				c.regions = []string{region}
				if inRegion[region] == nil {
					inRegion[region] = &count{listed: map[string]bool{}}
				}

				r := inRegion[region]
				r.all++
				if isDown && !isHealthyStandby(s, pool, e, h) {
					if r.down++; isDrained {
						r.drained++
					}
					r.since = max(r.since, h.Since)
				}

				for _, svc := range services[pool.Name] {
					if r.pool != pool.Name && !r.listed[svc] {
						r.services, r.listed[svc] = append(r.services, svc), true
					}
				}
				r.pool = pool.Name
			}

			if isDown {
				down++
				since = max(since, h.Since)
				if v, ok := s.DecisiveVerdict(pool, e, nil); ok {
					c.text = describeDownVotes(v)
				}
			}
			conds[policy.EndpointID(pool.Name, e.Name)] = c
		}

		if total == 0 {
			continue
		}

		c := condition{
			down: down > 0 && total-down < pool.MinAvailable.Of(total), since: since, severity: notification.Critical, regions: regions, services: services[pool.Name],
			text: fmt.Sprintf("%d of its %d endpoints are down", down, total),
		}
		if c.down && (drained == down || inSwitchover(s, pool.Name)) {
			c.markPlanned()
		}
		conds["pool/"+pool.Name], unplanned[pool.Name] = c, c.down && c.severity == notification.Critical
	}

	domains := health.DownDomains(s, nil)
	for name, r := range inRegion {
		why, ruled := domains["region/"+name]
		c := condition{down: ruled || r.down == r.all, since: r.since, severity: notification.Critical, regions: []string{name}, services: r.services,
			text: fmt.Sprintf("%d of its %d endpoints are down", r.down, r.all)}
		if ruled {
			c.text = why
		}
		if c.down && r.drained == r.down {
			c.markPlanned()
		}
		conds["region/"+name] = c
	}

	addPrimaries(s, services, conds)
	addSignings(s, conds)
	for _, o := range s.Services.All {
		c := condition{down: true, severity: notification.Critical, services: []string{o.Spec.ID()}, text: "all of its pools are down"}
		known, urgent := false, false
		for pool := range s.PoolsOf(&o.Spec) {
			one, ok := conds["pool/"+pool]
			known, urgent = known || ok, urgent || unplanned[pool]
			c.down = c.down && one.down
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
			conds["service/"+o.Spec.ID()] = c
		}
	}

	addOutages(s, conds)
	return conds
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
		n.What, n.Firing, n.Resolves = "up", false, true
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
func diffNotices(old, next *policy.State, oldConds, nextConds conditions) (list []notification.Notice) {
	for key, c := range nextConds {
		before, ok := oldConds[key]
		switch {
		case c.down && before.down && c.severity == notification.Critical && before.severity != notification.Critical:
			c.since = 0 // a new notice ID, because it is no longer planned
			list = append(list, c.notice(next, key))
		case before.down && c.severity != before.severity: // the recovery must reach the receivers that got the problem
			if c.severity = before.severity; c.down {
				nextConds[key] = c
			}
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
	add := func(event, what, key, severity, text string, at int64) {
		list = append(list, stampNotice(next, notification.Notice{Event: event, What: what, Severity: severity, Key: key, Text: text}, at))
	}
	for id, c := range next.Controls.All {
		before, ok := old.Controls.Get(id)
		switch {
		case c.Phase == policy.Refused && before.Phase != policy.Refused:
			add("safety", "refused", "control/"+id, notification.Warning, fmt.Sprintf("the planned %s of %s was refused: %s", c.Action, c.Target, wording.WithTokenNames(next, c.Problem)), 0)
		case c.Phase == policy.Paused && before.Phase != policy.Paused && ok, c.Phase == policy.Returning && c.Problem != "" && before.Phase != policy.Returning:
			what, phrase := "paused", "paused"
			if c.Phase == policy.Returning {
				what, phrase = "returning", "rolling back"
			}
			add("control", what, "control/"+id, notification.Warning, fmt.Sprintf("the %s of %s is %s at %d %% of its traffic: %s", c.Action, c.Target, phrase, c.KeptPercent(), wording.WithTokenNames(next, c.Problem)), 0)
		case !ok:
			add("control", "put", "control/"+id, notification.Info, wording.Control(next, c), c.CreatedAt)
		case c.Active() && !before.Active():
			add("control", "put", "control/"+id, notification.Info, wording.Control(next, c), c.Since())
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
			add("control", what, "control/"+id, notification.Info, fmt.Sprintf("%s of %s %s", c.Action, c.Target, why), 0)
		}
	}

	next.RequestLog.Ascend(fmt.Sprintf("%016x", old.Index+1), func(_ string, request string) bool {
		if o, ok := next.Requests.Get(request); ok && o.Refused != nil && o.Refused.Kind == apierr.Unsafe {
			add("safety", "refused", fmt.Sprintf("refusal/%d", o.Index), notification.Warning, describeRejection(next, o.Refused), int64(o.Index))
			list[len(list)-1].At = time.Unix(0, next.Clock).UTC()
		}
		return true
	})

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
			add("drill", r.Phase, "drill/"+id, severity, text, r.EndedAt)
		case !known:
			add("drill", "put", "drill/"+id, notification.Info, fmt.Sprintf("%s was started by %s", text, wording.Actor(next, r.Actor)), r.CreatedAt)
		}
	}

	for _, id := range next.Reports.Touched(old.Reports) { // only the report has the recovery time that the nodes measured
		if v, _ := next.Reports.Get(id); v.Met != nil && !*v.Met && !old.Reports.Has(id) && next.Drills.Has(v.Drill) {
			took := drill.RecoveryText(v.Reached, v.RTO)
			text := fmt.Sprintf("drill %s (%s) missed its recovery target of %v: recovery took %v", v.Drill, v.Plan, v.RTO, took)
			add("drill", "missed-rto", "drill/"+v.Drill, notification.Warning, text, v.At.Ended)
		}
	}

	list = append(list, leaderlessFailures(old, next)...)
	if old.ConfigRevision != next.ConfigRevision {
		add("config", "changed", "config", notification.Info, fmt.Sprintf("the configuration changed (revision %d)", next.ConfigRevision), 0)
	}

	for id, m := range next.Members.All {
		if !old.Members.Has(id) {
			add("member", "joined", "member/"+m.Node, notification.Info, fmt.Sprintf("%s has joined", m.Node), 0)
		}
	}

	for id, m := range old.Members.All {
		if !next.Members.Has(id) {
			n := notification.Notice{Event: "member", What: "removed", Resolves: true, Severity: notification.Critical, Key: "member/" + m.Node, Text: m.Node + " was removed"}
			list = append(list, stampNotice(next, n, 0))
		}
	}
	return list
}
