package change

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// scopeRule returns the IDs of the objects that a change of one kind modifies, given the states before and after it.
type scopeRule func(before, after *policy.State, b Body) []string

// unscopedOnly is the rule for changes that no caller with scopes may make, because they affect everything or belong to
// the cluster itself.
func unscopedOnly(_, _ *policy.State, b Body) []string { return []string{KindOf(b)} }

// checkedInside is the rule for changes that only wrap others, which are checked individually.
func checkedInside(_, _ *policy.State, _ Body) []string { return nil }

// scopeRules maps each kind of change to the objects that a caller with scopes (Change.Scopes) must be allowed to
// change. A kind that is not listed is unscopedOnly.
var scopeRules = map[string]scopeRule{
	"zone.put": typedScopeRule(func(_ *policy.State, b *PutZone) []string {
		if b.Zone == nil { // rejected anyway
			return nil
		}
		return []string{"zone/" + b.Zone.Name.String()}
	}),
	"zone.delete": typedScopeRule(func(_ *policy.State, b *DeleteZone) []string {
		return []string{"zone/" + b.Name.String()}
	}),
	"zone.edit":  typedScopeRule(func(_ *policy.State, b *EditZone) []string { return []string{"zone/" + b.Zone.String()} }),
	"zone.fetch": unscopedOnly, "secondary.refresh": unscopedOnly, "secondary.remove": unscopedOnly, "catalog.approve": unscopedOnly,
	"member.key": unscopedOnly, "rekey.start": unscopedOnly, "rekey.step": unscopedOnly, "rekey.reseal": unscopedOnly,
	"catalog.admit": unscopedOnly, "backup.create": unscopedOnly, "secret.bind": unscopedOnly, "cluster.step-down": unscopedOnly,
	"config.put":      configScopeRule,
	"object.put":      objectScopeRule,
	"object.delete":   objectScopeRule,
	"endpoint.put":    endpointScopeRule,
	"endpoint.delete": endpointScopeRule,
	"revision.rollback": func(before, after *policy.State, _ Body) []string {
		return append(changedObjects(before, after), changedZones(before, after)...)
	},
	"control.put": typedScopeRule(func(s *policy.State, b *PutControl) []string {
		if isUnknownForm(s, b.Target) {
			return []string{b.Target}
		}
		return s.ObjectsInTarget(b.Target)
	}),
	"control.delete": typedScopeRule(func(s *policy.State, b *DeleteControl) []string {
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
	}),
	"verdict.resume": typedScopeRule(func(_ *policy.State, b *ResumeEndpoint) []string { return []string{b.Endpoint} }),
	"latency.put": typedScopeRule(func(_ *policy.State, b *PutLatency) (list []string) {
		for _, m := range b.Measurements {
			if m.Region == "" { // this deletes the subject in every region
				list = append(list, "latency/"+m.Subject)
			} else {
				list = append(list, "region/"+m.Region)
			}
		}
		return list
	}),
	"load.put": typedScopeRule(func(_ *policy.State, b *PutLoad) (list []string) {
		for _, l := range b.Loads {
			list = append(list, l.Target)
		}
		return list
	}),
	"load.retract":  typedScopeRule(func(_ *policy.State, b *RetractLoad) []string { return []string{b.Target} }),
	"source.forget": typedScopeRule(sourceScopes),
	"logs.remember": unscopedOnly,
	"signal.put":    typedScopeRule(func(s *policy.State, b *PutSignal) []string { return signalScopes(s, b.Name) }),
	"signal.delete": typedScopeRule(func(s *policy.State, b *DeleteSignal) []string { return signalScopes(s, b.Name) }),
	"batch":         checkedInside, "stage.commit": checkedInside, "stage.chunk": checkedInside,
	"probe.trial": unscopedOnly, // proposed without scopes, once the change that is tried has passed them

	"dnssec.sign": signingScopeRule, "dnssec.roll": signingScopeRule, "dnssec.unsign": signingScopeRule, "dnssec.export": unscopedOnly, "dnssec.foreign": unscopedOnly, "dnssec.override": unscopedOnly, "dnssec.step": unscopedOnly,

	"cluster.init": unscopedOnly, "cluster.recover": unscopedOnly, "feature.raise": unscopedOnly, "member.put": unscopedOnly, "member.delete": unscopedOnly,
	"member.confirm-stopped": unscopedOnly, "member.shutdown": unscopedOnly, "member.return": unscopedOnly,
	"control.expire": unscopedOnly, "verdicts.record": unscopedOnly, "measured.expire": unscopedOnly, "cookies.roll": unscopedOnly, "serials.raise": unscopedOnly,
	"shedding.step": unscopedOnly, "beacons.record": unscopedOnly, "token.touch": unscopedOnly, "address.keep": unscopedOnly,
	"endpoint.expire": unscopedOnly, "control.end": unscopedOnly, "promotions.adopt": unscopedOnly,
	"entries.record": unscopedOnly, "bypass.dismiss": unscopedOnly, "schedules.resume": unscopedOnly, "passphrase.put": unscopedOnly,
	"secret.put": unscopedOnly, "secret.delete": unscopedOnly, "token.put": unscopedOnly, "token.delete": unscopedOnly,
	"tsig.put": unscopedOnly, "tsig.edit": unscopedOnly, "tsig.delete": unscopedOnly, "zone.update": unscopedOnly, "certificate.claim": unscopedOnly, "certificate.finish": unscopedOnly,
	"session.copy": unscopedOnly, "access.end": unscopedOnly,
	"user.put": unscopedOnly, "user.update": unscopedOnly, "user.delete": unscopedOnly, "session.put": unscopedOnly, "session.touch": unscopedOnly, "session.delete": unscopedOnly,
	"oidc.put": unscopedOnly, "notified.put": unscopedOnly, "failing.put": unscopedOnly, "switch.put": unscopedOnly, "switch.delete": unscopedOnly,
	"drill.start": unscopedOnly, "drill.step": unscopedOnly, "drill.result": unscopedOnly, "drill.approve": unscopedOnly, "drill.abort": unscopedOnly,
	"failover.start": unscopedOnly, "failover.retry": unscopedOnly, "failover.skip": unscopedOnly,
	"drill.outage": unscopedOnly, "drill.detect": unscopedOnly, "drill.judge": unscopedOnly, "drill.progress": unscopedOnly,
	"drill.schedule": unscopedOnly, "report.put": unscopedOnly, "weights.record": unscopedOnly,
	"draft.put": unscopedOnly, "draft.review": unscopedOnly, "draft.publish": unscopedOnly, "draft.close": unscopedOnly, "canary.start": unscopedOnly, "canary.end": unscopedOnly,
	"state.restore": unscopedOnly, "incidents.put": unscopedOnly, "resolutions.record": unscopedOnly, "primaries.step": unscopedOnly, "switchover.failed": unscopedOnly,
}

