package policy

import (
	"slices"
	"time"
)

// Limits and defaults of drills.
const (
	MaxDrillPlans    = 100
	MaxDrillSteps    = 64 // per plan, including parallel steps
	MaxDrillTargets  = 50 // per step
	MaxDrillRuns     = 200
	MaxDrillNotes    = 300 // entries in a run's timeline
	MaxDrill         = Duration(24 * time.Hour)
	MaxDrillText     = 2000 // bytes of a problem, a reason or a note
	MaxDrillWebhook  = 16 << 10
	DefaultDrillHold = Duration(15 * time.Minute)
)

// DrillGrace is how long past a drill's deadline a node keeps applying the drill's effects if it has not learned that
// the drill ended.
const DrillGrace = Duration(5 * time.Second)

// DrillPlan configures a drill. Exactly one of Evacuate, Simulate and Steps is set.
type DrillPlan struct {
	Name      string           `json:"name"`
	Title     string           `json:"title,omitempty"`
	Evacuate  []string         `json:"evacuate,omitempty"` // targets to drain
	Simulate  *DrillSimulation `json:"simulate,omitempty"`
	Steps     []DrillStep      `json:"steps,omitempty"`
	Hold      Duration         `json:"hold,omitempty"`       // default 15m; not with steps
	LowerTTL  *bool            `json:"lowerTTL,omitempty"`   // default true with evacuate
	Ramp      *RampPlan        `json:"ramp,omitempty"`       // with evacuate; nil drains at once
	BackOver  Duration         `json:"returnOver,omitempty"` // with evacuate: how long traffic takes to return; 0 for at once
	Expires   Duration         `json:"expires,omitempty"`    // deadline of a run, counted from its first step
	AbortWhen []string         `json:"abortWhen,omitempty"`
	Allowed   []TimeWindow     `json:"allowed,omitempty"` // a run starts only within one of these
	Blocked   []TimeWindow     `json:"blocked,omitempty"` // a run never starts within one of these
	Approvals int              `json:"approvals,omitempty"`
	RTO       Duration         `json:"rto,omitempty"` // objective for the time from the start of the evacuation to the last answer with the target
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
	Cron   string   `json:"cron"`             // five fields, in UTC
	Jitter Duration `json:"jitter,omitempty"` // maximum delay added to each start
}

// DrillStep is one step of a drill plan. It sets exactly one action, besides Name and the options Ramp, Over, Timeout
// and OnFailure.
type DrillStep struct {
	Name            string        `json:"name"`
	LowerTTL        []string      `json:"lowerTTL,omitempty"` // targets whose services switch to their minimum TTL
	Drain           []string      `json:"drain,omitempty"`
	ForceDown       []string      `json:"forceDown,omitempty"`
	IgnoreVantage   string        `json:"ignoreVantage,omitempty"`
	SilenceNode     string        `json:"silenceNode,omitempty"`
	Window          bool          `json:"window,omitempty"`  // wait until the TTL window has closed
	Restore         string        `json:"restore,omitempty"` // the name of a step to undo, or "all"
	Ramp            *RampPlan     `json:"ramp,omitempty"`    // with drain: drain gradually; nil for at once
	Over            Duration      `json:"over,omitempty"`    // with restore: restore gradually over this time; 0 for at once
	Webhook         *DrillWebhook `json:"webhook,omitempty"`
	ApprovalsNeeded int           `json:"approvals,omitempty"` // wait for this many approvals
	WaitFor         string        `json:"waitFor,omitempty"`   // "up:pool/web", "signal:NAME"
	Wait            Duration      `json:"wait,omitempty"`
	Parallel        []DrillStep   `json:"parallel,omitempty"` // steps that run together; cannot be nested
	Timeout         Duration      `json:"timeout,omitempty"`
	OnFailure       string        `json:"onFailure,omitempty"` // "abort" (default) or "continue"
	preflight       bool
}

// DrillWebhook is an HTTP call made by a drill step or a switchover. The response must have a 2xx status.
type DrillWebhook struct {
	URL    string     `json:"url"`
	Secret *SecretRef `json:"secret,omitempty"` // signs the request
	Body   string     `json:"body,omitempty"`   // JSON; by default it identifies the drill and the step
}

// The phases of a drill, in order. DrillDone and those after it are final.
const (
	DrillApproval   = "waiting-approval"
	DrillPreflight  = "preflight"
	DrillLowering   = "lowering"
	DrillDraining   = "draining"
	DrillWindow     = "window"
	DrillHolding    = "holding"
	DrillRunning    = "running" // in a step that has no phase of its own
	DrillRestoring  = "restoring"
	DrillRecovering = "recovering"
	DrillDone       = "done"
	DrillAborted    = "aborted"
	DrillFailed     = "failed"
	DrillSkipped    = "skipped"
	DrillExpired    = "expired"
)

