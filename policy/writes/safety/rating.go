package safety

import (
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
)

// A clientGroup is the clients of one side and fenced branch of a service that ask for one kind of answer.
type clientGroup struct {
	inside bool
	fence  string // "" for those that no fence holds
	kind   policy.AnswerKind
}

// A harm holds the shares of some clients, from 0 to 1, whose answers a rule objects to.
type harm struct {
	unfit float64 // they get endpoints that the rule does not count, or none
	dead  float64 // they get endpoints that fail their probes
}

// exceeds reports whether either share is greater than that of another harm, by more than rounding.
func (h harm) exceeds(other harm) bool { return h.unfit > other.unfit+1e-6 || h.dead > other.dead+1e-6 }

// A rater returns the harm in an answer. ok is false if the rule does not protect those clients.
type rater func(*whatif.Answer) (h harm, ok bool)

// A ratedAnswer is the harm to those clients of a group that prefer a branch.
type ratedAnswer struct {
	clientGroup
	prefer string
	harm   harm
}

// A rating rates the answers of the services in a state. It evaluates each distinct tree once.
type rating struct {
	model func() *whatif.Model
	rate  rater
	known map[whatif.Key][]ratedAnswer
}

func newRating(s *policy.State, assume whatif.Assumption, rate rater) rating {
	model := sync.OnceValue(func() *whatif.Model { return whatif.NewModel(s, assume) })
	return rating{model: model, rate: rate, known: map[whatif.Key][]ratedAnswer{}}
}

// of returns the rated answers of a service.
func (r rating) of(svc *policy.Service) []ratedAnswer {
	key := r.model().Key(svc)
	list, ok := r.known[key]
	if ok {
		return list
	}

	for _, side := range r.model().Sides(svc) {
		for a := range side.Answers {
			if h, ok := r.rate(&a); ok {
				list = append(list, ratedAnswer{clientGroup{a.Inside, a.Fence, a.Kind}, a.Prefer, h})
			}
		}
	}

	r.known[key] = list
	return list
}

// isHarmless reports whether none of a group of a service's clients come to harm.
func (r rating) isHarmless(svc *policy.Service, g clientGroup) bool {
	return !slices.ContainsFunc(r.of(svc), func(a ratedAnswer) bool { return a.clientGroup == g && a.harm != harm{} })
}

// worseOff returns the groups of a service's clients that come to more harm after the change than before it. A service or
// group that is new has nothing to lose.
func (ck checker) worseOff(svc *policy.Service, before, after rating) (list []clientGroup) {
	former, ok := ck.formerID(svc)
	if !ok {
		return nil
	}

	for _, is := range after.of(svc) {
		if is.harm == (harm{}) || slices.Contains(list, is.clientGroup) {
			continue
		}

		was, ok := counterpart(before.of(&ck.before.Services.Ref(former).Spec), is)
		if ok && is.harm.exceeds(was.harm) {
			list = append(list, is.clientGroup)
		}
	}
	return list
}

// counterpart returns the answer in a list that is for the same clients as a, or else one for their whole group.
func counterpart(list []ratedAnswer, a ratedAnswer) (found ratedAnswer, ok bool) {
	for _, other := range list {
		if other.clientGroup == a.clientGroup && (!ok || other.prefer == a.prefer) {
			found, ok = other, true
		}
	}
	return found, ok
}
