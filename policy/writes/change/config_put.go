package change

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// PutConfig atomically replaces the configuration document, or merges objects into it by name.
type PutConfig struct {
	Config policy.Config `json:"config"`
	Merge  bool          `json:"merge,omitempty"` // keep the objects that Config does not name
	// Force lets one change delete more than DeleteLimit allows (I-04).
	Force bool `json:"force,omitempty"`
	// Exact stores the objects as they are given, without keeping owners or what has one. An undo needs that. From
	// feature.Owners.
	Exact bool `json:"exact,omitempty"`
	// Copy says that the document is an edited copy of the configuration, and not a file. See [policy.State.Unpruned].
	Copy bool `json:"copy,omitempty"`
	RecordOptions
}

// DeleteLimit returns how many of n objects of a kind one change may delete without force: the larger of 10 and 20%.
func DeleteLimit(n int) int { return max(10, n/5) }

// checkDeleteLimit rejects deleting more than DeleteLimit of n objects, unless force is set.
func checkDeleteLimit(gone, n int, what string, force bool) error {
	if limit := DeleteLimit(n); gone > limit && !force {
		return apierr.Errorf(apierr.Unsafe, "this would delete %d of %d %ss; deleting more than %d at once requires force (--force, or ?force=true)", gone, n, what, limit).WithCode(message.NeedsForce).
			WithSentence(message.MassDeletion, gone, n, what, limit)
	}
	return nil
}

// level returns the feature level that the change needs.
func (b PutConfig) level() int { return max(b.Config.Feature(), b.minLevel()) }

func (b PutConfig) apply(tx *txn) error {
	if err := tx.checkIfMatch("the configuration", tx.base.ConfigRevision); err != nil {
		return err
	}
	if err := tx.useRecordOptions(b); err != nil {
		return err
	}

	before, changed := tx.Clone(), 0
	for _, k := range policy.ObjectKinds {
		n, err := tx.putObjects(k, b, true)
		if err != nil {
			return err
		}
		changed += n
	}

	switched, err := tx.putGeolocation(b.Config.Geolocation)
	if err != nil {
		return err
	}
	if switched {
		changed++
	}

	if err := tx.finishConfig(before, b.Config.Services, changed, b.Force); err != nil {
		if !b.Merge && tx.Feature >= feature.Codes {
			return ExplainDeletions(err, before, tx.Config())
		}
		return err
	}
	return tx.checkEmptied(before, b.Force || b.Exact)
}

// finishConfig bumps the revision and validates the configuration after a change to it. given holds the services
// in the change, and changed is the number of objects that differ from before. If that is zero, only the replacement of
// records makes a new revision.
func (tx *txn) finishConfig(before *policy.State, given []policy.Service, changed int, force bool) error {
	if changed == 0 {
		tx.outcome.Revision = tx.ConfigRevision
		err := tx.replaceUnsteered(before, given)
		if tx.Zones.Sum() != before.Zones.Sum() {
			tx.ConfigRevision = tx.Revision
		}
		return err
	}
	tx.bumpRevision()
	if err := tx.validateConfig(before, true, force); err != nil {
		return err
	}
	if err := tx.replaceUnsteered(before, given); err != nil {
		return err
	}
	return tx.keepRecords(before)
}

