//go:build !unix

package limits

import "math"

// descriptorLimit returns no limit on systems without rlimits.
func descriptorLimit() uint64 { return math.MaxUint64 }
