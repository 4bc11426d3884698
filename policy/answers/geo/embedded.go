package geo

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	_ "embed"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

const (
	attributionDBIP = "IP Geolocation by DB-IP"
	linkDBIP        = "https://db-ip.com"
)

//go:embed country.bin.gz
var countryData []byte

// embedded returns the built-in country table, decoding it on the first call.
var embedded = sync.OnceValues(func() (*Table, error) {
	t, err := decodeCountries(countryData, countryDataSum)
	if err == nil {
		t.source.builtin = true
	}
	return t, err
})

// Embedded returns the DB-IP country data (CC BY 4.0) built into the binary, which makes geo-proximity work without a
// download. The table is decoded once and then shared. The license requires callers that show its results to show the
// attribution and link of its Source too.
//
// An error means that the binary is damaged.
func Embedded() (*Table, error) { return embedded() }

// country is a row of countries.gen.go.
type country struct {
	code, continent string
	point           Point
}

// CountryPlace returns the place of a whole country, given its ISO 3166-1 alpha-2 code in upper case.
func CountryPlace(code string) (Place, bool) {
	i, ok := slices.BinarySearchFunc(countries, code, func(c country, code string) int { return strings.Compare(c.code, code) })
	if !ok {
		return Place{}, false
	}
	return Place{Country: countries[i].code, Continent: countries[i].continent, Point: countries[i].point, Located: true}, true
}

// countryMagic starts the embedded country data, inside the gzip stream. These fields follow, as unsigned varints
// unless noted:
//   - the build time in Unix seconds, and the number of networks;
//   - the number of countries, and their two-byte codes;
//   - the number of IPv4 runs, the delta between consecutive starts, and one country byte per run (0 for none);
//   - the same for IPv6, with deltas encoded by appendDelta.
const countryMagic = "MERIDIAN-COUNTRY-1\n"

// EncodeCountries encodes a country table in the format that [Embedded] reads. It keeps the build time, the number of
// networks and the countries. policy/answers/geo/gen uses it to produce the embedded data.
func (t *Table) EncodeCountries() ([]byte, error) {
	var b []byte
	var codes []string
	indexOf := make([]byte, len(t.places))
	for i, p := range t.places[1:] {
		if len(p.Country) != 2 || slices.Contains(codes, p.Country) || len(codes) == 255 {
			return nil, fmt.Errorf("geo: cannot encode place %d, %+v: each place must have its own two-letter country code, and there can be at most 255 different countries", i+1, p)
		}
		codes = append(codes, p.Country)
		indexOf[i+1] = byte(len(codes))
	}
	b = append(b, countryMagic...)
	b = binary.AppendUvarint(b, uint64(t.source.Built.Unix()))
	b = binary.AppendUvarint(b, uint64(t.source.Networks))
	b = binary.AppendUvarint(b, uint64(len(codes)))
	b = append(b, strings.Join(codes, "")...)

	return compress(appendRuns(b, &t.v4, &t.v6, func(place uint32) byte {
		if place == inEmbedding { // newTable restores it
			return 0
		}
		return indexOf[place]
	}))
}

// appendRuns appends the runs of both address families, with one byte for the value of each.
func appendRuns(b []byte, v4 *runs4[uint32], v6 *runs6[uint32], encode func(uint32) byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(v4.starts)))
	var before uint32
	for _, start := range v4.starts {
		b = binary.AppendUvarint(b, uint64(start-before))
		before = start
	}
	for _, v := range v4.values {
		b = append(b, encode(v))
	}

	b = binary.AppendUvarint(b, uint64(len(v6.starts)))
	var before6 uint128
	for _, start := range v6.starts {
		b = appendDelta(b, start.minus(before6))
		before6 = start
	}
	for _, v := range v6.values {
		b = append(b, encode(v))
	}
	return b
}