// putObjects sets the objects of one kind to those in b, and returns how many changed. An unchanged object keeps its
// revision.
func (tx *txn) putObjects(kind policy.ObjectKind, b PutConfig, isDocument bool) (int, error) {
	changed, before := 0, kind.Len(tx.State)
	isFile := isDocument && !b.Exact && !b.Copy
	keep := map[string]bool{}
	for n, given := range kind.In(&b.Config) {
		v := given
		if !b.Exact {
			v = kind.Inherit(tx.State, n, given)
		}
		if isFile || kind.OwnerOf(v) != nil {
			tx.allowPruning(kind, n)
		}

		if kind.Create(tx.State, n, v, tx.nextRevision()) {
			if !isFile && kind.OwnerOf(v) == nil {
				tx.spareNewZoneSettings(kind, n)
			}
			keep[n] = true
			changed++
			continue
		}

		if _, err := json.Marshal(v); err != nil { // NaN or infinity, which no log or hash can hold
			return 0, apierr.Errorf(apierr.Invalid, "%s %q cannot be encoded: %v", kind.Name, n, err)
		}

		if keep[n] {
			var p apierr.Problems
			p.Add(fmt.Sprintf("/%s/%d", kind.List, len(keep)), "%s %q is there twice in the configuration; remove or rename one of them", kind.Name, n)
			return 0, p.Err("the configuration is not valid")
		}

		keep[n] = true
		old, _, ok := kind.Get(tx.State, n)
		if ok && !b.Exact {
			tx.warnOfOwners(kind, n, old, given, v, isDocument)
		}
		if ok && sameJSON(old, v) {
			continue
		}

		kind.Set(tx.State, n, v, tx.nextRevision())
		changed++
	}

	if b.Merge {
		return changed, nil
	}

	var gone []string
	for n := range kind.Keys(tx.State) {
		if !keep[n] {
			gone = append(gone, n)
		}
	}

	if !b.Exact {
		gone = tx.withoutOwned(kind, gone)
	}
	if isFile {
		gone = tx.withoutUnpruned(kind, gone)
	}
	if err := checkDeleteLimit(len(gone), before, kind.Name, b.Force); err != nil {
		return 0, err
	}

	for _, n := range gone {
		kind.Delete(tx.State, n)
		tx.IDs.Delete(kind.Name + "/" + n)
	}
	return changed + len(gone), nil
}

// sameJSON reports whether two values have the same JSON encoding.
func sameJSON(a, b any) bool {
	x, errX := json.Marshal(a)
	dc, errY := json.Marshal(b)
	return errX == nil && errY == nil && bytes.Equal(x, dc)
}

// secretUser is a configuration object that can refer to secrets. Secrets yields each reference with its JSON pointer.
type secretUser interface {
	Secrets() iter.Seq2[string, *secrets.Ref]
}

// checkSecrets rejects objects that refer to a secret that does not exist.
func (tx *txn) checkSecrets(c *policy.Config) error {
	var p apierr.Problems
	for _, k := range policy.ObjectKinds {
		i := 0
		for _, o := range k.In(c) {
			if o, ok := o.(secretUser); ok {
				for pointer, ref := range o.Secrets() {
					if !tx.Secrets.Has(ref.Secret) {
						p.Append(unknownSecret(fmt.Sprintf("/%s/%d%s", k.List, i, pointer), ref.Secret))
					}
				}
			}
			i++
		}
	}

	return p.Err("the configuration is not valid")
}

// unknownSecret returns the problem of a reference to a secret that does not exist.
func unknownSecret(pointer, name string) apierr.Problem {
	return apierr.Problemf(pointer, "there is no secret %q; create it first: meridian secret set %s", name, name).
		WithSentence(message.UnknownSecret, name)
}

// compactThreshold is how many new objects make it worthwhile to compact the tables.
const compactThreshold = 10_000

// updateIDs assigns numeric IDs to new objects and frees those of deleted endpoints. It fails if the change deletes too
// many endpoints without force.
func (tx *txn) updateIDs(c *policy.Config, force bool) error {
	endpoints := map[string]bool{}
	for _, p := range c.Pools {
		for _, e := range p.Endpoints {
			endpoints[policy.EndpointID(p.Name, e.Name)] = true
		}
	}

	var gone []string
	before := 0
	tx.IDs.Ascend("endpoint/", func(id string, _ uint32) bool {
		if id >= "endpoint0" {
			return false
		}
		before++
		if !endpoints[id] {
			gone = append(gone, id)
		}
		return true
	})

	if err := checkDeleteLimit(len(gone), before, "endpoint", force); err != nil {
		return err
	}

	tx.assignIDs(c, gone)
	return nil
}

