//go:build !linux

package dnsserver

import "runtime"

// TuneProcess raises GOMAXPROCS by one, so that the API stays responsive in a flood. Call it once, after [Listen] and
// [New].
func TuneProcess() { runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + 1) }
