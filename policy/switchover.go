package policy

import (
	"iter"
	"time"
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
	Timeout Duration           `json:"timeout,omitempty"` // for a new primary to appear; 5s to 1h, default 60s
}

// PatroniSwitchover configures switchovers through Patroni's REST API. Each endpoint must be named like its Patroni
// member. Requests use the settings and certificates of the pool's http or https monitor.
type PatroniSwitchover struct {
	Port          int        `json:"port,omitempty"`          // default the monitor's
	Authorization *SecretRef `json:"authorization,omitempty"` // value of the Authorization header
}

// The default and limits of Switchover.Timeout.
const (
	DefaultSwitchover = Duration(time.Minute)
	minSwitchover     = Duration(5 * time.Second)
	maxSwitchover     = Duration(time.Hour)
)

// Lasts returns Timeout, or the default if it is unset.
func (w *Switchover) Lasts() Duration {
	if w.Timeout == 0 {
		return DefaultSwitchover
	}
	return w.Timeout
}

// Secrets iterates over the secrets that the pool refers to, each with its JSON pointer within the pool.
func (o *Pool) Secrets() iter.Seq2[string, *SecretRef] {
	return func(yield func(string, *SecretRef) bool) {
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
func (o *Pool) validateOnDrain(at string, monitors map[string]int, list []Monitor, p *Problems) {
	switch o.OnDrain {
	case "", DrainWait, DrainSwitchover, DrainRefuse:
	default:
		p.Add(at+"/onDrain", "unknown onDrain value %q; use %s, %s or %s", o.OnDrain, DrainWait, DrainSwitchover, DrainRefuse)
		return
	}
	if o.OnDrain != "" && !o.allMonitoredBy(monitors, list, (*Monitor).SeesRoles) {
		p.Add(at+"/onDrain", "onDrain applies to the primary, but no monitor of pool %q detects roles; set role: observe (postgres, mysql, redis) or roles (http, https) on its monitor", o.Name)
	}
	w := o.Switchover
	if w == nil {
		if o.OnDrain == DrainSwitchover {
			p.Add(at+"/onDrain", "onDrain: switchover needs a method; add switchover: {patroni: {}} or switchover: {webhook: {url: ...}}")
		}
		return
	}
	at += "/switchover"
	switch {
	case o.OnDrain != DrainSwitchover:
		p.Add(at, "switchover has no effect without onDrain: switchover; add that, or remove switchover")
	case (w.Patroni == nil) == (w.Webhook == nil):
		p.Add(at, "switchover needs exactly one of patroni or webhook")
	case w.Webhook != nil:
		w.Webhook.validate(at+"/webhook", p)
	case !o.allMonitoredBy(monitors, list, func(m *Monitor) bool { return m.HTTP != nil || m.HTTPS != nil }):
		p.Add(at+"/patroni", "calls to Patroni use the settings of the pool's http or https monitor, but pool %q has none; add one with roles: {primary: /primary, replica: /replica}", o.Name)
	case w.Patroni.Port != 0:
		port(p, at+"/patroni/port", w.Patroni.Port)
	}
	if w.Timeout != 0 && (w.Timeout < minSwitchover || w.Timeout > maxSwitchover) {
		p.Add(at+"/timeout", "timeout must be between %v and %v, not %v", minSwitchover, maxSwitchover, w.Timeout)
	}
}

// allMonitoredBy reports whether every endpoint has a monitor for which match returns true.
func (o *Pool) allMonitoredBy(monitors map[string]int, list []Monitor, match func(*Monitor) bool) bool {
	for i := range o.Endpoints {
		names, _ := o.SetOf(&o.Endpoints[i]).Names()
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
