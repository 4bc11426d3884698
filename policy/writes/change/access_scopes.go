package change

import (
	"cmp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// subjectScope returns the one object that a change is about.
func subjectScope[B Body](b B, _, _ *policy.State) []string { return []string{subject(b)} }

// checkedInside returns no objects for a change that only wraps others, which are checked individually.
func checkedInside[B Body](B, *policy.State, *policy.State) []string { return nil }

// configScopes returns the configuration objects that a change modified, and the zones that it edited with them.
func configScopes[B Body](b B, before, after *policy.State) []string {
	return append(changedObjects(before, after), recordOptionsOf(b).zoneScopes(before, after)...)
}

// objectScopes returns the object that a change names, and any other configuration objects that it changed.
func objectScopes[B Body](b B, before, after *policy.State) []string {
	return append(configScopes(b, before, after), cmp.Or(subject(b), KindOf(b)))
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
	k := kindOf(b)
	if err != nil && k.has(scopedByDiff) {
		return err
	}

	var outOfScope []string
	for _, object := range k.scopes(b, before, tx.State) {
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
	lift, ok := b.(DeleteControl)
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
