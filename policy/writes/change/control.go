package change

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// maxExpiresIn is the longest lifetime of an expiring control: ten years, well within the range of the state's clock.
const maxExpiresIn = units.Duration(10 * 365 * 24 * time.Hour)

// maxStartsIn is how far ahead a control can be planned.
const maxStartsIn = units.Duration(90 * 24 * time.Hour)

// expiryRetry is how long an expired control stays in force when lifting it would be unsafe, before the next attempt.
const expiryRetry = units.Duration(time.Minute)

// PutControl creates a control, which takes effect now or later, at once or gradually.
type PutControl struct {
	Target    string           `json:"target"`
	Action    policy.Action    `json:"action"`
	ExpiresIn units.Duration   `json:"expiresIn,omitempty"` // counted from its start; 0 means until lifted
	StartsIn  units.Duration   `json:"startsIn,omitempty"`  // 0 means now; from feature.Health
	Share     *int             `json:"share,omitempty"`     // percent, for the share action; this and Ramp need feature.Drill
	Ramp      *policy.RampPlan `json:"ramp,omitempty"`
	GiveWay   bool             `json:"giveWay,omitempty"` // drains only; from feature.Failover

	// UntilBelow and Floor are the threshold for the verdict on a drain, from feature.Evidence. A drain that has one
	// continues an equal drain, so that the operator can repeat a wait that timed out.
	UntilBelow string  `json:"untilBelow,omitempty"`
	Floor      float64 `json:"floor,omitempty"`

	// Reboot asks for a sidecar's drain of its server, which takes only Target from this change. It needs feature.Reboots.
	Reboot bool `json:"reboot,omitempty"`

	// Force exempts a drain from [CheckDestinations], and from nothing else. It needs feature.ForcedDrains.
	Force bool `json:"force,omitempty"`
}

// level returns the feature level that the control needs.
func (b PutControl) level() int {
	level := policy.TargetFeature(b.Target)
	switch {
	case b.Force:
		return feature.ForcedDrains
	case b.Reboot:
		return feature.Reboots
	case b.UntilBelow != "" || b.Floor != 0:
		return feature.Evidence
	case b.GiveWay:
		return feature.Failover
	case b.Action != policy.Drain && slices.Contains(controlActions, b.Action), b.Share != nil, b.Ramp != nil:
		return feature.Drill
	case b.StartsIn > 0:
		return max(level, feature.Health)
	case level > 1:
		return level
	}

	return 0
}

// dropRefused deletes the scheduled controls that were refused, and that c stands in for. They would page again when c ends.
func (tx *txn) dropRefused(c policy.Control) {
	if tx.Feature < feature.RefusedControls {
		return
	}

	for id, other := range tx.Controls.Copy().Refs {
		if other.Phase == policy.Refused && other.Action == c.Action && other.Target == c.Target {
			tx.Controls.Delete(id)
		}
	}
}

// controlActions lists the valid actions of a control.
var controlActions = []policy.Action{policy.Drain, policy.ForceUp, policy.ForceDown, policy.Share}

// scopes returns the IDs of the objects in the control's target.
func (b PutControl) scopes(s, _ *policy.State) []string {
	if isUnknownForm(s, b.Target) {
		return []string{b.Target}
	}
	return s.ObjectsInTarget(b.Target)
}

func (b PutControl) apply(tx *txn) error {
	if err := b.validate(tx.change.Reason); err != nil {
		return err
	}
	if err := CheckFeatureLevel(tx.State, b); err != nil {
		return err
	}
	if err := tx.checkIfMatch("the state", tx.base.Revision); err != nil {
		return err
	}
	if err := tx.checkTargetExists(b.Target); err != nil {
		return err
	}

	c := policy.Control{
		ID: tx.newControlID(), Target: b.Target, Action: b.Action, Reason: tx.change.Reason,
		Actor: tx.change.Actor, Person: tx.change.Person, CreatedAt: tx.Clock, Override: tx.change.Override, GiveWay: b.GiveWay,
		UntilBelow: b.UntilBelow, Floor: b.Floor,
	}
	c.Binding = tx.newBinding(&c)
	if b.Share != nil {
		c.Share = *b.Share
	}

	if b.Ramp != nil {
		var err error
		if c.Ramp, err = b.Ramp.Ramp(c.Share); err == nil {
			err = tx.checkRampConditions(c.Ramp)
		}
		if err != nil {
			return err
		}
	}

	if b.ExpiresIn > 0 {
		c.ExpiresAt = tx.Clock + int64(b.StartsIn) + int64(b.ExpiresIn)
	}
	if b.StartsIn > 0 {
		c.StartsAt = tx.Clock + int64(b.StartsIn)
	}

	if earlier, ok := tx.repeatedDrain(c); ok {
		c = continueDrain(earlier, c)
		tx.outcome.Warnings = append(tx.outcome.Warnings, fmt.Sprintf("%s already drains %s for this reason, so no second drain was added", c.ID, c.Target))
	}
	if err := tx.startControl(c); err != nil { // also for a planned control, to report now what would be unsafe now
		return err
	}

	if b.StartsIn == 0 {
		tx.dropRefused(c)
	}

	if b.StartsIn > 0 {
		c.Phase = policy.Planned
		c.Phase, _ = c.NextPhase(tx.Clock, tx.TTLLeadTime())
		if c.Phase == policy.Imminent {
			tx.markTTLLowered(&c)
		}
		tx.Controls.Set(c.ID, c)
	}

	tx.bumpRevision()
	tx.outcome.Made = c.ID
	tx.warnOverlappingControls(c)
	return nil
}

