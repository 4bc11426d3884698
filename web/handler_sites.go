package web

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/web/api"
)

// GetSites tells a sidecar how clients and probes ask its server, so that it can send requests like theirs.
func (s *server) GetSites(c *gin.Context, params api.GetSitesParams) {
	state := s.cfg.Node.State()
	endpoints, ok := s.sidecarEndpoints(c, state, params.Server)
	if !ok {
		return
	}

	out := api.ServerSites{Sites: []api.ServerSite{}, Checks: []api.ServerCheck{}}
	byPool := state.ServicesByPool()
	hosts := map[string][]string{} // by service: those that the monitors ask for
	for _, id := range endpoints {
		for pool, e := range state.EndpointsNamed(id) {
			out.Host = cmp.Or(out.Host, hostOf(e))
			checks := serverChecks(state, pool, e, cmp.Or(byPool[pool.Name]...))
			out.Checks = append(out.Checks, checks...)

			for _, service := range byPool[pool.Name] {
				hosts[service] = append(hosts[service], checkedHosts(checks)...)
			}
		}
	}

	for _, service := range slices.Sorted(maps.Keys(hosts)) {
		out.Sites = append(out.Sites, api.ServerSite{Service: service, Names: siteNames(state, service, hosts[service])})
	}
	s.writeJSON(c, http.StatusOK, out)
}

// hostOf returns an endpoint's first address, or else its hostname.
func hostOf(e *policy.Endpoint) string {
	if addrs := e.Addrs(); len(addrs) > 0 {
		return addrs[0].String()
	}
	return e.Hostname.String()
}

// serverChecks describes the monitors of an endpoint that open connections. service stands for "{service}".
func serverChecks(state *policy.State, pool *policy.Pool, e *policy.Endpoint, service string) (list []api.ServerCheck) {
	names, _ := pool.MonitorsOf(e).Names()
	for _, name := range names {
		o, _ := state.Monitors.Get(name)
		m := o.Spec.WithDefaults()
		conn := m.Connection()
		if conn.Port == 0 || conn.Datagram {
			continue
		}

		check := api.ServerCheck{Port: conn.Port}
		if e.Probe != nil {
			check.Port = cmp.Or(e.Probe.Port, check.Port)
		}

		if h := cmp.Or(m.HTTP, m.HTTPS); h != nil {
			path, _, _ := strings.Cut(h.Path, "?")
			host, _, _ := strings.Cut(h.Host, ":")
			check.Path, check.Tls = cmp.Or(path, "/"), m.HTTPS != nil
			check.Host = requestName(strings.ReplaceAll(host, "{service}", service))
		}
		list = append(list, check)
	}
	return list
}

// checkedHosts returns the names that some checks ask for.
func checkedHosts(checks []api.ServerCheck) (hosts []string) {
	for _, check := range checks {
		if check.Host != "" {
			hosts = append(hosts, check.Host)
		}
	}
	return hosts
}

// siteNames returns the names by which clients may ask for a service, the most likely first. A monitor's host that leads
// to the service is its public name. Any other may be one that has yet to be moved there, or just a name for health checks.
func siteNames(state *policy.State, service string, hosts []string) []string {
	names := []string{requestName(service)}
	for _, host := range hosts {
		switch entry, _ := state.EntryPoints.Get(policy.HostEntry + host); {
		case slices.Contains(names, host):
		case entry.Service == service:
			names = slices.Insert(names, 0, host)
		default:
			names = append(names, host)
		}
	}
	return names
}

// requestName returns a name as a client sends it, with the probes' label in place of a wildcard, or "" if it is invalid.
func requestName(name string) string {
	parsed, err := dnszone.ParseName(strings.Replace(name, "*.", "meridian-probe.", 1))
	if err != nil {
		return ""
	}
	return parsed.String()
}
