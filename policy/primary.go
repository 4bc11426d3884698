package policy

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
)

// Primary is who gets the writers of a pool whose monitor looks at roles. Nothing but another primary replaces it:
// writes that go anywhere else are refused, or lost.
type Primary struct {
	Endpoint string `json:"endpoint,omitempty"` // its name in the pool; "": none has been seen yet
	Since    int64  `json:"since,omitempty"`    // State's clock when it became it
	Before   string `json:"before,omitempty"`   // who was it until then
	Lost     int64  `json:"lost,omitempty"`     // State's clock since when it is not seen to be it, and nobody has taken its place; 0: it is
	// Rivals are the others that claim to be it, in order, and Contested since when there are any.
	Rivals    []string `json:"rivals,omitempty"`
	Contested int64    `json:"contested,omitempty"`
	Alarmed   bool     `json:"alarmed,omitempty"` // it is told that there are several
	Settled   string   `json:"settled,omitempty"` // how it was chosen among them: ByManager, ByTerm or ByHolding; "": nothing tells
	Gap       Duration `json:"gap,omitempty"`     // how long there was none before it
	// What it was last seen as.
	Decided bool   `json:"decided,omitempty"`
	Term    uint64 `json:"term,omitempty"`
	Cluster uint64 `json:"cluster,omitempty"`
}

// Claims are all that claim to be it.
func (p *Primary) Claims() []string {
	if p.Endpoint == "" || p.Lost != 0 {
		return p.Rivals
	}
	return append([]string{p.Endpoint}, p.Rivals...)
}

// Contest says who claims to be it though nobody should, and where writers go meanwhile.
func (p *Primary) Contest() string {
	claims := p.Claims()
	text := strings.Join(claims, " and ") + " claim to be the primary; "
	if len(claims) == 1 {
		text = claims[0] + " claims to be the primary; "
	}
	if p.Endpoint == "" {
		return text + "writes go to one of them"
	}
	return text + "writes go to " + p.Endpoint
}

// Vacancy says where writers go while nobody is it.
func (p *Primary) Vacancy() string {
	if p.Endpoint == "" {
		return "there is no primary; the last one is no longer in the pool"
	}
	return "there is no primary; writes still go to " + p.Endpoint
}

// same says whether two of them differ in nothing.
func (p Primary) same(o Primary) bool {
	if !slices.Equal(p.Rivals, o.Rivals) {
		return false
	}
	p.Rivals, o.Rivals = nil, nil
	return reflect.DeepEqual(p, o)
}

// Standing is what a majority of vantages holds of an endpoint's role; nil: nothing looks at it, or there has been no verdict yet.
func (s *State) Standing(pool *Pool, e *Endpoint) *Standing {
	names, _ := pool.SetOf(e).Names()
	for _, m := range names {
		if v, ok := s.Verdicts.Get(CheckID(pool, e, m)); ok && v.Standing != nil {
			return v.Standing
		}
	}
	return nil
}

// SeesRoles says whether a monitor looks at the role of any endpoint of a pool.
func (s *State) SeesRoles(pool *Pool) bool {
	return slices.ContainsFunc(pool.Endpoints, func(e Endpoint) bool { return s.seesRole(pool, &e) })
}

func (s *State) seesRole(pool *Pool, e *Endpoint) bool {
	names, _ := pool.SetOf(e).Names()
	return slices.ContainsFunc(names, func(name string) bool { o, ok := s.Monitors.Get(name); return ok && o.Spec.SeesRoles() })
}

// claimant is an endpoint that claims to be the primary.
type claimant struct {
	name string
	Standing
}

// SettlePrimary works out who the primary of a pool is at a time of State's clock, from the verdicts on its endpoints and
// who was it. Not ok: nothing looks at the roles of the pool, or all is as it was.
func (s *State) SettlePrimary(pool *Pool, now int64) (next Primary, ok bool) {
	was, known := s.Primaries.Get(pool.Name)
	next = was
	var claims []claimant
	seen, there := false, false
	var gone, follows bool // who was it: gone: it is down, or follows somebody
	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		st := s.Standing(pool, e)
		if e.Name == was.Endpoint {
			there = true
			if st == nil && s.seesRole(pool, e) { // by another monitor than before, which has yet to look: until then all is as it was
				next.Alarmed = next.Alarmed || s.alarming(pool, &next, now)
				return next, !next.same(was)
			}
			follows = st != nil && st.Role == RoleReplica
			gone = follows || s.Health(pool, e, nil).Status == Down
		}
		if seen = seen || st != nil; st != nil && st.Role == RolePrimary {
			claims = append(claims, claimant{e.Name, *st})
		}
	}
	if !seen && !known {
		return next, false
	}
	if !there && was.Endpoint != "" { // it is out of the pool
		next = Primary{Before: was.Endpoint, Lost: now}
	}
	at := next.foremost(claims, gone, follows)
	switch {
	case at < 0 && next.Lost == 0:
		next.Lost = now
	case at >= 0:
		c := claims[at]
		if c.name != next.Endpoint {
			next.Before, next.Endpoint, next.Since, next.Gap = cmp.Or(next.Endpoint, next.Before), c.name, now, 0
			if next.Lost != 0 && next.Before != "" {
				next.Gap = Duration(max(0, now-next.Lost))
			}
		}
		next.Lost, next.Decided, next.Term, next.Cluster = 0, c.Decided, c.Term, c.Cluster
	}
	next.Rivals, next.Settled = nil, ""
	for i, c := range claims {
		if i != at {
			next.Rivals = append(next.Rivals, c.name)
		}
	}
	slices.Sort(next.Rivals)
	if len(next.Rivals) == 0 {
		next.Contested, next.Alarmed = 0, false
	} else if next.Settled = settled(claims, at); next.Contested == 0 {
		next.Contested = now
	}
	next.Alarmed = next.Alarmed || s.alarming(pool, &next, now)
	return next, !known || !next.same(was)
}

// foremost is the place among those who claim it of the one who is the primary now, or -1.
func (p *Primary) foremost(claims []claimant, gone, follows bool) int {
	var able []int
	var standings []Standing
	holder := -1
	for i, c := range claims {
		if c.name == p.Endpoint {
			holder = len(able)
		} else if p.outranks(c, gone, follows) {
			continue
		}
		able, standings = append(able, i), append(standings, c.Standing)
	}
	at, _ := Foremost(standings, holder)
	if at < 0 {
		return -1
	}
	return able[at]
}

// settled is what speaks for the primary against all others that claim to be it. "": nothing does.
func settled(claims []claimant, at int) string {
	if at < 0 {
		return ""
	}
	p, by := &claims[at], ByManager
	for i := range claims {
		switch c := &claims[i]; {
		case i == at || p.Decided && !c.Decided:
		case p.Term > c.Term && c.Term != 0 && p.Cluster == c.Cluster && p.Cluster != 0:
			by = ByTerm
		default:
			return ByHolding
		}
	}
	return by
}

// outranks says whether another one that claims to be the primary cannot take its place, though it is not seen itself for a
// moment: it was promoted earlier, no manager names it where one named this one, or it claimed the same before in vain. A
// promotion may come to nothing, though: then this one follows the other, or the manager names that again.
func (p *Primary) outranks(c claimant, gone, follows bool) bool {
	if p.Endpoint == "" {
		return false
	}
	if p.Term != 0 && c.Term != 0 && p.Cluster != 0 && p.Cluster == c.Cluster && p.Term != c.Term {
		return c.Term < p.Term && !follows && !(c.Decided && gone)
	}
	return !c.Decided && (p.Decided || !gone && slices.Contains(p.Rivals, c.name))
}
