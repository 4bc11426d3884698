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

// A fingerprint is a checksum of the part of the state that an operation shows. Changes to other parts, above all
// verdicts, do not wake its long polls.

func configFingerprint(s *policy.State) uint64   { return s.ConfigRevision }
func controlsFingerprint(s *policy.State) uint64 { return s.Controls.Sum() + s.Handovers.Sum() }
func draftsFingerprint(s *policy.State) uint64   { return s.Drafts.Sum() }
func drillsFingerprint(s *policy.State) uint64   { return s.Drills.Sum() }
func editionsFingerprint(s *policy.State) uint64 { return signingFingerprint(s) + s.Editions.Sum() }
func latencyFingerprint(s *policy.State) uint64  { return s.Latencies.Sum() }
func loadFingerprint(s *policy.State) uint64     { return s.Loads.Sum() }
func membersFingerprint(s *policy.State) uint64  { return s.Members.Sum() }
func previewFingerprint(s *policy.State) uint64  { return s.Drafts.Sum() + s.Revision }
func reportsFingerprint(s *policy.State) uint64  { return s.Reports.Sum() }
func secretsFingerprint(s *policy.State) uint64  { return s.Secrets.Sum() }
func signalsFingerprint(s *policy.State) uint64  { return s.Signals.Sum() }
func switchesFingerprint(s *policy.State) uint64 { return s.Switches.Sum() + s.ConfigRevision }
func tokensFingerprint(s *policy.State) uint64   { return s.Tokens.Sum() }
func zonesFingerprint(s *policy.State) uint64    { return s.Zones.Sum() }

func healthFingerprint(s *policy.State) uint64 {
	return s.Verdicts.Sum() + s.Primaries.Sum() + controlsFingerprint(s) + s.Signals.Sum() + s.Resolutions.Sum() + s.ConfigRevision
}

func safetyFingerprint(s *policy.State) uint64 {
	return healthFingerprint(s) + s.Switches.Sum() + s.Paces.Sum()
}

func signingFingerprint(s *policy.State) uint64 {
	return s.Zones.Sum() + s.Signings.Sum() + s.Takeovers.Sum() + s.SigningPolicies.Sum()
}

// longPoll is middleware that holds a request with wait and index parameters until its resource changes or the wait
// ends. With until, it holds a request for a drill until that has finished. It then authenticates again, in case the
// token was revoked.
func (s *server) longPoll(c *gin.Context) {
	fingerprint := operationOf(c).poll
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
