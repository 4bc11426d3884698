package policy

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// ReplicationStatus is a database server's role and replication state, as observed by a probe. It is zero if the probe failed,
// or if the monitor does not observe roles.
type ReplicationStatus struct {
	Role string `json:"role,omitempty"` // monitor.RolePrimary (it takes writes), monitor.RoleReplica (it replicates, even if writable) or ""
	// Decided is true if the cluster manager (Patroni, or a majority of Sentinels) confirms the role, and not only the
	// server.
	Decided bool `json:"decided,omitempty"`
	// Lagging is true if a replica's lag exceeds its monitor's maxLag, or is unknown.
	Lagging bool   `json:"lagging,omitempty"`
	Term    uint64 `json:"term,omitempty"`    // increases with each promotion, like a timeline or epoch; 0 if unknown
	Cluster uint64 `json:"cluster,omitempty"` // hash that identifies the database cluster, within which terms are comparable; 0 if unknown

	// The fields below are stored from feature.Failover on.

	Hidden bool `json:"hidden,omitempty"` // a replica that its manager keeps readers from (Patroni's noloadbalance)
	Router bool `json:"router,omitempty"` // a server without a role that forwards to the right one (mongos)

	// The fields below are stored from feature.MultiPrimary on.

	// MultiPrimary marks a primary that shares its role with the others of its Cluster, as in Galera. Cluster is 0 if it is
	// the only member.
	MultiPrimary bool `json:"multiPrimary,omitempty"`
	// Assumed marks a primary that may be a writable replica, because the probe may not read its replication status.
	Assumed bool `json:"assumed,omitempty"`

	// Donor marks a member of a Galera cluster that is not synced, usually because it is copying its data to another.
	// Writes to it may hang. From feature.Donors.
	Donor bool `json:"donor,omitempty"`
}

// HasRouters reports whether a pool consists of routers, and so needs no primary.
func (s *State) HasRouters(pool *Pool) bool {
	found := false
	for i := range pool.Endpoints {
		if st := s.ReplicationStatusOf(pool, &pool.Endpoints[i]); st != nil {
			if st.Role != "" {
				return false
			}
			found = found || st.Router
		}
	}
	return found
}

// LagUnknown is the value of a replication lag that could not be measured.
const LagUnknown = units.Duration(-1)

// LagText describes a replication lag, such as "0.2 s behind".
func LagText(lag units.Duration) string {
	if lag < 0 {
		return "lag not known"
	}
	return fmt.Sprintf("%.1f s behind", time.Duration(lag).Seconds())
}

// The grounds on which a server is chosen as the primary.
const (
	ByClaim      = "claim"   // no other server claims the role
	ByManager    = "manager" // the cluster manager names it
	ByTerm       = "term"    // it was promoted last
	ByIncumbency = "holding" // nothing else decides, so the current primary stays
)

// ChoosePrimary returns the index of the winning claim to be the primary and the ground for it, or -1 if there is no winner.
// It prefers the server named by the cluster manager, then the highest term if all claims are from one cluster, then
// the current primary. holder is the index of the current primary, or -1.
func ChoosePrimary(claims []ReplicationStatus, holder int) (chosen int, by string) {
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
			return i, ByIncumbency
		}
	}
	return -1, ""
}

// Primary records which endpoint of a database pool receives the writers. Only another primary replaces it, because
// writes sent anywhere else are rejected or lost.
type Primary struct {
	Endpoint string `json:"endpoint,omitempty"` // name in the pool; "" if no primary has been seen yet
	Since    int64  `json:"since,omitempty"`    // state clock at which it became the primary
	Before   string `json:"before,omitempty"`   // the previous primary
	Lost     int64  `json:"lost,omitempty"`     // state clock since which it has not been seen as primary, without a successor; otherwise 0
	// Rivals are the other endpoints that claim to be the primary, sorted. Contested is the state clock since which
	// there have been any.
	Rivals    []string       `json:"rivals,omitempty"`
	Contested int64          `json:"contested,omitempty"`
	Alarmed   bool           `json:"alarmed,omitempty"` // the alarm for conflicting primaries has been raised
	Settled   string         `json:"settled,omitempty"` // how the conflict was decided: ByManager, ByTerm or ByIncumbency; "" if undecided
	Gap       units.Duration `json:"gap,omitempty"`     // how long the pool had no primary before this one
	// Its replication status when it was last seen as the primary.
	Decided bool   `json:"decided,omitempty"`
	Term    uint64 `json:"term,omitempty"`
	Cluster uint64 `json:"cluster,omitempty"`

	// The fields below are set from feature.MultiPrimary on.

	MultiPrimary bool     `json:"multiPrimary,omitempty"` // as in its last replication status
	Peers        []string `json:"peers,omitempty"`        // the other members of its multi-primary cluster, sorted; they are not rivals
	Assumed      bool     `json:"assumed,omitempty"`      // the role of some claimant is only assumed

	// BeforeStale is true until Before has been seen as a replica. From feature.DivergedRivals.
	BeforeStale bool `json:"beforeStale,omitempty"`
	// Adopted is set with BeforeStale if nodes followed the promotion without a leader, so that Before is known to lack
	// writes. From feature.Promotions.
	Adopted bool `json:"adopted,omitempty"`
}

