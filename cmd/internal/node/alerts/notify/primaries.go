package notify

import (
	"cmp"
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// addPrimaries adds conditions for pools with no primary or several, and for drained primaries without a successor.
func addPrimaries(a *assess.Assessment, s *policy.State, services map[string][]string, conds conditions) {
	for name, primary := range s.Primaries.All {
		h, drained := s.Handovers.Get(name)
		add := func(key string, down bool, since int64, severity, downText, upText string) {
			if len(services[name]) == 0 {
				severity = notification.Warning
			}
			conds[key+"/"+name] = condition{down: down, since: since, severity: severity, services: services[name], downText: downText, upText: upText}
		}

		var writers assess.Writers
		if primary.Lost != 0 || primary.Alarmed || drained {
			writers = a.Writers(name)
		}

		now := fmt.Sprintf("pool %s: %s", name, primary.Describe())
		if primary.Endpoint != "" || primary.Before != "" { // else it never had one
			vacant := fmt.Sprintf("pool %s: there is no primary; %s", name, writers)
			if lag := s.DescribeEarlierLag(name, primary); lag != "" {
				vacant += "; " + lag
			}

			add("primary", primary.Lost != 0 && !assess.InSwitchover(s, name), max(primary.Lost, primary.Since), notification.Critical, vacant, now)
			conds.awaitElection(s, name, primary)
		}

		add("primaries", primary.Alarmed, primary.Contested, notification.Critical,
			fmt.Sprintf("pool %s: %s; %s. %s", name, primary.DescribeClaims(), writers, writers.Advice()), now+", and no other server claims the role")
		conflict := conds["primaries/"+name]
		conflict.chosen = primary.Endpoint
		conds["primaries/"+name] = conflict

		problem := "no other server has been promoted"
		if h.Problem != "" {
			problem = h.Problem
		}

		add("handover", drained && !writers.Moved(h) && (h.Told || (h.Phase == policy.HandoverWaiting && h.Problem != "")), h.At, notification.Warning,
			fmt.Sprintf("pool %s: its primary %s is drained, and %s: %s", name, h.From, writers, problem), now)
	}
}

// awaitElection lowers a missing primary to a warning while a promotion may be under way, unless that server has failed.
func (conds conditions) awaitElection(s *policy.State, pool string, primary policy.Primary) {
	due := primary.Lost + int64(assess.NoPrimary.Kind().Delay)
	if primary.Lost == 0 || s.Clock >= due {
		return
	}

	c := conds["primary/"+pool]
	c.due = due
	if !conds[policy.EndpointID(pool, cmp.Or(primary.Endpoint, primary.Before))].down {
		c.severity = notification.Warning
	}
	conds["primary/"+pool] = c
}