// scopedByDiff lists the kinds whose scope rule compares the states before and after the change.
var scopedByDiff = map[string]bool{"config.put": true, "revision.rollback": true}

// configScopeRule returns the configuration objects that a change modified, and the zones that it edited with them.
func configScopeRule(before, after *policy.State, b Body) []string {
	return append(changedObjects(before, after), recordOptionsOf(b).zoneScopes(before, after)...)
}

// objectScopeRule returns the object that a change names, and any other configuration objects that it changed.
func objectScopeRule(before, after *policy.State, b Body) []string {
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
	return append(configScopeRule(before, after, b), named)
}

// changedZones returns the IDs of the zones whose records differ between two states.
func changedZones(before, after *policy.State) (list []string) {
	for _, key := range after.Zones.Touched(before.Zones) {
		was, _ := before.Zones.Get(key)
		is, _ := after.Zones.Get(key)
		if was == nil || is == nil || was.Owners.Sum() != is.Owners.Sum() {
			list = append(list, "zone/"+dnszone.NameOfKey(key).String())
		}
	}
	return list
}

// typedScopeRule adapts a function of the earlier state and a typed body to a scopeRule. The body may be a value or a
// pointer.
func typedScopeRule[T any](rule func(*policy.State, *T) []string) scopeRule {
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
func (tx *txn) applyScoped(b Body) error {
	scopes := tx.change.Scopes
	if fleet := scopes.Fleet(); fleet != "" {
		return tx.applyForFleet(fleet, b)
	}
	if len(scopes) == 0 || tx.liftsOwnControl(b) {
		return tx.applyBody(b)
	}

	before := tx.Clone()
	err := tx.applyBody(b)
	rule, ok := scopeRules[KindOf(b)]
	switch {
	case !ok:
		rule = unscopedOnly
	case err != nil && scopedByDiff[KindOf(b)]: // a failed change has no difference to check
		return err
	}

	var outOfScope []string
	for _, object := range rule(before, tx.State, b) {
		if !scopes.Allow(before, object) && !slices.Contains(outOfScope, object) {
			outOfScope = append(outOfScope, object)
		}
	}

	if len(outOfScope) == 0 {
		return err // other errors are revealed only to a caller who may make the change
	}
	if n := len(outOfScope); n > 8 {
		outOfScope = append(outOfScope[:8], "…")
	}

	return apierr.Errorf(apierr.Forbidden, "this would change %s, but %s may change only %s; ask an admin for more scopes, or have someone else make the change",
		strings.Join(outOfScope, ", "), tx.change.Actor, strings.Join(scopes, ", "))
}

// liftsOwnControl reports whether b lifts a control of the caller's that others' changes have taken beyond the caller's
// scopes: it covers nothing, it has followed a rename, or another pool has been given its server.
func (tx *txn) liftsOwnControl(b Body) bool {
	lift, ok := bodyValue(b).(DeleteControl)
	if !ok || tx.Feature < feature.Endpoints {
		return false
	}

	c := tx.Controls.Ref(lift.ID)
	if d, _ := tx.EmptiedDrains.Get(lift.ID); d.AwaitsMachine() {
		return d.Ended.Actor == tx.change.Actor
	}

	switch {
	case c == nil || c.Actor != tx.change.Actor:
		return false
	case coversNothing(tx.State, c):
		return true
	}

	allowed := func(object string) bool { return tx.change.Scopes.Allow(tx.State, object) }
	return tx.Feature >= feature.OwnLifts && slices.ContainsFunc(append(tx.ObjectsInControl(c), c.Formerly...), allowed)
}

// changedObjects returns the IDs of the configuration objects that differ between two states. A service counts as each
// name that it steers, before or after, so that callers cannot take names outside their scopes.
func changedObjects(before, after *policy.State) (list []string) {
	for _, t := range configTables {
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
func signalScopes(s *policy.State, signal string) (list []string) {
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
		names, _ := pool.MonitorsOf(&pool.Endpoints[i]).Names()
		for _, n := range names {
			if m, ok := s.Monitors.Get(n); ok && m.Spec.Signal != nil && m.Spec.Signal.Name == signal {
				return true
			}
		}
	}
	return false
}
