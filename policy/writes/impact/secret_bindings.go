package impact

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// MaxDestinations is the maximum number of destinations in one binding.
const MaxDestinations = 1000

// CheckBinding validates a secret's binding, and returns an error that lists every mistake.
func CheckBinding(b *secrets.Binding) error {
	var p apierr.Problems
	if len(b.Uses)+len(b.Destinations) == 0 {
		p.Add("", "a secret's binding says what the secret may be used for and where it may be sent; list at least one use or destination")
	}

	for i, use := range b.Uses {
		if !slices.Contains(Purposes, use) {
			p.Add(fmt.Sprintf("/uses/%d", i), "%q is not a use that a secret can be restricted to; choose from %s", use, strings.Join(Purposes, ", "))
		}
	}

	if n := len(b.Destinations); n > MaxDestinations {
		p.Add("/destinations", "%d destinations exceed the limit of %d; use networks or wildcards", n, MaxDestinations)
	}

	for i, text := range b.Destinations {
		if pattern, ok := parsePattern(text); !ok || (pattern.url != "" && notification.CheckReceiverURL(text) != nil) {
			p.AddSyntax(fmt.Sprintf("/destinations/%d", i), "%q is not a destination; write 10.0.0.0/24, 10.0.0.5:5432, db.example.com, *.example.com or https://example.com/hook", text)
		}
	}
	return p.Err("the secret's binding (the list of its allowed uses and destinations) is not valid")
}

// Allows reports whether a binding permits a use. A nil binding permits all.
func Allows(b *secrets.Binding, u Use) bool {
	switch {
	case b == nil:
		return true
	case len(b.Uses) > 0 && !slices.Contains(b.Uses, u.Purpose):
		return false
	case len(b.Destinations) == 0 || (u.Host == "" && u.URL == ""):
		return true
	}

	return slices.ContainsFunc(b.Destinations, func(text string) bool {
		p, ok := parsePattern(text)
		return ok && p.matches(u)
	})
}

// A pattern is a parsed destination. It has a URL, a network or a name.
type pattern struct {
	url     string
	network netip.Prefix
	name    dnszone.Name
	port    int // 0 for any
}

// parsePattern parses a binding's destination: a URL, or an address, network or host name with an optional port.
func parsePattern(text string) (p pattern, ok bool) {
	if strings.Contains(text, "://") {
		return pattern{url: text}, true
	}

	if host, port, err := net.SplitHostPort(text); err == nil {
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil || n == 0 {
			return p, false
		}
		text, p.port = host, int(n)
	}

	if a, err := netip.ParseAddr(text); err == nil {
		p.network = netip.PrefixFrom(a.Unmap(), a.Unmap().BitLen())
		return p, true
	}
	if network, err := netip.ParsePrefix(text); err == nil {
		p.network = network
		return p, network == network.Masked() && !network.Addr().Is4In6()
	}

	name, err := dnszone.ParseName(text)
	p.name = name
	rest := strings.TrimPrefix(text, "*.")
	mistyped := strings.Trim(rest, "0123456789.") == "" // an address, probably
	return p, err == nil && !mistyped && !strings.ContainsAny(rest, "*/:[] ,")
}

// matches reports whether the destination of u matches the pattern's URL, or its port and its network or host name.
func (p pattern) matches(u Use) bool {
	switch {
	case p.url != "":
		return p.url == u.URL
	case p.port != 0 && p.port != u.Port:
		return false
	}

	if a, err := netip.ParseAddr(u.Host); err == nil {
		return p.network.Contains(a)
	}

	name, err := dnszone.ParseName(u.Host)
	if err != nil || p.name == "" {
		return false
	}
	if p.name.Wildcard() {
		return name != p.name.Parent() && name.Under(p.name.Parent())
	}
	return name == p.name
}
