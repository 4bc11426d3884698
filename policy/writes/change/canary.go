package change

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// StartCanary serves a draft on some nodes before it is published on all.
type StartCanary struct {
	ID        string         `json:"id"`
	Nodes     []string       `json:"nodes"` // node labels
	For       units.Duration `json:"for"`
	Hold      bool           `json:"hold,omitempty"`
	AbortWhen []string       `json:"abortWhen,omitempty"`
}

// EndCanary stops serving a draft on its canary nodes. An empty Problem means that an operator ended it.
type EndCanary struct {
	ID      string `json:"id"`
	Problem string `json:"problem,omitempty"`
	Passed  bool   `json:"passed,omitempty"` // the canary ran its full time, and the draft is held
}

// level returns the feature level that the change needs.
func (b StartCanary) level() int {
	level := feature.Review
	for _, text := range b.AbortWhen {
		level = max(level, policy.ConditionFeature(text))
	}
	return level
}

func (b StartCanary) apply(tx *txn) error {
	v, _, after, err := tx.publishableDraft(b.ID)
	if err != nil {
		return err
	}
	if v.Canary != nil && v.Canary.State == policy.CanaryRunning {
		return apierr.Errorf(apierr.Conflict, "draft %s is already running as a canary (a trial on some nodes before it is published) on %s", v.ID, strings.Join(v.Canary.Nodes, ", "))
	}

	var p apierr.Problems
	if b.For < policy.MinCanary || b.For > policy.MaxCanary {
		p.Add("/for", "a canary (a trial of a draft on some nodes) must last between %v and %v, not %v", policy.MinCanary, policy.MaxCanary, b.For)
	}

	tx.checkCanaryNodes(&p, v.ID, b.Nodes)
	if len(b.AbortWhen) > policy.MaxAbortWhen {
		p.Add("/abortWhen", `there are %d conditions in "abortWhen"; the limit is %d`, len(b.AbortWhen), policy.MaxAbortWhen)
	}

	for i, text := range b.AbortWhen {
		if problem, err := tx.ConditionText(text, tx.Clock); err != nil {
			p.Add(fmt.Sprintf("/abortWhen/%d", i), "%v", err)
		} else if !problem.Empty() {
			p.Add(fmt.Sprintf("/abortWhen/%d", i), "%s already", problem)
		}
	}

	if err := p.Err("the canary is not valid"); err != nil {
		return err
	}
	if err := tx.checkApprovals(after, &v); err != nil {
		return err
	}

	v.Canary = &policy.Canary{
		Nodes: b.Nodes, Actor: tx.change.Actor, StartedAt: tx.Clock, EndsAt: tx.Clock + int64(b.For), Hold: b.Hold, AbortWhen: b.AbortWhen, State: policy.CanaryRunning,
	}
	if tx.Feature >= feature.Guards {
		if err := checkCanarySigning(tx.State, after, v); err != nil {
			return err
		}
		v.Canary.TTLs = draftedTTLs(tx.State, after)
	}

	tx.Drafts.Set(v.ID, v)
	tx.outcome.Revision = tx.Revision
	return nil
}

// checkCanaryNodes validates the nodes of draft id's canary. They must serve DNS, run no other canary, and not be all
// the nodes.
func (tx *txn) checkCanaryNodes(p *apierr.Problems, id string, nodes []string) {
	serving := map[string]bool{}
	for _, m := range tx.Members.All {
		serving[m.Node] = serving[m.Node] || m.ServesDNS()
	}

	if len(nodes) == 0 {
		p.Add("/nodes", "a canary needs at least one node; name the nodes that should try the draft before it is published")
	}

	for i, n := range nodes {
		at := fmt.Sprintf("/nodes/%d", i)
		switch {
		case !serving[n]:
			p.Add(at, "there is no node %q that answers DNS", n)
		case slices.Contains(nodes[:i], n):
			p.Add(at, "%q is listed twice", n)
		}

		for other, v := range tx.Drafts.All {
			if other != id && v.Running(n) {
				p.Add(at, "node %q is already running draft %s as a canary (a trial before publishing); end that canary first, or choose another node", n, other)
			}
		}
	}

	if len(nodes) > 0 && len(nodes) >= len(serving) {
		p.Add("/nodes", "a canary (a trial of a draft) cannot run on every node, because some must keep the current configuration; choose fewer nodes, or publish the draft")
	}
}