// DrillEnds lists the final phases of a drill.
var DrillEnds = []string{DrillDone, DrillAborted, DrillFailed, DrillSkipped, DrillExpired}

// Drill is one run of a drill plan.
type Drill struct {
	ID        string         `json:"id"`   // "d17"
	Plan      DrillPlan      `json:"plan"` // a copy from when the run was created
	Actor     string         `json:"actor"`
	Reason    string         `json:"reason,omitempty"`
	Due       int64          `json:"due,omitempty"` // the scheduled start; 0 if started on demand
	Practice  bool           `json:"practice,omitempty"`
	Phase     string         `json:"phase"`
	Seq       uint64         `json:"seq"` // increases with each advance, for compare-and-set
	CreatedAt int64          `json:"createdAt"`
	StartedAt int64          `json:"startedAt,omitempty"` // start of the first step after the approval
	PhaseAt   int64          `json:"phaseAt"`
	EndedAt   int64          `json:"endedAt,omitempty"`
	ExpiresAt int64          `json:"expiresAt"`
	Steps     []DrillStepRun `json:"steps"`
	Checks    []DrillCheck   `json:"checks,omitempty"` // preflight results
	Code      string         `json:"code,omitempty"`   // why it did not succeed
	Problem   string         `json:"problem,omitempty"`
	Why       *Reason        `json:"why,omitempty"` // from FeatureCodes
	Timeline  []DrillNote    `json:"timeline,omitempty"`
	Vantages  []string       `json:"vantages,omitempty"` // vantages whose reports are currently ignored
	Silent    []string       `json:"silent,omitempty"`   // nodes that currently answer no queries
	Reported  bool           `json:"reported,omitempty"` // its EvacuationReport exists
	Led       string         `json:"led,omitempty"`      // label of the leader that last advanced it
}

// DrillStepRun is the progress of one step in a run. Parallel steps have the same Group.
type DrillStepRun struct {
	DrillStep
	Group     int             `json:"group"`
	Phase     string          `json:"phase"` // the run's phase during this step
	State     string          `json:"state,omitempty"`
	StartedAt int64           `json:"startedAt,omitempty"`
	EndedAt   int64           `json:"endedAt,omitempty"`
	Until     int64           `json:"until,omitempty"` // when the step ends, if known
	Index     uint64          `json:"index,omitempty"` // log index of the change that started it
	Controls  []string        `json:"controls,omitempty"`
	Approvals []DrillApproved `json:"approvedBy,omitempty"`
	Code      int             `json:"code,omitempty"` // HTTP status of a webhook's last answer
	Problem   string          `json:"problem,omitempty"`
	Why       *Reason         `json:"why,omitempty"`   // from FeatureCodes
	Nodes     []string        `json:"nodes,omitempty"` // nodes that cannot be reached
	Restored  bool            `json:"restored,omitempty"`
	Returning bool            `json:"returning,omitempty"` // it is being restored gradually
	Kind      string          `json:"kind"`
}

// The states of a step. A step that has not started has the state "".
const (
	StepRunning = "running"
	StepDone    = "done"
	StepFailed  = "failed"
	StepSkipped = "skipped"
	StepWould   = "would" // in a practice run: the step would have run at this point
)

// The kinds of a step.
const (
	StepApproval  = "approval"
	StepPreflight = "preflight"
	StepLowerTTL  = "lower-ttl"
	StepDrain     = "drain"
	StepForceDown = "force-down"
	StepVantage   = "ignore-vantage"
	StepSilence   = "silence-node"
	StepWindow    = "window"
	StepRestore   = "restore"
	StepWebhook   = "webhook"
	StepWaitFor   = "wait-for"
	StepWait      = "wait"
)

// DrillApproved records one approval of a drill step.
type DrillApproved struct {
	Actor string `json:"actor"`
	At    int64  `json:"at"`
}

// DrillCheck is the result of one preflight check.
type DrillCheck struct {
	Name   string  `json:"name"`   // such as "capacity"; also the reason code if it fails
	Result string  `json:"result"` // CheckOK, CheckWarn or CheckFail
	Text   string  `json:"text"`
	Why    *Reason `json:"why,omitempty"` // from FeatureCodes
}

