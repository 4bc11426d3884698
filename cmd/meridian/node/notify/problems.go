package notify

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/policy/notification"
)

// holdFor is how long an alarm must last to fire, and be gone to resolve.
const holdFor = 30 * time.Second

// Problems holds what the leader finds by looking, rather than by following the state.
type Problems struct {
	Alarms       []policy.Alarm
	Silent       []string                 // the members that did not say which alarms they have, and the endpoints whose logs have stopped
	Findings     []assess.Finding         // from [assess.Assessment.Detected]
	Certificates []policy.SeenCertificate // those that are about to expire

	Lost    map[string]time.Duration // by lost member: how long it has been silent
	Unheard []string                 // the members without a current report, which have not come back if they were lost
	Spare   policy.FailureTolerance  // of the members that are left

	// Deprecated: Use Findings.
	Overloads []assess.Finding
}

// watched is a problem that fires, or may soon.
type watched struct {
	notice    notification.Notice // Firing is set once it has been announced
	witnesses []string            // the members that report it, the checks that saw the certificate, or the endpoints that log it
	since     time.Time           // when it appeared or, if it fires, when it went; otherwise zero
}

// hold returns how long a problem must last to fire, and be gone to resolve. A lost member has been silent long enough.
func (w *watched) hold() time.Duration {
	if w.notice.What == memberLost {
		return 0
	}
	if k, ok := findingKind(w.notice); ok {
		return k.Delay
	}
	return holdFor
}

// findingKind returns the kind of a notice that announces one of Problems.Findings, and reports whether it does.
func findingKind(v notification.Notice) (assess.Kind, bool) {
	k := assess.Code(v.What).Kind()
	return k, k.NoticeKey != ""
}

// notifiable returns the findings that call for a notice.
func (p Problems) notifiable() []assess.Finding {
	list := slices.Clone(p.Findings)
	for _, f := range p.Overloads {
		f.Code = assess.Overloaded
		list = append(list, f)
	}

	return slices.DeleteFunc(list, func(f assess.Finding) bool {
		return f.Code.Kind().NoticeKey == "" || f.Severity == policy.SeverityNote || f.Planned
	})
}

// recovery returns the notice that resolves a problem at a time.
func (w *watched) recovery(s *policy.State, at time.Time) notification.Notice {
	if w.notice.What == memberLost {
		return recovery(s, w.notice, "back", strings.TrimPrefix(w.notice.Key, memberKey)+" is responding again", at)
	}
	return recovery(s, w.notice, "up", "resolved: "+w.notice.Text, at)
}

// ownEvents lists the critical alarms that have an event of their own.
var ownEvents = []string{leaderlessKey, "ds-without-key"}

// isCause reports whether an alarm is critical, and neither has its own event nor follows from another.
func (p Problems) isCause(alarm policy.Alarm) bool {
	if alarm.Severity != policy.SeverityCritical || slices.Contains(ownEvents, alarm.Code) {
		return false
	}

	unexplained := func(member string) bool {
		return !slices.ContainsFunc(p.Alarms, func(a policy.Alarm) bool {
			return slices.Contains(holdsBack, a.Code) && slices.Contains(a.Members, member)
		})
	}
	return alarm.Code != "node-behind" || alarm.Members == nil || slices.ContainsFunc(alarm.Members, unexplained)
}

// holdsBack lists the alarms that also make a node fall behind.
var holdsBack = []string{"not-participating", "not-following", "compile-failed", "publisher-stuck"}

