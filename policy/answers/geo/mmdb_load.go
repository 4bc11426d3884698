package geo

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"strconv"
	"strings"

	"github.com/oschwald/geoip2-golang/v2"
	"github.com/oschwald/maxminddb-golang/v2"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// Load reads a City or Country database in MaxMind's MMDB format: GeoLite2, GeoIP2, DB-IP, or that of any vendor whose
// records have a country code under country.iso_code, country_code or country. A place gets the record's coordinates,
// or else the population-weighted centroid of its country. name is the file name, used in messages and in the Source.
// Load does not retain mmdb.
//
// The error, of kind [apierr.Invalid], names the file, the problem and the remedy.
func Load(mmdb []byte, name string) (*Table, error) {
	reader, err := openMMDB(mmdb)
	if err != nil {
		return nil, apierr.Errorf(apierr.Invalid, "geo database %s: %v", name, err)
	}

	l := placeSet{indexOf: map[Place]uint32{{}: 0}, list: []Place{{}}, strings: map[string]string{}, codes: map[[2]string]string{}}
	w := walker{reader: reader, value: l.add}
	if l.read, err = recordReader(mmdb, reader.Metadata.DatabaseType); err == nil {
		err = w.run()
	}

	switch {
	case err != nil:
	case w.networks == 0:
		err = errors.New("the file holds no networks; load a City or Country database")
	case !l.hasLocation:
		err = errors.New("none of its records has country.iso_code, country_code or a location; load a City or Country database")
	}

	if err != nil {
		return nil, apierr.Errorf(apierr.Invalid, "geo database %s (%s): %v", name, reader.Metadata.DatabaseType, err)
	}

	source := w.source(name, KindCountry)
	if l.hasCoordinates {
		source.Kind = KindCity
	}
	return newTable(source, l.list, w.v4, w.v6), nil
}

// openMMDB opens a database, with helpful errors for empty and compressed files.
func openMMDB(mmdb []byte) (*maxminddb.Reader, error) {
	switch {
	case len(mmdb) == 0:
		return nil, errors.New("the file is empty; download it again")
	case bytes.HasPrefix(mmdb, []byte{0x1f, 0x8b}):
		return nil, errors.New("the file is gzipped; unpack the .mmdb file out of it")
	case bytes.HasPrefix(mmdb, []byte("PK\x03\x04")):
		return nil, errors.New("the file is a ZIP archive; unpack the .mmdb file out of it")
	}

	reader, err := maxminddb.OpenBytes(mmdb)
	if err != nil {
		return nil, fmt.Errorf("not a complete MMDB file: %v; download it again in MMDB format", err)
	}
	return reader, nil
}

// recordReader returns the function that decodes a database's records. It uses geoip2's City record, a superset of
// Country, for the database types that geoip2 knows, and other vendors' field names otherwise.
func recordReader(mmdb []byte, databaseType string) (func(maxminddb.Result) (record, error), error) {
	known, err := geoip2.OpenBytes(mmdb)
	var unknown geoip2.UnknownDatabaseTypeError
	switch {
	case errors.As(err, &unknown):
		return readGeneric, nil
	case err != nil:
		return nil, err
	}

	var wrong geoip2.InvalidMethodError
	if _, err := known.City(netip.IPv4Unspecified()); errors.As(err, &wrong) {
		return nil, fmt.Errorf("a %s database has no locations; load a City or Country database", databaseType)
	}
	return readCity, nil
}

// record holds the location fields of a database record, before its country's defaults are applied.
type record struct {
	country, continent, subdivision, inner, city string
	lat, lon                                     float64
	located                                      bool
}

// readCity decodes a record in MaxMind's City or Country layout.
func readCity(result maxminddb.Result) (record, error) {
	var c geoip2.City
	if err := result.Decode(&c); err != nil {
		return record{}, err
	}

	r := record{country: c.Country.ISOCode, continent: c.Continent.Code, city: c.City.Names.English}
	if r.country == "" {
		// If the vendor does not know where the network is used, the country of registration is the best guess.
		r.country = c.RegisteredCountry.ISOCode
	}

	for i, s := range c.Subdivisions { // from the largest to the smallest
		if i == 0 {
			r.subdivision = cmp.Or(s.ISOCode, s.Names.English)
		} else {
			r.inner = s.ISOCode // not the name: Washington County would match the state of Washington
		}
	}

	if c.Location.Latitude != nil && c.Location.Longitude != nil {
		r.lat = *c.Location.Latitude
		r.lon = *c.Location.Longitude
		r.located = true
	}
	return r, nil
}

