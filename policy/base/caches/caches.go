// Package caches holds the process-wide caches that change.Apply can reach. They only save time. No result may depend on
// what they hold, because that differs from node to node: previews and other readers fill them too, and a restart empties
// them. They are registered here so that a test can compare the results with and without them.
package caches

import "sync/atomic"

// clears has a function for each cache that does the work of [Clear]. It is written only while packages are initialized.
var clears []func() bool

// New returns an empty cache of one value. Call it only to initialize a package-level variable.
func New[T any]() *atomic.Pointer[T] { return &NewTable[T](1)[0] }

// NewTable is like [New] for a cache of n values.
func NewTable[T any](n int) []atomic.Pointer[T] {
	slots := make([]atomic.Pointer[T], n)
	clears = append(clears, func() (filled bool) {
		for i := range slots {
			if slots[i].Swap(nil) != nil {
				filled = true
			}
		}
		return filled
	})
	return slots
}

// Clear empties all caches, as a restart would. It reports whether any held something.
func Clear() (filled bool) {
	for _, clearOne := range clears {
		if clearOne() {
			filled = true
		}
	}
	return filled
}
