package policy

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy/message"
)

// The phases of a Handover.
const (
	HandoverLowering  = "lowering"  // services use their minimum TTL, but longer-lived answers are still cached
	HandoverSwitching = "switching" // the switchover has been requested
	HandoverWaiting   = "waiting"   // an operator or the database must promote another server
)

// Handover tracks a pool whose primary is drained, until another server is promoted or the drain is lifted. Writers
// stay on the old primary meanwhile.
type Handover struct {
	From    string  `json:"from"`              // the drained primary
	To      string  `json:"to,omitempty"`      // the server asked to take over
	Control string  `json:"control"`           // ID of the drain
	Phase   string  `json:"phase"`             // HandoverLowering, HandoverSwitching or HandoverWaiting
	At      int64   `json:"at"`                // state clock at the start of the phase
	Until   int64   `json:"until,omitempty"`   // deadline of the phase, by the state clock
	Problem string  `json:"problem,omitempty"` // why no switchover happened
	Why     *Reason `json:"why,omitempty"`     // from FeatureCodes
	Call    string  `json:"call,omitempty"`    // identifies the caller that makes the switchover request, exactly once
	Told    bool    `json:"told,omitempty"`    // the alarm for a long wait has been raised
}

const (
	// handoverAlarmDelay is how long a drain waits for a new primary before an alarm is raised.
	handoverAlarmDelay = 5 * time.Minute
	// conflictAlarmDelay is how long two servers may claim to be the primary, while the right one is known, before an
	// alarm is raised. A server that was cut off takes that long to notice.
	conflictAlarmDelay = 30 * time.Second
)

// DrainedBy returns the ID of the control that drains the named endpoint of a pool, or "".
func (f Forces) DrainedBy(pool *Pool, endpoint string) string {
	for i := range pool.Endpoints {
		if e := &pool.Endpoints[i]; e.Name == endpoint {
			on := f.On(pool, e)
			return on.Drained
		}
	}
	return ""
}

// Successor returns an endpoint that can be promoted to primary: an up, undrained replica that is not lagging and has
// the primary's term. If there is none, it returns "" and the reason for each candidate. out, if not nil, selects
// further endpoints to treat as drained.
func (s *State) Successor(pool *Pool, out func(*Endpoint) bool) (name string, why []string) {
	primary, _ := s.Primaries.Get(pool.Name)
	f := s.Forces("")
	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		if e.Name == primary.Endpoint {
			continue
		}
		st, h, force := s.Standing(pool, e), s.Health(pool, e, nil), f.On(pool, e)
		problem := ""
		switch {
		case force.Drained != "" || out != nil && out(e):
			problem = "is drained"
		case st == nil || st.Role == "":
			problem = "is down"
		case st.Role != RoleReplica:
			problem = "is no replica"
		case st.Lagging:
			problem = "lags behind"
		case st.Term != 0 && primary.Term != 0 && st.Cluster == primary.Cluster && st.Term != primary.Term:
			problem = "is on another timeline"
		case h.Status == Down && !s.requiresPrimary(pool, e):
			problem = "is down"
		default:
			return e.Name, nil
		}
		why = append(why, e.Name+" "+problem)
	}
	return "", why
}

// requiresPrimary reports whether a monitor of the endpoint accepts only a primary. A healthy replica is then down as
// well.
func (s *State) requiresPrimary(pool *Pool, e *Endpoint) bool {
	names, _ := pool.SetOf(e).Names()
	return slices.ContainsFunc(names, func(name string) bool { o, ok := s.Monitors.Get(name); return ok && o.Spec.WantsPrimary() })
}

// longestTTLs returns, for each pool, the largest TTL of the services that use it and have a TTL range.
func (s *State) longestTTLs() map[string]Seconds {
	most := map[string]Seconds{}
	for _, o := range s.Services.All {
		if t := o.Spec.TTLRange(); !t.Fixed() {
			for pool := range s.PoolsOf(&o.Spec) {
				most[pool] = max(most[pool], t.Max)
			}
		}
	}
	return most
}

