package externaldns

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// record is a DNS record set in the webhook protocol, which calls it an endpoint.
type record struct {
	Name       string            `json:"dnsName"`
	Type       string            `json:"recordType"`
	Set        string            `json:"setIdentifier,omitempty"`
	TTL        uint32            `json:"recordTTL,omitempty"`
	Targets    []string          `json:"targets"`
	Labels     map[string]string `json:"labels,omitempty"`
	Properties []property        `json:"providerSpecific,omitempty"`
}

// property is a provider-specific setting of a record, from a Kubernetes annotation.
type property struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// The steering properties. ExternalDNS derives webhook/pool from the annotation
// webhook-pool under its annotation prefix.
const (
	poolProperty     = "webhook/pool"
	weightProperty   = "webhook/weight"
	regionProperty   = "webhook/region"
	monitorProperty  = "webhook/monitor"
	checkProperty    = "webhook/check"
	priorityProperty = "webhook/priority"
)

var (
	steeringProperties = []string{poolProperty, weightProperty, regionProperty, monitorProperty, checkProperty, priorityProperty}
	steeredTypes       = []string{"A", "AAAA", "CNAME"}
	// hostTypes end in a host name, which ExternalDNS writes without the final dot.
	hostTypes    = []string{"CNAME", "MX", "NS", "PTR"}
	managedTypes = slices.Concat(hostTypes, []string{"A", "AAAA", "TXT", "SRV", "NAPTR"})
)

// property returns the trimmed value of the named property, or "".
func (r *record) property(name string) string {
	for _, p := range r.Properties {
		if p.Name == name {
			return strings.TrimSpace(p.Value)
		}
	}
	return ""
}

// addProperty adds a property unless it is empty.
func (r *record) addProperty(name, value string) {
	if value != "" {
		r.Properties = append(r.Properties, property{name, value})
	}
}

// steered reports whether an adjusted record stands for endpoints of a pool.
func (r *record) steered() bool { return r.property(poolProperty) != "" }

// subjectName returns the name that the record concerns: its own or, for an ownership record, the name that it owns.
func (r *record) subjectName() string { return normalizeName(cmp.Or(r.Labels["ownedRecord"], r.Name)) }

// isApexAlias reports whether a record is a CNAME at the apex of a zone, which can be served only by flattening it.
func (m *mirror) isApexAlias(r record) bool {
	return r.Type == "CNAME" && m.zones[normalizeName(r.Name)] != nil
}

// adjusted returns the record as it reads back once it is stored. Any difference would make ExternalDNS write it again
// at every interval. Invalid values are kept, and reported when the record is written.
func (m *mirror) adjusted(r record) record {
	out := r
	out.Name = normalizeName(r.Name)
	out.Targets = nil
	out.Properties = nil

	for _, target := range r.Targets {
		if text, err := targetToRData(r.Type, target); err == nil {
			target = rdataToTarget(r.Type, text)
		}
		out.Targets = append(out.Targets, target)
	}

	slices.Sort(out.Targets)
	out.Targets = slices.Compact(out.Targets)
	if !slices.Contains(steeredTypes, r.Type) {
		return out
	}

	for _, name := range steeringProperties {
		value := r.property(name)
		if n, err := strconv.Atoi(value); err == nil && (name == weightProperty || name == priorityProperty) {
			value = strconv.Itoa(n)
		}
		out.addProperty(name, value)
	}

	if !out.steered() && (out.Set != "" || len(out.Properties) > 0 || m.isApexAlias(r)) {
		pool := defaultPool(out.Name, cmp.Or(out.Set, out.property(regionProperty), "default"))
		out.Properties = slices.Insert(out.Properties, 0, property{poolProperty, pool})
	}

	out.Set = cmp.Or(out.Set, out.property(poolProperty)) // so that clusters with different pools can share a name
	return out
}

// defaultPool returns the pool of a record without webhook-pool, given its set identifier or what stands for that.
func defaultPool(name, set string) string { return objectName(name + "-" + set) }

// normalizeName returns a DNS name in lower case without the final dot.
func normalizeName(name string) string {
	if n, err := dnszone.ParseName(name); err == nil {
		return n.String()
	}
	return name
}

// objectName converts text to a valid name for a pool or endpoint. Different texts give different names.
func objectName(text string) string {
	if apierr.CheckLabel(text) == nil {
		return text
	}
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') })
	sum := sha256.Sum256([]byte(text))
	return strings.TrimPrefix(fmt.Sprintf("%.50s-%x", strings.Join(words, "-"), sum[:4]), "-")
}

// targetToRData converts an ExternalDNS target to record data in the API's format.
func targetToRData(typ, target string) (string, error) {
	t, err := zonefile.ParseType(typ)
	if err != nil {
		return "", err
	}
	if slices.Contains(hostTypes, typ) || typ == "SRV" || typ == "NAPTR" {
		target = strings.TrimSuffix(target, ".") + "."
	}

	data, err := zonefile.ParseValue(t, target)
	if err != nil {
		return "", err
	}
	return zonefile.FormatRData(t, data)
}

// txtStringJoiner removes the boundaries between the strings of a TXT record, and leaves escapes intact.
var txtStringJoiner = strings.NewReplacer(`\\`, `\\`, `\"`, `\"`, `" "`, "")

// rdataToTarget is the inverse of targetToRData.
func rdataToTarget(typ, text string) string {
	switch {
	case typ == "TXT": // ExternalDNS expects one string of any length
		return text[:1] + txtStringJoiner.Replace(text[1:])
	case slices.Contains(hostTypes, typ) && !strings.HasSuffix(text, " ."):
		return strings.TrimSuffix(text, ".")
	}
	return text
}
