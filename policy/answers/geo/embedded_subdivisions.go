package geo

import (
	_ "embed"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

//go:embed subdivision.bin.gz
var subdivisionRuns []byte

// HasBuiltinSubdivisions reports whether the built-in data divides a country into its states or provinces.
func HasBuiltinSubdivisions(country string) bool {
	return slices.Contains([]string{"AU", "BR", "CA", "CN", "IN", "RU", "US"}, country)
}

// embeddedSubdivisions returns the built-in table with subdivisions, decoding it on the first call.
var embeddedSubdivisions = sync.OnceValues(loadSubdivisions)

// loadSubdivisions decodes the built-in table with subdivisions. A node that starts answers nothing meanwhile, so the two
// files are decoded concurrently.
func loadSubdivisions() (*Table, error) {
	var (
		countries *Table
		decoding  errgroup.Group
	)
	decoding.Go(func() (err error) {
		countries, err = decodeCountries(countryData, countryDataSum) // not embedded, which would keep them in memory
		return err
	})

	finer, finerErr := decodeSubdivisions(subdivisionRuns)
	if err := decoding.Wait(); err != nil {
		return nil, err
	}
	if finerErr != nil {
		return nil, apierr.Errorf(apierr.Invalid, "the embedded subdivision data cannot be read: %v; run policy/answers/geo/gen/rebuild.sh and build again", finerErr)
	}

	return countries.subdivide(finer), nil
}

// Deferred returns a table that stands for the built-in data until [Table.WithCountries] or [Table.WithSubdivisions]
// selects a form of it, so that the other form takes no memory. Until then no address has a place.
func Deferred() *Table {
	t := EmptyTable()
	t.deferred = true
	return t
}

// WithCountries returns the built-in country data, with the AS numbers of t, if t is deferred. Any other table is
// returned unchanged. An error means that the binary is damaged.
func (t *Table) WithCountries() (*Table, error) {
	if !t.deferred {
		return t, nil
	}

	countries, err := embedded()
	if err != nil {
		return nil, err
	}
	return countries.WithASNs(t.asns), nil
}

// CanSubdivide reports whether the table is the built-in country data, to which [Table.WithSubdivisions] can add.
func (t *Table) CanSubdivide() bool { return t.source.builtin && !t.source.Subdivisions }

// WithSubdivisions returns the built-in country data with the states and provinces of the largest countries, from DB-IP
// City Lite. Every address keeps its country and its AS number. A table that is neither that data nor deferred is
// returned unchanged. t must have no overrides. An error means that the binary is damaged.
func (t *Table) WithSubdivisions() (*Table, error) {
	if !t.CanSubdivide() && !t.deferred {
		return t, nil
	}

	finer, err := embeddedSubdivisions()
	if err != nil {
		return nil, err
	}
	return finer.WithASNs(t.asns), nil
}

// subdivisionMagic starts the embedded subdivision data, inside the gzip stream. These fields follow:
//   - the number of subdivisions, and for each the length of its code, the code ("US-CA"), its latitude and
//     longitude as signed varints in hundredths of a degree, and its population;
//   - the IPv4 and IPv6 runs as in the country data, with one subdivision byte per run (0 for none).
const subdivisionMagic = "MERIDIAN-SUBDIVISION-1\n"

// The embedded subdivisions cover whole networks of these sizes, which is what resolvers reveal of their clients.
const (
	subdivisionBits4 = 24
	subdivisionBits6 = 48
)

// A few IPv6 providers have thousands of runs in one /32, which would take most of the table's memory. A /32 with more
// than maxRuns32 is stored in networks of the size denseBits6.
const (
	maxRuns32  = 256
	denseBits6 = 40
)

// A Center is the center of population of a subdivision, with the number of people in its towns.
type Center struct {
	Point
	Population uint64
}

// EncodeSubdivisions encodes the subdivisions of two City tables, one for each address family, in the format that
// [Table.WithSubdivisions] reads. centers locates the subdivisions to keep, and codeOf returns a place's key in it. Each
// network gets the subdivision of its first address. policy/answers/geo/gen uses it to produce the embedded data.
func EncodeSubdivisions(ipv4, ipv6 *Table, centers map[string]Center, codeOf func(Place) string) ([]byte, error) {
	codes := slices.Sorted(maps.Keys(centers))
	if len(codes) > math.MaxUint8 {
		return nil, fmt.Errorf("geo: cannot encode %d subdivisions; the limit is %d", len(codes), math.MaxUint8)
	}

	b := binary.AppendUvarint([]byte(subdivisionMagic), uint64(len(codes)))
	for _, code := range codes {
		b = append(binary.AppendUvarint(b, uint64(len(code))), code...)
		b = binary.AppendVarint(b, int64(math.Round(centers[code].Lat*100)))
		b = binary.AppendVarint(b, int64(math.Round(centers[code].Lon*100)))
		b = binary.AppendUvarint(b, centers[code].Population)
	}

	// numbers returns the byte of each of a table's places.
	numbers := func(t *Table) map[uint32]uint32 {
		of := map[uint32]uint32{}
		for place, p := range t.places {
			if i, ok := slices.BinarySearch(codes, codeOf(p)); ok {
				of[uint32(place)] = uint32(i + 1)
			}
		}
		return of
	}

	var v4 runs4[uint32]
	of := numbers(ipv4)
	for network := range uint32(1 << subdivisionBits4) {
		first := network << (32 - subdivisionBits4)
		place, _ := ipv4.v4.lookup(first)
		v4.append(first, of[place])
	}

	of = numbers(ipv6)
	v6 := coarsen(&ipv6.v6, func(place uint32) uint32 { return of[place] }, func(uint128) int { return subdivisionBits6 })
	runsIn := map[uint64]int{} // by /32
	for _, start := range v6.starts {
		runsIn[start.hi>>32]++
	}

	v6.finish()
	v6 = coarsen(&v6, func(number uint32) uint32 { return number }, func(start uint128) int {
		if runsIn[start.hi>>32] > maxRuns32 {
			return denseBits6
		}
		return subdivisionBits6
	})

	return compress(appendRuns(b, &v4, &v6, func(number uint32) byte { return byte(number) }))
}

// coarsen returns runs in which each network has the converted value of its first address in from. bits returns the
// length of the networks at the start of a run.
func coarsen(from *runs6[uint32], convert func(uint32) uint32, bits func(uint128) int) (to runs6[uint32]) {
	for _, start := range from.starts {
		first := lastOf(start.previous(), bits(start)).next() // of the first network that begins in or after the run
		if n := len(to.starts); n == 0 || to.starts[n-1].less(first) {
			v, _ := from.lookup(first)
			to.append(first, convert(v))
		}
	}
	return to
}

// subdivisionLayer is the decoded result of [EncodeSubdivisions].
type subdivisionLayer struct {
	places []Place
	people []float64 // by place
	// The values of the runs are indexes into places plus one, or 0 for no subdivision.
	v4 runs4[uint32]
	v6 runs6[uint32]
}

// decodeSubdivisions decodes the format of [EncodeSubdivisions].
func decodeSubdivisions(data []byte) (*subdivisionLayer, error) {
	b, err := decompress(data)
	if err != nil {
		return nil, err
	}

	d := decoder{b: b}
	if string(d.take(len(subdivisionMagic))) != subdivisionMagic {
		return nil, errors.New("it does not start with the expected format marker")
	}

	s := new(subdivisionLayer)
	for range d.count() {
		country, subdivision, _ := strings.Cut(string(d.take(d.count())), "-")
		p, _ := CountryPlace(country)
		p.Subdivision = subdivision
		p.Point = Point{Lat: d.degrees(), Lon: d.degrees()}
		s.places = append(s.places, p)
		s.people = append(s.people, float64(d.uvarint()))
	}

	s.v4 = d.runs4(len(s.places) + 1)
	s.v6 = d.runs6(len(s.places) + 1)
	if d.bad || len(d.b) > 0 {
		return nil, errors.New("it is cut short, is malformed, or has extra bytes at its end")
	}
	return s, nil
}

// subdivide returns the country table t with the given subdivisions. A network keeps the center of its country if its
// subdivision is unknown, or is in another country.
func (t *Table) subdivide(s *subdivisionLayer) *Table {
	places := slices.Concat(t.places, s.places)
	placeOf := func(country, number uint32) uint32 {
		at := uint32(len(t.places)) + number - 1
		if number == 0 || country == inEmbedding || places[at].Country != places[country].Country {
			return country
		}
		return at
	}

	var (
		v4      runs4[uint32]
		merging sync.WaitGroup
	)
	merging.Go(func() {
		v4.reserve(len(t.v4.starts) + len(s.v4.starts))
		zip4(&t.v4, &s.v4, func(start, country, number uint32) { v4.append(start, placeOf(country, number)) })
		v4.finish()
	})

	var v6 runs6[uint32]
	v6.reserve(len(t.v6.starts) + len(s.v6.starts))
	zip6(&t.v6, &s.v6, func(start uint128, country, number uint32) { v6.append(start, placeOf(country, number)) })
	v6.finish() // it has the embeddings of t
	merging.Wait()

	source := t.source
	source.Name = "DB-IP Country and City Lite"
	source.Subdivisions, source.builtin = true, true

	finer := &Table{source: source, places: places, areas: areasOf(places), v4: v4, v6: v6}
	finer.density = finer.densities(append(make([]float64, len(t.places)), s.people...))
	return finer
}

// maxDensity limits [Table.Density]. Where a subdivision has very few addresses, its people use those of its neighbours.
const maxDensity = 5

// densities returns the Density of each place, given the populations of those that are subdivisions.
func (t *Table) densities(people []float64) []float64 {
	addresses := make([]float64, len(t.places))
	for i, place := range t.v4.values[:len(t.v4.values)-1] { // the last run is reserved space
		addresses[place] += float64(t.v4.starts[i+1] - t.v4.starts[i])
	}

	allPeople, allAddresses := map[string]float64{}, map[string]float64{} // of each country's subdivisions
	for i, p := range t.places {
		if people[i] > 0 {
			allPeople[p.Country] += people[i]
			allAddresses[p.Country] += addresses[i]
		}
	}

	density := make([]float64, len(t.places))
	for i, p := range t.places {
		density[i] = 1
		if people[i] > 0 && addresses[i] > 0 {
			density[i] = min(maxDensity, people[i]/addresses[i]*allAddresses[p.Country]/allPeople[p.Country])
		}
	}
	return density
}

// Density returns how many people there are for each IPv4 address of a place, relative to its whole country. It is 1
// except in the built-in subdivisions. Data centers and governments hold many addresses where few people live.
func (t *Table) Density(place uint32) float64 {
	if density := t.withoutOverrides().density; int(place) < len(density) {
		return density[place]
	}
	return 1
}

// degrees consumes an angle, stored as a signed varint in hundredths of a degree.
func (d *decoder) degrees() float64 {
	v := d.uvarint()
	return float64(int64(v>>1)^-int64(v&1)) / 100
}

// Locality returns the place where the table puts the clients that live at a point, as far as the built-in cities tell:
// the center of their country, or the nearest center of one of its subdivisions. ok is false if the table has no data, or
// locates cities.
func (t *Table) Locality(at Point) (place Place, ok bool) {
	if t.source.Kind != KindCountry {
		return Place{}, false
	}

	nearest := math.Inf(1)
	for _, c := range cities() {
		if d := Distance(at, c.Point); d < nearest {
			nearest, place = d, c.Place
		}
	}

	place, ok = CountryPlace(place.Country)
	nearest = math.Inf(1)
	for _, p := range t.withoutOverrides().places {
		if d := Distance(at, p.Point); t.source.Subdivisions && p.Country == place.Country && p.Subdivision != "" && d < nearest {
			nearest, place = d, p
		}
	}
	return place, ok
}
