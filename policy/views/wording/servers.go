package wording

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/caches"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// A Server is a machine as people know it. The endpoints that have one address in one region are one server, however
// many pools they are in.
type Server struct {
	Region    string
	Address   string   // its lowest address, or its hostname; "" if it has only records
	Name      string   // such as "192.0.2.1", or "db1 (192.0.2.1)" if somebody named it
	Label     string   // "db1" in that name; "" if nobody named it
	Endpoints []string // IDs
}

// Servers finds the servers behind the endpoints of a state. It is safe for concurrent use.
type Servers struct {
	index func() *serverIndex
	level int // the state's feature level
}

type serverIndex struct {
	pools       uint64 // the sum of the pools that it was built from
	byEndpoint  map[string]*Server
	inRegion    map[string]int      // servers
	withAddress map[string][]string // the IDs of endpoints, by address or hostname
}

// lastIndex spares each new state in an outage from reading all pools again.
var lastIndex = caches.New[serverIndex]()

// ServersOf returns the servers of a state. It does no work until the first lookup.
func ServersOf(s *policy.State) Servers {
	return Servers{level: s.Feature, index: sync.OnceValue(func() *serverIndex {
		x := lastIndex.Load()
		if x == nil || x.pools != s.Pools.Sum() {
			x = indexServers(s)
			lastIndex.Store(x)
		}
		return x
	})}
}

func indexServers(s *policy.State) *serverIndex {
	type place struct{ region, address string }

	x := &serverIndex{pools: s.Pools.Sum(), byEndpoint: map[string]*Server{}, inRegion: map[string]int{}, withAddress: map[string][]string{}}
	byPlace := map[place]*Server{}
	for pool, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			at := place{e.RegionOr(&o.Spec), mainAddress(e)}

			server := byPlace[at]
			if server == nil || at.address == "" {
				server = &Server{Region: at.region, Address: at.address}
				byPlace[at] = server
				x.inRegion[at.region]++
			}
			if server.Name == "" || server.Name == server.Address {
				server.Name = ServerName(pool, e)
				if at.address != "" && isChosen(e.Name, at.address) {
					server.Label = e.Name
				}
			}

			id := policy.EndpointID(pool, e.Name)
			server.Endpoints = append(server.Endpoints, id)
			x.byEndpoint[id] = server
			for _, a := range e.Addrs() {
				address := a.String()
				x.withAddress[address] = append(x.withAddress[address], id)
			}
			if e.Hostname != "" {
				x.withAddress[at.address] = append(x.withAddress[at.address], id)
			}
		}
	}
	return x
}

// ServerName returns the name of a server as far as one of its endpoints tells it.
func ServerName(pool string, e *policy.Endpoint) string {
	switch address := mainAddress(e); {
	case address == "":
		return pool + "/" + e.Name
	case isChosen(e.Name, address):
		return e.Name + " (" + address + ")"
	default:
		return address
	}
}

// mainAddress returns an endpoint's lowest address, which is IPv4 if it has both families, or else its hostname.
func mainAddress(e *policy.Endpoint) string {
	if addresses := e.Addrs(); len(addresses) > 0 {
		return slices.MinFunc(addresses, netip.Addr.Compare).String()
	}
	if e.Hostname != "" {
		return e.Hostname.String()
	}
	return ""
}

var (
	generatedName = regexp.MustCompile(`^server-\d+$`)
	endpointID    = regexp.MustCompile(`\bendpoint/[\w.-]+/[\w.-]*\w`)
	dashes        = strings.NewReplacer(".", "-", ":", "-")
)

// isChosen reports whether an endpoint's name tells more than its address does.
func isChosen(name, address string) bool {
	return !generatedName.MatchString(name) && dashes.Replace(name) != dashes.Replace(address)
}

