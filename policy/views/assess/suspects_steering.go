package assess

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// A spread sums up the answers of a service.
type spread struct {
	stranded map[answerForm]bool // some clients get no working endpoint
	shares   map[string]float64  // by pool: the largest share that it has of any clients
}

func (sp *spread) strands() bool {
	return slices.Contains(slices.Collect(maps.Values(sp.stranded)), true)
}

// An answerForm is a kind of answer on one side of a service.
type answerForm struct {
	inside bool
	kind   policy.AnswerKind
}

// A spreadKey identifies identically steered services, without a revision or with 0 as they are.
type spreadKey struct {
	whatif.Key
	undone uint64
}

// spreadOf returns the spread of a service, with the pools and templates that there would be without a revision, or with 0
// as they are.
func (q search) spreadOf(svc *policy.Service, undone uint64) *spread {
	if q.models[undone] == nil {
		q.models[undone] = q.modelWithout(undone)
	}

	key := spreadKey{q.models[undone].Key(svc), undone}
	if q.spreads[key] != nil {
		return q.spreads[key]
	}

	sp := &spread{stranded: map[answerForm]bool{}, shares: map[string]float64{}}
	for _, side := range q.models[undone].Sides(svc) {
		for a := range side.Answers {
			form := answerForm{a.Inside, a.Kind}
			sp.stranded[form] = sp.stranded[form] || (!a.Has(whatif.Works) && !a.IPv4Only)
			for i, pick := range a.Picks {
				if i == 0 || pick.Pool != a.Picks[i-1].Pool {
					share := a.Share(func(p *steer.Pool, _ int) bool { return p == pick.Pool })
					sp.shares[pick.Pool.Name] = max(sp.shares[pick.Pool.Name], share)
				}
			}
		}
	}

	q.spreads[key] = sp
	return sp
}

// modelWithout returns a model with the templates that a revision changed, and the pools that it deleted. 0 is no revision.
func (q search) modelWithout(number uint64) *whatif.Model {
	if number == 0 {
		return whatif.NewModel(q.state, nil)
	}

	s := new(*q.state)
	s.Pools = s.Pools.Copy()
	s.Templates = s.Templates.Copy()

	statuses := map[string]policy.Status{}
	for object, value := range q.edits(number) {
		var template policy.Object[policy.Template]
		var pool policy.Object[policy.Pool]

		switch kind, name, _ := strings.Cut(object, "/"); {
		case kind == "template" && json.Unmarshal(value, &template.Spec) == nil:
			s.Templates.Set(name, template)
		case kind == "pool" && !s.Pools.Has(name) && json.Unmarshal(value, &pool.Spec) == nil:
			s.Pools.Set(name, pool)
			for _, e := range pool.Spec.Endpoints {
				id := policy.EndpointID(name, e.Name)
				statuses[id] = policy.Down
				if q.state.Feature >= feature.RemovedFailures && !slices.Contains(q.find(number).Down, id) {
					statuses[id] = policy.Up
				}
			}
		}
	}
	return whatif.NewModel(s, whatif.Statuses(statuses))
}

// addSteering adds the revision of a service or of its template, if undoing it could help.
func (q search) addSteering(o *policy.Object[policy.Service]) {
	if edit := lastEdit(q, "service", o.Spec.ID(), o, steeringOf); edit != nil && q.wasBetter(&edit.before, &o.Spec, edit.number) {
		q.found[edit.number] = edit.suspect
	}

	if t := q.state.Templates.Ref(o.Spec.Steer.Template); t != nil && q.edits(t.Rev)["template/"+t.Spec.Name] != nil {
		if q.wasBetter(&o.Spec, &o.Spec, t.Rev) {
			q.found[t.Rev] = suspect{what: "template " + t.Spec.Name}
		}
	}
}

// wasBetter reports whether the steering before a revision would serve clients that are stranded now. If there are none, it reports
// whether that would send fewer to some pool, which may be overloaded or only a last resort.
func (q search) wasBetter(was, is *policy.Service, number uint64) bool {
	old, now := q.spreadOf(was, number), q.spreadOf(is, 0)
	if !now.strands() {
		return !q.isLater(number) && len(old.shares) > 0 && !old.strands() && !maps.Equal(old.shares, now.shares)
	}

	for form, stranded := range old.stranded {
		if !stranded && now.stranded[form] {
			return true
		}
	}
	return false
}
