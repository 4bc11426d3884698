package dnssec

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"sync"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/dnsquery"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/probes"
)

// Limits on what other servers can make the leader ask and store.
const (
	maxServerAddresses = 16
	maxKeyRecordBytes  = 8 << 10
)

// apexClient queries other servers for the records at a zone's apex or, if the client asks for signatures, for those
// instead.
type apexClient struct {
	dnsquery.Client
	policy zonesign.Policy
}

// apexAnswer holds one server's records of the requested type, or the reason for its failure.
type apexAnswer struct {
	server  string
	data    [][]byte
	ttl     uint32
	failure string

	additional []dns.RR // of a referral
}

// newApexClient returns a client for the zone of a signing policy.
func newApexClient(cfg nodeconfig.Config, p zonesign.Policy) *apexClient {
	resolvers := cfg.Probing.Resolvers
	if len(resolvers) == 0 {
		resolvers = dnsquery.SystemResolvers()
	}
	cfg.DNS.Listen = nil // this node may itself be a server of the zone or of its parent
	return &apexClient{dnsquery.Client{Guard: probes.Guard{Allow: cfg.Probing.Allow, Own: nodeconfig.OwnPorts(cfg)}, Resolvers: resolvers, Port: "53"}, p}
}

// clientFor is like newApexClient, but counts failures in the node's metrics.
func (svc *Service) clientFor(p zonesign.Policy) *apexClient {
	k := newApexClient(svc.Config, p)
	k.OnFailure = svc.QueryFailed
	return k
}

// parentDS asks every server of the parent for the zone's DS records.
func (c *apexClient) parentDS(ctx context.Context) *zonesign.ParentView {
	zone, servers, err := c.findParent(ctx)
	if err != nil {
		return &zonesign.ParentView{Problem: "cannot find the parent's nameservers: " + err.Error()}
	}
	view := &zonesign.ParentView{Zone: zone}
	for _, a := range c.queryAll(ctx, servers, dns.TypeDS) {
		view.Servers = append(view.Servers, zonesign.ParentAnswer{Server: a.server, DS: a.data, TTL: a.ttl, Error: a.failure})
	}
	return view
}

// signersLacking lists the other signers, by default the given nameservers, whose DNSKEY set lacks one of the keys.
func (c *apexClient) signersLacking(ctx context.Context, nameservers []string, keys [][]byte) (list []string) {
	if len(c.policy.OtherSigners) > 0 {
		nameservers = c.policy.OtherSigners
	}

	for _, a := range c.queryAll(ctx, nameservers, dns.TypeDNSKEY) {
		missing := func(key []byte) bool {
			_, found := slices.BinarySearchFunc(a.data, key, bytes.Compare)
			return !found
		}
		if a.failure != "" {
			list = append(list, a.server+" ("+a.failure+")")
		} else if slices.ContainsFunc(keys, missing) {
			list = append(list, a.server)
		}
	}

	return list
}

// findParent finds the closest zone above, and its nameservers, unless the policy lists those.
func (c *apexClient) findParent(ctx context.Context) (parent dnszone.Name, hosts []string, _ error) {
	if listed := c.policy.ParentOrDefault().Servers; len(listed) > 0 {
		return "", listed, nil
	}

	for parent = c.policy.Name.Parent(); parent != ""; parent = parent.Parent() {
		m, err := c.resolve(ctx, parent.FQDN(), dns.TypeNS)
		if err != nil {
			return "", nil, err
		}

		for _, rr := range m.Answer {
			if ns, ok := rr.(*dns.NS); ok && ownedBy(rr, parent) {
				hosts = append(hosts, dnsquery.NormalizeName(ns.Ns))
			}
		}

		if len(hosts) > zonesign.MaxParentServers {
			return "", nil, fmt.Errorf("the parent zone %s has more than %d nameservers, which is too many to check", parent, zonesign.MaxParentServers)
		}

		slices.Sort(hosts)
		if len(hosts) > 0 {
			return parent, hosts, nil
		}
	}

	return "", nil, errors.New("the resolver knows no zone above this one, so the parent's nameservers cannot be found")
}

// resolve sends a recursive query to the policy's resolver, or else to the node's.
func (c *apexClient) resolve(ctx context.Context, name string, typ uint16) (*dns.Msg, error) {
	via, guarded := c.Resolvers, false
	if addr, err := zonesign.ParseAddress(c.policy.ParentOrDefault().Resolver); err == nil {
		if err := c.Guard.Check(addr); err != nil {
			return nil, err
		}
		via, guarded = []string{addr.String()}, true
	}

	m, err := c.Query(ctx, via, guarded, true, name, typ)
	switch {
	case err != nil:
		return nil, errors.New("no resolver responds")
	case m.Rcode != dns.RcodeSuccess && m.Rcode != dns.RcodeNameError:
		return nil, fmt.Errorf("the resolver returns the DNS error %s when asked for %s", dns.RcodeToString[m.Rcode], name)
	}
	return m, nil
}

