package policy

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// A DNS name can hold any bytes, so an address, a URL or a list in a name's place is valid. It is almost never meant.
// These are warnings and not errors, because stored configurations must keep loading.

// NameWarnings returns the warnings of all pools and services.
func (c *Config) NameWarnings() (list []string) {
	for i := range c.Pools {
		list = append(list, c.Pools[i].Warnings()...)
	}
	for i := range c.Services {
		list = append(list, c.Services[i].Warnings()...)
	}
	return list
}

// Warnings returns a warning for each of the service's names that clients cannot use as a host name.
func (s *Service) Warnings() (list []string) {
	for _, n := range s.Owners() {
		if why := ServiceNameMistake(n); why != "" {
			list = append(list, fmt.Sprintf("service %s: %s", s.ID(), why))
		}
	}
	return list
}

// ServiceNameMistake explains why clients cannot use a service's name as a host name. It returns "" if they can.
func ServiceNameMistake(n dnszone.Name) string {
	rest := n
	if n.Wildcard() {
		rest = n.Parent()
	}
	if isHostName(rest) {
		return ""
	}

	text := unescaped(n)
	switch {
	case looksLikeAddress(text):
		return fmt.Sprintf("%q is an IP address, not a name; a service's name is what clients look up, and an address goes under an endpoint's address", text)
	case strings.ContainsAny(text, listSeparators):
		return fmt.Sprintf("%q counts as one name; to steer several, write names: [%s]", text, strings.Join(splitList(text), ", "))
	case strings.Contains(unescaped(rest), "*"):
		return fmt.Sprintf("%q matches only itself, because * is a wildcard only as the whole first label; write *.DOMAIN, or list the names under names", text)
	}
	return notAHostName(text, "name")
}

// Warnings returns a warning for each endpoint whose hostname is not a host name.
func (p *Pool) Warnings() (list []string) {
	for i := range p.Endpoints {
		if why := p.Endpoints[i].hostnameMistake(); why != "" {
			list = append(list, EndpointID(p.Name, p.Endpoints[i].Name)+": "+why)
		}
	}
	return list
}

// hostnameMistake explains why clients cannot resolve the endpoint's hostname. It returns "" if nothing suggests that.
func (e *Endpoint) hostnameMistake() string {
	if e.Hostname == "" || (isHostName(e.Hostname) && (e.Hostname.Labels() > 1 || e.Flattens())) {
		return ""
	}

	text := unescaped(e.Hostname)
	switch items := splitList(text); {
	case looksLikeAddress(text):
		return fmt.Sprintf("hostname %q is an IP address, which clients cannot resolve as a name; write address: %s", text, bareHost(text))
	case len(items) > 1 && looksLikeAddress(items[0]):
		return fmt.Sprintf("hostname %q is a list of IP addresses; write addresses: [%s]", text, strings.Join(items, ", "))
	case len(items) > 1:
		return fmt.Sprintf("hostname %q counts as one name; add one endpoint for each hostname", text)
	case isHostName(e.Hostname):
		return fmt.Sprintf("hostname %q has no domain, and clients add none to a CNAME's target; write the full name", text)
	}

	return notAHostName(text, "hostname")
}

// notAHostName explains what is wrong with a text that is neither an address nor a list.
func notAHostName(text, key string) string {
	host := bareHost(text)
	if n, err := dnszone.ParseName(host); err == nil && isHostName(n) {
		return fmt.Sprintf("%q is not a host name, and DNS carries no scheme, port or path; write %s: %s", text, key, host)
	}
	return fmt.Sprintf("%q is not a host name; under %s, use only letters, digits, hyphens and dots, and do not end with a number", text, key)
}

// isHostName reports whether n has only letters, digits, hyphens and underscores, and a last label that is not a number.
func isHostName(n dnszone.Name) bool {
	numeric := true
	for ; len(n) > 1; n = n.Parent() {
		numeric = true
		for i := 1; i <= int(n[0]); i++ {
			switch c := n[i]; {
			case 'a' <= c && c <= 'z', c == '-', c == '_':
				numeric = false
			case c < '0' || c > '9':
				return false
			}
		}
	}

	return !numeric
}

// unescaped returns a name as it was probably typed.
func unescaped(n dnszone.Name) string {
	var labels []string
	for ; len(n) > 1; n = n.Parent() {
		labels = append(labels, string(n[1:1+int(n[0])]))
	}
	return strings.Join(labels, ".")
}

const listSeparators = ",;| \t\n"

// splitList splits text at any of listSeparators and drops empty items.
func splitList(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(listSeparators, r) })
}

// bareHost returns text without a URL's scheme, user, port and path.
func bareHost(text string) string {
	if _, rest, ok := strings.Cut(text, "://"); ok {
		text = rest
	}

	text, _, _ = strings.Cut(strings.TrimSpace(text), "/")
	text = text[strings.LastIndexByte(text, '@')+1:]
	if inner, ok := strings.CutPrefix(text, "["); ok {
		text, _, _ = strings.Cut(inner, "]")
	} else if strings.Count(text, ":") == 1 {
		text, _, _ = strings.Cut(text, ":")
	}
	return text
}

// looksLikeAddress reports whether text is one IP address, possibly in a URL or with a port or a prefix length.
func looksLikeAddress(text string) bool {
	_, err := netip.ParseAddr(bareHost(text))
	return err == nil && len(splitList(text)) == 1
}

// AddressMistake explains why a text is not an IP address, and what to write instead. ofEndpoint says that it is an
// endpoint's address, which has other keys beside it.
func AddressMistake(text string, ofEndpoint bool) string {
	host := bareHost(text)
	name, err := dnszone.ParseName(host)
	switch {
	case ofEndpoint && len(splitList(text)) > 1:
		return fmt.Sprintf("%q is not one IP address; for several, write addresses: [%s]", text, strings.Join(splitList(text), ", "))
	case looksLikeAddress(text):
		return fmt.Sprintf("%q is not a plain IP address; write only %s", text, host)
	case ofEndpoint && err == nil && isHostName(name):
		return fmt.Sprintf("%q is not an IP address; for a name, write hostname: %s", text, host)
	}

	return fmt.Sprintf("%q is not an IP address, such as 192.0.2.1 or 2001:db8::1", text)
}
