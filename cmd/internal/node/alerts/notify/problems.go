package notify

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// holdFor is how long a problem must usually last to fire, and be gone to resolve.
const holdFor = alarm.UsualDelay

// alarmKey precedes an alarm's code in the key of its notices.
const alarmKey = "alarm/"

// edgesSuffix ends the key of a critical alarm that edges have as a warning. It is a problem of its own, so that an edge
// neither keeps a voter's page open nor hides its return.
const edgesSuffix = "/edges"

// maxQuoted limits the alarms whose texts one notice has.
const maxQuoted = 3

// Problems holds what the leader finds by looking, rather than by following the state.
type Problems struct {
	Alarms       []policy.Alarm
	Silent       []string                 // the members that did not say which alarms they have, and the endpoints whose logs have stopped
	Findings     []assess.Finding         // from [assess.Assessment.Detected]
	Certificates []policy.SeenCertificate // those that are about to expire

	Lost    map[string]time.Duration // by lost member: how long it has been silent
	Unheard []string                 // the members without a current report, which have not come back if they were lost
	Spare   policy.FailureTolerance  // of the members that are left

	Unreported []string // from [assess.Assessment.Unheard]
	NoStandby  []string // the keys of open problems for whose pools [assess.Assessment.LacksStandby] holds
}

// watched is a problem that fires, or may soon.
type watched struct {
	OpenProblem               // as it is now; Firing is set once it has been announced
	announced   paging.Extent // in its last notice
	since       time.Time     // when it appeared or, if it fires, when it went or became graver; otherwise zero
	spreadAt    time.Time     // when a further edge last got it before it fired, if only edges have it
}

// extent returns how far a problem reaches. An alarm is a problem of each member that has it.
func (p OpenProblem) extent() paging.Extent {
	e := paging.Extent{Severity: p.Severity, Services: p.Services}
	if p.What == "alarm" {
		e.Parts = p.Witnesses
	}
	return e
}

// hold returns how long a problem must last to fire, and be gone to resolve. A lost member has been silent long enough.
func (w *watched) hold() time.Duration {
	if w.What == memberLost {
		return 0
	}
	if code, ok := strings.CutPrefix(w.Key, alarmKey); ok && !w.Firing {
		return alarm.Of(strings.TrimSuffix(code, edgesSuffix)).Hold()
	}
	if k, ok := findingKind(w.Notice); ok {
		return k.Delay
	}
	return holdFor
}

// isDue reports whether a problem has waited long enough to be announced or resolved.
func (w *watched) isDue(now time.Time) bool {
	return now.Sub(w.since) >= w.hold() && !w.isGathering(now)
}

// describeAs takes over the present text and reach of a problem.
func (w *watched) describeAs(found *watched) {
	w.Text, w.Witnesses = found.Text, found.Witnesses
	w.Regions, w.Services = found.Regions, found.Services
}

// findingKind returns the kind of a notice that announces one of Problems.Findings, and reports whether it does.
func findingKind(v notification.Notice) (assess.Kind, bool) {
	k := assess.Code(v.What).Kind()
	return k, k.NoticeKey != ""
}

// notifiable returns the findings that call for a notice.
func (p Problems) notifiable() []assess.Finding {
	return slices.DeleteFunc(slices.Clone(p.Findings), func(f assess.Finding) bool {
		return f.Code.Kind().NoticeKey == "" || f.Severity == policy.SeverityNote || f.Planned
	})
}

// announce returns a notice about a problem as it has been since some time.
func (w *watched) announce(s *policy.State, since time.Time) notification.Notice {
	w.Firing = true
	w.Notice = stampNotice(s, w.Notice, since.UnixNano())
	w.announced = w.extent()
	w.since = time.Time{}
	return w.Notice
}

// recovery returns the notice that resolves a problem at a time.
func (w *watched) recovery(s *policy.State, at time.Time) notification.Notice {
	if w.What == memberLost {
		return recovery(s, w.Notice, "back", strings.TrimPrefix(w.Key, memberKey)+" is responding again", at)
	}
	return recovery(s, w.Notice, "up", "resolved: "+w.Text, at)
}

// isCause reports whether an alarm calls for a notice, and does not follow from another.
func (p Problems) isCause(a policy.Alarm) bool {
	if !alarm.Notifies(a) {
		return false
	}
	if a.Members == nil || (!alarm.NodeBehind.Is(a) && !alarm.EdgesBehind.Is(a)) {
		return true
	}

	var explained []string
	for _, other := range p.Alarms {
		if alarm.Of(other.Code).HoldsBack {
			explained = append(explained, other.Members...)
		}
	}
	return len(paging.Without(a.Members, explained)) > 0
}

