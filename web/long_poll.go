package web

import (
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// Limits on long polling.
const (
	maxPollWait  = 5 * time.Minute
	maxLongPolls = 4096 // concurrent long polls
)

// pollFingerprints maps each route that supports long polling to a checksum of the part of the state that it shows.
// Changes to other parts, above all verdicts, do not wake its polls.
var pollFingerprints = func() map[string]func(*policy.State) uint64 {
	config := func(s *policy.State) uint64 { return s.ConfigRevision }
	zones := func(s *policy.State) uint64 { return s.Zones.Sum() }
	signed := func(s *policy.State) uint64 {
		return zones(s) + s.Signings.Sum() + s.Takeovers.Sum() + s.SigningPolicies.Sum()
	}
	controls := func(s *policy.State) uint64 { return s.Controls.Sum() + s.Handovers.Sum() }
	health := func(s *policy.State) uint64 {
		return s.Verdicts.Sum() + s.Primaries.Sum() + controls(s) + s.Signals.Sum() + s.Resolutions.Sum() + s.ConfigRevision
	}
	signals := func(s *policy.State) uint64 { return s.Signals.Sum() }

	table := map[string]func(*policy.State) uint64{
		"GET /zones": func(s *policy.State) uint64 { return signed(s) + s.Editions.Sum() }, "GET /zones/:zone/dnssec": signed,
		"GET /zones/:zone": zones, "GET /zones/:zone/rrsets": zones, "GET /zones/:zone/rrsets/:name/:type": zones,
		"GET /pools/:name/endpoints/:endpoint": config, "GET /config": config, "GET /controls": controls, "GET /controls/:id": controls,
		"GET /latency": func(s *policy.State) uint64 { return s.Latencies.Sum() }, "GET /load": func(s *policy.State) uint64 { return s.Loads.Sum() },
		"GET /signals": signals, "GET /signals/:name": signals, "GET /health": health, "GET /pool-health": health, "GET /health/:endpoint": health,
		"GET /cluster": func(s *policy.State) uint64 { return s.Members.Sum() }, "GET /secrets": func(s *policy.State) uint64 { return s.Secrets.Sum() },
		"GET /drafts": func(s *policy.State) uint64 { return s.Drafts.Sum() }, "GET /drafts/:id": func(s *policy.State) uint64 { return s.Drafts.Sum() + s.Revision },
		"GET /reports": func(s *policy.State) uint64 { return s.Reports.Sum() },
		"GET /drills":  func(s *policy.State) uint64 { return s.Drills.Sum() }, "GET /drills/:id": func(s *policy.State) uint64 { return s.Drills.Sum() },
		"GET /switches": func(s *policy.State) uint64 { return s.Switches.Sum() + s.ConfigRevision },
		"GET /safety":   func(s *policy.State) uint64 { return health(s) + s.Switches.Sum() + s.Paces.Sum() },
		"GET /tokens":   func(s *policy.State) uint64 { return s.Tokens.Sum() },
	}

	for _, k := range policy.ObjectKinds { // except the notification list, whose delivery status is not in the state
		table["GET /"+k.Path], table["GET /"+k.Path+"/:name"] = config, config
	}

	delete(table, "GET /notifications")
	return table
}()

// longPoll is middleware that holds a request with wait and index parameters until its resource changes or the wait
// ends. With until, it holds a request for a drill until that has finished. It then authenticates again, in case the
// token was revoked.
func (s *server) longPoll(c *gin.Context) {
	fingerprint := pollFingerprints[routeOf(c)]
	if fingerprint == nil {
		return
	}

	query := c.Request.URL.Query()
	until := query.Has("until") // checkRequest allows it on only one of these routes
	if !until && !query.Has("wait") && !query.Has("index") {
		return
	}

	index, wait, err := parseLongPoll(query)
	if err != nil {
		s.writeError(c, err)
		return
	}

	if s.longPolls.Add(1) > maxLongPolls {
		s.longPolls.Add(-1)
		s.writeError(c, apierr.Errorf(apierr.Unavailable, "this node has reached its limit of %d long-poll requests; use another node", maxLongPolls))
		return
	}

	_ = http.NewResponseController(c.Writer).SetWriteDeadline(time.Now().Add(wait + time.Minute)) // extend the server's WriteTimeout
	if until {
		s.waitForDrill(c, index, wait)
	} else {
		s.waitForChange(c, index, wait, fingerprint)
	}

	s.longPolls.Add(-1)
	s.authenticate(c)
}

// parseLongPoll returns the index and wait parameters of a long poll. With until, both are optional.
func parseLongPoll(query url.Values) (index uint64, wait time.Duration, err error) {
	until := query.Has("until")
	if until && query.Get("until") != "finished" {
		return 0, 0, apierr.Errorf(badRequest, `the parameter "until" accepts only the value "finished", not %q`, query.Get("until"))
	}

	if !until || query.Has("index") {
		if index, err = strconv.ParseUint(query.Get("index"), 10, 64); err != nil {
			return 0, 0, apierr.Errorf(badRequest, "the parameter \"wait\" needs index=N too, where N is the X-Index of the previous response (wait=30s&index=17); got index=%q", query.Get("index"))
		}
	}

	if until && !query.Has("wait") {
		return index, maxPollWait, nil
	}

	var d units.Duration
	if err := d.UnmarshalText([]byte(query.Get("wait"))); err != nil || d < 0 || time.Duration(d) > maxPollWait {
		return 0, 0, apierr.Errorf(badRequest, `the parameter "wait" must be a duration of at most %v, such as 30s, not %q`, maxPollWait, query.Get("wait"))
	}
	return index, time.Duration(d), nil
}

// waitForChange waits up to wait until the state is past index and its fingerprint has changed. If the state is already
// past index, it returns at once, because the client may have missed a change.
func (s *server) waitForChange(c *gin.Context, index uint64, wait time.Duration, fingerprint func(*policy.State) uint64) {
	first := s.cfg.Node.State()
	s.waitForState(c, wait, func(state *policy.State) bool {
		return first.Index > index || (state.Index > index && fingerprint(state) != fingerprint(first))
	})
}

// waitForDrill waits up to wait until the state has reached index, and the requested drill has finished or does not
// exist.
func (s *server) waitForDrill(c *gin.Context, index uint64, wait time.Duration) {
	s.waitForState(c, wait, func(state *policy.State) bool {
		r, ok := state.Drills.Get(c.Param("id"))
		return state.Index >= index && (!ok || drill.Finished(&r))
	})
}

// waitForState waits up to wait until done returns true for the node's state, or the request is canceled.
func (s *server) waitForState(c *gin.Context, wait time.Duration, done func(*policy.State) bool) {
	timeout := time.NewTimer(wait)
	defer timeout.Stop()

	for {
		changed := s.cfg.Node.Changed() // before reading the state, so that no change is missed
		if done(s.cfg.Node.State()) {
			return
		}

		select {
		case <-changed:
		case <-timeout.C:
			return
		case <-c.Request.Context().Done():
			return
		}
	}
}
