package delegation

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/dnsquery"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
	"github.com/meridian-gtm/meridian/probes"
)

const (
	checkTimeout        = 5 * time.Second
	maxParents          = 4 // the most parent servers to query
	maxConcurrentChecks = 4 // the most concurrent checks
)

// notChecked starts the error of a server that this node could not ask. The API documents it.
const notChecked = "not checked: "

// Checker checks the delegations of the cluster's zones, a limited number at a time.
type Checker struct {
	State       func() *policy.State
	Guard       probes.Guard // restricts the servers that may be queried
	Listen      []string     // this node's dns.listen
	Resolvers   []string     // probing.resolvers; if empty, the system's are used
	QueryFailed func()       // called for each query that no server answers

	running atomic.Int32
}

// Check checks how a zone's parent delegates it, and whether the delegated servers serve it.
func (c *Checker) Check(ctx context.Context, zone dnszone.Name, resolver netip.Addr) (dnszone.Delegation, error) {
	state := c.State()
	z, ok := state.Zones.Get(zone.Key())
	if !ok {
		return dnszone.Delegation{}, apierr.Errorf(apierr.NotFound, "there is no zone %q", zone)
	}
	if c.running.Add(1) > maxConcurrentChecks {
		c.running.Add(-1)
		return dnszone.Delegation{}, apierr.Errorf(apierr.TooMany, "the limit of %d concurrent delegation checks is reached; try again", maxConcurrentChecks)
	}
	defer c.running.Add(-1)

	d := c.newCheck(state)
	d.OnFailure = c.QueryFailed

	signing := state.SigningOf(zone.Key())
	d.signed = signing != nil || state.Presigned(z)

	out := d.run(ctx, z, resolver)
	if list := glueWarnings(state, z.Name, &out); len(list) > 0 {
		out.State, out.Warnings = dnszone.DelegationWarnings, append(out.Warnings, list...)
	}
	if status := rollover.Describe(signing); status.DSWithoutKey && status.Action != "" {
		out.State, out.Warnings = dnszone.DelegationWarnings, append(out.Warnings, status.Action)
	}

	if !delegatesTo(out.Servers, d.Exempt) {
		checkDelegatedToCluster(&out, memberAddresses(d.nodes))
	}
	return out, nil
}

// newCheck returns a check that uses this node's resolvers.
func (c *Checker) newCheck(s *policy.State) *zoneCheck {
	// The guard keeps probes away from this node and from private addresses, but the nodes are the servers to check.
	nodes := find.Nameservers(s, "")
	client := dnsquery.Client{Guard: c.Guard, Exempt: dnsListeners(nodes, c.Listen), Port: "53", Resolvers: c.Resolvers}
	if len(client.Resolvers) == 0 {
		client.Resolvers = dnsquery.SystemResolvers()
	}
	return &zoneCheck{Client: client, nodes: nodes}
}

// zoneCheck is one check of one zone.
type zoneCheck struct {
	dnsquery.Client
	signed bool // the zone is served with signatures
	nodes  []policy.Member

	// unattended makes errors and referrals count as no answer, so that they cannot pass for a lost delegation.
	unattended bool
}

// run compares the parent's delegation with the zone's own records. If resolver is valid, it replaces the node's
// resolvers.
func (zc *zoneCheck) run(ctx context.Context, z *dnszone.Zone, resolver netip.Addr) dnszone.Delegation {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()

	out := dnszone.Delegation{Zone: z.Name.String(), Wanted: dnsquery.ApexNameservers(z), Parents: []dnszone.ParentServer{}, Servers: []dnszone.DelegatedServer{}, Warnings: []string{}}
	via := zc.Resolvers
	check := false // the node's resolvers may have loopback or private addresses
	if resolver.IsValid() {
		via, check = zc.WithPort([]string{resolver.String()}), true
	}

	req := func(name string, typ uint16) (*dns.Msg, error) {
		if zc.unattended {
			return zc.resolve(ctx, name, typ)
		}
		return zc.Query(ctx, via, check, true, name, typ)
	}

	parent, hosts, err := findParent(z.Name.FQDN(), req)
	if err != nil {
		out.State = dnszone.DelegationUnknown
		out.Problem = fmt.Sprintf("no resolver responds (%v); choose another resolver, or ask a node with network access", err)
		return out
	}

	out.Parent = strings.TrimSuffix(parent, ".")
	if parent == "" {
		out.State = dnszone.DelegationUnknown
		out.Problem = "this resolver cannot find the parent zone"
		return out
	}

	slices.Sort(hosts)
	zc.queryParents(ctx, &out, z.Name.FQDN(), hosts[:min(len(hosts), maxParents)], req)
	zc.queryServers(ctx, &out, z.Name.FQDN(), req)

	resolve := func(host string) []string { return dnsquery.ResolveHost(req, dns.Fqdn(host)) }
	evaluate(&out, zc.signed, hostsOf(zc.nodes, resolve))
	return out
}

