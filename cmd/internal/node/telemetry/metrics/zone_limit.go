package metrics

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// LimitZones applies MaxZones to every series with a zone label, whichever package exports it.
// Above the limit, only zones with a problem keep their series, so that alerts still name them.
func (c *Config) LimitZones(all prometheus.Gatherer) prometheus.Gatherer {
	return prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		families, err := all.Gather()
		omitted := omittedZones(zoneUrgencies(families, time.Now()), limitOrDefault(c.MaxZones))
		for _, f := range families {
			f.Metric = slices.DeleteFunc(f.Metric, func(m *dto.Metric) bool { return omitted[zoneOf(m)] })
			if f.GetName() == omittedName {
				f.Metric = append(f.Metric, &dto.Metric{
					Label: []*dto.LabelPair{{Name: new("kind"), Value: new("zone")}},
					Gauge: &dto.Gauge{Value: new(float64(len(omitted)))},
				})
			}
		}

		return slices.DeleteFunc(families, func(f *dto.MetricFamily) bool { return len(f.Metric) == 0 }), err
	})
}

// omittedZones returns the zones that lose their series. Above the limit, these are the healthy and the least urgent
// ones. Ties are broken by name, so that the same zones are kept between scrapes.
func omittedZones(urgencies map[string]int, most int) map[string]bool {
	if len(urgencies) <= most {
		return nil
	}

	ranked := slices.SortedFunc(maps.Keys(urgencies), func(a, b string) int {
		return cmp.Or(cmp.Compare(urgencies[b], urgencies[a]), cmp.Compare(a, b))
	})
	omitted := map[string]bool{}
	for i, zone := range ranked {
		if i >= most || urgencies[zone] == 0 {
			omitted[zone] = true
		}
	}
	return omitted
}

// zoneUrgencies returns the combined urgency of each zone's series.
func zoneUrgencies(families []*dto.MetricFamily, now time.Time) map[string]int {
	urgencies := map[string]int{}
	for _, f := range families {
		for _, m := range f.Metric {
			if zone := zoneOf(m); zone != "" {
				urgencies[zone] |= urgency(f.GetName(), m.GetGauge().GetValue(), now)
			}
		}
	}
	return urgencies
}

// A zone's urgency is the set of its problems. Higher bits are more urgent.
const (
	zoneExpiring = 1 << iota // harmless unless refreshes fail too
	zoneWaiting
	zoneFailing
	zoneBogus
)

// urgency returns the problem bit that a series indicates, or 0 if it is healthy. It must not return 0 where a rule in
// deploy/prometheus/alerts.yml fires.
func urgency(name string, value float64, now time.Time) int {
	left := time.Unix(int64(value), 0).Sub(now)
	switch {
	case name == "meridian_dnssec_ds_without_key" && value == 1,
		name == "meridian_dnssec_signature_expiry_timestamp_seconds" && left < time.Hour,
		name == "meridian_secondary_zone_signature_expiry_timestamp_seconds" && left < 24*time.Hour:
		return zoneBogus
	case name == "meridian_secondary_zone_refresh_failing" && value == 1,
		name == "meridian_secondary_catalog_held" && value == 1:
		return zoneFailing
	case name == "meridian_dnssec_key_without_ds" && value == 1,
		name == "meridian_secondary_catalog_held_members" && value > 0,
		name == "meridian_transfer_secondary_lag_seconds" && value > 60:
		return zoneWaiting
	case name == "meridian_secondary_zone_expiry_timestamp_seconds" && left < 24*time.Hour:
		return zoneExpiring
	}

	return 0
}

// zoneOf returns the value of a metric's zone label, or "".
func zoneOf(m *dto.Metric) string {
	for _, label := range m.Label {
		if label.GetName() == "zone" {
			return label.GetValue()
		}
	}
	return ""
}
