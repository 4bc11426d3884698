package policy

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/schedule"
	"github.com/meridian-gtm/meridian/policy/model/validate"
)

func (c *Config) validateDrills(p *apierr.Problems) {
	validate.UniqueNames(p, "/drillPlans", c.DrillPlans, func(v DrillPlan) string { return v.Name }, apierr.CheckLabel)
	if n := len(c.DrillPlans); n > MaxDrillPlans {
		p.Add("/drillPlans", "there are %d drill plans; the limit is %d", n, MaxDrillPlans)
	}
	for i := range c.DrillPlans {
		v := planValidator{c: c, p: p, at: fmt.Sprintf("/drillPlans/%d", i)}
		v.validatePlan(&c.DrillPlans[i])
	}
}

// planValidator collects the problems of one drill plan.
type planValidator struct {
	c     *Config
	p     *apierr.Problems
	at    string
	names map[string]bool // the step names seen so far
	out   []string        // the steps that have taken out targets and are not restored yet
}

func (v *planValidator) validatePlan(d *DrillPlan) {
	p, at := v.p, v.at
	n := 0
	for _, exists := range []bool{len(d.Evacuate) > 0, d.Simulate != nil, len(d.Steps) > 0} {
		if exists {
			n++
		}
	}

	if n != 1 {
		p.Add(at, "a drill plan needs exactly one of evacuate, simulate or steps; found %d of these keys, which say what the drill does", n)
	}

	v.validateTargets(at+"/evacuate", d.Evacuate)
	if m := d.Simulate; m != nil {
		v.validateSimulation(at+"/simulate", m)
	}
	if d.LowerTTL != nil && len(d.Evacuate) == 0 {
		p.Add(at+"/lowerTTL", "lowerTTL applies only to evacuate plans; remove it from a plan with \"simulate\", or add a lowerTTL step to a plan with \"steps\"")
	}
	if (d.Ramp != nil || d.BackOver != 0) && len(d.Evacuate) == 0 {
		p.Add(at, `the keys "ramp" and "returnOver" apply only to evacuate plans, and this drill plan has no "evacuate"; remove them; if the plan has "steps", set "ramp" on its drain step and "over" on its restore step instead`)
	}

	v.validateRamp(at+"/ramp", d.Ramp)
	v.validateReturnTime(at+"/returnOver", d.BackOver)
	if len(d.Steps) > 0 && d.Hold != 0 {
		p.Add(at+"/hold", "the key \"hold\" applies only to plans with \"evacuate\" or \"simulate\"; in a plan with \"steps\", remove it and add a wait step")
	}

	validateOptionalDuration(p, at+"/hold", "hold", d.Hold, 0, MaxDrillDuration)
	validateOptionalDuration(p, at+"/expires", "expires", d.Expires, units.Duration(time.Minute), MaxDrillDuration)
	validateOptionalDuration(p, at+"/rto", "rto", d.RTO, units.Duration(time.Second), MaxDrillDuration)
	if len(d.Title) > MaxComment || strings.ContainsAny(d.Title, "\r\n") {
		p.Add(at+"/title", "the title must be one line of at most %d bytes", MaxComment)
	}
	if len(d.AbortWhen) > MaxAbortWhen {
		p.Add(at+"/abortWhen", `there are %d conditions in "abortWhen"; the limit is %d`, len(d.AbortWhen), MaxAbortWhen)
	}

	for i, text := range d.AbortWhen {
		if err := CheckCondition(text); err != nil {
			p.Add(fmt.Sprintf("%s/abortWhen/%d", at, i), "%v", err)
		}
	}

	if d.Approvals < 0 || d.Approvals > MaxApprovals {
		p.Add(at+"/approvals", "the number of approvals must be between 0 and %d, not %d", MaxApprovals, d.Approvals)
	}

	schedule.ValidateWindows(p, at+"/allowed", d.Allowed)
	schedule.ValidateWindows(p, at+"/blocked", d.Blocked)
	if s := d.Schedule; s != nil {
		validateOptionalDuration(p, at+"/schedule/jitter", "jitter", s.Jitter, 0, MaxDrillDuration)
		if sched, err := s.Parse(); err != nil {
			p.AddSyntax(at+"/schedule/cron", "%v", err)
		} else if sched.Next(time.Unix(0, 0).UTC()).IsZero() {
			p.AddSyntax(at+"/schedule/cron", "schedule %q never matches a date", s.Cron)
		}
	}

	v.validateSteps(d)
	if n == 1 && len(*p) == 0 {
		if need := minPlanDuration(d); d.Expires > 0 && need >= d.Expires {
			p.Add(at+"/expires", `the drill run would expire after %v, but its waits alone take %v; raise the "expires" setting to allow more time`, d.Expires, need)
		} else if need >= MaxDrillDuration {
			p.Add(at, "the drill plan's waits alone take %v, but a run can last at most %v; shorten the waits", need, MaxDrillDuration)
		}
	}
}

