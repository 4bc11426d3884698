package assess

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// A Job is one thing that a sidecar does. Nodes exchange it as JSON.
type Job struct {
	Name    string `json:"name"`
	Problem string `json:"problem,omitempty"` // why it does not work
	Warning string `json:"warning,omitempty"` // what should be changed, although it works
}

// A Reporter is a sidecar or an access log that the cluster remembers.
type Reporter struct {
	feed.Source
	Endpoints []string // those of its server, by pool
	Jobs      []Job    // as of its last report; nil if this node knows of none
	HeardAt   int64    // when it last counted as reporting, on the state's clock; 0 if this node does not know
	Current   bool     // some node has a recent report
	Silent    bool     // none has had one for long enough to rule out a change of nodes
}

// Problem returns what is wrong with the reporter's jobs, or "".
func (r *Reporter) Problem() string {
	var problems []string
	for _, job := range r.Jobs {
		if job.Problem != "" && r.Current {
			problems = append(problems, job.Name+": "+job.Problem)
		}
	}
	return strings.Join(problems, "; ")
}

// Lapse returns SidecarSilent, SidecarFailing or LogSilent, or "" if nothing is known to be wrong with the reporter.
func (r *Reporter) Lapse() Code {
	switch {
	case r.Silent && r.Sidecar:
		return SidecarSilent
	case r.Silent:
		return LogSilent
	case r.Problem() != "":
		return SidecarFailing
	}
	return ""
}

// Lapses returns the reporters that are silent or failing, without the logs that their sidecars explain.
func (logs Logs) Lapses() (list []*Reporter) {
	for i := range logs.Reporters {
		if r := &logs.Reporters[i]; r.Lapse() != "" {
			list = append(list, r)
		}
	}
	return WithoutExplainedLogs(list)
}

// WithoutExplainedLogs removes from a list the logs of those of its sidecars that are silent or failing.
func WithoutExplainedLogs(list []*Reporter) []*Reporter {
	lapsed := map[string]bool{} // by server
	for _, r := range list {
		if r.Sidecar && r.Lapse() != "" {
			lapsed[r.Target] = true
		}
	}
	return slices.DeleteFunc(list, func(r *Reporter) bool { return r.IsSidecarLog() && lapsed[r.Target] })
}

// lapseFinder returns the finder of SidecarSilent, SidecarFailing or LogSilent. A server that is down or has no clients
// needs no reports, and has often been switched off.
func lapseFinder(code Code) finder {
	return func(a *Assessment) (list []Finding) {
		var services map[string][]string // listed only if needed, because that visits every service
		found := map[string]bool{}
		for _, r := range a.logs.Lapses() {
			if r.Lapse() != code || len(r.Endpoints) == 0 || found[r.Endpoints[0]] || !a.worksForClients(r.Endpoints) {
				continue
			}
			if services == nil {
				services = a.state.ServicesByPool()
			}

			f := Finding{Target: r.Endpoints[0], Cause: a.describeLapse(r)}
			if r.Silent {
				f.Since = r.HeardAt
			}
			for _, p := range a.snap.PoolsOf(r.Endpoints) {
				f.Services = append(f.Services, services[p.Name]...)
			}

			slices.Sort(f.Services)
			f.Services = slices.Compact(f.Services)
			found[f.Target] = true
			list = append(list, f)
		}
		return list
	}
}

// worksForClients reports whether one of some endpoints is not known to be down, and is in the answers or still gets
// requests.
func (a *Assessment) worksForClients(endpoints []string) bool {
	var up []string
	for _, m := range a.members(endpoints) {
		if a.Endpoint(m.pool, m.index) != Down {
			up = append(up, m.ID)
		}
	}

	getsRequests := func(t Traffic) bool { return len(t.Endpoints) > 0 && slices.Contains(up, t.Endpoints[0]) }
	return up != nil && (a.served(up...) || slices.ContainsFunc(a.logs.Traffic, getsRequests))
}

// describeLapse returns the cause of a finding about a reporter, or "" if that of its kind says it all.
func (a *Assessment) describeLapse(r *Reporter) string {
	switch {
	case !r.Silent:
		return r.Problem()
	case len(a.logs.Missing) > 0:
		return "it has stopped, or reports only to " + strings.Join(a.logs.Missing, ", ") + ", which cannot be reached from here"
	case !r.Sidecar:
		return r.ID() + " has stopped reporting, so errors go unnoticed and no drain can be called safe"
	}
	return ""
}
