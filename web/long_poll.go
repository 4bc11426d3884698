package web

import (
	"net/http"
	"strconv"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/units"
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
		"GET /zones": signed, "GET /zones/:zone/dnssec": signed,
		"GET /zones/:zone": zones, "GET /zones/:zone/rrsets": zones, "GET /zones/:zone/rrsets/:name/:type": zones,
		"GET /config": config, "GET /controls": controls, "GET /controls/:id": controls,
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
// ends. It then authenticates again, in case the token was revoked.
func (s *server) longPoll(c *gin.Context) {
	resp := pollFingerprints[routeOf(c)]
	if resp == nil || !c.Request.URL.Query().Has("wait") && !c.Request.URL.Query().Has("index") {
		return
	}
	var wait units.Duration
	index, err := strconv.ParseUint(c.Query("index"), 10, 64)
	if err != nil {
		s.writeError(c, apierr.Errorf(badRequest, "wait needs index, the X-Index of the previous response (wait=30s&index=17); got index=%q", c.Query("index")))
		return
	}
	if err := wait.UnmarshalText([]byte(c.Query("wait"))); err != nil || wait < 0 || time.Duration(wait) > maxPollWait {
		s.writeError(c, apierr.Errorf(badRequest, "wait must be a duration of at most %v, such as 30s, not %q", maxPollWait, c.Query("wait")))
		return
	}
	if s.longPolls.Add(1) > maxLongPolls {
		s.longPolls.Add(-1)
		s.writeError(c, apierr.Errorf(apierr.Unavailable, "this node has reached its limit of %d long-poll requests; use another node", maxLongPolls))
		return
	}
	_ = http.NewResponseController(c.Writer).SetWriteDeadline(time.Now().Add(time.Duration(wait) + time.Minute)) // extend the server's WriteTimeout
	s.waitForChange(c, index, time.Duration(wait), resp)
	s.longPolls.Add(-1)
	s.authenticate(c)
}

// waitForChange waits up to wait until the state is past index and its fingerprint has changed. If the state is already
// past index, it returns at once, because the client may have missed a change.
func (s *server) waitForChange(c *gin.Context, index uint64, wait time.Duration, resp func(*policy.State) uint64) {
	timeout := time.NewTimer(wait)
	defer timeout.Stop()
	changed := s.cfg.Node.Changed() // before reading the state, so that no change is missed
	first := s.cfg.Node.State()
	for state := first; state.Index <= index || resp(state) == resp(first); state = s.cfg.Node.State() {
		if first.Index > index {
			return
		}
		select {
		case <-changed:
			changed = s.cfg.Node.Changed()
		case <-timeout.C:
			return
		case <-c.Request.Context().Done():
			return
		}
	}
}