// validateRamp checks the ramp of a gradual drain.
func (v *planValidator) validateRamp(at string, r *RampPlan) {
	if r == nil {
		return
	}
	if _, err := r.Ramp(0); err != nil {
		v.p.Add(at, "%v", err)
	}

	for i, text := range r.PauseWhen {
		if err := CheckCondition(text); err != nil {
			v.p.Add(fmt.Sprintf("%s/pauseWhen/%d", at, i), "%v", err)
		}
	}

	if len(r.BackWhen) > 0 {
		v.p.Add(at+"/backWhen", `"backWhen" is not allowed in a drill, because a drill rolls back as a whole, not one step at a time; move this to the plan's abortWhen, the conditions that stop the drill`)
	}
}

// validateReturnTime checks the duration of a gradual restore.
func (v *planValidator) validateReturnTime(at string, d units.Duration) {
	if least := MinRampEvery * (EvenSteps - 1); d != 0 && (d < least || d > MaxRampOver) {
		v.p.Add(at, "the time for restoring traffic gradually, %v, must be between %v and %v; omit it to restore traffic immediately", d, least, MaxRampOver)
	}
}

// minPlanDuration returns the total time that a plan's waits and ramps take.
func minPlanDuration(d *DrillPlan) (all units.Duration) {
	longest := map[int]units.Duration{}
	for _, st := range d.Compile() {
		longest[st.Group] = max(longest[st.Group], st.MinDuration())
	}
	for _, w := range longest {
		all += w
	}
	return all
}

// validateOptionalDuration adds a problem unless v is 0 or between least and most.
func validateOptionalDuration(p *apierr.Problems, at, what string, v, least, most units.Duration) {
	if (v != 0 && v < least) || v > most || v < 0 {
		p.Add(at, "%s must be between %v and %v, not %v", what, least, most, v)
	}
}

func (v *planValidator) validateSimulation(at string, m *DrillSimulation) {
	n := 0
	for _, exists := range []bool{len(m.Outage) > 0, len(m.Down) > 0, m.Vantage != "", m.Nameserver != ""} {
		if exists {
			n++
		}
	}

	if n != 1 {
		v.p.Add(at, `the key "simulate" needs exactly one of outage, down, vantage or nameserver, but has %d; use "outage" to let the probes of targets time out, "down" to treat targets as down, "vantage" to ignore one node's probe results, or "nameserver" to stop one node answering DNS`, n)
	}

	v.validateTargets(at+"/outage", m.Outage)
	v.validateTargets(at+"/down", m.Down)
	v.validateNodeLabel(at+"/vantage", m.Vantage)
	v.validateNodeLabel(at+"/nameserver", m.Nameserver)
}

func (v *planValidator) validateNodeLabel(at, label string) {
	if label == "" {
		return
	}
	if err := apierr.CheckLabel(label); err != nil {
		v.p.Add(at, "%v", err)
	}
}

// validateTargets checks that each target is well formed, listed once, not a service, and contains an endpoint.
func (v *planValidator) validateTargets(at string, list []string) {
	if len(list) > MaxDrillTargets {
		v.p.Add(at, "there are %d targets; the limit is %d", len(list), MaxDrillTargets)
	}

	seen := map[string]bool{}
	for i, id := range list {
		where := fmt.Sprintf("%s/%d", at, i)
		t, err := ParseNamedTarget(id)
		switch {
		case err != nil:
			v.p.Add(where, "%v", err)
		case seen[id]:
			v.p.Add(where, "%s is listed more than once", id)
		case t.Kind == TargetService:
			v.p.Add(where, "a drill cannot take out a whole service (%s), because its clients would have nowhere to go; target a part of it, such as pool/NAME", id)
		case !v.c.hasEndpointIn(t):
			v.p.AddMissing(id, where, "there is no endpoint in %s", id)
		}
		seen[id] = true
	}
}

// hasEndpointIn reports whether any endpoint of the document is in the target.
func (c *Config) hasEndpointIn(t Target) bool {
	regions := map[string]*Region{}
	for i := range c.Regions {
		regions[c.Regions[i].Name] = &c.Regions[i]
	}

	for i := range c.Pools {
		for j := range c.Pools[i].Endpoints {
			e := &c.Pools[i].Endpoints[j]
			if t.Covers(regions[e.RegionOr(&c.Pools[i])], &c.Pools[i], e) {
				return true
			}
		}
	}
	return false
}

func (v *planValidator) validateSteps(d *DrillPlan) {
	v.names = map[string]bool{RestoreAll: true}
	n := 0
	for i := range d.Steps {
		at := fmt.Sprintf("%s/steps/%d", v.at, i)
		st := &d.Steps[i]
		if len(st.Parallel) == 0 {
			n++
			v.validateStep(at, st)
			continue
		}

		if st.kind() != "" || st.Timeout != 0 || st.OnFailure != "" {
			v.p.Add(at, "a parallel step cannot have other settings; set timeout and onFailure on the steps inside it")
		}

		for j := range st.Parallel {
			n++
			in := fmt.Sprintf("%s/parallel/%d", at, j)
			if len(st.Parallel[j].Parallel) > 0 {
				v.p.Add(in+"/parallel", "parallel steps cannot be nested")
				continue
			}
			v.validateStep(in, &st.Parallel[j])
		}
	}

	if n > MaxDrillSteps {
		v.p.Add(v.at+"/steps", "there are %d steps; the limit is %d", n, MaxDrillSteps)
	}
}

