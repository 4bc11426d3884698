//go:build !linux

package dnsserver

import "runtime"

// TuneProcess adds a processor to Go's, so that the API goes on in a flood. Call it once, after [Listen] and [New].
func TuneProcess() { runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + 1) }
