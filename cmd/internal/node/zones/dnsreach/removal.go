package dnsreach

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sync/errgroup"

	"github.com/meridian-gtm/meridian/cmd/internal/host/dnsclient"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/dnsquery"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// CallAnswers asks a node whether a member's DNS address answers it. [Checker.HandleAnswers] serves it.
var CallAnswers = peer.Call[string, bool]{Name: "dns-answers"}

const (
	lookupTimeout = 2 * time.Second // for all names together
	maxLookups    = 16              // at a time
	maxListed     = 10              // names or records in a message
)

// CheckStopped returns an error if a node's DNS address answers any voter for the cluster's zones, unless it
// belongs to another member or to one that is joining. Once removed, the node would serve addresses that drains no
// longer wait for.
func (c *Checker) CheckStopped(ctx context.Context, m policy.Member, joining ...policy.Member) error {
	s, addr := c.State(), dnsclient.AddressOf(m)
	if addr == "" {
		return nil
	}

	others := find.Nodes(s, m.ID)
	local := func(ctx context.Context) (bool, error) { return query(ctx, s, m) == nil, nil }
	replies := rpc.Broadcast(ctx, c.Peers, find.Voters(s, m.ID), checkTimeout, CallAnswers, m.ID, local)
	if !slices.ContainsFunc(replies, func(r rpc.Reply[bool]) bool { return r.Value }) {
		return ctx.Err()
	}

	own := resolve(ctx, addr)
	for _, other := range append(others, joining...) {
		if overlap(own, other.DNS) || overlap(own, resolve(ctx, dnsclient.AddressOf(other))) {
			return nil
		}
	}

	return apierr.Errorf(apierr.Conflict, "%[1]s still answers for your zones at %[2]s, and would go on serving outdated answers. %[3]s. "+
		"Stop %[1]s first. If another server has taken its address, run meridian cluster remove %[1]s --force",
		m.Node, addr, c.describeNS(ctx, s, append(own, m.DNS...)))
}

// HandleAnswers serves [CallAnswers].
func (c *Checker) HandleAnswers(ctx context.Context, _, id string) (bool, error) {
	s := c.State()
	m, ok := s.Members.Get(id)
	return ok && query(ctx, s, m) == nil, nil
}

// resolve returns a host and port as given, and with each of the host's IP addresses.
func resolve(ctx context.Context, addr string) []string {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()

	list := []string{addr}
	host, port, _ := net.SplitHostPort(addr)
	ips, _ := net.DefaultResolver.LookupIP(ctx, "ip", host) // without them, only the names are compared
	for _, ip := range ips {
		list = append(list, net.JoinHostPort(ip.String(), port))
	}
	return list
}

// describeNS names the NS records that point to any of the hosts in addrs, and the nameservers that it cannot resolve.
func (c *Checker) describeNS(ctx context.Context, s *policy.State, addrs []string) string {
	var hosts []string
	for _, addr := range addrs {
		host, _, _ := net.SplitHostPort(addr)
		hosts = append(hosts, host)
	}

	records := map[string][]string{} // by nameserver
	for _, z := range s.Zones.All {
		for _, name := range dnsquery.ApexNameservers(z) {
			records[name] = append(records[name], fmt.Sprintf("%s NS %s", z.Name, name))
		}
	}

	var pointing, unknown []string
	names := slices.Sorted(maps.Keys(records))
	for i, ips := range c.lookUp(ctx, s, names) {
		if overlap(ips, hosts) {
			pointing = append(pointing, records[names[i]]...)
		} else if len(ips) == 0 {
			unknown = append(unknown, names[i])
		}
	}

	text := "No NS record in your zones is known to point to it"
	if len(pointing) > 0 {
		text = "These records point to it, so remove them here (meridian zone nameservers) and at the parent zone: " + message.List(pointing, maxListed)
	}
	if len(unknown) > 0 {
		text += ". These nameservers could not be resolved, and may point to it: " + message.List(unknown, maxListed)
	}
	return text
}

// lookUp returns the IP addresses of each name, from the cluster's zones or else from a resolver.
func (c *Checker) lookUp(ctx context.Context, s *policy.State, names []string) [][]string {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()

	via := c.Resolvers
	if len(via) == 0 {
		via = dnsquery.SystemResolvers()
	}
	ask := func(name string, typ uint16) (*dns.Msg, error) {
		return new(dnsquery.Client).Query(ctx, via, false, true, name, typ)
	}

	found := make([][]string, len(names))
	var lookups errgroup.Group
	lookups.SetLimit(maxLookups)
	for i, name := range names {
		lookups.Go(func() error {
			found[i] = storedAddresses(s, name)
			if found[i] == nil {
				found[i] = dnsquery.ResolveHost(ask, dns.Fqdn(name))
			}
			return nil
		})
	}

	_ = lookups.Wait() // none fails
	return found
}

// storedAddresses returns a host's IP addresses if the cluster's zones have them.
func storedAddresses(s *policy.State, host string) (list []string) {
	name, err := dnszone.ParseName(host)
	if err != nil {
		return nil
	}

	sets, err := s.Flatten(name)
	if err != nil {
		return nil
	}

	for _, data := range slices.Concat(sets[0].Data, sets[1].Data) {
		list = append(list, net.IP(data).String())
	}
	return list
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(v string) bool { return slices.Contains(b, v) })
}
