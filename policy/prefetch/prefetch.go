// Package prefetch asks the processor to load memory that is about to be read. Unlike a read, that does not hold up the
// work in between. It is only a hint: it changes no result, and does nothing except on amd64 and arm64.
package prefetch

import "unsafe"

const lineSize = 64

// Line loads the cache line that p points into. p may be nil.
func Line[T any](p *T) { line(uintptr(unsafe.Pointer(p))) }

// Lines loads n cache lines from p on. They need not belong to *p.
func Lines[T any](p *T, n uintptr) {
	for i := range n {
		line(uintptr(unsafe.Pointer(p)) + i*lineSize)
	}
}
