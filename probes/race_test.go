//go:build race

package probes

// Under the race detector, sync.Pool drops items at random, so the same work allocates several times as much.
func init() { allocationSlack = 8 }