// assignIDs assigns numeric IDs to the objects of c that have none, and frees the IDs of the deleted objects.
func (tx *txn) assignIDs(c *policy.Config, gone []string) {
	for _, r := range c.Regions {
		tx.assignID("region/" + r.Name)
	}

	for _, m := range c.Monitors {
		tx.assignID("monitor/" + m.Name)
	}

	for _, p := range c.Pools {
		tx.assignID("pool/" + p.Name)
		for _, e := range p.Endpoints {
			tx.assignID(policy.EndpointID(p.Name, e.Name))
		}
	}

	for i := range c.Services {
		tx.assignID("service/" + c.Services[i].ID())
	}

	for _, id := range gone {
		tx.IDs.Delete(id)
	}

	if tx.IDs.Len()-tx.base.IDs.Len() > compactThreshold {
		tx.IDs.Compact()
		tx.Pools.Compact()
		tx.Services.Compact()
	}
}

// dropOrphanVerdicts deletes the verdicts of checks that no longer exist. Those of addresses are left to
// dropFormerAddresses, because not every node validates the whole configuration.
func (tx *txn) dropOrphanVerdicts() {
	if tx.Verdicts.Len() == 0 {
		return
	}

	live := tx.liveChecks()
	var gone []string
	for id := range tx.Verdicts.All {
		if !live[id] && (tx.Feature < feature.Addresses || !policy.IsAddressCheck(id)) {
			gone = append(gone, id)
		}
	}

	for _, id := range gone {
		tx.Verdicts.Delete(id)
	}
}

// liveChecks returns the set of IDs of all configured checks.
func (tx *txn) liveChecks() map[string]bool {
	live := map[string]bool{}
	for _, o := range tx.Pools.All {
		addChecks(live, &o.Spec)
	}
	return live
}

// addChecks adds the IDs of the pool's checks to the set.
func addChecks(live map[string]bool, pool *policy.Pool) {
	for i := range pool.Endpoints {
		names, _ := pool.MonitorsOf(&pool.Endpoints[i]).Names()
		for _, m := range names {
			live[policy.CheckID(pool, &pool.Endpoints[i], m)] = true
		}
	}
}

// validateConfig validates the configuration against itself and the zones. If objects is set, configuration objects
// have changed, so it also assigns IDs to new ones and drops the data of deleted ones.
func (tx *txn) validateConfig(before *policy.State, objects, force bool) error {
	if tx.sketching {
		return nil
	}

	if part, ok := tx.validateIncrementally(before); ok && objects {
		tx.finishIncremental(before, part)
		tx.ConfigRevision = tx.Revision
		tx.dropOrphanPrimaries()
		tx.dropOrphanMeasured(before)
		tx.dropOrphanNotified()
		tx.validated.add(tx.State)
		return nil
	}

	whole := tx.Config()
	if err := tx.validate(whole); err != nil {
		return err
	}
	if err := tx.replaceRecords(whole.Services); err != nil {
		return err
	}
	if err := tx.checkServices(whole.Services); err != nil {
		return err
	}
	if err := tx.checkFlattened(); err != nil {
		return err
	}

	if err := tx.checkReviewRules(); err != nil && !tx.isRestore {
		return err
	} else if err != nil { // only a warning in a restore: the approvers may come back later
		tx.warnf("%v", err)
	}

	if !objects {
		return nil
	}
	if err := tx.checkSecrets(whole); err != nil {
		return err
	}

	tx.ConfigRevision = tx.Revision
	if err := tx.updateIDs(whole, force); err != nil {
		return err
	}

	tx.dropOrphanVerdicts()
	tx.dropOrphanPrimaries()
	tx.dropOrphanMeasured(before)
	tx.dropOrphanNotified()
	tx.validated.add(tx.State)
	return nil
}
