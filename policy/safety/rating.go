package safety

import (
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/internal/whatif"
)

// A clientGroup is the clients of one side and fenced branch of a service that ask for one kind of answer.
type clientGroup struct {
	inside bool
	fence  string // "" for those that no fence holds
	kind   policy.AnswerKind
}

// harm is how many clients of a group get an answer that a rule objects to.
type harm int

const (
	unrated harm = iota // the rule does not protect them
	unharmed
	someHarmed
	allHarmed
)

// A ratedGroup is a group with the harm of its worst answer.
type ratedGroup struct {
	clientGroup
	harm harm
}

// A rating rates the answers of the services in a state. It evaluates each distinct tree once.
type rating struct {
	model func() *whatif.Model
	rate  func(whatif.Side, *whatif.Answer) harm
	known map[whatif.Key][]ratedGroup
}

func newRating(s *policy.State, assume whatif.Assumption, rate func(whatif.Side, *whatif.Answer) harm) rating {
	model := sync.OnceValue(func() *whatif.Model { return whatif.NewModel(s, assume) })
	return rating{model: model, rate: rate, known: map[whatif.Key][]ratedGroup{}}
}

// of returns the groups of a service's clients.
func (r rating) of(svc *policy.Service) []ratedGroup {
	key := r.model().Key(svc)
	list, ok := r.known[key]
	if ok {
		return list
	}

	for _, side := range r.model().Sides(svc) {
		for a := range side.Answers {
			g := ratedGroup{clientGroup{a.Inside, a.Fence, a.Kind}, r.rate(side, &a)}
			if i := indexOfGroup(list, g.clientGroup); i >= 0 {
				list[i].harm = max(list[i].harm, g.harm)
			} else {
				list = append(list, g)
			}
		}
	}

	r.known[key] = list
	return list
}

func indexOfGroup(list []ratedGroup, g clientGroup) int {
	return slices.IndexFunc(list, func(other ratedGroup) bool { return other.clientGroup == g })
}

// worseOff returns the groups of a service's clients that come to more harm after the change than before it. A service or
// group that is new has nothing to lose.
func (ck checker) worseOff(svc *policy.Service, before, after rating) (list []clientGroup) {
	former, ok := ck.formerID(svc)
	if !ok {
		return nil
	}

	for _, is := range after.of(svc) {
		if is.harm <= unharmed {
			continue
		}

		was := before.of(&ck.before.Services.Ref(former).Spec)
		if i := indexOfGroup(was, is.clientGroup); i >= 0 && was[i].harm != unrated && was[i].harm < is.harm {
			list = append(list, is.clientGroup)
		}
	}
	return list
}