// Of returns the server of an endpoint. An endpoint that no longer exists is a server of its own, named POOL/NAME.
func (s Servers) Of(endpoint string) *Server {
	if server := s.index().byEndpoint[endpoint]; server != nil {
		return server
	}
	return &Server{Name: policy.EndpointPath(endpoint), Endpoints: []string{endpoint}}
}

// InRegion returns the number of servers in a region.
func (s Servers) InRegion(region string) int { return s.index().inRegion[region] }

// Names names the servers of some endpoints, each once and in their order. If the list has only some of a server's
// endpoints, the name says which: "192.0.2.1 in pool web".
func (s Servers) Names(endpoints ...string) []string {
	var servers []*Server
	pools := map[*Server][]string{}
	seen := map[string]bool{}
	for _, id := range endpoints {
		if seen[id] {
			continue
		}
		seen[id] = true

		server := s.Of(id)
		if pools[server] == nil {
			servers = append(servers, server)
		}

		pool := policy.PoolOf(id)
		pools[server] = append(pools[server], pool)
	}

	names := make([]string, len(servers))
	for i, server := range servers {
		names[i] = server.nameIn(pools[server])
	}
	return names
}

// Failed is like Names for the targets of a failover, which may be single addresses: "endpoint/web/a#192.0.2.1".
func (s Servers) Failed(targets []string) []string {
	var endpoints, addresses []string
	for _, target := range targets {
		if _, address, ok := strings.Cut(target, "#"); ok {
			addresses = append(addresses, address)
		} else {
			endpoints = append(endpoints, target)
		}
	}

	slices.Sort(addresses)
	return append(s.Names(endpoints...), slices.Compact(addresses)...)
}

// nameIn returns the server's name, followed by the pools unless they are all of its own.
func (s *Server) nameIn(pools []string) string {
	switch len(pools) {
	case len(s.Endpoints):
		return s.Name
	case 1:
		return s.Name + " in pool " + pools[0]
	}
	return fmt.Sprintf("%s in %d of its %d pools", s.Name, len(pools), len(s.Endpoints))
}

// Target returns "server NAME" for a target that is an endpoint or an address, and any other target unchanged. An
// address stands for itself unless it is the lowest address of exactly one server.
func (s Servers) Target(target string) string {
	switch kind, name, _ := strings.Cut(target, "/"); kind {
	case policy.TargetAddress:
		endpoints := s.index().withAddress[name]
		if names := s.Names(endpoints...); len(names) == 1 && s.Of(endpoints[0]).Address == name {
			return "server " + names[0]
		}
		return "server " + name
	case policy.TargetEndpoint:
		if endpoint, address, ok := strings.Cut(target, "#"); ok {
			return "address " + address + " of server " + s.Of(endpoint).Name
		}
		return "server " + s.Names(target)[0]
	}
	return target
}

// LiteralTarget is like Target, but does not look up who has an address. It is for text that is stored, or that is
// about the past, when another server may have had the address.
func (s Servers) LiteralTarget(target string) string {
	if address, ok := strings.CutPrefix(target, "address/"); ok {
		return "server " + address
	}
	return s.Target(target)
}

// AddressTarget returns the target address/IP or address/HOSTNAME if it covers exactly some distinct endpoints, and otherwise "".
func (s Servers) AddressTarget(endpoints ...string) string {
	server := s.Of(endpoints[0])
	isOther := func(id string) bool { return s.Of(id) != server }

	target := "address/" + server.Address
	switch {
	case len(s.index().withAddress[server.Address]) != len(endpoints), slices.ContainsFunc(endpoints, isOther):
		return ""
	case policy.TargetHostname(target) != "" && s.level < feature.HostnameDrains:
		return ""
	}
	return target
}

// InText returns a message with servers in place of endpoint IDs. The message must not have them in a command.
func (s Servers) InText(text string) string { return ReplaceEndpoints(text, s.Target) }

// ReplaceEndpoints is like [Servers.InText], but takes the names from a function.
func ReplaceEndpoints(text string, name func(id string) string) string {
	return endpointID.ReplaceAllStringFunc(text, name)
}
