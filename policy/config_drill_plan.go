package policy

import (
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/internal/statehash"
	"github.com/meridian-gtm/meridian/policy/internal/validate"
	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/policy/secrets"
	"github.com/meridian-gtm/meridian/policy/units"
)

// Limits and defaults of drills.
const (
	MaxDrillPlans    = 100
	MaxDrillSteps    = 64 // per plan, including parallel steps
	MaxDrillTargets  = 50 // per step
	MaxDrillRuns     = 200
	MaxDrillNotes    = 300 // entries in a run's timeline
	MaxDrillDuration = units.Duration(24 * time.Hour)
	MaxDrillText     = 2000 // bytes of a problem, a reason or a note
	MaxDrillWebhook  = 16 << 10
	DefaultDrillHold = units.Duration(15 * time.Minute)
)

// DrillPlan configures a drill. Exactly one of Evacuate, Simulate and Steps is set.
type DrillPlan struct {
	Name      string           `json:"name"`
	Title     string           `json:"title,omitempty"`
	Evacuate  []string         `json:"evacuate,omitempty"` // targets to drain
	Simulate  *DrillSimulation `json:"simulate,omitempty"`
	Steps     []DrillStep      `json:"steps,omitempty"`
	Hold      units.Duration   `json:"hold,omitempty"`       // default 15m; not with steps
	LowerTTL  *bool            `json:"lowerTTL,omitempty"`   // default true with evacuate
	Ramp      *RampPlan        `json:"ramp,omitempty"`       // with evacuate; nil drains at once
	BackOver  units.Duration   `json:"returnOver,omitempty"` // with evacuate: how long traffic takes to return; 0 for at once
	Expires   units.Duration   `json:"expires,omitempty"`    // deadline of a run, counted from its first step
	AbortWhen []string         `json:"abortWhen,omitempty"`
	Allowed   []TimeWindow     `json:"allowed,omitempty"` // a run starts only within one of these
	Blocked   []TimeWindow     `json:"blocked,omitempty"` // a run never starts within one of these
	Approvals int              `json:"approvals,omitempty"`
	RTO       units.Duration   `json:"rto,omitempty"` // objective for the time from the start of the evacuation to the last answer with the target
	Schedule  *DrillSchedule   `json:"schedule,omitempty"`
	Practice  bool             `json:"practice,omitempty"` // every run is a practice run
}

// DrillSimulation is a simulated failure. Exactly one field is set.
type DrillSimulation struct {
	Down       []string `json:"down,omitempty"`       // targets that count as down
	Vantage    string   `json:"vantage,omitempty"`    // label of a node whose reports are ignored
	Nameserver string   `json:"nameserver,omitempty"` // label of a node that stops answering DNS
}

// DrillSchedule starts runs of a drill plan automatically.
type DrillSchedule struct {
	Cron   string         `json:"cron"`             // five fields, in UTC
	Jitter units.Duration `json:"jitter,omitempty"` // maximum delay added to each start
}

// DrillStep is one step of a drill plan. It sets exactly one action, besides Name and the options Ramp, Over, Timeout
// and OnFailure.
type DrillStep struct {
	Name            string         `json:"name"`
	LowerTTL        []string       `json:"lowerTTL,omitempty"` // targets whose services switch to their minimum TTL
	Drain           []string       `json:"drain,omitempty"`
	ForceDown       []string       `json:"forceDown,omitempty"`
	IgnoreVantage   string         `json:"ignoreVantage,omitempty"`
	SilenceNode     string         `json:"silenceNode,omitempty"`
	Window          bool           `json:"window,omitempty"`     // wait until the TTL window has closed
	UntilBelow      string         `json:"untilBelow,omitempty"` // also wait until less than this share of the traffic remains: "1%"
	Restore         string         `json:"restore,omitempty"`    // the name of a step to undo, or "all"
	Ramp            *RampPlan      `json:"ramp,omitempty"`       // with drain: drain gradually; nil for at once
	Over            units.Duration `json:"over,omitempty"`       // with restore: restore gradually over this time; 0 for at once
	Webhook         *DrillWebhook  `json:"webhook,omitempty"`
	ApprovalsNeeded int            `json:"approvals,omitempty"` // wait for this many approvals
	WaitFor         string         `json:"waitFor,omitempty"`   // "up:pool/web", "signal:NAME"
	Wait            units.Duration `json:"wait,omitempty"`
	Parallel        []DrillStep    `json:"parallel,omitempty"` // steps that run together; cannot be nested
	Timeout         units.Duration `json:"timeout,omitempty"`
	OnFailure       string         `json:"onFailure,omitempty"` // "abort" (default) or "continue"
	preflight       bool
}

