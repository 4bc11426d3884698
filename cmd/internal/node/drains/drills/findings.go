package drills

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// checkDestinations assesses the clients that the drill controls in s move, and returns the findings as checks. A
// failure that those clients avoid is only a warning, unless it began after since.
func (env *ClusterEnv) checkDestinations(s *policy.State, r *policy.Drill, since int64) []policy.DrillCheck {
	plan, noun := &r.Plan, r.Noun()
	assumed := health.AssumeOutages(s)
	snap, err := env.Compile(assumed)
	if err != nil {
		return []policy.DrillCheck{cannotCompile(drill.CheckClients, err)}
	}

	out := drill.TakenOut(assumed)
	ev := assess.WithLogs(snap, s.Clock, env.Logs()).Evacuation(out, len(plan.Nodes()) > 0)
	list := []policy.DrillCheck{checkFailures(ev, withoutDrained(s, outageEndpoints(s)), since, noun)}
	if len(out) == 0 {
		return list
	}

	list = append(list, checkSecondaries(s, out)...)
	if twins := assumed.TwinsOf(out, assumed.EndpointsByHost()); len(twins.InUse) > 0 {
		text := "clients can still reach the targets: the same address is served through " + drill.Abridge(twins.InUse)
		list = append(list, policy.DrillCheck{Name: drill.CheckShared, Result: policy.CheckWarn, Text: text})
	}

	// add adds a check whose text lists names. Without any, it passes with the text fine, or is left out.
	add := func(name, result, format string, names []string, fine string) {
		if len(names) > 0 {
			list = append(list, policy.DrillCheck{Name: name, Result: result, Text: fmt.Sprintf(format, drill.Abridge(names))})
		} else if fine != "" {
			list = append(list, policy.DrillCheck{Name: name, Result: policy.CheckOK, Text: fine})
		}
	}

	add(drill.CheckLast, policy.CheckFail, "the "+noun+" leaves clients of %s without a working endpoint",
		ev.Stranded, "each service keeps an endpoint for the clients that move")
	add(drill.CheckOverload, policy.CheckFail, "the clients' new place is overloaded: pool %s",
		poolsIn(ev, assess.Overloaded), "no overload is reported where the clients go")
	add(drill.CheckUnmonitored, policy.CheckWarn, "the "+noun+" cannot tell whether pool %s works, for lack of a monitor or a verdict",
		poolsIn(ev, assess.Unmonitored, assess.Unknown), "")
	if capacity.Declared(s) {
		add(drill.CheckUnreported, policy.CheckWarn,
			"the drill cannot see an overload of pool %s, for lack of a capacity or a reported load", ev.Unreported, "")
	} else if len(ev.Unreported) > 0 {
		list = append(list, noCapacityCheck)
	}

	ev.Destinations = slices.DeleteFunc(ev.Destinations, func(d assess.Destination) bool { return !d.Needs })
	add(drill.CheckDestinations, policy.CheckWarn, "its clients get endpoints of pool %s that have no verdict yet",
		poolsIn(ev, assess.Unknown), "")

	unseen := "the drill does not check for errors that the probes cannot see"
	if ev.Logged {
		unseen += ", unless an access log shows them for most requests"
	}
	if len(plan.AbortWhen) > 0 {
		unseen += ", beyond its abortWhen"
	}
	if databases := slices.Collect(drill.EvacuatedPrimaryPools(s, plan)); len(databases) > 0 {
		unseen += ", nor the clients of a database's services until its primary has moved"
	}
	return append(list, policy.DrillCheck{Name: drill.CheckUnseen, Result: policy.CheckOK, Text: unseen})
}

// withoutDrained removes the drained endpoints from a list of IDs.
func withoutDrained(s *policy.State, endpoints []string) []string {
	controls := s.ActiveControls("")
	return slices.DeleteFunc(endpoints, func(id string) bool {
		for pool, e := range s.EndpointsNamed(id) {
			return controls.EffectOn(pool, e).Drained != ""
		}
		return false
	})
}

// cannotCompile returns the failed check of a state that does not compile.
func cannotCompile(name string, err error) policy.DrillCheck {
	return policy.DrillCheck{Name: name, Result: policy.CheckFail, Text: "cannot calculate where clients would move: " + err.Error()}
}

// poolsIn returns the pools of the destinations that are in any of the conditions.
func poolsIn(ev assess.Evacuation, conditions ...assess.Code) (pools []string) {
	for _, d := range ev.Destinations {
		if slices.Contains(conditions, d.Condition) {
			pools = append(pools, d.Pool)
		}
	}
	return slices.Compact(pools)
}

// failurePhrase describes the condition of a destination if that stops a drill as a real failure, and otherwise returns "".
func failurePhrase(condition assess.Code) string {
	switch k := condition.Kind(); {
	case condition == assess.Overloaded: // it has a check of its own
	case condition == assess.FailingRequests:
		return "fails most of the requests at one or more endpoints"
	case k.State == assess.StateDegraded, condition == assess.Depleted:
		return k.Singular
	}
	return ""
}

// checkFailures returns the check for real failures. Of the drill's own endpoints, only the sorted ones in simulated
// count: drained servers may be switched off.
func checkFailures(ev assess.Evacuation, simulated []string, since int64, noun string) policy.DrillCheck {
	var harmful, recent, earlier []string
	for _, d := range ev.Destinations {
		if phrase := failurePhrase(d.Condition); phrase != "" {
			harmful = append(harmful, "pool/"+d.Pool+" "+phrase)
		}
	}

	own := slices.DeleteFunc(ev.Own, func(f assess.Finding) bool {
		_, ok := slices.BinarySearch(simulated, f.Target)
		return !ok
	})
	for _, f := range slices.Concat(own, ev.Failures) {
		if f.Since > since {
			recent = append(recent, f.Text)
		} else {
			earlier = append(earlier, f.Text)
		}
	}

	check := func(result, lead string, texts []string) policy.DrillCheck {
		slices.Sort(texts)
		return policy.DrillCheck{Name: drill.CheckFailure, Result: result, Text: lead + drill.Abridge(slices.Compact(texts))}
	}

	switch {
	case harmful != nil:
		return check(policy.CheckFail, "the clients' new place does not work: ", harmful)
	case recent != nil:
		return check(policy.CheckFail, "there is a real failure during the "+noun+": ", recent)
	case earlier != nil && ev.Stranded != nil:
		return check(policy.CheckFail, "the clients have nowhere to go: ", earlier)
	case earlier != nil:
		return check(policy.CheckWarn, "there is a real failure, but the "+noun+" sends no clients to it: ", earlier)
	}
	return check(policy.CheckOK, "nothing is known to fail where the clients go", nil)
}
