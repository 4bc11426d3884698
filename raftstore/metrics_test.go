package raftstore

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
)

func TestMetrics(t *testing.T) {
	reg := prometheus.NewRegistry()
	c := newCluster(t, 1, func(_ int, cfg *Config) { cfg.Registry = reg })
	c.nodes[0].write("a")

	families := must(reg.Gather())
	if problems, err := promlint.NewWithMetricFamilies(families).Lint(); err != nil || len(problems) > 0 {
		t.Errorf("promlint: %v, %v", problems, err)
	}

	values := map[string]float64{}
	for _, f := range families {
		if !strings.HasPrefix(f.GetName(), "meridian_raft_") {
			t.Errorf("metric %s has a foreign name", f.GetName())
		}
		for _, m := range f.GetMetric() {
			values[f.GetName()] += m.GetGauge().GetValue() + m.GetCounter().GetValue()
		}
	}

	if values["meridian_raft_leader"] != 1 || values["meridian_raft_healthy"] != 1 || values["meridian_raft_proposals_total"] < 1 || values["meridian_raft_log_file_bytes"] < 1 {
		t.Errorf("metrics of a leader that has written: %v", values)
	}
}
