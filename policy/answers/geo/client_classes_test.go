package geo

import (
	"fmt"
	"math"
	"net/netip"
	"reflect"
	"slices"
	"testing"

	"github.com/maxmind/mmdbwriter"
	"github.com/maxmind/mmdbwriter/mmdbtype"
	"pgregory.net/rapid"
)

// Classify divides the table by place alone. classOf holds the class of each place.
func (t *Table) Classify(classOf []uint16) *Classes {
	c, _ := t.Divide(nil, nil, func(place, _ uint32, _ int) uint16 { return classOf[place] })
	return c
}

// model is a reference implementation of Table that scans every entry.
type model struct {
	data, asns oracle // countries, and AS numbers as strings
	overrides  []Override
	prefixes   []netip.Prefix // passed to Divide
	numbers    []uint32       // passed to Divide
}

var testASNs = []uint32{64500, 64501, 64502, 4200000000}

func drawModel(t *rapid.T) model {
	var w model
	if rapid.Bool().Draw(t, "database") {
		w.data = drawOracle(t)
	}

	if rapid.Bool().Draw(t, "ASN database") {
		for _, e := range drawOracle(t) {
			w.asns = append(w.asns, entry{e.prefix, fmt.Sprint(rapid.SampledFrom(testASNs).Draw(t, "number"))})
		}
	}

	for range rapid.IntRange(0, 6).Draw(t, "overrides") {
		o := Override{Place: Place{Country: rapid.SampledFrom(countryCodes).Draw(t, "at")}}
		if rapid.Bool().Draw(t, "in a city") {
			o.Place.City = "Town"
		}

		if rapid.IntRange(0, 2).Draw(t, "by number") == 0 {
			o.ASN = rapid.SampledFrom(testASNs).Draw(t, "of")
		} else {
			o.Prefix = drawPrefix(t, "override")
		}
		w.overrides = append(w.overrides, o)
	}

	for range rapid.IntRange(0, 6).Draw(t, "prefixes") {
		w.prefixes = append(w.prefixes, drawPrefix(t, "prefix"))
	}

	w.numbers = rapid.SliceOfN(rapid.SampledFrom(testASNs), 0, 3).Draw(t, "numbers")
	return w
}

func drawPrefix(t *rapid.T, label string) netip.Prefix {
	a := drawAddr(t, label)
	return netip.PrefixFrom(a, rapid.IntRange(0, a.BitLen()).Draw(t, label+" length")) // not masked, as users may write it
}

// table builds the real Table for the model by writing and loading MMDB files.
func (w *model) table(t testingT) *Table {
	t.Helper()
	table := EmptyTable()
	if w.data != nil {
		table = tableOf(t, w.data)
	}
	if w.asns != nil {
		table = table.WithASNs(asnsOf(t, w.asns))
	}
	return table.Override(w.overrides)
}

// asnsOf loads an ASN database whose numbers are in the entries' country fields.
func asnsOf(t testingT, entries []entry) *ASNs {
	t.Helper()
	records := map[netip.Prefix]mmdbtype.DataType{}
	for _, e := range entries {
		records[e.prefix] = mmdbtype.Map{"asn": str(e.country)}
	}

	asns, err := LoadASN("asn.mmdb", writeMMDB(t, mmdbwriter.Options{DatabaseType: "homemade"}, records))
	if err != nil {
		t.Fatalf("LoadASN: %v", err)
	}
	return asns
}

// prefixMatches reports whether p contains the client a, and returns the length of p in the family that a is looked up
// in.
func prefixMatches(p netip.Prefix, a netip.Addr) (length int, ok bool) {
	x, _, _ := Normalize(a, a.BitLen())
	if x.Is6() || p.Addr().Is4() {
		return p.Bits(), p.Contains(x)
	}

	p = p.Masked()
	for i, e := range embeddings {
		inside := func(b netip.Addr) bool { return e.first.lessOrEqual(toUint128(b)) && toUint128(b).lessOrEqual(e.last) }
		if inside(p.Addr()) && inside(lastAddr(p)) && p.Bits() >= e.shift && p.Bits() <= e.shift+32 {
			carrier := embed(netip.PrefixFrom(x, 32), p.Addr())[i].Addr()
			return p.Bits() - e.shift, p.Contains(carrier)
		}
	}
	return 0, false
}

