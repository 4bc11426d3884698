package answers

import (
	"regexp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// A correction is a deliberate change of answers. CHANGELOG.md lists each under its name.
type correction struct {
	name     string
	after    string // the last release without it
	explains func(difference) bool
}

var corrections = []correction{
	{"No last resort for IPv6 alone", "28b444f2", func(d difference) bool {
		return d.is == replies{d.was.a, "-", d.was.txt} && d.works(d.is.a) && d.hasResort(d.was.aaaa)
	}},
	{"No IPv6 address that is drained and down", "f28da286", func(d difference) bool {
		return d.is == replies{d.was.a, "-", d.was.txt} && d.switchedOff(d.was.aaaa)
	}},
	{"One choice between a hostname and addresses", "2cb4030", func(d difference) bool {
		return strings.Contains(d.was.a+d.was.aaaa+d.is.a+d.is.aaaa, "@") || (d.aliased && d.together())
	}},
	{"A hostname in reserve keeps its region", "28b444f2", func(d difference) bool {
		return d.together() && d.besideHostname(d.is.a)
	}},
	{"A working last resort before failing endpoints", "2cb4030", func(d difference) bool {
		return d.together() && d.failing(d.was.a+d.was.aaaa+d.was.txt) && d.hasResort(d.is.a+d.is.aaaa+d.is.txt)
	}},
	{"IPv6 never moves an IPv4 client", "93ab5853", func(d difference) bool {
		if d.config.Services[0].Families != "" || !d.has(policy.IPv4) || !d.has(policy.IPv6) {
			return false
		}

		// With families: independent, IPv6 still has a say in the choice between a hostname and addresses.
		mixed := strings.Contains(jsonOf(d.Document["pools"]), `"hostname"`)
		return d.was == d.withFamilies(policy.FamiliesTogether) && (mixed || d.is.a == d.withFamilies(policy.FamiliesIndependent).a)
	}},
}

var endpointName = regexp.MustCompile(`p\d/e\d`)

func (d difference) together() bool { return d.config.Services[0].Families != "independent" }

// has reports whether some endpoint answers for an address family.
func (d difference) has(family policy.AnswerKind) bool {
	return slices.ContainsFunc(d.config.Pools, func(p policy.Pool) bool {
		return slices.ContainsFunc(p.Endpoints, func(e policy.Endpoint) bool { return e.Has(family) })
	})
}

// works reports whether an answer has endpoints, and none that is drained, or down in a pool that has no panic mode.
func (d difference) works(answer string) bool {
	endpoints := endpointName.FindAllString(answer, -1)
	return len(endpoints) > 0 && !slices.ContainsFunc(endpoints, func(e string) bool {
		down := d.Verdicts[e+"@m"] == policy.Down && d.pool(e).PanicThreshold == 0
		return down || d.drained(e)
	})
}

// failing reports whether an answer has an endpoint that is down or drained.
func (d difference) failing(answer string) bool {
	return !d.works(answer) || slices.ContainsFunc(endpointName.FindAllString(answer, -1), func(e string) bool { return d.Verdicts[e+"@m"] == policy.Down })
}

// switchedOff reports whether an answer has endpoints, and all of them are drained and down.
func (d difference) switchedOff(answer string) bool {
	endpoints := endpointName.FindAllString(answer, -1)
	return len(endpoints) > 0 && !slices.ContainsFunc(endpoints, func(e string) bool { return d.Verdicts[e+"@m"] != policy.Down || !d.drained(e) })
}

func (d difference) drained(endpoint string) bool {
	return slices.Contains(d.Drains, "endpoint/"+endpoint) || slices.Contains(d.Drains, "pool/"+d.pool(endpoint).Name)
}

// pool returns the pool of an endpoint.
func (d difference) pool(endpoint string) *policy.Pool {
	return &d.config.Pools[slices.IndexFunc(d.config.Pools, func(p policy.Pool) bool { return strings.HasPrefix(endpoint, p.Name+"/") })]
}

// hasResort reports whether an answer has an endpoint of a pool that is some branch's last resort.
func (d difference) hasResort(answer string) bool {
	service := jsonOf(d.Document["services"])
	return slices.ContainsFunc(endpointName.FindAllString(answer, -1), func(e string) bool {
		return strings.Contains(service, `"lastResort":{"pool":"`+d.pool(e).Name+`"}`)
	})
}

// besideHostname reports whether an answer has the addresses of an endpoint whose region also has a hostname.
func (d difference) besideHostname(answer string) bool {
	return slices.ContainsFunc(strings.Split(answer, ","), func(part string) bool {
		e := endpointName.FindString(part)
		return e != "" && part[0] != '@' && slices.ContainsFunc(d.config.Pools, func(p policy.Pool) bool {
			return p.Region != "" && p.Region == d.pool(e).Region && slices.ContainsFunc(p.Endpoints, func(e policy.Endpoint) bool { return e.IsCNAME() })
		})
	})
}
