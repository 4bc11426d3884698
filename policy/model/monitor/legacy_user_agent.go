package monitor

import (
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// Below feature.UserAgents, a User-Agent makes a monitor invalid. [Monitor.Feature] does not report it, because that
// would give another kind of refusal than the previous release does.

// SetsUserAgent reports whether the monitor sets that header.
func (m *Monitor) SetsUserAgent() bool {
	var p apierr.Problems
	m.RejectUserAgent("", &p)
	return len(p) > 0
}

// RejectUserAgent adds a problem to p for each User-Agent of the monitor, whose JSON pointer is at.
func (m *Monitor) RejectUserAgent(at string, p *apierr.Problems) {
	reject := func(at string, names []string) {
		for _, name := range names {
			if strings.ToLower(name) == "user-agent" {
				p.Add(at+name, "%s cannot be set: %s", name, message.Constant("targets must be able to identify the prober"))
			}
		}
	}

	for _, k := range m.kinds() {
		if c, ok := k.spec.(*HTTPCheck); ok {
			reject(at+"/"+k.key+"/requestHeaders/", slices.Sorted(maps.Keys(c.RequestHeaders)))
			reject(at+"/"+k.key+"/secretHeaders/", slices.Sorted(maps.Keys(c.SecretHeaders)))
		}
	}
}
