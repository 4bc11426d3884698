package assess

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Nameservers compares the zones' nameservers with the nodes. It knows only the cluster's own records. A host that no
// node ever had is never wrong, because it may be another provider, a load balancer or an anycast address.
type Nameservers struct {
	Stale []StaleNameserver

	state    *policy.State
	nodes    map[string]policy.Member // by label: those that serve DNS
	holders  map[string][]string      // by host: the labels of the nodes that have it
	unlisted map[omission][]dnszone.Name
	local    []dnszone.Name // the zones with a nameserver that other resolvers cannot look up
}

// A StaleNameserver is a zone's nameserver at a former address of a node.
type StaleNameserver struct {
	Zone, Name dnszone.Name
	Host       string
	Node       string     // the label of the node that had Host, or that the name suggests; "" if unknown
	To         netip.Addr // what replaces Host, if that is clear
	Guessed    bool       // it comes from a backup that does not say where the nodes were

	Severity policy.Severity
}

// An omission describes the nodes that a zone leaves out.
type omission struct {
	nodes string // their labels, separated by spaces
	sole  string // the node to which all nameservers lead, if there is one
}

// NameserversOf judges the nameservers of all zones.
func NameserversOf(s *policy.State) *Nameservers {
	v := &Nameservers{state: s, nodes: map[string]policy.Member{}, holders: map[string][]string{}, unlisted: map[omission][]dnszone.Name{}}
	for _, m := range s.Members.All {
		for _, host := range m.DNSHosts() {
			v.nodes[m.Node] = m
			v.holders[host] = append(v.holders[host], m.Node)
		}
	}

	for _, z := range s.Zones.All {
		v.judgeZone(z)
	}

	v.dropRivalGuesses()
	return v
}

// dropRivalGuesses leaves it to the user to choose if several restored addresses seem to have been the same node's.
func (v *Nameservers) dropRivalGuesses() {
	hosts, disputed := map[netip.Addr]string{}, map[netip.Addr]bool{}
	for _, s := range v.Stale {
		if s.Guessed {
			disputed[s.To] = disputed[s.To] || (hosts[s.To] != "" && hosts[s.To] != s.Host)
			hosts[s.To] = s.Host
		}
	}

	for i, s := range v.Stale {
		if s.Guessed && disputed[s.To] {
			v.Stale[i].To = netip.Addr{}
		}
	}
}

// Node returns the node with a label, if it serves DNS.
func (v *Nameservers) Node(label string) (policy.Member, bool) {
	m, ok := v.nodes[label]
	return m, ok
}

// Behind returns the sorted labels of the nodes to which some nameservers lead. An anycast address leads to several.
func (v *Nameservers) Behind(servers ...policy.Nameserver) (labels []string) {
	for _, n := range servers {
		for _, host := range n.Hosts() {
			labels = append(labels, v.holders[host]...)
		}
	}

	slices.Sort(labels)
	return slices.Compact(labels)
}

func (v *Nameservers) judgeZone(z *dnszone.Zone) {
	servers := v.state.Nameservers(z, z.Name)
	listed := v.Behind(servers...)
	if !z.Name.IsLocal() && slices.ContainsFunc(servers, isLocalNameserver) {
		v.local = append(v.local, z.Name)
	}

	noClue := len(listed) == 0 && !slices.ContainsFunc(servers, v.namedLikeNode) // any of them may have been a node
	mentioned := slices.Clone(listed)
	for _, n := range servers {
		for _, host := range v.hostsWithGlue(n) {
			stale, ok := v.judgeHost(n, host, listed)
			if ok && (!stale.Guessed || v.namedLikeNode(n) || noClue) {
				stale.Zone = z.Name
				v.Stale = append(v.Stale, stale)
				mentioned = append(mentioned, stale.Node)
			}
		}
	}

	if len(listed) > 0 {
		v.findUnlisted(z.Name, servers, mentioned)
	}
}

// isLocalNameserver reports whether a nameserver has a local name to which the cluster's own zones give no address.
func isLocalNameserver(n policy.Nameserver) bool { return len(n.Addresses) == 0 && n.Name.IsLocal() }

