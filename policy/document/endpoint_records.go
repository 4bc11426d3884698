package document

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// CheckNewRecords applies [zonefile.CheckContent] to the records of endpoints. It skips endpoints that have the same
// records in stored, which may be nil, so that what an earlier version accepted does not block other changes.
func CheckNewRecords(c *policy.Config, stored *policy.State) error {
	return unreadable(apierr.Collect(func(p *apierr.Problems) {
		for i := range c.Pools {
			for j := range c.Pools[i].Endpoints {
				e := &c.Pools[i].Endpoints[j]
				if len(e.Records) == 0 || hasTooManyRecords(e) {
					continue
				}

				problems := zonefile.CheckEndpointRecords(e)
				if len(problems) == 0 || hasStoredRecords(stored, c.Pools[i].Name, e) {
					continue
				}

				for _, found := range problems {
					p.Add(fmt.Sprintf("/pools/%d/endpoints/%d%s", i, j, found.Pointer), "%s", found.Message)
				}
			}
		}
	}))
}

// hasTooManyRecords reports whether validation rejects e for the number of its records.
func hasTooManyRecords(e *policy.Endpoint) bool {
	for _, texts := range e.Records {
		if len(texts) > policy.MaxRecords {
			return true
		}
	}
	return false
}

// hasStoredRecords reports whether the named pool of s has an endpoint with the name and records of e.
func hasStoredRecords(s *policy.State, pool string, e *policy.Endpoint) bool {
	if s == nil || !s.Pools.Has(pool) {
		return false
	}

	endpoints := s.Pools.Ref(pool).Spec.Endpoints
	i := slices.IndexFunc(endpoints, func(old policy.Endpoint) bool { return old.Name == e.Name })
	if i < 0 {
		return false
	}

	was, _ := zonefile.Records(&endpoints[i])
	is, _ := zonefile.Records(e)
	return reflect.DeepEqual(was, is)
}
