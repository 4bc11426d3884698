package transfers

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

func TestHeldMembersAreCounted(t *testing.T) {
	s, catalog := policy.NewState(), dnszone.MustName("catalog.example")
	s.SecondaryZones.Set(catalog.String(), policy.Object[policy.SecondaryZone]{Spec: policy.SecondaryZone{Name: catalog, Catalog: true}})
	s.Fetched.Set(catalog.Key(), policy.SecondaryZoneState{Zone: catalog, Awaiting: []policy.AwaitingMember{{Zone: catalog, Parent: catalog}}, MoreAwaiting: 2})
	registry := prometheus.NewRegistry()
	newFetchMetrics(func() *policy.State { return s }, registry)

	families, err := registry.Gather()
	for _, f := range families {
		if f.GetName() == "meridian_secondary_catalog_held_members" && f.Metric[0].Gauge.GetValue() == 3 {
			return
		}
	}
	t.Errorf("got %v, %v", families, err)
}
