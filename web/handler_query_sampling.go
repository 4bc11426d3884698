package web

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/querystats"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	maxQueriesWait      = 30 * time.Second
	queriesPollInterval = 500 * time.Millisecond
	defaultQueriesLimit = 100 // queries in a response
	maxSampleDivisor    = 1_000_000
)

// PutQueries turns query sampling on or off.
func (s *server) PutQueries(c *gin.Context) {
	var in struct {
		Sample string         `json:"sample"`
		For    units.Duration `json:"for"`
	}

	_, err := readJSON(c, maxSmallBody, &in)
	if err != nil {
		s.writeError(c, err)
		return
	}

	var p apierr.Problems
	r := querystats.SampleRequest{For: cmp.Or(in.For, units.Duration(10*time.Minute))}
	if in.Sample != "off" {
		text, ok := strings.CutPrefix(in.Sample, "1/")
		if r.Every, err = strconv.Atoi(text); !ok || err != nil || r.Every < 1 || r.Every > maxSampleDivisor {
			p.Add("/sample", "%q is not a sampling rate; use off, or 1/N with N from 1 to 1,000,000", in.Sample)
		}
	}

	if r.For < units.Duration(time.Second) || r.For > querystats.MaxSamplingPeriod {
		p.Add("/for", "the sampling duration %v is not between 1s and 1h", r.For)
	}
	if err := p.Err("the sampling settings are not valid; nothing was changed"); err != nil {
		s.writeError(c, err)
		return
	}
	s.writeJSON(c, http.StatusOK, s.cfg.Node.Sample(c.Request.Context(), r))
}

// GetQueries responds with the sampled queries, optionally after waiting for new ones.
func (s *server) GetQueries(c *gin.Context, params api.GetQueriesParams) {
	limit := cmp.Or(params.Limit, defaultQueriesLimit)
	var wait units.Duration
	if params.Wait != "" {
		if err := wait.UnmarshalText([]byte(params.Wait)); err != nil || wait < 0 || time.Duration(wait) > maxQueriesWait {
			s.writeError(c, apierr.Errorf(badRequest, `the parameter "wait" must be a duration of at most 30s, not %q`, params.Wait))
			return
		}
	}

	if limit < 1 || limit > querystats.MaxSampledQueries {
		s.writeError(c, apierr.Errorf(badRequest, `the parameter "limit" must be from 1 to 1000, not %d`, limit))
		return
	}

	if wait > 0 {
		defer s.longPolls.Add(-1)
		if s.longPolls.Add(1) > maxLongPolls {
			s.writeError(c, apierr.Errorf(apierr.Unavailable, "this node has reached its limit of %d long-poll requests; use another node", maxLongPolls))
			return
		}
	}

	ctx := c.Request.Context()
	waiting, cancel := context.WithTimeout(ctx, time.Duration(wait))
	defer cancel()

	out := s.cfg.Node.Queries(ctx, limit)
	for first := out.Sampled; waiting.Err() == nil && out.Sampled == first && out.Every > 0; {
		budgetOf(c).release()
		select {
		case <-time.After(queriesPollInterval):
		case <-waiting.Done():
		}

		if !s.admit(c, classOf(c)) {
			return
		}
		out = s.cfg.Node.Queries(ctx, limit)
	}
	s.writeJSON(c, http.StatusOK, out)
}
