package renames

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// stateOf returns a state with a layout, which is a list of pools and places between semicolons:
//
//	main: a=1 b=2+3          a pool that serves; a has 192.0.2.1, and b has 192.0.2.2 and 192.0.2.3
//	unused spare: a=1        a pool that no service uses
//	main in us: a=1          a pool in region us
//	main in cloud/us@z: a=1  the same in zone z, and with the provider cloud
//	main: a=1,rack=r1        an endpoint with a label
//	cloud/us@z               a place without endpoints
func stateOf(layout string) *policy.State {
	s := policy.NewState()
	s.Feature = feature.Latest

	service := policy.Service{Name: dnszone.MustName("www.example.com")}
	for item := range strings.SplitSeq(layout, "; ") {
		head, endpoints, isPool := strings.Cut(item, ":")
		if !isPool {
			addPlace(s, item)
			continue
		}

		head, unused := strings.CutPrefix(head, "unused ")
		name, place, _ := strings.Cut(head, " in ")
		region, zone := addPlace(s, place)

		pool := policy.Pool{Name: name, Region: region}
		for text := range strings.FieldsSeq(endpoints) {
			pool.Endpoints = append(pool.Endpoints, endpointOf(text, zone))
		}
		s.Pools.Set(name, policy.Object[policy.Pool]{Spec: pool})

		if !unused {
			service.Steer.Failover = append(service.Steer.Failover, policy.Branch{Pool: name})
		}
	}

	s.Services.Set(service.ID(), policy.Object[policy.Service]{Spec: service})
	return s
}

// addPlace adds a place such as "cloud/us@z" to s, unless it is "".
func addPlace(s *policy.State, place string) (region, zone string) {
	if place == "" {
		return "", ""
	}

	region, zone, _ = strings.Cut(place, "@")
	provider := ""
	if strings.Contains(region, "/") {
		provider, region, _ = strings.Cut(region, "/")
	}

	o, _ := s.Regions.Get(region)
	o.Spec.Name = region
	o.Spec.Provider = provider
	if zone != "" && !slices.Contains(o.Spec.AZs, zone) {
		o.Spec.AZs = append(o.Spec.AZs, zone)
	}

	s.Regions.Set(region, o)
	return region, zone
}

// endpointOf returns an endpoint such as "a=1+2,rack=r1".
func endpointOf(text, zone string) policy.Endpoint {
	fields := strings.Split(text, ",")
	name, numbers, _ := strings.Cut(fields[0], "=")

	e := policy.Endpoint{Name: name, AZ: zone, Labels: map[string]string{}}
	for n := range strings.SplitSeq(numbers, "+") {
		e.Addresses = append(e.Addresses, netip.MustParseAddr("192.0.2."+n))
	}

	for _, label := range fields[1:] {
		key, value, _ := strings.Cut(label, "=")
		e.Labels[key] = value
	}
	return e
}
