package policy

import "reflect"

// Action is the kind of override that a control applies.
type Action string

// The actions. All but Drain need FeatureDrill.
const (
	Drain     Action = "drain"      // removes the target from answers, unless nothing else is left
	ForceUp   Action = "force-up"   // treats the target as up, whatever its verdicts
	ForceDown Action = "force-down" // treats the target as down
	Share     Action = "share"      // reduces the target to a percentage of its usual clients
)

// Source is the origin of a control. If several controls cover an endpoint, an operator's takes precedence over a
// drill's, and a drill's over automation's. Within one source, the newest wins.
type Source string

// The sources, in order of precedence.
const (
	ByOperator   Source = ""
	ByDrill      Source = "drill"
	ByAutomation Source = "automation"
)

// Phase is the progress of a control that is scheduled or has a ramp.
type Phase string

// The phases. A control that is not scheduled is in force from the start.
const (
	InForce   Phase = ""
	Planned   Phase = "planned"   // scheduled; no effect yet
	Near      Phase = "near"      // about to start; services with a TTL range already use their minimum
	Refused   Phase = "refused"   // its start was rejected as unsafe; no effect
	Ramping   Phase = "ramping"   // taking effect step by step
	Paused    Phase = "paused"    // its ramp is held; Problem gives the reason
	Returning Phase = "returning" // its ramp is going back, and the control is lifted at the end
)

// Control is an override of steering for a target: a drain, a share, a force-up or a force-down.
type Control struct {
	ID        string  `json:"id"`
	Target    string  `json:"target"` // in the syntax of ParseTarget
	Action    Action  `json:"action"`
	Reason    string  `json:"reason"`
	Actor     string  `json:"actor"`
	CreatedAt int64   `json:"createdAt"`           // state clock, in nanoseconds; close to Unix time
	StartsAt  int64   `json:"startsAt,omitempty"`  // state clock; 0 for immediately
	ExpiresAt int64   `json:"expiresAt,omitempty"` // state clock; 0 for never
	Phase     Phase   `json:"phase,omitempty"`
	Problem   string  `json:"problem,omitempty"` // why it is refused, paused or returning
	Why       *Reason `json:"why,omitempty"`     // from FeatureCodes
	Source    Source  `json:"source,omitempty"`
	Drill     string  `json:"drill,omitempty"` // ID of the drill that created it
	// Override names the safety rules that the control was allowed to break.
	Override []string `json:"override,omitempty"`
	Share    int      `json:"share,omitempty"` // for the action Share: percentage of its usual clients that the target keeps
	Ramp     *Ramp    `json:"ramp,omitempty"`  // nil for immediate effect; never modified, only replaced
	// Moved is the log index of the change that last advanced the control: a scheduled start, or a step of its ramp. It
	// is 0 if the control has not advanced since it was created.
	Moved uint64 `json:"moved,omitempty"`
	// GiveWay lets a drain's working endpoints serve clients for whom nothing else works. It needs FeatureFailover.
	GiveWay bool `json:"giveWay,omitempty"`
	// LoweredAt is the state clock since which the target has been served with minimum TTLs ahead of the control. It is
	// 0 if the TTLs were not lowered, and below FeatureFailover.
	LoweredAt int64 `json:"loweredAt,omitempty"`
}

// Acts reports whether the control currently has an effect.
func (c *Control) Acts() bool {
	switch c.Phase {
	case InForce, Ramping, Paused, Returning:
		return true
	}
	return false
}

// At reports whether c and o are in the same phase and ramp step, for the same reason.
func (c *Control) At(o Control) bool {
	return c.Phase == o.Phase && c.Ramp == o.Ramp && reflect.DeepEqual(c.Why, o.Why) && c.Decision().Problem == o.Decision().Problem
}

// OnItsWay reports whether the control's ramp has steps left, in either direction.
func (c *Control) OnItsWay() bool {
	return c.Phase == Ramping || c.Phase == Paused || c.Phase == Returning
}

// Kept returns the percentage of its usual clients that the target keeps while the control is active. It returns 100
// for a force-up or force-down, which does not work through shares.
func (c *Control) Kept() int {
	switch {
	case c.Action != Drain && c.Action != Share:
		return 100
	case c.Ramp != nil:
		return c.Ramp.Kept()
	case c.Action == Share:
		return c.Share
	}
	return 0
}

// Since returns the state clock at which the control starts or started.
func (c *Control) Since() int64 {
	if c.StartsAt != 0 {
		return c.StartsAt
	}
	return c.CreatedAt
}

// Next returns the phase that the control should have at state clock now, and whether it has expired. ahead is how long
// before its start a scheduled control enters the phase [Near].
func (c Control) Next(now int64, ahead Duration) (next Phase, over bool) {
	switch {
	case c.ExpiresAt != 0 && c.ExpiresAt <= now:
		return c.Phase, true
	case c.Phase != Planned && c.Phase != Near:
		return c.Phase, false
	case c.StartsAt <= now:
		return InForce, false
	case c.StartsAt-int64(ahead) <= now:
		return Near, false
	}
	return c.Phase, false
}

// Ahead returns how long before a scheduled control TTLs must be lowered, so that no longer-lived answer is cached when
// it starts. That is the largest TTL of any service with a TTL range.
func (s *State) Ahead() Duration {
	var most Seconds
	for _, o := range s.Services.Refs {
		if t := o.Spec.TTLRange(); !t.Fixed() {
			most = max(most, t.Max)
		}
	}
	return Duration(most) * Duration(1e9)
}
