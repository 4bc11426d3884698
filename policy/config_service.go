package policy

import (
	"encoding/json"
	"iter"
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/jsonform"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Service is a steered DNS name, or several names that share their steering.
type Service struct {
	Name       dnszone.Name   `json:"name,omitempty"`
	Names      []dnszone.Name `json:"names,omitempty"`
	Owner      *string        `json:"owner,omitempty"` // who manages it; see OwnerName
	TTL        *TTL           `json:"ttl,omitempty"`   // default DefaultTTL
	Steer      Steering       `json:"steer"`
	LastResort *LastResort    `json:"lastResort,omitempty"` // of the whole tree; default responsive
	Families   string         `json:"families,omitempty"`   // FamiliesTogether or FamiliesIndependent; by default IPv6 follows IPv4
	Sticky     *Sticky        `json:"sticky,omitempty"`     // keeps a client on one endpoint; by default each query draws at random
	Answers    int            `json:"answers,omitempty"`    // endpoints in one answer; 1 to MaxAnswers, default 1
	Inside     *Inside        `json:"inside,omitempty"`     // replaces Steer and LastResort for queries from some networks
}

// The values of [Service.Families].
const (
	FamiliesTogether    = "together"    // both families prefer the regions that have both
	FamiliesIndependent = "independent" // each family is steered by itself
)

// DefaultTTL is the TTL of a service that sets none, in seconds.
const DefaultTTL = 30

// Owners returns the names that the service steers.
func (s *Service) Owners() []dnszone.Name {
	if s.Name != "" {
		return append([]dnszone.Name{s.Name}, s.Names...)
	}
	return s.Names
}

// ID returns the service's first name, which identifies it in merges and in the API.
func (s *Service) ID() string {
	if o := s.Owners(); len(o) > 0 {
		return o[0].String()
	}
	return ""
}

// TTLRange returns the service's maximum and minimum TTL, or the default at a feature level.
func (s *Service) TTLRange(level int) TTL {
	switch {
	case s.TTL != nil:
		return *s.TTL
	case level < feature.SafeDefaults:
		return TTL{legacyTTL, legacyTTL}
	}
	return TTL{DefaultTTL, DefaultTTL}
}

// FixedTTL reports whether the service's TTL is a single value and not a range.
func (s *Service) FixedTTL() bool { return s.TTL == nil || s.TTL.Fixed() }

// ServicesByPool returns the sorted IDs of the services that use each pool.
func (s *State) ServicesByPool() map[string][]string {
	services := make(map[string][]string, s.Pools.Len())
	for id, o := range s.Services.Refs {
		for pool := range s.PoolsOf(&o.Spec) {
			if list := services[pool]; len(list) == 0 || list[len(list)-1] != id {
				services[pool] = append(list, id)
			}
		}
	}
	return services
}

// PoolsOf iterates depth first over the pools in a service's tree, including those in templates, last resorts and its
// inside. A pool may appear more than once.
func (s *State) PoolsOf(svc *Service) iter.Seq[string] {
	return poolsOf(svc, s.Template)
}

// PoolsOf is like [State.PoolsOf], but uses the document's templates.
func (c *Config) PoolsOf(svc *Service) iter.Seq[string] {
	return poolsOf(svc, func(name string) *Steering {
		for i := range c.Templates {
			if c.Templates[i].Name == name {
				return &c.Templates[i].Steer
			}
		}
		return nil
	})
}

// Template returns the tree of the named template, or nil.
func (s *State) Template(name string) *Steering {
	if o, ok := s.Templates.Get(name); ok {
		return &o.Spec.Steer
	}
	return nil
}

// poolsOf iterates over the pool names in a service's steering trees and last resorts. template looks up templates by
// name.
func poolsOf(svc *Service, template func(string) *Steering) iter.Seq[string] {
	return func(yield func(string) bool) {
		walk := func(tree *Steering, r *LastResort) bool {
			return tree.walkPools(template, 1, yield) && (r == nil || r.Mode != "" || r.Steering.walkPools(template, 1, yield))
		}
		if walk(&svc.Steer, svc.LastResort) && svc.Inside != nil {
			walk(&svc.Inside.Steer, svc.Inside.LastResort)
		}
	}
}

// ExpandedAt returns the template tree s as it is used by the branch named, which refers to it. That branch's last resort,
// if any, replaces the template's.
func (s *Steering) ExpandedAt(named *Steering) *Steering {
	if named.LastResort == nil {
		return s
	}
	t := *s
	t.LastResort = named.LastResort
	return &t
}

// walkPools calls yield for each pool in the tree until yield returns false. It stops at MaxDepth, because a template
// that has not been validated may refer to itself.
func (s *Steering) walkPools(template func(string) *Steering, depth int, yield func(string) bool) bool {
	switch {
	case depth > MaxDepth:
		return true
	case s.Pool != "" && !yield(s.Pool):
		return false
	case s.Template != "":
		t := template(s.Template)
		return t == nil || t.ExpandedAt(s).walkPools(template, depth+1, yield)
	}

	_, children := s.Kind()
	for i := range children {
		if !children[i].walkPools(template, depth+1, yield) {
			return false
		}
	}

	if s.LastResort != nil && s.LastResort.Mode == "" {
		return s.LastResort.Steering.walkPools(template, depth+1, yield)
	}
	return true
}

// HasFence reports whether any branch of a tree or of its templates sets Fence.
func (s *State) HasFence(t *Steering) bool { return t.hasFence(s.Template, 1) }

// hasFence reports whether s or a branch below it sets Fence. A tree deeper than MaxDepth counts as fenced.
func (s *Steering) hasFence(template func(string) *Steering, depth int) bool {
	if s.Fence || depth > MaxDepth {
		return true
	}
	if s.Template != "" {
		t := template(s.Template)
		return t != nil && t.hasFence(template, depth+1)
	}

	_, children := s.Kind()
	for i := range children {
		if children[i].hasFence(template, depth+1) {
			return true
		}
	}
	return false
}

// TTL is a service's TTL setting. It is either fixed, or a range within which the TTL shrinks as a monitor nears a
// change of verdict. A document writes it as a number or as a mapping.
type TTL struct {
	Max units.Seconds `json:"max"`
	Min units.Seconds `json:"min"`
}

// Fixed reports whether the TTL is a single value and not a range.
func (t TTL) Fixed() bool { return t.Max == t.Min }

// UnmarshalText parses the short form, such as "30" or "30s".
func (t *TTL) UnmarshalText(text []byte) error {
	err := t.Max.UnmarshalText(text)
	t.Min = t.Max
	return err
}

// UnmarshalJSON parses the short form or the mapping.
func (t *TTL) UnmarshalJSON(b []byte) error {
	type long TTL
	return jsonform.ShortOrLong(b, t.UnmarshalText, (*long)(t))
}

// MarshalJSON writes the short form if possible.
func (t TTL) MarshalJSON() ([]byte, error) {
	type long TTL
	if t.Fixed() {
		return json.Marshal(t.Max)
	}
	return json.Marshal(long(t))
}

// The modes of LastResort.
const (
	ResortAll      = "all"      // serve every endpoint as if it were healthy
	ResortLastGood = "lastGood" // serve the endpoints that were available most recently
	ResortNoData   = "nodata"   // serve no records

	// ResortResponsive serves the endpoints that probes get furthest with; see [Reach]. It needs feature.Responsive.
	ResortResponsive = "responsive"
)

// LastResort selects what a branch serves when nothing in the whole tree is available. It is either a mode or another
// branch.
type LastResort struct {
	Mode string `json:"-"` // "" when it is a branch
	Steering
}

// UnmarshalText parses a mode.
func (l *LastResort) UnmarshalText(text []byte) error {
	switch m := string(text); m {
	case ResortAll, ResortResponsive, ResortLastGood, ResortNoData:
		l.Mode = m
		return nil
	}
	return message.Errorf("unknown lastResort %q; use %s, responsive, %s, %s or a branch such as {pool: NAME}", text, ResortAll, ResortLastGood, ResortNoData)
}

// UnmarshalJSON parses a mode or a branch.
func (l *LastResort) UnmarshalJSON(b []byte) error {
	return jsonform.ShortOrLong(b, l.UnmarshalText, &l.Steering)
}

// MarshalJSON writes the mode as a string, or the branch as an object.
func (l LastResort) MarshalJSON() ([]byte, error) {
	if l.Mode != "" {
		return json.Marshal(l.Mode)
	}
	return json.Marshal(l.Steering)
}

// Sticky keeps a client on the same endpoint while that is available, by choosing on the client's network. The fields
// are the prefix lengths that count as one client.
type Sticky struct {
	IPv4 int `json:"ipv4,omitempty"` // 1 to 32, default 24
	IPv6 int `json:"ipv6,omitempty"` // 1 to 128, default 56
}

// StickyClient is the short form of Sticky, with the default lengths.
const StickyClient = "client"

// WithDefaults returns s with the default for each unset length.
func (s Sticky) WithDefaults() Sticky {
	if s.IPv4 == 0 {
		s.IPv4 = 24
	}
	if s.IPv6 == 0 {
		s.IPv6 = 56
	}
	return s
}

// UnmarshalText parses the short form, "client".
func (s *Sticky) UnmarshalText(text []byte) error {
	if string(text) != StickyClient {
		return message.Errorf("unknown sticky value %q; use %s, or the prefix lengths that count as one client, such as {ipv4: 24, ipv6: 56}", text, StickyClient)
	}
	*s = Sticky{}
	return nil
}

// UnmarshalJSON parses the short form or the mapping.
func (s *Sticky) UnmarshalJSON(b []byte) error {
	type long Sticky
	return jsonform.ShortOrLong(b, s.UnmarshalText, (*long)(s))
}

// MarshalJSON writes the short form if possible.
func (s Sticky) MarshalJSON() ([]byte, error) {
	type long Sticky
	if s == (Sticky{}) {
		return json.Marshal(StickyClient)
	}
	return json.Marshal(long(s))
}

// SteeredNames indexes the names that the cluster steers and their servers, for probes that follow redirects or
// look up a hostname. A nil SteeredNames has no names.
type SteeredNames struct {
	Pools map[string][]string `json:"pools"` // by service name, including wildcards
	Hosts map[string][]string `json:"hosts"` // the addresses and hostnames in each of those pools

	FindsLoops bool `json:"findsLoops,omitempty"` // from feature.Unsteered, when all vantages do

	// Ordinary lists, in order, the names below a wildcard service whose own records lead to one of its servers.
	Ordinary   []string `json:"ordinary,omitempty"`
	ReadsZones bool     `json:"-"` // Ordinary depends on the zones
}

// SteeredNames builds the index of all services.
func (s *State) SteeredNames() *SteeredNames {
	x := &SteeredNames{Pools: map[string][]string{}, Hosts: map[string][]string{}, FindsLoops: s.Feature >= feature.Unsteered}
	for _, o := range s.Services.Refs {
		pools := slices.Compact(slices.Sorted(s.PoolsOf(&o.Spec)))
		for _, name := range o.Spec.Owners() {
			x.Pools[name.String()] = pools
		}
		for _, name := range pools {
			if pool := s.Pools.Ref(name); pool != nil && x.Hosts[name] == nil {
				x.Hosts[name] = pool.Spec.hosts()
			}
		}
	}

	if x.FindsLoops {
		x.findOrdinary(s)
	}
	return x
}

// findOrdinary fills in Ordinary. It reads only the zones of wildcard services that have a hostname as a server.
func (x *SteeredNames) findOrdinary(s *State) {
	zones := map[*dnszone.Zone]bool{}
	for _, o := range s.Services.Refs {
		for _, name := range o.Spec.Owners() {
			if strings.HasPrefix(name.String(), "*.") && s.AnyEndpoint(&o.Spec, func(e *Endpoint) bool { return e.Hostname != "" }) {
				x.ReadsZones = true
				if z := s.ZoneFor(name); z != nil {
					zones[z] = true
				}
			}
		}
	}

	for z := range zones {
		for key, o := range z.Owners.All {
			name := dnszone.NameOfKey(key).String()
			pools, steered, exact := x.find(name)
			if steered && !exact && slices.ContainsFunc(hostsIn(o.RRsets), func(host string) bool { return x.hasHost(pools, host) }) {
				x.Ordinary = append(x.Ordinary, name)
			}
		}
	}
	slices.Sort(x.Ordinary)
}

// hostsIn returns the addresses and the CNAME targets in some record sets.
func hostsIn(sets []dnszone.RRset) (hosts []string) {
	for _, set := range sets {
		for _, data := range set.Data {
			switch set.Type {
			case dnszone.TypeCNAME:
				hosts = append(hosts, dnszone.NameFromRData(data).String())
			case dnszone.TypeA, dnszone.TypeAAAA:
				address, _ := netip.AddrFromSlice(data)
				hosts = append(hosts, address.String())
			}
		}
	}
	return hosts
}

// hasHost reports whether one of some pools has a server with an address or a hostname.
func (x *SteeredNames) hasHost(pools []string, host string) bool {
	return slices.ContainsFunc(pools, func(pool string) bool { return slices.Contains(x.Hosts[pool], host) })
}

// hosts returns the host names and addresses of the pool's endpoints.
func (p *Pool) hosts() []string {
	var hosts []string
	for i := range p.Endpoints {
		e := &p.Endpoints[i]
		if e.Hostname != "" {
			hosts = append(hosts, e.Hostname.String())
		}
		for _, a := range e.Addrs() {
			hosts = append(hosts, a.String())
		}
	}

	return hosts
}

// Lookup reports whether a service steers host, and if so, whether it can return the server that check probes.
func (x *SteeredNames) Lookup(host string, check *Check) (steered, serves bool) {
	pools, steered, _ := x.find(host)
	own, _, _ := strings.Cut(check.ID, "/")
	if t := check.Monitor.Target; t != nil && t.Address.IsValid() {
		own = "" // the check probes another server than its endpoint
	}
	return steered, slices.ContainsFunc(pools, func(pool string) bool { return pool == own || slices.Contains(x.Hosts[pool], check.Host) })
}

// find returns the pools of the service with a name, or else of the nearest wildcard above it.
func (x *SteeredNames) find(host string) (pools []string, steered, exact bool) {
	name, err := dnszone.ParseName(host)
	if x == nil || err != nil {
		return nil, false, false
	}

	pools, exact = x.Pools[name.String()]
	for steered = exact; !steered && name.Labels() > 1; {
		name = name.Parent()
		pools, steered = x.Pools["*."+name.String()]
	}
	return pools, steered, exact
}

// Loop returns the first name in a hostname's chain whose service has that hostname as a server, or "". The chain has the
// hostname, the targets of its CNAME records, and then its addresses.
//
// A name below a wildcard may have ordinary records, so it counts only if it leads to a server of that service, and is
// not in Ordinary.
func (x *SteeredNames) Loop(chain []string) string {
	for i, name := range chain {
		pools, _, exact := x.find(name)
		_, ordinary := slices.BinarySearch(x.Ordinary, name)
		if x.hasHost(pools, chain[0]) && (exact || (!ordinary && i+1 < len(chain) && x.hasHost(pools, chain[i+1]))) {
			return name
		}
	}
	return ""
}