// DrillWebhook is an HTTP call made by a drill step or a switchover. The response must have a 2xx status.
type DrillWebhook struct {
	URL    string       `json:"url"`
	Secret *secrets.Ref `json:"secret,omitempty"` // signs the request
	Body   string       `json:"body,omitempty"`   // JSON; by default it identifies the drill and the step
}

// Targets returns the targets that the plan drains or forces down, in the order of its steps.
func (p *DrillPlan) Targets() (list []string) {
	add := func(more []string) {
		for _, t := range more {
			if !slices.Contains(list, t) {
				list = append(list, t)
			}
		}
	}
	add(p.Evacuate)
	if p.Simulate != nil {
		add(p.Simulate.Down)
	}
	for i := range p.Steps {
		for _, st := range p.Steps[i].flatten() {
			add(st.Drain)
			add(st.ForceDown)
		}
	}
	return list
}

// MaxDuration returns the longest time that a run of the plan may take.
func (p *DrillPlan) MaxDuration() units.Duration {
	if p.Expires > 0 {
		return p.Expires
	}
	all := units.Duration(0)
	for _, st := range p.Compile() {
		all += st.MinDuration()
	}
	return min(2*all+units.Duration(30*time.Minute), MaxDrillDuration)
}

// Compile expands the plan into the steps of a run, so that one engine runs every form of plan.
func (p *DrillPlan) Compile() (list []DrillStepRun) {
	group := 0
	add := func(steps ...DrillStepRun) {
		for _, st := range steps {
			st.Group = group
			st.Kind = st.kind()
			if st.Phase == "" {
				st.Phase = phaseOfStep[st.Kind]
			}
			list = append(list, st)
		}
		group++
	}
	one := func(st DrillStep, phase string) { add(DrillStepRun{DrillStep: st, Phase: phase}) }
	if p.Approvals > 0 {
		one(DrillStep{Name: "approval", ApprovalsNeeded: p.Approvals, Timeout: MaxDrillDuration}, DrillApproval)
	}
	one(DrillStep{Name: "preflight", preflight: true}, "")
	if len(p.Steps) > 0 {
		for i := range p.Steps {
			var together []DrillStepRun
			for _, st := range p.Steps[i].flatten() {
				together = append(together, DrillStepRun{DrillStep: st})
			}
			add(together...)
		}
		one(DrillStep{Name: "restore-all", Restore: RestoreAll}, "") // in case the plan leaves something unrestored
		return list
	}
	if len(p.Evacuate) > 0 {
		if p.LowerTTL == nil || *p.LowerTTL {
			one(DrillStep{Name: "lower-ttl", LowerTTL: p.Evacuate}, "")
		}
		one(DrillStep{Name: "drain", Drain: p.Evacuate, Ramp: p.Ramp}, "")
	} else if m := p.Simulate; m != nil {
		switch {
		case len(m.Down) > 0:
			one(DrillStep{Name: "force-down", ForceDown: m.Down}, "")
		case m.Vantage != "":
			one(DrillStep{Name: "ignore-vantage", IgnoreVantage: m.Vantage}, "")
		default:
			one(DrillStep{Name: "silence-node", SilenceNode: m.Nameserver}, "")
		}
	}
	answers := p.Simulate == nil || len(p.Simulate.Down) > 0 // whether the drill changes answers
	if answers {
		one(DrillStep{Name: "window", Window: true}, "")
	}
	hold := p.Hold
	if hold == 0 {
		hold = DefaultDrillHold
	}
	one(DrillStep{Name: "hold", Wait: hold}, DrillHolding)
	one(DrillStep{Name: "restore", Restore: RestoreAll, Over: p.BackOver}, "")
	if answers {
		one(DrillStep{Name: "recover", Window: true}, DrillRecovering)
	}
	return list
}

