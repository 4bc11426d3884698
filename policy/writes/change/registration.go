package change

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/cowtree"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
)

// ExpireEndpoint deletes an endpoint that has been down for its removeAfter. The leader counts that time. Safety rules
// apply, but review rules do not: they covered the write that set the key.
type ExpireEndpoint struct {
	Pool string         `json:"pool"`
	Name string         `json:"name"`
	Down units.Duration `json:"down"` // the time counted
}

func (b ExpireEndpoint) apply(tx *txn) error {
	stored, err := tx.poolOfEndpoint(b, b.Pool, b.Name)
	if err != nil {
		return err
	}

	e := findEndpoint(&stored.Spec, b.Name)
	if e == nil || b.Down < e.RemoveAfter || !health.Vanished(tx.State, &stored.Spec)[b.Name] {
		return apierr.Errorf(apierr.Stale, "endpoint %q of pool %q is no longer due for removal", b.Name, b.Pool)
	}

	tx.automatic, tx.skipReview, tx.leaving = true, true, true
	if err := tx.run(DeleteEndpoint{Pool: b.Pool, Name: b.Name}); err != nil {
		return err
	}
	return tx.checkEmptied(tx.base, false)
}

// Repeats reports whether an entry only writes an endpoint as s already has it, and if so returns its outcome. Such an
// entry need not enter the log, provided that s is the newest state.
func (e Entry) Repeats(s *policy.State) (policy.Outcome, bool) {
	if e.head.Kind != "endpoint.put" || s.Requests.Has(e.Request()) {
		return policy.Outcome{}, false
	}

	c, err := e.decode(0)
	if err != nil {
		return policy.Outcome{}, false
	}

	b := c.Body.(PutEndpoint)
	if pool := s.Pools.Ref(b.Pool); pool == nil || b.changes(&pool.Spec) {
		return policy.Outcome{}, false
	}

	_, out, err := Preview(s, c) // checks scopes and preconditions
	out.Request, out.Index = c.Request, s.Index
	return out, err == nil
}

// noteRegistrant records the caller as the registrant of an endpoint, if writing it to the pool gives it removeAfter.
func (tx *txn) noteRegistrant(pool *policy.Pool, e *policy.Endpoint) {
	if e.RemoveAfter == 0 {
		return
	}

	if old := findEndpoint(pool, e.Name); old == nil || old.RemoveAfter == 0 {
		tx.Registrants.Set(policy.EndpointID(pool.Name, e.Name), tx.change.Actor)
	}
	if pool.MonitorsOf(e) == nil {
		tx.warnf("removeAfter has no effect until pool %s has a monitor, because nothing finds %s down", pool.Name, e.Name)
	}
}

// noteMachine records that a machine has registered as an endpoint of a pool.
func (tx *txn) noteMachine(pool *policy.Pool, e *policy.Endpoint, identity string) {
	if tx.Feature < feature.Machines {
		return
	}

	tx.registered = policy.EndpointID(pool.Name, e.Name)
	earlier, _ := tx.Registrations.Get(tx.registered)
	r := policy.Registration{Machine: identity, ReturnedAt: earlier.ReturnedAt}
	if tx.ServerIsGone(pool, e, tx.Clock) {
		r.ReturnedAt = tx.Clock
	}

	if r == (policy.Registration{}) {
		tx.Registrations.Delete(tx.registered)
	} else {
		tx.Registrations.Set(tx.registered, r)
	}
}

// dropOrphanRegistrants forgets the registrations of the endpoints that are deleted, or are no longer registered.
func (tx *txn) dropOrphanRegistrants(before *policy.State) {
	dropOrphans(tx, before, tx.Registrants, func(e *policy.Endpoint) bool { return e.RemoveAfter != 0 })
	dropOrphans(tx, before, tx.Registrations, (*policy.Endpoint).IsRegistered)
}

// dropOrphans deletes from a table by endpoint ID the endpoints that the change deletes, or that no longer belong in it.
func dropOrphans[T cowtree.Table[T, V], V any](tx *txn, before *policy.State, table T, belongs func(*policy.Endpoint) bool) {
	if table.Len() == 0 || before.Pools.Sum() == tx.Pools.Sum() {
		return
	}

	var gone []string
	for _, name := range tx.Pools.Touched(before.Pools) {
		pool, _ := tx.Pools.Get(name)
		prefix := policy.EndpointID(name, "")
		table.Ascend(prefix, func(id string, _ V) bool {
			endpoint, ok := strings.CutPrefix(id, prefix)
			if e := findEndpoint(&pool.Spec, endpoint); ok && (e == nil || !belongs(e)) {
				gone = append(gone, id)
			}
			return ok
		})
	}

	for _, id := range gone {
		table.Delete(id)
	}
}
