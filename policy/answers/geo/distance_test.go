package geo

import (
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestDistance(t *testing.T) {
	london, paris := Point{51.5074, -0.1278}, Point{48.8566, 2.3522}
	newYork := Point{40.7128, -74.0060}
	sydney := Point{-33.8688, 151.2093}
	tokyo := Point{35.6762, 139.6503}

	for _, c := range []struct {
		name string
		a, b Point
		want float64 // km
		near float64
	}{
		{"London to Paris", london, paris, 344, 2},
		{"London to New York", london, newYork, 5570, 5},
		{"Sydney to Tokyo", sydney, tokyo, 7823, 8},
		{"itself", london, london, 0, 0},
		{"across the antimeridian, 2 degrees on the equator", Point{0, 179}, Point{0, -179}, 222.39, 0.01},
		{"Auckland to Honolulu", Point{-36.8485, 174.7633}, Point{21.3069, -157.8583}, 7076, 8},
		{"both writings of the antimeridian", Point{10, 180}, Point{10, -180}, 0, 1e-6},
		{"a pole has every longitude", Point{90, 0}, Point{90, 137}, 0, 1e-6},
		{"over the pole", Point{89, 0}, Point{89, 180}, 222.39, 0.01},
		{"pole to pole", Point{90, 0}, Point{-90, 50}, math.Pi * EarthRadius, 1e-6},
		{"antipodes", Point{12.3, 45.6}, Point{-12.3, -134.4}, math.Pi * EarthRadius, 1e-3},
	} {
		for _, got := range []float64{Distance(c.a, c.b), Distance(c.b, c.a)} {
			if !(math.Abs(got-c.want) <= c.near) {
				t.Errorf("%s: %.3f km, want %.3f within %g", c.name, got, c.want, c.near)
			}
		}
	}
}

// TestDistanceIsTheAngleBetweenVectors compares with another formula.
func TestDistanceIsTheAngleBetweenVectors(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		draw := func(name string) (Point, [3]float64) {
			p := Point{rapid.Float64Range(-90, 90).Draw(t, name+" lat"), rapid.Float64Range(-180, 180).Draw(t, name+" lon")}
			lat, lon := p.Lat*math.Pi/180, p.Lon*math.Pi/180
			return p, [3]float64{math.Cos(lat) * math.Cos(lon), math.Cos(lat) * math.Sin(lon), math.Sin(lat)}
		}

		a, u := draw("a")
		b, v := draw("b")
		cross := math.Hypot(math.Hypot(u[1]*v[2]-u[2]*v[1], u[2]*v[0]-u[0]*v[2]), u[0]*v[1]-u[1]*v[0])
		dot := u[0]*v[0] + u[1]*v[1] + u[2]*v[2]
		if got, want := Distance(a, b), EarthRadius*math.Atan2(cross, dot); math.Abs(got-want) > 0.01 {
			t.Fatalf("%v to %v: %f km, want %f", a, b, got, want)
		}
	})
}

// TestBiased checks the examples in Route 53's documentation.
func TestBiased(t *testing.T) {
	for _, c := range []struct {
		km   float64
		bias int
		want float64
	}{
		{150, 50, 75}, {100, 0, 100}, {100, -50, 200}, {100, 99, 1}, {100, -99, 10000},
		{100, 100, 1}, {100, -100, 10000}, {0, -99, 0},
	} {
		if got := Biased(c.km, c.bias); math.Abs(got-c.want) > 1e-6 {
			t.Errorf("Biased(%g, %d) = %g, want %g", c.km, c.bias, got, c.want)
		}
	}
}

func TestRank(t *testing.T) {
	never := math.Inf(1)
	for _, c := range []struct {
		name string
		cost []float64
		k    int
		want []uint8
	}{
		{"cheapest first", []float64{9000, 6000, 100}, 3, []uint8{2, 1, 0}},
		{"after the k cheapest as they stand", []float64{9000, 6000, 100}, 1, []uint8{2, 0, 1}},
		{"the three cheapest by default", []float64{9000, 4000, 3000, 2000, 1000}, 0, []uint8{4, 3, 2, 0, 1}},
		{"nothing is known", []float64{never, never, never}, 3, []uint8{0, 1, 2}},
		{"what is not known comes last", []float64{never, 9000, never, 100}, 1, []uint8{3, 1, 0, 2}},
		{"what is not known comes last though k has room", []float64{never, 9000, 100}, 3, []uint8{2, 1, 0}},
		{"within 1 as they stand", []float64{100.9, 100}, 3, []uint8{0, 1}},
		{"beyond 1 by cost", []float64{101.1, 100}, 3, []uint8{1, 0}},
		{"1 from the cheapest that is left, not from each other", []float64{101.6, 100.8, 100}, 3, []uint8{1, 2, 0}},
		{"nobody", nil, 3, []uint8{}},
	} {
		if got := Rank(c.cost, c.k, 1); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

// TestRankProperties checks Rank's documented order for random costs.
func TestRankProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		// Few costs, so that ties are common.
		cost := rapid.SliceOfN(rapid.SampledFrom([]float64{0, 0.5, 1, 1.5, 2.5, 100, math.Inf(1)}), 0, 12).Draw(t, "cost")
		k := rapid.IntRange(1, 13).Draw(t, "k")
		order := Rank(cost, k, 1)
		if len(order) != len(cost) {
			t.Fatalf("%v is not an order of %d candidates", order, len(cost))
		}

		var left, unknown []int // in their original order
		for i, c := range cost {
			if math.IsInf(c, 1) {
				unknown = append(unknown, i)
			} else {
				left = append(left, i)
			}
		}

		for at, got := range order {
			if len(left) == 0 {
				left, unknown = unknown, nil
			}

			want := left[0]
			if at < k {
				cheapest := math.Inf(1)
				for _, i := range left {
					cheapest = min(cheapest, cost[i])
				}
				want = left[slices.IndexFunc(left, func(i int) bool { return cost[i] <= cheapest+1 })]
			}

			if int(got) != want {
				t.Fatalf("%v: place %d goes to %d, want %d", order, at, got, want)
			}
			left = slices.DeleteFunc(left, func(i int) bool { return i == want })
		}
	})
}