// lapses lists the findings about sidecars and logs that are silent or failing.
var lapses = []assess.Code{assess.SidecarSilent, assess.SidecarFailing, assess.LogSilent}

// byCause returns one problem for each cause, by key. conds holds what has been announced in other ways.
func (p Problems) byCause(s *policy.State, conds conditions) map[string]*watched {
	found := map[string]*watched{}
	texts := map[string][]string{}
	said := map[string]bool{}
	add := func(key, event, what, severity, text string) *watched {
		if found[key] == nil {
			found[key] = new(watched)
			found[key].Notice = notification.Notice{Key: key, Event: event, What: what, Severity: severity}
		}
		if what == "alarm" || !said[key+text] { // a server has the same text in each of its pools
			said[key+text] = true
			texts[key] = append(texts[key], text)
		}
		return found[key]
	}

	for node, silent := range p.Lost {
		add(memberKey+node, "member", memberLost, notification.Critical, describeLoss(node, silent, p.Spare)).Witnesses = []string{node}
	}

	for _, a := range p.Alarms {
		if !p.isCause(a) || conds[a.Code].down {
			continue
		}

		key := alarmKey + a.Code
		if a.Severity != policy.SeverityCritical && alarm.Of(a.Code).Severity == policy.SeverityCritical {
			key += edgesSuffix
		}

		w := add(key, "member", "alarm", string(a.Severity), a.Text)
		w.Witnesses = append(w.Witnesses, a.Members...)
		w.Regions, w.Services = union(w.Regions, a.Regions), append(w.Services, a.Services...)
		if a.Members == nil { // those of the cluster can only be counted
			w.Witnesses = append(w.Witnesses, fmt.Sprint("#", len(texts[w.Key])))
		}
		if a.Severity == policy.SeverityCritical { // some members may have it as a warning
			w.Severity = notification.Critical
		}
	}

	for _, f := range p.notifiable() {
		k, target := f.Code.Kind(), f.Target
		var witnesses []string
		if f.Code == assess.FailingRequests { // a bad release breaks all servers of a pool
			pool := policy.PoolOf(target)
			target, witnesses = "pool/"+pool, []string{f.Target}
			f.Text += "; see meridian status"
		}

		event, name, _ := strings.Cut(target, "/")
		if f.Code == assess.Bypassed { // hosts and zones have no events of their own
			event = "service"
		}

		w := add(k.NoticeKey+"/"+target, event, string(f.Code), string(cmp.Or(f.Severity, k.Severity)), f.Text)
		w.Witnesses = append(w.Witnesses, witnesses...)
		w.Services = append(w.Services, f.Services...)
		w.Regions = conds[target].regions
		if event == "region" {
			w.Regions = []string{name}
		}
		if f.Code == assess.FailoverPaused {
			w.Regions = conds.regionsOf(f.Services)
		}
	}

	servers := wording.ServersOf(s)
	for _, c := range p.Certificates { // servers that share a certificate have the same expiry
		expires := c.Expires.UTC().Format(time.RFC3339)
		text := fmt.Sprintf("the certificate of %s is valid only until %s; renew it", servers.Of(c.Endpoint).Name, expires)
		w := add("certificate/"+expires, "endpoint", "expiring", notification.Warning, text)
		w.Witnesses = append(w.Witnesses, c.Check)
		if c.SeenBy != "" {
			w.Witnesses = append(w.Witnesses, c.SeenBy)
		}
		w.Regions = union(w.Regions, conds[c.Endpoint].regions)
		w.Services = append(w.Services, conds[c.Endpoint].services...)
	}

	for key, w := range found {
		quoted := min(len(texts[key]), max(1, len(w.extent().Parts)), maxQuoted)
		w.Text = strings.Join(texts[key][:quoted], ". Also, ")
		if more := len(texts[key]) - quoted; more > 0 {
			w.Text += fmt.Sprintf(" (and %d more)", more)
		}
		w.Services = paging.Union(w.Services)
	}
	return found
}

