package change

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// PutEndpoint creates or replaces one endpoint of a pool, and leaves the rest of the pool as it is. IfMatch refers to
// the pool's revision, or is 0 if the endpoint must not exist. The pointers in a rejection are relative to the endpoint.
type PutEndpoint struct {
	Pool           string          `json:"pool"`
	Endpoint       policy.Endpoint `json:"endpoint"`
	ReplaceRecords bool            `json:"replaceRecords,omitempty"` // as in RecordOptions
	// Machine is the identity that a sidecar gives for its machine. It needs feature.Machines.
	Machine string `json:"machine,omitempty"`
}

// DeleteEndpoint deletes one endpoint of a pool. IfMatch is as in PutEndpoint. It may take the last endpoint from a
// service, with a warning, because those who share a pool must be able to leave it in any order.
type DeleteEndpoint struct {
	Pool string `json:"pool"`
	Name string `json:"name"`
}

// level returns the feature level that the change needs.
func (b PutEndpoint) level() int {
	if b.Machine != "" {
		return feature.Machines
	}
	if b.Endpoint.RemoveAfter != 0 {
		return feature.Endpoints
	}
	return feature.Owners
}

// endpointScopes returns the pool of the endpoint that a change names, and the zones that it edited. The scope of a
// region lets a caller drain its endpoints, but not configure them.
func endpointScopes[B Body](b B, before, after *policy.State) []string {
	return append(recordOptionsOf(b).zoneScopes(before, after), subject(b))
}

func (b PutEndpoint) apply(tx *txn) error {
	stored, err := tx.poolOfEndpoint(b, b.Pool, b.Endpoint.Name)
	if err != nil {
		return err
	}

	changed := b.changes(&stored.Spec)
	if i := stored.Spec.EndpointIndex(b.Endpoint.Name); i >= 0 {
		tx.warnOfOwner("endpoint "+b.Pool+"/"+b.Endpoint.Name, stored.Spec.Endpoints[i].Owner, b.Endpoint.Owner, changed)
	}
	if !changed {
		for _, c := range tx.ActiveControls("").Removing(&stored.Spec, &b.Endpoint) {
			tx.warnOfDrain(policy.EndpointID(b.Pool, b.Endpoint.Name), c)
		}
		tx.outcome.Revision = stored.Rev
		return nil
	}

	pool := &stored.Spec
	if b.Endpoint.RemoveAfter != 0 && !tx.inBatch { // a part of a batch has a transaction of its own
		pool = tx.replaceGone(pool, &b.Endpoint, "")
	}

	next := pool.WithEndpoint(b.Endpoint)
	tx.noteRegistrant(pool, &b.Endpoint)
	i := next.EndpointIndex(b.Endpoint.Name)
	if next.Owner != nil && next.Endpoints[i].Owner == nil {
		tx.warnOfOwner("pool "+b.Pool, next.Owner, nil, true)
	}
	return tx.replacePool(next, fmt.Sprintf("/endpoints/%d", i))
}

// changes reports whether the write makes a difference to a pool.
func (b PutEndpoint) changes(pool *policy.Pool) bool {
	return !sameEndpoint(findEndpoint(pool, b.Endpoint.Name), findEndpoint(pool.WithEndpoint(b.Endpoint), b.Endpoint.Name))
}

func (b DeleteEndpoint) apply(tx *txn) error {
	stored, err := tx.poolOfEndpoint(b, b.Pool, b.Name)
	if err != nil {
		return err
	}

	next := stored.Spec
	i := next.EndpointIndex(b.Name)
	switch {
	case i < 0:
		return apierr.Errorf(apierr.NotFound, "pool %q has no endpoint %q", b.Pool, b.Name)
	case len(next.Endpoints) == 1 && next.Owner == nil:
		return apierr.Errorf(apierr.Conflict, `cannot delete %s, the last endpoint of pool %s; delete the whole pool instead, or first set the pool's "owner" field to the tool that manages it, because only a pool with an owner may be empty`, b.Name, b.Pool)
	}

	next.Endpoints = slices.Delete(slices.Clone(next.Endpoints), i, i+1)
	return tx.replacePool(&next, "")
}

// poolOfEndpoint checks the preconditions of a change to one endpoint, and returns the endpoint's pool.
func (tx *txn) poolOfEndpoint(b Body, pool, endpoint string) (stored policy.Object[policy.Pool], err error) {
	stored, ok := tx.Pools.Get(pool)
	if !ok {
		return stored, apierr.Errorf(apierr.NotFound, "there is no pool %q", pool)
	}

	var rev uint64
	if was := tx.base.Pools.Ref(pool); was != nil && was.Spec.EndpointIndex(endpoint) >= 0 {
		rev = was.Rev
	}
	if m := tx.change.IfMatch; m != nil && *m == 0 && rev != 0 {
		return stored, apierr.Errorf(apierr.Stale, "pool %q already has an endpoint %q", pool, endpoint)
	}
	if err := tx.checkIfMatch(fmt.Sprintf("endpoint %q of pool %q", endpoint, pool), rev); err != nil {
		return stored, err
	}

	return stored, tx.useRecordOptions(b)
}

// replacePool stores a changed pool and validates the configuration. The pointers in a rejection are relative to at,
// which points to an endpoint within the pool. If at is empty, there are none.
func (tx *txn) replacePool(pool *policy.Pool, at string) error {
	tx.auditByEndpoint(pool.Name)
	before := tx.Clone()
	poolKind.Set(tx.State, pool.Name, pool, tx.nextRevision())

	err := tx.relativizeProblems(poolKind, pool.Name, tx.finishConfig(before, nil, 1, false))
	if refusal, ok := errors.AsType[*apierr.Error](err); ok { // relativizeProblems has copied it
		for i := range refusal.Problems {
			p := &refusal.Problems[i]
			if rest, ok := strings.CutPrefix(p.Pointer, at); ok && at != "" && (rest == "" || rest[0] == '/') {
				p.Pointer = rest
			} else if p.Pointer != "" {
				*p = p.WithText(message.Sprintf("pool/%s: %s", pool.Name, p.Text()))
				p.Pointer = ""
			}
		}
	}

	return err
}
