package policy

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
)

// Primary records which endpoint of a database pool receives the writers. Only another primary replaces it, because
// writes sent anywhere else are rejected or lost.
type Primary struct {
	Endpoint string `json:"endpoint,omitempty"` // name in the pool; "" if no primary has been seen yet
	Since    int64  `json:"since,omitempty"`    // state clock at which it became the primary
	Before   string `json:"before,omitempty"`   // the previous primary
	Lost     int64  `json:"lost,omitempty"`     // state clock since which it has not been seen as primary, without a successor; otherwise 0
	// Rivals are the other endpoints that claim to be the primary, sorted. Contested is the state clock since which
	// there have been any.
	Rivals    []string `json:"rivals,omitempty"`
	Contested int64    `json:"contested,omitempty"`
	Alarmed   bool     `json:"alarmed,omitempty"` // the alarm for conflicting primaries has been raised
	Settled   string   `json:"settled,omitempty"` // how the conflict was decided: ByManager, ByTerm or ByHolding; "" if undecided
	Gap       Duration `json:"gap,omitempty"`     // how long the pool had no primary before this one
	// Its replication status when it was last seen as the primary.
	Decided bool   `json:"decided,omitempty"`
	Term    uint64 `json:"term,omitempty"`
	Cluster uint64 `json:"cluster,omitempty"`
}

// Claims returns all endpoints that currently claim to be the primary.
func (p *Primary) Claims() []string {
	if p.Endpoint == "" || p.Lost != 0 {
		return p.Rivals
	}
	return append([]string{p.Endpoint}, p.Rivals...)
}

// Contest describes a conflict between primaries, and where writes go meanwhile.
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

// Vacancy describes where writes go while the pool has no primary.
func (p *Primary) Vacancy() string {
	if p.Endpoint == "" {
		return "there is no primary; the last one is no longer in the pool"
	}
	return "there is no primary; writes still go to " + p.Endpoint
}

func (p Primary) equal(o Primary) bool {
	if !slices.Equal(p.Rivals, o.Rivals) {
		return false
	}
	p.Rivals, o.Rivals = nil, nil
	return reflect.DeepEqual(p, o)
}

// Standing returns the replication status of an endpoint according to the majority of vantages. It returns nil if no
// monitor observes the role, or if there is no verdict yet.
func (s *State) Standing(pool *Pool, e *Endpoint) *Standing {
	names, _ := pool.SetOf(e).Names()
	for _, m := range names {
		if v, ok := s.Verdicts.Get(CheckID(pool, e, m)); ok && v.Standing != nil {
			return v.Standing
		}
	}
	return nil
}

// SeesRoles reports whether a monitor observes the role of any endpoint in the pool.
func (s *State) SeesRoles(pool *Pool) bool {
	return slices.ContainsFunc(pool.Endpoints, func(e Endpoint) bool { return s.observesRoleOf(pool, &e) })
}

// observesRoleOf reports whether a monitor observes the role of the endpoint.
func (s *State) observesRoleOf(pool *Pool, e *Endpoint) bool {
	names, _ := pool.SetOf(e).Names()
	return slices.ContainsFunc(names, func(name string) bool { o, ok := s.Monitors.Get(name); return ok && o.Spec.SeesRoles() })
}

// claimant is an endpoint that claims to be the primary.
type claimant struct {
	name string
	Standing
}

// SettlePrimary computes a pool's primary at state clock now, from the verdicts on its endpoints and the previous
// primary. ok is false if nothing has changed, or if no role has been observed in the pool.
func (s *State) SettlePrimary(pool *Pool, now int64) (next Primary, ok bool) {
	was, known := s.Primaries.Get(pool.Name)
	next = was
	var claims []claimant
	seen, exists := false, false
	var gone, follows bool // the previous primary: gone if it is down or a replica, follows if it is a replica
	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		st := s.Standing(pool, e)
		if e.Name == was.Endpoint {
			exists = true
			if st == nil && s.observesRoleOf(pool, e) { // a new monitor has no verdict yet; keep the primary until it has
				next.Alarmed = next.Alarmed || s.conflictAlarmDue(pool, &next, now)
				return next, !next.equal(was)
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
	if !exists && was.Endpoint != "" { // it was removed from the pool
		next = Primary{Before: was.Endpoint, Lost: now}
	}
	at := next.choose(claims, gone, follows)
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
	} else if next.Settled = decidedBy(claims, at); next.Contested == 0 {
		next.Contested = now
	}
	next.Alarmed = next.Alarmed || s.conflictAlarmDue(pool, &next, now)
	return next, !known || !next.equal(was)
}

// choose returns the index of the claim that becomes or stays the primary, or -1. gone and follows describe the current
// primary, as in [Primary.outranks].
func (p *Primary) choose(claims []claimant, gone, follows bool) int {
	var eligible []int
	var statuses []Standing
	holder := -1
	for i, c := range claims {
		if c.name == p.Endpoint {
			holder = len(eligible)
		} else if p.outranks(c, gone, follows) {
			continue
		}
		eligible, statuses = append(eligible, i), append(statuses, c.Standing)
	}
	at, _ := Foremost(statuses, holder)
	if at < 0 {
		return -1
	}
	return eligible[at]
}

// decidedBy returns the ground on which claims[at] beats all other claims: ByManager, ByTerm or ByHolding. It returns
// "" if at is negative.
func decidedBy(claims []claimant, at int) string {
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

// outranks reports whether p stays the primary against claimant c, even while p itself is briefly not seen. That is so
// if c was promoted earlier, if a manager named p but does not name c, or if c has already lost against p.
//
// A promotion can fail, though. Then p becomes a replica (follows), or is down or a replica (gone) while the manager
// names c again.
func (p *Primary) outranks(c claimant, gone, follows bool) bool {
	if p.Endpoint == "" {
		return false
	}
	if p.Term != 0 && c.Term != 0 && p.Cluster != 0 && p.Cluster == c.Cluster && p.Term != c.Term {
		return c.Term < p.Term && !follows && !(c.Decided && gone)
	}
	return !c.Decided && (p.Decided || !gone && slices.Contains(p.Rivals, c.name))
}
