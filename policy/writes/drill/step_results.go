package drill

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

// PendingStep identifies a running step that waits for a result from outside the state.
type PendingStep struct {
	Step int
	Kind string // policy.StepPreflight, StepOutage, StepWindow, StepUntilBelow or StepWebhook

	Retries int // as in the step, so that each attempt is a request of its own
}

// PendingSteps returns the steps of a run that wait for a result from outside the state.
func PendingSteps(r *policy.Drill) (list []PendingStep) {
	if r.Ended() {
		return nil
	}

	for i := range r.Steps {
		st := &r.Steps[i]
		if st.State != policy.StepRunning {
			continue
		}

		switch st.Kind {
		case policy.StepPreflight, policy.StepWebhook, policy.StepUntilBelow, policy.StepOutage:
			list = append(list, PendingStep{i, st.Kind, st.Retries})
		case policy.StepWindow:
			if st.Until == 0 {
				list = append(list, PendingStep{i, st.Kind, st.Retries})
			}
		}
	}

	return list
}

// Result is the leader's answer to an [PendingStep].
type Result struct {
	Checks  []policy.DrillCheck // preflight: the checks that the state alone cannot decide; untilBelow: see Unmeasured
	Until   int64               // window: when it closes, on the state's clock
	Nodes   []string            // window: the unreachable nodes
	Code    int                 // webhook: the HTTP status
	Problem string              // empty on success

	Retries  int  // as in the PendingStep
	NoEffect bool // webhook: the failed call is known not to have acted

	Forecasts *safety.ForecastCache // preflight: the cache of the change that records the result; may be nil
}

// RecordResult returns the transition that records a step's result, or false if the step no longer waits for one.
func RecordResult(s *policy.State, r policy.Drill, now int64, step int, res Result) (Transition, bool) {
	if step < 0 || step >= len(r.Steps) || !slices.ContainsFunc(PendingSteps(&r), func(a PendingStep) bool { return a.Step == step && a.Retries == res.Retries }) {
		return Transition{}, false
	}

	m := newRunner(s, r, now)
	st := &m.Run.Steps[step]
	st.Code, st.Nodes = res.Code, res.Nodes
	st.Awaits = ""
	st.Problem, st.Why = "", nil // of a call that was repeated
	if r.Real && st.Kind == policy.StepWebhook && res.Problem != "" && !res.NoEffect {
		st.MayHaveActed = true
	}

	switch {
	case st.Kind == policy.StepPreflight:
		m.finishPreflight(step, res)
	case st.Kind == policy.StepOutage && res.Problem != "":
		m.failStep(step, CheckClients, message.Coded("reported", "%s", res.Problem))
	case st.Kind == policy.StepOutage:
		for _, id := range st.Controls {
			c, _ := s.Controls.Get(id)
			st.Index = max(st.Index, c.Moved)
		}
		m.finishStep(step, message.Coded("left-answers", "%s left the answers", strings.Join(st.Outage, ", ")))
	case res.Problem != "":
		m.failStep(step, CodeStep, message.Coded("reported", "%s", res.Problem))
	case st.Kind == policy.StepUntilBelow && len(res.Checks) > 0 && s.Feature >= feature.RealRuns:
		m.Run.Checks = slices.Concat(r.Checks, res.Checks)
		m.finishStep(step, message.Coded(checkUnmeasured, "%s", res.Checks[0].Text))
	case st.Kind == policy.StepUntilBelow && st.Floor > 0:
		m.finishStep(step, coded(r.Noun(), "traffic-at-floor", "the old answers in resolvers' caches have expired, and the traffic that still reaches the drill's targets is below %s, or at a rate of at most %v", st.UntilBelow, st.Floor))
	case st.Kind == policy.StepUntilBelow:
		m.finishStep(step, coded(r.Noun(), "traffic-left", "the old answers in resolvers' caches have expired, and the traffic that still reaches the drill's targets is below %s", st.UntilBelow))
	case st.Kind == policy.StepWindow:
		st.Until = max(res.Until, now)
		left := time.Duration(st.Until - now).Round(time.Second)
		if len(res.Nodes) > 0 {
			m.note("window-open", "the TTL window closes in %s, when cached old answers expire; %s could not be reached and may still serve the old answers", left, strings.Join(res.Nodes, ", "))
		} else {
			m.note("window-open", "the TTL window closes in %s, when the old answers in resolvers' caches expire", left)
		}
	default:
		m.finishStep(step, message.Coded("webhook-answered", "the webhook returned %d", res.Code))
	}

	return m.result()
}

