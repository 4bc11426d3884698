package web

import (
	"math"

	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

// requestWatcher is implemented by a [Node] that follows the statuses in access logs.
type requestWatcher interface {
	// LoggedRequests returns what the access logs of the whole cluster currently show. It calls no other node.
	LoggedRequests() assess.Logs
}

// loggedRequests returns what the access logs currently show.
func (s *server) loggedRequests() assess.Logs {
	if node, ok := s.cfg.Node.(requestWatcher); ok {
		return node.LoggedRequests()
	}
	return assess.Logs{}
}

// renderRequests converts recent requests to their API form. It returns nil if none were measured.
func renderRequests(r assess.Requests, failing bool) *api.LoggedRequests {
	percent, measured := r.Percent()
	if !measured {
		return nil
	}
	if r.Errors > 0 {
		percent = max(0.1, math.Round(10*percent)/10)
	}
	return &api.LoggedRequests{Count: r.Count, ErrorPercent: percent, Failing: failing}
}