// hostsWithGlue returns a nameserver's hosts, and its glue in the enclosing zones that the cluster serves.
func (v *Nameservers) hostsWithGlue(n policy.Nameserver) []string {
	hosts := n.Hosts()
	for z := v.state.ZoneFor(n.Name); z != nil; z = v.state.ZoneFor(z.Name.Parent()) {
		for _, a := range z.AddressesOf(n.Name) {
			hosts = append(hosts, a.String())
		}
	}

	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// namedLikeNode reports whether a nameserver in the cluster's zones has a node's label, or one that new zones use.
func (v *Nameservers) namedLikeNode(n policy.Nameserver) bool {
	_, named := v.nodes[n.Name.FirstLabel()]
	return len(n.Addresses) > 0 && (named || policy.IsNumberedLabel(n.Name.FirstLabel()))
}

// judgeHost reports whether a host of a nameserver is stale. listed holds the nodes to which its zone leads.
func (v *Nameservers) judgeHost(n policy.Nameserver, host string, listed []string) (StaleNameserver, bool) {
	former, ok := v.state.FormerAddresses.Get(host)
	if !ok || len(v.holders[host]) > 0 || former.Kind == policy.FormerKept {
		return StaleNameserver{}, false
	}

	stale := StaleNameserver{Name: n.Name, Host: host, Node: former.Node, Severity: NameserverMoved.Kind().Severity}
	m, present := v.nodes[former.Node]
	old, err := netip.ParseAddr(host)
	switch {
	case err != nil: // a hostname, which may have followed its node
		return stale, !present && len(v.Behind(n)) == 0
	case former.Kind == policy.FormerShared: // anycast, or a floating address that two nodes claimed for a while
		stale.Severity = policy.SeverityNote
		return stale, true
	case former.Kind == policy.FormerRestored:
		return v.judgeRestored(stale, n, old, listed), true
	}

	stale.To = v.successor(m, old, former.Kind == policy.FormerAdvertised)
	if former.Kind == policy.FormerListener && !stale.To.IsValid() && m.ListensEverywhere() {
		stale.Severity = policy.SeverityNote // the node may still have it
	}
	return stale, true
}

// judgeRestored is judgeHost for an address that may never have been a node's, so only the nameserver's name can tell.
func (v *Nameservers) judgeRestored(stale StaleNameserver, n policy.Nameserver, old netip.Addr, listed []string) StaleNameserver {
	stale.Guessed = true
	label := n.Name.FirstLabel()
	m, named := v.nodes[label]

	switch {
	case named && !slices.Contains(listed, label) && !mayHide(m, old):
		stale.Node = label
		stale.To = v.successor(m, old, true)
	case named || len(listed) > 0 || !policy.IsNumberedLabel(label):
		stale.Severity = policy.SeverityNote
	}
	return stale
}

// successor returns the address of a node that takes the place of a former one, or the zero address if that is not
// clear. A private address never replaces a public one, because the node may be behind NAT.
func (v *Nameservers) successor(m policy.Member, old netip.Addr, wasAdvertised bool) netip.Addr {
	var main netip.Addr
	var others []netip.Addr
	for _, host := range m.DNSHosts() {
		switch a, err := netip.ParseAddr(host); {
		case err != nil || a.Is4() != old.Is4() || a.IsGlobalUnicast() != old.IsGlobalUnicast():
		case host == policy.HostOf(m.DNSAddress):
			main = a
		case policy.IsPrivateAddress(a) == policy.IsPrivateAddress(old) && len(v.holders[host]) == 1:
			others = append(others, a)
		}
	}

	switch {
	case wasAdvertised && main.IsValid() && policy.IsPrivateAddress(main) == policy.IsPrivateAddress(old):
		return main
	case len(others) == 1:
		return others[0]
	case wasAdvertised && !policy.IsPrivateAddress(main):
		return main
	}
	return netip.Addr{}
}

// mayHide reports whether an address may lead to a node that does not declare it, through its hostname or NAT.
func mayHide(m policy.Member, a netip.Addr) bool {
	own, err := netip.ParseAddrPort(m.DNSAddress)
	return err != nil || (policy.IsPrivateAddress(own.Addr()) && !policy.IsPrivateAddress(a))
}

// findUnlisted records the nodes to which none of a zone's nameservers can lead, apart from those mentioned and
// the edges, which are usually behind an anycast address.
func (v *Nameservers) findUnlisted(zone dnszone.Name, servers []policy.Nameserver, mentioned []string) {
	var addresses []netip.Addr // those of no known node
	var labels []string        // the first labels of the nameservers whose addresses are unknown
	for _, n := range servers {
		if len(v.holders[n.Name.String()]) > 0 {
			continue
		}
		if len(n.Addresses) == 0 {
			labels = append(labels, n.Name.FirstLabel())
		}

		for _, a := range n.Addresses {
			if len(v.holders[a.String()]) == 0 {
				addresses = append(addresses, a)
			}
		}
	}

	var missing []string
	for label, m := range v.nodes {
		hidden := slices.ContainsFunc(addresses, func(a netip.Addr) bool {
			former, _ := v.state.FormerAddresses.Get(a.String())
			return mayHide(m, a) || (former.Kind == policy.FormerKept && former.Node == label)
		})
		if !m.Edge && !hidden && !slices.Contains(mentioned, label) && !slices.Contains(labels, label) {
			missing = append(missing, label)
		}
	}
	if len(missing) == 0 {
		return
	}

	slices.Sort(missing)
	o := omission{nodes: strings.Join(missing, " ")}
	if len(mentioned) == 1 && len(addresses)+len(labels) == 0 {
		o.sole = mentioned[0]
	}
	v.unlisted[o] = append(v.unlisted[o], zone)
}