// Unmeasured returns the warning of an untilBelow step that did not wait for some dead servers or unreachable nodes, because
// its run has given them up. It returns nil if there are none.
func Unmeasured(endpoints, nodes []string) []policy.DrillCheck {
	var gaps []string
	if len(endpoints) > 0 {
		gaps = append(gaps, "at "+Abridge(endpoints)+" (down and silent)")
	}
	if len(nodes) > 0 {
		gaps = append(gaps, "for the clients of "+Abridge(nodes)+" (unreachable, and may still serve old answers)")
	}
	if gaps == nil {
		return nil
	}

	text := "the TTL window has closed, but traffic was not measured " + strings.Join(gaps, ", nor ")
	return []policy.DrillCheck{{Name: checkUnmeasured, Result: policy.CheckWarn, Text: text}}
}

// finishPreflight decides the preflight step from the checks on the current state and those that the leader ran.
func (rn *runner) finishPreflight(step int, res Result) {
	r := &rn.Run
	if res.Problem != "" {
		rn.failStep(step, CodeStep, message.Coded("reported", "%s", res.Problem))
		return
	}

	r.Checks = append(preflight(rn.s, r, rn.now, res.Forecasts, rn.s.Explain), res.Checks...)
	if r.Real {
		r.Checks = RealChecks(rn.s, r, r.Checks)
	}

	for _, c := range r.Checks {
		if c.Result == policy.CheckFail && r.Real {
			rn.failStep(step, c.Name, message.Raw(c.Text).WithReason(c.Why))
			return
		}
		if c.Result == policy.CheckFail {
			r.Steps[step].State = policy.StepFailed
			r.Steps[step].EndedAt = rn.now
			r.Steps[step].Problem = c.Text
			r.Steps[step].Why = c.Why
			rn.end(c.Name, message.Raw(c.Text).WithReason(cmp.Or(c.Why, &message.Reason{Code: c.Name})))
			return
		}
	}

	warned := 0
	for _, c := range r.Checks {
		if c.Result == policy.CheckWarn {
			warned++
		}
	}

	rn.finishStep(step, message.Coded("preflight-passed", "passed (%d checks, %d with warnings)", len(r.Checks), warned))
	if r.Practice {
		rn.simulateSteps()
	}
}

// simulateSteps ends a practice run, and records for each step an estimate of when it would have run.
func (rn *runner) simulateSteps() {
	r := &rn.Run
	at := rn.now
	group := 0
	longest := int64(0)

	for i := range r.Steps {
		st := &r.Steps[i]
		if st.Group != group {
			at += longest
			group = st.Group
			longest = 0
		}
		if st.State != "" {
			continue
		}

		takes := int64(st.MinDuration())
		switch st.Kind {
		case policy.StepOutage:
			_, detection := detectionTime(rn.s, &r.Plan)
			takes = int64(detection)
		case policy.StepLowerTTL:
			takes = int64(ttlLeadTime(rn.s, &r.Plan))
		case policy.StepWindow, policy.StepUntilBelow:
			takes = int64(Window(rn.s, &r.Plan))
		}

		st.State = policy.StepPracticed
		st.StartedAt = at
		st.EndedAt = at + takes
		longest = max(longest, takes)
	}
	rn.end("", message.Text{})
}

// ttlLeadTime returns how long before the evacuation TTLs must be lowered: the longest TTL among the affected services
// that have a TTL range.
func ttlLeadTime(s *policy.State, p *policy.DrillPlan) units.Duration {
	longest := units.Seconds(0)
	for _, id := range AffectedServices(s, p) {
		if o, ok := s.Services.Get(id); ok {
			if t := o.Spec.TTLRange(s.Feature); !t.Fixed() {
				longest = max(longest, t.Max)
			}
		}
	}
	return units.Duration(longest) * units.Duration(time.Second)
}

