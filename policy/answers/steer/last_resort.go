package steer

import (
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// RuleStatus is the status of a safety rule for automation, for one kind of answer. Such a rule never serves down endpoints
// alongside healthy ones. It only decides what is served when nothing is available.
type RuleStatus struct {
	Rule string
	// Acts is true if lastResort would serve less than the rule requires. All undrained endpoints are then served when
	// nothing is available.
	Acts bool
	Text string // describes the shortfall; "" if the rule is satisfied
}

// ApplySafetyRules evaluates the safety rules for automation that cover svc, and stores the results in t.Kept. Call it once the
// tree's pools are final. The results depend only on their current status, not on their history.
func (t *Tree) ApplySafetyRules(s *policy.State, svc *policy.Service) {
	for name, o := range s.SafetyRules.All {
		if o.Spec.AtLeast == nil || !o.Spec.AppliesToActor(policy.ForAutomation) || !o.Spec.CoversService(svc) {
			continue
		}
		if t.Kept == nil {
			t.Kept = map[policy.AnswerKind][]RuleStatus{}
		}

		for k := range policy.AnswerKinds {
			if t.Serves[k] {
				kept := t.ruleStatus(s, o.Spec.AtLeast, k)
				kept.Rule = name
				t.Kept[k] = append(t.Kept[k], kept)
			}
		}
	}

	if t.Kept != nil && t.moves != nil {
		t.moves.applyRules = func(band *Tree) { band.ApplySafetyRules(s, svc) }
	}
}

// ruleStatus evaluates the minimum of one safety rule for a kind of answer.
func (t *Tree) ruleStatus(s *policy.State, want *policy.AtLeast, k policy.AnswerKind) RuleStatus {
	resort := map[string]bool{}
	whole := map[string]bool{}
	alive := map[string]bool{}

	t.Root.collectResort(k, 0, resort)
	for _, p := range t.Pools {
		for i := range p.Members {
			if m := &p.Members[i]; m.Has[k] && m.Drained == "" {
				whole[m.ID] = true
				alive[m.ID] = m.Status != policy.Down || p.ServesInPanic(m, k)
			}
		}
	}

	reach := func(in map[string]bool) Coverage {
		names := make([]string, len(t.Pools))
		for i, p := range t.Pools {
			names[i] = p.Name
		}
		return CoverageOf(s, names, func(p *policy.Pool, e *policy.Endpoint) bool { return in[policy.EndpointID(p.Name, e.Name)] })
	}

	live := reach(alive)
	text, enough := shortfall(want, live)
	if enough {
		return RuleStatus{}
	}
	if _, ok := shortfall(want, reach(whole)); !ok {
		return RuleStatus{Text: text + "; the rest is drained, so the rule does not change the answers"}
	}
	if _, ok := shortfall(want, reach(resort)); ok {
		return RuleStatus{Text: text + "; down endpoints stay out while any are up, and if none are, lastResort satisfies the rule"}
	}

	return RuleStatus{Acts: true, Text: text + "; down endpoints stay out while any are up, and if none are, the rule overrides lastResort and serves everything undrained"}
}

// shortfall describes how r falls short of a rule's minimum. enough is true if it does not.
func shortfall(want *policy.AtLeast, r Coverage) (text string, enough bool) {
	var list []string
	if n := len(r.Regions); n < want.Regions {
		list = append(list, fmt.Sprintf("%d regions, and %d are available", want.Regions, n))
	}
	if n := len(r.Providers); n < want.Providers {
		list = append(list, fmt.Sprintf("%d providers, and %d are available", want.Providers, n))
	}
	if r.Capacity+1e-6 < float64(want.Capacity) {
		list = append(list, fmt.Sprintf("%v of the capacity, and %.4g%% is available", want.Capacity, r.Capacity))
	}

	return "it requires " + strings.Join(list, "; "), len(list) == 0
}

// collectResort adds to in the IDs of the members that lastResort serves when nothing is available. Members that went
// down before cutoff are left out.
func (n *Node) collectResort(k policy.AnswerKind, cutoff int64, in map[string]bool) {
	if r := n.Resort; r != nil {
		switch {
		case r.Branch != nil:
			before := len(in)
			r.Branch.collectResort(k, 0, in)
			if len(in) > before {
				return
			}
			cutoff = 0
		case r.Mode == policy.ResortNoData:
			return
		case r.Mode == policy.ResortLastGood:
			newest := n.latestFailure(func(m *Member) bool { return m.Has[k] })
			cutoff = newest - min(newest, lastGoodSpan)
		default: // responsive counts as all, because it leaves out only what works less than the rest
			cutoff = 0
		}
	}

	if n.Pool != nil {
		for i := range n.Pool.Members {
			if m := &n.Pool.Members[i]; m.Has[k] && m.Drained == "" && !m.downBefore(cutoff) {
				in[m.ID] = true
			}
		}
	}

	for _, c := range n.Children {
		c.collectResort(k, cutoff, in)
	}
}

// overridesResort reports whether a safety rule serves all undrained members when nothing is available.
func (t *Tree) overridesResort(k policy.AnswerKind) bool {
	for _, kept := range t.Kept[k] {
		if kept.Acts {
			return true
		}
	}
	return false
}
