package suggest

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// monitorFor returns a new monitor for an outline's check and status, and the hostname in that URL. It adds their
// mistakes to p.
func (c *Cluster) monitorFor(url, status string, p *apierr.Problems) (monitor.Monitor, dnszone.Name) {
	m, host, err := monitor.ForURL(url, c.State.Feature)
	check := cmp.Or(m.HTTPS, m.HTTP)
	switch {
	case err != nil:
		p.Add("/check", "%v", err)
	case strings.TrimSpace(status) == "":
	case check == nil:
		p.Add("/status", "a tcp check gets no status; leave that out, or check an http or https URL")
	default:
		check.Status = parseStatuses(status, p)
	}
	return m, host
}

// parseStatuses parses a list such as "200-204, 301". It returns nil for 200 alone, which is the default.
func parseStatuses(text string, p *apierr.Problems) (list []monitor.StatusRange) {
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' || unicode.IsSpace(r) }) {
		var r monitor.StatusRange
		if err := r.UnmarshalText([]byte(word)); err != nil || !r.IsValid() {
			p.Add("/status", "%q is not an HTTP status; write a number from 100 to 599, such as 204, or a range such as 200-299", word)
			return nil
		}
		list = append(list, r)
	}

	if slices.Equal(list, monitor.HTTPStatuses(200)) {
		return nil
	}
	return list
}