// longestMatch returns the index of the longest of n prefixes that contains a, the first of equal ones, or -1.
func longestMatch(n int, prefix func(i int) netip.Prefix, a netip.Addr) int {
	best, at := -1, -1
	for i := range n {
		if p := prefix(i); p.IsValid() {
			if length, ok := prefixMatches(p, a); ok && length > best {
				best, at = length, i
			}
		}
	}
	return at
}

func label(p Place) string { return p.Country + "/" + p.City }

// find returns the place and AS number of a client, and the override that applies to it.
func (w *model) find(a netip.Addr) (place string, asn uint32, override string) {
	_, _ = fmt.Sscan(w.asns.country(a), &asn)
	at := longestMatch(len(w.overrides), func(i int) netip.Prefix { return w.overrides[i].Prefix }, a)
	if at < 0 {
		at = slices.IndexFunc(w.overrides, func(o Override) bool { return !o.Prefix.IsValid() && o.ASN == asn })
	}
	if at < 0 {
		return w.data.country(a) + "/", asn, ""
	}
	return label(w.overrides[at].Place), asn, w.overrides[at].String()
}

// clientKey holds the properties by which Divide distinguishes clients.
type clientKey struct {
	place  string
	asn    uint32
	prefix int
}

func (w *model) clientKey(a netip.Addr) clientKey {
	place, asn, _ := w.find(a)
	if !slices.Contains(w.numbers, asn) {
		asn = 0
	}
	return clientKey{place, asn, longestMatch(len(w.prefixes), func(i int) netip.Prefix { return w.prefixes[i] }, a)}
}

// boundaries returns every prefix that can affect a lookup, normalized to the family that clients are looked up in.
func (w *model) boundaries() oracle {
	lines := slices.Concat(w.data, w.asns)
	add := func(p netip.Prefix) {
		if !p.IsValid() {
			return
		}

		p = p.Masked()
		for x := range 2 { // the first or the last address yields the IPv4 prefix
			a, length, shift := Normalize([]netip.Addr{p.Addr(), lastAddr(p)}[x], 128)
			if p.Addr().Is6() && length == 32 && p.Bits() >= shift && p.Bits() <= shift+32 {
				lines = append(lines, entry{prefix: netip.PrefixFrom(a, p.Bits()-shift).Masked()})
				return
			}
		}
		lines = append(lines, entry{prefix: p})
	}

	for _, o := range w.overrides {
		add(o.Prefix)
	}

	for _, p := range w.prefixes {
		add(p)
	}
	return lines
}

// drawClients draws some addresses at prefix boundaries and some elsewhere.
func (w *model) drawClients(t *rapid.T) []netip.Addr {
	o := w.boundaries()
	clients := append(o.edges(netip.IPv4Unspecified()), o.edges(netip.IPv6Unspecified())...)
	if len(clients) > 12 {
		from := rapid.IntRange(0, len(clients)-12).Draw(t, "clients at edges")
		clients = clients[from : from+12]
	}

	for range 6 {
		clients = append(clients, drawAddr(t, "client"))
	}
	return clients
}

// TestFindMatchesModel compares overrides and AS numbers with the reference model.
func TestFindMatchesModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := drawModel(t)
		table, lines := w.table(t), w.boundaries()
		for _, a := range w.drawClients(t) {
			f := table.Find(a)
			place, asn, override := w.find(a)
			if label(f.Place) != place || f.ASN != asn || f.Override != override {
				t.Fatalf("%v: %+v, want %s of AS%d by %q", a, f, place, asn, override)
			}

			edges := lines.edges(a)
			bits := widest(a, edges, func(a netip.Addr) string {
				p, _, _ := w.find(a)
				return p
			})
			if at, length := table.Lookup(a); f.Bits != bits || length != bits || table.Places()[at] != f.Place {
				t.Fatalf("%v: lengths %d and %d, want %d", a, f.Bits, length, bits)
			}

			network := netip.PrefixFrom(a, widest(a, edges, w.data.country)).Masked()
			if f.Network != network {
				t.Fatalf("%v: network %v, want %v", a, f.Network, network)
			}
		}
	})
}