// Claims returns all endpoints that currently claim to be the primary.
func (p *Primary) Claims() []string {
	if p.Endpoint == "" || p.Lost != 0 {
		return p.Rivals
	}
	return append([]string{p.Endpoint}, p.Rivals...)
}

// DescribeClaims names the servers that claim to be the primary.
func (p *Primary) DescribeClaims() string {
	claims := p.Claims()
	if len(claims) == 1 {
		return claims[0] + " claims to be the primary"
	}
	return strings.Join(claims, " and ") + " claim to be the primary"
}

// Describe names the primary, and says so if its role is only assumed.
func (p *Primary) Describe() string {
	switch {
	case p.Assumed:
		return p.Endpoint + " passes as the primary, but may be a replica (the monitor's user lacks " + monitor.ReplicationGrant + ")"
	case len(p.Peers) > 0:
		return p.Endpoint + " and " + strings.Join(p.Peers, " and ") + " accept writes as one cluster"
	}
	return p.Endpoint + " is the primary"
}

func (p Primary) equal(o Primary) bool {
	if !slices.Equal(p.Rivals, o.Rivals) {
		return false
	}
	p.Rivals, o.Rivals = nil, nil
	return reflect.DeepEqual(p, o)
}

// ReplicationStatusOf returns the replication status of an endpoint according to the majority of vantages. It returns nil if no
// monitor observes the role, or if there is no verdict yet.
func (s *State) ReplicationStatusOf(pool *Pool, e *Endpoint) *ReplicationStatus {
	if v := s.RoleVerdict(pool, e); v != nil {
		return v.Standing
	}
	return nil
}

// ObservesRoles reports whether a monitor observes the role of any endpoint in the pool.
func (s *State) ObservesRoles(pool *Pool) bool {
	return slices.ContainsFunc(pool.Endpoints, func(e Endpoint) bool { return s.observesRoleOf(pool, &e) })
}

// observesRoleOf reports whether a monitor observes the role of the endpoint.
func (s *State) observesRoleOf(pool *Pool, e *Endpoint) bool {
	names, _ := pool.MonitorsOf(e).Names()
	return slices.ContainsFunc(names, func(name string) bool {
		o, ok := s.Monitors.Get(name)
		return ok && o.Spec.ObservesRoles()
	})
}

// claimant is an endpoint that claims to be the primary.
type claimant struct {
	name     string
	endpoint *Endpoint
	diverged bool // as from hasDiverged
	ReplicationStatus
}

// UpdatedPrimary computes a pool's primary at state clock now, from the verdicts on its endpoints and the previous
// primary. ok is false if nothing has changed, or if no role has been observed in the pool.
func (s *State) UpdatedPrimary(pool *Pool, now int64) (next Primary, ok bool) {
	was, known := s.Primaries.Get(pool.Name)
	next = was

	var claims []claimant
	var replicas []string
	var seen bool                  // some endpoint has a role
	var exists, gone, follows bool // the previous primary: gone if it is down or a replica, follows if it is a replica
	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		st := s.ReplicationStatusOf(pool, e)
		if e.Name == was.Endpoint {
			if st == nil && s.observesRoleOf(pool, e) { // a new monitor has no verdict yet; keep the primary until it has
				next.Alarmed = next.Alarmed || s.conflictAlarmDue(pool, &next, now)
				return next, !next.equal(was)
			}

			exists = true
			follows = st != nil && st.Role == monitor.RoleReplica
			gone = follows || s.Health(pool, e, nil).Status == Down
		}

		seen = seen || st != nil
		if st != nil && st.Role == monitor.RoleReplica {
			replicas = append(replicas, e.Name)
		}
		if st != nil && st.Role == monitor.RolePrimary {
			diverged := s.hasDiverged(pool, &was, e.Name, st, now)
			claims = append(claims, claimant{e.Name, e, diverged, *st})
		}
	}

	if !seen && !known {
		return next, false
	}
	if !exists && was.Endpoint != "" { // it was removed from the pool
		next = Primary{Before: was.Endpoint, Lost: now}
	}

	next.Assumed = slices.ContainsFunc(claims, func(c claimant) bool { return c.Assumed })
	next.Peers = nil

	merged := s.mergePeers(pool, claims, next.Endpoint)
	winner := next.choose(merged, gone, follows)
	if winner >= 0 {
		next.accept(merged[winner], now)
		next.Peers = peersOf(merged[winner], claims)
	} else if next.Lost == 0 {
		next.Lost = now
	}

	next.BeforeStale = s.Feature >= feature.DivergedRivals && next.Before != "" &&
		(was.BeforeStale || next.Endpoint != was.Endpoint) && !slices.Contains(replicas, next.Before)
	next.Adopted = was.Adopted && next.BeforeStale && next.Endpoint == was.Endpoint

	next.setRivals(merged, winner, now)
	next.Alarmed = next.Alarmed || s.conflictAlarmDue(pool, &next, now)
	return next, !known || !next.equal(was)
}