// readGeneric decodes a record from a vendor that geoip2 does not know, by trying common field names.
func readGeneric(result maxminddb.Result) (record, error) {
	var fields any
	if err := result.Decode(&fields); err != nil {
		return record{}, err
	}

	m, ok := fields.(map[string]any)
	if !ok {
		return record{}, nil
	}

	r := record{
		country:     stringField(m, "country.iso_code", "country_code", "registered_country.iso_code", "country"),
		continent:   stringField(m, "continent.code", "continent_code", "continent"),
		subdivision: stringField(m, "subdivisions.iso_code", "subdivisions.names.en", "region_code", "state1", "region"),
		city:        stringField(m, "city.names.en", "city"),
	}

	if list, _ := m["subdivisions"].([]any); len(list) > 1 {
		last, _ := list[len(list)-1].(map[string]any)
		r.inner = stringField(last, "iso_code")
	}
	if len(r.country) != 2 { // some vendors put a name in "country"
		r.country = ""
	}
	if len(r.continent) != 2 {
		r.continent = ""
	}

	lat, okLat := floatField(m, "location.latitude", "latitude", "lat")
	lon, okLon := floatField(m, "location.longitude", "longitude", "lng", "lon")
	r.lat = lat
	r.lon = lon
	r.located = okLat && okLon
	return r, nil
}

// stringField returns the first non-empty string found at one of the dotted paths.
func stringField(m map[string]any, paths ...string) string {
	for _, path := range paths {
		if s, ok := fieldAt(m, path).(string); ok && s != "" {
			return s
		}
	}
	return ""
}

// floatField returns the first number, or numeric string, found at one of the dotted paths.
func floatField(m map[string]any, paths ...string) (float64, bool) {
	for _, path := range paths {
		switch v := fieldAt(m, path).(type) {
		case float64:
			return v, true
		case float32:
			return float64(v), true
		case int:
			return float64(v), true
		case uint64:
			return float64(v), true
		case string:
			if f, err := strconv.ParseFloat(v, 64); err == nil {
				return f, true
			}
		}
	}

	return 0, false
}

// fieldAt returns the value at a dotted path, or nil. It descends into maps and into the first element of lists.
func fieldAt(v any, path string) any {
	for path != "" {
		var key string
		key, path, _ = strings.Cut(path, ".")
		if list, ok := v.([]any); ok && len(list) > 0 {
			v = list[0]
		}

		m, ok := v.(map[string]any)
		if !ok {
			return nil
		}
		v = m[key]
	}

	return v
}

// A placeSet collects the distinct places of a database.
type placeSet struct {
	read           func(maxminddb.Result) (record, error)
	indexOf        map[Place]uint32
	list           []Place
	strings        map[string]string    // interned copies, which do not alias the file's bytes
	codes          map[[2]string]string // of subdivisions, by country and text
	hasCoordinates bool                 // some record has its own coordinates
	hasLocation    bool                 // some record has a country or coordinates
}

// add decodes a record and returns the index of its place, adding the place if it is new.
func (set *placeSet) add(result maxminddb.Result) (uint32, error) {
	r, err := set.read(result)
	if err != nil {
		return 0, err
	}

	p := Place{
		Country:   set.intern(strings.ToUpper(r.country)),
		Continent: set.intern(strings.ToUpper(r.continent)),
		City:      set.intern(r.city),
	}

	p.Subdivision = set.subdivision(p.Country, r.subdivision)
	p.InnerSubdivision = set.subdivision(p.Country, r.inner)
	if r.located && math.Abs(r.lat) <= 90 && math.Abs(r.lon) <= 180 { // false for NaN too
		p.Point, p.Located = Point{r.lat, r.lon}, true
		set.hasCoordinates = true
	}

	p = p.withCountryDefaults()
	set.hasLocation = set.hasLocation || p.Country != "" || p.Located
	i, ok := set.indexOf[p]
	if !ok {
		i = uint32(len(set.list))
		set.indexOf[p] = i
		set.list = append(set.list, p)
	}
	return i, nil
}

// subdivision is like subdivisionCode, but caches the result.
func (set *placeSet) subdivision(country, text string) string {
	code, ok := set.codes[[2]string{country, text}]
	if !ok {
		code = set.intern(subdivisionCode(country, text))
		set.codes[[2]string{country, set.intern(text)}] = code
	}
	return code
}

// intern returns the set's one shared copy of s.
func (set *placeSet) intern(s string) string {
	if one, ok := set.strings[s]; ok {
		return one
	}
	s = strings.Clone(s)
	set.strings[s] = s
	return s
}

// withCountryDefaults returns p with a missing continent or point taken from its country.
func (p Place) withCountryDefaults() Place {
	if defaults, ok := CountryPlace(p.Country); ok {
		if !p.Located {
			p.Point, p.Located = defaults.Point, true
		}
		if p.Continent == "" {
			p.Continent = defaults.Continent
		}
	}
	return p
}