func (b EndCanary) apply(tx *txn) error {
	v, err := tx.openDraft(b.ID)
	if err != nil {
		return err
	}
	if v.Canary == nil || v.Canary.State != policy.CanaryRunning {
		return apierr.Errorf(apierr.Conflict, "draft %s is not running as a canary (a trial on some nodes), so there is no canary to end", v.ID)
	}

	c := *v.Canary
	c.State = policy.CanaryAborted
	c.Problem = b.Problem
	c.EndsAt = tx.Clock

	switch {
	case b.Passed:
		c.State = policy.CanaryPassed
	case b.Problem == "":
		c.Problem, c.Why = tx.Explain(message.Coded("operator", "ended by %s", tx.change.Actor))
	case tx.Feature >= feature.Codes:
		c.Why = cmp.Or(canaryProblem(tx.State, v, tx.Clock).Reason(), &message.Reason{Code: "failed"})
	}

	v.Canary = &c
	tx.Drafts.Set(v.ID, v)
	tx.outcome.Revision = tx.Revision
	return nil
}

// CanaryGrace is how long past its end time a node keeps serving a canary if it does not learn that the canary ended.
const CanaryGrace = units.Duration(30 * time.Second)

// CanaryDeadline returns the time at which a node stops serving its canary on its own, or 0 if it runs none.
func CanaryDeadline(s *policy.State, node string) int64 {
	if v, ok := canaryDraft(s, node); ok {
		return v.Canary.EndsAt + int64(CanaryGrace)
	}
	return 0
}

// canaryDraft returns the draft that the node is serving as a canary.
func canaryDraft(s *policy.State, node string) (policy.Draft, bool) {
	for _, v := range s.Drafts.All {
		if v.Running(node) {
			return v, true
		}
	}
	return policy.Draft{}, false
}

// canaryProblem returns why a running canary must end, if it must.
func canaryProblem(s *policy.State, v policy.Draft, now int64) message.Text {
	for _, text := range v.Canary.AbortWhen {
		if problem := s.Violation(text, now); !problem.Empty() {
			return problem
		}
	}

	for _, actor := range []string{v.Author, v.Canary.Actor} {
		if !s.MayEdit(actor) {
			return message.Coded("no-permission", "the draft's trial run cannot continue, because %s no longer has permission to make changes; both the draft's author and whoever started the trial need that permission", actor)
		}
	}

	if _, reject := s.Approvers(v); len(reject) > 0 {
		return message.Coded("rejected", "%s rejected it", strings.Join(reject, ", "))
	}
	return message.Text{}
}

// NextCanaryChange returns the change that the leader should propose for a draft's canary at the time now on the state's clock,
// or nil if none is due.
func (t *CanaryCache) NextCanaryChange(s *policy.State, v policy.Draft, now int64) Body {
	if v.Closed != "" || v.Canary == nil || v.Canary.State != policy.CanaryRunning {
		return nil
	}
	if problem := canaryProblem(s, v, now); !problem.Empty() {
		return EndCanary{ID: v.ID, Problem: problem.String()}
	}
	if err := t.checkPublishable(s, v); err != nil {
		return EndCanary{ID: v.ID, Problem: "it no longer applies: " + err.Error()}
	}

	switch {
	case now < v.Canary.EndsAt:
		return nil
	case v.Canary.Hold:
		return EndCanary{ID: v.ID, Passed: true}
	}
	return PublishDraft{ID: v.ID}
}
