package policy

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/model/validate"
)

// The values of Pool.OnDrain: the effect of draining a pool's primary. Readers leave at once in any case.
const (
	DrainWait       = "wait"       // writers stay until another server is promoted; the default
	DrainSwitchover = "switchover" // Meridian requests the promotion of another server
	DrainRefuse     = "refuse"     // the drain is refused
)

// Switchover configures how Meridian promotes another endpoint of a pool to primary. Exactly one of Patroni and Webhook
// is set.
type Switchover struct {
	Patroni *PatroniSwitchover `json:"patroni,omitempty"`
	Webhook *DrillWebhook      `json:"webhook,omitempty"`
	Timeout units.Duration     `json:"timeout,omitempty"` // for a new primary to appear; 5s to 1h, default 60s
}

// PatroniSwitchover configures switchovers through Patroni's REST API. Each endpoint must be named like its Patroni
// member. Requests use the settings and certificates of the pool's http or https monitor.
type PatroniSwitchover struct {
	Port          int          `json:"port,omitempty"`          // default the monitor's
	Authorization *secrets.Ref `json:"authorization,omitempty"` // value of the Authorization header
}

// The default and limits of Switchover.Timeout.
const (
	DefaultSwitchover = units.Duration(time.Minute)
	minSwitchover     = units.Duration(5 * time.Second)
	maxSwitchover     = units.Duration(time.Hour)
)

// TimeoutOrDefault returns Timeout, or the default if it is unset.
func (w *Switchover) TimeoutOrDefault() units.Duration {
	if w.Timeout == 0 {
		return DefaultSwitchover
	}
	return w.Timeout
}

// Secrets iterates over the secrets that the pool refers to, each with its JSON pointer within the pool.
func (o *Pool) Secrets() iter.Seq2[string, *secrets.Ref] {
	return func(yield func(string, *secrets.Ref) bool) {
		switch w := o.Switchover; {
		case w == nil:
		case w.Patroni != nil && w.Patroni.Authorization != nil:
			yield("/switchover/patroni/authorization/secret", w.Patroni.Authorization)
		case w.Webhook != nil && w.Webhook.Secret != nil:
			yield("/switchover/webhook/secret/secret", w.Webhook.Secret)
		}
	}
}

// validateOnDrain checks the pool's onDrain and switchover settings.
func (o *Pool) validateOnDrain(at string, monitors map[string]int, list []monitor.Monitor, p *apierr.Problems) {
	switch o.OnDrain {
	case "", DrainWait, DrainSwitchover, DrainRefuse:
	default:
		p.Add(at+"/onDrain", "unknown onDrain value %q; use %s, %s or %s to say what happens when the pool's database primary is drained", o.OnDrain, DrainWait, DrainSwitchover, DrainRefuse)
		return
	}

	if o.OnDrain != "" && !o.allMonitoredBy(monitors, list, (*monitor.Monitor).ObservesRoles) {
		p.Add(at+"/onDrain", `the "onDrain" setting applies to a database's primary, but no monitor of pool %q detects roles; on its monitor, set "role: observe" (postgres, mysql, redis) or "roles" (http, https)`, o.Name)
	}

	w := o.Switchover
	if w == nil {
		if o.OnDrain == DrainSwitchover {
			p.Add(at+"/onDrain", `"onDrain: switchover" needs a method for promoting a new database primary; add switchover: {patroni: {}} or switchover: {webhook: {url: ...}}`)
		}
		return
	}

	at += "/switchover"
	switch {
	case o.OnDrain != DrainSwitchover:
		p.Add(at, `the "switchover" section has no effect without "onDrain: switchover"; add that setting to the pool, or remove the section`)
	case (w.Patroni == nil) == (w.Webhook == nil):
		p.Add(at, `the "switchover" section needs exactly one of the keys "patroni" or "webhook", to say how a new database primary is promoted`)
	case w.Webhook != nil:
		w.Webhook.validate(at+"/webhook", p)
	case !o.allMonitoredBy(monitors, list, func(m *monitor.Monitor) bool { return m.HTTP != nil || m.HTTPS != nil }):
		p.Add(at+"/patroni", "calls to Patroni use the settings of the pool's http or https monitor, but pool %q has none; add one with roles: {primary: /primary, replica: /replica}", o.Name)
	case w.Patroni.Port != 0:
		validate.Port(p, at+"/patroni/port", w.Patroni.Port)
	}

	if w.Timeout != 0 && (w.Timeout < minSwitchover || w.Timeout > maxSwitchover) {
		p.Add(at+"/timeout", "timeout must be between %v and %v, not %v", minSwitchover, maxSwitchover, w.Timeout)
	}
}

// allMonitoredBy reports whether every endpoint has a monitor for which match returns true.
func (o *Pool) allMonitoredBy(monitors map[string]int, list []monitor.Monitor, match func(*monitor.Monitor) bool) bool {
	for i := range o.Endpoints {
		names, _ := o.MonitorsOf(&o.Endpoints[i]).Names()
		has := false
		for _, name := range names {
			if at, ok := monitors[name]; ok {
				has = has || match(&list[at])
			}
		}

		if !has {
			return false
		}
	}

	return true
}

