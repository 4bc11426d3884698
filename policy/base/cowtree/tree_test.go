package cowtree

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy/base/statehash"
)

// table is like a generated table, for any type of value.
type table[V any] struct{ Tree }

func (t *table[V]) Copy() *table[V]                         { return &table[V]{Copy(&t.Tree)} }
func (t *table[V]) Get(key string) (V, bool)                { return Get[V](&t.Tree, key) }
func (t *table[V]) Set(key string, v V)                     { Set(&t.Tree, key, &v) }
func (t *table[V]) Since(was *table[V]) ([]string, bool)    { return Since(&t.Tree, &was.Tree) }
func (t *table[V]) All(f func(string, V) bool)              { Ascend(&t.Tree, "", f) }
func (t *table[V]) Ascend(k string, f func(string, V) bool) { Ascend(&t.Tree, k, f) }

func newTable[V any](hash func(key string, v V) uint64) *table[V] {
	t := new(table[V])
	initTree(&t.Tree, func(key string, v any) uint64 { return hash(key, *v.(*V)) })
	return t
}

func contents[V any](t *table[V]) map[string]V { return maps.Collect(t.All) }

// Random operations on a tree and its copies give the same results as on plain maps.
func TestTreeAgainstMap(t *testing.T) {
	type version struct {
		tree *table[int]
		want map[string]int
	}

	rapid.Check(t, func(t *rapid.T) {
		key := rapid.Custom(func(t *rapid.T) string { return fmt.Sprintf("k%03d", rapid.IntRange(0, 300).Draw(t, "key")) })
		versions := []version{{newTable(statehash.JSON[int]), map[string]int{}}}
		now := func() *version { return &versions[len(versions)-1] }
		t.Repeat(map[string]func(*rapid.T){
			"set": func(t *rapid.T) {
				for range rapid.IntRange(1, 40).Draw(t, "times") {
					k, v := key.Draw(t, "key"), rapid.IntRange(0, 5).Draw(t, "value")
					now().tree.Set(k, v)
					now().want[k] = v
				}
			},
			"delete": func(t *rapid.T) {
				for range rapid.IntRange(1, 40).Draw(t, "times") {
					k := key.Draw(t, "key")
					_, had := now().want[k]
					if now().tree.Delete(k) != had {
						t.Fatalf("Delete(%s) is not %v", k, had)
					}
					delete(now().want, k)
				}
			},
			"copy": func(*rapid.T) { // the previous version is frozen from here on
				versions = append(versions, version{now().tree.Copy(), maps.Clone(now().want)})
			},
			"": func(t *rapid.T) {
				for i, v := range versions {
					if got := contents(v.tree); !maps.Equal(got, v.want) || v.tree.Len() != len(v.want) {
						t.Fatalf("version %d of %d holds %v, want %v", i, len(versions), got, v.want)
					}

					fresh := newTable(statehash.JSON[int])
					for _, k := range slices.Backward(slices.Sorted(maps.Keys(v.want))) {
						fresh.Set(k, v.want[k])
					}

					if fresh.Sum() != v.tree.Sum() {
						t.Fatalf("version %d: the sum depends on how its content came about", i)
					}
				}
			},
		})

		var keys []string
		start := key.Draw(t, "start")
		now().tree.Ascend(start, func(k string, _ int) bool {
			keys = append(keys, k)
			return len(keys) < 5
		})
		want := slices.Sorted(maps.Keys(now().want))
		at, _ := slices.BinarySearch(want, start)
		want = want[at:min(at+5, len(want))]
		if !slices.Equal(keys, want) {
			t.Fatalf("From(%s) goes through %v, want %v", start, keys, want)
		}
	})
}

// The sum depends on the keys, the values and their pairing. Comparing states (I-15) relies on that.
func TestTreeSumDistinguishesContents(t *testing.T) {
	sums := map[uint64]string{}
	for _, pairs := range [][]string{{}, {"a=1"}, {"a=2"}, {"b=1"}, {"a=1", "b=2"}, {"a=2", "b=1"}, {"a=1", "b=1"}, {"ab=1"}, {"a=1", "c=1"}} {
		tree := newTable(statehash.JSON[string])
		for _, p := range pairs {
			tree.Set(p[:len(p)-2], p[len(p)-1:])
		}
		if other, ok := sums[tree.Sum()]; ok {
			t.Errorf("%v and %s have one sum", pairs, other)
		}
		sums[tree.Sum()] = fmt.Sprint(pairs)
	}
}

// Readers use a frozen tree while copies of it are made and modified. Run it with -race.
func TestTreeCopyConcurrent(t *testing.T) {
	frozen := newTable(statehash.JSON[int])
	for i := range 2000 {
		frozen.Set(fmt.Sprintf("k%05d", i), i)
	}

	sum := frozen.Sum()
	var wg sync.WaitGroup
	for g := range 4 {
		wg.Go(func() {
			rng := rand.New(rand.NewPCG(1, uint64(g)))
			for range 50 {
				mine := frozen.Copy()
				for range 100 {
					k := fmt.Sprintf("k%05d", rng.IntN(3000))
					if rng.IntN(2) == 0 {
						mine.Set(k, -1)
					} else {
						mine.Delete(k)
					}
				}
			}
		})

		wg.Go(func() {
			for range 200 {
				n := 0
				for k, v := range frozen.All {
					if k != fmt.Sprintf("k%05d", v) {
						t.Errorf("a reader of the frozen tree saw %s = %d", k, v)
						return
					}

					n++
					if n == 100 {
						break
					}
				}

				if _, ok := frozen.Get("k01999"); !ok {
					t.Error("a reader of the frozen tree missed an entry")
				}
			}
		})
	}

	wg.Wait()
	if len(contents(frozen)) != 2000 || frozen.Sum() != sum {
		t.Error("the frozen tree changed")
	}
}

// Since can list the latest maxLogLength changes, however many came before.
func TestTreeSince(t *testing.T) {
	tree := newTable(statehash.JSON[int])
	for i := range 20 {
		before := tree.Copy()
		after := before.Copy()
		for k := range maxLogLength {
			after.Set(strconv.Itoa(k), k)
		}

		keys, ok := after.Since(before)
		if !ok || len(keys) != maxLogLength || keys[0] != strconv.Itoa(maxLogLength-1) || keys[maxLogLength-1] != "0" {
			t.Fatalf("%d: %d keys, %v", i, len(keys), ok)
		}

		tree = after
		for k := range 501 { // moves the cut in the change log
			tree.Set("x", k)
		}
	}

	if _, ok := tree.Since(newTable(statehash.JSON[int])); ok {
		t.Error("a tree that is no relation")
	}
}
