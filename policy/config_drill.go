package policy

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/schedule"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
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
	Name      string            `json:"name"`
	Owner     *string           `json:"owner,omitempty"` // who manages it; see OwnerName
	Title     string            `json:"title,omitempty"`
	Evacuate  []string          `json:"evacuate,omitempty"` // targets to drain
	Simulate  *DrillSimulation  `json:"simulate,omitempty"`
	Steps     []DrillStep       `json:"steps,omitempty"`
	Hold      units.Duration    `json:"hold,omitempty"`       // default 15m; not with steps
	LowerTTL  *bool             `json:"lowerTTL,omitempty"`   // default true with evacuate
	Ramp      *RampPlan         `json:"ramp,omitempty"`       // with evacuate; nil drains at once
	BackOver  units.Duration    `json:"returnOver,omitempty"` // with evacuate: how long traffic takes to return; 0 for at once
	Expires   units.Duration    `json:"expires,omitempty"`    // deadline of a run, counted from its first step
	AbortWhen []string          `json:"abortWhen,omitempty"`
	Allowed   []schedule.Window `json:"allowed,omitempty"` // a run starts only within one of these
	Blocked   []schedule.Window `json:"blocked,omitempty"` // a run never starts within one of these
	Approvals int               `json:"approvals,omitempty"`
	RTO       units.Duration    `json:"rto,omitempty"` // objective for the time from the start of the evacuation to the last answer with the target
	Schedule  *schedule.Drill   `json:"schedule,omitempty"`
	Practice  bool              `json:"practice,omitempty"` // every run is a practice run
}

// DrillSimulation is a simulated failure. Exactly one field is set.
type DrillSimulation struct {
	Down       []string `json:"down,omitempty"`       // targets that count as down
	Vantage    string   `json:"vantage,omitempty"`    // label of a node whose reports are ignored
	Nameserver string   `json:"nameserver,omitempty"` // label of a node that stops answering DNS
	Outage     []string `json:"outage,omitempty"`     // targets whose probes time out; from feature.Outages
}

// DrillStep is one step of a drill plan. It sets exactly one action, besides Name and the options Floor, Ramp, Over,
// Timeout and OnFailure.
type DrillStep struct {
	Name            string         `json:"name"`
	LowerTTL        []string       `json:"lowerTTL,omitempty"` // targets whose services switch to their minimum TTL
	Drain           []string       `json:"drain,omitempty"`
	ForceDown       []string       `json:"forceDown,omitempty"`
	Outage          []string       `json:"outage,omitempty"` // from feature.Outages
	IgnoreVantage   string         `json:"ignoreVantage,omitempty"`
	SilenceNode     string         `json:"silenceNode,omitempty"`
	Window          bool           `json:"window,omitempty"`     // wait until the TTL window has closed
	UntilBelow      string         `json:"untilBelow,omitempty"` // also wait until less than this share of the traffic remains: "1%"
	Floor           float64        `json:"floor,omitempty"`      // with untilBelow: a rate that may remain whatever its share is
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

// Targets returns the targets that the plan takes out of service, in the order of its steps.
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
		add(p.Simulate.Outage)
	}

	for i := range p.Steps {
		for _, st := range p.Steps[i].flatten() {
			add(st.Targets())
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
		case len(m.Outage) > 0:
			one(DrillStep{Name: "outage", Outage: m.Outage}, "")
		case len(m.Down) > 0:
			one(DrillStep{Name: "force-down", ForceDown: m.Down}, "")
		case m.Vantage != "":
			one(DrillStep{Name: "ignore-vantage", IgnoreVantage: m.Vantage}, "")
		default:
			one(DrillStep{Name: "silence-node", SilenceNode: m.Nameserver}, "")
		}
	}

	answers := p.Simulate == nil || len(p.Targets()) > 0 // whether the drill changes answers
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

// Targets returns the targets that the step takes out of service.
func (st *DrillStep) Targets() []string { return slices.Concat(st.Drain, st.ForceDown, st.Outage) }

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
		StepUntilBelow: st.UntilBelow != "", StepOutage: len(st.Outage) > 0,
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
	StepOutage: DrillDraining,
}
