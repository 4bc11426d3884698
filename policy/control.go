package policy

import (
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Action is the kind of override that a control applies.
type Action string

// The actions. All but Drain need feature.Drill.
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
	Imminent  Phase = "near"      // about to start; services with a TTL range already use their minimum
	Refused   Phase = "refused"   // its start was rejected as unsafe; no effect
	Ramping   Phase = "ramping"   // taking effect step by step
	Paused    Phase = "paused"    // its ramp is held; Problem gives the reason
	Returning Phase = "returning" // its ramp is going back, and the control is lifted at the end
)

// Control is an override of steering for a target: a drain, a share, a force-up or a force-down.
type Control struct {
	ID        string          `json:"id"`
	Target    string          `json:"target"` // in the syntax of ParseTarget
	Action    Action          `json:"action"`
	Reason    string          `json:"reason"`
	Actor     string          `json:"actor"`
	Person    Person          `json:"person,omitempty"`
	CreatedAt int64           `json:"createdAt"`           // state clock, in nanoseconds; close to Unix time
	StartsAt  int64           `json:"startsAt,omitempty"`  // state clock; 0 for immediately
	ExpiresAt int64           `json:"expiresAt,omitempty"` // state clock; 0 for never
	Phase     Phase           `json:"phase,omitempty"`
	Problem   string          `json:"problem,omitempty"` // why it is refused, paused or returning
	Why       *message.Reason `json:"why,omitempty"`     // from feature.Codes
	Source    Source          `json:"source,omitempty"`
	Drill     string          `json:"drill,omitempty"` // ID of the drill that created it
	// Override names the safety rules that the control was allowed to break.
	Override []string `json:"override,omitempty"`
	Share    int      `json:"share,omitempty"` // for the action Share: percentage of its usual clients that the target keeps
	Ramp     *Ramp    `json:"ramp,omitempty"`  // nil for immediate effect; never modified, only replaced
	// Moved is the log index of the change that last advanced the control: a scheduled start, or a step of its ramp. It
	// is 0 if the control has not advanced since it was created.
	Moved uint64 `json:"moved,omitempty"`
	// GiveWay lets a drain's working endpoints serve clients for whom nothing else works. It needs feature.Failover.
	GiveWay bool `json:"giveWay,omitempty"`
	// LoweredAt is the state clock since which the target has been served with minimum TTLs ahead of the control. It is
	// 0 if the TTLs were not lowered, and below feature.Failover.
	LoweredAt int64 `json:"loweredAt,omitempty"`
	// UntilBelow and Floor are the operator's threshold for the verdict on a drain. They need feature.Evidence.
	UntilBelow string  `json:"untilBelow,omitempty"`
	Floor      float64 `json:"floor,omitempty"`
	// Outage is set on the force-down of a simulated outage. It is never modified, only replaced, and needs
	// feature.Outages.
	Outage *SimulatedOutage `json:"outage,omitempty"`

	// Also holds further targets, sorted, if a rename has spread the control's servers over several. Formerly holds the
	// targets that it has lost to renames, and Escaped the sorted addresses and hostnames that changes have taken out of
	// it. They are never modified, only replaced, and need feature.Renames.
	Also     []string `json:"also,omitempty"`
	Formerly []string `json:"formerly,omitempty"`
	Escaped  []string `json:"escaped,omitempty"`
	// Deleted holds a drain's servers that were deleted recently, oldest first. The same applies to it.
	Deleted []DeletedServer `json:"deleted,omitempty"`
	// AwaitsDestination is true while a drain that started by itself gives way, because some of its clients have nowhere
	// else to go. It needs feature.Destinations.
	AwaitsDestination bool `json:"awaitsDestination,omitempty"`
	// Fleet is set on the drain with which a sidecar takes its own server out. It needs feature.Sidecars.
	Fleet string `json:"fleet,omitempty"`
	// Reboot is set on the drain with which a sidecar takes its server out for a reboot. It needs feature.Reboots.
	Reboot bool `json:"reboot,omitempty"`
	// Binding is set on an operator's control on a single registered server. It is never modified, only replaced, and
	// needs feature.Machines.
	Binding *MachineBinding `json:"binding,omitempty"`
}

