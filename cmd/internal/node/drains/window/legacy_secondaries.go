package window

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Below feature.LiveTransfers, the secondaries of a zone without followHealth never drop a drained address.

// follows reports whether the secondaries of a zone get its failovers and drains. s may be nil.
func follows(s *policy.State, zone dnszone.Name) bool {
	if s == nil {
		return false
	}

	version, _ := s.Editions.Get(zone.Key())
	return version.Follows
}

// separateStatic returns w with the zones that do not follow health in s as static, and not as behind.
func (w transferWindow) separateStatic(s *policy.State) transferWindow {
	behind := w.behind
	w.behind, w.static = nil, slices.Clip(w.static)
	for _, zone := range behind {
		if follows(s, zone) {
			w.behind = append(w.behind, zone)
		} else {
			w.static = append(w.static, zone)
		}
	}
	return w
}
