package tfconfig

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// Zone holds the attributes of a zone resource, which manages the SOA and NS records at the apex. The serial is not
// among them, because the cluster may change it.
type Zone struct {
	Name        dnszone.Name   `json:"name"`
	Nameservers []dnszone.Name `json:"nameservers"`
	TTL         uint32         `json:"ttl"`
	Primary     dnszone.Name   `json:"primary,omitempty"`
	Hostmaster  dnszone.Name   `json:"hostmaster,omitempty"`
	Refresh     uint32         `json:"refresh"`
	Retry       uint32         `json:"retry"`
	Expire      uint32         `json:"expire"`
	NegativeTTL uint32         `json:"negativeTTL"`
	SOATTL      uint32         `json:"soaTTL"`
}

// zoneDefaults holds the defaults that do not depend on other attributes.
var zoneDefaults = Zone{TTL: 3600, Refresh: 3600, Retry: 900, Expire: 1209600, NegativeTTL: 60, SOATTL: 3600}

func zoneShape() *Shape {
	optional := func(key string, s Shape, description string, args ...any) Field {
		return Field{Key: key, Name: attributeName(key), Description: fmt.Sprintf(description, args...), Shape: &s}
	}

	text := Shape{String: true}
	seconds := Shape{Number: true}
	d := zoneDefaults

	return &Shape{Description: "A zone, with the SOA and NS records at its apex.", Object: true, Fields: []Field{
		requiredString("name", "The zone's name."),
		{Key: "nameservers", Name: "nameservers", Description: "The full names in the NS records.", Required: true, Shape: &Shape{ListItems: &text}},
		optional("ttl", seconds, "The TTL of the NS records, in seconds. The default is %d.", d.TTL),
		optional("primary", text, "The primary name server in the SOA record. The default is the first of nameservers in alphabetical order."),
		optional("hostmaster", text, "The contact in the SOA record, with a dot for the @. The default is hostmaster, followed by the zone's name."),
		optional("refresh", seconds, "The seconds between a secondary's checks. The default is %d.", d.Refresh),
		optional("retry", seconds, "The seconds before a secondary repeats a failed check. The default is %d.", d.Retry),
		optional("expire", seconds, "The seconds for which a secondary answers without a successful check. The default is %d.", d.Expire),
		optional("negativeTTL", seconds, "The seconds for which resolvers cache that a name does not exist. The default is %d.", d.NegativeTTL),
		optional("soaTTL", seconds, "The TTL of the SOA record, in seconds. The default is %d.", d.SOATTL),
	}}
}

// DecodeZone reads the attributes of a zone resource, and fills in the defaults.
func DecodeZone(o Object) (Zone, error) {
	z := zoneDefaults
	if contact, _ := o["hostmaster"].(string); strings.Contains(contact, "@") {
		return z, invalid("/hostmaster", "write the hostmaster's email address with a dot in place of the @, as in hostmaster.example.com")
	}
	if err := Decode(o, &z); err != nil {
		return z, err
	}
	if len(z.Nameservers) == 0 {
		return z, invalid("/nameservers", "a zone needs at least one nameserver")
	}

	slices.SortFunc(z.Nameservers, func(a, b dnszone.Name) int { return cmp.Compare(a.String(), b.String()) })
	z.Nameservers = slices.Compact(z.Nameservers)
	d := z.defaults()
	z.Primary, z.Hostmaster = cmp.Or(z.Primary, d.Primary), cmp.Or(z.Hostmaster, d.Hostmaster)
	return z, nil
}

// defaults returns the value that each optional attribute has if it is left out.
func (z Zone) defaults() Zone {
	d := zoneDefaults
	d.Primary = z.Nameservers[0]
	d.Hostmaster, _ = dnszone.ParseName("hostmaster." + strings.TrimPrefix(z.Name.FQDN(), ".")) // empty if too long
	return d
}

// canonicalZone leaves out the attributes that have their defaults.
func canonicalZone(o Object) (Object, error) {
	z, err := DecodeZone(o)
	if err != nil {
		return nil, err
	}
	o, defaults := ObjectOf(z), ObjectOf(z.defaults())
	maps.DeleteFunc(o, func(key string, v any) bool { return key != "name" && key != "nameservers" && v == defaults[key] })
	return o, nil
}

