package cowtree

import "github.com/tidwall/btree"

// index finds the entries of a tree by terms other than their keys. The zero index is switched off.
type index struct {
	terms func(v any) []string
	// tree is a *btree.BTreeG[posting]. If the field had that type, each package that uses a Tree would compile all of
	// its methods again.
	tree any
}

// A posting records that the entry with a key has a term.
type posting struct{ term, key string }

// IndexBy makes t index each value under its terms, for [AscendIndex]. Call it before adding entries.
func IndexBy[T Table[T, V], V any](t T, terms func(v *V) []string) {
	t.tree().index = newIndex(func(v any) []string { return terms(v.(*V)) })
}

// AscendIndex calls yield for each term and the key of its entry, in order of terms, beginning at the first that is not
// below start. The tree must have been passed to [IndexBy].
func AscendIndex[T Table[T, V], V any](t T, start string, yield func(term, key string) bool) {
	t.tree().index.ascend(start, yield)
}

//go:noinline
func newIndex(terms func(v any) []string) index {
	less := func(a, b posting) bool { return a.term < b.term || (a.term == b.term && a.key < b.key) }
	return index{terms, btree.NewBTreeGOptions(less, btree.Options{NoLocks: true})}
}

//go:noinline
func (x index) ascend(start string, yield func(term, key string) bool) {
	postings(x).Ascend(posting{term: start}, func(p posting) bool { return yield(p.term, p.key) })
}

// copy returns an index with the same content that may be modified.
//
//go:noinline
func (x index) copy() index {
	if x.terms != nil {
		x.tree = postings(x).IsoCopy()
	}
	return x
}

// add records the postings of an entry.
//
//go:noinline
func (x index) add(key string, v any) {
	for _, term := range x.termsOf(v) {
		postings(x).Set(posting{term, key})
	}
}

// remove deletes the postings of an entry.
//
//go:noinline
func (x index) remove(key string, v any) {
	for _, term := range x.termsOf(v) {
		postings(x).Delete(posting{term, key})
	}
}

// termsOf returns the terms of a value, or none if the index is switched off.
func (x index) termsOf(v any) []string {
	if x.terms == nil {
		return nil
	}
	return x.terms(v)
}

// postings returns the tree of an index that is switched on. As a method, it would expose the tree's type again.
func postings(x index) *btree.BTreeG[posting] { return x.tree.(*btree.BTreeG[posting]) }
