// Package safety decides whether a change is safe. It compares the states before and after, and rejects a change that
// leaves a service with only drained endpoints or breaks a safety rule. Health counts only for rules that ask for it.
// The package also reports the status of the rules, and words each [Outage] that package assess finds.
//
// Start with [Check]. The package must not know the kinds of change, Raft or the wall clock: it sees only states.
package safety

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// Options holds the context of a safety check: who makes the change, when, and with which overrides.
type Options struct {
	Actor  string
	Person policy.Person // behind Actor
	// Override names the safety rules that the change may break. It must name exactly those that it does break, except
	// for those in Spent, which another part of the change has already broken.
	Override []string
	Spent    map[string]bool
	// Planned is the start time, on the state's clock, of planned controls that are checked in advance. Gates and
	// minBetween cannot be known yet, and are checked at that time.
	Planned int64
	// Served skips the check for emptied services, which the caller has already made.
	Served bool
	// Alone skips gates, minBetween, freezes and maxLoad, as for a node that is cut off. Only what remains in service
	// counts.
	Alone bool
	// Automatic marks a change to the configuration by the cluster itself. The rules for automation apply to it too.
	Automatic bool
	// Forecasts, if not nil, keeps the load forecast of the change, so that later checks of the same change reuse it.
	Forecasts *ForecastCache
}

// Check rejects a change that leaves a service with no undrained endpoint for a kind of answer that it had
// (docs/design.md, "Never empty"), or that breaks a safety rule, or breaks it further than before. The rules are those
// of the state after. The error has a problem for each broken rule, with a remedy.
func Check(before, after *policy.State, by Options) error { return Evaluate(before, after, by).Err(by) }

// Breach is a safety rule that a change breaks.
type Breach struct {
	Rule string
	Text string // the requirement, the actual value and a remedy

	text message.Text // Text, with its format and arguments
}

// Findings holds the safety problems of a change.
type Findings struct {
	Empty    []string       // describes services left with no undrained endpoint; cannot be overridden
	Breaches []Breach       // in order of rules
	empty    []message.Text // Empty, with formats and arguments
	noun     string
	rules    *policy.SafetyRuleTable
}

// Evaluate returns all safety problems of a change, ignoring its overrides. A simulated outage counts in full from its
// start.
func Evaluate(before, after *policy.State, by Options) Findings {
	if by.Forecasts == nil {
		by.Forecasts = new(ForecastCache)
	}

	before, after = health.AssumeOutages(before), health.AssumeOutages(after)
	ck := checker{before: newStateView(before), after: newStateView(after), by: by, controls: diffControls(before, after), deleted: deletedServices(before, after)}

	// An edit may reset verdicts, so only a control has to wait for them.
	ck.before.needsVerdict = !configChanged(before, after)
	ck.after.needsVerdict = ck.before.needsVerdict
	f := Findings{noun: ck.controls.noun(), rules: after.SafetyRules}
	if before.Controls.Len() == 0 && after.Controls.Len() == 0 && after.SafetyRules.Len() == 0 {
		return f
	}

	loadsOnly := by.Forecasts.Found != nil
	if after.Controls.Len() > 0 && !by.Served && !loadsOnly {
		f.empty = ck.emptiedServices()
		for _, t := range f.empty {
			f.Empty = append(f.Empty, t.String())
		}
	}

	actors := ck.controls.actorKinds(configChanged(before, after))
	if by.Automatic {
		actors = append(actors, policy.ForAutomation)
	}

	for name, o := range after.SafetyRules.All {
		rule := &o.Spec
		var texts []message.Text
		if !loadsOnly && slices.ContainsFunc(actors, rule.AppliesToActor) {
			texts = ck.limitBreaches(rule)
			if len(texts) == 0 {
				texts = ck.deadAnswerBreaches(rule)
			}
		}
		if !by.Alone {
			texts = slices.Concat(texts, ck.loadBreaches(rule), ck.timingBreaches(rule))
		}
		if len(texts) > 0 {
			t := message.Sprintf("safety rule %q %s", name, message.Join(texts, "; it "))
			f.Breaches = append(f.Breaches, Breach{name, t.String(), t})
		}
	}

	return f
}

// configChanged reports whether the services, their pools, templates or regions, or the safety rules differ between two
// states.
func configChanged(before, after *policy.State) bool {
	return before.Pools.Sum() != after.Pools.Sum() || before.Services.Sum() != after.Services.Sum() || before.Templates.Sum() != after.Templates.Sum() ||
		before.Regions.Sum() != after.Regions.Sum() || before.SafetyRules.Sum() != after.SafetyRules.Sum()
}

