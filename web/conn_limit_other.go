//go:build !unix

package web

import "math"

// descriptorLimit returns no limit on systems without rlimits.
func descriptorLimit() uint64 { return math.MaxUint64 }
