package web

import (
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/status"
)

// healthStates lists the endpoint states that openapi.yaml defines.
var healthStates = []string{"up", "degraded", "down", "drained", "unknown"}

// healthFilter selects the endpoints for ListHealth. An empty field matches every endpoint.
type healthFilter struct {
	states, pools, words []string
	region, monitor      string
}

func newHealthFilter(p api.ListHealthParams) (f healthFilter, err error) {
	f = healthFilter{words: strings.Fields(strings.ToLower(p.Q)), region: p.Region, monitor: p.Monitor}
	if p.State != "" {
		f.states = strings.Split(p.State, ",")
	}
	if p.Pool != "" {
		f.pools = strings.Split(p.Pool, ",")
	}

	for _, state := range f.states {
		if !slices.Contains(healthStates, state) {
			return f, apierr.Errorf(badRequest, `the parameter "state" must be a comma-separated list of %s, not %q`, strings.Join(healthStates, ", "), state)
		}
	}
	return f, nil
}

// matches reports whether h passes every filter except f.states, which does not apply to the counts.
func (f healthFilter) matches(h *policy.EndpointHealth, finder *endpointFinder) bool {
	switch {
	case f.pools != nil && !slices.Contains(f.pools, h.Pool),
		f.region != "" && f.region != h.Region,
		f.monitor != "" && !slices.ContainsFunc(h.Checks, func(c policy.CheckHealth) bool { return c.Monitor == f.monitor }):
		return false
	case len(f.words) == 0:
		return true
	}

	_, cause := status.Cause(h)
	text := strings.ToLower(strings.Join(append(finder.addresses(h), h.Endpoint, h.Region, h.State, h.Why, cause), "\n"))
	for _, w := range f.words {
		if a, err := netip.ParseAddr(w); err == nil { // in any spelling; and 192.0.2.1 is not 192.0.2.10
			if !slices.Contains(finder.addresses(h), a.Unmap().String()) {
				return false
			}
			continue
		}

		if !strings.Contains(text, w) {
			return false
		}
	}
	return true
}

// healthPage is the response of ListHealth. It encodes as an api.HealthList.
type healthPage struct {
	Items  []endpointDetails `json:"items"`
	Counts api.HealthCounts  `json:"counts"`
	Next   string            `json:"next,omitempty"`
}

// ListHealth responds with the health of all matching endpoints, or a page of them. The counts cover all pages, but
// vantage reports are looked up only for this one.
func (s *server) ListHealth(c *gin.Context, params api.ListHealthParams) {
	f, err := newHealthFilter(params)
	paged := params.Limit != 0
	if err == nil {
		_, err = pageLimit(params.Limit, 0)
	}

	after := policy.EndpointPath(params.After)
	pool, name, ok := strings.Cut(after, "/")
	if err == nil && after != "" && !ok {
		err = apierr.Errorf(badRequest, `the parameter "after" must be the value of the field "next" in the previous page of results, such as endpoint/web-us-east/a, not %q`, params.After)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}
	if known, ok := s.cfg.Node.State().Pools.Get(pool); after != "" && (!ok || !slices.ContainsFunc(known.Spec.Endpoints, func(e policy.Endpoint) bool { return e.Name == name })) {
		s.writeError(c, apierr.Errorf(apierr.NotFound, "endpoint %q no longer exists; start again from the first page", after))
		return
	}

	resp := healthPage{Items: []endpointDetails{}}
	finder := s.newEndpointFinder()
	pastCursor := after == ""
	last := ""
	list := s.cfg.Node.Health(func(h *policy.EndpointHealth) bool {
		inPage := pastCursor
		pastCursor = pastCursor || h.Endpoint == policy.EndpointID(pool, name)
		if !f.matches(h, finder) {
			return false
		}

		*counterFor(&resp.Counts, h.State)++
		switch {
		case !inPage, f.states != nil && !slices.Contains(f.states, h.State), resp.Next != "":
			return false
		case paged && params.Limit == 0:
			resp.Next = last
			return false
		}

		params.Limit--
		last = h.Endpoint
		return true
	})
	for _, h := range list {
		resp.Items = append(resp.Items, finder.details(h))
	}

	c.Header("X-Index", strconv.FormatUint(s.cfg.Node.State().Index, 10))
	s.writeJSON(c, http.StatusOK, resp)
}

