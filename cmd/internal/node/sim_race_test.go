//go:build race

package node

// The race detector makes a schedule ten times slower. `make test-slow` and `make sim-clients` run more without it.
func init() { defaultSimSeeds = 10 }
