package geo

import (
	"math"
	"slices"
)

// EarthRadius is the mean radius of the Earth in kilometres (IUGG).
const EarthRadius = 6371.0088

// Distance returns the great-circle distance in kilometres, by the haversine formula.
func Distance(a, b Point) float64 {
	const rad = math.Pi / 180
	sinLat := math.Sin((b.Lat - a.Lat) * rad / 2)
	sinLon := math.Sin((b.Lon - a.Lon) * rad / 2)
	h := sinLat*sinLat + math.Cos(a.Lat*rad)*math.Cos(b.Lat*rad)*sinLon*sinLon
	return 2 * EarthRadius * math.Asin(math.Sqrt(min(h, 1))) // rounding takes antipodes above 1
}

// Biased returns a distance adjusted by a bias of -99 to 99, using Route 53's formula. A positive bias b attracts
// clients: d*(1-b/100). A negative one repels them: d/(1+b/100), so -50 makes 100 km count as 200. A bias out of range
// is clamped.
func Biased(km float64, bias int) float64 {
	bias = max(-99, min(bias, 99))
	if bias < 0 {
		return km / (1 + float64(bias)/100)
	}
	return km * (1 - float64(bias)/100)
}

// Candidate is the location of a region or branch that clients can be steered to.
type Candidate struct {
	Point   Point
	Located bool // whether Point is set
	Bias    int  // -99 to 99, see [Biased]
}

// DefaultNearest is the default number of candidates that [Rank] sorts by cost.
const DefaultNearest = 3

// SameDistance is the difference in biased distance, in kilometres, up to which two candidates count as equally near.
const SameDistance = 1.0

// Rank orders at most 256 candidates by their non-negative costs, and returns their indexes. The k cheapest come first;
// among candidates within same of the cheapest remaining one, the lowest index wins. The others follow in their
// original order, with those of infinite cost last. k below 1 means [DefaultNearest].
func Rank(cost []float64, k int, same float64) []uint8 {
	cost = slices.Clone(cost[:min(len(cost), 256)])
	order := make([]uint8, 0, len(cost))
	if k < 1 {
		k = DefaultNearest
	}

	const taken = -1
	take := func(i int) {
		order = append(order, uint8(i))
		cost[i] = taken
	}
	for len(order) < k {
		least := math.Inf(1)
		for _, c := range cost {
			if c != taken && c < least {
				least = c
			}
		}

		if math.IsInf(least, 1) {
			break
		}

		for i, c := range cost {
			if c != taken && c <= least+same {
				take(i)
				break
			}
		}
	}

	for _, last := range []bool{false, true} {
		for i, c := range cost {
			if c != taken && math.IsInf(c, 1) == last {
				take(i)
			}
		}
	}
	return order
}
