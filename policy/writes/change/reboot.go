package change

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// drainForReboot drains a server for its own sidecar, unless it has such a drain already. All servers share the token, so
// the drain ranks below every other control, gives way and expires, and only a part of a pool can have one.
func (tx *txn) drainForReboot(b PutControl) error {
	if err := CheckFeatureLevel(tx.State, b); err != nil {
		return err
	}
	if !policy.IsEndpointID(b.Target) || b.Action != policy.Drain {
		return apierr.Errorf(apierr.Forbidden, "a sidecar may only drain single servers for a reboot")
	}

	for pool, e := range tx.EndpointsNamed(b.Target) {
		if err := tx.CheckReboot(tx.change.Scopes, pool, e); err != nil {
			return err
		}
		if earlier := tx.RebootDrain(pool, e); earlier != nil {
			tx.outcome.Revision, tx.outcome.Made = tx.Revision, earlier.ID
			return nil
		}
		return tx.startReboot(pool, e)
	}
	return apierr.Errorf(apierr.NotFound, "there is no %s", b.Target)
}

// startReboot adds the drain of an endpoint that has none for a reboot.
func (tx *txn) startReboot(pool *policy.Pool, e *policy.Endpoint) error {
	id := policy.EndpointID(pool.Name, e.Name)
	if tx.Health(pool, e, nil).Status == policy.Down { // that would hide the failure, and renew an expired drain
		return apierr.Errorf(apierr.Conflict, "%s is down, so it cannot be drained for a reboot", id)
	}

	rebooting := 0
	for i := range pool.Endpoints {
		if tx.RebootDrain(pool, &pool.Endpoints[i]) != nil {
			rebooting++
		}
	}
	if limit := max(len(pool.Endpoints)/3, 1); rebooting >= limit {
		return apierr.Errorf(apierr.Conflict, "pool %s has %d of its %d servers out for a reboot, which is the limit", pool.Name, rebooting, len(pool.Endpoints))
	}

	c := policy.Control{
		ID: tx.newControlID(), Target: id, Action: policy.Drain, Source: policy.ByAutomation, Reboot: true, GiveWay: true,
		Reason: tx.change.Reason, Actor: tx.change.Actor, CreatedAt: tx.Clock, ExpiresAt: tx.Clock + int64(policy.RebootLife),
	}
	if err := tx.startControl(c); err != nil {
		return err
	}

	tx.bumpRevision()
	tx.outcome.Made = c.ID
	return nil
}

// endReboot lifts the drain of a server that has rebooted. The proposing node has checked its probes.
func (tx *txn) endReboot(c *policy.Control) error {
	for pool, e := range tx.CoveredEndpoints(c.Selection()) {
		if err := tx.CheckReboot(tx.change.Scopes, pool, e); err != nil {
			return err
		}
		return DeleteControl{ID: c.ID}.apply(tx)
	}
	return apierr.Errorf(apierr.Forbidden, "%s covers no server of this sidecar's", c.ID)
}
