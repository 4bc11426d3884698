package notify

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// addCauses gives each failing place its group, and the key of its cause.
func (ev *evaluation) addCauses() {
	groups := ev.assessment.Group(ev.failing)
	widest := map[string]*notification.Notice{} // by group
	for _, p := range ev.failing {
		c, group := ev.conds[p.Target], groups[p.Target]
		v := &notification.Notice{Key: p.Target, Severity: c.severity}
		if c.down && (widest[group] == nil || paging.Compare(v, widest[group]) < 0) {
			widest[group] = v
		}
	}

	for _, p := range ev.failing {
		if c := ev.conds[p.Target]; c.down {
			c.group = groups[p.Target]
			c.cause = widest[c.group].Key
			ev.conds[p.Target] = c
		}
	}
}

// groupOf returns the name that a problem shares with those that may have one page with it. place is that name for a
// problem that belongs to a failed place, and otherwise "".
func groupOf(v notification.Notice, place string) string {
	if kind, _, _ := strings.Cut(v.Key, "/"); kind == "service" || kind == "stranded" {
		return "services"
	}
	if k, ok := findingKind(v); ok && k.Code != assess.Overloaded { // each overloaded place needs its own remedy
		return k.NoticeKey + "/" + strings.Join(v.Regions, ",")
	}
	return cmp.Or(place, v.Key)
}

// currentProblems returns all problems that fire, for pages, and the evaluation that knows more about them.
func (n *Notifier) currentProblems(now time.Time) ([]paging.Problem, facts) {
	open := n.OpenProblems()

	n.mu.Lock()
	f := facts{evaluation: n.evaluated, conds: n.conds, state: n.condsState, log: n.cfg.Log}
	down, elapsed := n.downKeys, now.Sub(n.observedAt)
	n.mu.Unlock()

	if f.state == nil {
		return nil, f
	}

	var list []paging.Problem
	clock := time.Unix(0, f.state.Clock).Add(elapsed)
	for _, key := range down {
		if c := f.conds[key]; !c.mended {
			v := c.problem(f.state, key, clock)
			v.Harmed = f.harmed(key)
			list = append(list, v)
		}
	}

	for _, p := range open {
		region := f.conds.failedRegionOf(f.state, p.Key)
		list = append(list, paging.Problem{Notice: p.Notice, Group: groupOf(p.Notice, region), Age: max(0, now.Sub(p.At)), Parts: p.extent().Parts})
	}

	addApprovals(f.state, list)
	return list, f
}

// problem returns a condition that is down as a problem for pages, at a time on the state's clock. A page says by itself
// where the clients went.
func (c condition) problem(s *policy.State, key string, clock time.Time) paging.Problem {
	c.severity, c.clients = cmp.Or(c.lowered, c.severity), ""
	v := c.notice(s, key)
	if c.probeError != "" && !c.planned {
		v.Text += " (" + c.probeError + ")"
	}
	return paging.Problem{Notice: v, Group: groupOf(v, c.group), Age: max(0, clock.Sub(v.At)), Quiet: c.passes, Parts: c.extent().Parts}
}

// downKeys returns the keys of the conditions that are down, sorted.
func (conds conditions) downKeys() (keys []string) {
	for key, c := range conds {
		if c.down {
			keys = append(keys, key)
		}
	}

	slices.Sort(keys)
	return keys
}