// validate checks the fields of the request that do not depend on the state.
func (b *PutControl) validate(reason string) error {
	known := slices.Contains(controlActions, b.Action)
	t, _ := policy.ParseTarget(b.Target)
	switch {
	case !known:
		return apierr.Errorf(apierr.Invalid, "unknown action %q; use drain, force-up, force-down or share", b.Action)
	case b.Reboot:
		return apierr.Errorf(apierr.Invalid, "only a sidecar can drain its server for a reboot")
	case strings.TrimSpace(reason) == "":
		return apierr.Errorf(apierr.Invalid, `a %s needs a reason (--reason, or "reason") for the next person on call`, b.Action)
	case strings.ContainsFunc(reason, unicode.IsControl) || !utf8.ValidString(reason):
		return apierr.Errorf(apierr.Invalid, "the reason must be one line of UTF-8 text without control characters")
	case b.ExpiresIn < 0:
		return apierr.Errorf(apierr.Invalid, `expiresIn of %v is in the past; set "expiresIn" to a positive duration`, b.ExpiresIn)
	case b.ExpiresIn > maxExpiresIn:
		return apierr.Errorf(apierr.Invalid, "expiresIn (%v) exceeds the limit of %v; use a shorter time, or omit expiresIn to keep the %s in effect until you lift it", b.ExpiresIn, maxExpiresIn, b.Action)
	case b.StartsIn < 0 || b.StartsIn > maxStartsIn:
		return apierr.Errorf(apierr.Invalid, "startsIn must be between 0 and %v, not %v", maxStartsIn, b.StartsIn)
	case b.Action == policy.Share && b.Share == nil:
		return apierr.Errorf(apierr.Invalid, `the "share" action needs a value for the field "share": set the percentage of its usual clients that the target keeps (0 to 100), such as "share": 20`)
	case b.Action != policy.Share && b.Share != nil:
		return apierr.Errorf(apierr.Invalid, "the key \"share\" applies only to the share action, not to %s", b.Action)
	case b.Share != nil && (*b.Share < 0 || *b.Share > 100):
		return apierr.Errorf(apierr.Invalid, "share must be between 0 and 100 percent, not %d; it is the percentage of its usual clients that the target keeps", *b.Share)
	case b.Action == policy.Share && t.Kind == policy.TargetService:
		return apierr.Errorf(apierr.Invalid, "cannot set a share on a whole service, because its clients have nowhere else to go (a share sends some of a target's clients elsewhere); set it on a region, pool or endpoint")
	case b.GiveWay && b.Action != policy.Drain:
		return apierr.Errorf(apierr.Invalid, "remove giveWay from this %s, because only a drain can give way: the option lets a drained target keep serving when nothing else is available", b.Action)
	case b.Force && b.Action != policy.Drain && b.Action != policy.Share:
		return apierr.Errorf(apierr.Invalid, `the key "force" applies only to a drain or a share, not to %s`, b.Action)
	case b.Ramp != nil && b.Action != policy.Drain && b.Action != policy.Share:
		return apierr.Errorf(apierr.Invalid, `a %s takes effect immediately; only drains and shares can have a ramp (a schedule that moves traffic in steps), so remove the "ramp" setting`, b.Action)
	}

	return b.validateThreshold()
}

// validateThreshold checks UntilBelow and Floor.
func (b *PutControl) validateThreshold() error {
	if err := policy.CheckFloor(b.UntilBelow, b.Floor); err != nil {
		return apierr.Errorf(apierr.Invalid, "%v", err)
	}

	switch _, ok := tail.ParseShare(b.UntilBelow); {
	case b.UntilBelow == "":
	case b.Action != policy.Drain:
		return apierr.Errorf(apierr.Invalid, `the key "untilBelow" applies only to a drain, not to %s`, b.Action)
	case !ok:
		return apierr.Errorf(apierr.Invalid, "untilBelow must be a percentage above 0 and below 100, such as 1%%, not %q", b.UntilBelow)
	}
	return nil
}

