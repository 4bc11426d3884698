package location

import (
	"maps"
	"slices"
)

// CloudRegions returns the known cloud regions, such as "aws/us-east-1", in alphabetical order.
func CloudRegions() []string { return slices.Sorted(maps.Keys(cloudRegions)) }
