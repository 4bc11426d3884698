package web

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/origin"
)

// LogSource is implemented by a [Node] that keeps the counts of access logs. Without it, every log is listed as silent.
type LogSource interface {
	// Logs asks every node for the end of each log's series, and also returns the nodes that did not answer. It waits at
	// most a second.
	Logs(ctx context.Context) (series []tail.Series, missing []string)
}

// ListSources responds with the access logs, loads and sidecars that have reported, the silent ones first.
func (s *server) ListSources(c *gin.Context) {
	s.writeJSON(c, http.StatusOK, s.sources(c.Request.Context()))
}

// sources returns the access logs, loads and sidecars that have reported, the silent ones first.
func (s *server) sources(ctx context.Context) api.SourceList {
	var logs []tail.Series
	list := api.SourceList{Items: []api.TrafficSource{}}
	if node, ok := s.cfg.Node.(LogSource); ok {
		logs, list.Missing = node.Logs(ctx)
	}

	state, now := s.cfg.Node.State(), s.cfg.Now()
	items := map[string]api.TrafficSource{}
	for source := range state.KnownSources {
		item := api.TrafficSource{Id: source.ID(), Kind: tail.Requests, Target: source.Target, Log: source.Log, Silent: true}
		if source.Load {
			l, ok := state.Loads.Get(source.Target)
			item.Kind, item.LastAt = tail.Load, clockTime(source.At)
			item.Silent = !ok || l.ExpiresAt() <= s.stateClock()
		}
		items[item.Id] = item
	}

	endpoints := s.endpointsByName(state)
	for _, log := range logs {
		id := feed.Source{Target: log.Name, Log: log.Source}.ID()
		if endpoints[log.Name] != nil && len(log.Samples) > 0 {
			items[id] = api.TrafficSource{Id: id, Kind: tail.Requests, Target: log.Name, Log: log.Source, LastAt: time.Unix(log.End(), 0).UTC(), Silent: log.Silent(now.Unix())}
		}
	}

	logged := s.loggedRequests()
	for _, r := range logged.Reporters {
		if r.Sidecar && state.Sources.Has(r.ID()) {
			items[r.ID()] = api.TrafficSource{Id: r.ID(), Kind: sidecarKind, Target: r.Target, LastAt: clockTime(r.HeardAt), Silent: r.Silent || r.HeardAt == 0}
		}
	}

	for _, item := range items {
		if !item.Silent {
			item.Requests = renderRequests(logged.Sources[item.Id], false)
		}
		list.Items = append(list.Items, item)
	}

	slices.SortFunc(list.Items, func(a, b api.TrafficSource) int {
		switch {
		case a.Silent == b.Silent:
			return strings.Compare(a.Id, b.Id)
		case a.Silent:
			return -1
		}
		return 1
	})
	return list
}

// sidecarKind is the TrafficSource.Kind of a sidecar.
const sidecarKind = "sidecar"

// maxSourceNotes limits the sources that the cluster's status names.
const maxSourceNotes = 5

// sourceNotes returns notes about the sources that would keep a drain from being called safe.
func sourceNotes(list api.SourceList) (notes []string) {
	unless := ""
	if len(list.Missing) > 0 {
		unless = ", or reports only to " + strings.Join(list.Missing, ", ")
	}

	for _, source := range list.Items {
		dropped := source.Log == tail.Dropped
		if (!source.Silent && !dropped) || source.Kind == sidecarKind {
			continue
		}
		if len(notes) == maxSourceNotes {
			return append(notes, "more sources are silent or dropped; see meridian get sources")
		}

		forget := "meridian source forget " + wording.ShellQuote(source.Id)
		if dropped {
			notes = append(notes, fmt.Sprintf("a node had no room for more logs and dropped some of %s, so a drain cannot be called safe; stop sending logs for endpoints that do not exist, restart the node that got them, and run %s", source.Target, forget))
		} else {
			notes = append(notes, fmt.Sprintf("the source %s is silent%s, so a drain cannot be called safe; restart it, or if it is retired, run %s", source.Id, unless, forget))
		}
	}
	return notes
}

// ForgetSource makes the cluster forget an access log or a load.
func (s *server) ForgetSource(c *gin.Context, params api.ForgetSourceParams) {
	s.proposeBodiless(c, params.IdempotencyKey, change.ForgetSource{ID: params.Id})
}

// RetractLoad withdraws mistaken loads from the week's peaks.
func (s *server) RetractLoad(c *gin.Context, params api.RetractLoadParams) {
	if err := feed.CheckLoad(params.Above); err != nil { // NaN cannot be encoded
		s.writeError(c, apierr.Errorf(badRequest, `invalid parameter "above": %v`, err))
		return
	}
	s.proposeBodiless(c, params.IdempotencyKey, change.RetractLoad{Target: params.Target, Above: params.Above})
}

// proposeBodiless proposes the change of a request that has no body, and responds.
func (s *server) proposeBodiless(c *gin.Context, key string, b change.Body) {
	s.proposeBody(c, "", key, sha256Sum([]byte(c.Request.URL.RawQuery)), b)
}

