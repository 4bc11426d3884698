package plain

import "testing"

func TestPasses(*testing.T) {}
