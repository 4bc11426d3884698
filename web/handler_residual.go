package web

import (
	"bytes"
	"cmp"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	maxObservationsBody = 4 << 20 // bytes in a body of observations
	maxSourceName       = 64      // bytes in a source's name
	maxObservedName     = 255     // bytes in an endpoint's or service's name
	maxProofText        = 600     // bytes in a proof's reason
	maxObservationSkew  = 5 * time.Minute
	maxResidualClients  = 1000 // clients in a response
	maxObservationCount = 1e9
)

// observation records that a client connected to an endpoint or service. It decodes an api.Observation.
type observation struct {
	At       time.Time `json:"at"`
	Client   string    `json:"client"`
	Endpoint string    `json:"endpoint"`
	Service  string    `json:"service"`
	Count    *int      `json:"count"`
	Errors   *int      `json:"errors"`
	Source   string    `json:"source"`

	Heartbeat *units.Duration `json:"heartbeat"`
	Proof     *api.LogProof   `json:"proof"`
}

// PutObservations accepts observations of clients connecting to endpoints. It returns at once, because they are kept on
// this node and not in the state.
func (s *server) PutObservations(c *gin.Context) {
	if !s.requireVoter(c) {
		return
	}

	data, media, err := readBody(c, maxObservationsBody, mediaJSON, mediaNDJSON)
	var list []observation
	if err == nil {
		list, err = readObservations(c, data, media)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	var p apierr.Problems
	if n := len(list); n < 1 || n > policy.MaxObserveBatch {
		p.Add("/observations", "found %d observations (reports of client traffic) in the request; send 1 to %d", n, policy.MaxObserveBatch)
		list = nil
	}

	now := s.cfg.Now()
	batch := make([]policy.Observation, len(list))
	for i := range list {
		batch[i] = list[i].validate(fmt.Sprintf("/observations/%d", i), now, &p)
	}

	if err := p.Err("the observations are not valid; none were recorded"); err != nil {
		if media == mediaJSON {
			err = document.Locate(data, "", err)
		}
		s.writeError(c, err)
		return
	}

	if !s.admitObservations(c, batch) {
		return
	}

	s.cfg.Node.Observe(batch)
	s.writeJSON(c, http.StatusAccepted, api.ObservationsTaken{Observations: len(batch), DrainedFor: s.drainedFor(batch)})
}

// drainedFor returns the seconds since a control last began to remove the endpoint of the last heartbeat with a proof, or nil if
// none does.
func (s *server) drainedFor(batch []policy.Observation) *float64 {
	state := s.cfg.Node.State()
	for _, o := range slices.Backward(batch) {
		if o.Proof == nil {
			continue
		}

		if c := newestRemoval(state, s.endpointsByHost(state)[o.Endpoint]); c != nil {
			return new(time.Duration(s.stateClock() - c.Since()).Seconds())
		}
		break
	}
	return nil
}

// newestRemoval returns the newest active control that takes one of some endpoints out, or is ramping towards that, or nil.
func newestRemoval(state *policy.State, endpoints []string) (newest *policy.Control) {
	for _, c := range state.Controls.Refs {
		if !c.Active() || !c.Removes() || (newest != nil && c.Since() <= newest.Since()) {
			continue
		}

		for _, id := range endpoints {
			for pool, e := range state.EndpointsNamed(id) {
				if c.Selection().Covers(state.Region(e.RegionOr(pool)), pool, e) {
					newest = c
				}
			}
		}
	}
	return newest
}

// readObservations strictly parses a JSON or NDJSON body of observations.
func readObservations(c *gin.Context, data []byte, media string) (list []observation, err error) {
	if media == mediaJSON {
		if err := checkJSON(data); err != nil {
			return nil, err
		}
		var in struct {
			Observations []observation `json:"observations"`
		}
		err = document.DecodeIntoWithin(data, "", &in, budgetOf(c).charge)
		return in.Observations, err
	}

	n := 0
	for line := range bytes.Lines(data) {
		n++
		line = bytes.TrimSpace(line)
		if len(line) == 0 {
			continue
		}

		var o observation
		if err := checkJSON(line); err != nil {
			return nil, apierr.Errorf(badRequest, "line %d is not JSON", n)
		}
		if len(line) > maxSmallBody {
			return nil, apierr.Errorf(apierr.Invalid, "line %d is too long; the limit is %s", n, formatSize(maxSmallBody))
		}
		if err := document.DecodeInto(line, "", &o); err != nil {
			return nil, apierr.Errorf(apierr.Invalid, "line %d: %v", n, err)
		}

		list = append(list, o)
		if len(list) > policy.MaxObserveBatch {
			break
		}
	}

	return list, nil
}

// validate checks and normalizes o, and adds any errors to p under the JSON pointer at.
func (o *observation) validate(at string, now time.Time, p *apierr.Problems) policy.Observation {
	out := policy.Observation{At: cmp.Or(o.At, now), Endpoint: policy.ObservableName(o.Endpoint), Count: 1, Source: o.Source}
	if out.At.Before(now.Add(-time.Duration(policy.ObservationRetention))) || out.At.After(now.Add(maxObservationSkew)) {
		p.Add(at+"/at", "%s is more than 24 hours old or more than 5 minutes in the future", out.At.UTC().Format(time.RFC3339))
	}

	prefix, err := netip.ParsePrefix(o.Client)
	if err != nil {
		a, e := netip.ParseAddr(o.Client)
		if err = e; err == nil {
			prefix = netip.PrefixFrom(a.WithZone(""), a.BitLen())
		}
	}

	if o.Heartbeat != nil {
		out.Count, out.Heartbeat = 0, time.Duration(*o.Heartbeat)
		if out.Heartbeat < time.Second || out.Heartbeat > tail.MaxSilence*time.Second {
			p.Add(at+"/heartbeat", "the heartbeat interval %v is not between 1s and 2m", *o.Heartbeat)
		}
		if o.Client != "" || o.Count != nil || o.Endpoint == "" {
			p.Add(at, `a heartbeat needs an endpoint, and must not have the fields "client" or "count"; report client traffic in a separate item without "heartbeat"`)
		}
	} else if err != nil {
		p.Add(at+"/client", "%q is not an IP address or prefix, such as 192.0.2.7 or 192.0.2.0/24", o.Client)
	} else {
		out.Client = policy.ClientPrefix(prefix)
	}

	if o.Proof != nil {
		out.Proof = &tail.Proof{
			Until: max(o.Proof.Until.Unix(), 0), Waived: o.Proof.Waived,
			Problem: printable(o.Proof.Problem, maxProofText), Unverified: printable(o.Proof.Unverified, maxProofText),
		}
		if o.Heartbeat == nil {
			p.Add(at+"/proof", "only a heartbeat can have a proof")
		}
	}

	if len(o.Endpoint) > maxObservedName {
		p.Add(at+"/endpoint", "the value is too long (%d bytes); the limit is %d", len(o.Endpoint), maxObservedName)
	}

	if o.Service != "" {
		name, err := dnszone.ParseName(o.Service)
		if err != nil {
			p.Add(at+"/service", "%v", err)
		}
		out.Service = name.String()
	}

	if o.Endpoint == "" && o.Service == "" {
		p.Add(at, "name the endpoint or service that the client connected to")
	}

	if o.Count != nil {
		out.Count = *o.Count
		if out.Count < 1 || out.Count > maxObservationCount {
			p.Add(at+"/count", "the count %d is not between 1 and 1,000,000,000; to report no traffic, send a heartbeat", out.Count)
		}
	}

	if o.Errors != nil {
		out.HasStatus, out.Errors = true, *o.Errors
		if o.Heartbeat != nil || o.Endpoint == "" {
			p.Add(at+"/errors", "errors can be counted only among a client's requests to an endpoint, not in a heartbeat or for a service alone")
		} else if out.Errors < 0 || out.Errors > out.Count {
			p.Add(at+"/errors", "the number of errors, %d, is not between 0 and the count, %d", out.Errors, out.Count)
		}
	}

	if len(o.Source) > maxSourceName {
		p.Add(at+"/source", "the value is too long (%d bytes); the limit is %d", len(o.Source), maxSourceName)
	}
	return out
}

// GetResidual responds with the clients that still connect to drained endpoints.
func (s *server) GetResidual(c *gin.Context, params api.GetResidualParams) {
	state := s.cfg.Node.State()
	q, endpoints, err := s.residualQuery(c, state, params)
	if err != nil {
		s.writeError(c, err)
		return
	}

	found := s.cfg.Node.Residual(c.Request.Context(), q)
	out := api.ResidualList{
		Since: apiTime(q.Since), Endpoints: append([]string{}, endpoints...), Total: len(found.Items), Measured: found.Measured, Missing: append([]string{}, found.Missing...),
	}
	out.Items = renderResiduals(found.Items[:min(len(found.Items), maxResidualClients)], q.Since)
	s.writeJSON(c, http.StatusOK, out)
}

// renderResiduals converts the traffic that still reaches drained endpoints to its API form.
func renderResiduals(list []policy.ResidualTraffic, since time.Time) []api.Residual {
	items := []api.Residual{}
	for _, r := range list {
		items = append(items, api.Residual{
			Client: r.Client.String(), Asn: r.ASN, Country: r.Country, To: r.To, Source: r.Source, Count: r.Count,
			FirstAt: apiTime(r.First), LastAt: apiTime(r.Last), After: r.Last.Sub(since).Truncate(time.Second).String(),
		})
	}
	return items
}

// residualQuery builds the query for a control's closed TTL window, or for a target and a start time. It also returns
// the IDs of the endpoints concerned.
func (s *server) residualQuery(c *gin.Context, state *policy.State, params api.GetResidualParams) (q policy.ResidualQuery, endpoints []string, err error) {
	switch {
	case (params.Control == "") == (params.Target == ""):
		return q, nil, apierr.Errorf(badRequest, `to list the clients that still connect, set exactly one of the parameters "control" (the ID of a drain or other override) and "target" (such as an endpoint)`)
	case params.Control != "":
		v, ok := state.Controls.Get(params.Control)
		if !ok {
			return q, nil, apierr.Errorf(apierr.NotFound, `there is no drain or other override %q; if it expired or was lifted, use the parameters "target" and "since" instead (see GET /windows)`, params.Control)
		}
		w := s.controlWindow(c.Request.Context(), state, v)
		if w.ClosesAt.IsZero() {
			return q, nil, apierr.Errorf(apierr.Conflict, `cannot list the clients that still connect despite override %s: it is not yet known when cached DNS answers expire (state: %s); retry later, or use the parameters "target" and "since" instead of "control"`, v.ID, w.State)
		}
		q.Since, endpoints = w.ClosesAt.Round(0), state.WindowOf(v, 0).Endpoints
	default:
		if params.Since.IsZero() {
			return q, nil, apierr.Errorf(badRequest, "the parameter \"target\" needs \"since\", the time to start counting clients: since=2026-01-02T03:04:05Z")
		}

		q.Since = params.Since
		if name, ok := strings.CutPrefix(policy.CanonicalTarget(params.Target), "service/"); ok {
			if !state.Services.Has(name) {
				return q, nil, apierr.Errorf(apierr.NotFound, "there is no service %q", name)
			}
			q.Services = []string{name}
			return q, nil, nil
		}

		t, err := policy.ParseTarget(params.Target)
		if err != nil {
			return q, nil, apierr.Errorf(badRequest, "invalid target parameter: %v", err)
		}
		endpoints = state.EndpointsOf(t)
	}

	for _, id := range endpoints {
		q.Names = append(q.Names, state.ObservableNames(id)...)
	}

	slices.Sort(q.Names)
	q.Names = slices.Compact(q.Names)
	return q, endpoints, nil
}
