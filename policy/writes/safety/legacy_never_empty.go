package safety

import (
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// legacyEmptiedServices is emptiedServices below feature.SteeredRules. It counts endpoints.
func (ck checker) legacyEmptiedServices() (list []message.Text) {
	for id, o := range ck.affectedServices() {
		former, ok := ck.formerID(&o.Spec)
		if !ok {
			continue
		}

		is := steer.CountUndrained(ck.after.State, &o.Spec)
		if !is.Drained() {
			continue
		}

		was := steer.CountUndrained(ck.before.State, &ck.before.Services.Ref(former).Spec)
		remedy := sync.OnceValue(func() message.Text {
			return ck.liftAdvice(", or", func(c policy.Control) bool { return targetOverlaps(ck.after.State, c.Selection(), &o.Spec, nil) })
		})
		list = append(list, emptiedTree(id, &was, &is, remedy)...)
		if was.Inside != nil && is.Inside != nil {
			list = append(list, emptiedTree(id+" (inside)", was.Inside, is.Inside, remedy)...)
		}
	}

	return list
}

// emptiedTree describes how one side of a service, which messages call id, is left with only drained endpoints.
func emptiedTree(id string, was, is *steer.EndpointCounts, remedy func() message.Text) (list []message.Text) {
	for k := range policy.AnswerKinds {
		if was.Endpoints[k] > 0 && is.Endpoints[k] == 0 && is.Out[k] > 0 {
			list = append(list, message.Sprintf("service %s would have no undrained %s server left, so all its clients would go to drained servers; add another region to it%s", id, k, remedy()))
		}
	}

	for _, f := range is.Fenced {
		i := slices.IndexFunc(was.Fenced, func(old steer.FencedCounts) bool { return old.Path == f.Path })
		for k := range policy.AnswerKinds {
			if i >= 0 && was.Fenced[i].Endpoints[k] > 0 && f.Endpoints[k] == 0 && f.Out[k] > 0 && is.Endpoints[k] > 0 {
				list = append(list, message.Sprintf(`service %s would have no undrained %s endpoint left in %s, and "fence: true" stops those clients from failing over elsewhere, so they would go to drained endpoints; add another region to that branch%s`, id, k, f.Path, remedy()))
			}
		}
	}
	return list
}

// affectedServices iterates in order over the services that may have lost undrained endpoints. One change usually
// affects few of thousands.
func (ck checker) affectedServices() serviceSeq {
	was, is := ck.before.State, ck.after.State
	if was.Regions.Sum() != is.Regions.Sum() || was.Templates.Sum() != is.Templates.Sum() ||
		was.Zones.Sum() != is.Zones.Sum() || was.Resolutions.Sum() != is.Resolutions.Sum() { // endpoints' hostnames are resolved from these
		return is.Services.Refs
	}

	ids := is.Services.Touched(was.Services)
	if was.Pools.Sum() != is.Pools.Sum() || was.Controls.Sum() != is.Controls.Sum() {
		ids = append(ids, indexOf(is).possiblyEmpty(is)...)
	}
	return ck.after.services(ids)
}
