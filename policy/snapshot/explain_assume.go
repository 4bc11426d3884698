package snapshot

import (
	"math"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/steer"
)

// treeAssuming builds a service's tree as if the assumptions held.
func (s *Snapshot) treeAssuming(svc *Service, list []string) (*steer.Tree, error) {
	assumed, controls, err := s.parseAssumptions(list)
	if err != nil {
		return nil, err
	}

	state := s.State.WithControls(controls)
	by := s.poolInputs()
	by.Service, by.Domains = svc.ID, health.DownDomainsAssuming(state, s.local.Down, assumed)

	pools := map[string]*steer.Pool{}
	for name := range state.PoolsOf(svc.Spec()) {
		o, ok := state.Pools.Get(name)
		if pools[name] != nil || !ok {
			continue
		}

		p := steer.NewPool(state, &o.Spec, s.pool(name).Answers, by)
		for i := range p.Members {
			m := &p.Members[i]
			if status, ok := assumed[m.ID]; ok && m.Forced == "" {
				m.Assume(status)
			}
		}

		p.UpdatePanic()
		pools[name] = p
	}

	tree, err := steer.Build(&svc.spec.Spec, func(name string) *steer.Pool { return pools[name] }, state.Template)
	if err == nil {
		tree.ApplySafetyRules(state, svc.Spec())
	}
	return tree, err
}

// assumedID is the ID of assumed controls.
const assumedID = "assumed"

// parseAssumptions converts assumptions to statuses, by endpoint ID, and to controls. Later assumptions win.
func (s *Snapshot) parseAssumptions(list []string) (status map[string]policy.Status, controls []policy.Control, err error) {
	status = map[string]policy.Status{}
	for i, a := range list {
		verb, id, _ := strings.Cut(a, ":")
		c := policy.Control{ID: assumedID + strings.Repeat("+", i), Action: policy.Action(verb), CreatedAt: math.MaxInt64 - int64(len(list)-i)}
		if i == 0 {
			c.ID = assumedID
		}

		ok := true
		if c.Action == policy.Share {
			at := strings.LastIndexByte(id, '=')
			if ok = at > 0; ok {
				c.Share, err = strconv.Atoi(id[at+1:])
				ok = err == nil && c.Share >= 0 && c.Share <= 100
				id = id[:at]
			}
		}

		id = policy.CanonicalTarget(id)
		t, err := policy.ParseTarget(id)
		c.Target = id
		if !ok || err != nil {
			return nil, nil, apierr.Errorf(apierr.Invalid, "%q is not an assumption (a what-if condition for the explanation); write %s, as in down:region/us-east", a, assumptionSyntax)
		}

		switch c.Action {
		case policy.Drain, policy.ForceUp, policy.ForceDown, policy.Share:
			controls = append(controls, c)
		case "down", "up":
			for pool, e := range s.State.CoveredEndpoints(t) {
				at := policy.EndpointID(pool.Name, e.Name)
				status[at] = policy.Up
				if verb == "down" {
					status[at] = policy.Down
				}
			}
		default:
			return nil, nil, apierr.Errorf(apierr.Invalid, "%q is not an assumption (a what-if condition for the explanation); write %s, as in down:region/us-east", a, assumptionSyntax)
		}
	}

	return status, controls, nil
}

// assumptionSyntax lists the valid forms for error messages.
const assumptionSyntax = "down:TARGET, up:TARGET, drain:TARGET, force-up:TARGET, force-down:TARGET or share:TARGET=PERCENT"
