package policy

import (
	"iter"
)

// Service is a steered DNS name, or several names that share their steering.
type Service struct {
	Name       Name        `json:"name,omitempty"`
	Names      []Name      `json:"names,omitempty"`
	TTL        *TTL        `json:"ttl,omitempty"` // default 60
	Steer      Steering    `json:"steer"`
	LastResort *LastResort `json:"lastResort,omitempty"` // of the whole tree; default all
	Families   string      `json:"families,omitempty"`   // "together" (default) or "independent"
	Sticky     *Sticky     `json:"sticky,omitempty"`     // keeps a client on one endpoint; by default each query draws at random
	Answers    int         `json:"answers,omitempty"`    // endpoints in one answer; 1 to MaxAnswers, default 1
}

// DefaultTTL is the TTL of a service that sets none, in seconds.
const DefaultTTL = 60

// Owners returns the names that the service steers.
func (s *Service) Owners() []Name {
	if s.Name != "" {
		return append([]Name{s.Name}, s.Names...)
	}
	return s.Names
}

// ID returns the service's first name, which identifies it in merges and in the API.
func (s *Service) ID() string {
	if o := s.Owners(); len(o) > 0 {
		return o[0].String()
	}
	return ""
}

// TTLRange returns the service's maximum and minimum TTL, or the default.
func (s *Service) TTLRange() TTL {
	if s.TTL == nil {
		return TTL{DefaultTTL, DefaultTTL}
	}
	return *s.TTL
}

// PoolsOf iterates depth first over the pools in a service's tree, including those in templates and last resorts. A
// pool may appear more than once.
func (s *State) PoolsOf(svc *Service) iter.Seq[string] {
	return poolsOf(svc, s.Template)
}

// PoolsOf is like [State.PoolsOf], but uses the document's templates.
func (c *Config) PoolsOf(svc *Service) iter.Seq[string] {
	return poolsOf(svc, func(name string) *Steering {
		for i := range c.Templates {
			if c.Templates[i].Name == name {
				return &c.Templates[i].Steer
			}
		}
		return nil
	})
}

// Template returns the tree of the named template, or nil.
func (s *State) Template(name string) *Steering {
	if o, ok := s.Templates.Get(name); ok {
		return &o.Spec.Steer
	}
	return nil
}

func poolsOf(svc *Service, template func(string) *Steering) iter.Seq[string] {
	return func(yield func(string) bool) {
		if !svc.Steer.walkPools(template, 1, yield) {
			return
		}
		if r := svc.LastResort; r != nil && r.Mode == "" {
			r.Steering.walkPools(template, 1, yield)
		}
	}
}

// Under returns the template tree s as it is used by the branch named, which refers to it. That branch's last resort,
// if any, replaces the template's.
func (s *Steering) Under(named *Steering) *Steering {
	if named.LastResort == nil {
		return s
	}
	t := *s
	t.LastResort = named.LastResort
	return &t
}

// walkPools calls yield for each pool in the tree until yield returns false. It stops at MaxDepth, because a template
// that has not been validated may refer to itself.
func (s *Steering) walkPools(template func(string) *Steering, depth int, yield func(string) bool) bool {
	switch {
	case depth > MaxDepth:
		return true
	case s.Pool != "" && !yield(s.Pool):
		return false
	case s.Template != "":
		t := template(s.Template)
		return t == nil || t.Under(s).walkPools(template, depth+1, yield)
	}
	_, children := s.Kind()
	for i := range children {
		if !children[i].walkPools(template, depth+1, yield) {
			return false
		}
	}
	if s.LastResort != nil && s.LastResort.Mode == "" {
		return s.LastResort.Steering.walkPools(template, depth+1, yield)
	}
	return true
}

// Fences reports whether any branch of a tree or of its templates sets Fence.
func (s *State) Fences(t *Steering) bool { return t.hasFence(s.Template, 1) }

func (s *Steering) hasFence(template func(string) *Steering, depth int) bool {
	if s.Fence || depth > MaxDepth {
		return true
	}
	if s.Template != "" {
		t := template(s.Template)
		return t != nil && t.hasFence(template, depth+1)
	}
	_, children := s.Kind()
	for i := range children {
		if children[i].hasFence(template, depth+1) {
			return true
		}
	}
	return false
}

// usesSteeringLevel reports whether the document has a setting that needs FeatureSteering.
func (c *Config) usesSteeringLevel() bool {
	for i := range c.Regions {
		if c.Regions[i].Capacity != nil {
			return true
		}
	}
	for i := range c.Pools {
		if c.Pools[i].Capacity != nil {
			return true
		}
	}
	for i := range c.Services {
		s := &c.Services[i]
		if !s.TTLRange().Fixed() || s.Sticky != nil || s.Answers != 0 || s.LastResort.usesSteeringLevel() || s.Steer.usesSteeringLevel() {
			return true
		}
	}
	return false
}

func (r *LastResort) usesSteeringLevel() bool { return r != nil && r.Mode != ResortAll }

func (s *Steering) usesSteeringLevel() bool {
	if s.Template != "" || s.Latency != nil || s.Geo != nil || s.LastResort != nil {
		return true
	}
	_, children := s.Kind()
	for i := range children {
		if children[i].usesSteeringLevel() {
			return true
		}
	}
	return false
}
