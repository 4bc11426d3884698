package change

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// scopeRule returns the IDs of the objects that a change of one kind modifies, given the states before and after it.
type changed func(before, after *policy.State, b Body) []string

// unscopedOnly is the rule for changes that no caller with scopes may make, because they affect everything or belong to
// the cluster itself.
func nobody(_, _ *policy.State, b Body) []string { return []string{KindOf(b)} }

// checkedInside is the rule for changes that only wrap others, which are checked individually.
func inner(_, _ *policy.State, _ Body) []string { return nil }

// scopeRules maps each kind of change to the objects that a caller with scopes (Change.Scopes) must be allowed to
// change. A kind that is not listed is unscopedOnly.
var reach = map[string]changed{
	"zone.put": about(func(_ *policy.State, b *PutZone) []string {
		if b.Zone == nil { // rejected anyway
			return nil
		}
		return []string{"zone/" + b.Zone.Name.String()}
	}),
	"zone.delete": about(func(_ *policy.State, b *DeleteZone) []string {
		return []string{"zone/" + b.Name.String()}
	}),
	"zone.edit":  about(func(_ *policy.State, b *EditZone) []string { return []string{"zone/" + b.Zone.String()} }),
	"zone.fetch": nobody, "secondary.refresh": nobody, "secondary.remove": nobody, "catalog.approve": nobody,
	"catalog.admit": nobody, "backup.create": nobody, "secret.bind": nobody,
	"config.put":    func(before, after *policy.State, _ Body) []string { return differing(before, after) },
	"object.put":    objectAndMore,
	"object.delete": objectAndMore,
	"revision.rollback": func(before, after *policy.State, _ Body) []string {
		return append(differing(before, after), differingZones(before, after)...)
	},
	"control.put": about(func(s *policy.State, b *PutControl) []string { return s.Touched(b.Target) }),
	"control.delete": about(func(s *policy.State, b *DeleteControl) []string {
		c, ok := s.Controls.Get(b.ID)
		if !ok { // rejected anyway
			return nil
		}
		return s.Touched(c.Target)
	}),
	"verdict.resume": about(func(_ *policy.State, b *ResumeEndpoint) []string { return []string{b.Endpoint} }),
	"latency.put": about(func(_ *policy.State, b *PutLatency) (list []string) {
		for _, m := range b.Measurements {
			if m.Region == "" { // this deletes the subject in every region
				list = append(list, "latency/"+m.Subject)
			} else {
				list = append(list, "region/"+m.Region)
			}
		}
		return list
	}),
	"load.put": about(func(_ *policy.State, b *PutLoad) (list []string) {
		for _, l := range b.Loads {
			list = append(list, l.Target)
		}
		return list
	}),
	"signal.put":    about(func(s *policy.State, b *PutSignal) []string { return goingBy(s, b.Name) }),
	"signal.delete": about(func(s *policy.State, b *DeleteSignal) []string { return goingBy(s, b.Name) }),
	"batch":         inner, "stage.commit": inner, "stage.chunk": inner,

	"dnssec.sign": signedZone, "dnssec.roll": signedZone, "dnssec.unsign": signedZone, "dnssec.export": nobody, "dnssec.foreign": nobody, "dnssec.step": nobody,

	"cluster.init": nobody, "cluster.recover": nobody, "feature.raise": nobody, "member.put": nobody, "member.delete": nobody,
	"control.expire": nobody, "verdicts.record": nobody, "measured.expire": nobody, "cookies.roll": nobody, "serials.raise": nobody,
	"secret.put": nobody, "secret.delete": nobody, "token.put": nobody, "token.delete": nobody,
	"tsig.put": nobody, "tsig.edit": nobody, "tsig.delete": nobody, "zone.update": nobody, "certificate.claim": nobody, "certificate.finish": nobody,
	"user.put": nobody, "user.update": nobody, "user.delete": nobody, "session.put": nobody, "session.touch": nobody, "session.delete": nobody,
	"oidc.put": nobody, "notified.put": nobody, "switch.put": nobody, "switch.delete": nobody,
	"drill.start": nobody, "drill.step": nobody, "drill.result": nobody, "drill.approve": nobody, "drill.abort": nobody,
	"drill.schedule": nobody, "report.put": nobody,
	"draft.put": nobody, "draft.review": nobody, "draft.publish": nobody, "draft.close": nobody, "canary.start": nobody, "canary.end": nobody,
	"state.restore": nobody, "incidents.put": nobody, "resolutions.record": nobody, "primaries.step": nobody, "switchover.failed": nobody,
}