// compress returns b as a gzip stream.
func compress(b []byte) ([]byte, error) {
	var out bytes.Buffer
	z, err := gzip.NewWriterLevel(&out, gzip.BestCompression)
	if err != nil {
		return nil, err
	}
	if _, err := z.Write(b); err != nil {
		return nil, err
	}
	if err := z.Close(); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// decompress returns the contents of a gzip stream.
func decompress(data []byte) ([]byte, error) {
	z, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(z)
}

// decodeCountries verifies data against a hex SHA-256 sum, and decodes the format of [Table.EncodeCountries].
func decodeCountries(data []byte, sum string) (*Table, error) {
	if got := sha256.Sum256(data); hex.EncodeToString(got[:]) != sum {
		return nil, apierr.Errorf(apierr.Invalid, "the embedded country data has SHA-256 %x and not %s: the binary is damaged, or it was built without running policy/answers/geo/gen/rebuild.sh to its end", got, sum)
	}
	table, err := decodeRuns(data)
	if err != nil {
		return nil, apierr.Errorf(apierr.Invalid, "the embedded country data cannot be read: %v; run policy/answers/geo/gen/rebuild.sh and build again", err)
	}
	return table, nil
}

// decodeRuns decodes the format of [Table.EncodeCountries] without verifying a checksum.
func decodeRuns(data []byte) (*Table, error) {
	b, err := decompress(data)
	if err != nil {
		return nil, err
	}

	d := decoder{b: b}
	if string(d.take(len(countryMagic))) != countryMagic {
		return nil, errors.New("the country data does not start with the expected format marker")
	}

	source := Source{
		Name: "DB-IP Country Lite", Type: "DBIP-Country-Lite", Kind: KindCountry,
		Attribution: attributionDBIP, Link: linkDBIP,
		Built: time.Unix(int64(d.uvarint()), 0).UTC(), Networks: int(d.uvarint()),
	}

	places := []Place{{}}
	for range d.count() {
		code := string(d.take(2))
		p, ok := CountryPlace(code)
		if !ok {
			p = Place{Country: code}
		}
		places = append(places, p)
	}

	v4 := d.runs4(len(places))
	v6 := d.runs6(len(places))
	if d.bad || len(d.b) > 0 {
		return nil, errors.New("the country data is cut short, is malformed, or has extra bytes at its end")
	}
	return newTable(source, places, v4, v6), nil
}

// A decoder consumes values from b. It sets bad if the input is truncated or invalid.
type decoder struct {
	b   []byte
	bad bool
}

// take consumes the next n bytes.
func (d *decoder) take(n int) []byte {
	if n < 0 || n > len(d.b) {
		d.bad, d.b = true, nil
		return nil
	}
	taken := d.b[:n]
	d.b = d.b[n:]
	return taken
}

// uvarint consumes and returns an unsigned varint. If there is none, it marks the input as bad.
func (d *decoder) uvarint() uint64 {
	v, n := binary.Uvarint(d.b)
	if n <= 0 {
		d.bad, d.b = true, nil
		return 0
	}
	d.b = d.b[n:]
	return v
}

// count reads a number of items, each of which takes at least one of the remaining bytes.
func (d *decoder) count() int {
	n := d.uvarint()
	if n > uint64(len(d.b)) {
		d.bad, d.b = true, nil
		return 0
	}
	return int(n)
}

// runs4 reads the IPv4 runs. places is the number of valid place indexes.
func (d *decoder) runs4(places int) runs4[uint32] {
	starts := make([]uint32, d.count())
	var sum uint64
	for i := range starts {
		delta := d.uvarint()
		sum += delta
		d.bad = d.bad || sum > 1<<32-1 || (delta == 0) != (i == 0)
		starts[i] = uint32(sum)
	}

	r := runs4[uint32]{starts: starts[:0], values: make([]uint32, 0, len(starts))} // append never overtakes i
	for i, v := range d.values(len(starts), places) {
		r.append(starts[i], uint32(v))
	}
	return r
}

// runs6 reads the IPv6 runs. places is the number of valid place indexes.
func (d *decoder) runs6(places int) runs6[uint32] {
	starts := make([]uint128, d.count())
	var sum uint128
	for i := range starts {
		delta := d.delta()
		before := sum
		sum = sum.plus(delta)
		d.bad = d.bad || sum.less(before) || (delta == uint128{}) != (i == 0)
		starts[i] = sum
	}

	r := runs6[uint32]{starts: starts[:0], values: make([]uint32, 0, len(starts))} // append never overtakes i
	for i, v := range d.values(len(starts), places) {
		r.append(starts[i], uint32(v))
	}
	return r
}

// values reads the place indexes of n runs, one byte each.
func (d *decoder) values(n, places int) []byte {
	v := d.take(n)
	d.bad = d.bad || n == 0
	for _, p := range v {
		if int(p) >= places {
			d.bad = true
			return nil
		}
	}
	return v
}
