//go:build amd64 || arm64

package prefetch

// line executes the processor's prefetch instruction for address. It is implemented in assembly.
func line(address uintptr)
