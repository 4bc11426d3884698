package monitor

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/jsonform"
)

// ExceedsScope lists the ways in which the monitor does more than a scope allows at a feature level, which is what
// "service create" can write: other settings, or more probes.
func (m *Monitor) ExceedsScope(level int) (list []string) {
	have := m.WithFixedDefaults()
	allowed := Monitor{
		Name: m.Name, Owner: m.Owner, HTTP: m.HTTP.scopedParts(level), HTTPS: m.HTTPS.scopedParts(level),
		Interval: m.Interval, Timeout: m.Timeout, Fall: m.Fall, Confirm: m.Confirm, Rise: m.Rise, MaxFailureRate: m.MaxFailureRate,
	}
	if m.TCP != nil {
		allowed.TCP = &TCPCheck{Port: m.TCP.Port}
	}

	for _, key := range otherKeys(jsonObject(have), jsonObject(allowed.WithFixedDefaults())) {
		list = append(list, "sets "+key)
	}
	if m.Signal != nil {
		return list
	}

	// Fall and rise multiply the extra probes around a failure, and a lower failure rate starts those that measure it.
	usual := Monitor{Interval: newInterval}.AtLevel(feature.SafeDefaults)
	for _, limit := range []struct {
		broken bool
		text   string
	}{
		{have.Interval < usual.Interval, "an interval under " + usual.Interval.Brief()},
		{have.Timeout < usual.Timeout, "a timeout under " + usual.Timeout.Brief()},
		{have.Confirm != 0 && have.Confirm < usual.Confirm, "a confirm under " + usual.Confirm.Brief()},
		{have.Fall != usual.Fall, fmt.Sprint("a fall other than ", usual.Fall)},
		{have.Rise != usual.Rise, fmt.Sprint("a rise other than ", usual.Rise)},
		{have.FailureLimit() < usual.FailureLimit(), "a maxFailureRate under " + usual.FailureLimit().String()},
	} {
		if limit.broken {
			list = append(list, "has "+limit.text)
		}
	}
	return list
}

// scopedParts returns the settings that a scope allows at a feature level, or nil if c is nil.
func (c *HTTPCheck) scopedParts(level int) *HTTPCheck {
	if c == nil {
		return nil
	}

	parts, host := &HTTPCheck{Port: c.Port, Path: c.Path}, c.Host
	if level >= feature.SafeDefaults {
		host = strings.TrimSuffix(host, ":"+strconv.Itoa(c.Port))
		if !c.OpensWebSocket() {
			parts.Status = c.Status
		}
	}

	if name, ok := dnszone.ParseHostname(host); ok && strings.EqualFold(name.String(), host) {
		parts.Host = c.Host
	}
	return parts
}

// jsonObject returns a monitor's JSON encoding as a map.
func jsonObject(m Monitor) (object map[string]any) {
	_ = json.Unmarshal([]byte(jsonform.String(m)), &object) // a monitor always encodes as an object
	return object
}

// otherKeys returns the sorted paths of the values in have that differ in want.
func otherKeys(have, want map[string]any) (paths []string) {
	for _, key := range slices.Sorted(maps.Keys(have)) {
		inner, _ := have[key].(map[string]any)
		wanted, nested := want[key].(map[string]any)
		switch {
		case nested:
			for _, path := range otherKeys(inner, wanted) {
				paths = append(paths, key+"."+path)
			}
		case jsonform.String(have[key]) != jsonform.String(want[key]):
			paths = append(paths, key)
		}
	}
	return paths
}
