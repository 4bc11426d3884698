package geo

import (
	"net/netip"
	"time"
)

// Point is a point on the globe.
type Point struct {
	Lat float64 `json:"lat"` // degrees north, -90 to 90
	Lon float64 `json:"lon"` // degrees east, -180 to 180
}

// Place is the location of a network, in as much detail as the database has.
type Place struct {
	Country     string `json:"country,omitempty"`     // ISO 3166-1 alpha-2, upper case; XK is Kosovo
	Continent   string `json:"continent,omitempty"`   // AF AN AS EU NA OC SA
	Subdivision string `json:"subdivision,omitempty"` // ISO 3166-2 without the country, "VA"; or its name where the data has no code
	City        string `json:"city,omitempty"`        // name in English
	Point       Point  `json:"point"`                 // of the city, or the population-weighted centroid of the subdivision or country
	Located     bool   `json:"located"`               // whether Point is set

	InnerSubdivision string `json:"innerSubdivision,omitempty"` // the code of the smallest subdivision inside Subdivision, if it has one
}

// Source describes the database behind a Table, for display.
type Source struct {
	Name        string    `json:"name"`        // the file name, or "DB-IP Country Lite"
	Type        string    `json:"type"`        // the database type in the file's metadata: "GeoLite2-City"
	Kind        string    `json:"kind"`        // "city" if networks have their own coordinates, else "country"
	Built       time.Time `json:"built"`       // when the database was built, in UTC
	Attribution string    `json:"attribution"` // text that the license requires to be shown with the data
	Link        string    `json:"link"`        // URL for the attribution, or ""
	Networks    int       `json:"networks"`    // number of networks that have a record
	// Subdivisions is true for the built-in data with states and provinces, whose Kind is still "country".
	Subdivisions bool `json:"subdivisions,omitempty"`

	builtin bool
}

// Values of Source.Kind.
const (
	KindCity    = "city"
	KindCountry = "country"
)

// Table maps every address to the index of a place, where 0 means no place. It may also hold AS numbers
// ([Table.WithASNs]) and overrides of the database's places ([Table.Override]). It is immutable.
type Table struct {
	source Source
	places []Place
	areas  map[area]bool // of the places; with overrides, of theirs only
	addrMap[uint32]
	asns *ASNs // nil without an ASN database

	density  []float64 // by place; nil except with the built-in subdivisions
	deferred bool      // see Deferred

	base       *Table // the table without the overrides; nil if there are none
	overrides  []Override
	overrideAt addrMap[uint32] // index + 1 of the override that applies, or 0
}

// MaxClasses is the number of classes that [Table.Divide] can distinguish. Classes are numbered from 0.
const MaxClasses = 1<<16 - 1

// newTable returns a table without overrides. v4 and v6 must each cover their whole address family.
func newTable(source Source, places []Place, v4 runs4[uint32], v6 runs6[uint32]) *Table {
	return &Table{source: source, places: places, areas: areasOf(places), addrMap: newAddrMap(v4, v6)}
}

// EmptyTable returns a table for nodes without a database: no address has a place unless an override gives it one.
func EmptyTable() *Table {
	return &Table{source: Source{Name: "no geographic data"}, places: []Place{{}}, addrMap: uniformAddrMap(uint32(0))}
}

// Source describes the database that the table was loaded from.
func (t *Table) Source() Source { return t.source }

// Places returns the places by index. The first is the zero Place. The caller must not modify the slice.
func (t *Table) Places() []Place { return t.places }

// Bytes returns the table's approximate size in memory, without the places. Memory that a table with overrides shares
// with its underlying table counts for both.
func (t *Table) Bytes() int {
	n := t.addrMap.bytes()
	if t.asns != nil {
		n += t.asns.bytes()
	}
	if t.base != nil {
		n += t.overrideAt.bytes() + t.base.addrMap.bytes()
	}
	return n
}

// Lookup returns the index of an address's place, and the length of the widest prefix around the address that has that
// place. The length is in the address's own family: 0 to 32, or 0 to 128. The zero Addr has no place.
func (t *Table) Lookup(a netip.Addr) (place uint32, bits int) {
	if !a.IsValid() {
		return 0, 0
	}
	return t.lookup(a)
}

// Representatives iterates over one address of every place that has any.
func (t *Table) Representatives(yield func(netip.Addr) bool) {
	seen := make([]bool, len(t.places))
	isNew := func(place uint32) bool {
		if place == inEmbedding || seen[place] {
			return false
		}
		seen[place] = true
		return true
	}

	for i, place := range t.v4.values {
		if isNew(place) && !yield(fromUint32(t.v4.starts[i])) {
			return
		}
	}
	for i, place := range t.v6.values {
		if isNew(place) && !yield(fromUint128(t.v6.starts[i])) {
			return
		}
	}
}

// Classes maps every address to a client class. It is immutable.
type Classes struct {
	zeroAddrClass uint16 // the class of the zero Addr
	v4            *classTable4
	v6            runs6[uint16] // embeddings are marked as in addrMap

	table        *Table   // set by Fold: an address has the class of its place in this table
	classOfPlace []uint16 // set by Fold: the class of each place
}

// Lookup returns the class of an address, and the length of the widest prefix around it whose addresses all have that
// class, in the address's own family. That length is the RFC 7871 SCOPE PREFIX-LENGTH of an answer that depends only on
// the class. Lookup does not allocate. The zero Addr has the class of no place, no AS number and no prefix.
//
// The prefix can be longer than the subnet in an EDNS Client Subnet option. The class is then that of the subnet's
// first address, and RFC 7871 section 7.3.1 makes the resolver cache the answer for just that prefix.
func (c *Classes) Lookup(a netip.Addr) (class uint16, bits int) {
	if !a.IsValid() {
		return c.zeroAddrClass, 0
	}
	if c.classOfPlace != nil {
		place, bits := c.table.lookup(a)
		return c.classOfPlace[place], bits
	}
	if a.Is4() {
		return c.v4.lookup(toUint32(a))
	}

	x := toUint128(a)
	class, bits = c.v6.lookup(x)
	if class == ^uint16(0) {
		x4, shift, _ := extractIPv4(x)
		class, bits = c.v4.lookup(x4)
		bits += shift
	}
	return class, bits
}

// Boundaries iterates over addresses that include the first of every range of one class.
func (c *Classes) Boundaries(yield func(netip.Addr) bool) {
	for x := uint64(0); x < 1<<32; {
		a := fromUint32(uint32(x))
		if !yield(a) {
			return
		}
		_, bits := c.Lookup(a)
		x = (x | (1<<(32-bits) - 1)) + 1
	}

	starts := c.v6.starts
	if c.classOfPlace != nil {
		starts = c.table.v6.starts
	}

	for _, start := range starts {
		if !yield(fromUint128(start)) {
			return
		}
	}
}

// Bytes returns the approximate size of the classes in memory, without the table that the result of [Table.Fold] refers
// to.
func (c *Classes) Bytes() int {
	if c.classOfPlace != nil {
		return 2 * len(c.classOfPlace)
	}
	return c.v4.bytes() + c.v6.bytes()
}
