//go:build !amd64 && !arm64

package prefetch

// line does nothing on this architecture.
func line(uintptr) {}
