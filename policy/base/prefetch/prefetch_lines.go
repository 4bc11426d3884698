// Package prefetch asks the processor to load memory into its cache shortly before it is read. Unlike a read, a
// prefetch does not stall the work in between. It is only a hint: it changes no result, and does nothing except on
// amd64 and arm64. The package imports nothing from Meridian.
//
// The hints pay off when the data exceeds the CPU caches. With a million static names or 100,000 services, answering
// a batch of random queries takes about 1.7 times the CPU time without them, not counting socket calls.
package prefetch

import "unsafe"

// lineSize is the assumed size of a CPU cache line in bytes.
const lineSize = 64

// Line prefetches the cache line that contains *p. p may be nil.
func Line[T any](p *T) { line(uintptr(unsafe.Pointer(p))) }

// Lines prefetches n consecutive cache lines starting at p. They may extend beyond *p.
func Lines[T any](p *T, n uintptr) {
	for i := range n {
		line(uintptr(unsafe.Pointer(p)) + i*lineSize)
	}
}
