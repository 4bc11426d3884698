package notify

import (
	"log/slog"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// Limits on the work for the text of one page.
const (
	maxPageTraces   = 50 // services whose clients are followed
	maxPageSuspects = 20 // problems for which the audit log is searched
)

// facts implements paging.Facts for one state.
type facts struct {
	evaluation *evaluation // nil if no state could be compiled
	conds      conditions
	state      *policy.State
	log        *slog.Logger
}

// survive logs a panic in the evaluation of a service, so that the page is still sent. It must be deferred.
func (f facts) survive() {
	if cause := recover(); cause != nil {
		f.log.Error("cannot follow the clients for a page", "index", f.state.Index, "panic", cause)
	}
}

func (f facts) Name(key string) string { return f.conds[key].subject(f.state, key) }

func (f facts) HasClients(place notification.Notice) (has bool) {
	defer f.survive()

	has = true // unless it is known not to
	if f.evaluation == nil {
		return has
	}

	return slices.ContainsFunc(place.Services, func(id string) bool {
		key := [2]string{place.Key, id}
		result, known := f.evaluation.hasClients.Load(key)
		if !known {
			result = f.evaluation.assessment.HasClients(place.Key, id)
			f.evaluation.hasClients.Store(key, result)
		}
		return result.(bool)
	})
}

func (f facts) Destinations(places []notification.Notice) string {
	return drill.Abridge(f.destinations(places))
}

// destinations returns where the clients of some failing places went, by their share.
func (f facts) destinations(places []notification.Notice) []string {
	defer f.survive()

	if f.evaluation == nil {
		return nil
	}

	var to assess.Arrivals
	left := maxPageTraces
	for _, p := range places {
		for _, id := range p.Services[:min(len(p.Services), left)] {
			left--
			f.evaluation.assessment.AddMoves(&to, p.Key, id)
		}
	}
	return to.Names(places[0].Regions...)
}

// harmed returns the services of a failing place whose clients have not escaped to working servers.
func (f facts) harmed(place string) []string {
	defer f.survive()

	if f.evaluation == nil {
		return nil
	}
	return f.evaluation.harm()[place]
}

func (f facts) Suspect(problems []notification.Notice) (advice, suspect string) {
	suspects := assess.SuspectsIn(f.state)
	for _, v := range problems[:min(len(problems), maxPageSuspects)] {
		if !f.conds[v.Key].down {
			continue // it has ended, and its text names its suspect
		}
		if advice, suspect = describeSuspect(suspects, v); advice != "" {
			break
		}
	}
	return advice, suspect
}