// Nodes returns the labels of the nodes that the plan silences or ignores.
func (p *DrillPlan) Nodes() (labels []string) {
	for _, st := range p.Compile() {
		for _, n := range []string{st.IgnoreVantage, st.SilenceNode} {
			if n != "" {
				labels = append(labels, n)
			}
		}
	}
	return labels
}

// Secrets iterates over the secrets that the plan refers to, each with its JSON pointer.
func (d *DrillPlan) Secrets() iter.Seq2[string, *secrets.Ref] {
	return func(yield func(string, *secrets.Ref) bool) {
		for i := range d.Steps {
			at := fmt.Sprintf("/steps/%d", i)
			if w := d.Steps[i].Webhook; w != nil && w.Secret != nil && !yield(at+"/webhook/secret/secret", w.Secret) {
				return
			}
			for j := range d.Steps[i].Parallel {
				if w := d.Steps[i].Parallel[j].Webhook; w != nil && w.Secret != nil && !yield(fmt.Sprintf("%s/parallel/%d/webhook/secret/secret", at, j), w.Secret) {
					return
				}
			}
		}
	}
}

// flatten returns the step's parallel steps, or the step itself if it has none.
func (st *DrillStep) flatten() []DrillStep {
	if len(st.Parallel) > 0 {
		return st.Parallel
	}
	return []DrillStep{*st}
}

// MinDuration returns the minimum duration of the step according to the plan.
func (st *DrillStep) MinDuration() units.Duration {
	all := st.Wait + st.Over
	if st.Ramp != nil {
		all += st.Ramp.Over // the sum of the even steps would be a few nanoseconds short
		if n := len(st.Ramp.Steps); n > 0 {
			all += st.Ramp.Every * units.Duration(n-1)
		}
	}
	return all
}

// kind returns the kind of the step, or "" if it sets no action or several.
func (st *DrillStep) kind() (kind string) {
	for k, is := range map[string]bool{
		StepApproval: st.ApprovalsNeeded != 0, StepPreflight: st.preflight, StepLowerTTL: len(st.LowerTTL) > 0, StepDrain: len(st.Drain) > 0,
		StepForceDown: len(st.ForceDown) > 0, StepVantage: st.IgnoreVantage != "", StepSilence: st.SilenceNode != "", StepWindow: st.Window,
		StepRestore: st.Restore != "", StepWebhook: st.Webhook != nil, StepWaitFor: st.WaitFor != "", StepWait: st.Wait != 0,
		StepUntilBelow: st.UntilBelow != "",
	} {
		switch {
		case is && kind != "":
			return ""
		case is:
			kind = k
		}
	}
	return kind
}

// RestoreAll is the value of DrillStep.Restore that undoes all steps.
const RestoreAll = "all"

// phaseOfStep maps each kind of step to the phase that the run has during it.
var phaseOfStep = map[string]string{
	StepApproval: DrillApproval, StepPreflight: DrillPreflight, StepLowerTTL: DrillLowering, StepDrain: DrillDraining, StepForceDown: DrillDraining,
	StepVantage: DrillDraining, StepSilence: DrillDraining, StepWindow: DrillWindow, StepRestore: DrillRestoring,
	StepWebhook: DrillRunning, StepWaitFor: DrillRunning, StepWait: DrillHolding, StepUntilBelow: DrillWindow,
}

// Next returns the first scheduled time after the given one, without jitter. The result is false if there is none
// within five years.
func (d DrillSchedule) Next(after time.Time) (time.Time, bool) {
	s, err := d.parse()
	if err != nil {
		return time.Time{}, false
	}
	next := s.Next(after.UTC())
	return next, !next.IsZero()
}