// findParent returns the closest zone that encloses zone, and its nameservers. parent is empty if there is none.
func findParent(zone string, req func(string, uint16) (*dns.Msg, error)) (parent string, hosts []string, err error) {
	labels := dns.SplitDomainName(zone)
	for i := 1; i <= len(labels); i++ {
		name := dns.Fqdn(strings.Join(labels[i:], "."))
		m, err := req(name, dns.TypeNS)
		if err != nil {
			return "", nil, err
		}

		for _, rr := range m.Answer {
			if ns, ok := rr.(*dns.NS); ok && strings.EqualFold(rr.Header().Name, name) {
				hosts = append(hosts, ns.Ns)
			}
		}
		if len(hosts) > 0 {
			return name, hosts, nil
		}
	}

	return "", nil, nil
}

// queryParents asks each of the parent's servers for the zone's NS records, glue and DS records.
func (zc *zoneCheck) queryParents(ctx context.Context, out *dnszone.Delegation, zone string, hosts []string, req func(string, uint16) (*dns.Msg, error)) {
	out.Parents = make([]dnszone.ParentServer, len(hosts))
	var all sync.WaitGroup
	for i, host := range hosts {
		all.Go(func() { out.Parents[i] = zc.queryParent(ctx, zone, host, req) })
	}
	all.Wait()
}

// queryParent is like queryParents, but for one server.
func (zc *zoneCheck) queryParent(ctx context.Context, zone, host string, req func(string, uint16) (*dns.Msg, error)) dnszone.ParentServer {
	p := dnszone.ParentServer{Name: dnsquery.NormalizeName(host), NS: []string{}, DS: []string{}, Glue: map[string][]string{}}
	to := dnsquery.ResolveHost(req, host)

	m, err := zc.Query(ctx, zc.WithPort(to), true, false, zone, dns.TypeNS)
	if err != nil {
		p.Error = describeFailure(err)
		return p
	}
	if m.Rcode != dns.RcodeSuccess && m.Rcode != dns.RcodeNameError {
		p.Error = "it returns " + dns.RcodeToString[m.Rcode]
		return p
	}

	for _, rr := range append(m.Answer, m.Ns...) {
		if ns, ok := rr.(*dns.NS); ok && strings.EqualFold(rr.Header().Name, zone) {
			p.NS = append(p.NS, dnsquery.NormalizeName(ns.Ns))
		}
	}
	slices.Sort(p.NS)
	p.NS = slices.Compact(p.NS)

	isNS := func(rr dns.RR) bool { return rr.Header().Rrtype == dns.TypeNS }
	if zc.unattended && len(p.NS) == 0 && !m.Authoritative && slices.ContainsFunc(m.Ns, isNS) {
		p.Error = "it refers to the servers of another zone"
		return p
	}

	for _, rr := range m.Extra {
		name := dnsquery.NormalizeName(rr.Header().Name)
		switch rr := rr.(type) {
		case *dns.A:
			p.Glue[name] = append(p.Glue[name], rr.A.String())
		case *dns.AAAA:
			p.Glue[name] = append(p.Glue[name], rr.AAAA.String())
		}
	}

	// A server of both zones answers from the child instead of referring to it, and then need not add addresses.
	ask := func(name string, typ uint16) (*dns.Msg, error) {
		return zc.Query(ctx, zc.WithPort(to), true, false, name, typ)
	}
	for _, ns := range p.NS[:min(len(p.NS), dnsquery.MaxNameservers)] {
		if !m.Authoritative || len(p.Glue[ns]) > 0 || !dns.IsSubDomain(zone, dns.Fqdn(ns)) {
			continue
		}
		if addresses := dnsquery.ResolveHost(ask, dns.Fqdn(ns)); len(addresses) > 0 {
			p.Glue[ns] = addresses
		}
	}

	if m, err := ask(zone, dns.TypeDS); err == nil {
		for _, rr := range m.Answer {
			if ds, ok := rr.(*dns.DS); ok {
				p.DS = append(p.DS, fmt.Sprintf("%d %d %d %s", ds.KeyTag, ds.Algorithm, ds.DigestType, strings.ToUpper(ds.Digest)))
			}
		}
	}

	return p
}

// describeFailure returns the error to show for a server whose query failed.
func describeFailure(err error) string {
	if dnsquery.NotSent(err) {
		return notChecked + err.Error()
	}
	return err.Error()
}

