package island

import (
	"cmp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// roles holds what the reachable vantages see of the servers of a database pool. Servers are given by name.
type roles struct {
	in       *inputs
	spec     *policy.Pool
	verdicts []policy.Verdict // that their opinions stand for

	writable map[string]policy.ReplicationStatus // the servers that some vantage sees take writes
	replicas map[string]bool
	down     map[string]bool
	demoted  map[string]bool // the servers that reply, but take no writes
	probed   bool            // this node has a result for each of its own checks of a role
}

// rolesIn collects the fresh opinions of a pool's servers.
func (in *inputs) rolesIn(spec *policy.Pool) *roles {
	r := &roles{
		in: in, spec: spec, probed: true, writable: map[string]policy.ReplicationStatus{},
		replicas: map[string]bool{}, down: map[string]bool{}, demoted: map[string]bool{},
	}

	for i := range spec.Endpoints {
		name := spec.Endpoints[i].Name
		for _, at := range in.list.ByEndpoint[policy.EndpointID(spec.Name, name)] {
			r.add(name, at)
		}
	}
	return r
}

// add adds the opinions of the check at a position.
func (r *roles) add(server string, at int) {
	check, votes := &r.in.list.Checks[at], r.in.votesOn(at)
	best := votes.best()
	v := policy.Verdict{Check: check.ID, Status: best.Status}
	if votes.up {
		v.Status = policy.Up
	}

	if check.Monitor.ObservesRoles() {
		v.Standing = new(r.in.standingOf(at))
		if v.Standing.Role == monitor.RolePrimary {
			r.writable[server] = *v.Standing
		}

		replies := best.Standing.Role != "" || (best.Status == policy.Up && best.Against == 0)
		r.replicas[server] = v.Standing.Role == monitor.RoleReplica
		r.demoted[server] = replies && v.Standing.Role != monitor.RolePrimary
		r.down[server] = v.Status == policy.Down
		r.probed = r.probed && !r.in.awaitsFirstProbe(at)
	}

	r.verdicts = append(r.verdicts, v)
}

// standingOf returns the strongest claim that a vantage reports for the check at a position. There is no vote, because
// too few may be left, and a vantage that cannot reach a server knows nothing of its role.
func (in *inputs) standingOf(at int) (strongest policy.ReplicationStatus) {
	for i := range in.reports {
		r := &in.reports[i]
		if r.Age > health.DefaultFreshFor || at >= len(r.Opinions) {
			continue
		}

		s := r.Opinions[at].Standing
		if gain := strength(s) - strength(strongest); gain > 0 || (gain == 0 && s.Term > strongest.Term) {
			strongest = s
		}
	}
	return strongest
}

// strength ranks the reports of one server's role.
func strength(s policy.ReplicationStatus) int {
	switch {
	case s.Role == "":
		return 0
	case s.Role == monitor.RoleReplica:
		return 1
	case s.Assumed:
		return 2
	case !s.Decided:
		return 3
	}
	return 4
}

// takesWrites reports whether some vantage sees a server take writes.
func (r *roles) takesWrites(server string) bool {
	_, ok := r.writable[server]
	return ok
}

// choose returns the primary that a leader would record after last, if these opinions were its verdicts.
func (r *roles) choose(last policy.Primary) policy.Primary {
	s := *r.in.state
	s.Verdicts = s.Verdicts.Copy()
	for _, v := range r.verdicts {
		s.Verdicts.Set(v.Check, v)
	}

	s.Primaries = s.Primaries.Copy()
	s.Primaries.Set(r.spec.Name, last)

	next, _ := s.UpdatedPrimary(r.spec, r.in.clock)
	return next
}

// addObservations records in w whether a primary is lost or has rivals. lostAt is when it was first missed, or 0.
func (r *roles) addObservations(w *steer.Writers, primary string, lostAt int64) {
	w.Observed = true
	own, works := r.writable[primary]
	if !works && (lostAt != 0 || r.down[primary] || r.demoted[primary]) {
		w.Lost = cmp.Or(lostAt, r.in.clock)
	}
	if !works && w.Lost == 0 {
		return // it has only just failed, so the other may be its successor
	}

	var rivals []string
	for server, standing := range r.writable {
		w.Assumed = w.Assumed || standing.Assumed
		if server != primary && !arePeers(standing, own) {
			rivals = append(rivals, server)
		}
	}

	slices.Sort(rivals)
	w.Rivals = strings.Join(rivals, " ")
}

// arePeers reports whether two servers take writes as members of one multi-primary cluster.
func arePeers(a, b policy.ReplicationStatus) bool {
	return a.MultiPrimary && b.MultiPrimary && a.Cluster != 0 && a.Cluster == b.Cluster
}
