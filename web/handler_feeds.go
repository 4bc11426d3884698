package web

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	maxFeedBody           = 4 << 20 // bytes in a body of latencies or loads
	maxPageRTTs           = 10_000  // round-trip times after which a page of latencies ends
	maxBeaconMeasurements = feed.MaxLatencyRegions
)

// latencyPut is the body of PUT /latency. Unlike api.LatencyPut, it distinguishes missing fields from zero.
type latencyPut struct {
	Measurements []measurement  `json:"measurements"`
	MaxAge       units.Duration `json:"maxAge"`
}

// measurement is one round-trip time from a network, country or AS to a region.
type measurement struct {
	Client  *string  `json:"client"`
	Country *string  `json:"country"`
	ASN     *int64   `json:"asn"`
	Region  *string  `json:"region"`
	Ms      *float64 `json:"ms"`
}

// subject returns the measured network, country or AS as text, or "" unless exactly one of them is given.
func (m measurement) subject() string {
	var list []string
	if m.Client != nil {
		kind, _, _ := strings.Cut(*m.Client, "/")
		if kind == "country" || kind == "asn" {
			return "" // client must be a network prefix
		}
		list = append(list, *m.Client)
	}

	if m.Country != nil {
		list = append(list, "country/"+*m.Country)
	}
	if m.ASN != nil {
		list = append(list, "asn/"+strconv.FormatInt(*m.ASN, 10))
	}
	if len(list) != 1 {
		return ""
	}
	return list[0]
}

// PutLatency stores or deletes measured round-trip times.
func (s *server) PutLatency(c *gin.Context, params api.PutLatencyParams) {
	var in latencyPut
	data, err := readJSON(c, maxFeedBody, &in)
	if err = cmp.Or(err, checkFeedLength(data, "/measurements", len(in.Measurements))); err != nil {
		s.writeError(c, err)
		return
	}

	b := change.PutLatency{MaxAge: in.MaxAge, Measurements: make([]change.Measurement, len(in.Measurements))}
	for i, m := range in.Measurements {
		out := change.Measurement{Subject: m.subject()}
		if m.Region != nil {
			out.Region, out.Samples = *m.Region, 1
		}
		if m.Ms != nil {
			out.Ms, out.Samples = *m.Ms, 1
		}
		b.Measurements[i] = out
	}
	s.proposeFeed(c, params.IdempotencyKey, data, b)
}

// PutLoad stores the reported loads of pools, services or regions.
func (s *server) PutLoad(c *gin.Context, params api.PutLoadParams) {
	var b change.PutLoad
	data, err := readJSON(c, maxFeedBody, &b)
	if err = cmp.Or(err, checkFeedLength(data, "/loads", len(b.Loads))); err != nil {
		s.writeError(c, err)
		return
	}
	s.proposeFeed(c, params.IdempotencyKey, data, b)
}

// checkFeedLength keeps an overlong list out of the log, where every node would check each of its items.
func checkFeedLength(data []byte, at string, n int) error {
	var p apierr.Problems
	if n > change.MaxMeasured {
		p.Add(at, "the list is too long (%d items); the limit is %d per request", n, change.MaxMeasured)
	}
	return document.Locate(data, "", p.Err("the request is not valid; nothing was changed"))
}

// proposeFeed proposes latencies or loads and responds. Validation errors are located in data, the request body.
func (s *server) proposeFeed(c *gin.Context, key string, data []byte, b change.Body) {
	ch, err := s.newChange(c, "", key, sha256Sum(data))
	if err != nil {
		s.writeError(c, err)
		return
	}

	ch.Body = b
	out, err := s.propose(c, ch)
	if err != nil {
		s.writeError(c, document.Locate(data, "", err))
		return
	}
	s.writeJSON(c, http.StatusOK, s.awaitPublication(c, out))
}

// ListLatency responds with a page of stored round-trip times.
func (s *server) ListLatency(c *gin.Context, params api.ListLatencyParams) {
	limit, err := pageLimit(params.Limit, defaultPageSize)
	if err != nil {
		s.writeError(c, err)
		return
	}

	var start, only string
	for name, to := range map[string]*string{"subject": &only, "after": &start} {
		if text := c.Query(name); text != "" {
			subject, err := feed.ParseLatencySubject(text)
			if err != nil {
				s.writeError(c, apierr.Errorf(badRequest, "invalid %s parameter: %v", name, err))
				return
			}
			*to = subject.String()
		}
	}

	state, now := s.cfg.Node.State(), s.stateTime()
	page := api.LatencyPage{Items: []api.Latency{}}
	rtts := 0
	state.Latencies.Ascend(max(start, only), func(key string, l feed.Latency) bool {
		switch {
		case key == start:
			return true
		case only != "" && key != only:
			return false
		case len(page.Items) == limit || rtts >= maxPageRTTs:
			page.Next = page.Items[len(page.Items)-1].Subject
			return false
		}

		rtts += len(l.Regions)
		page.Items = append(page.Items, renderLatency(l, now))
		return true
	})

	c.Header("X-Index", strconv.FormatUint(state.Index, 10))
	s.writeJSON(c, http.StatusOK, page)
}

func renderLatency(l feed.Latency, now time.Time) api.Latency {
	out := api.Latency{Subject: l.Subject, Regions: make([]api.RoundTrip, 0, len(l.Regions))}
	for _, r := range l.Regions {
		out.Regions = append(out.Regions, api.RoundTrip{
			Region: r.Region, Ms: r.Ms, Samples: r.Samples, At: time.Unix(0, r.At).UTC(), ExpiresAt: time.Unix(0, r.ExpiresAt()).UTC(), Age: formatAge(r.At, now),
		})
	}
	return out
}

// formatAge returns the time from at to now, both by the cluster's clock, in whole seconds. It is never negative.
func formatAge(at int64, now time.Time) string {
	return max(0, now.Sub(time.Unix(0, at))).Truncate(time.Second).String()
}

func (s *server) ListLoad(c *gin.Context) {
	state, now := s.cfg.Node.State(), s.stateTime()
	list := api.LoadList{Items: make([]api.Load, 0, state.Loads.Len())}
	for _, l := range state.Loads.All {
		list.Items = append(list.Items, api.Load{
			Target: l.Target, Value: l.Value, At: time.Unix(0, l.At).UTC(), ExpiresAt: time.Unix(0, l.ExpiresAt()).UTC(), Age: formatAge(l.At, now),
		})
	}
	c.Header("X-Index", strconv.FormatUint(state.Index, 10))
	s.writeJSON(c, http.StatusOK, list)
}