// ObserveProblems adds notices for the problems that have lasted or spread, and for those that have stayed away. The leader calls
// it every few seconds.
func (n *Notifier) ObserveProblems(p Problems, now time.Time) {
	s := n.cfg.State()

	n.mu.Lock()
	defer n.mu.Unlock()

	found, edges := p.byCause(s, n.conds), edgesOf(s)
	for key, w := range found {
		n.watched[key] = cmp.Or(n.watched[key], w)
	}

	var list []notification.Notice
	for _, key := range slices.Sorted(maps.Keys(n.watched)) {
		w, present := n.watched[key], found[key] != nil
		unknown := slices.ContainsFunc(w.Witnesses, func(witness string) bool {
			v, _ := s.Verdicts.Get(witness)
			return v.Status == policy.Down || slices.Contains(p.Silent, witness)
		})
		if endpoint, ok := strings.CutPrefix(key, assess.AddressDown.Kind().NoticeKey+"/"); ok {
			unknown = n.conds[endpoint].down // the address has not recovered; the others have failed too
		}
		if k, _ := findingKind(w.Notice); slices.Contains(lapses, k.Code) {
			unknown = slices.Contains(p.Unreported, strings.TrimPrefix(key, k.NoticeKey+"/"))
		}
		if w.What == string(assess.NoStandby) { // the failure of the primary does not mend its replicas
			unknown = slices.Contains(p.NoStandby, key)
		}
		if node, ok := strings.CutPrefix(key, memberKey); ok {
			unknown = slices.Contains(p.Unheard, node)
		}

		graver := present && found[key].Severity == notification.Critical && w.Severity != notification.Critical
		further := present && w.reachesFurtherEdges(found[key], edges)
		if present {
			w.gather(found[key], edges, now)
		}
		if present && !further { // until they have lasted, pages must not see them either
			w.describeAs(found[key])
		}

		w.since = cmp.Or(w.since, now)
		switch {
		case !w.Firing && !present:
			delete(n.watched, key)
		case w.What == memberLost && memberOf(s, key) == nil: // the notice of its removal resolves it
			delete(n.watched, key)
			if w.Firing && strings.HasPrefix(key, memberKey+change.ReplacedLabelPrefix) { // which a rejoined node does not get
				list = append(list, recovery(s, w.Notice, "back", "the old record of a node that was rejoining is gone", now))
			}
		case w.Firing && !graver && !further && (present || unknown):
			if w.extent().Exceeds(w.announced) {
				list = append(list, w.announce(s, now))
			}
			w.since = time.Time{}
		case !w.isDue(now):
		case present:
			if graver || !w.Firing { // its recovery must reach those who got the problem
				w.Severity = found[key].Severity
			}

			w.describeAs(found[key])
			w.Cause = cmp.Or(n.conds.failedRegionOf(s, key), key)
			list = append(list, w.announce(s, w.since))
		default:
			delete(n.watched, key)
			list = append(list, w.recovery(s, w.since))
		}
	}
	n.appendLocked(list)
}

// ProblemDue reports whether a problem has waited long enough for ObserveProblems to announce or resolve it.
func (n *Notifier) ProblemDue(now time.Time) bool {
	n.mu.Lock()
	defer n.mu.Unlock()

	for _, w := range n.watched {
		if !w.since.IsZero() && w.isDue(now) {
			return true
		}
	}
	return false
}

// recovery returns the notice that resolves v at a time, or just after v if that is later.
func recovery(s *policy.State, v notification.Notice, what, text string, at time.Time) notification.Notice {
	v.Firing, v.Resolves = false, true
	v.What, v.Text = what, text
	v = stampNotice(s, v, v.At.UnixNano()) // the ID follows from the problem, so that every node gives it the same
	v.At = time.Unix(0, max(at.UnixNano(), v.At.UnixNano()+1)).UTC()
	return v
}

// An OpenProblem is a firing notice, with the members or checks that must be heard before it can resolve.
type OpenProblem struct {
	notification.Notice
	Witnesses []string `json:"witnesses,omitempty"`
}

// OpenProblems returns the notices of ObserveProblems that still fire, sorted by key.
func (n *Notifier) OpenProblems() (list []OpenProblem) {
	n.mu.Lock()
	defer n.mu.Unlock()

	for _, w := range n.watched {
		if w.Firing {
			list = append(list, w.OpenProblem)
		}
	}

	slices.SortFunc(list, func(a, b OpenProblem) int { return strings.Compare(a.Key, b.Key) })
	return list
}

// AdoptProblems makes the leader's open problems this node's. As the next leader, it then delivers those that are
// outstanding, with the same IDs, and resolves them.
func (n *Notifier) AdoptProblems(open []OpenProblem, now time.Time) {
	s := n.cfg.State()

	n.mu.Lock()
	defer n.mu.Unlock()

	before := n.watched
	n.watched = map[string]*watched{}

	var fresh []notification.Notice
	for _, v := range open {
		n.watched[v.Key] = &watched{OpenProblem: v, announced: v.extent()}
		if w := before[v.Key]; w == nil || w.ID != v.ID {
			fresh = append(fresh, v.Notice)
		}
	}

	for key, w := range before {
		if n.watched[key] == nil && w.Firing {
			fresh = append(fresh, w.recovery(s, now))
		}
	}
	n.appendLocked(fresh)
}