// queryServers asks each delegated server for the zone's SOA record, to see whether it is authoritative. Unless the check
// is unattended, it also asks over TCP.
func (zc *zoneCheck) queryServers(ctx context.Context, out *dnszone.Delegation, zone string, req func(string, uint16) (*dns.Msg, error)) {
	glue := map[string][]string{}
	var names []string
	for _, p := range out.Parents {
		names = append(names, p.NS...)
		maps.Copy(glue, p.Glue)
	}

	slices.Sort(names)
	names = slices.Compact(names)
	out.Servers = make([]dnszone.DelegatedServer, min(len(names), dnsquery.MaxNameservers))
	if len(names) > dnsquery.MaxNameservers {
		out.Warnings = append(out.Warnings, fmt.Sprintf("the parent lists %d nameservers, and only the first %d were checked", len(names), dnsquery.MaxNameservers))
	}

	var all sync.WaitGroup
	overTCP := make([][]string, len(out.Servers))
	for i := range out.Servers {
		all.Go(func() {
			s := &out.Servers[i]
			*s = dnszone.DelegatedServer{Name: names[i], Addresses: glue[names[i]]}
			if len(s.Addresses) == 0 {
				s.Addresses = dnsquery.ResolveHost(req, dns.Fqdn(names[i]))
			}

			s.Addresses = append([]string{}, s.Addresses...)
			if zc.unattended && zc.isNode(*s) { // it counts even while it is down, so do not wait for it
				return
			}
			if !zc.unattended {
				all.Go(func() { overTCP[i] = zc.tcpWarnings(ctx, zone, s.Name, s.Addresses) })
			}

			serial, err := querySerial(ctx, &zc.Client, zone, s.Addresses...)
			s.Answers, s.Serial = err == nil, serial
			if err != nil {
				s.Error = describeFailure(err)
			}
		})
	}

	all.Wait()
	out.Warnings = append(out.Warnings, slices.Concat(overTCP...)...)
}

// querySerial returns the zone's serial from the first of a server's addresses that responds, or an error if the server is
// not authoritative.
func querySerial(ctx context.Context, c *dnsquery.Client, zone string, addresses ...string) (uint32, error) {
	m, err := c.Query(ctx, c.WithPort(addresses), true, false, zone, dns.TypeSOA)
	if err != nil {
		return 0, err
	}
	if !m.Authoritative || len(m.Answer) == 0 {
		return 0, fmt.Errorf("it returns %s and is not authoritative for the zone", dns.RcodeToString[m.Rcode])
	}

	if soa, ok := m.Answer[0].(*dns.SOA); ok {
		return soa.Serial, nil
	}
	return 0, nil
}

// evaluate sets a delegation's state and warnings from the collected responses. signed reports whether the zone
// is served with signatures.
func evaluate(out *dnszone.Delegation, signed bool, nodes nodeHosts) {
	warn := func(format string, args ...any) { out.Warnings = append(out.Warnings, fmt.Sprintf(format, args...)) }
	responding, where := 0, editedAt(out.Zone)
	for _, p := range out.Parents {
		if p.Error != "" {
			continue
		}

		responding++
		if len(p.NS) == 0 {
			warn("%s does not delegate %s: enter the nameservers %s %s", p.Name, out.Zone, strings.Join(out.Wanted, ", "), where)
			continue
		}

		for _, ns := range out.Wanted {
			if !slices.Contains(p.NS, ns) {
				warn("%s does not list %s, which is in the zone's NS records: add it %s, or remove it from the zone", p.Name, ns, where)
			}
			if (ns == out.Zone || strings.HasSuffix(ns, "."+out.Zone)) && slices.Contains(p.NS, ns) && len(p.Glue[ns]) == 0 {
				warn("%s has no glue for the in-zone nameserver %s: add its addresses %s", p.Name, ns, where)
			}
		}

		for _, ns := range p.NS {
			isNode := func(s dnszone.DelegatedServer) bool { return s.Name == ns && len(nodes.behind(s)) > 0 }
			switch {
			case slices.Contains(out.Wanted, ns):
			case slices.ContainsFunc(out.Servers, isNode):
				warn("the parent lists %s, which is one of your nodes but is not in the zone's NS records: add it to the zone", ns)
			default:
				warn("%s lists %s, which is not in the zone's NS records: remove it %s, or add it to the zone", p.Name, ns, where)
			}
		}

		if len(p.DS) > 0 && !signed {
			warn("%s has DS records, but the zone is unsigned here, so validating resolvers reject it; import its keys (meridian zone key import), or remove the DS records %s", p.Name, where)
		}
	}

	if responding == 0 {
		out.State = dnszone.DelegationUnknown
		out.Problem = fmt.Sprintf("no server of the parent zone gave this node an answer (%s: %s)", out.Parents[0].Name, out.Parents[0].Error)
		return
	}

	var unasked []string
	for _, s := range out.Servers {
		if reason, ok := strings.CutPrefix(s.Error, notChecked); ok {
			unasked = append(unasked, fmt.Sprintf("%s (%s)", s.Name, reason))
		} else if !s.Answers {
			warn("the parent delegates to %s, which does not serve the zone: %s", s.Name, s.Error)
		}
	}

	out.Warnings = append(out.Warnings, nodes.redundancyWarnings(where, out.Servers)...)
	slices.Sort(out.Warnings)
	out.Warnings = slices.Compact(out.Warnings)
	switch {
	case len(out.Warnings) > 0:
		out.State = dnszone.DelegationWarnings
	case len(unasked) > 0:
		out.State = dnszone.DelegationUnknown
		out.Problem = "this node cannot send a query to " + strings.Join(unasked, ", ")
	default:
		out.State = dnszone.DelegationOK
	}
}
