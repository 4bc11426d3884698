package snapshot

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy/monitor"
)

// statusWarnings warns of HTTP monitors that accept no status with which a response to their request can end.
func (s *Snapshot) statusWarnings() (list []string) {
	for name, o := range s.State.Monitors.Refs {
		for _, c := range []*monitor.HTTPCheck{o.Spec.HTTP, o.Spec.HTTPS} {
			if c != nil && len(c.Status) > 0 && !c.OpensWebSocket() && !slices.ContainsFunc(c.Status, hasFinalStatus) {
				list = append(list, fmt.Sprintf("monitor %s: it can never pass, because a status below 200 only precedes the response; "+
					"accept the final status, or open a WebSocket with status: [101] and a GET over HTTP/1.1", name))
			}
		}
	}
	return list
}

// hasFinalStatus reports whether a range has a status that is not informational.
func hasFinalStatus(r monitor.StatusRange) bool {
	for status := 200; status < 600; status++ {
		if r.Has(status) {
			return true
		}
	}
	return false
}
