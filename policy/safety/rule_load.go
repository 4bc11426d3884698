package safety

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/capacity"
	"github.com/meridian-gtm/meridian/policy/message"
)

// loadForecast caches the forecast for a change, which all rules share.
type loadForecast struct {
	*capacity.Forecast
	unweighted []string // services without committed weights
}

// loadBreaches describes the regions and pools that new or tightened controls would load beyond a rule's maxLoad, or
// with an unknown load. Lifting a control never breaks the rule.
func (ck checker) loadBreaches(rule *policy.SafetyRule) (texts []message.Text) {
	covered := func(c policy.Control) bool { return removesTraffic(c) && rule.AppliesToActor(actorKind(c)) }
	if rule.MaxLoad == 0 || !slices.ContainsFunc(slices.Concat(ck.controls.put, ck.controls.tightened), covered) {
		return nil
	}

	f := ck.forecast
	if f.Forecast == nil {
		f.Forecast, f.unweighted = capacity.Committed(ck.before.State, ck.after.State)
	}

	svc := ck.after.guardedService(rule)
	if len(f.unweighted) > 0 && (svc == nil || slices.Contains(f.unweighted, svc.ID())) {
		return []message.Text{message.Sprintf("cannot be checked yet: the load forecast needs the weights that say how the traffic of %s is split among its clients, and the cluster's leader is still computing them; try again in a few seconds", summarize(f.unweighted))}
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
