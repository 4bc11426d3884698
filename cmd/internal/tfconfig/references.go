package tfconfig

import (
	"regexp"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// referenceKeys gives the resource whose name a string holds, by the API key above the string. A key that has other
// meanings too is preceded by the resource in which it is a reference.
var referenceKeys = map[string]string{
	"provider": "provider", "region": "region", "regions": "region", "pool": "pool", "template": "template",
	"monitor": "monitor", "all": "monitor", "any": "monitor", "of": "monitor", "secret": "secret", "key": "tsig_key",
	"zone": "zone", "zones": "zone", "services": "service", "safety_rule.service": "service", "signing_policy.name": "zone",
	"safety_rule.of": "", "region.region": "", // a kind and a threshold, not names
	"region.provider": "", // a provider needs a region, and not the reverse
}

// Reference returns the resource that a string under the given API key in an object of r refers to, or nil.
func (r *Resource) Reference(key string) *Resource {
	if name, ok := referenceKeys[r.Name+"."+key]; ok {
		return Find(name)
	}
	return Find(referenceKeys[key])
}

// targetPattern matches an object in a control's target or a drill's condition, such as "down:region/us-east".
var targetPattern = regexp.MustCompile(`\b(region|provider|az|pool|endpoint|service)/([\w.*-]+)`)

// Target is an object that another one needs without a plain reference to it.
type Target struct{ Resource, ID string }

// Targets returns the objects that must exist before o can, besides those that [Resource.Reference] finds. For a DNS
// name it returns every enclosing zone, so not all of them exist.
func (r *Resource) Targets(o Object) (list []Target) {
	Walk(o, "", func(key string, leaf any) {
		text, _ := leaf.(string)
		switch {
		case r.Name == "safety_rule", r.Name == "drill_plan":
			for _, m := range targetPattern.FindAllStringSubmatch(text, -1) {
				kind := strings.NewReplacer(policy.TargetAZ, "region", policy.TargetEndpoint, "pool").Replace(m[1])
				list = append(list, Target{kind, m[2]})
			}
		case r.Name == "service" && (key == "name" || key == "names"), r.Name == "signing_policy" && key == "name", key == "zones":
			for _, zone := range enclosingNames(text) {
				list = append(list, Target{"zone", zone}, Target{"secondary_zone", zone})
			}
		case key == "hostname":
			zones := enclosingNames(text)
			for _, zone := range zones {
				for _, typ := range []string{"A", "AAAA", "CNAME"} {
					list = append(list, Target{"record_set", zone + "/" + zones[0] + "/" + typ})
				}
			}
		}
	})
	return list
}

// enclosingNames returns a DNS name and its ancestors, or nil if it is invalid.
func enclosingNames(text string) (names []string) {
	n, err := dnszone.ParseName(text)
	for ; err == nil && n.Labels() > 0; n = n.Parent() {
		names = append(names, n.String())
	}
	return names
}
