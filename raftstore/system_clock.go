package raftstore

import "sync/atomic"

var clockCheck atomic.Pointer[func() bool]

// UseClockCheck tells a Linux process whose system calls are filtered how to learn that the wall clock is
// unsynchronized. Without it, such a process trusts the clock. Call it before opening a store.
func UseClockCheck(unsynced func() bool) { clockCheck.Store(&unsynced) }