// TestDivideMatchesModel compares classes and scopes with the reference model.
func TestDivideMatchesModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := drawModel(t)
		table, lines := w.table(t), w.boundaries()
		classOf := map[clientKey]uint16{}
		classes, _ := table.Divide(w.prefixes, w.numbers, func(place, asn uint32, prefix int) uint16 {
			s := clientKey{label(table.Places()[place]), asn, prefix}
			if _, ok := classOf[s]; ok {
				t.Fatalf("asked twice about %+v", s)
			}
			classOf[s] = rapid.Uint16Range(0, 3).Draw(t, "class")
			return classOf[s]
		})

		for _, a := range w.drawClients(t) {
			class, bits := classes.Lookup(a)
			want, ok := classOf[w.clientKey(a)]
			if !ok || class != want {
				t.Fatalf("%v has class %d, want %d of %+v", a, class, want, w.clientKey(a))
			}

			edges := lines.edges(a)
			if want := widest(a, edges, func(a netip.Addr) uint16 { return classOf[w.clientKey(a)] }); bits != want {
				t.Fatalf("%v: class %d has scope %d, want %d", a, class, bits, want)
			}

			scope := netip.PrefixFrom(a, bits).Masked()
			for _, b := range append(edges, lastAddr(scope)) {
				if !scope.Contains(b) {
					continue
				}
				if class2, bits2 := classes.Lookup(b); class2 != class || bits2 != bits {
					t.Fatalf("%v has class %d in %v, but %v inside it has class %d and length %d", a, class, scope, b, class2, bits2)
				}
			}
		}

		if class, bits := classes.Lookup(netip.Addr{}); class != classOf[clientKey{"/", 0, -1}] || bits != 0 {
			t.Fatalf("the zero address has class %d at %d", class, bits)
		}
	})
}

// TestPartsCoverAddressSpace checks the sizes and the order of the parts by counting every range between two prefix
// boundaries.
func TestPartsCoverAddressSpace(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := drawModel(t)
		table := w.table(t)
		calls := 0
		_, parts := table.Divide(w.prefixes, w.numbers, func(uint32, uint32, int) uint16 {
			calls++
			return uint16(calls)
		})

		var order []clientKey
		addresses, nets := map[clientKey]float64{}, map[clientKey]float64{}
		count := func(in map[clientKey]float64, a netip.Addr, n float64) {
			s := w.clientKey(a)
			if !slices.Contains(order, s) {
				order = append(order, s)
			}
			in[s] += n
		}
		cuts4, cuts6 := []uint32{0}, []uint128{{}}
		for _, e := range w.boundaries() {
			if e.prefix.Addr().Is4() {
				cuts4 = append(cuts4, toUint32(e.prefix.Addr()))
				if next := addrAfter(e.prefix); next.IsValid() {
					cuts4 = append(cuts4, toUint32(next))
				}
			} else {
				cuts6 = append(cuts6, toUint128(e.prefix.Addr()), lastOf(toUint128(e.prefix.Addr()), e.prefix.Bits()).next())
			}
		}
		for _, s := range embeddingSpans() {
			cuts6 = append(cuts6, s.first, s.last.next())
		}
		slices.Sort(cuts4)
		cuts4 = slices.Compact(cuts4)
		for i, from := range cuts4 {
			to := float64(1 << 32)
			if i+1 < len(cuts4) {
				to = float64(cuts4[i+1])
			}
			count(addresses, addr4(from), to-float64(from))
		}
		slices.SortFunc(cuts6, uint128.compare)
		cuts6 = slices.Compact(cuts6)
		for i, from := range cuts6 {
			to := uint128{}
			if i+1 < len(cuts6) {
				to = cuts6[i+1]
			}
			if _, _, embedded := extractIPv4(from); !embedded {
				n := to.minus(from)
				count(nets, fromUint128(from), math.Ldexp(float64(n.hi), 64-80)+math.Ldexp(float64(n.lo), -80))
			}
		}
		if first := (clientKey{"/", 0, -1}); slices.Contains(order, first) { // Divide classifies it first
			order = slices.Insert(slices.DeleteFunc(order, func(s clientKey) bool { return s == first }), 0, first)
		}
		var got []clientKey
		for _, p := range parts {
			s := clientKey{label(table.Places()[p.Place]), p.ASN, p.Prefix}
			got = append(got, s)
			if math.Abs(p.Addresses-addresses[s]) > 1e-6*addresses[s] || math.Abs(p.Nets-nets[s]) > 1e-6*nets[s] {
				t.Fatalf("%+v is %v addresses and %v networks, want %v and %v", s, p.Addresses, p.Nets, addresses[s], nets[s])
			}
		}
		if !reflect.DeepEqual(got, order) {
			t.Fatalf("parts %+v, want %+v", got, order)
		}
	})
}