// NextHandovers returns a function that computes a pool's Handover at state clock now, and whether that differs from
// the stored one. The Handover is nil if the pool's primary is not drained. call identifies the caller that makes the
// switchovers that begin now.
func (s *State) NextHandovers(now int64, call string) func(*Pool) (next *Handover, changed bool) {
	f, ttls := s.Forces(""), sync.OnceValue(s.longestTTLs) // shared, because a drained region may hold the primaries of many pools
	return func(pool *Pool) (*Handover, bool) { return s.nextHandover(f, ttls, pool, now, call) }
}

func (s *State) nextHandover(f Forces, ttls func() map[string]Seconds, pool *Pool, now int64, call string) (next *Handover, changed bool) {
	was, exists := s.Handovers.Get(pool.Name)
	primary, _ := s.Primaries.Get(pool.Name)
	control := ""
	if primary.Endpoint != "" {
		control = f.DrainedBy(pool, primary.Endpoint)
	}
	if control == "" {
		return nil, exists
	}
	h := was
	if !exists || was.From != primary.Endpoint || was.Phase != HandoverWaiting && pool.OnDrain != DrainSwitchover { // the pool was edited meanwhile
		h = Handover{From: primary.Endpoint, Control: control, At: now, Phase: HandoverWaiting}
		if pool.OnDrain == DrainSwitchover {
			h.Phase, h.Until = HandoverLowering, now
			if longest := ttls()[pool.Name]; longest > 0 {
				lowered := now
				if c, _ := s.Controls.Get(control); c.LoweredAt != 0 {
					lowered = max(c.LoweredAt, primary.Since) // the TTL follows the primary, which may have changed since
				}
				h.Until = max(now, lowered+int64(longest)*int64(time.Second)+int64(WindowSlack))
			}
		}
	}
	h.Control = control
	if h.Phase == HandoverLowering && now >= h.Until && call != "" {
		to, why := s.Successor(pool, nil)
		if h.At = now; to == "" {
			h.Phase, h.Until = HandoverWaiting, 0
			h.Problem, h.Why = s.Explain(message.Coded("no-successor", "no replica can take over: %s", message.Raw(strings.Join(why, ", "))))
		} else {
			h.Phase, h.To, h.Call, h.Until = HandoverSwitching, to, call, now+int64(pool.Switchover.Lasts())
		}
	}
	if h.Phase == HandoverSwitching && now >= h.Until {
		h.Phase, h.At, h.Until, h.Call = HandoverWaiting, now, 0, ""
		if h.Problem == "" {
			h.Problem, h.Why = s.Explain(message.Coded("switchover-timeout", "no new primary appeared within %s of the switchover", pool.Switchover.Lasts()))
		}
	}
	if h.Phase == HandoverWaiting && now-h.At >= int64(handoverAlarmDelay) {
		h.Told = true
	}
	return &h, !exists || h != was
}

// WritersStay returns a warning for each pool whose primary the control drains. It says where writes keep going, and
// until when.
func (s *State) WritersStay(control string) (list []string) {
	f := s.Forces("")
	for name, primary := range s.Primaries.All {
		o, ok := s.Pools.Get(name)
		if !ok || primary.Endpoint == "" || control == "" || f.DrainedBy(&o.Spec, primary.Endpoint) != control {
			continue
		}
		until := "you promote another server"
		if o.Spec.OnDrain == DrainSwitchover {
			until = "a switchover has promoted another server"
		}
		list = append(list, fmt.Sprintf("writes to pool %s keep going to its primary %s until %s", name, primary.Endpoint, until))
	}
	return list
}

// Restless returns the pools whose handover or conflict alarm is due to advance at state clock now.
func (s *State) Restless(now int64) (pools []string) {
	handover := s.NextHandovers(now, "?")
	for name, primary := range s.Primaries.All {
		o, ok := s.Pools.Get(name)
		if !ok {
			continue
		}
		if _, changed := handover(&o.Spec); changed || s.conflictAlarmDue(&o.Spec, &primary, now) {
			pools = append(pools, name)
		}
	}
	return pools
}

// Alarming reports whether the alarm for conflicting primaries is due and has not been raised yet.
func (p *Primary) Alarming(now int64) bool {
	return p.Contested != 0 && !p.Alarmed && (p.Settled == "" || p.Settled == ByHolding || now-p.Contested >= int64(conflictAlarmDelay))
}
