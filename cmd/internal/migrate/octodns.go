package migrate

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/document"
)

// octoRecord is a record in an octoDNS zone file. Others collects the keys that the importer does not support.
type octoRecord struct {
	Type    string
	TTL     *octoNumber
	Value   yaml.Node
	Values  yaml.Node
	Geo     yaml.Node
	Dynamic *struct {
		Pools  map[string]octoPool
		Rules  []yaml.Node
		Others map[string]any `yaml:",inline"`
	}
	Octodns struct {
		Healthcheck *octoCheck
		Ignored     bool
		Lenient     bool
		Others      map[string]any `yaml:",inline"`
	}
	Others map[string]any `yaml:",inline"`

	at    position
	owner dnszone.Name
}

// what names the record in messages.
func (r *octoRecord) what() string { return r.owner.String() + " " + r.Type }

// ttl returns the record's TTL, or the default of octoDNS.
func (r *octoRecord) ttl() units.Seconds {
	if r.TTL == nil {
		return defaultRecordTTL
	}
	return units.Seconds(*r.TTL)
}

// octoPool is a pool of a dynamic octoDNS record.
type octoPool struct {
	Fallback string
	Values   []struct {
		Value, Status string
		Weight        *octoNumber
		Others        map[string]any `yaml:",inline"`
	}
	Others map[string]any `yaml:",inline"`
}

// octoRule maps locations and subnets to a pool of a dynamic octoDNS record.
type octoRule struct {
	Pool          string
	Geos, Subnets []string
	Others        map[string]any `yaml:",inline"`
}

// octoCheck holds the octodns.healthcheck settings of a record.
type octoCheck struct {
	Host, Path, Protocol string
	Port                 octoNumber
	Others               map[string]any `yaml:",inline"`
}

// octoNumber is a non-negative YAML integer, which may be quoted.
type octoNumber int

func (n *octoNumber) UnmarshalYAML(v *yaml.Node) error {
	i, err := strconv.ParseUint(v.Value, 10, 31)
	if err != nil {
		return fmt.Errorf("%q is not a number", v.Value) // the library adds the line
	}
	*n = octoNumber(i)
	return nil
}

// octodnsImporter holds the state of one octoDNS translation.
type octodnsImporter struct {
	*builder
	apex dnszone.Name
	zone *dnszone.Zone
}

// Octodns translates an octoDNS zone file such as "example.com.yaml". If name is empty, the zone's name comes from the
// file's.
func Octodns(text []byte, file string, name dnszone.Name) (*Result, error) {
	if name == "" {
		n, err := dnszone.ParseName(strings.TrimSuffix(strings.TrimSuffix(filepath.Base(file), ".yaml"), ".yml"))
		if err != nil || file == "-" {
			return nil, fmt.Errorf("%s: cannot tell the zone from the file name; name it like example.com.yaml or pass --name", file)
		}
		name = n
	}

	root, err := document.RawTree(text, file)
	if err != nil {
		return nil, err
	}
	if root == nil || root.Kind != yaml.MappingNode {
		return nil, fmt.Errorf("%s: expected a mapping of names to records", file)
	}

	o := &octodnsImporter{builder: &builder{prefix: name.String()}, apex: name, zone: dnszone.New(name)}
	steered := map[dnszone.Name]*policy.Service{}
	order, err := o.readRecords(yamlValue{Node: root, file: file})
	if err != nil {
		return nil, err
	}

	var aliases []octoAlias
	for _, r := range order {
		o.noteUnknownKeys(r)
		switch {
		case r.Octodns.Ignored:
			o.note(r.at, "%s %s is marked as ignored and was skipped", r.owner, r.Type)
		case r.Type == "ALIAS" || r.Type == route53Alias:
			aliases = append(aliases, o.readAliases(r)...)
		case r.Dynamic != nil:
			o.addDynamicRecord(r, steered)
		case !r.Geo.IsZero():
			o.noteSkipped(r.at, `%s %s: the "geo" field is octoDNS's legacy format and is not imported, so only the record's default values were added to the zone, as static records; convert "geo" to "dynamic" and import again`, r.owner, r.Type)
			fallthrough
		default:
			o.addStaticRecord(r)
		}
	}

	o.addAliases(aliases, steered)
	o.finishZone(position{file: file})
	for _, r := range order {
		if s := steered[r.owner]; s != nil {
			o.addService(r.at, *s)
			delete(steered, r.owner)
		}
	}
	return o.finish()
}

