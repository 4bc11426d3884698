package web

import (
	"encoding/json"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// maxExpansion limits the branches that one request may add through templates. Every node compiles each of them, and a
// service of a hundred bytes can expand to thousands.
const maxExpansion = 1_000_000

// checkExpansion rejects documents whose templates expand to so many new branches that compiling them would take too
// long.
func checkExpansion(state *policy.State, docs ...*policy.Config) error {
	templates, services := map[string]*policy.Steering{}, map[string]*policy.Service{}
	for _, doc := range docs {
		for i := range doc.Templates {
			templates[doc.Templates[i].Name] = &doc.Templates[i].Steer
		}
		for i := range doc.Services {
			services[doc.Services[i].ID()] = &doc.Services[i]
		}
	}

	before := newExpansionCounter(state.Template)
	after := newExpansionCounter(func(name string) *policy.Steering {
		if t := templates[name]; t != nil {
			return t
		}
		return state.Template(name)
	})

	for id, s := range services {
		after.add(s)
		if old := state.Services.Ref(id); old != nil {
			before.add(&old.Spec)
		}
	}

	if len(templates) > 0 {
		for id, old := range state.Services.Refs {
			if services[id] == nil {
				before.add(&old.Spec)
				after.add(&old.Spec)
			}
		}
	}

	if added := after.total - before.total; added > maxExpansion {
		return apierr.Errorf(apierr.Invalid, "the request is too large: the services' templates would add %d routing branches in total, and the limit is %d per request; change fewer services at a time", added, maxExpansion)
	}
	return nil
}

// expansionCounter counts the branches that services get from templates. Identically steered services count once.
type expansionCounter struct {
	find      func(name string) *policy.Steering
	templates map[string]int64
	seen      map[string]bool
	total     int64
}

func newExpansionCounter(find func(string) *policy.Steering) *expansionCounter {
	return &expansionCounter{find: find, templates: map[string]int64{}, seen: map[string]bool{}}
}

// add adds the template branches of s to the total, unless an identical service has been counted.
func (e *expansionCounter) add(s *policy.Service) {
	var n int64
	for side := range s.Sides {
		n += e.countBranches(&side.Steer, 0)
		if side.LastResort != nil {
			n += e.countBranches(&side.LastResort.Steering, 0)
		}
	}

	if n == 0 {
		return
	}

	nameless := *s
	if s.Inside == nil { // services with an inside are compiled one by one
		nameless.Name, nameless.Names = "", nil
	}
	if key, _ := json.Marshal(nameless); !e.seen[string(key)] {
		e.seen[string(key)] = true
		e.total += n
	}
}

// countBranches returns the weight of a steering tree: own for each of its own branches, and 1 for each in a template.
func (e *expansionCounter) countBranches(s *policy.Steering, own int64) int64 {
	n := own
	if s.Template != "" {
		n += e.countTemplate(s.Template)
	}

	_, children := s.Kind()
	for i := range children {
		n += e.countBranches(&children[i].Steering, own)
	}

	if s.LastResort != nil {
		n += e.countBranches(&s.LastResort.Steering, own)
	}
	return n
}

// countTemplate returns the number of branches that a template expands to, at most maxExpansion. It caches the result.
func (e *expansionCounter) countTemplate(name string) int64 {
	n, known := e.templates[name]
	if t := e.find(name); !known && t != nil {
		e.templates[name] = 0 // validation reports a cycle
		n = min(e.countBranches(t, 1), maxExpansion)
		e.templates[name] = n
	}
	return n
}
