package cmdutil

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"golang.org/x/net/publicsuffix"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// timePattern captures a date, a time of day, and a zone's offset unless it is UTC. A name may follow an offset.
var timePattern = regexp.MustCompile(`(?i)^(\d{4}-\d\d-\d\d)(?:T|\s+)([\d:.,]+)\s*(?:Z|UTC|GMT|([+-][\d:]+)(?: [A-Z]{3,5})?)$`)

// ParseTime parses a date and time. It needs UTC or an offset, because a server's zone is often not the operator's, and
// abbreviations such as CST are ambiguous.
func ParseTime(text string) (time.Time, bool) {
	parts := timePattern.FindStringSubmatch(strings.TrimSpace(text))
	if parts == nil {
		return time.Time{}, false
	}

	for _, clock := range []string{"15:04:05", "15:04"} {
		for _, offset := range []string{"", "-07:00", "-0700", "-07"} {
			if t, err := time.Parse(time.DateOnly+" "+clock+offset, parts[1]+" "+parts[2]+parts[3]); err == nil {
				return t, true
			}
		}
	}
	return time.Time{}, false
}

// ParseOwner completes a name that is relative to a zone, and returns any other text unchanged. It refuses a name that ends
// in a top-level domain, which is more likely to be misspelt or of another zone.
func ParseOwner(zone, text string) (string, error) {
	apex, badZone := dnszone.ParseName(zone)
	name, badName := dnszone.ParseName(text)
	if badZone != nil || badName != nil || text == "" || text == "@" || name.Under(apex) {
		return text, nil
	}
	if strings.HasSuffix(text, ".") {
		return "", fmt.Errorf("%s is not in the zone %s; a name with a final dot is a full name", name, apex)
	}

	top := name
	for top.Labels() > 1 {
		top = top.Parent()
	}

	full := text + "." + apex.String()
	if _, public := publicsuffix.PublicSuffix("x." + top.String()); top != name && (public || apex.Under(top)) {
		return "", fmt.Errorf("%s is not in the zone %s; if you mean %s, write that", name, apex, full)
	}
	return full, nil
}
