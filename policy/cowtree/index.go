package cowtree

import "github.com/tidwall/btree"

// index finds the entries of a tree by terms other than their keys. The zero index is switched off.
type index struct {
	terms    func(v any) []string
	postings *btree.BTreeG[posting]
}

// A posting records that the entry with a key has a term.
type posting struct{ term, key string }

// IndexBy makes t index each value under its terms, for [AscendIndex]. Call it before adding entries.
func IndexBy[V any](t *Tree[V], terms func(v *V) []string) {
	t.index = newIndex(func(v any) []string { return terms(v.(*V)) })
}

// AscendIndex calls yield for each term and the key of its entry, in order of terms, beginning at the first that is not
// below start. The tree must have been passed to [IndexBy].
func AscendIndex[V any](t *Tree[V], start string, yield func(term, key string) bool) {
	t.index.ascend(start, yield)
}

//go:noinline
func newIndex(terms func(v any) []string) index {
	less := func(a, b posting) bool { return a.term < b.term || (a.term == b.term && a.key < b.key) }
	return index{terms, btree.NewBTreeGOptions(less, btree.Options{NoLocks: true})}
}

//go:noinline
func (x index) ascend(start string, yield func(term, key string) bool) {
	x.postings.Ascend(posting{term: start}, func(p posting) bool { return yield(p.term, p.key) })
}

// copy returns an index with the same content that may be modified.
func (x index) copy() index {
	if x.terms != nil {
		x.postings = x.postings.IsoCopy()
	}
	return x
}

// update calls op for each posting of an entry.
func (x index) update(key string, v any, op func(posting) (posting, bool)) {
	if x.terms == nil {
		return
	}

	for _, term := range x.terms(v) {
		op(posting{term, key})
	}
}

func (x index) add(key string, v any)    { x.update(key, v, x.postings.Set) }
func (x index) remove(key string, v any) { x.update(key, v, x.postings.Delete) }
