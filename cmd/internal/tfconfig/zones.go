package tfconfig

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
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
		optional("hostmaster", text, "The contact in the SOA record, with a dot for the @, and with any dots before that escaped, as in `\"first\\\\.last.example.com\"`. The default is hostmaster, followed by the zone's name."),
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
		return z, invalid("/hostmaster", "write the hostmaster's email address with a dot in place of the @, and with any dots before that escaped, as in %s", Quote(mailboxName(contact)))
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

// mailboxName returns the DNS name that stands for an email address (RFC 1035 section 8), or an example if there is none.
func mailboxName(address string) string {
	mailbox, domain, _ := strings.Cut(address, "@")
	name := strings.ReplaceAll(strings.ReplaceAll(mailbox, `\.`, "."), ".", `\.`) + "." + domain
	if _, err := dnszone.ParseName(name); err != nil || domain == "" || strings.ContainsAny(name, "@<> ") {
		return `first\.last.example.com`
	}
	return name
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