// repeatedDrain returns the drain that c repeats, if c has a threshold and is immediate. That drain is in force
// throughout its target, and has the same actor and reason, so nobody else relies on it.
func (tx *txn) repeatedDrain(c policy.Control) (policy.Control, bool) {
	if c.UntilBelow == "" || c.StartsAt != 0 || c.Ramp != nil {
		return policy.Control{}, false
	}

	for id, old := range tx.Controls.All {
		same := old.Action == c.Action && old.Target == c.Target && old.GiveWay == c.GiveWay && old.Actor == c.Actor && old.Reason == c.Reason
		plain := old.Source == policy.ByOperator && old.Phase == policy.InForce && old.Ramp == nil && !old.AwaitsDestination
		if same && plain && len(tx.ControlOverlaps()[id].OverriddenBy) == 0 {
			return old, true
		}
	}
	return policy.Control{}, false
}

// continueDrain returns a drain with the threshold of its repetition, and the later of their ends.
func continueDrain(c, repeat policy.Control) policy.Control {
	c.UntilBelow, c.Floor = repeat.UntilBelow, repeat.Floor
	if c.ExpiresAt != 0 && (repeat.ExpiresAt == 0 || repeat.ExpiresAt > c.ExpiresAt) {
		c.ExpiresAt = repeat.ExpiresAt
	}
	return c
}

// newControlID returns an unused control ID, derived from the log index.
func (tx *txn) newControlID() string {
	id := fmt.Sprintf("c%d", tx.Index)
	for n := 2; tx.Controls.Has(id) || tx.EmptiedDrains.Has(id); n++ { // created earlier in the same batch
		id = fmt.Sprintf("c%d-%d", tx.Index, n)
	}
	return id
}

// checkRampConditions rejects ramp conditions that cannot be evaluated, or that would reverse the ramp at once.
func (tx *txn) checkRampConditions(r *policy.Ramp) error {
	var p apierr.Problems
	for i, text := range r.PauseWhen { // one that already holds only pauses the ramp
		if _, err := tx.Condition(text, tx.Clock); err != nil {
			p.Add(fmt.Sprintf("/ramp/pauseWhen/%d", i), "%v", err)
		}
	}

	for i, text := range r.BackWhen {
		if problem, err := tx.Condition(text, tx.Clock); err != nil {
			p.Add(fmt.Sprintf("/ramp/backWhen/%d", i), "%v", err)
		} else if problem != "" {
			p.Add(fmt.Sprintf("/ramp/backWhen/%d", i), "%s already", problem)
		}
	}
	return p.Err("the ramp is not valid")
}

// enforceControl stores a control unless that would be unsafe. Operators' controls, planned controls, ramp steps and
// drill steps all take effect through it.
func (tx *txn) enforceControl(c policy.Control) error {
	if tx.inBatch && c.StartsAt == 0 && c.Ramp == nil { // checked when the whole batch has been applied
		tx.Controls.Set(c.ID, c)
		return nil
	}
	if c.Action == policy.Drain && c.Phase == policy.Returning { // allowed, like lifting the drain
		tx.Controls.Set(c.ID, c)
		return nil
	}

	before := tx.Clone()
	tx.Controls.Set(c.ID, c)
	err := tx.checkControlSafety(before, c, units.Duration(max(0, c.StartsAt-tx.Clock)))
	if err == nil {
		err = tx.checkPrimaryDrains(before)
	}
	if err == nil {
		return nil
	}

	tx.Controls = before.Controls
	return err
}

// startControl puts a control in force. For a ramp, it checks that the final step would be safe, and then takes the
// first step.
func (tx *txn) startControl(c policy.Control) error {
	if c.Ramp == nil {
		return tx.enforceControl(c)
	}

	whole := *c.Ramp
	whole.Done = len(whole.Steps)
	end := c
	end.Ramp = &whole
	if err := tx.enforceControl(end); err != nil {
		return err
	}

	r := *c.Ramp
	r.Done, r.At = 0, tx.Clock-int64(r.Every)
	c.Ramp, c.Phase = &r, policy.Ramping
	tx.markTTLLowered(&c)
	next, _ := tx.StepRamp(c, tx.Clock)
	tx.Controls.Set(next.ID, next) // takes out less than the final step, which just passed
	return nil
}

// markTTLLowered records that a control's target is served with minimum TTLs from now on, unless it already is.
func (tx *txn) markTTLLowered(c *policy.Control) {
	if tx.Feature >= feature.Failover && c.LoweredAt == 0 {
		c.LoweredAt = tx.Clock
	}
}

// isUnknownForm reports whether a target has an address or hostname that the cluster's feature level does not accept.
func isUnknownForm(s *policy.State, target string) bool {
	if policy.TargetHostname(target) != "" {
		return s.Feature < feature.HostnameDrains
	}
	return s.Feature < feature.Evidence && policy.TargetKind(target) == policy.TargetAddress
}