func (v *planValidator) validateStep(at string, st *DrillStep) {
	p := v.p
	if err := apierr.CheckLabel(st.Name); err != nil {
		p.Add(at+"/name", "%v", err)
	} else if v.names[st.Name] {
		p.Add(at+"/name", "the step name %q is already used or reserved", st.Name)
	}

	if st.kind() == "" {
		p.Add(at, "a step needs exactly one of lowerTTL, drain, outage, forceDown, ignoreVantage, silenceNode, window, untilBelow, restore, webhook, approvals, waitFor, wait or parallel")
	}

	v.validateTargets(at+"/lowerTTL", st.LowerTTL)
	v.validateTargets(at+"/drain", st.Drain)
	v.validateTargets(at+"/forceDown", st.ForceDown)
	v.validateTargets(at+"/outage", st.Outage)
	if len(st.Outage) > 0 && st.OnFailure == "continue" {
		p.Add(at+"/onFailure", `a drill cannot continue after an outage that its clients did not leave; remove "onFailure" from this step`)
	}
	if st.Ramp != nil && len(st.Drain) == 0 {
		p.Add(at+"/ramp", `the key "ramp" (move traffic gradually) applies only to drain steps; remove it from this step`)
	}
	if st.Over != 0 && st.Restore == "" {
		p.Add(at+"/over", "the key \"over\" applies only to restore steps; to drain gradually, set ramp on the drain step")
	}

	v.validateRamp(at+"/ramp", st.Ramp)
	v.validateReturnTime(at+"/over", st.Over)
	v.validateNodeLabel(at+"/ignoreVantage", st.IgnoreVantage)
	v.validateNodeLabel(at+"/silenceNode", st.SilenceNode)
	if st.Restore != "" && !v.names[st.Restore] {
		p.Add(at+"/restore", `no earlier step is named %q; set "restore" to the name of the earlier step that it should undo, or to "all"`, st.Restore)
	}

	v.names[st.Name] = true
	if st.ApprovalsNeeded < 0 || st.ApprovalsNeeded > MaxApprovals {
		p.Add(at+"/approvals", "the number of approvals must be between 1 and %d, not %d", MaxApprovals, st.ApprovalsNeeded)
	}

	v.validateUntilBelow(at+"/untilBelow", st)
	if err := CheckFloor(st.UntilBelow, st.Floor); err != nil {
		p.Add(at+"/floor", "%v", err)
	}

	if st.WaitFor != "" {
		if err := CheckWaitFor(st.WaitFor); err != nil {
			p.Add(at+"/waitFor", "%v", err)
		}
	}

	validateOptionalDuration(p, at+"/wait", "wait", st.Wait, units.Duration(time.Second), MaxDrillDuration)
	validateOptionalDuration(p, at+"/timeout", "timeout", st.Timeout, units.Duration(time.Second), MaxDrillDuration)
	validate.OneOf(p, at+"/onFailure", "onFailure", st.OnFailure, "", "abort", "continue")
	if st.Webhook != nil {
		st.Webhook.validate(at+"/webhook", p)
	}
}

func (w *DrillWebhook) validate(at string, p *apierr.Problems) {
	if err := notification.CheckReceiverURL(w.URL); err != nil {
		p.AddSyntax(at+"/url", "%v", err)
	}

	if w.Secret != nil {
		if err := apierr.CheckLabel(w.Secret.Secret); err != nil {
			p.Add(at+"/secret/secret", "%v", err)
		}
	}

	if len(w.Body) > MaxDrillWebhook || (w.Body != "" && !json.Valid([]byte(w.Body))) {
		p.Add(at+"/body", "the webhook's body must be valid JSON of at most %d bytes", MaxDrillWebhook)
	}
}

// CheckCondition returns an error unless text has the syntax of a condition. The objects that it names need not exist.
func CheckCondition(text string) error {
	if name, ok := strings.CutPrefix(text, "signal:"); ok {
		return apierr.CheckLabel(name)
	}
	if _, err := NewState().Condition(text, 0); err != nil && apierr.KindOf(err) == apierr.Invalid {
		return err
	}
	return nil
}

// CheckWaitFor returns an error unless text is a valid value of DrillStep.WaitFor.
func CheckWaitFor(text string) error {
	if id, ok := strings.CutPrefix(text, "up:"); ok {
		_, err := ParseNamedTarget(id)
		return err
	}
	if name, ok := strings.CutPrefix(text, "signal:"); ok {
		return apierr.CheckLabel(name)
	}
	return message.Errorf("cannot wait for %q; use up:pool/NAME, up:region/NAME, up:endpoint/POOL/NAME or signal:NAME", text)
}
