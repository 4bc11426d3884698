package change

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// PutConfig replaces the configuration document, or merges one into it by
// name. It goes in whole or not at all.
type PutConfig struct {
	Config policy.Config `json:"config"`
	Merge  bool          `json:"merge,omitempty"` // keep the objects that Config does not name
	// Force lets one change delete more than GuardedDeletes allows (I-04).
	Force bool `json:"force,omitempty"`
}

// GuardedDeletes is how many of n objects of a kind one change may delete
// without force: the larger of 10 and 20 %.
func GuardedDeletes(n int) int { return max(10, n/5) }

// guard refuses to delete more than GuardedDeletes of n objects without force.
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

// configured judges the configuration that a change has made, and finishes what hangs on it. This is the one place
// where a configuration is let in. changed is how many of its objects are others than before.
func (d *making) configured(before *policy.State, changed int, force bool) error {
	if changed == 0 {
		d.outcome.Revision = d.ConfigRevision
		return nil
	}
	d.revise()
	return d.fits(before, true, force)
}

// put sets the objects of a kind to those of a configuration and counts what changed. An object
// that is the same as before keeps its revision.
func (d *making) put(kind policy.ObjectKind, c *policy.Config, merge, force bool) (int, error) {
	changed, before := 0, kind.Len(d.State)
	keep := map[string]bool{}
	for n, v := range kind.In(c) {
		if kind.Create(d.State, n, v, d.next()) {
			keep[n] = true
			changed++
			continue
		}
		if _, err := json.Marshal(v); err != nil { // a number that is none, which no log or hash can hold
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

func same(a, b any) bool {
	x, errX := json.Marshal(a)
	y, errY := json.Marshal(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}

// credentialed is an object that may refer to secrets, each by its pointer.
type credentialed interface {
	Secrets() iter.Seq2[string, *policy.SecretRef]
}

// checkSecrets refuses objects that refer to a secret which is not there.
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

// bulk is how many new objects make it worthwhile to compact the tables.
const bulk = 10_000

// number gives ids to what is new and takes those of endpoints that are gone,
// unless those are more than one change may delete.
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

// renumber gives ids to the objects of c that have none, and takes those that are gone.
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

// dropOrphanVerdicts forgets verdicts on checks that no longer exist.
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

func (d *making) liveChecks() map[string]bool {
	live := map[string]bool{}
	for _, o := range d.Pools.All {
		addChecks(live, &o.Spec)
	}
	return live
}

func addChecks(live map[string]bool, pool *policy.Pool) {
	for i := range pool.Endpoints {
		names, _ := pool.SetOf(&pool.Endpoints[i]).Names()
		for _, m := range names {
			live[policy.CheckID(pool, &pool.Endpoints[i], m)] = true
		}
	}
}
