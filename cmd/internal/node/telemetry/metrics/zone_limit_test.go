package metrics

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

func TestTheMostUrgentZonesKeepTheirSeries(t *testing.T) {
	w, registry := newFixture(t, Config{}, 1), prometheus.NewRegistry()
	w.publish(nil)
	registry.MustRegister(w.Collector)

	nextWeek := float64(time.Now().AddDate(0, 0, 7).Unix())
	for name, values := range map[string]map[string]float64{
		"secondary_zone_refresh_failing":          {"a": 0, "c": 1, "d": 1, "e": 1},
		"secondary_zone_expiry_timestamp_seconds": {"a": nextWeek, "c": nextWeek, "d": nextWeek, "e": 0},
		"transfer_secondary_lag_seconds":          {"a": 2, "b": 0, "g": 700},
		"dnssec_ds_without_key":                   {"b": 0, "f": 1},
	} {
		gauges := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "meridian_" + name}, []string{"zone"})
		registry.MustRegister(gauges)
		for zone, value := range values {
			gauges.WithLabelValues(zone).Set(value)
		}
	}

	for most, want := range []string{"", "f", "ef", "cef", "cdef", "cdefg", "cdefg", "abcdefg"} {
		families, err := (&Config{MaxZones: &most}).LimitZones(registry).Gather()
		if err != nil {
			t.Fatal(err)
		}

		omitted := -1
		for _, f := range families {
			if len(f.Metric) == 0 {
				t.Fatalf("%s is empty, which fails a scrape", f.GetName())
			}
			if f.GetName() == omittedName {
				omitted = int(f.Metric[len(f.Metric)-1].GetGauge().GetValue())
			}
		}

		got := strings.Join(slices.Sorted(maps.Keys(zoneUrgencies(families, time.Now()))), "")
		if got != want || omitted != 7-len(want) {
			t.Errorf("maxZones %d keeps %q and reports %d omitted, want %q", most, got, omitted, want)
		}
	}
}

func TestZoneAlertsSurviveTheLimit(t *testing.T) {
	rules, err := os.ReadFile("../../../../../deploy/prometheus/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}

	used := regexp.MustCompile(`\((meridian_(?:dnssec|secondary|transfer)_\w+)[ )]`).FindAllStringSubmatch(string(rules), -1)
	if len(used) == 0 {
		t.Fatal("found no alerts about zones")
	}

	for _, match := range used {
		if name := match[1]; urgency(name, 1, time.Now())+urgency(name, 600, time.Now()) == 0 {
			t.Errorf("an alert reads %s, but urgency ignores it", name)
		}
	}
}