// parse parses the five-field cron expression. It rejects time zones and descriptors such as @daily.
func (d DrillSchedule) parse() (cron.Schedule, error) {
	if strings.ContainsAny(d.Cron, "=@") || len(strings.Fields(d.Cron)) != 5 || len(d.Cron) > 200 {
		return nil, message.Errorf(`%q needs five fields: minute, hour, day of month, month and day of week in UTC, as in "0 9 * * 2"`, d.Cron)
	}
	s, err := cron.ParseStandard(d.Cron)
	if err != nil {
		return nil, message.Errorf(`cannot parse %q: %v; use minute, hour, day of month, month and day of week in UTC, as in "0 9 * * 2"`, d.Cron, err)
	}
	return s, nil
}

// AddJitter adds the jitter to a scheduled time. The jitter is a hash of the plan's name and that time, so every leader
// computes the same result.
func (d DrillSchedule) AddJitter(plan string, instant time.Time) time.Time {
	if d.Jitter <= 0 {
		return instant
	}
	return instant.Add(time.Duration(statehash.Bytes(plan, []byte(instant.UTC().Format(time.RFC3339))) % uint64(d.Jitter)))
}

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
		p.Add(at, "a drill plan needs exactly one of evacuate, simulate or steps; found %d", n)
	}
	v.validateTargets(at+"/evacuate", d.Evacuate)
	if m := d.Simulate; m != nil {
		v.validateSimulation(at+"/simulate", m)
	}
	if d.LowerTTL != nil && len(d.Evacuate) == 0 {
		p.Add(at+"/lowerTTL", "lowerTTL applies only to evacuate; a simulated failure comes without warning, and steps use a lowerTTL step")
	}
	if (d.Ramp != nil || d.BackOver != 0) && len(d.Evacuate) == 0 {
		p.Add(at, "ramp and returnOver apply only to evacuate; a simulated failure is immediate, and steps use ramp (on drain) and over (on restore)")
	}
	v.validateRamp(at+"/ramp", d.Ramp)
	v.validateReturnTime(at+"/returnOver", d.BackOver)
	if len(d.Steps) > 0 && d.Hold != 0 {
		p.Add(at+"/hold", "hold applies only to evacuate and simulate; with steps, add a wait step")
	}
	validateOptionalDuration(p, at+"/hold", "hold", d.Hold, 0, MaxDrillDuration)
	validateOptionalDuration(p, at+"/expires", "expires", d.Expires, units.Duration(time.Minute), MaxDrillDuration)
	validateOptionalDuration(p, at+"/rto", "rto", d.RTO, units.Duration(time.Second), MaxDrillDuration)
	if len(d.Title) > MaxComment || strings.ContainsAny(d.Title, "\r\n") {
		p.Add(at+"/title", "the title must be one line of at most %d bytes", MaxComment)
	}
	if len(d.AbortWhen) > MaxAbortWhen {
		p.Add(at+"/abortWhen", "there are %d conditions; the limit is %d", len(d.AbortWhen), MaxAbortWhen)
	}
	for i, text := range d.AbortWhen {
		if err := CheckCondition(text); err != nil {
			p.Add(fmt.Sprintf("%s/abortWhen/%d", at, i), "%v", err)
		}
	}
	if d.Approvals < 0 || d.Approvals > MaxApprovals {
		p.Add(at+"/approvals", "the number of approvals must be between 0 and %d, not %d", MaxApprovals, d.Approvals)
	}
	ValidateWindows(p, at+"/allowed", d.Allowed)
	ValidateWindows(p, at+"/blocked", d.Blocked)
	if s := d.Schedule; s != nil {
		validateOptionalDuration(p, at+"/schedule/jitter", "jitter", s.Jitter, 0, MaxDrillDuration)
		if sched, err := s.parse(); err != nil {
			p.AddSyntax(at+"/schedule/cron", "%v", err)
		} else if sched.Next(time.Unix(0, 0).UTC()).IsZero() {
			p.AddSyntax(at+"/schedule/cron", "schedule %q never matches a date", s.Cron)
		}
	}
	v.validateSteps(d)
	if n == 1 && len(*p) == 0 {
		if need := minPlanDuration(d); d.Expires > 0 && need >= d.Expires {
			p.Add(at+"/expires", "the run would expire after %v, but its waits alone take %v; allow more time", d.Expires, need)
		} else if need >= MaxDrillDuration {
			p.Add(at, "the waits alone take %v, but a run can last at most %v", need, MaxDrillDuration)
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
		v.p.Add(at+"/backWhen", "a drill rolls back as a whole; move this to the plan's abortWhen")
	}
}

