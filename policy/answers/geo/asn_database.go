package geo

import (
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/oschwald/maxminddb-golang/v2"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// KindASN is the kind of data that [LoadASN] reads.
const KindASN = "asn"

// ASNs maps every address to its autonomous system number, or to 0 if that is unknown. It is immutable.
type ASNs struct {
	source  Source
	numbers []uint32 // sorted; those that have a network
	addrMap[uint32]
}

// LoadASN reads an ASN database in the MMDB format: GeoLite2-ASN, GeoIP2-ISP, DB-IP, or that of any vendor whose
// records have a number, or a string like "AS64500", under autonomous_system_number, as_number or asn. name is the file
// name, used in messages and in the Source. LoadASN does not retain data.
//
// The error, of kind [apierr.Invalid], names the file, the problem and the remedy.
func LoadASN(name string, data []byte) (*ASNs, error) {
	reader, err := openMMDB(data)
	if err != nil {
		return nil, apierr.Errorf(apierr.Invalid, "ASN database %s: %v", name, err)
	}

	foundASN := false
	w := walker{reader: reader, value: func(result maxminddb.Result) (uint32, error) {
		n, err := readASN(result)
		foundASN = foundASN || n > 0
		return n, err
	}}

	err = w.run()
	switch {
	case err != nil:
	case w.networks == 0:
		err = errors.New("the file holds no networks; load an ASN database")
	case !foundASN:
		err = errors.New("none of its records has autonomous_system_number, as_number or asn; load an ASN database")
	}

	if err != nil {
		return nil, apierr.Errorf(apierr.Invalid, "ASN database %s (%s): %v", name, reader.Metadata.DatabaseType, err)
	}

	numbers := slices.Clone(slices.Compact(slices.Sorted(maps.Values(w.records))))
	return &ASNs{source: w.source(name, KindASN), numbers: numbers, addrMap: newAddrMap(w.v4, w.v6)}, nil
}

// readASN returns the AS number in a record, or 0 if it has none.
func readASN(result maxminddb.Result) (uint32, error) {
	var fields any
	if err := result.Decode(&fields); err != nil {
		return 0, err
	}

	for _, path := range []string{"autonomous_system_number", "traits.autonomous_system_number", "as_number", "asn", "asn.asn"} {
		var n uint64
		switch v := fieldAt(fields, path).(type) {
		case uint64:
			n = v
		case int:
			n = uint64(max(v, 0))
		case string:
			v = strings.TrimPrefix(strings.ToUpper(v), "AS")
			n, _ = strconv.ParseUint(v, 10, 32) // a string that is not a number counts as no AS
		}

		if n > 0 && n < uint64(inEmbedding) { // RFC 7300 reserves the largest number
			return uint32(n), nil
		}
	}

	return 0, nil
}

// Source describes the database that the numbers were loaded from.
func (a *ASNs) Source() Source { return a.source }

// WithASNs returns a copy of t that uses the given AS numbers, or none if asns is nil. Overrides by AS number are
// reapplied with the new numbers.
func (t *Table) WithASNs(asns *ASNs) *Table {
	data := *t.withoutOverrides()
	data.asns = asns
	return data.Override(t.overrides)
}

// ASNSource describes the table's ASN database. ok is false if it has none.
func (t *Table) ASNSource() (s Source, ok bool) {
	if t.asns == nil {
		return Source{}, false
	}
	return t.asns.source, true
}