// readRecords returns the records of a zone file in order.
func (o *octodnsImporter) readRecords(root yamlValue) (list []*octoRecord, err error) {
	x := &yamlExpander{included: map[string]*yaml.Node{}}
	names, err := x.members(root)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", root.file, err)
	}

	for _, m := range names {
		owner, err := absoluteName(cmp.Or(m.key.Value, "@"), o.apex)
		if err != nil {
			o.noteSkipped(m.value.position(), "%v", err)
			continue
		}

		nodes, positions, err := x.records(m.value)
		if errors.Is(err, errExpansion) {
			return nil, fmt.Errorf("%s: %w", root.file, err)
		} else if err != nil {
			o.noteSkipped(m.value.position(), "%s: %v", owner, err)
		}

		for i, n := range nodes {
			r := &octoRecord{at: positions[i], owner: owner}
			if err := n.Decode(r); err != nil {
				return nil, fmt.Errorf("%s: %w", r.at.file, err)
			}
			list = append(list, r)
		}
	}

	return list, nil
}

// noteUnknownKeys notes each key of a record that the importer does not support.
func (o *octodnsImporter) noteUnknownKeys(r *octoRecord) {
	o.noteKeys(r.at, r, "", r.Others)
	if d := r.Dynamic; d != nil {
		o.noteKeys(r.at, r, "dynamic.", d.Others)
		for _, name := range slices.Sorted(maps.Keys(d.Pools)) {
			o.noteKeys(r.at, r, "dynamic.pools."+name+".", d.Pools[name].Others)
			for _, v := range d.Pools[name].Values {
				o.noteKeys(r.at, r, "dynamic.pools."+name+".values.", v.Others)
			}
		}

		if !r.Geo.IsZero() {
			o.noteSkipped(r.at, `%s: the record has both a "geo" and a "dynamic" field, so "dynamic" is imported and "geo" is skipped`, r.what())
		}
	}

	for _, key := range slices.Sorted(maps.Keys(r.Octodns.Others)) {
		o.noteSkipped(r.at, "%s %s: the setting octodns.%s is provider-specific, so it is ignored", r.owner, r.Type, key)
	}

	if c := r.Octodns.Healthcheck; c != nil {
		for _, key := range slices.Sorted(maps.Keys(c.Others)) {
			o.noteSkipped(r.at, "%s %s: octodns.healthcheck.%s is not supported", r.owner, r.Type, key)
		}
	}
}

// noteKeys notes the unknown keys of the mapping at path in a record.
func (o *octodnsImporter) noteKeys(at position, r *octoRecord, path string, others map[string]any) {
	for _, key := range slices.Sorted(maps.Keys(others)) {
		o.noteUnknown(at, r.what(), path+key)
	}
}

// finishZone adds the SOA record, which octoDNS leaves to the provider, and adds the zone to the result.
func (o *octodnsImporter) finishZone(at position) {
	server := dnszone.MustName("ns1." + o.apex.FQDN())
	if len(o.apex)+4 > dnszone.MaxNameLength {
		server = o.apex
	}

	if owner := o.zone.Owner(o.apex); owner != nil && owner.Find(dnszone.TypeNS) != nil {
		server = dnszone.Name(owner.Find(dnszone.TypeNS).Data[0])
	} else {
		o.noteSkipped(at, "zone %s has no NS record: add NS records for your nodes before you import it", o.apex)
	}

	soa := fmt.Sprintf("%s hostmaster.%s 1 7200 1800 1209600 300", server.FQDN(), o.apex.FQDN())
	if err := addRecords(o.zone, o.apex, "SOA", 3600, []string{soa}); err != nil {
		o.noteSkipped(at, "%v", err)
	}

	o.note(at, "octoDNS has no SOA record, so this one was added: %s", soa)
	o.addZone(at, o.zone)
}

// addStaticRecord adds a record that is not steered to the zone.
func (o *octodnsImporter) addStaticRecord(r *octoRecord) {
	data, err := o.rdata(r)
	if err == nil {
		err = addRecords(o.zone, r.owner, r.Type, uint32(r.ttl()), data)
	}
	if err != nil {
		o.noteSkipped(r.at, "%s %s: %v", r.owner, r.Type, err)
	}
}
