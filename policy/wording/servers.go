package wording

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
)

// A Server is a machine as people know it. The endpoints that have one address in one region are one server, however
// many pools they are in.
type Server struct {
	Region    string
	Address   string   // its lowest address, or its hostname; "" if it has only records
	Name      string   // such as "192.0.2.1", or "db1 (192.0.2.1)" if somebody named it
	Endpoints []string // IDs
}

// Servers finds the servers behind the endpoints of a state. Its first lookup reads all pools, so share it. It is safe
// for concurrent use.
type Servers struct {
	byEndpoint func() map[string]*Server
}

// ServersOf returns the servers of a state.
func ServersOf(s *policy.State) Servers {
	return Servers{sync.OnceValue(func() map[string]*Server { return indexServers(s) })}
}

func indexServers(s *policy.State) map[string]*Server {
	type place struct{ region, address string }

	byPlace := map[place]*Server{}
	byEndpoint := map[string]*Server{}
	for pool, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			id := policy.EndpointID(pool, e.Name)
			at := place{e.RegionOr(&o.Spec), mainAddress(e)}

			server := byPlace[at]
			if server == nil || at.address == "" {
				server = &Server{Region: at.region, Address: at.address, Name: cmp.Or(at.address, pool+"/"+e.Name)}
				byPlace[at] = server
			}
			if server.Name == server.Address && isChosen(e.Name, at.address) {
				server.Name = e.Name + " (" + at.address + ")"
			}

			server.Endpoints = append(server.Endpoints, id)
			byEndpoint[id] = server
		}
	}
	return byEndpoint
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
	dashes        = strings.NewReplacer(".", "-", ":", "-")
)

// isChosen reports whether an endpoint's name tells more than its address does.
func isChosen(name, address string) bool {
	return !generatedName.MatchString(name) && dashes.Replace(name) != dashes.Replace(address)
}

// Of returns the server of an endpoint. An endpoint that no longer exists is a server of its own, named POOL/NAME.
func (s Servers) Of(endpoint string) *Server {
	if server := s.byEndpoint()[endpoint]; server != nil {
		return server
	}
	return &Server{Name: strings.TrimPrefix(endpoint, "endpoint/"), Endpoints: []string{endpoint}}
}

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

		pool, _, _ := strings.Cut(strings.TrimPrefix(id, "endpoint/"), "/")
		pools[server] = append(pools[server], pool)
	}

	names := make([]string, len(servers))
	for i, server := range servers {
		names[i] = server.nameIn(pools[server])
	}
	return names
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

// Target returns "server NAME" for a target that is an endpoint or an address, and any other target unchanged.
func (s Servers) Target(target string) string {
	switch kind, name, _ := strings.Cut(target, "/"); kind {
	case "address":
		return "server " + name
	case "endpoint":
		if endpoint, address, ok := strings.Cut(target, "#"); ok {
			return "address " + address + " of server " + s.Of(endpoint).Name
		}
		return "server " + s.Names(target)[0]
	}
	return target
}
