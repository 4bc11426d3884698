//go:build race

package notify

// The worlds only compute, and the race detector makes that over ten times slower.
func init() {
	defaultWorlds = worlds / 10
	*pageSeeds = 1
}
