package change

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// PutConfig atomically replaces the configuration document, or merges objects into it by name.
type PutConfig struct {
	Config policy.Config `json:"config"`
	Merge  bool          `json:"merge,omitempty"` // keep the objects that Config does not name
	// Force lets one change delete more than GuardedDeletes allows (I-04).
	Force bool `json:"force,omitempty"`
}

// GuardedDeletes returns how many of n objects of a kind one change may delete without force: the larger of 10 and 20%.
func GuardedDeletes(n int) int { return max(10, n/5) }

// checkDeleteLimit rejects deleting more than GuardedDeletes of n objects, unless force is set.
func guard(gone, n int, what string, force bool) error {
	if limit := GuardedDeletes(n); gone > limit && !force {
		return policy.Errorf(policy.Unsafe, "this would delete %d of %d %ss; deleting more than %d at once requires force (--force, or ?force=true)", gone, n, what, limit).WithCode(message.NeedsForce)
	}
	return nil
}

func (b PutConfig) apply(d *making) error {
	if err := d.match("the configuration", d.base.ConfigRevision); err != nil {
		return err
	}
	before, changed := d.Clone(), 0
	for _, k := range policy.ObjectKinds {
		n, err := d.put(k, &b.Config, b.Merge, b.Force)
		if err != nil {
			return err
		}
		changed += n
	}
	return d.configured(before, changed, b.Force)
}

// finishConfig bumps the revision and validates the configuration after a change to it. changed is the number of
// objects that differ from before. If it is zero, there is no new revision.
func (d *making) configured(before *policy.State, changed int, force bool) error {
	if changed == 0 {
		d.outcome.Revision = d.ConfigRevision
		return nil
	}
	d.revise()
	return d.fits(before, true, force)
}

// putObjects sets the objects of one kind to those in c, and returns how many changed. An unchanged object keeps its
// revision.
func (d *making) put(kind policy.ObjectKind, c *policy.Config, merge, force bool) (int, error) {
	changed, before := 0, kind.Len(d.State)
	keep := map[string]bool{}
	for n, v := range kind.In(c) {
		if kind.Create(d.State, n, v, d.next()) {
			keep[n] = true
			changed++
			continue
		}
		if _, err := json.Marshal(v); err != nil { // NaN or infinity, which no log or hash can hold
			return 0, policy.Errorf(policy.Invalid, "%s %q cannot be encoded: %v", kind.Name, n, err)
		}
		if keep[n] {
			var p policy.Problems
			p.Add(fmt.Sprintf("/%s/%d", kind.List, len(keep)), "%s %q is there twice", kind.Name, n)
			return 0, p.Err("the configuration is not valid")
		}
		keep[n] = true
		old, _, ok := kind.Get(d.State, n)
		if ok && same(old, v) {
			continue
		}
		kind.Set(d.State, n, v, d.next())
		changed++
	}
	if merge {
		return changed, nil
	}
	var gone []string
	for n := range kind.Keys(d.State) {
		if !keep[n] {
			gone = append(gone, n)
		}
	}
	if err := guard(len(gone), before, kind.Name, force); err != nil {
		return 0, err
	}
	for _, n := range gone {
		kind.Delete(d.State, n)
		d.IDs.Delete(kind.Name + "/" + n)
	}
	return changed + len(gone), nil
}

// sameJSON reports whether two values have the same JSON encoding.
func same(a, b any) bool {
	x, errX := json.Marshal(a)
	y, errY := json.Marshal(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}

// secretUser is a configuration object that can refer to secrets. Secrets yields each reference with its JSON pointer.
type credentialed interface {
	Secrets() iter.Seq2[string, *policy.SecretRef]
}

// checkSecrets rejects objects that refer to a secret that does not exist.
func (d *making) checkSecrets(c *policy.Config) error {
	var p policy.Problems
	for _, k := range policy.ObjectKinds {
		i := 0
		for _, o := range k.In(c) {
			if o, ok := o.(credentialed); ok {
				for pointer, ref := range o.Secrets() {
					if !d.Secrets.Has(ref.Secret) {
						p.Add(fmt.Sprintf("/%s/%d%s", k.List, i, pointer), "there is no secret %q; create it first: meridian secret set %s", ref.Secret, ref.Secret)
					}
				}
			}
			i++
		}
	}
	return p.Err("the configuration is not valid")
}

// compactThreshold is how many new objects make it worthwhile to compact the tables.
const bulk = 10_000

// updateIDs assigns numeric IDs to new objects and frees those of deleted endpoints. It fails if the change deletes too
// many endpoints without force.
func (d *making) number(c *policy.Config, force bool) error {
	endpoints := map[string]bool{}
	for _, p := range c.Pools {
		for _, e := range p.Endpoints {
			endpoints[policy.EndpointID(p.Name, e.Name)] = true
		}
	}
	var gone []string
	before := 0
	d.IDs.From("endpoint/", func(id string, _ uint32) bool {
		if id >= "endpoint0" {
			return false
		}
		before++
		if !endpoints[id] {
			gone = append(gone, id)
		}
		return true
	})
	if err := guard(len(gone), before, "endpoint", force); err != nil {
		return err
	}
	d.renumber(c, gone)
	return nil
}

// assignIDs assigns numeric IDs to the objects of c that have none, and frees the IDs of the deleted objects.
func (d *making) renumber(c *policy.Config, gone []string) {
	for _, r := range c.Regions {
		d.id("region/" + r.Name)
	}
	for _, m := range c.Monitors {
		d.id("monitor/" + m.Name)
	}
	for _, p := range c.Pools {
		d.id("pool/" + p.Name)
		for _, e := range p.Endpoints {
			d.id(policy.EndpointID(p.Name, e.Name))
		}
	}
	for i := range c.Services {
		d.id("service/" + c.Services[i].ID())
	}
	for _, id := range gone {
		d.IDs.Delete(id)
	}
	if d.IDs.Len()-d.base.IDs.Len() > bulk {
		d.IDs.Compact()
		d.Pools.Compact()
		d.Services.Compact()
	}
}

// dropOrphanVerdicts deletes the verdicts of checks that no longer exist.
func (d *making) dropOrphanVerdicts() {
	if d.Verdicts.Len() == 0 {
		return
	}
	live := d.liveChecks()
	var gone []string
	for id := range d.Verdicts.All {
		if !live[id] {
			gone = append(gone, id)
		}
	}
	for _, id := range gone {
		d.Verdicts.Delete(id)
	}
}

// liveChecks returns the set of IDs of all configured checks.
func (d *making) liveChecks() map[string]bool {
	live := map[string]bool{}
	for _, o := range d.Pools.All {
		addChecks(live, &o.Spec)
	}
	return live
}

// addChecks adds the IDs of the pool's checks to the set.
func addChecks(live map[string]bool, pool *policy.Pool) {
	for i := range pool.Endpoints {
		names, _ := pool.SetOf(&pool.Endpoints[i]).Names()
		for _, m := range names {
			live[policy.CheckID(pool, &pool.Endpoints[i], m)] = true
		}
	}
}
