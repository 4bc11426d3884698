package policy

import (
	"fmt"
	"slices"
	"time"
)

// Standing is what a database server was seen to be, beside being up or down. The zero
// Standing says nothing: the probe failed, or its monitor does not look at roles.
type Standing struct {
	Role string `json:"role,omitempty"` // RolePrimary (it takes writes), RoleReplica (it replicates, whatever it says of writes) or ""
	// Decided says that the cluster's manager says so (Patroni, a majority of Sentinels), and not the server alone.
	Decided bool `json:"decided,omitempty"`
	// Lagging says that a replica is further behind than its monitor's maxLag, or that nobody can tell how far.
	Lagging bool   `json:"lagging,omitempty"`
	Term    uint64 `json:"term,omitempty"`    // grows with each promotion: a timeline, an epoch; 0: not told
	Cluster uint64 `json:"cluster,omitempty"` // hash of what all members of one database cluster share; terms compare within it alone; 0: not told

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

// LagUnknown stands for a lag that nobody can tell.
const LagUnknown = Duration(-1)

// LagText is how far a replica is behind, for people: "0.2 s behind".
func LagText(lag Duration) string {
	if lag < 0 {
		return "lag not known"
	}
	return fmt.Sprintf("%.1f s behind", time.Duration(lag).Seconds())
}

// wanted is the role that a monitor of a database wants its server in; "" when it does not look at roles.
func (m *Monitor) wanted() string {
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

// SeesRoles says whether a monitor looks at the role that a database server is in.
func (m *Monitor) SeesRoles() bool { return m.wanted() != "" }

// WantsPrimary says whether only a primary is up by the monitor.
func (m *Monitor) WantsPrimary() bool { return m.wanted() == RolePrimary }

// How a server is told to be the primary.
const (
	ByClaim   = "claim"   // nobody else claims to be it
	ByManager = "manager" // the cluster's manager names it
	ByTerm    = "term"    // it has been promoted last
	ByHolding = "holding" // nothing tells, so it stays with who was it
)

// Foremost chooses among servers that all claim to be the primary: whom the cluster's manager names, else the one of the
// highest term where all are of one cluster, else the one who was it. holder is its place, or -1. Nobody can tell: -1.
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
			tied = true // terms of different clusters say nothing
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

// roles says whether a document steers by roles anywhere, which came with FeatureRoles.
func (c *Config) roles() bool {
	return slices.ContainsFunc(c.Services, func(s Service) bool { return s.Steer.roles() || s.LastResort != nil && s.LastResort.roles() }) ||
		slices.ContainsFunc(c.Templates, func(t Template) bool { return t.Steer.roles() }) ||
		slices.ContainsFunc(c.Pools, func(o Pool) bool { return o.OnDrain != "" || o.Switchover != nil })
}

func (s *Steering) roles() bool {
	if s.Role != "" || s.LastResort != nil && s.LastResort.roles() {
		return true
	}
	_, children := s.Kind()
	for i := range children {
		if children[i].roles() {
			return true
		}
	}
	return false
}
