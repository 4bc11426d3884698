package monitor

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// newInterval is the interval of the monitors that commands and forms create. It also limits what a scope allows, so
// changing it needs a feature level.
const newInterval = units.Duration(5 * time.Second)

// New returns the monitor that commands and forms start from at a feature level. It has no check yet.
func New(level int) Monitor {
	m := Monitor{Name: "health", Interval: newInterval}
	if level < feature.SafeDefaults {
		m.spellOutDefaults()
	}
	return m
}

// ForURL is like [ParseURL], but returns a [New] monitor that asks for the URL as a client would.
func ForURL(text string, level int) (m Monitor, host dnszone.Name, err error) {
	parsed, host, err := ParseURL(text)
	m = New(level)
	m.HTTP, m.HTTPS, m.TCP = parsed.HTTP, parsed.HTTPS, parsed.TCP
	if level >= feature.SafeDefaults { // below it, no scope allows a port in the host
		m.HTTP.normalize(80)
		m.HTTPS.normalize(443)
	}
	return m, host, err
}

// normalize removes the parts of a URL that repeat a default, and adds any other port to the host (RFC 9110 section
// 7.2). c may be nil.
func (c *HTTPCheck) normalize(defaultPort int) {
	if c == nil {
		return
	}

	if c.Path == "/" {
		c.Path = ""
	}
	if c.Port == defaultPort {
		c.Port = 0
	}
	if c.Port != 0 && c.Host != "" {
		c.Host = c.Host + ":" + strconv.Itoa(c.Port)
	}
}

// SplitHost returns the name in Host, and the port, which is "" if it has none.
func (c *HTTPCheck) SplitHost() (name, port string) {
	port = (&url.URL{Host: c.Host}).Port()
	return strings.TrimSuffix(c.Host, ":"+port), port
}

// AskedName returns the DNS name in the monitor's host, or "" if it has none of its own.
func (m *Monitor) AskedName() dnszone.Name {
	var host string
	switch {
	case m.HTTPS != nil:
		host = m.HTTPS.Host
	case m.HTTP != nil:
		host = m.HTTP.Host
	case m.GRPC != nil:
		host = m.GRPC.Host
	}

	host, _ = (&HTTPCheck{Host: host}).SplitHost()
	if _, err := netip.ParseAddr(host); err == nil || strings.ContainsAny(host, "{[") {
		return ""
	}

	name, err := dnszone.ParseName(host)
	if err != nil {
		return ""
	}
	return name
}

// ParseURL returns a monitor that has only the protocol, hostname, port and path of a URL. host is that hostname, or ""
// if the URL has an address or nothing there. Errors do not quote the URL, which may hold a password.
func ParseURL(text string) (m Monitor, host dnszone.Name, err error) {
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
