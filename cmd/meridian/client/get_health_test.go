package client

import "testing"

func TestHealthFilterWithoutMatches(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	expectLine(t, addr, "get health --state degraded", "", 0, "There are no matching servers.")
}
