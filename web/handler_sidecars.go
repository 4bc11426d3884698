package web

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	// A server is told to close only once its TTL window has closed, so its sidecar can ask seldom, and once more just after
	// that moment. It asks often only while the answer can change at any time.
	slowCheckIn  = 10 * time.Second
	quickCheckIn = 2 * time.Second
	windowMargin = 50 * time.Millisecond

	maxJobs         = 16
	maxJobProblem   = 300 // bytes
	maxJobWarning   = 600 // bytes
	maxSidecarLoads = 100
)

// sidecarKeeper is implemented by a [Node] that keeps the check-ins of sidecars.
type sidecarKeeper interface {
	// CheckIn records a sidecar's jobs, and the loads of its server's endpoints by their IDs. It does not wait.
	CheckIn(server string, jobs []assess.Job, loads map[string]float64)
}

// CheckInSidecar records what a sidecar does, and tells it whether to close its server's connections.
func (s *server) CheckInSidecar(c *gin.Context) {
	if !s.requireVoter(c) {
		return
	}

	var in api.SidecarReport
	_, err := readJSON(c, maxSmallBody, &in)
	if err == nil {
		err = checkReport(in)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	state, name := s.cfg.Node.State(), policy.ObservableName(in.Server)
	endpoints, ok := s.sidecarEndpoints(c, state, in.Server)
	if !ok {
		return
	}

	fleet := callerOf(c).scopes.Fleet()
	out := api.SidecarOrders{Endpoints: endpoints, Next: slowCheckIn.Seconds()}
	out.Leaving = slices.ContainsFunc(endpoints, func(id string) bool { return state.FleetDrains(fleet, id) != nil })

	loads, err := loadsByEndpoint(state, endpoints, in.Loads)
	if err != nil {
		out.LoadProblem = err.Error()
	}
	if node, ok := s.cfg.Node.(sidecarKeeper); ok && !in.DryRun {
		node.CheckIn(name, jobsOf(in, out.LoadProblem), loads)
	}

	closes := slices.ContainsFunc(in.Jobs, func(job api.SidecarJob) bool { return job.Name == feed.JobClose })
	if node, ok := s.cfg.Node.(windowTracker); ok && closes {
		closing, next := s.shouldClose(node, name, s.endpointsByHost(state)[name])
		out.Close, out.Next = closing, next.Seconds()
		out.Drained = closing && isDrained(state, endpoints[0])
		out.Failed = closing && areDown(state, endpoints)
	}

	addReboot(&out, state, callerOf(c).scopes)
	s.writeJSON(c, http.StatusOK, out)
}

// sidecarEndpoints returns the IDs of the endpoints of a sidecar's server. If it returns false, it has responded with an error.
func (s *server) sidecarEndpoints(c *gin.Context, state *policy.State, server string) (endpoints []string, ok bool) {
	endpoints = s.endpointsByName(state)[policy.ObservableName(server)]
	if endpoints == nil {
		s.writeError(c, unknownEndpoint(server))
		return nil, false
	}
	return endpoints, s.requireSidecarScope(c, server, endpoints)
}

// requireSidecarScope reports whether the caller is no sidecar, or has the scopes of all of a server's endpoints. If not, it
// responds with an error, which does not reveal them.
func (s *server) requireSidecarScope(c *gin.Context, server string, endpoints []string) bool {
	who, state := callerOf(c), s.cfg.Node.State()
	if who.role != policy.RoleSidecar || !slices.ContainsFunc(endpoints, func(id string) bool { return !who.scopes.Allow(state, id) }) {
		return true
	}

	s.writeError(c, apierr.Errorf(forbidden, "the server %q is out of scope: %s is limited to %s, and needs the server's region or all of its pools", server, who.name, strings.Join(who.scopes, ", ")))
	return false
}

// isDrained reports whether a drain is in force on an endpoint.
func isDrained(state *policy.State, id string) bool {
	for pool, e := range state.EndpointsNamed(id) {
		return state.ActiveControls("").EffectOn(pool, e).Drained != ""
	}
	return false
}

// areDown reports whether the probes find all of some endpoints down.
func areDown(state *policy.State, endpoints []string) bool {
	for _, id := range endpoints {
		for pool, e := range state.EndpointsNamed(id) {
			if state.Health(pool, e, nil).Status != policy.Down {
				return false
			}
		}
	}
	return true
}

// checkReport returns an error if a sidecar's report is malformed. It accepts unknown jobs, which a newer sidecar may have.
func checkReport(in api.SidecarReport) error {
	var p apierr.Problems
	if len(in.Server) > maxObservedName {
		p.Add("/server", "the value is too long (%d bytes); the limit is %d", len(in.Server), maxObservedName)
	}
	if len(in.Jobs) > maxJobs {
		p.Add("/jobs", "there are %d jobs; the limit is %d", len(in.Jobs), maxJobs)
	}
	if len(in.Loads) > maxSidecarLoads {
		p.Add("/loads", "there are %d loads; the limit is %d", len(in.Loads), maxSidecarLoads)
	}

	for i, job := range in.Jobs[:min(len(in.Jobs), maxJobs)] {
		if err := apierr.CheckLabel(job.Name); err != nil {
			p.Add(fmt.Sprintf("/jobs/%d/name", i), "%v", err)
		}
	}

	for i, load := range in.Loads[:min(len(in.Loads), maxSidecarLoads)] {
		at := fmt.Sprintf("/loads/%d/rate", i)
		if load.Rate == nil {
			p.Add(at, "the rate is missing")
		} else if err := feed.CheckLoad(*load.Rate); err != nil {
			p.Add(at, "%v", err)
		}
	}
	return p.Err("the report is not valid")
}

// jobsOf returns the jobs in a report, with problems that are short and printable.
func jobsOf(in api.SidecarReport, loadProblem string) (jobs []assess.Job) {
	for _, job := range in.Jobs {
		if job.Name == feed.JobLoad && loadProblem != "" {
			job.Problem = loadProblem
		}

		jobs = append(jobs, assess.Job{Name: job.Name, Problem: printable(job.Problem, maxJobProblem), Warning: printable(job.Warning, maxJobWarning)})
	}
	return jobs
}

// printable returns up to limit bytes of a sidecar's text, with spaces in place of control characters.
func printable(text string, limit int) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, strings.ToValidUTF8(text[:min(len(text), limit)], ""))
}

// loadsByEndpoint assigns each rate to one of a server's endpoints. If it went to several, their region would count it
// more than once.
func loadsByEndpoint(state *policy.State, endpoints []string, rates []api.SidecarLoad) (map[string]float64, error) {
	loads := map[string]float64{}
	for _, load := range rates {
		candidates := endpoints
		if svc := state.Services.Ref(policy.ObservableName(load.Service)); svc != nil && len(endpoints) > 1 {
			candidates = slices.DeleteFunc(slices.Clone(endpoints), func(id string) bool { return !usesAny(state, &svc.Spec, []string{id}) })
		}

		switch {
		case len(candidates) != 1:
			return nil, fmt.Errorf("the server is in %d pools, so its load belongs to no single one; give each log as SERVICE=FILE", len(endpoints))
		case !state.Loads.Has(candidates[0]) && state.Loads.Len() >= feed.MaxLoads:
			return nil, fmt.Errorf("the cluster has the loads of %d targets, which is the limit", feed.MaxLoads)
		}
		loads[candidates[0]] = min(loads[candidates[0]]+*load.Rate, feed.MaxLoad)
	}
	return loads, nil
}