// Err returns the error that rejects the change, or nil if there are no problems or all are overridden. An override
// of a rule that is not broken is an error too.
func (f Findings) Err(by Options) error {
	var p apierr.Problems
	for _, text := range f.Empty {
		p.Add("", "%s", textFor(text, f.empty...))
	}

	for _, b := range f.Breaches {
		if !slices.Contains(by.Override, b.Rule) {
			p = append(p, apierr.Problem{Rule: b.Rule}.WithText(textFor(b.Text, b.text)))
		}
	}

	if len(p) > 0 {
		return &apierr.Error{Kind: apierr.Unsafe, Message: "the " + f.noun + " is refused", Problems: p}
	}

	for i, name := range by.Override {
		broken := slices.ContainsFunc(f.Breaches, func(b Breach) bool { return b.Rule == name })
		switch {
		case broken || by.Spent[name]:
		case !f.rules.Has(name):
			p.Add(fmt.Sprintf("/override/%d", i), "there is no safety rule %q", name)
		default:
			p.Add(fmt.Sprintf("/override/%d", i), "this change does not break safety rule %q; override only the rules that it breaks", name)
		}
	}

	return p.Err("the override is refused")
}

// textFor returns the message.Text among the candidates that renders as s, or s as raw text. A caller may have changed
// the exported field that s comes from.
func textFor(s string, among ...message.Text) message.Text {
	if i := slices.IndexFunc(among, func(t message.Text) bool { return t.String() == s }); i >= 0 {
		return among[i]
	}
	return message.Raw(s)
}

// checker evaluates one change, from the states before and after it.
type checker struct {
	before, after stateView
	by            Options
	controls      controlChanges
	deleted       map[dnszone.Name]string
}

// stateView is one of the two states of a change.
type stateView struct {
	*policy.State
	// needsVerdict keeps monitored endpoints from counting as healthy until they have a verdict.
	needsVerdict bool
}

func newStateView(s *policy.State) stateView {
	return stateView{State: s}
}

// formerID returns the ID that a service had before the change: its own, or that of a deleted service that had one of
// its names, as after a rename.
func (ck checker) formerID(svc *policy.Service) (id string, ok bool) {
	id = svc.ID()
	if ck.before.Services.Has(id) {
		return id, true
	}
	for _, n := range svc.Owners() {
		if id, ok = ck.deleted[n]; ok {
			return id, true
		}
	}
	return "", false
}

// deletedServices maps each name of the deleted services to the service's ID.
func deletedServices(before, after *policy.State) map[dnszone.Name]string {
	if before.Services.Sum() == after.Services.Sum() {
		return nil
	}

	gone := map[dnszone.Name]string{}
	for _, id := range after.Services.Touched(before.Services) {
		if o, ok := before.Services.Get(id); ok && !after.Services.Has(id) {
			for _, n := range o.Spec.Owners() {
				gone[n] = id
			}
		}
	}
	return gone
}

// maxListed is how many items a message lists.
const maxListed = 4

// summarize joins the first maxListed items and counts the rest, or returns "none".
func summarize(list []string) string {
	if len(list) == 0 {
		return "none"
	}
	return message.List(list, maxListed)
}

// liftAdvice returns lead followed by advice such as "lift the drain c17 of region/us first", for the matching controls
// that were already in force. It is empty if there are none.
func (ck checker) liftAdvice(lead string, match func(policy.Control) bool) message.Text {
	var list []string
	first := int64(0)
	for id, c := range ck.before.Controls.All {
		if !ck.after.Controls.Has(id) || !c.Active() || !removesTraffic(c) || !match(c) {
			continue
		}

		target := c.Target
		if ck.before.Feature >= feature.Codes { // earlier levels hash the text
			target = wording.ServersOf(ck.before.State).LiteralTarget(target)
		}

		list = append(list, fmt.Sprintf("the %s %s of %s", c.Action, id, target))
		if c.ExpiresAt != 0 && (first == 0 || c.ExpiresAt < first) {
			first = c.ExpiresAt
		}
	}

	if len(list) == 0 {
		return message.Text{}
	}
	if first != 0 {
		return message.Sprintf("%s lift %s first, or wait until %s, when the first of these overrides expires", lead, summarize(list), untilText(first))
	}
	return message.Sprintf("%s lift %s first", lead, summarize(list))
}

// removesTraffic reports whether a control's action takes clients away from its target.
func removesTraffic(c policy.Control) bool { return c.Action != policy.ForceUp }
