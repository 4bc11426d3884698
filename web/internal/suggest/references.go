package suggest

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// referrers are the kinds of object that [references] looks into.
var referrers = []string{"service", "template", "pool"}

// references returns the IDs of the templates, pools, monitors and regions that an object names, with repetitions.
func references(s *policy.State, id string) (ids []string) {
	add := func(kind string, names ...string) {
		for _, name := range names {
			if name != "" {
				ids = append(ids, kind+"/"+name)
			}
		}
	}

	var walk func(t *policy.Steering, resort *policy.LastResort)
	walk = func(t *policy.Steering, resort *policy.LastResort) {
		add("pool", t.Pool)
		add("template", t.Template)

		_, children := t.Kind()
		for i := range children {
			walk(&children[i].Steering, nil)
		}
		if r := cmp.Or(resort, t.LastResort); r != nil {
			walk(&r.Steering, nil)
		}
	}

	switch kind, name, _ := strings.Cut(id, "/"); kind {
	case "service":
		for side := range s.Services.Ref(name).Spec.Sides {
			walk(&side.Steer, side.LastResort)
		}
	case "template":
		walk(s.Template(name), nil)
	case "pool":
		pool := &s.Pools.Ref(name).Spec
		add("monitor", monitorsIn(pool)...)
		add("region", pool.Region)
		for i := range pool.Endpoints {
			add("region", pool.Endpoints[i].Region)
		}
	}
	return ids
}

// monitorsIn returns the monitors that a pool or its endpoints name.
func monitorsIn(pool *policy.Pool) []string {
	all, _ := pool.MonitorsOf(&policy.Endpoint{}).Names()
	all = slices.Clip(all)
	for i := range pool.Endpoints {
		names, _ := pool.MonitorsOf(&pool.Endpoints[i]).Names()
		all = append(all, names...)
	}
	return distinct(all)
}

// leftovers returns the IDs of what only some deleted objects used, directly or not. Each comes before what it refers to.
func leftovers(before, after *policy.State, deleted []string) (objects, regions []string) {
	uses := map[string]int{}
	for _, m := range after.Members.Refs {
		uses["region/"+m.Region]++
	}
	for _, kind := range referrers {
		for name := range kindOf(kind).Keys(after) {
			for _, id := range references(after, kind+"/"+name) {
				uses[id]++
			}
		}
	}

	var queue []string
	for _, id := range deleted {
		queue = append(queue, references(before, id)...)
	}

	listed := map[string]bool{}
	for ; len(queue) > 0; queue = queue[1:] {
		id := queue[0]
		kind, name, _ := strings.Cut(id, "/")
		if _, _, exists := kindOf(kind).Get(after, name); !exists || uses[id] > 0 || listed[id] {
			continue
		}

		listed[id] = true
		if kind == "region" {
			regions = append(regions, id)
			continue
		}

		objects = append(objects, id)
		for _, ref := range references(after, id) {
			uses[ref]--
			queue = append(queue, ref)
		}
	}
	return objects, regions
}

// LeftoverWarnings names the templates, pools and monitors that only the services used which a change deletes.
func LeftoverWarnings(before, after *policy.State) []string {
	var deleted []string
	for _, id := range after.Services.Touched(before.Services) {
		if before.Services.Has(id) && !after.Services.Has(id) {
			deleted = append(deleted, "service/"+id)
		}
	}
	if len(deleted) == 0 {
		return nil
	}

	objects, _ := leftovers(before, after, deleted)
	if len(objects) == 0 {
		return nil
	}
	return []string{"no service uses these any more: " + brief(objects) +
		"; remove them with meridian delete (meridian service delete takes them along)"}
}

// changedNames returns the names of the objects of one kind that differ between two states.
func changedNames(before, after *policy.State, kind string) []string {
	k := kindOf(kind)
	return slices.DeleteFunc(k.Touched(before, after), func(name string) bool {
		return bytes.Equal(k.JSON(before, name), k.JSON(after, name))
	})
}

// changedPools returns the pools that differ between two states, or whose monitors do.
func changedPools(before, after *policy.State) []string {
	pools, monitors := changedNames(before, after, "pool"), map[string]bool{}
	mark(monitors, changedNames(before, after, "monitor"))
	if len(monitors) == 0 {
		return pools
	}

	for name, o := range after.Pools.Refs {
		if slices.ContainsFunc(monitorsIn(&o.Spec), func(m string) bool { return monitors[m] }) {
			pools = append(pools, name)
		}
	}
	return distinct(pools)
}