// hasDiverged reports whether a rival lacks writes of the primary p: it is a replaced primary that came back without
// replicating, or a member that runs alone beside its cluster. The two must have been seen together for longer than their
// verdicts can overlap in a quick failover, unless the promotion was adopted.
func (s *State) hasDiverged(pool *Pool, p *Primary, name string, st *ReplicationStatus, now int64) bool {
	suspect := p.BeforeStale && name == p.Before
	if st.MultiPrimary {
		suspect = st.Cluster == 0 && p.Cluster != 0
	}
	if suspect && p.Adopted && name == p.Before {
		return true
	}
	return suspect && slices.Contains(p.Rivals, name) && cmp.Or(p.Lost, now)-p.Contested > int64(s.longestProbeCycle(pool))
}

// accept makes c the primary, or confirms it if it is the primary already.
func (p *Primary) accept(c claimant, now int64) {
	if c.name != p.Endpoint {
		p.Before = cmp.Or(p.Endpoint, p.Before)
		p.Endpoint = c.name
		p.Since = now

		p.Gap = 0
		if p.Lost != 0 && p.Before != "" {
			p.Gap = units.Duration(max(0, now-p.Lost))
		}
	}

	p.Lost = 0
	p.Decided = c.Decided
	p.Term = c.Term
	p.Cluster = c.Cluster
	p.MultiPrimary = c.MultiPrimary
}

// setRivals records all claims but claims[winner] as rivals, and starts or ends the conflict. winner may be -1.
func (p *Primary) setRivals(claims []claimant, winner int, now int64) {
	p.Rivals = nil
	for i, c := range claims {
		if i != winner {
			p.Rivals = append(p.Rivals, c.name)
		}
	}
	slices.Sort(p.Rivals)

	if len(p.Rivals) == 0 {
		p.Settled = ""
		p.Contested = 0
		p.Alarmed = false
		return
	}

	p.Settled = decidedBy(claims, winner)
	if p.Contested == 0 {
		p.Contested = now
	}
}

// choose returns the index of the claim that becomes or stays the primary, or -1. gone and follows describe the current
// primary, as in [Primary.outranks].
func (p *Primary) choose(claims []claimant, gone, follows bool) int {
	var eligible []int
	var statuses []ReplicationStatus
	holder := -1
	last := claimant{MultiPrimary: p.MultiPrimary, Cluster: p.Cluster}
	for i, c := range claims {
		if c.name == p.Endpoint || (holder < 0 && c.isPeerOf(last)) {
			holder = len(eligible)
		} else if p.outranks(c, gone, follows) {
			continue
		}
		eligible, statuses = append(eligible, i), append(statuses, c.ReplicationStatus)
	}

	at, _ := ChoosePrimary(statuses, holder)
	if at < 0 {
		return -1
	}
	return eligible[at]
}

// decidedBy returns the ground on which claims[at] beats all other claims: ByManager, ByTerm or ByIncumbency. It returns
// "" if at is negative.
func decidedBy(claims []claimant, at int) string {
	if at < 0 {
		return ""
	}

	p, by := &claims[at], ByManager
	for i := range claims {
		switch c := &claims[i]; {
		case i == at || (p.Decided && !c.Decided):
		case p.Term > c.Term && c.Term != 0 && p.Cluster == c.Cluster && p.Cluster != 0:
			by = ByTerm
		default:
			return ByIncumbency
		}
	}

	return by
}

