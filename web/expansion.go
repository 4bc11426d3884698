package web

import (
	"encoding/json"

	"github.com/meridian-gtm/meridian/policy"
)

// maxExpansion is how many branches one request may add by way of templates. Every node compiles each of them, and a
// service of a hundred bytes can stand for thousands.
const maxExpansion = 1_000_000

// checkExpansion refuses documents whose templates would keep the compiler busy for long.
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
	before := newExpansion(state.Template)
	after := newExpansion(func(name string) *policy.Steering {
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
		return policy.Errorf(policy.Invalid, "templates would add %d branches to the services' steering trees; the limit is %d per request: change fewer services at a time", added, maxExpansion)
	}
	return nil
}

// expansion counts the branches that services take from templates. Services that are steered alike count once.
type expansion struct {
	find      func(name string) *policy.Steering
	templates map[string]int64
	seen      map[string]bool
	total     int64
}

func newExpansion(find func(string) *policy.Steering) *expansion {
	return &expansion{find: find, templates: map[string]int64{}, seen: map[string]bool{}}
}

func (e *expansion) add(s *policy.Service) {
	n := e.branches(&s.Steer, 0)
	if s.LastResort != nil {
		n += e.branches(&s.LastResort.Steering, 0)
	}
	if n == 0 {
		return
	}
	nameless := *s
	nameless.Name, nameless.Names = "", nil
	if key, _ := json.Marshal(nameless); !e.seen[string(key)] {
		e.seen[string(key)] = true
		e.total += n
	}
}

// branches counts the branches of a tree: own for each of its own, and 1 for each in a template.
func (e *expansion) branches(s *policy.Steering, own int64) int64 {
	n := own
	if s.Template != "" {
		n += e.template(s.Template)
	}
	_, children := s.Kind()
	for i := range children {
		n += e.branches(&children[i].Steering, own)
	}
	if s.LastResort != nil {
		n += e.branches(&s.LastResort.Steering, own)
	}
	return n
}

func (e *expansion) template(name string) int64 {
	n, known := e.templates[name]
	if t := e.find(name); !known && t != nil {
		e.templates[name] = 0 // validation reports a cycle
		n = min(e.branches(t, 1), maxExpansion)
		e.templates[name] = n
	}
	return n
}