// scopedByDiff lists the kinds whose scope rule compares the states before and after the change.
var byDifference = map[string]bool{"config.put": true, "revision.rollback": true}

// objectScopeRule returns the object that a change names, and any other configuration objects that it changed.
func objectAndMore(before, after *policy.State, b Body) []string {
	switch v := b.(type) { // subject expects pointers, as decoded from the log
	case PutObject:
		b = &v
	case DeleteObject:
		b = &v
	}
	named := subject(b)
	if named == "" {
		named = KindOf(b)
	}
	return append(differing(before, after), named)
}

// changedZones returns the IDs of the zones whose records differ between two states.
func differingZones(before, after *policy.State) (list []string) {
	for _, key := range after.Zones.Touched(before.Zones) {
		was, _ := before.Zones.Get(key)
		is, _ := after.Zones.Get(key)
		if was == nil || is == nil || was.Owners.Sum() != is.Owners.Sum() {
			list = append(list, "zone/"+policy.NameOfKey(key).String())
		}
	}
	return list
}

// typedScopeRule adapts a function of the earlier state and a typed body to a scopeRule. The body may be a value or a
// pointer.
func about[T any](rule func(*policy.State, *T) []string) changed {
	return func(before, _ *policy.State, b Body) []string {
		if p, ok := any(b).(*T); ok {
			return rule(before, p)
		}
		if v, ok := any(b).(T); ok {
			return rule(before, &v)
		}
		return []string{KindOf(b)}
	}
}

// applyScoped applies a body, and rejects it if it changes objects outside the caller's scopes.
func (d *making) make(b Body) error {
	scopes := d.change.Scopes
	if len(scopes) == 0 {
		return b.apply(d)
	}
	before := d.Clone()
	err := b.apply(d)
	rule, ok := reach[KindOf(b)]
	switch {
	case !ok:
		rule = nobody
	case err != nil && byDifference[KindOf(b)]: // a failed change has no difference to check
		return err
	}
	var beyond []string
	for _, object := range rule(before, d.State, b) {
		if !scopes.Allow(before, object) && !slices.Contains(beyond, object) {
			beyond = append(beyond, object)
		}
	}
	if len(beyond) == 0 {
		return err // other errors are revealed only to a caller who may make the change
	}
	if n := len(beyond); n > 8 {
		beyond = append(beyond[:8], "…")
	}
	return policy.Errorf(policy.Forbidden, "this would change %s, but %s may change only %s; ask an admin for more scopes, or have someone else make the change",
		strings.Join(beyond, ", "), d.change.Actor, strings.Join(scopes, ", "))
}

// changedObjects returns the IDs of the configuration objects that differ between two states. A service counts as each
// name that it steers, before or after, so that callers cannot take names outside their scopes.
func differing(before, after *policy.State) (list []string) {
	for _, t := range documentTables {
		for _, key := range t.touched(before, after) {
			if string(t.value(before, key)) == string(t.value(after, key)) {
				continue
			}
			if t.prefix != "service/" {
				list = append(list, t.prefix+key)
				continue
			}
			for _, s := range []*policy.State{before, after} {
				if o, ok := s.Services.Get(key); ok {
					for _, n := range o.Spec.Owners() {
						list = append(list, "service/"+n.String())
					}
				}
			}
		}
	}
	return list
}

// signalScopes returns the IDs of the pools with a monitor that uses the signal, or the signal's own ID if there are
// none.
func goingBy(s *policy.State, signal string) (list []string) {
	for name, o := range s.Pools.All {
		if usesSignal(s, &o.Spec, signal) {
			list = append(list, "pool/"+name)
		}
	}
	if len(list) == 0 {
		list = []string{"signal/" + signal}
	}
	return list
}

// usesSignal reports whether any monitor of the pool's endpoints uses the signal.
func usesSignal(s *policy.State, pool *policy.Pool, signal string) bool {
	for i := range pool.Endpoints {
		names, _ := pool.SetOf(&pool.Endpoints[i]).Names()
		for _, n := range names {
			if m, ok := s.Monitors.Get(n); ok && m.Spec.Signal != nil && m.Spec.Signal.Name == signal {
				return true
			}
		}
	}
	return false
}
