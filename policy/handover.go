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
	HandoverLowering  = "lowering"  // services hand out their least TTL; longer-lived answers are about still
	HandoverSwitching = "switching" // the switchover was asked for
	HandoverWaiting   = "waiting"   // somebody else has to promote another one
)

// Handover is a pool whose primary is drained, until another one is the primary or the drain is lifted. Writers stay meanwhile.
type Handover struct {
	From    string  `json:"from"`              // the primary
	To      string  `json:"to,omitempty"`      // who was asked for
	Control string  `json:"control"`           // that drains it
	Phase   string  `json:"phase"`             // of the above
	At      int64   `json:"at"`                // State's clock when the phase began
	Until   int64   `json:"until,omitempty"`   // State's clock when it ends at the latest
	Problem string  `json:"problem,omitempty"` // why no switchover came about
	Why     *Reason `json:"why,omitempty"`     // from FeatureCodes
	Call    string  `json:"call,omitempty"`    // of the switchover: who makes it, once
	Told    bool    `json:"told,omitempty"`    // that it has been waiting for long
}

const (
	// tellAfter is how long a drain waits for a primary until somebody is told.
	tellAfter = 5 * time.Minute
	// contestedFor is how long two may claim to be the primary, while it is known which one is, until somebody is told: a
	// server that was cut off takes as long to notice.
	contestedFor = 30 * time.Second
)

// DrainedBy is the control that drains an endpoint of a pool for everybody, or "".
func (f Forces) DrainedBy(pool *Pool, endpoint string) string {
	for i := range pool.Endpoints {
		if e := &pool.Endpoints[i]; e.Name == endpoint {
			on := f.On(pool, e)
			return on.Drained
		}
	}
	return ""
}

// Successor is a member of a pool that can be made its primary: up, not drained, a replica that keeps up, and of the primary's
// own term. "" when there is none; why says of the others what keeps them from it.
func (s *State) Successor(pool *Pool, out func(*Endpoint) bool) (name string, why []string) {
	is, _ := s.Primaries.Get(pool.Name)
	f := s.Forces("")
	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		if e.Name == is.Endpoint {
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
		case st.Term != 0 && is.Term != 0 && st.Cluster == is.Cluster && st.Term != is.Term:
			problem = "is on another timeline"
		case h.Status == Down && !s.unfit(pool, e):
			problem = "is down"
		default:
			return e.Name, nil
		}
		why = append(why, e.Name+" "+problem)
	}
	return "", why
}

// unfit says whether a monitor wants the primary and the endpoint is a replica, so that down says nothing of it.
func (s *State) unfit(pool *Pool, e *Endpoint) bool {
	names, _ := pool.SetOf(e).Names()
	return slices.ContainsFunc(names, func(name string) bool { o, ok := s.Monitors.Get(name); return ok && o.Spec.WantsPrimary() })
}

// longestTTLs are, by pool, the largest TTL of the services that use it and whose TTL can be lowered.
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

// NextHandovers gives what becomes of a pool's drained primary by a time of State's clock; nil: there is nothing to hand over.
// Not changed: all is as it was. call is who makes the switchovers that begin now.
func (s *State) NextHandovers(now int64, call string) func(*Pool) (next *Handover, changed bool) {
	f, ttls := s.Forces(""), sync.OnceValue(s.longestTTLs) // a region that is drained may have the primaries of many pools
	return func(pool *Pool) (*Handover, bool) { return s.nextHandover(f, ttls, pool, now, call) }
}

func (s *State) nextHandover(f Forces, ttls func() map[string]Seconds, pool *Pool, now int64, call string) (next *Handover, changed bool) {
	was, there := s.Handovers.Get(pool.Name)
	is, _ := s.Primaries.Get(pool.Name)
	control := ""
	if is.Endpoint != "" {
		control = f.DrainedBy(pool, is.Endpoint)
	}
	if control == "" {
		return nil, there
	}
	h := was
	if !there || was.From != is.Endpoint || was.Phase != HandoverWaiting && pool.OnDrain != DrainSwitchover { // the pool was edited meanwhile
		h = Handover{From: is.Endpoint, Control: control, At: now, Phase: HandoverWaiting}
		if pool.OnDrain == DrainSwitchover {
			h.Phase, h.Until = HandoverLowering, now
			if longest := ttls()[pool.Name]; longest > 0 {
				lowered := now
				if c, _ := s.Controls.Get(control); c.LoweredAt != 0 {
					lowered = max(c.LoweredAt, is.Since) // the TTL follows the primary, which may have changed since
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
	if h.Phase == HandoverWaiting && now-h.At >= int64(tellAfter) {
		h.Told = true
	}
	return &h, !there || h != was
}

// WritersStay says of each pool whose primary a control drains where its writers stay, and until when.
func (s *State) WritersStay(control string) (list []string) {
	f := s.Forces("")
	for name, is := range s.Primaries.All {
		o, ok := s.Pools.Get(name)
		if !ok || is.Endpoint == "" || control == "" || f.DrainedBy(&o.Spec, is.Endpoint) != control {
			continue
		}
		until := "you promote another server"
		if o.Spec.OnDrain == DrainSwitchover {
			until = "a switchover has promoted another server"
		}
		list = append(list, fmt.Sprintf("writes to pool %s keep going to its primary %s until %s", name, is.Endpoint, until))
	}
	return list
}

// Restless lists the pools whose primary or handover time has taken on: those that a step would change at a time of State's clock.
func (s *State) Restless(now int64) (pools []string) {
	handover := s.NextHandovers(now, "?")
	for name, is := range s.Primaries.All {
		o, ok := s.Pools.Get(name)
		if !ok {
			continue
		}
		if _, changed := handover(&o.Spec); changed || s.alarming(&o.Spec, &is, now) {
			pools = append(pools, name)
		}
	}
	return pools
}

// Alarming says whether somebody has to be told by now that several claim to be the primary, and has not been.
func (p *Primary) Alarming(now int64) bool {
	return p.Contested != 0 && !p.Alarmed && (p.Settled == "" || p.Settled == ByHolding || now-p.Contested >= int64(contestedFor))
}
