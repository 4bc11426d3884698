package steer

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy"
)

func TestWithPoolsEqualsBuild(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w, svc := drawWorld(t)
		tree := w.treeOf(t, svc)
		pools, byName := slices.Clone(tree.Pools), map[string]*Pool{}
		for i, old := range pools {
			p := new(*old)
			p.Members = slices.Clone(old.Members)
			for j := range p.Members {
				p.Members[j].Assume(rapid.SampledFrom([]policy.Status{policy.Up, policy.Down}).Draw(t, "assumed"))
			}
			p.UpdatePanic()
			pools[i], byName[p.Name] = p, p
		}

		want, err := Build(svc, w.s.Feature, func(name string) *Pool { return byName[name] }, w.s.Template)
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(tree.WithPools(pools), want) {
			t.Fatal("WithPools and Build return different trees")
		}
		if !reflect.DeepEqual(tree, w.treeOf(t, svc)) {
			t.Fatal("WithPools modified the original tree")
		}
	})
}
