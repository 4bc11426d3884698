package geo

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"github.com/oschwald/maxminddb-golang/v2"
)

// A walker converts the networks of an MMDB database into runs, with a number for each record.
type walker struct {
	reader   *maxminddb.Reader
	value    func(maxminddb.Result) (uint32, error) // maps a record to its number; 0 stands for no data
	records  map[uintptr]uint32                     // caches value by record offset, since many networks share a record
	networks int

	v4    runs4[uint32]
	next4 uint64 // the first address not yet covered
	v6    runs6[uint32]
	next6 uint128
	full6 bool
}

// run reads every network of the database into w.v4 and w.v6.
func (w *walker) run() error {
	w.records = map[uintptr]uint32{}
	options := []maxminddb.NetworksOption{maxminddb.IncludeNetworksWithoutData()}
	if all := w.reader.Lookup(netip.IPv4Unspecified()).Prefix(); !all.Addr().Is4() || all.Bits() == 0 {
		// Networks skips every pointer to the start of the IPv4 subtree as an alias of IPv4. If all of IPv4 is one
		// record, that would drop all other networks with the same record.
		options = append(options, maxminddb.IncludeAliasedNetworks())
	}

	leaves := uint(0)
	for result := range w.reader.Networks(options...) {
		if err := result.Err(); err != nil {
			return fmt.Errorf("the MMDB file's search tree is damaged: %v; download it again", err)
		}

		// A tree has one more leaf than it has nodes. More leaves mean that branches share subtrees, and the walk could
		// take exponential time.
		leaves++
		if leaves > w.reader.Metadata.NodeCount+1 {
			return errors.New("the MMDB file's search tree is damaged: it has more leaves than its nodes allow; download it again")
		}
		if !result.Found() {
			continue
		}

		v, ok := w.records[result.Offset()]
		if !ok {
			var err error
			if v, err = w.value(result); err != nil {
				return fmt.Errorf("the record of %s is damaged: %v; download it again", result.Prefix(), err)
			}
			w.records[result.Offset()] = v
		}

		w.networks++
		w.add(result.Prefix(), v)
	}

	if w.next4 < 1<<32 {
		w.v4.append(uint32(w.next4), 0)
	}
	if !w.full6 {
		w.v6.append(w.next6, 0)
	}
	return nil
}

// add appends a network, which must follow all earlier ones. The gap before it gets the value 0.
func (w *walker) add(prefix netip.Prefix, v uint32) {
	if prefix.Addr().Is4() {
		first := uint64(toUint32(prefix.Addr()))
		if first > w.next4 {
			w.v4.append(uint32(w.next4), 0)
		}
		w.v4.append(uint32(first), v)
		w.next4 = first + 1<<(32-prefix.Bits())
		return
	}

	first := toUint128(prefix.Addr())
	if first == (uint128{}) && prefix.Bits() <= 96 { // the database keeps IPv4 at ::/96
		w.add(netip.PrefixFrom(netip.IPv4Unspecified(), 0), v)
	}
	if w.next6.less(first) {
		w.v6.append(w.next6, 0)
	}

	w.v6.append(first, v)
	last := lastOf(first, prefix.Bits())
	w.next6, w.full6 = last.next(), last == maxUint128
}

// lastOf returns the last address of an IPv6 prefix.
func lastOf(first uint128, length int) uint128 {
	if length >= 64 {
		return uint128{first.hi, first.lo | ^uint64(0)>>(length-64)}
	}
	return uint128{first.hi | ^uint64(0)>>length, ^uint64(0)}
}

// source describes the database, with the attribution that its license requires.
func (w *walker) source(name, kind string) Source {
	m := w.reader.Metadata
	s := Source{Name: name, Type: m.DatabaseType, Kind: kind, Built: m.BuildTime().UTC(), Networks: w.networks}
	switch {
	case strings.HasPrefix(s.Type, "DBIP"):
		s.Attribution, s.Link = attributionDBIP, linkDBIP
	case strings.HasPrefix(s.Type, "GeoLite2"):
		s.Attribution = "This product includes GeoLite Data created by MaxMind, available from https://www.maxmind.com"
		s.Link = "https://www.maxmind.com"
	default:
		s.Attribution = m.Description["en"]
	}

	return s
}