// GetProbeTraits responds with what a log shipper needs to tell the cluster's probes from clients' requests.
func (s *server) GetProbeTraits(c *gin.Context, params api.GetProbeTraitsParams) {
	state := s.cfg.Node.State()
	if id := policy.CanonicalTarget("service/" + params.Service); params.Service != "" && !state.Services.Has(strings.TrimPrefix(id, "service/")) {
		s.writeError(c, apierr.Errorf(apierr.Invalid, "there is no service %q; see meridian get services", params.Service))
		return
	}

	endpoints := s.endpointsByName(state)[policy.ObservableName(params.Endpoint)]
	if !s.requireSidecarScope(c, params.Endpoint, endpoints) {
		return
	}

	role, own := callerOf(c).role, monitorsOf(state, endpoints)
	out := api.ProbeTraits{Paths: []string{}, Addresses: []string{}, Rate: probeRate(state, own), From: origin.Address(c.Request), Role: role}
	for name, o := range state.Monitors.Refs {
		if role == policy.RoleSidecar && !slices.Contains(own, name) { // it may not read the configuration
			continue
		}

		if h := cmp.Or[*monitor.HTTPCheck](o.Spec.HTTP, o.Spec.HTTPS); h != nil {
			path, _, _ := strings.Cut(h.Path, "?")
			out.Paths = append(out.Paths, cmp.Or(path, "/"))
		}
	}

	for _, m := range state.Members.All {
		if at, err := netip.ParseAddrPort(m.Cluster); err == nil {
			out.Addresses = append(out.Addresses, at.Addr().Unmap().String())
		}
	}

	slices.Sort(out.Paths)
	out.Paths = slices.Compact(out.Paths)
	s.writeJSON(c, http.StatusOK, out)
}

// monitorsOf returns the distinct monitors of the endpoints with some IDs.
func monitorsOf(state *policy.State, endpoints []string) (list []string) {
	for _, id := range endpoints {
		for pool, e := range state.EndpointsNamed(id) {
			names, _ := pool.MonitorsOf(e).Names()
			list = append(list, names...)
		}
	}

	slices.Sort(list)
	return slices.Compact(list)
}

// probeRate returns how many connections per second one member's regular probes open to a server with some monitors.
// Endpoints with the same address and monitor share their probes.
func probeRate(state *policy.State, monitors []string) (rate float64) {
	for _, name := range monitors {
		o, ok := state.Monitors.Get(name)
		if !ok {
			continue
		}

		m := o.Spec.WithDefaults()
		if c := m.Connection(); c.Port != 0 && !c.Datagram {
			rate += 1 / time.Duration(m.Interval).Seconds()
		}
	}
	return rate
}

// admitObservations reports whether the caller may send a batch and the cluster can remember its logs, and responds with
// an error if not. An address counts for every endpoint that has it, so all of those must be in scope. So must a service
// that uses none of them, because its requests weight its forecasts.
func (s *server) admitObservations(c *gin.Context, batch []policy.Observation) bool {
	state := s.cfg.Node.State()
	scoped, full := len(callerOf(c).scopes) > 0, state.Sources.Len() >= feed.MaxSources
	if !scoped && !full {
		return true
	}

	byName, objects := s.endpointsByName(state), map[string][]string{}
	seen := map[[2]string]bool{} // pairs of an endpoint and a service
	for _, o := range batch {
		if pair := [2]string{o.Endpoint, o.Service}; !seen[pair] {
			seen[pair] = true
			if svc := state.Services.Ref(o.Service); svc != nil && !usesAny(state, &svc.Spec, byName[o.Endpoint]) {
				objects["service/"+o.Service] = []string{"service/" + o.Service}
			}
		}

		switch ids := byName[o.Endpoint]; {
		case o.Endpoint == "":
			objects["service/"+o.Service] = []string{"service/" + o.Service}
		case ids == nil && callerOf(c).role == policy.RoleSidecar:
			s.writeError(c, unknownEndpoint(o.Endpoint))
			return false
		case ids == nil:
			objects[o.Endpoint] = []string{"the unknown endpoint " + o.Endpoint}
		case full && !state.Sources.Has(feed.Source{Target: o.Endpoint, Log: o.Source}.ID()):
			s.writeError(c, apierr.Errorf(apierr.Conflict, "the cluster remembers %d sources, which is the limit; forget retired ones with meridian source forget", feed.MaxSources))
			return false
		default:
			objects[o.Endpoint] = ids
		}
	}

	for name, list := range objects {
		if !s.requireSidecarScope(c, name, list) || !s.requireScope(c, list...) {
			return false
		}
	}
	return true
}

// usesAny reports whether a service uses the pool of one of the endpoints with the given IDs.
func usesAny(state *policy.State, svc *policy.Service, endpoints []string) bool {
	for pool := range state.PoolsOf(svc) {
		if slices.ContainsFunc(endpoints, func(id string) bool { return policy.PoolOf(id) == pool }) {
			return true
		}
	}
	return false
}