// queryAll queries servers concurrently. Each is a hostname or an address.
func (c *apexClient) queryAll(ctx context.Context, servers []string, typ uint16) []apexAnswer {
	answers := make([][]apexAnswer, len(servers))
	var all sync.WaitGroup
	for i, server := range servers {
		all.Go(func() {
			if addr, err := zonesign.ParseAddress(server); err == nil {
				answers[i] = []apexAnswer{c.queryAddress(ctx, server, addr, typ)}
			} else {
				answers[i] = c.queryHost(ctx, server, typ)
			}
		})
	}

	all.Wait()
	return slices.Concat(answers...)
}

// queryHost queries each address of a host, and returns the distinct answers. An address family that fails altogether
// is left out if the other works, because many nodes have only one.
func (c *apexClient) queryHost(ctx context.Context, host string, typ uint16) (list []apexAnswer) {
	found := dnsquery.ResolveHost(func(name string, typ uint16) (*dns.Msg, error) { return c.resolve(ctx, name, typ) }, dns.Fqdn(host))
	slices.Sort(found)
	if len(found) > maxServerAddresses {
		return []apexAnswer{{server: host, failure: fmt.Sprintf("it has %d addresses, and at most %d can be checked", len(found), maxServerAddresses)}}
	}

	families := map[bool][]apexAnswer{} // by whether it is IPv4
	for _, text := range found {
		if addr, err := netip.ParseAddrPort(net.JoinHostPort(text, c.Port)); err == nil {
			families[addr.Addr().Is4()] = append(families[addr.Addr().Is4()], c.queryAddress(ctx, host, addr, typ))
		}
	}

	failure := ""
	for _, answers := range [][]apexAnswer{families[true], families[false]} {
		if slices.ContainsFunc(answers, func(a apexAnswer) bool { return a.failure == "" }) {
			list = append(list, answers...)
		} else if len(answers) > 0 {
			failure = cmp.Or(failure, answers[0].failure)
		}
	}

	if len(list) == 0 {
		return []apexAnswer{{server: host, failure: cmp.Or(failure, "cannot resolve its name")}}
	}
	return slices.CompactFunc(list, func(a, b apexAnswer) bool { return reflect.DeepEqual(a, b) })
}

// exchange asks one address for records at the zone's apex. Its failure messages omit ports and times, so that a
// lasting failure is committed only once.
func (c *apexClient) exchange(ctx context.Context, addr netip.AddrPort, typ uint16) (_ *dns.Msg, failure string) {
	if err := c.Guard.Check(addr); err != nil {
		return nil, err.Error()
	}

	m, err := c.Query(ctx, []string{addr.String(), addr.String()}, true, false, c.policy.Name.FQDN(), typ) // twice, if a packet is lost
	switch {
	case err != nil || m.Truncated:
		return nil, "no response"
	case m.Rcode != dns.RcodeSuccess && m.Rcode != dns.RcodeNameError:
		return nil, "it returns " + dns.RcodeToString[m.Rcode]
	}
	return m, ""
}

// queryAddress queries one address.
func (c *apexClient) queryAddress(ctx context.Context, server string, addr netip.AddrPort, typ uint16) apexAnswer {
	failed := func(why string) apexAnswer { return apexAnswer{server: server, failure: why} }
	answer := apexAnswer{server: server}
	m, failure := c.exchange(ctx, addr, typ)
	own := func(typ uint16) func(dns.RR) bool {
		return func(rr dns.RR) bool { return rr.Header().Rrtype == typ && ownedBy(rr, c.policy.Name) }
	}
	switch {
	case failure != "":
		return failed(failure)
	case typ == dns.TypeNS && slices.ContainsFunc(m.Ns, own(dns.TypeNS)): // a parent gives them in a referral
		m.Answer, answer.additional = append(m.Answer, m.Ns...), m.Extra
	case !m.Authoritative:
		return failed("its answer is not authoritative")
	case typ == dns.TypeDS && slices.ContainsFunc(m.Ns, own(dns.TypeSOA)):
		return failed("it serves the zone itself, not its parent")
	}

	if c.WantSignatures {
		typ = dns.TypeRRSIG
	}

	answer.data, answer.ttl, answer.failure = c.recordsOf(m.Answer, typ)
	return answer
}

// recordsOf returns the sorted RDATA and the TTL of the records of one type at the zone's apex.
func (c *apexClient) recordsOf(section []dns.RR, typ uint16) (data [][]byte, ttl uint32, failure string) {
	space := make([]byte, maxKeyRecordBytes)
	for _, rr := range section {
		if header := rr.Header(); header.Rrtype == typ && ownedBy(rr, c.policy.Name) {
			end, err := dns.PackRR(rr, space, 0, nil, false)
			if err != nil {
				return nil, 0, "its answer is malformed or too large"
			}
			data = append(data, bytes.Clone(space[end-int(header.Rdlength):end]))
			ttl, space = max(ttl, min(header.Ttl, dnszone.MaxTTL)), space[end:]
		}
	}

	slices.SortFunc(data, bytes.Compare)
	return data, ttl, ""
}

// ownedBy reports whether name is the owner of rr.
func ownedBy(rr dns.RR, name dnszone.Name) bool {
	owner, err := dnszone.ParseName(rr.Header().Name)
	return err == nil && owner == name
}