// The phases of a Handover.
const (
	HandoverLowering  = "lowering"  // services use their minimum TTL, but longer-lived answers are still cached
	HandoverSwitching = "switching" // the switchover has been requested
	HandoverWaiting   = "waiting"   // an operator or the database must promote another server
)

// Handover tracks a pool whose primary is drained, until another server is promoted or the drain is lifted. Writers
// stay on the old primary meanwhile.
type Handover struct {
	From    string          `json:"from"`              // the drained primary
	To      string          `json:"to,omitempty"`      // the server asked to take over
	Control string          `json:"control"`           // ID of the drain
	Phase   string          `json:"phase"`             // HandoverLowering, HandoverSwitching or HandoverWaiting
	At      int64           `json:"at"`                // state clock at the start of the phase
	Until   int64           `json:"until,omitempty"`   // deadline of the phase, by the state clock
	Problem string          `json:"problem,omitempty"` // why no switchover happened
	Why     *message.Reason `json:"why,omitempty"`     // from feature.Codes
	Call    string          `json:"call,omitempty"`    // identifies the caller that makes the switchover request, exactly once
	Told    bool            `json:"told,omitempty"`    // the alarm for a long wait has been raised
}

const (
	// handoverAlarmDelay is how long a drain waits for a new primary before an alarm is raised.
	handoverAlarmDelay = 5 * time.Minute
	// conflictAlarmDelay is how long two servers may claim to be the primary, while the right one is known, before an
	// alarm is raised. A server that was cut off takes that long to notice.
	conflictAlarmDelay = 30 * time.Second
)

// DrainedBy returns the ID of the control that drains the named endpoint of a pool, or "".
func (f ActiveControls) DrainedBy(pool *Pool, endpoint string) string {
	for i := range pool.Endpoints {
		if e := &pool.Endpoints[i]; e.Name == endpoint {
			on := f.EffectOn(pool, e)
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
	f := s.ActiveControls("")
	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		if e.Name == primary.Endpoint {
			continue
		}

		st := s.ReplicationStatusOf(pool, e)
		h := s.Health(pool, e, nil)
		force := f.EffectOn(pool, e)

		problem := ""
		switch {
		case force.Drained != "" || (out != nil && out(e)):
			problem = "is drained"
		case st == nil || st.Role == "":
			problem = "is down"
		case st.Role != monitor.RoleReplica:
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
	names, _ := pool.MonitorsOf(e).Names()
	return slices.ContainsFunc(names, func(name string) bool {
		o, ok := s.Monitors.Get(name)
		return ok && o.Spec.RequiresPrimary()
	})
}

// longestTTLs returns, for each pool, the largest TTL of the services that use it and have a TTL range.
func (s *State) longestTTLs() map[string]units.Seconds {
	most := map[string]units.Seconds{}
	for _, o := range s.Services.All {
		if t := o.Spec.TTLRange(s.Feature); !t.Fixed() {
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
	f, ttls := s.ActiveControls(""), sync.OnceValue(s.longestTTLs) // shared, because a drained region may hold the primaries of many pools
	return func(pool *Pool) (*Handover, bool) { return s.nextHandover(f, ttls, pool, now, call) }
}

// nextHandover returns the handover that a pool should now have, or nil if its primary is not drained, and whether that
// is a change.
func (s *State) nextHandover(f ActiveControls, ttls func() map[string]units.Seconds, pool *Pool, now int64, call string) (next *Handover, changed bool) {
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
	if !exists || was.From != primary.Endpoint || (was.Phase != HandoverWaiting && pool.OnDrain != DrainSwitchover) { // the pool was edited meanwhile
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
		h.At = now
		if to == "" {
			h.Phase, h.Until = HandoverWaiting, 0
			h.Problem, h.Why = s.Explain(message.Coded("no-successor", "no replica can take over: %s", message.Raw(strings.Join(why, ", "))))
		} else {
			h.Phase = HandoverSwitching
			h.To = to
			h.Call = call
			h.Until = now + int64(pool.Switchover.TimeoutOrDefault())
		}
	}

	if h.Phase == HandoverSwitching && now >= h.Until {
		h.Phase = HandoverWaiting
		h.At = now
		h.Until = 0
		h.Call = ""
		if h.Problem == "" {
			h.Problem, h.Why = s.Explain(message.Coded("switchover-timeout", "no new primary appeared within %s of the switchover", pool.Switchover.TimeoutOrDefault()))
		}
	}

	if h.Phase == HandoverWaiting && now-h.At >= int64(handoverAlarmDelay) {
		h.Told = true
	}
	return &h, !exists || h != was
}

// WriterWarnings returns a warning for each pool whose primary the control drains. It states where writes keep going, and
// until when.
func (s *State) WriterWarnings(control string) (list []string) {
	f := s.ActiveControls("")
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

// PoolsDueForUpdate returns the pools whose handover or conflict alarm is due to advance at state clock now.
func (s *State) PoolsDueForUpdate(now int64) (pools []string) {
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
