package web

import (
	"cmp"
	"fmt"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/geo"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	maxFeedBody           = 4 << 20 // bytes in a body of latencies or loads
	maxPageRTTs           = 10_000  // round-trip times after which a page of latencies ends
	maxBeaconMeasurements = policy.MaxLatencyRegions
)

// latencyPut is the body of PUT /latency. Unlike api.LatencyPut, it distinguishes missing fields from zero.
type latencyPut struct {
	Measurements []measurement   `json:"measurements"`
	MaxAge       policy.Duration `json:"maxAge"`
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
	var p policy.Problems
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
	out, err := s.propose(c, ch, len(data))
	if err != nil {
		s.writeError(c, document.Locate(data, "", err))
		return
	}
	s.writeJSON(c, http.StatusOK, s.awaitPublication(c, out))
}

// pageLimit validates a limit parameter and returns the page size. It returns fallback for 0, which generated clients
// send when they set no limit.
func pageLimit(limit, fallback int) (int, error) {
	switch {
	case limit == 0:
		return fallback, nil
	case limit < 0 || limit > maxPageSize:
		return 0, policy.Errorf(badRequest, "limit must be from 1 to %d, not %d", maxPageSize, limit)
	}
	return limit, nil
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
			subject, err := policy.ParseSubject(text)
			if err != nil {
				s.writeError(c, policy.Errorf(badRequest, "invalid %s parameter: %v", name, err))
				return
			}
			*to = subject.String()
		}
	}
	state, now := s.cfg.Node.State(), s.cfg.Now()
	page := api.LatencyPage{Items: []api.Latency{}}
	rtts := 0
	state.Latencies.From(max(start, only), func(key string, l policy.Latency) bool {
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

func renderLatency(l policy.Latency, now time.Time) api.Latency {
	out := api.Latency{Subject: l.Subject, Regions: make([]api.RoundTrip, 0, len(l.Regions))}
	for _, r := range l.Regions {
		out.Regions = append(out.Regions, api.RoundTrip{
			Region: r.Region, Ms: r.Ms, Samples: r.Samples, At: time.Unix(0, r.At).UTC(), ExpiresAt: time.Unix(0, r.Due()).UTC(), Age: formatAge(r.At, now),
		})
	}
	return out
}

// formatAge returns the time since at, a reading of the state's clock, in whole seconds. It is never negative, although
// that clock may be ahead of this node's.
func formatAge(at int64, now time.Time) string {
	return max(0, now.Sub(time.Unix(0, at))).Truncate(time.Second).String()
}

func (s *server) ListLoad(c *gin.Context) {
	state, now := s.cfg.Node.State(), s.cfg.Now()
	list := api.LoadList{Items: make([]api.Load, 0, state.Loads.Len())}
	for _, l := range state.Loads.All {
		list.Items = append(list.Items, api.Load{
			Target: l.Target, Value: l.Value, At: time.Unix(0, l.At).UTC(), ExpiresAt: time.Unix(0, l.Due()).UTC(), Age: formatAge(l.At, now),
		})
	}
	c.Header("X-Index", strconv.FormatUint(state.Index, 10))
	s.writeJSON(c, http.StatusOK, list)
}

// PostBeacon accepts the round-trip times that one client has measured. It returns at once: the node aggregates beacons
// and later proposes the values that have changed.
func (s *server) PostBeacon(c *gin.Context) {
	var in api.Beacon
	data, err := readJSON(c, maxSmallBody, &in)
	state := s.cfg.Node.State()
	if err == nil {
		err = change.Proposable(state, change.PutLatency{})
	}
	if err != nil {
		s.writeError(c, err)
		return
	}
	for _, m := range in.Measurements {
		if !s.requireScope(c, "region/"+m.Region) {
			return
		}
	}
	var p policy.Problems
	from := beaconClient(in.Client, c.Request, &p)
	if n := len(in.Measurements); n < 1 || n > maxBeaconMeasurements {
		p.Add("/measurements", "found %d measurements; send 1 to %d", n, maxBeaconMeasurements)
	}
	var rtts []policy.RTT
	for i, m := range in.Measurements {
		at := fmt.Sprintf("/measurements/%d", i)
		if !state.Regions.Has(m.Region) {
			p.Add(at+"/region", "%s", change.NoRegion(state, m.Region))
		}
		if err := policy.Measurable(m.Ms); err != nil {
			p.Add(at+"/ms", "%v", err)
		}
		rtts = append(rtts, policy.RTT{Region: m.Region, Ms: m.Ms})
	}
	if err := p.Err("the beacon is not valid; nothing was recorded"); err != nil {
		s.writeError(c, document.Locate(data, "", err))
		return
	}
	s.cfg.Node.Beacon(from, rtts)
	s.writeJSON(c, http.StatusAccepted, api.BeaconTaken{Client: from.String(), Measurements: len(rtts)})
}

// beaconClient returns the client address that a beacon applies to: text, or else the request's source. It rejects
// unroutable addresses, including loopback. Those belong to a proxy or to a network that no resolver queries from, so
// the beacon would be attributed to the wrong clients.
func beaconClient(text string, r *http.Request, p *policy.Problems) netip.Addr {
	source := "the client"
	if text == "" {
		ap, err := netip.ParseAddrPort(r.RemoteAddr)
		if err != nil {
			p.Add("/client", "the client's address is missing")
			return netip.Addr{}
		}
		text, source = ap.Addr().WithZone("").Unmap().String(), "the request's source address"
	}
	a, err := netip.ParseAddr(text)
	switch {
	case err != nil || a.Zone() != "":
		p.Add("/client", "%q is not an IP address, such as 91.10.3.77 or 2a02:8100::1", text)
	case geo.Unroutable(a, a.BitLen()):
		p.Add("/client", "%s, %s, is not publicly routable; send the client's public address, or set latencies for private networks with PUT %s/latency", source, a, basePath)
	}
	return a
}
