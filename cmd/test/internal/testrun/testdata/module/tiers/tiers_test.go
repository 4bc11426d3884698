package tiers

import (
	"os"
	"testing"
)

func TestLong(t *testing.T) {
	if os.Getenv("MERIDIAN_TIER") != "long" {
		t.Skip("long tier: takes minutes")
	}
}

func TestNeedsServer(t *testing.T) {
	t.Log("looking for unbound")
	t.Skip("unbound is not installed")
}

func BenchmarkOutside(*testing.B) {}