// validateReturnTime checks the duration of a gradual restore.
func (v *planValidator) validateReturnTime(at string, d units.Duration) {
	if least := MinRampEvery * (EvenSteps - 1); d != 0 && (d < least || d > MaxRampOver) {
		v.p.Add(at, "%v must be between %v and %v; omit it to restore traffic immediately", d, least, MaxRampOver)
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
	if v != 0 && v < least || v > most || v < 0 {
		p.Add(at, "%s must be between %v and %v, not %v", what, least, most, v)
	}
}

func (v *planValidator) validateSimulation(at string, m *DrillSimulation) {
	n := 0
	for _, exists := range []bool{len(m.Down) > 0, m.Vantage != "", m.Nameserver != ""} {
		if exists {
			n++
		}
	}
	if n != 1 {
		v.p.Add(at, "simulate needs exactly one of down, vantage or nameserver; found %d", n)
	}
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
		t, err := ParseTarget(id)
		switch {
		case err != nil:
			v.p.Add(where, "%v", err)
		case seen[id]:
			v.p.Add(where, "%s is listed more than once", id)
		case t.Kind == "service":
			v.p.Add(where, "a drill cannot take out a whole service (%s), because its clients would have nowhere to go; target a part of it, such as pool/NAME", id)
		case !v.c.hasEndpointIn(t):
			v.p.Add(where, "there is no endpoint in %s", id)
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
		p.Add(at, "a step needs exactly one of lowerTTL, drain, forceDown, ignoreVantage, silenceNode, window, untilBelow, restore, webhook, approvals, waitFor, wait or parallel")
	}
	v.validateTargets(at+"/lowerTTL", st.LowerTTL)
	v.validateTargets(at+"/drain", st.Drain)
	v.validateTargets(at+"/forceDown", st.ForceDown)
	if st.Ramp != nil && len(st.Drain) == 0 {
		p.Add(at+"/ramp", "ramp applies only to drain")
	}
	if st.Over != 0 && st.Restore == "" {
		p.Add(at+"/over", "over applies only to restore; use ramp for a gradual drain")
	}
	v.validateRamp(at+"/ramp", st.Ramp)
	v.validateReturnTime(at+"/over", st.Over)
	v.validateNodeLabel(at+"/ignoreVantage", st.IgnoreVantage)
	v.validateNodeLabel(at+"/silenceNode", st.SilenceNode)
	if st.Restore != "" && !v.names[st.Restore] {
		p.Add(at+"/restore", "no earlier step is named %q; use the name of an earlier step, or all", st.Restore)
	}
	v.names[st.Name] = true
	if st.ApprovalsNeeded < 0 || st.ApprovalsNeeded > MaxApprovals {
		p.Add(at+"/approvals", "the number of approvals must be between 1 and %d, not %d", MaxApprovals, st.ApprovalsNeeded)
	}
	v.validateUntilBelow(at+"/untilBelow", st)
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
	if err := CheckReceiverURL(w.URL); err != nil {
		p.AddSyntax(at+"/url", "%v", err)
	}
	if w.Secret != nil {
		if err := apierr.CheckLabel(w.Secret.Secret); err != nil {
			p.Add(at+"/secret/secret", "%v", err)
		}
	}
	if len(w.Body) > MaxDrillWebhook || w.Body != "" && !json.Valid([]byte(w.Body)) {
		p.Add(at+"/body", "expected JSON of at most %d bytes", MaxDrillWebhook)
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
		_, err := ParseTarget(id)
		return err
	}
	if name, ok := strings.CutPrefix(text, "signal:"); ok {
		return apierr.CheckLabel(name)
	}
	return message.Errorf("cannot wait for %q; use up:pool/NAME, up:region/NAME, up:endpoint/POOL/NAME or signal:NAME", text)
}

// TimeWindow is a period in UTC. It either recurs on some weekdays between two times of day, possibly across midnight,
// or occurs once between two timestamps.
type TimeWindow struct {
	Days []string `json:"days,omitempty"` // "mon" to "sun": the days on which it begins; default every day
	From string   `json:"from"`           // "22:00", or RFC 3339
	To   string   `json:"to"`             // same format as From; exclusive
}

// Weekdays lists the day names that a TimeWindow accepts, indexed by time.Weekday.
var Weekdays = []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}