// The values of DrillCheck.Result.
const (
	CheckOK   = "ok"
	CheckWarn = "warn"
	CheckFail = "fail"
)

// DrillNote is an entry in a drill's timeline.
type DrillNote struct {
	At    int64   `json:"at"` // state clock
	Phase string  `json:"phase"`
	Text  string  `json:"text"`
	Why   *Reason `json:"why,omitempty"` // from FeatureCodes
}

// Over reports whether the run has ended.
func (r *Drill) Over() bool { return slices.Contains(DrillEnds, r.Phase) }

// Acts reports whether the run currently affects answers or health.
func (r *Drill) Acts() bool {
	return len(r.Vantages) > 0 || len(r.Silent) > 0 || slices.ContainsFunc(r.Steps, func(st DrillStepRun) bool { return len(st.Controls) > 0 && !st.Restored })
}

// Acted reports whether the run has started any real step beyond approval and preflight.
func (r *Drill) Acted() bool {
	return slices.ContainsFunc(r.Steps, func(st DrillStepRun) bool {
		return st.StartedAt != 0 && st.State != StepWould && st.Kind != StepApproval && st.Kind != StepPreflight
	})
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

// flatten returns the step's parallel steps, or the step itself if it has none.
func (st *DrillStep) flatten() []DrillStep {
	if len(st.Parallel) > 0 {
		return st.Parallel
	}
	return []DrillStep{*st}
}

// Lasts returns the longest time that a run of the plan may take.
func (p *DrillPlan) Lasts() Duration {
	if p.Expires > 0 {
		return p.Expires
	}
	all := Duration(0)
	for _, st := range p.Compile() {
		all += st.Takes()
	}
	return min(2*all+Duration(30*time.Minute), MaxDrill)
}

// Takes returns the minimum duration of the step according to the plan.
func (st *DrillStep) Takes() Duration {
	all := st.Wait + st.Over
	if st.Ramp != nil {
		all += st.Ramp.Over // the sum of the even steps would be a few nanoseconds short
		if n := len(st.Ramp.Steps); n > 0 {
			all += st.Ramp.Every * Duration(n-1)
		}
	}
	return all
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
		one(DrillStep{Name: "approval", ApprovalsNeeded: p.Approvals, Timeout: MaxDrill}, DrillApproval)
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

// RestoreAll is the value of DrillStep.Restore that undoes all steps.
const RestoreAll = "all"

// phaseOfStep maps each kind of step to the phase that the run has during it.
var phaseOfStep = map[string]string{
	StepApproval: DrillApproval, StepPreflight: DrillPreflight, StepLowerTTL: DrillLowering, StepDrain: DrillDraining, StepForceDown: DrillDraining,
	StepVantage: DrillDraining, StepSilence: DrillDraining, StepWindow: DrillWindow, StepRestore: DrillRestoring,
	StepWebhook: DrillRunning, StepWaitFor: DrillRunning, StepWait: DrillHolding,
}

// kind returns the kind of the step, or "" if it sets no action or several.
func (st *DrillStep) kind() (kind string) {
	for k, is := range map[string]bool{
		StepApproval: st.ApprovalsNeeded != 0, StepPreflight: st.preflight, StepLowerTTL: len(st.LowerTTL) > 0, StepDrain: len(st.Drain) > 0,
		StepForceDown: len(st.ForceDown) > 0, StepVantage: st.IgnoreVantage != "", StepSilence: st.SilenceNode != "", StepWindow: st.Window,
		StepRestore: st.Restore != "", StepWebhook: st.Webhook != nil, StepWaitFor: st.WaitFor != "", StepWait: st.Wait != 0,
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

// activeDrills returns the drills that have not ended at state clock now. It leaves out those that are DrillGrace past
// their deadline, so that a node that misses the end of a drill does not apply it forever.
func (s *State) activeDrills(now int64) (list []Drill) {
	for _, r := range s.Drills.All {
		if !r.Over() && now < r.ExpiresAt+int64(DrillGrace) {
			list = append(list, r)
		}
	}
	return list
}

// IgnoredVantages returns the nodes whose reports are ignored because of a drill at state clock now.
func (s *State) IgnoredVantages(now int64) (labels []string) {
	for _, r := range s.activeDrills(now) {
		labels = append(labels, r.Vantages...)
	}
	return labels
}

// Silenced reports whether a drill stops the node from answering queries at state clock now.
func (s *State) Silenced(node string, now int64) bool {
	return slices.ContainsFunc(s.activeDrills(now), func(r Drill) bool { return slices.Contains(r.Silent, node) })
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