// Records returns the zone's SOA and NS records.
func (z Zone) Records(serial uint32) (soa, ns api.RRset) {
	soa = api.RRset{Name: z.Name.FQDN(), Type: "SOA", Ttl: z.SOATTL, Records: []string{
		fmt.Sprintf("%s %s %d %d %d %d %d", z.Primary.FQDN(), z.Hostmaster.FQDN(), serial, z.Refresh, z.Retry, z.Expire, z.NegativeTTL),
	}}
	ns = api.RRset{Name: z.Name.FQDN(), Type: "NS", Ttl: z.TTL}
	for _, name := range z.Nameservers {
		ns.Records = append(ns.Records, name.FQDN())
	}
	return soa, ns
}

// ZoneOf returns the attributes and the serial of a zone with the given SOA and NS records.
func ZoneOf(soa, ns api.RRset) (o Object, serial uint32, err error) {
	var z Zone
	var primary, hostmaster string
	if _, err := fmt.Sscan(strings.Join(soa.Records, ""), &primary, &hostmaster, &serial, &z.Refresh, &z.Retry, &z.Expire, &z.NegativeTTL); err != nil {
		return nil, 0, fmt.Errorf("cannot read the SOA record of %s: %w", soa.Name, err)
	}
	return ObjectOf(Object{
		"name": soa.Name, "nameservers": ns.Records, "ttl": ns.Ttl, "primary": primary, "hostmaster": hostmaster,
		"refresh": z.Refresh, "retry": z.Retry, "expire": z.Expire, "negativeTTL": z.NegativeTTL, "soaTTL": soa.Ttl,
	}), serial, nil
}

// RecordSet holds the attributes of a record_set resource.
type RecordSet struct {
	Zone    dnszone.Name `json:"zone"`
	Name    string       `json:"name"`
	Type    string       `json:"type"`
	TTL     uint32       `json:"ttl"`
	Records []string     `json:"records"`
}

// RecordSetOf returns the attributes of a record set in a zone.
func RecordSetOf(zone string, set api.RRset) Object {
	o := ObjectOf(set)
	o["zone"] = zone
	return o
}

// canonicalRecordSet sorts the records, and writes the names in them in lower case.
func canonicalRecordSet(o Object) (Object, error) {
	var set RecordSet
	if err := Decode(o, &set); err != nil {
		return nil, err
	}

	name, err := nameInZone(set.Zone, set.Name)
	if err != nil {
		return nil, invalid("/name", "%v", err)
	}

	typ, err := zonefile.ParseType(set.Type)
	if err == nil {
		err = zonefile.CheckStorable(typ)
	}

	switch {
	case err != nil:
		return nil, invalid("/type", "%v", err)
	case typ == dnszone.TypeSOA, typ == dnszone.TypeNS && name == set.Zone:
		return nil, invalid("/type", "the meridian_zone resource manages the SOA and NS records at the apex; set that resource's attributes instead")
	case len(set.Records) == 0:
		return nil, invalid("/records", "a record set needs at least one record")
	}

	for i, text := range set.Records {
		data, err := zonefile.ParseValue(typ, text)
		if err == nil {
			set.Records[i], err = zonefile.FormatRData(typ, zonefile.Canonical(typ, data))
		}
		if err != nil {
			return nil, invalid(fmt.Sprint("/records/", i), "%v", err)
		}
	}

	slices.Sort(set.Records)
	set.Name = name.String()
	set.Type = zonefile.TypeString(typ)
	set.Records = slices.Compact(set.Records)
	return ObjectOf(set), nil
}

// nameInZone parses a full name in a zone, or "@" for the apex.
func nameInZone(zone dnszone.Name, text string) (dnszone.Name, error) {
	if text == "@" {
		return zone, nil
	}
	name, err := dnszone.ParseName(text)
	if err == nil && !name.Under(zone) {
		err = fmt.Errorf("%s is not in the zone %s; write the full name, or @ for the apex", name, zone)
	}
	return name, err
}

// SplitRecordSetID parses ZONE/NAME/TYPE. Both names may contain slashes, as in the reverse zones of RFC 2317.
func SplitRecordSetID(id string) (zone, name, typ string, err error) {
	parts := strings.Split(id, "/")
	last := len(parts) - 1
	t, errType := zonefile.ParseType(parts[last])
	for i := 1; i < last && errType == nil; i++ {
		apex, err := dnszone.ParseName(strings.Join(parts[:i], "/"))
		if err != nil {
			continue
		}
		if n, err := nameInZone(apex, strings.Join(parts[i:last], "/")); err == nil {
			return apex.String(), n.String(), zonefile.TypeString(t), nil
		}
	}

	return "", "", "", fmt.Errorf("%q does not name a record set; write ZONE/NAME/TYPE, as in example.com/www.example.com/A", id)
}
