package web

import (
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/status"
)

// renderControl converts a control and its TTL window to their API form.
func (s *server) renderControl(v policy.Control, w policy.Window) api.Control {
	a := api.Control{
		Id: v.ID, Target: v.Target, Also: v.Also, Formerly: s.formerTargets(v), Action: string(v.Action), Reason: v.Reason, Actor: v.Actor, ActorName: s.actorName(v.Actor),
		Drill: v.Drill, CreatedAt: time.Unix(0, v.CreatedAt).UTC(), Phase: api.ControlPhase(v.Phase), Problem: s.display(v.Problem), Code: v.Why.GetCode(), Override: v.Override, GiveWay: v.GiveWay, Window: s.renderWindow(w),
	}
	if v.Local() { // a break-glass drain is served before its creation returns
		a.Local = true
		a.Window = api.Window{State: api.WindowStateDraining, PublishedAt: a.CreatedAt, Nodes: []api.NodeWindow{}}
	}
	if v.Phase == policy.InForce {
		a.Phase = "in-force"
	}

	a.LiftWarnings = drill.LiftWarnings(s.cfg.Node.State(), &v)
	a.Source = api.ControlSource(v.Source)
	if v.Source == policy.ByOperator {
		a.Source = "operator"
	}
	if v.Action == policy.Share {
		a.Share = &v.Share
	}
	if v.Active() && (v.Action == policy.Drain || v.Action == policy.Share) {
		a.Kept = new(v.KeptPercent())
	}

	if r := v.Ramp; r != nil {
		a.Ramp = &api.Ramp{Steps: r.Steps, Every: r.Every.String(), Done: r.Done, PauseWhen: r.PauseWhen, BackWhen: r.BackWhen}
		if v.HasStepsLeft() && (v.Phase != policy.Paused || r.Unsafe) {
			a.Ramp.NextAt = time.Unix(0, r.At+int64(r.Every)).UTC()
		}
	}

	if v.StartsAt != 0 {
		a.StartsAt = time.Unix(0, v.StartsAt).UTC()
	}
	if v.ExpiresAt != 0 {
		a.ExpiresAt = time.Unix(0, v.ExpiresAt).UTC()
	}
	return a
}

// formerTargets returns the former targets of a control, without those that stand for other servers now. A lift by such a
// name would return the wrong servers to service.
func (s *server) formerTargets(v policy.Control) (list []string) {
	if len(v.Formerly) == 0 {
		return nil
	}

	state := s.cfg.Node.State()
	covered := map[string]bool{}
	for _, id := range state.EndpointsOf(v.Selection()) {
		covered[id] = true
	}

	for _, target := range v.Formerly {
		t, _ := policy.ParseTarget(target) // it was valid as a target
		if !slices.ContainsFunc(state.EndpointsOf(t), func(id string) bool { return !covered[id] }) {
			list = append(list, target)
		}
	}
	return list
}

// addEffect says in a if a share or a step does not have its effect on this node's answers.
func (s *server) addEffect(a *api.Control, v *policy.Control) {
	snap, _ := s.cfg.Node.Snapshot() // nil if the node serves nothing
	text, movesSome := status.Ineffective(snap, v)
	a.Ineffective, a.PartlyEffective = text, text != "" && movesSome
}

// newLabeler returns a labeler for a state, with what this node knows beyond it.
func (s *server) newLabeler(state *policy.State) *status.Labeler {
	snap, _ := s.cfg.Node.Snapshot() // nil if the node serves nothing
	return status.NewLabeler(state, snap)
}

// addLabel adds to a, which has its coverage, the state of its servers and the real failover that made it.
func addLabel(a *api.Control, v *policy.Control, state *policy.State, labels *status.Labeler) {
	covered := state.CoveredEndpoints(v.Selection())
	if a.Covers.Count > 0 && a.Covers.Count == len(a.Covers.Endpoints) { // spare each small drain a search of all pools
		covered = func(yield func(*policy.Pool, *policy.Endpoint) bool) {
			for _, listed := range a.Covers.Endpoints {
				for pool, e := range state.EndpointsNamed(listed.Endpoint) {
					if !yield(pool, e) {
						return
					}
				}
			}
		}
	}

	a.Label, a.Failover = labels.Control(v, covered), labels.Failover(v.ID)
}

// addOverlap adds to a the endpoints that it covers, and the controls that it overrides or is overridden by.
func addOverlap(a *api.Control, state *policy.State, r policy.ControlOverlap) {
	servers := wording.ServersOf(state)
	a.Overrides, a.OverriddenBy = r.Overrides, r.OverriddenBy
	a.Covers = &api.Coverage{Count: r.Count, Endpoints: []api.CoveredEndpoint{}}
	for _, e := range r.Endpoints {
		a.Covers.Endpoints = append(a.Covers.Endpoints, api.CoveredEndpoint{
			Endpoint: e.Endpoint, Server: servers.Of(e.Endpoint).Name, Measured: api.Status(e.Measured.String()), OverriddenBy: e.OverriddenBy,
		})
	}
}