// MaxWindows is the maximum length of a list of TimeWindows.
const MaxWindows = 50

// Contains reports whether the time is within the window.
func (w TimeWindow) Contains(at time.Time) bool {
	at = at.UTC()
	if from, err := time.Parse(time.RFC3339, w.From); err == nil {
		to, err := time.Parse(time.RFC3339, w.To)
		return err == nil && !at.Before(from) && at.Before(to)
	}
	from, err1 := parseWindowTime(w.From)
	to, err2 := parseWindowTime(w.To)
	if err1 != nil || err2 != nil {
		return false
	}
	day := func(back int) bool {
		name := Weekdays[(int(at.Weekday())-back+7)%7]
		return len(w.Days) == 0 || slices.Contains(w.Days, name)
	}
	now := time.Duration(at.Hour())*time.Hour + time.Duration(at.Minute())*time.Minute + time.Duration(at.Second())*time.Second
	if from < to {
		return day(0) && from <= now && now < to
	}
	return day(0) && now >= from || day(1) && now < to
}

// String formats the window on one line.
func (w TimeWindow) String() string {
	if len(w.Days) == 0 {
		return w.From + " to " + w.To + " UTC"
	}
	return strings.Join(w.Days, ", ") + " " + w.From + " to " + w.To + " UTC"
}

// parseWindowTime parses a time of day such as "22:30" into the time since midnight. "24:00" is the end of the day.
func parseWindowTime(text string) (time.Duration, error) {
	if text == "24:00" {
		return 24 * time.Hour, nil
	}
	t, err := time.Parse("15:04", text)
	if err != nil || len(text) != 5 {
		return 0, message.Errorf("%q is not a time of day; use the form 22:00 (UTC)", text)
	}
	return time.Duration(t.Hour())*time.Hour + time.Duration(t.Minute())*time.Minute, nil
}

// ValidateWindows adds the problems of a list of windows to p.
func ValidateWindows(p *apierr.Problems, at string, list []TimeWindow) {
	if len(list) > MaxWindows {
		p.Add(at, "there are %d windows; the limit is %d", len(list), MaxWindows)
	}
	for i, w := range list {
		w.validate(p, fmt.Sprintf("%s/%d", at, i))
	}
}

func (w TimeWindow) validate(p *apierr.Problems, at string) {
	for i, d := range w.Days {
		if !slices.Contains(Weekdays, d) {
			p.Add(fmt.Sprintf("%s/days/%d", at, i), "%q is not a day; use one of %s", d, strings.Join(Weekdays, ", "))
		}
	}
	if from, err := time.Parse(time.RFC3339, w.From); err == nil {
		to, err := time.Parse(time.RFC3339, w.To)
		switch {
		case err != nil:
			p.Add(at+"/to", "%q must be a timestamp, like the window's start; use the form 2026-12-24T00:00:00Z", w.To)
		case !from.Before(to):
			p.Add(at+"/to", "the window's end (%s) must be after its start (%s)", w.To, w.From)
		case len(w.Days) > 0:
			p.Add(at+"/days", "days apply only to windows with times of day, not to one-time windows")
		}
		return
	}
	from, err := parseWindowTime(w.From)
	if err != nil {
		p.Add(at+"/from", "%v, or a timestamp (2026-12-24T00:00:00Z)", err)
		return
	}
	to, err := parseWindowTime(w.To)
	if err != nil {
		p.Add(at+"/to", "%v", err)
	} else if from == to {
		p.Add(at+"/to", `the window starts and ends at the same time; for a whole day, use from: "00:00", to: "24:00"`)
	}
}
