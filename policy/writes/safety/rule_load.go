package safety

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// A ForecastCache keeps the load forecast for a change, which all rules and all checks of that change share. The zero value
// is ready to use. It must not be used for another change.
type ForecastCache struct {
	// Known holds the results of an earlier check of the change. Those that still apply need no forecast.
	Known LoadResults
	// Found, if not nil, receives the results. The other checks that visit every service are then skipped.
	Found LoadResults

	of         [2][14]uint64 // forecastKey of the states before and after
	forecast   *capacity.Forecast
	unweighted []string // services without committed weights
}

// LoadResults holds the descriptions of what changes of controls break in maxLoad rules, by rule and change.
type LoadResults map[string][]string

// resultKey identifies a rule's result for a change of controls. It covers the other controls, the rules and the regions,
// but not the IDs and times of controls, which differ until the change is in the log.
func resultKey(rule string, before, after *policy.State) string {
	h := fnv.New64a()
	for _, s := range []*policy.State{before, after} {
		var controls []string
		for _, c := range s.Controls.Refs {
			if c.Active() {
				controls = append(controls, fmt.Sprintln(strings.Join(c.Targets(), " "), c.Action, c.KeptPercent(), c.GivesWay()))
			}
		}

		slices.Sort(controls)
		fmt.Fprintln(h, controls, s.SafetyRules.Sum(), s.Regions.Sum())
	}

	return fmt.Sprintf("%s %x", rule, h.Sum64())
}

// get returns the results of [capacity.Committed].
func (c *ForecastCache) get(before, after *policy.State) (f *capacity.Forecast, unweighted []string) {
	if of := [2][14]uint64{forecastKey(before), forecastKey(after)}; c.forecast == nil || c.of != of {
		c.of = of
		c.forecast, c.unweighted = capacity.Committed(before, after)
	}
	return c.forecast, c.unweighted
}

// forecastKey changes with everything that one change may modify and a forecast reads.
func forecastKey(s *policy.State) [14]uint64 {
	return [...]uint64{
		s.Controls.Sum(), s.Pools.Sum(), s.Services.Sum(), s.Templates.Sum(), s.Regions.Sum(), s.Providers.Sum(), s.Monitors.Sum(),
		s.SafetyRules.Sum(), s.Verdicts.Sum(), s.Primaries.Sum(), s.Zones.Sum(), s.Resolutions.Sum(), s.Loads.Sum(), s.Weights.Sum(),
	}
}

// loadBreaches describes the regions and pools that new or tightened controls would load beyond a rule's maxLoad, or
// with an unknown load. Lifting a control never breaks the rule.
func (ck checker) loadBreaches(rule *policy.SafetyRule) (texts []message.Text) {
	covered := func(c policy.Control) bool { return removesTraffic(c) && rule.AppliesToActor(actorKind(c)) }
	if rule.MaxLoad == 0 || !slices.ContainsFunc(slices.Concat(ck.controls.put, ck.controls.tightened), covered) {
		return nil
	}

	cache, key := ck.by.Forecasts, resultKey(rule.Name, ck.before.State, ck.after.State)
	if known, ok := cache.Known[key]; ok {
		for _, text := range known {
			texts = append(texts, message.Raw(text))
		}
		return texts
	}

	texts = ck.forecastBreaches(rule)
	if cache.Found != nil {
		found := []string{}
		for _, text := range texts {
			found = append(found, text.String())
		}
		cache.Found[key] = found
	}
	return texts
}

// forecastBreaches is like loadBreaches, but always consults the forecast.
func (ck checker) forecastBreaches(rule *policy.SafetyRule) (texts []message.Text) {
	f, unweighted := ck.by.Forecasts.get(ck.before.State, ck.after.State)
	svc := ck.after.guardedService(rule)
	if len(unweighted) > 0 && (svc == nil || slices.Contains(unweighted, svc.ID())) {
		return []message.Text{message.Sprintf("cannot be checked yet: the load forecast needs the weights that say how the traffic of %s is split among its clients, and the cluster's leader is still computing them; try again in a few seconds", summarize(unweighted))}
	}

	for i := range f.Targets {
		t := &f.Targets[i]
		if !t.Affected || (svc != nil && !t.ReceivesIn(slices.Collect(ck.after.PoolsOf(svc)))) || len(texts) == maxListed {
			continue
		}

		switch {
		case t.Exceeds(float64(rule.MaxLoad) / 100):
			texts = append(texts, message.Sprintf("allows a load of at most %v of a pool's or region's capacity, but %s, %s; add capacity or move fewer clients", rule.MaxLoad, f.Describe(t), capacity.DescribeSources(f.Sources)))
		case t.Result == capacity.Unknown:
			texts = append(texts, message.Sprintf("allows a load of at most %v of a pool's or region's capacity, but %s; report loads with meridian load set, and give each region or pool a capacity", rule.MaxLoad, f.Describe(t)))
		}
	}

	return texts
}