// A DeletedServer is a server that was deleted while it was drained.
type DeletedServer struct {
	Host   string `json:"host"`   // its address or hostname
	Target string `json:"target"` // the drain's target that covered it
	At     int64  `json:"at"`     // state clock
	// Gone is set if it was a registered server that is gone. It needs feature.Machines.
	Gone *GoneServer `json:"gone,omitempty"`
}

// GivesWay reports whether the control lets its working endpoints serve clients for whom nothing else works.
func (c *Control) GivesWay() bool { return c.GiveWay || c.AwaitsDestination }

// IsSimulated reports whether the control is a simulated outage.
func (c *Control) IsSimulated() bool {
	return c.Outage != nil || (c.Action == ForceDown && c.Drill != "")
}

// CreationIndex returns the log index of the change that created the control, or 0 if its ID does not tell.
func (c *Control) CreationIndex() uint64 {
	id, _, _ := strings.Cut(strings.TrimPrefix(c.ID, "c"), "-") // c17-2 is the second control created at index 17
	index, err := strconv.ParseUint(id, 10, 64)
	if err != nil {
		return 0
	}
	return index
}

// Active reports whether the control currently has an effect.
func (c *Control) Active() bool {
	switch c.Phase {
	case InForce, Ramping, Paused, Returning:
		return true
	}
	return false
}

// SameStep reports whether c and o are in the same phase and ramp step, for the same reason.
func (c *Control) SameStep(o Control) bool {
	return c.Phase == o.Phase && c.Ramp == o.Ramp && reflect.DeepEqual(c.Why, o.Why) && c.Decision().Problem == o.Decision().Problem
}

// HasStepsLeft reports whether the control's ramp has steps left, in either direction.
func (c *Control) HasStepsLeft() bool {
	return c.Phase == Ramping || c.Phase == Paused || c.Phase == Returning
}

// KeptPercent returns the percentage of its usual clients that the target keeps while the control is active. It returns 100
// for a force-up or force-down, which does not work through shares.
func (c *Control) KeptPercent() int {
	switch {
	case c.Action != Drain && c.Action != Share:
		return 100
	case c.Ramp != nil:
		return c.Ramp.KeptPercent()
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

// NextPhase returns the phase that the control should have at state clock now, and whether it has expired. ahead is how long
// before its start a scheduled control enters the phase [Imminent].
func (c Control) NextPhase(now int64, ahead units.Duration) (next Phase, over bool) {
	switch {
	case c.ExpiresAt != 0 && c.ExpiresAt <= now:
		return c.Phase, true
	case c.Phase != Planned && c.Phase != Imminent:
		return c.Phase, false
	case c.StartsAt <= now:
		return InForce, false
	case c.StartsAt-int64(ahead) <= now:
		return Imminent, false
	}

	return c.Phase, false
}

// TTLLeadTime returns how long before a scheduled control TTLs must be lowered, so that no longer-lived answer is cached when
// it starts. That is the largest TTL of any service with a TTL range.
func (s *State) TTLLeadTime() units.Duration {
	var most units.Seconds
	for _, o := range s.Services.Refs {
		if t := o.Spec.TTLRange(s.Feature); !t.Fixed() {
			most = max(most, t.Max)
		}
	}
	return units.Duration(most) * units.Duration(1e9)
}

// Settings of break-glass access, by which an operator drains on a single node in an emergency.
const (
	LocalDrainLife = units.Duration(24 * time.Hour) // the default and longest lifetime of a local drain or suspension
	localPrefix    = "local-"

	// SocketName is the file name of the API's Unix socket in the data directory. Only callers on the machine can open
	// it.
	SocketName = "api.sock"
)

// LocalID returns the ID for a break-glass control, given a random string.
func LocalID(random string) string { return localPrefix + strings.ToLower(random) }

// Local reports whether c is a break-glass control, which applies on one node and is not replicated.
func (c Control) Local() bool { return strings.HasPrefix(c.ID, localPrefix) }

// WithControls returns a shallow copy of the state with additional controls.
func (s *State) WithControls(more []Control) *State {
	if len(more) == 0 {
		return s
	}
	c := *s
	c.Controls = s.Controls.Copy()
	for _, v := range more {
		c.Controls.Set(v.ID, v)
	}
	c.Primaries = c.primariesAfterDrains()
	return &c
}
