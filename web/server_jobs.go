package web

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

// The values of ServerJobs.State, best first.
const (
	jobsWorking = "working"
	jobsUnknown = "unknown"
	jobsFailing = "failing"
	jobsSilent  = "silent"
)

var jobStates = []string{jobsWorking, jobsUnknown, jobsFailing, jobsSilent}

// addJobs adds to each server what its sidecars and reported logs do.
func addJobs(servers []api.ServerSummary, logs assess.Logs) {
	byEndpoint := map[string][]*assess.Reporter{}
	for i := range logs.Reporters {
		for _, id := range logs.Reporters[i].Endpoints {
			byEndpoint[id] = append(byEndpoint[id], &logs.Reporters[i])
		}
	}

	for i := range servers {
		var reporters []*assess.Reporter
		for _, id := range servers[i].Endpoints {
			for _, r := range byEndpoint[id] {
				if !slices.Contains(reporters, r) {
					reporters = append(reporters, r)
				}
			}
		}

		if reporters != nil {
			servers[i].Jobs = renderJobs(reporters)
		}
	}
}

// renderJobs sums up the reporters of one server.
func renderJobs(reporters []*assess.Reporter) *api.ServerJobs {
	out := &api.ServerJobs{Names: []string{}, State: jobsWorking}
	var problems, warnings []string
	for _, r := range assess.WithoutExplainedLogs(reporters) {
		jobs := r.Jobs
		if !r.Sidecar {
			jobs = []assess.Job{{Name: feed.JobLogs}}
		}

		for _, job := range jobs {
			if !slices.Contains(out.Names, job.Name) {
				out.Names = append(out.Names, job.Name)
			}
			if job.Problem != "" && r.Current && !slices.Contains(out.Failing, job.Name) {
				out.Failing = append(out.Failing, job.Name)
			}
			if job.Warning != "" && r.Current {
				warnings = append(warnings, job.Name+": "+job.Warning)
			}
		}

		state, problem := stateOfJobs(r)
		if slices.Index(jobStates, state) > slices.Index(jobStates, out.State) {
			out.State = state
		}
		if problem != "" {
			problems = append(problems, problem)
		}
	}

	out.Problem = strings.Join(problems, "; ")
	out.Warning = strings.Join(warnings, "; ")
	return out
}

// stateOfJobs returns the state of one reporter, and what is wrong with it.
func stateOfJobs(r *assess.Reporter) (state, problem string) {
	switch r.Lapse() {
	case assess.SidecarSilent:
		return jobsSilent, "the sidecar is silent"
	case assess.LogSilent:
		return jobsSilent, r.ID() + " is silent"
	case assess.SidecarFailing:
		return jobsFailing, r.Problem()
	}

	if !r.Current {
		return jobsUnknown, ""
	}
	return jobsWorking, ""
}
