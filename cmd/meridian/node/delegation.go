package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/rollover"
	"github.com/meridian-gtm/meridian/policy/zonefile"
	"github.com/meridian-gtm/meridian/probes"
)

const (
	delegationWithin = 5 * time.Second
	askWithin        = 1500 * time.Millisecond
	maxParents       = 4  // the most parent servers to query
	maxNameservers   = 32 // the most servers of the zone to query
	maxDelegations   = 4  // the most concurrent checks
)

// delegator sends queries to other DNS servers. It checks each address against the rules for probes just before
// connecting (S-16). Configured resolvers are exempt, because the operator chose them.
type delegator struct {
	guard  probes.Guard
	system []string // recursive resolvers, as HOST:PORT
	port   string   // of nameservers; 53 except in tests
	rrsigs bool     // set the DO bit, to get signatures
	failed func()   // called for each query that no server answers; may be nil
}

// delegationChecker checks the delegations of the cluster's zones, a limited number at a time.
type delegationChecker struct {
	state       func() *policy.State
	guard       probes.Guard // restricts the servers that may be queried
	queryFailed func()       // called for each query that no server answers

	running atomic.Int32
}

// Delegation checks how a zone's parent delegates it, and whether the delegated servers serve it.
func (n *delegationChecker) Delegation(ctx context.Context, zone policy.Name, resolver netip.Addr) (policy.Delegation, error) {
	z, ok := n.state().Zones.Get(zone.Key())
	if !ok {
		return policy.Delegation{}, policy.Errorf(policy.NotFound, "there is no zone %q", zone)
	}
	if n.running.Add(1) > maxDelegations {
		n.running.Add(-1)
		return policy.Delegation{}, policy.Errorf(policy.TooMany, "the limit of %d concurrent delegation checks is reached; try again", maxDelegations)
	}
	defer n.running.Add(-1)
	d := delegationCheck{delegator: delegator{guard: n.guard, port: "53", system: systemResolvers(), failed: n.queryFailed}}
	signing := n.state().SigningOf(zone.Key())
	d.signed = signing != nil || n.state().Presigned(z)
	out := d.look(ctx, z, resolver)
	if status := rollover.Describe(signing); status.DSWithoutKey && status.Action != "" {
		out.State, out.Warnings = policy.DelegationWrong, append(out.Warnings, status.Action)
	}
	judgeServers(&out, addressesOf(nodesOf(n.state(), "")))
	return out, nil
}

// delegationCheck is one check of one zone.
type delegationCheck struct {
	delegator
	signed bool // the zone is served with signatures
}

// look compares the parent's delegation with the zone's own records. If resolver is valid, it replaces the system's
// resolvers.
func (d *delegationCheck) look(ctx context.Context, z *policy.Zone, resolver netip.Addr) policy.Delegation {
	ctx, cancel := context.WithTimeout(ctx, delegationWithin)
	defer cancel()
	out := policy.Delegation{Zone: z.Name.String(), Wanted: wantedNS(z), Parents: []policy.ParentServer{}, Servers: []policy.DelegatedServer{}, Warnings: []string{}}
	via := d.system
	check := false // the system's resolvers may have loopback or private addresses
	if resolver.IsValid() {
		via, check = d.at([]string{resolver.String()}), true
	}
	ask := func(name string, typ uint16) (*dns.Msg, error) { return d.ask(ctx, via, check, true, name, typ) }
	labels := dns.SplitDomainName(z.Name.FQDN())
	parent, hosts := "", []string(nil)
	for i := 1; i <= len(labels); i++ { // find the closest enclosing zone
		name := dns.Fqdn(strings.Join(labels[i:], "."))
		m, err := ask(name, dns.TypeNS)
		if err != nil {
			out.State, out.Problem = policy.DelegationUnknown, fmt.Sprintf("no resolver responds (%v); set one with resolver=ADDRESS, or check from a machine with network access", err)
			return out
		}
		for _, rr := range m.Answer {
			if ns, ok := rr.(*dns.NS); ok && strings.EqualFold(rr.Header().Name, name) {
				parent, hosts = name, append(hosts, ns.Ns)
			}
		}
		if parent != "" {
			break
		}
	}
	if out.Parent = strings.TrimSuffix(parent, "."); parent == "" {
		out.State, out.Problem = policy.DelegationUnknown, "this resolver cannot find the parent zone"
		return out
	}
	slices.Sort(hosts)
	d.askParents(ctx, &out, z.Name.FQDN(), hosts[:min(len(hosts), maxParents)], ask)
	d.askServers(ctx, &out, z.Name.FQDN(), ask)
	judgeDelegation(&out, d.signed)
	return out
}