// byCause returns one problem for each cause, by key. conds holds what has been announced in other ways.
func (p Problems) byCause(conds conditions) map[string]*watched {
	found, more := map[string]*watched{}, map[string]int{}
	add := func(key, event, what, severity, text string) *watched {
		if found[key] == nil {
			found[key] = &watched{notice: notification.Notice{Key: key, Event: event, What: what, Severity: severity, Text: text}}
		} else {
			more[key]++
		}
		return found[key]
	}

	for node, silent := range p.Lost {
		found[memberKey+node] = lostMember(node, silent, p.Spare)
	}

	for _, alarm := range p.Alarms {
		if p.isCause(alarm) && !conds[alarm.Code].down {
			w := add("alarm/"+alarm.Code, "member", "alarm", notification.Critical, alarm.Text)
			w.witnesses = append(w.witnesses, alarm.Members...)
		}
	}

	for _, f := range p.notifiable() {
		k, target := f.Code.Kind(), f.Target
		var witnesses []string
		if f.Code == assess.FailingRequests { // a bad release breaks all servers of a pool
			pool, _, _ := strings.Cut(strings.TrimPrefix(target, "endpoint/"), "/")
			target, witnesses = "pool/"+pool, []string{f.Target}
			f.Text += "; see meridian status"
		}

		event, name, _ := strings.Cut(target, "/")
		w := add(k.NoticeKey+"/"+target, event, string(f.Code), string(cmp.Or(f.Severity, k.Severity)), f.Text)
		w.witnesses = append(w.witnesses, witnesses...)
		w.notice.Services = append(w.notice.Services, f.Services...)
		w.notice.Regions = conds[target].regions
		if event == "region" {
			w.notice.Regions = []string{name}
		}
	}

	for _, c := range p.Certificates { // servers that share a certificate have the same expiry
		expires := c.Expires.UTC().Format(time.RFC3339)
		text := fmt.Sprintf("the certificate of %s is valid only until %s; renew it", strings.TrimPrefix(c.Endpoint, "endpoint/"), expires)
		w := add("certificate/"+expires, "endpoint", "expiring", notification.Warning, text)
		w.witnesses = append(w.witnesses, c.Check)
		if c.SeenBy != "" {
			w.witnesses = append(w.witnesses, c.SeenBy)
		}
		w.notice.Regions = union(w.notice.Regions, conds[c.Endpoint].regions)
		w.notice.Services = append(w.notice.Services, conds[c.Endpoint].services...)
	}

	for key, count := range more {
		v := &found[key].notice
		v.Text += fmt.Sprintf(" (and %d more)", count)
		v.Services = slices.Compact(slices.Sorted(slices.Values(v.Services)))
	}
	return found
}

// ObserveProblems adds notices for the problems that have lasted, and for those that have stayed away. The leader calls
// it every few seconds.
func (n *Notifier) ObserveProblems(p Problems, now time.Time) {
	s := n.cfg.State()

	n.mu.Lock()
	defer n.mu.Unlock()

	found := p.byCause(n.conds)
	for key, w := range found {
		if n.watched[key] == nil {
			n.watched[key] = w
		}
		n.watched[key].witnesses = w.witnesses
	}

	var list []notification.Notice
	for _, key := range slices.Sorted(maps.Keys(n.watched)) {
		w, present := n.watched[key], found[key] != nil
		unknown := slices.ContainsFunc(w.witnesses, func(witness string) bool {
			v, _ := s.Verdicts.Get(witness)
			return v.Status == policy.Down || slices.Contains(p.Silent, witness)
		})
		if endpoint, ok := strings.CutPrefix(key, assess.AddressDown.Kind().NoticeKey+"/"); ok {
			unknown = n.conds[endpoint].down // the address has not recovered; the others have failed too
		}
		if node, ok := strings.CutPrefix(key, memberKey); ok {
			unknown = slices.Contains(p.Unheard, node)
		}

		w.since = cmp.Or(w.since, now)
		switch {
		case !w.notice.Firing && !present:
			delete(n.watched, key)
		case w.notice.What == memberLost && memberOf(s, key) == nil: // the notice of its removal resolves it
			delete(n.watched, key)
		case w.notice.Firing && (present || unknown):
			w.since = time.Time{}
		case now.Sub(w.since) < w.hold():
		case present:
			w.notice = stampNotice(s, found[key].notice, w.since.UnixNano())
			w.notice.Firing, w.since = true, time.Time{}
			w.notice.Cause = cmp.Or(n.conds.failedRegionOf(s, key), key)
			list = append(list, w.notice)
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
		if !w.since.IsZero() && now.Sub(w.since) >= w.hold() {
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
		if w.notice.Firing {
			list = append(list, OpenProblem{w.notice, w.witnesses})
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
		n.watched[v.Key] = &watched{notice: v.Notice, witnesses: v.Witnesses}
		if w := before[v.Key]; w == nil || w.notice.ID != v.ID {
			fresh = append(fresh, v.Notice)
		}
	}

	for key, w := range before {
		if n.watched[key] == nil && w.notice.Firing {
			fresh = append(fresh, w.recovery(s, now))
		}
	}
	n.appendLocked(fresh)
}
