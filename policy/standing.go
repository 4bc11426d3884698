package policy

import (
	"fmt"
	"slices"
	"time"
)

// Standing is a database server's role and replication state, as observed by a probe. It is zero if the probe failed,
// or if the monitor does not observe roles.
type Standing struct {
	Role string `json:"role,omitempty"` // RolePrimary (it takes writes), RoleReplica (it replicates, even if writable) or ""
	// Decided is true if the cluster manager (Patroni, or a majority of Sentinels) confirms the role, and not only the
	// server.
	Decided bool `json:"decided,omitempty"`
	// Lagging is true if a replica's lag exceeds its monitor's maxLag, or is unknown.
	Lagging bool   `json:"lagging,omitempty"`
	Term    uint64 `json:"term,omitempty"`    // increases with each promotion, like a timeline or epoch; 0 if unknown
	Cluster uint64 `json:"cluster,omitempty"` // hash that identifies the database cluster, within which terms are comparable; 0 if unknown

	// The fields below are stored from FeatureFailover on.

	Hidden bool `json:"hidden,omitempty"` // a replica that its manager keeps readers from (Patroni's noloadbalance)
	Router bool `json:"router,omitempty"` // a server without a role that forwards to the right one (mongos)
}

// HasRouters reports whether a pool consists of routers, and so needs no primary.
func (s *State) HasRouters(pool *Pool) bool {
	found := false
	for i := range pool.Endpoints {
		if st := s.Standing(pool, &pool.Endpoints[i]); st != nil {
			if st.Role != "" {
				return false
			}
			found = found || st.Router
		}
	}
	return found
}

// LagUnknown is the value of a replication lag that could not be measured.
const LagUnknown = Duration(-1)

// LagText describes a replication lag, such as "0.2 s behind".
func LagText(lag Duration) string {
	if lag < 0 {
		return "lag not known"
	}
	return fmt.Sprintf("%.1f s behind", time.Duration(lag).Seconds())
}

// requiredRole returns the monitor's role setting, or "" if it does not observe database roles.
func (m *Monitor) requiredRole() string {
	for _, c := range []*DatabaseCheck{m.Postgres, m.MySQL} {
		if c != nil {
			return c.Role
		}
	}
	if m.Redis != nil {
		return m.Redis.Role
	}
	if m.MongoDB != nil {
		return m.MongoDB.withDefaults().Role
	}
	for _, c := range []*HTTPCheck{m.HTTP, m.HTTPS} {
		if c != nil && c.Roles != nil {
			return RoleObserve
		}
	}
	return ""
}

// SeesRoles reports whether the monitor observes the role of a database server.
func (m *Monitor) SeesRoles() bool { return m.requiredRole() != "" }

// WantsPrimary reports whether the monitor counts only a primary as up.
func (m *Monitor) WantsPrimary() bool { return m.requiredRole() == RolePrimary }

// The grounds on which a server is chosen as the primary.
const (
	ByClaim   = "claim"   // no other server claims the role
	ByManager = "manager" // the cluster manager names it
	ByTerm    = "term"    // it was promoted last
	ByHolding = "holding" // nothing else decides, so the current primary stays
)

// Foremost returns the index of the winning claim to be the primary and the ground for it, or -1 if there is no winner.
// It prefers the server named by the cluster manager, then the highest term if all claims are from one cluster, then
// the current primary. holder is the index of the current primary, or -1.
func Foremost(claims []Standing, holder int) (chosen int, by string) {
	var left []int
	for i, c := range claims {
		if c.Decided {
			left = append(left, i)
		}
	}
	if len(left) == 1 {
		return left[0], ByManager
	}
	if len(left) == 0 {
		for i := range claims {
			left = append(left, i)
		}
	}
	if len(left) == 1 {
		return 0, ByClaim
	}
	chosen, tied := -1, false
	for _, i := range left {
		c := &claims[i]
		if c.Term == 0 || c.Cluster == 0 || c.Cluster != claims[left[0]].Cluster {
			tied = true // terms of different clusters are not comparable
			break
		}
		switch {
		case chosen < 0 || c.Term > claims[chosen].Term:
			chosen, tied = i, false
		case c.Term == claims[chosen].Term:
			tied = true
		}
	}
	if chosen >= 0 && !tied {
		return chosen, ByTerm
	}
	for _, i := range left {
		if i == holder {
			return i, ByHolding
		}
	}
	return -1, ""
}

// usesRolesLevel reports whether a service, template or pool has a setting for database roles, which needs
// FeatureRoles.
func (c *Config) usesRolesLevel() bool {
	return slices.ContainsFunc(c.Services, func(s Service) bool {
		return s.Steer.usesRolesLevel() || s.LastResort != nil && s.LastResort.usesRolesLevel()
	}) ||
		slices.ContainsFunc(c.Templates, func(t Template) bool { return t.Steer.usesRolesLevel() }) ||
		slices.ContainsFunc(c.Pools, func(o Pool) bool { return o.OnDrain != "" || o.Switchover != nil })
}

func (s *Steering) usesRolesLevel() bool {
	if s.Role != "" || s.LastResort != nil && s.LastResort.usesRolesLevel() {
		return true
	}
	_, children := s.Kind()
	for i := range children {
		if children[i].usesRolesLevel() {
			return true
		}
	}
	return false
}
