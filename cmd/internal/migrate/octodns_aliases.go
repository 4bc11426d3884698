package migrate

import (
	"cmp"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// route53Alias is the octoDNS type of a Route 53 alias.
const route53Alias = "Route53Provider/ALIAS"

// octoAlias is one value of an ALIAS or Route53Provider/ALIAS record.
type octoAlias struct {
	record *octoRecord
	target dnszone.Name
	typ    string // "" for both A and AAAA
}

// readAliases returns the values of an alias record.
func (o *octodnsImporter) readAliases(r *octoRecord) (list []octoAlias) {
	nodes, err := r.valueNodes()
	for _, n := range nodes {
		var v struct {
			Name, Type string
			Zone       string         `yaml:"hosted-zone-id"`
			Evaluate   any            `yaml:"evaluate-target-health"` // irrelevant: there is no other record to fail over to
			Others     map[string]any `yaml:",inline"`
		}

		origin := dnszone.Root
		if r.Type != route53Alias {
			err = n.Decode(&v.Name)
		} else {
			err = n.Decode(&v)
			if v.Zone == "" {
				origin = o.apex
				v.Name = cmp.Or(v.Name, "@")
			}
		}

		if err != nil {
			break
		}

		o.noteUnknown(r.at, r.what(), slices.Sorted(maps.Keys(v.Others))...)
		a := octoAlias{record: r, typ: v.Type}
		if a.target, err = absoluteName(v.Name, origin); err != nil {
			break
		}
		list = append(list, a)
	}

	if err != nil {
		o.noteSkipped(r.at, "%s: %v", r.what(), err)
	}
	return list
}

// addAliases turns aliases for addresses into services in steered, and copies the targets' records for other types.
func (o *octodnsImporter) addAliases(list []octoAlias, steered map[dnszone.Name]*policy.Service) {
	targets := map[dnszone.Name]dnszone.Name{}
	list = slices.DeleteFunc(list, func(a octoAlias) bool {
		r := a.record
		switch first, known := targets[r.owner]; {
		case a.typ != "" && a.typ != "A" && a.typ != "AAAA":
			o.copyTarget(a)
		case steered[r.owner] != nil || (known && first != a.target):
			o.noteSkipped(r.at, "%s: this name already has a dynamic record or an alias to another target, so the alias to %s is skipped", r.what(), a.target)
		case !known:
			targets[r.owner] = a.target
			return false
		}

		return true
	})

	for _, a := range list {
		r, target := a.record, a.target
		for range len(targets) { // a steered name cannot be flattened, so follow aliases to the end
			target = cmp.Or(targets[target], target)
		}

		if targets[target] != "" {
			o.noteSkipped(r.at, "%s is an alias that leads back to itself", r.owner)
			continue
		}

		s := &policy.Service{Names: []dnszone.Name{r.owner}, TTL: o.serviceTTL(r.at, r.ttl(), r.ttl())}
		if dynamic := steered[target]; dynamic != nil {
			s.Steer, s.TTL = dynamic.Steer, dynamic.TTL
			o.flattenPools(s)
		} else {
			s.Steer = o.flattenedTree(r.owner, target)
		}

		if a.typ != "" {
			o.note(position{file: r.at.file}, "an alias for only A records, or only AAAA records, becomes an alias for both after the import: it serves both the IPv4 and the IPv6 addresses of its target")
		}
		steered[r.owner] = s
	}
}

// flattenPools gives a service copies of its pools in which all hostnames are flattened.
func (o *octodnsImporter) flattenPools(s *policy.Service) {
	s.Steer = replacePools(s.Steer, func(name string) string {
		p := *o.findPool(name)
		p.Name, p.Endpoints = o.poolBases[name], slices.Clone(p.Endpoints)
		for i := range p.Endpoints {
			if p.Endpoints[i].IsCNAME() {
				p.Endpoints[i].Resolve = flatten
			}
		}
		return o.addPool(p)
	})
}

// copyTarget copies the static records that an alias stands for to the alias's name.
func (o *octodnsImporter) copyTarget(a octoAlias) {
	r := a.record
	typ, err := zonefile.ParseType(a.typ)
	owner := o.zone.Owner(a.target)
	if err != nil || owner == nil || owner.Find(typ) == nil {
		o.noteSkipped(r.at, "%[1]s: the alias cannot be imported, because its target %[3]s has no static %[2]s records in this zone; replace the alias with ordinary records", r.what(), a.typ, a.target)
	} else if err := o.zone.Set(r.owner, *owner.Find(typ)); err != nil {
		o.noteSkipped(r.at, "%s: %v", r.what(), err)
	} else {
		o.note(r.at, "%s %s: the alias became a copy of the records of %s, and will not follow changes to them", r.owner, a.typ, a.target)
	}
}
