package suggest

import (
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/units"
)

// Monitor returns an HTTPS monitor with the recommended settings. Its timeout is the default, which follows the interval.
func Monitor() monitor.Monitor {
	return monitor.Monitor{
		Name:           "health",
		HTTPS:          &monitor.HTTPCheck{Path: "/"},
		Interval:       units.Duration(5 * time.Second),
		Confirm:        units.Duration(time.Second),
		MaxFailureRate: new(units.Percent(20)),
	}
}

// parseCheck returns the recommended monitor for a URL, with its timing spelled out. host is the URL's hostname, or "" if
// it has an address or nothing there. Errors do not quote the URL, which may hold a password.
func parseCheck(text string) (m monitor.Monitor, host dnszone.Name, err error) {
	m = Monitor().WithDefaults()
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

	check := &monitor.HTTPCheck{Port: int(port), Path: u.RequestURI()}
	if name, ok := parseHostname(u.Hostname()); ok {
		host, check.Host = name, name.String()
	} else if _, ok := parseAddress(u.Hostname()); !ok && u.Hostname() != "" {
		return m, "", malformed
	}

	switch {
	case u.Scheme == "https":
		m.HTTPS = check
	case u.Scheme == "http":
		m.HTTP = check
	case u.Scheme == "tcp" && check.Path == "/":
		m.TCP = &monitor.TCPCheck{Port: check.Port}
	default:
		return m, "", malformed
	}
	return m, host, nil
}