// Window returns how long clients may keep an answer that the plan makes stale: the longest TTL of an affected service,
// plus one second because resolvers count whole seconds.
func Window(s *policy.State, p *policy.DrillPlan) units.Duration {
	longest := units.Seconds(0)
	for _, id := range AffectedServices(s, p) {
		if o, ok := s.Services.Get(id); ok {
			t := o.Spec.TTLRange(s.Feature)
			longest = max(longest, t.Max)
		}
	}
	return units.Duration(longest)*units.Duration(time.Second) + units.Duration(time.Second)
}

// ApproveAs returns the transition that records a person's approval of the steps that wait for one.
func ApproveAs(s *policy.State, r policy.Drill, now int64, by policy.Login) (Transition, error) {
	m := newRunner(s, r, now)
	n := 0
	for i := range m.Run.Steps {
		st := &m.Run.Steps[i]
		if st.State != policy.StepRunning || st.Kind != policy.StepApproval {
			continue
		}

		n++
		for _, a := range st.Approvals {
			if by.SamePerson(a.Login()) {
				return Transition{}, apierr.Errorf(apierr.Conflict, "%s has already approved step %s; someone else must approve it", a.Actor, st.Name)
			}
		}

		st.Approvals = append(slices.Clip(st.Approvals), policy.StepApprover{Actor: by.Actor, Person: by.Person, At: now})
		m.note("approval", "%s approved %s (%d of %d)", by.Actor, st.Name, len(st.Approvals), st.ApprovalsNeeded)
	}

	switch {
	case n == 0:
		return Transition{}, apierr.Errorf(apierr.Conflict, withNoun(r.Noun(), "drill %s is not waiting for approval; its phase is %s"), r.ID, r.Phase)
	case by.SamePerson(r.Login()):
		return Transition{}, apierr.Errorf(apierr.Conflict, withNoun(r.Noun(), "%s started drill %s, so someone else must approve it"), r.Actor, r.ID)
	}

	v, _ := m.result()
	return v, nil
}

// Webhook returns the HTTP call for a webhook step. Every leader builds the same call, with the same idempotency key.
// Only an operator's retry changes that.
func Webhook(r *policy.Drill, step int) notification.WebhookCall {
	st := &r.Steps[step]
	w := st.Webhook
	call := notification.WebhookCall{URL: w.URL, Secret: w.Secret, Key: r.ID + "/" + st.Name, Body: fillBody(w.Body, r)}
	if st.Retries > 0 {
		call.Key += "/" + strconv.Itoa(st.Retries+1)
	}

	if w.Body == "" {
		call.Body, _ = json.Marshal(struct { // strings and finite numbers always encode
			Drill  string `json:"drill"`
			Plan   string `json:"plan"`
			Step   string `json:"step"`
			Actor  string `json:"actor"`
			Reason string `json:"reason,omitempty"`
			Real   bool   `json:"real,omitempty"`

			Forecast *policy.LoadForecast `json:"forecast,omitempty"`
		}{r.ID, r.Plan.Name, st.Name, r.Actor, r.Reason, r.Real, policy.ForecastOf(r.Checks)})
	}

	return call
}

// The JSON values that are replaced in a webhook's own body.
const (
	forecastPlaceholder = `"{{forecast}}"` // the predicted loads, or null
	realPlaceholder     = `"{{real}}"`     // whether the run is a real failover
)

// jsonString matches a string in valid JSON. It includes the colon after a key, so that a key is never a placeholder.
var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"(?:\s*:)?`)

// fillBody returns a JSON body with each placeholder replaced by its value in a run. Nothing is added to a body
// without one, because its receiver may reject fields that it does not know.
func fillBody(body string, r *policy.Drill) []byte {
	return jsonString.ReplaceAllFunc([]byte(body), func(value []byte) []byte {
		switch string(value) {
		case forecastPlaceholder:
			value, _ = json.Marshal(policy.ForecastOf(r.Checks)) // strings and finite numbers always encode
		case realPlaceholder:
			value = strconv.AppendBool(nil, r.Real)
		}
		return value
	})
}
