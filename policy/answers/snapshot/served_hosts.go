package snapshot

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// An EndpointHost is an address or hostname in the answers of an endpoint, as [dnszone.RRset.Hosts] writes it.
type EndpointHost struct{ Endpoint, Host string }

// EachWithdrawnHost calls visit for each host that a group of services answered with in prev, and in s does not, or only
// with a lower TTL.
func (s *Snapshot) EachWithdrawnHost(prev *Snapshot, visit func(EndpointHost, Departure)) {
	was, is := map[EndpointHost]uint32{}, map[EndpointHost]uint32{}
	for _, c := range s.changedSince(prev) {
		clear(was)
		clear(is)

		c.was.addServedHosts(was)
		if c.is != nil {
			c.is.addServedHosts(is)
		}

		for h, ttl := range was {
			if left, stays := is[h]; !stays || left < ttl {
				visit(h, Departure{Services: c.services, Endpoint: h.Endpoint, TTL: ttl, Stays: stays})
			}
		}
	}
}

// HostsServedWith returns the hosts that the services of a pool answer with, and their largest TTLs. The result is not nil.
func (s *Snapshot) HostsServedWith(pool string) map[EndpointHost]uint32 {
	served := map[EndpointHost]uint32{}
	for _, svc := range s.ServicesOf([]string{policy.EndpointID(pool, "")}) {
		svc.addServedHosts(served)
	}
	return served
}

// AnswersWith reports whether the service gives some clients an address or a hostname.
func (svc *Service) AnswersWith(host string) bool {
	hosts := map[EndpointHost]uint32{}
	svc.addServedHosts(hosts)

	for h := range hosts {
		if h.Host == host {
			return true
		}
	}
	return false
}

// OutsideRecords returns the RDATA of all that the outside of the service answers with. svc may be nil.
func (svc *Service) OutsideRecords() map[string]bool {
	if svc == nil {
		return nil
	}

	given := map[string]bool{}
	for _, offer := range svc.Offers() {
		if offer.Inside {
			break
		}

		for _, i := range offer.Sets {
			given[string(svc.Sets[i].CNAME)] = true
			for _, data := range svc.Sets[i].Data {
				given[string(data)] = true
			}
		}
	}
	return given
}

// addServedHosts adds to hosts those that the service may answer with, and their largest TTLs.
func (svc *Service) addServedHosts(hosts map[EndpointHost]uint32) {
	var picks map[string]steer.Pick // by endpoint
	for set, ttl := range svc.servedSets {
		add := func(endpoint, host string) {
			h := EndpointHost{endpoint, host}
			hosts[h] = max(hosts[h], ttl)
		}

		if set.CNAME != "" {
			add(set.Endpoints[len(set.Endpoints)-1], set.CNAME.String())
			continue
		}

		if len(set.Endpoints) > 1 && picks == nil {
			picks = svc.picksByEndpoint()
		}

		for _, endpoint := range set.Endpoints {
			own := dnszone.RRset{Type: set.Type, Data: set.Data}
			if len(set.Endpoints) > 1 {
				kind, _ := policy.AnswerKindOf(set.Type)
				own.Data = picks[endpoint].Records(kind).Data
			}
			for host := range own.Hosts {
				add(endpoint, host)
			}
		}
	}
}

// picksByEndpoint returns each of the service's endpoints, by ID.
func (svc *Service) picksByEndpoint() map[string]steer.Pick {
	picks := map[string]steer.Pick{}
	for _, p := range svc.Pools() {
		for i := range p.Members {
			picks[p.Members[i].ID] = steer.Pick{Pool: p, Member: i}
		}
	}
	return picks
}
