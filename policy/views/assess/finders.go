package assess

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// A finder returns the findings of one kind, at most one for each target. It sets their Target, their Cause and Since if it
// knows them, and Planned if a drain or other control explains them. Code, Severity and Text default to what the kind
// declares.
//
// It may read the assessment's state, snapshot and logs. It can run several times a second, so it must be cheap while
// nothing is wrong.
type finder func(*Assessment) []Finding

// run returns the complete findings of a kind's finder, which may be nil.
func (a *Assessment) run(k Kind, find finder) []Finding {
	if find == nil {
		return nil
	}

	list := find(a)
	for i := range list {
		f := &list[i]
		f.Code = k.Code
		f.Severity = cmp.Or(f.Severity, k.Severity)
		f.Cause = cmp.Or(f.Cause, k.Cause)

		if f.Text == "" {
			f.Text = a.servers.Target(f.Target) + " " + k.Singular
			if f.Cause != "" {
				f.Text += ": " + f.Cause
			}
		}
	}
	return list
}

// runRiskFinders returns the findings that count even without clients.
func (a *Assessment) runRiskFinders() (list []Finding) {
	for _, k := range kinds {
		list = append(list, a.run(k, k.findRisks)...)
	}
	return list
}

// placeFindings holds the findings about places, whether or not those have clients.
type placeFindings struct {
	endpoints      map[string][]Finding // by ID
	pools, regions map[string][]Finding // by name
	keys           []string             // see DetectedKeys
}

func (a *Assessment) runPlaceFinders() placeFindings {
	found := placeFindings{endpoints: map[string][]Finding{}, pools: map[string][]Finding{}, regions: map[string][]Finding{}}
	for _, k := range kinds {
		for _, f := range a.run(k, k.findPlaces) {
			found.keys = append(found.keys, fmt.Sprint(f.Code, " ", f.Target, " ", f.Planned))
			switch object, name, _ := strings.Cut(f.Target, "/"); object {
			case policy.TargetEndpoint:
				found.endpoints[f.Target] = append(found.endpoints[f.Target], f)
			case policy.TargetPool:
				found.pools[name] = append(found.pools[name], f)
			case policy.TargetRegion:
				found.regions[name] = append(found.regions[name], f)
			}
		}
	}
	return found
}

// at returns the findings about a member, its pool and its region.
func (found placeFindings) at(p *steer.Pool, m *steer.Member) []Finding {
	return slices.Concat(found.endpoints[m.ID], found.pools[p.Name], found.regions[m.Region])
}

// DetectedKeys returns a sorted key for each finding that a finder has made about a place, with or without clients. It
// evaluates no service, so callers compare it to learn of the changes that [Differs] does not see.
func (a *Assessment) DetectedKeys() []string { return slices.Sorted(slices.Values(a.byPlace().keys)) }

// Detected returns those of Findings that come from finders, such as overloads and dead addresses. Unlike Findings, it
// evaluates only the pools that have one.
func (a *Assessment) Detected() []Finding {
	return append(a.detectedInUse(), a.risks()...)
}

// detectedInUse returns what the finders have found about the places that have clients.
func (a *Assessment) detectedInUse() []Finding {
	found := a.byPlace()
	if len(found.keys) == 0 {
		return nil
	}

	list := a.findingsInPools(func(p *steer.Pool) bool {
		return slices.ContainsFunc(p.Members, func(m steer.Member) bool { return len(found.at(p, &m)) > 0 })
	})
	return slices.DeleteFunc(list, func(f Finding) bool { return f.Code.Kind().findPlaces == nil })
}
