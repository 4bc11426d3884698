package geo

import (
	"math"
	"net/netip"
)

// Order ranks at most 256 candidates by their biased distance from a client at p, and returns their indexes. If
// located is false, the candidates keep their order. See [Rank] for the meaning of k and for ties.
//
// Deprecated: Use [Rank] with costs from [Distance] and [Biased].
func Order(p Point, located bool, candidates []Candidate, k int) []uint8 {
	cost := make([]float64, len(candidates))
	for i, c := range candidates {
		cost[i] = math.Inf(1)
		if located && c.Located {
			cost[i] = Biased(Distance(p, c.Point), c.Bias)
		}
	}
	return Rank(cost, k, SameDistance)
}

// Deprecated: Use [CanMatchClient].
func Inhabited(p netip.Prefix) bool { return CanMatchClient(p) }

// Deprecated: Use [EmptyTable].
func Nowhere() *Table { return EmptyTable() }

// Deprecated: Use [Table.OverridePrefixes].
func (t *Table) Named() (list []netip.Prefix) { return t.OverridePrefixes() }

// Deprecated: Use [PrivateNetworks].
type Private = PrivateNetworks

// Deprecated: Use [NewPrivateNetworks].
func NewPrivate(named ...[]netip.Prefix) Private { return NewPrivateNetworks(named...) }
