//go:build !unix

package web

import "math"

func descriptorLimit() uint64 { return math.MaxUint64 }
