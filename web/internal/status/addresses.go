package status

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// addressProblems returns one line for the dead addresses of working endpoints, and one for those that are unverified.
func (v *survey) addressProblems() (list []problem) {
	if p, addresses := v.addressProblem(assess.AddressDown); addresses != nil {
		p.rank = rankSpare
		served := func(a policy.AddressStatus) bool { return v.snap.AnswersWith(a.Address) }
		if slices.ContainsFunc(addresses[:min(len(addresses), maxListed)], served) {
			p.Summary += "; clients are still sent there"
		}

		list = append(list, p)
	}

	if p, addresses := v.addressProblem(assess.AddressUnverified); addresses != nil {
		if slices.ContainsFunc(addresses, func(a policy.AddressStatus) bool { return !a.Withheld }) {
			p.Summary += ", and served unchecked"
		}

		list = append(list, p)
	}
	return list
}

// addressProblem returns the distinct addresses in the findings with a code, and their line.
func (v *survey) addressProblem(code assess.Code) (p problem, addresses []policy.AddressStatus) {
	var findings []assess.Finding
	var endpoints, names []string
	named := map[string]bool{}
	for _, f := range v.assessment.AddressFindings() {
		if f.Code != code {
			continue
		}

		endpoints = append(endpoints, f.Target)
		findings = append(findings, f.Finding)
		for _, a := range f.Addresses {
			if name := a.Address.String(); !named[name] {
				named[name] = true
				names, addresses = append(names, name), append(addresses, a)
			}
		}
	}
	if addresses == nil {
		return p, nil
	}

	owner := "server " + v.servers.Of(endpoints[0]).Name
	if n := len(v.servers.Names(endpoints...)); n > 1 {
		owner = count(n, "server")
	}

	p = v.newProblem(merge(findings))
	p.Summary = verb(len(names), "Address ", "Addresses ") + joinNames(names) + " of " + owner
	p.Summary += " " + verb(len(names), code.Kind().Singular, code.Kind().Plural)
	p.Cause = addresses[0].Cause
	if slices.ContainsFunc(addresses, func(a policy.AddressStatus) bool { return a.Cause != p.Cause }) {
		p.Cause += " (at " + names[0] + ")"
	}

	return p, addresses
}

// addressesOf returns the distinct addresses of some endpoints that have checks of their own, in order. An address that
// is down in one pool is listed as down.
func (v *survey) addressesOf(endpoints []string) (list []policy.AddressStatus) {
	wanted := map[string]bool{}
	pools := map[string]bool{}
	for _, id := range endpoints {
		wanted[id] = true
		pools[policy.PoolOf(id)] = true
	}

	for name := range pools {
		pool := &v.snap.State.Pools.Ref(name).Spec
		for i := range pool.Endpoints {
			if e := &pool.Endpoints[i]; wanted[policy.EndpointID(name, e.Name)] {
				list = append(list, v.snap.AddressStatuses(pool, e)...)
			}
		}
	}

	slices.SortFunc(list, func(a, b policy.AddressStatus) int {
		return cmp.Or(a.Address.Compare(b.Address), cmp.Compare(b.Status, a.Status), cmp.Compare(a.Cause, b.Cause))
	})
	return slices.CompactFunc(list, func(a, b policy.AddressStatus) bool { return a.Address == b.Address })
}
