package traffic

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy/answers/capacity"
)

func TestStrandedClientsLeaveNoHeadroom(t *testing.T) {
	var svc Demand
	registry := prometheus.NewRegistry()
	registry.MustRegister(&svc)

	for _, headroom := range []*float64{nil, new(0.5)} {
		svc.headroom.Store(&capacity.Report{Losses: []*capacity.Forecast{
			{Result: capacity.OK, Headroom: new(0.3)},
			{Result: capacity.Stranded, Stranded: 0.25, Headroom: headroom},
		}})

		families, err := registry.Gather()
		if err != nil {
			t.Fatal(err)
		}
		if f := families[0]; f.GetName() != "meridian_capacity_headroom_ratio" || f.GetMetric()[0].GetGauge().GetValue() != -0.25 {
			t.Errorf("got %v, want a headroom of -0.25", f)
		}
	}
}
