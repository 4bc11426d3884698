package egress

import (
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// Proxy configures the proxy for a node's HTTP requests. A nil *Proxy stands for direct connections.
type Proxy struct {
	// URL is the proxy's address, as `http://HOST:PORT` or `https://HOST:PORT`. For a login, put `USER:PASSWORD@` before
	// the host, with special characters percent-encoded, and let only the node's user read this file. Required.
	URL string `json:"url" form:"origin"`
	// Direct lists the hosts to reach without the proxy. A domain includes its subdomains. An address or network matches
	// only URLs that have an address instead of a name.
	Direct []string `json:"direct,omitempty" form:"word"`
	// Unchecked lists the domains of HTTPS receivers that the node need not resolve, for networks where only the proxy
	// can. Their addresses are not checked against `notifications.allow`, so list only domains that you trust.
	Unchecked []string `json:"unchecked,omitempty" form:"domain"`
}

// domain matches a hostname, which may begin with a dot as in NO_PROXY.
var domain = regexp.MustCompile(`^\.?[\w-]+(\.[\w-]+)*\.?$`)

// Validate adds the mistakes in p to problems. It never quotes the URL, which may have a password.
func (p *Proxy) Validate(problems *apierr.Problems) {
	if p == nil {
		return
	}

	if _, ok := ParseOrigin(p.URL); !ok {
		problems.Add("/proxy/url", "expected http://HOST:PORT or https://HOST:PORT, with an optional USER:PASSWORD@ before the host; "+
			"percent-encode special characters in those, such as %%23 for #")
	}

	for i, host := range p.Direct {
		if !network(host).IsValid() && !domain.MatchString(host) {
			problems.Add(fmt.Sprint("/proxy/direct/", i), "%q is not a domain, address or network; write one such as example.com or 10.0.0.0/8", host)
		}
	}

	for i, host := range p.Unchecked {
		if network(host).IsValid() || !domain.MatchString(host) {
			problems.Add(fmt.Sprint("/proxy/unchecked/", i), "%q is not a domain; write one such as pagerduty.com", host)
		}
	}
}

// ParseOrigin parses an HTTP or HTTPS URL, and reports whether it is valid and ends with its host or port.
func ParseOrigin(text string) (*url.URL, bool) {
	u, err := url.Parse(strings.TrimSuffix(text, "/"))
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Path != "" || strings.ContainsAny(text, "?#") {
		return nil, false
	}

	return u, portOf(u) != 0 && (domain.MatchString(u.Hostname()) || network(u.Hostname()).IsValid())
}

// portOf returns the port of an HTTP or HTTPS URL, or 0 if it is out of range.
func portOf(u *url.URL) uint16 {
	switch port, err := strconv.ParseUint(u.Port(), 10, 16); {
	case err == nil:
		return uint16(port)
	case u.Port() != "":
		return 0
	case u.Scheme == "http":
		return 80
	}
	return 443
}

// For returns the proxy for a request, or nil for none, as [http.Transport.Proxy] does. p must be valid.
func (p *Proxy) For(req *http.Request) (*url.URL, error) {
	if p == nil || matches(p.Direct, req.URL.Hostname()) {
		return nil, nil
	}
	return url.Parse(p.URL)
}

// Hint returns a clause for the error of a failed request if the environment names a proxy and node.yaml does not.
func (p *Proxy) Hint() string {
	if p != nil || os.Getenv("HTTPS_PROXY")+os.Getenv("https_proxy") == "" {
		return ""
	}
	return "; HTTPS_PROXY is set on the node but not used, so set " + host.Setting("proxy.url") + " if you need a proxy"
}

// MayHaveReplied reports whether a response's status may be the proxy's own, and not the destination's. Without TLS there
// is no tunnel, so nothing tells the two apart.
func (p *Proxy) MayHaveReplied(req *http.Request, code int) bool {
	proxy, _ := p.For(req)
	denials := []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusProxyAuthRequired}
	return proxy != nil && req.URL.Scheme != "https" && (code >= 500 || slices.Contains(denials, code))
}

// StatusHint returns a clause for the error about a response's status if that may be the proxy's own.
func (p *Proxy) StatusHint(req *http.Request, code int) string {
	if !p.MayHaveReplied(req, code) {
		return ""
	}

	proxy, _ := p.For(req)
	hint := "; that may come from the proxy " + proxy.Host
	if code == http.StatusUnauthorized || code == http.StatusProxyAuthRequired {
		hint += ", so check the user and password in " + host.Setting("proxy.url")
	}
	return hint
}

// matches reports whether a host is in one of some domains or networks.
func matches(list []string, host string) bool {
	dotted := func(name string) string { return "." + strings.ToLower(strings.Trim(name, ".")) }

	return slices.ContainsFunc(list, func(entry string) bool {
		if addr, err := netip.ParseAddr(host); err == nil {
			return network(entry).Contains(addr.Unmap())
		}
		return strings.HasSuffix(dotted(host), dotted(entry))
	})
}

// network parses a network or a single address. It returns the zero Prefix for anything else.
func network(text string) netip.Prefix {
	if addr, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(addr, addr.BitLen())
	}

	prefix, _ := netip.ParsePrefix(text)
	return prefix
}