// wantedNS returns the sorted targets of the NS records at a zone's apex.
func wantedNS(z *policy.Zone) []string {
	list := []string{}
	if o, ok := z.Owners.Get(z.Name.Key()); ok {
		if set := o.Find(dns.TypeNS); set != nil {
			for _, data := range set.Data {
				if text, err := zonefile.FormatRData(dns.TypeNS, data); err == nil {
					list = append(list, tidy(text))
				}
			}
		}
	}
	slices.Sort(list)
	return list
}

// tidy returns name in lower case, without the trailing dot.
func tidy(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) }

// addresses resolves a host's A and AAAA records with the given query function, ignoring errors.
func addresses(ask func(string, uint16) (*dns.Msg, error), host string) (list []string) {
	for _, typ := range []uint16{dns.TypeA, dns.TypeAAAA} {
		m, err := ask(host, typ)
		if err != nil {
			continue
		}
		for _, rr := range m.Answer {
			switch rr := rr.(type) {
			case *dns.A:
				list = append(list, rr.A.String())
			case *dns.AAAA:
				list = append(list, rr.AAAA.String())
			}
		}
	}
	return list
}

// askParents asks each of the parent's servers for the zone's NS records, glue and DS records.
func (d *delegationCheck) askParents(ctx context.Context, out *policy.Delegation, zone string, hosts []string, ask func(string, uint16) (*dns.Msg, error)) {
	out.Parents = make([]policy.ParentServer, len(hosts))
	var all sync.WaitGroup
	for i, host := range hosts {
		all.Go(func() {
			p := &out.Parents[i]
			*p = policy.ParentServer{Name: tidy(host), NS: []string{}, DS: []string{}, Glue: map[string][]string{}}
			to := addresses(ask, host)
			m, err := d.ask(ctx, d.at(to), true, false, zone, dns.TypeNS)
			if err != nil {
				p.Error = err.Error()
				return
			}
			for _, rr := range append(m.Answer, m.Ns...) {
				if ns, ok := rr.(*dns.NS); ok && strings.EqualFold(rr.Header().Name, zone) {
					p.NS = append(p.NS, tidy(ns.Ns))
				}
			}
			slices.Sort(p.NS)
			p.NS = slices.Compact(p.NS)
			for _, rr := range m.Extra {
				name := tidy(rr.Header().Name)
				switch rr := rr.(type) {
				case *dns.A:
					p.Glue[name] = append(p.Glue[name], rr.A.String())
				case *dns.AAAA:
					p.Glue[name] = append(p.Glue[name], rr.AAAA.String())
				}
			}
			if m, err := d.ask(ctx, d.at(to), true, false, zone, dns.TypeDS); err == nil {
				for _, rr := range m.Answer {
					if ds, ok := rr.(*dns.DS); ok {
						p.DS = append(p.DS, fmt.Sprintf("%d %d %d %s", ds.KeyTag, ds.Algorithm, ds.DigestType, strings.ToUpper(ds.Digest)))
					}
				}
			}
		})
	}
	all.Wait()
}