// counterFor returns the field of n that counts endpoints in the given state.
func counterFor(n *api.HealthCounts, state string) *int {
	switch state {
	case "up":
		return &n.Up
	case "degraded":
		return &n.Degraded
	case "down":
		return &n.Down
	case "drained":
		return &n.Drained
	}

	return &n.Unknown
}

// GetHealth responds with one endpoint's health and the evidence for it from every vantage.
func (s *server) GetHealth(c *gin.Context, _ string) {
	h, err := s.cfg.Node.Evidence(c.Request.Context(), c.Param("endpoint"))
	if err != nil {
		s.writeError(c, err)
		return
	}

	for i := range h.Checks {
		h.Checks[i].History = policy.WithExactNumbers(h.Checks[i].History)
	}

	c.Header("X-Index", strconv.FormatUint(s.cfg.Node.State().Index, 10))
	s.writeJSON(c, http.StatusOK, s.newEndpointFinder().details(h))
}

// ProbeEndpoint probes an endpoint now and responds with the result. It changes no state, so it waits only for the
// probe.
func (s *server) ProbeEndpoint(c *gin.Context, _ string) {
	var in api.ProbeRequest
	if _, err := readJSON(c, maxSmallBody, &in); err != nil {
		s.writeError(c, err)
		return
	}
	if !s.requireScope(c, "endpoint/"+policy.EndpointPath(c.Param("endpoint"))) {
		return
	}

	r, err := s.cfg.Node.Probe(c.Request.Context(), c.Param("endpoint"), in.Vantage, in.Monitor)
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.writeJSON(c, http.StatusOK, r)
}

// GetHealthHistory responds with an endpoint's health over a time range, by default the last 24 hours.
func (s *server) GetHealthHistory(c *gin.Context, _ string, params api.GetHealthHistoryParams) {
	now := s.cfg.Now()
	q := policy.HistoryQuery{Endpoint: c.Param("endpoint"), From: params.From, To: params.To}
	if q.To.IsZero() {
		q.To = now
	}
	if q.From.IsZero() {
		q.From = q.To.Add(-24 * time.Hour)
	}

	if params.Step != "" {
		if err := q.Step.UnmarshalText([]byte(params.Step)); err != nil || q.Step < policy.HistoryResolution || q.Step > policy.HistorySpan {
			s.writeError(c, apierr.Errorf(badRequest, `the parameter "step" must be a duration from 10s to 90d, such as 1m, not %q`, params.Step))
			return
		}
	}

	switch {
	case !q.From.Before(q.To):
		s.writeError(c, apierr.Errorf(badRequest, "the parameter \"from\" (%s) must be before \"to\" (%s)", q.From.UTC().Format(time.RFC3339), q.To.UTC().Format(time.RFC3339)))
		return
	case q.From.Before(now.Add(-time.Duration(policy.HistorySpan))) || q.To.After(now.Add(time.Minute)):
		s.writeError(c, apierr.Errorf(badRequest, "history covers the last 90 days; %s to %s is outside that range", q.From.UTC().Format(time.RFC3339), q.To.UTC().Format(time.RFC3339)))
		return
	}

	h, err := s.cfg.Node.History(c.Request.Context(), q)
	if err != nil {
		s.writeError(c, err)
		return
	}

	for i := range h.Checks {
		h.Checks[i].Changes = policy.WithExactNumbers(h.Checks[i].Changes)
	}
	s.writeJSON(c, http.StatusOK, h)
}

// ResumeEndpoint lets an endpoint that is waiting for an operator come up again.
func (s *server) ResumeEndpoint(c *gin.Context, _ string, params api.ResumeEndpointParams) {
	var in api.ResumeRequest
	s.proposeWithReason(c, params.IfMatch, params.IdempotencyKey, &in, func() (string, change.Body) {
		return in.Reason, change.ResumeEndpoint{Endpoint: "endpoint/" + policy.EndpointPath(c.Param("endpoint"))}
	})
}
