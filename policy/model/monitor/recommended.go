package monitor

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/jsonform"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Recommended returns an HTTPS monitor with the recommended settings. Its timeout is the default, which follows the
// interval. The settings also limit what a scope allows, so changing them needs a feature level.
func Recommended() Monitor {
	return Monitor{
		Name:           "health",
		HTTPS:          &HTTPCheck{Path: "/"},
		Interval:       units.Duration(5 * time.Second),
		Confirm:        units.Duration(time.Second),
		MaxFailureRate: new(units.Percent(20)),
	}
}

// ForURL returns the recommended monitor for a URL, with its timing spelled out. host is the URL's hostname, or "" if
// it has an address or nothing there. Errors do not quote the URL, which may hold a password.
func ForURL(text string) (m Monitor, host dnszone.Name, err error) {
	m = Recommended().WithDefaults()
	m.HTTPS = nil

	malformed := errors.New("the check must be a URL such as https://www.example.com/healthz, " +
		"http://www.example.com:8080/ or tcp://:5432")
	u, err := url.Parse(strings.TrimSpace(text))
	if err != nil || u.Host == "" {
		return m, "", malformed
	}
	if u.User != nil {
		return m, "", errors.New("the URL to check must not hold credentials; " +
			"store them as a secret, and name that in the monitor's authorization")
	}

	port, err := strconv.ParseUint(u.Port(), 10, 16)
	if (u.Port() != "" || u.Scheme == "tcp") && (err != nil || port == 0) {
		return m, "", fmt.Errorf("the URL to check needs a port from 1 to 65535, not %q", u.Port())
	}

	check := &HTTPCheck{Port: int(port), Path: u.RequestURI()}
	if name, ok := dnszone.ParseHostname(u.Hostname()); ok {
		host, check.Host = name, name.String()
	} else if _, err := netip.ParseAddr(u.Hostname()); err != nil && u.Hostname() != "" {
		return m, "", malformed
	}

	switch {
	case u.Scheme == "https":
		m.HTTPS = check
	case u.Scheme == "http":
		m.HTTP = check
	case u.Scheme == "tcp" && check.Path == "/":
		m.TCP = &TCPCheck{Port: check.Port}
	default:
		return m, "", malformed
	}
	return m, host, nil
}

// ExceedsScope lists the ways in which the monitor does more than a scope allows, which is one from [ForURL]: other
// settings, or more probes.
func (m *Monitor) ExceedsScope() (list []string) {
	have, best := m.WithFixedDefaults(), Recommended().WithFixedDefaults()
	allowed := Monitor{
		Name: m.Name, Owner: m.Owner, HTTP: m.HTTP.urlParts(), HTTPS: m.HTTPS.urlParts(),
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
	for _, limit := range []struct {
		broken bool
		text   string
	}{
		{have.Interval < best.Interval, "an interval under " + best.Interval.Brief()},
		{have.Timeout < best.Timeout, "a timeout under " + best.Timeout.Brief()},
		{have.Confirm != 0 && have.Confirm < best.Confirm, "a confirm under " + best.Confirm.Brief()},
		{have.Fall != best.Fall, fmt.Sprint("a fall other than ", best.Fall)},
		{have.Rise != best.Rise, fmt.Sprint("a rise other than ", best.Rise)},
		{have.FailureLimit() < best.FailureLimit(), "a maxFailureRate under " + best.FailureLimit().String()},
	} {
		if limit.broken {
			list = append(list, "has "+limit.text)
		}
	}
	return list
}

// urlParts returns the settings that a URL can hold, or nil if c is nil.
func (c *HTTPCheck) urlParts() *HTTPCheck {
	if c == nil {
		return nil
	}

	parts := &HTTPCheck{Port: c.Port, Path: c.Path}
	if name, ok := dnszone.ParseHostname(c.Host); ok && strings.EqualFold(name.String(), c.Host) {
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
