package dnszone

import (
	"regexp"
	"strings"
)

// hostnamePattern rejects a last label that begins with a digit, which is a mistyped address.
var hostnamePattern = regexp.MustCompile(`^([\w-]+\.)*[a-z][\w-]*$`)

// ParseHostname is stricter than [ParseName], which would take a URL for a name.
func ParseHostname(text string) (Name, bool) {
	name, err := ParseName(strings.TrimSpace(text))
	return name, err == nil && hostnamePattern.MatchString(name.String())
}