// outranks reports whether p stays the primary against claimant c, even while p itself is briefly not seen.
//
// A promotion can fail, so p's present condition counts too: follows is true if p has become a replica, and gone is true
// if it has become a replica or is down.
func (p *Primary) outranks(c claimant, gone, follows bool) bool {
	if p.Endpoint == "" {
		return false
	}

	// In a multi-primary cluster, c may have been the first to report that p has left.
	if p.MultiPrimary && c.MultiPrimary && !p.Alarmed && !c.diverged {
		return false
	}

	// Terms tell who was promoted last, but only within one cluster.
	sameCluster := p.Cluster != 0 && p.Cluster == c.Cluster
	if sameCluster && p.Term != 0 && c.Term != 0 && p.Term != c.Term {
		return p.outranksByTerm(c, gone, follows)
	}

	// The cluster manager names c, and may know of a failover that the probes have not seen.
	if c.Decided {
		return false
	}

	// The manager named p, and a server's own claim does not overrule it.
	if p.Decided {
		return true
	}

	// c lacks some of p's writes, so it must not take over when p fails. If p replicates, somebody has given those up.
	if c.diverged && !follows {
		return true
	}

	// c has already lost against p, and a moment in which p is not seen must not reverse that.
	if slices.Contains(p.Rivals, c.name) && !gone {
		return true
	}

	return false
}

// outranksByTerm is like [Primary.outranks] for a claimant with another term of the same cluster.
func (p *Primary) outranksByTerm(c claimant, gone, follows bool) bool {
	// c was promoted after p.
	if c.Term > p.Term {
		return false
	}

	// p was promoted later, but has become a replica, so its promotion has failed.
	if follows {
		return false
	}

	// Its promotion has also failed if p is down, and the manager names c again.
	if gone && c.Decided {
		return false
	}

	return true
}

// conflictAlarmDue is like [Primary.AlarmDue], but gives a promotion time to finish. A promoted server takes writes
// before its manager names it, and Sentinels name neither server for a moment.
func (s *State) conflictAlarmDue(pool *Pool, p *Primary, now int64) bool {
	if !p.AlarmDue(now) {
		return false
	}
	if p.MultiPrimary { // a member that has just got or lost its only peer is a rival until both have been probed again
		return now-p.Contested >= int64(conflictAlarmDelay)+int64(s.longestProbeCycle(pool))
	}
	return s.Feature < feature.Failover || now-p.Contested >= int64(conflictAlarmDelay) || (len(p.Claims()) > 1 && !s.hasSentinels(pool))
}

// hasSentinels reports whether any monitor of the pool asks Redis Sentinels.
func (s *State) hasSentinels(pool *Pool) bool {
	return slices.ContainsFunc(pool.Endpoints, func(e Endpoint) bool {
		names, _ := pool.MonitorsOf(&e).Names()
		return slices.ContainsFunc(names, func(name string) bool {
			o, ok := s.Monitors.Get(name)
			return ok && o.Spec.Redis != nil && o.Spec.Redis.Sentinels != nil
		})
	})
}

// Advice tells an operator how to resolve a conflict between primaries. It names a server to stop only if that one is
// known to be wrong.
func (p *Primary) Advice() string {
	rivals := strings.Join(p.Rivals, " and ")
	switch {
	case len(p.Rivals) == 0:
		return ""
	case p.Assumed:
		return "Some may be replicas, because the probe is not allowed to read their replication status. Grant the monitor's user " + monitor.ReplicationGrant
	case p.MultiPrimary && p.Lost == 0:
		return fmt.Sprintf("%s is not in the Galera cluster of %s. Find the side with the latest writes, and restart the other so that it joins", rivals, p.Endpoint)
	case len(p.Claims()) == 1:
		return fmt.Sprintf("Keep %s running, as no other server takes writes. It counts as the primary once the cluster manager names it, or you remove %s from the pool. It may lack the latest writes of %[2]s", rivals, p.Endpoint)
	case p.Lost == 0 && (p.Settled == ByManager || p.Settled == ByTerm || (p.Adopted && rivals == p.Before)):
		return fmt.Sprintf("Stop %s: DNS cannot fence a server, and clients may still be connected. Save any writes that %s lacks, and rebuild %[1]s as a replica", rivals, p.Endpoint)
	}
	return "Nothing shows which is right. Find the server with the latest writes and stop the rest: DNS cannot fence them"
}

// AlarmDue reports whether the alarm for conflicting primaries is due and has not been raised yet.
func (p *Primary) AlarmDue(now int64) bool {
	return p.Contested != 0 && !p.Alarmed && (p.Settled == "" || p.Settled == ByIncumbency || now-p.Contested >= int64(conflictAlarmDelay))
}