// askServers asks each delegated server for the zone's SOA record, to see whether it is authoritative.
func (d *delegationCheck) askServers(ctx context.Context, out *policy.Delegation, zone string, ask func(string, uint16) (*dns.Msg, error)) {
	glue := map[string][]string{}
	var names []string
	for _, p := range out.Parents {
		names = append(names, p.NS...)
		for name, list := range p.Glue {
			glue[name] = list
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	out.Servers = make([]policy.DelegatedServer, min(len(names), maxNameservers))
	if len(names) > maxNameservers {
		out.Warnings = append(out.Warnings, fmt.Sprintf("the parent lists %d nameservers, and only the first %d were checked", len(names), maxNameservers))
	}
	var all sync.WaitGroup
	for i := range out.Servers {
		all.Go(func() {
			s := &out.Servers[i]
			*s = policy.DelegatedServer{Name: names[i], Addresses: glue[names[i]]}
			if len(s.Addresses) == 0 {
				s.Addresses = addresses(ask, dns.Fqdn(names[i]))
			}
			s.Addresses = append([]string{}, s.Addresses...)
			m, err := d.ask(ctx, d.at(s.Addresses), true, false, zone, dns.TypeSOA)
			switch {
			case err != nil:
				s.Error = err.Error()
			case !m.Authoritative || len(m.Answer) == 0:
				s.Error = fmt.Sprintf("it returns %s and is not authoritative for the zone", dns.RcodeToString[m.Rcode])
			default:
				s.Answers = true
				if soa, ok := m.Answer[0].(*dns.SOA); ok {
					s.Serial = soa.Serial
				}
			}
		})
	}
	all.Wait()
}

// judgeDelegation sets a delegation's state and warnings from the collected responses. signed reports whether the zone
// is served with signatures.
func judgeDelegation(out *policy.Delegation, signed bool) {
	warn := func(format string, args ...any) { out.Warnings = append(out.Warnings, fmt.Sprintf(format, args...)) }
	told := 0
	for _, p := range out.Parents {
		if p.Error != "" {
			continue
		}
		told++
		if len(p.NS) == 0 {
			warn("%s does not delegate %s: give the registrar the nameservers %s", p.Name, out.Zone, strings.Join(out.Wanted, ", "))
			continue
		}
		for _, ns := range out.Wanted {
			if !slices.Contains(p.NS, ns) {
				warn("%s does not list %s, which is in the zone's NS records: add it at the registrar, or remove it from the zone", p.Name, ns)
			}
			if (ns == out.Zone || strings.HasSuffix(ns, "."+out.Zone)) && slices.Contains(p.NS, ns) && len(p.Glue[ns]) == 0 {
				warn("%s has no glue for the in-zone nameserver %s: add its addresses at the registrar", p.Name, ns)
			}
		}
		for _, ns := range p.NS {
			if !slices.Contains(out.Wanted, ns) {
				warn("%s lists %s, which is not in the zone's NS records: remove it at the registrar, or add it to the zone", p.Name, ns)
			}
		}
		if len(p.DS) > 0 && !signed {
			warn("%s has DS records, but the zone is unsigned here, so validating resolvers reject it; import its keys (meridian zone key import), or remove the DS records at the registrar", p.Name)
		}
	}
	if told == 0 {
		out.State, out.Problem = policy.DelegationUnknown, "no server of the parent zone responds; check from a machine with network access"
		return
	}
	for _, s := range out.Servers {
		if !s.Answers {
			warn("the parent delegates to %s, which does not serve the zone: %s", s.Name, s.Error)
		}
	}
	slices.Sort(out.Warnings)
	out.Warnings = slices.Compact(out.Warnings)
	if out.State = policy.DelegationOK; len(out.Warnings) > 0 {
		out.State = policy.DelegationWrong
	}
}

// at adds the nameserver port to each address.
func (d *delegator) at(addresses []string) (list []string) {
	for _, a := range addresses {
		list = append(list, net.JoinHostPort(a, d.port))
	}
	return list
}

// ask queries up to three servers in turn, and returns the first response. It retries over TCP after a truncated one.
// If guarded is set, the addresses must pass the guard.
func (d *delegator) ask(ctx context.Context, servers []string, check, recurse bool, name string, typ uint16) (m *dns.Msg, err error) {
	err = errors.New("it has no address")
	dialer := &net.Dialer{Control: func(_, address string, _ syscall.RawConn) error {
		to, err := netip.ParseAddrPort(address)
		if err == nil && check {
			err = d.guard.Check(to)
		}
		return err
	}}
	q := new(dns.Msg).SetQuestion(name, typ)
	q.RecursionDesired = recurse
	q.SetEdns0(1232, d.rrsigs)
	for _, server := range servers[:min(len(servers), 3)] {
		for _, network := range []string{"udp", "tcp"} {
			limited, cancel := context.WithTimeout(ctx, askWithin)
			client := dns.Client{Net: network, Dialer: dialer, Timeout: askWithin, UDPSize: 1232}
			m, _, err = client.ExchangeContext(limited, q, server)
			cancel()
			if err != nil || !m.Truncated {
				break
			}
		}
		if err == nil {
			return m, nil
		}
	}
	if d.failed != nil {
		d.failed()
	}
	return nil, err
}
