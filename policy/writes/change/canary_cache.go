package change

import (
	"cmp"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/renames"
)

// ApplyDraft returns the state that publishing an open draft would produce. The cache may be nil.
func (cache *ValidationCache) ApplyDraft(s *policy.State, v policy.Draft) (*policy.State, error) {
	body, err := draftChange(s, v)
	if err != nil {
		return nil, err
	}
	c := Change{Actor: v.Author, Person: v.Person, Clock: s.Clock, Body: body, Reason: v.Title, Undoes: undoneBy(v.Body)}
	tx := &txn{State: stamp(s, s.Index, s.Clock), base: s, change: &c, outcome: &policy.Outcome{}, effectiveBody: &body, usedOverrides: map[string]bool{}, validated: cache}
	err = tx.applyChecked(body)
	return tx.State, err
}

// CanaryCache caches the state that a canary's draft produces. The result stays valid until an operator changes something:
// verdicts, measurements and signals, which change constantly, affect neither whether a draft applies nor the objects
// that it creates. Applying a large draft takes seconds, and a verdict must not wait for that.
type CanaryCache struct {
	Validated *ValidationCache // speeds up applying the draft; may be nil

	key   canaryCacheKey
	after *policy.State
	err   error
	ds    []dnszone.Name // the result of changedDS
	stale *error         // the result of checkDraftConflicts; nil until it is needed

	transition *renames.Transition
}

// canaryCacheKey identifies everything that the result in a CanaryCache depends on.
type canaryCacheKey struct {
	draft                           string
	version, epoch, revision, since uint64
	zones                           uint64 // transfers change them without a revision
	feature                         int
}

// refresh applies the draft again if the cached result is out of date.
func (t *CanaryCache) refresh(s *policy.State, v policy.Draft) {
	key := canaryCacheKey{draft: v.ID, version: v.Version, epoch: s.Epoch, revision: s.Revision, zones: s.Zones.Sum(), feature: s.Feature}
	if s.AuditHead != nil {
		key.since = s.AuditHead.Since // limits how far back a rollback can go
	}
	if t.key == key {
		return
	}

	*t = CanaryCache{Validated: t.Validated, key: key}
	if t.after, t.err = t.Validated.ApplyDraft(s, v); t.err == nil {
		t.ds = changedDS(s, t.after)
		t.transition = renames.TransitionOf(s, t.after)
	}
}

// checkPublishable returns why the draft no longer applies, or nil if it does.
func (t *CanaryCache) checkPublishable(s *policy.State, v policy.Draft) error {
	t.refresh(s, v)
	if t.err == nil && t.stale == nil {
		err := (&txn{State: s, base: s}).checkDraftConflicts(v, t.after)
		t.stale = &err
	}
	if t.err != nil {
		return t.err
	}
	return cmp.Or(*t.stale, checkCanaryDS(s, t.ds))
}

// ServedState returns the state that a node serves: s with the node's canary draft applied, if it has one. If the draft no
// longer applies, it returns s and the error.
func (t *CanaryCache) ServedState(s *policy.State, node string, now int64) (*policy.State, error) {
	v, ok := canaryDraft(s, node)
	if !ok || now >= v.Canary.EndsAt+int64(CanaryGrace) {
		*t = CanaryCache{Validated: t.Validated}
		return s, nil
	}

	t.refresh(s, v)
	if t.err != nil {
		return s, t.err
	}
	if err := checkCanaryDS(s, t.ds); err != nil {
		return s, err
	}

	return t.overlay(s), nil
}

// overlay returns s with the configuration, zones and controls of the cached result. Everything else stays current.
func (t *CanaryCache) overlay(s *policy.State) *policy.State {
	tx := &txn{State: s.Clone(), base: s}
	tx.NextID = t.after.NextID
	tx.Revision = t.after.Revision
	tx.ConfigRevision = t.after.ConfigRevision
	tx.Cluster.Geolocation = t.after.Cluster.Geolocation
	tx.IDs = t.after.IDs
	tx.Zones = t.after.Zones
	tx.Controls = t.after.Controls

	if t.after.SecondaryZones.Sum() != s.SecondaryZones.Sum() {
		tx.Fetched = t.after.Fetched
	}

	for _, k := range policy.ObjectKinds {
		k.Take(tx.State, t.after)
	}

	if t.after.ConfigRevision != s.ConfigRevision {
		tx.transition = t.transition
		tx.markNewPools(s)
		tx.followVerdicts(s)
		tx.dropOrphanVerdicts()
		tx.dropOrphanMeasured(s)
		tx.followSources(s)
		tx.dropOrphanNotified()
	}
	return tx.State
}