// checkTargetExists rejects a target that covers no endpoint. The error lists some targets that do exist.
func (tx *txn) checkTargetExists(target string) error {
	parse := policy.ParseTarget
	if isUnknownForm(tx.State, target) {
		parse = policy.ParseNamedTarget
	}

	t, err := parse(target)
	if err != nil {
		return err
	}

	for range tx.CoveredEndpoints(t) {
		return nil
	}

	var known []string
	switch t.Kind {
	case policy.TargetRegion:
		if tx.Regions.Has(t.Name) {
			return apierr.Errorf(apierr.NotFound, "%s has no endpoints, so there is nothing to drain or override", target)
		}
		for n := range tx.Regions.All {
			known = append(known, "region/"+n)
		}
	case policy.TargetPool, policy.TargetEndpoint:
		for n := range tx.Pools.All {
			known = append(known, "pool/"+n)
		}
	case policy.TargetService:
		for n := range tx.Services.All {
			known = append(known, "service/"+n)
		}
	case policy.TargetLabel:
		known = tx.labelTargets()
	case policy.TargetAddress:
		if ids := tx.EndpointsByHost()[t.Name]; len(ids) > 0 && tx.Feature >= feature.FlattenedHints {
			host := wording.ServersOf(tx.State).Of(ids[0]).Address
			return apierr.Errorf(apierr.NotFound, "only a flattened hostname has the address %s, and an address does not cover that; name the hostname instead: address/%s", t.Name, host)
		}
		return apierr.Errorf(apierr.NotFound, "no server has the address %s; see meridian server list", t.Name)
	}

	if len(known) > 8 {
		known = append(known[:8], "…")
	}
	if len(known) == 0 {
		return apierr.Errorf(apierr.NotFound, "there is no %s", target)
	}
	return apierr.Errorf(apierr.NotFound, "there is no %s; there are %s", target, strings.Join(known, ", "))
}

// labelTargets returns the sorted "label/KEY=VALUE" targets for all endpoint labels.
func (tx *txn) labelTargets() (list []string) {
	for _, o := range tx.Pools.All {
		for i := range o.Spec.Endpoints {
			for k, v := range o.Spec.Endpoints[i].Labels {
				list = append(list, "label/"+k+"="+v)
			}
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// DeleteControl lifts a control, at once or gradually.
type DeleteControl struct {
	ID   string         `json:"id"`
	Over units.Duration `json:"over,omitempty"` // from feature.Drill; 0 means at once
}

// level returns the feature level that the change needs.
func (b DeleteControl) level() int {
	if b.Over != 0 {
		return feature.Drill
	}
	return 0
}

// scopes returns the IDs of the objects that the control covers, or of the endpoints that it waits for.
func (b DeleteControl) scopes(s, _ *policy.State) []string {
	c, ok := s.Controls.Get(b.ID)
	if d, _ := s.EmptiedDrains.Get(b.ID); !ok && d.AwaitsMachine() {
		return boundEndpoints(d.Ended.Binding)
	}
	if !ok { // nothing changes
		return nil
	}
	if c.Binding != nil && c.Binding.GoneAt != 0 {
		return boundEndpoints(c.Binding)
	}
	return s.ObjectsInControl(&c)
}

func (b DeleteControl) apply(tx *txn) error {
	c, ok := tx.Controls.Get(b.ID)
	if d, ended := tx.EmptiedDrains.Get(b.ID); !ok && ended {
		tx.forgetEnded(b.ID)
		tx.outcome.Revision = tx.Revision
		if d.AwaitsMachine() {
			tx.warnf("the server of %s is gone; this %s will not apply if it returns", d.Target, d.Ended.Action)
		} else {
			tx.warnf("the drain of %s had already ended, after its last server was deleted", d.Target)
		}
		return nil
	}
	if !ok {
		return apierr.Errorf(apierr.NotFound, "there is no drain or other override %q; it may have expired or been lifted", b.ID)
	}
	if err := tx.checkIfMatch("the state", tx.base.Revision); err != nil {
		return err
	}
	if b.Over != 0 {
		return tx.liftGradually(c, b.Over)
	}
	if err := tx.liftControl(c); err != nil {
		return err
	}

	tx.bumpRevision()
	return nil
}

// liftControl deletes a control. If safety is checked per control, it keeps a force-up or share whose removal would be
// unsafe because of the controls that it overrides.
func (tx *txn) liftControl(c policy.Control) error {
	before := tx.Clone()
	tx.Controls.Delete(c.ID)
	if !tx.checkPerControl || (c.Action != policy.ForceUp && c.Action != policy.Share) {
		return nil
	}

	err := tx.checkControlSafety(before, c, 0)
	if err != nil {
		tx.Controls = before.Controls
	}
	return err
}
