package edition

import (
	"iter"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// TransferredName is a steered name that secondaries serve too, with the endpoints that are leaving its answers.
type TransferredName struct {
	Name    dnszone.Name
	Edition *policy.ZoneVersion // the version of the name's zone
	Service *policy.Service
	Leaving map[string]*policy.Endpoint // the service's endpoints that the query names, by ID
}

// TransferredNames iterates over the transferred names whose services use one of the endpoints in a TTL window query.
func TransferredNames(s *policy.State, q policy.WindowQuery) iter.Seq[TransferredName] {
	return func(yield func(TransferredName) bool) {
		if s.Flats.Len() == 0 || len(q.Endpoints) == 0 {
			return
		}

		leaving, more := map[string]bool{}, true
		for _, id := range q.Endpoints {
			leaving[id] = true
		}

		selection{all: len(q.Services) == 0, services: q.Services}.each(s, func(svc *policy.Service) {
			for _, name := range svc.Owners() {
				if flat := s.Flats.Ref(name.Key()); flat != nil && more {
					c := TransferredName{Name: name, Edition: s.Editions.Ref(flat.Zone.Key()), Service: svc}
					c.findLeaving(s, leaving)
					more = len(c.Leaving) == 0 || !c.Edition.Transferred() || yield(c)
				}
			}
		})
	}
}

// findLeaving sets c.Leaving to those of the service's outside endpoints that are leaving.
func (c *TransferredName) findLeaving(s *policy.State, leaving map[string]bool) {
	c.Leaving = map[string]*policy.Endpoint{}
	for pool := range s.PoolsOf(c.Service.OutsideService()) {
		o, _ := s.Pools.Get(pool)
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			if id := policy.EndpointID(pool, e.Name); leaving[id] {
				c.Leaving[id] = e
			}
		}
	}
}

// RecordsOf returns the RDATA of those of an endpoint's records that secondaries get for the name.
func (c *TransferredName) RecordsOf(s *policy.State, e *policy.Endpoint) (records [][]byte) {
	own := Answers(s, e)
	if own.CNAME != "" {
		own.Sets = []dnszone.RRset{{Type: dnszone.TypeCNAME, Data: [][]byte{[]byte(own.CNAME)}}}
	}

	flat, _ := s.Flats.Get(c.Name.Key())
	transferred := dnszone.Owner{RRsets: flat.Sets}
	for _, set := range own.Sets {
		for _, data := range set.Data {
			if has := transferred.Find(set.Type); has != nil && has.Has(data) {
				records = append(records, data)
			}
		}
	}
	return records
}
