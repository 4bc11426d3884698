package snapshot

import (
	"cmp"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/grade"
)

// HealthView describes endpoints' health to operators, as it is at one moment.
type HealthView struct {
	State    *policy.State
	Served   *Snapshot             // may be nil
	Controls policy.ActiveControls // the state's, and the node's local ones
}

// Endpoint returns the health of an endpoint that has the given checks.
func (v HealthView) Endpoint(pool *policy.Pool, e *policy.Endpoint, checks []policy.CheckHealth) policy.EndpointHealth {
	measured := v.State.Health(pool, e, nil)
	h := policy.EndpointHealth{
		Endpoint: policy.EndpointID(pool.Name, e.Name), Pool: pool.Name, Region: e.RegionOr(pool),
		Measured: measured.Status, Effective: measured.Status.String(), Checks: checks,
	}
	if checks == nil {
		h.Checks = []policy.CheckHealth{}
	}
	if measured.Since != 0 {
		h.Since = time.Unix(0, measured.Since)
	}
	if r, ok := v.State.ResolutionOf(e); ok {
		h.Resolved = r.View()
	}

	if st := v.State.ReplicationStatusOf(pool, e); st != nil {
		primary, _ := v.State.Primaries.Get(pool.Name)
		h.Role = st.Role
		h.Lagging = st.Lagging
		if v.Served != nil && v.Served.OverridesPrimary(pool.Name) {
			primary = v.Served.Primary(pool.Name)
		}
		h.Writers = primary.Endpoint == e.Name
	}

	effect := v.Controls.EffectOn(pool, e)
	facts := grade.Endpoint{
		State: v.State, Pool: pool, Spec: e, Status: measured.Status,
		Drained: effect.Drained != "", Forced: effect.Up != "" || effect.Down != "",
	}
	if v.Served != nil {
		if status, why, ok := v.Served.Effective(pool.Name, e.Name); ok {
			h.Effective, h.Why = status.String(), why
			facts.State, facts.Status = v.Served.State, status
		}
		h.AddressHealth = v.Served.AddressStatuses(pool, e)
		facts.Addresses, facts.Frozen = h.AddressHealth, v.Served.Frozen()[h.Endpoint]
	}

	dead := measured.Status == policy.Down && !measured.Flaky
	if i := v.State.IncidentOf(pool, e); i.Impaired() && !(i.Avoided && dead) {
		h.Unreliable = "endpoint"
		if i.Pool {
			h.Unreliable = "pool"
		}
		h.Why = cmp.Or(h.Why, "the server is "+i.Text())
	}

	h.Why = cmp.Or(h.Why, someDead(h.AddressHealth))

	h.Controls = effect.IDs()
	if h.Controls != nil {
		h.Probed = v.Probed(pool, e)
	}
	if c := v.State.Controls.Ref(effect.Down); c != nil && c.IsSimulated() {
		h.Why = "simulated outage of drill " + c.Drill + "; its real probes find it " + h.Probed
	}
	if effect.Drained != "" {
		h.Effective = "drained"
	}

	h.State = facts.Grade()
	if h.State == grade.Unknown && facts.Status == policy.Up {
		h.Why = cmp.Or(h.Why, "too few nodes and agents can probe it")
	}
	if facts.Status == policy.Up {
		h.Why = cmp.Or(h.Why, someWithheld(h.AddressHealth))
	}
	return h
}

// Probed returns the state that an endpoint has by its probes alone, whatever the controls on it.
func (v HealthView) Probed(pool *policy.Pool, e *policy.Endpoint) string {
	facts := grade.Endpoint{State: v.State, Pool: pool, Spec: e}

	var locallyDown map[string]bool
	if v.Served != nil {
		locallyDown = v.Served.LocallyDown()
		facts.Addresses = v.Served.AddressStatuses(pool, e)
		facts.Frozen = v.Served.Frozen()[policy.EndpointID(pool.Name, e.Name)]
	}

	facts.Status = v.State.Health(pool, e, locallyDown).Status
	return facts.Grade()
}

// EndpointAddresses returns the addresses of an endpoint as text, or else its hostname.
func EndpointAddresses(e *policy.Endpoint) (list []string) {
	for _, a := range e.Addrs() {
		list = append(list, a.String())
	}
	if e.Hostname != "" {
		list = append(list, e.Hostname.String())
	}
	return list
}

// BallotError returns the error that most vantages gave with their votes for down, or "" if none gave one.
func BallotError(ballots []policy.Ballot) (text string) {
	votes := map[string]int{}
	for _, b := range ballots {
		if b.Status != policy.Down || b.Absent != "" || b.Error == "" {
			continue
		}

		votes[b.Error]++
		if votes[b.Error] > votes[text] {
			text = b.Error
		}
	}
	return text
}
