package suggest

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	zoneTTL = 3600
	// soaNumbers are the serial, and the refresh, retry, expiry and negative caching times.
	soaNumbers = "1 3600 900 1209600 60"
)

// A nameserver is the target of an NS record, with one of its addresses if that is known.
type nameserver struct {
	name    dnszone.Name
	address netip.Addr
}

// Zone returns a new zone with an SOA record, and by default an NS record and an address for each node that is not
// an edge.
func Zone(c Cluster, in api.ZoneOutline) (*api.ZoneSuggestion, error) {
	zone, problems := buildZone(c, in)
	return zone, problems.Err("the zone cannot be created")
}

func buildZone(c Cluster, in api.ZoneOutline) (_ *api.ZoneSuggestion, p apierr.Problems) {
	apex, ok := dnszone.ParseHostname(in.Name)
	if !ok {
		p.Add("/name", "%q is not the name of a zone; write it like gtm.example.com", in.Name)
		return nil, p
	}
	if c.State.Zones.Has(apex.Key()) {
		p.Add("/name", "zone %s exists already; edit its records, or choose another name", apex)
	}

	contact, ok := parseContact(cmp.Or(strings.TrimSpace(in.Contact), "hostmaster@"+apex.String()))
	if !ok {
		p.Add("/contact", "the contact must be an e-mail address that fits in a DNS name, such as hostmaster@example.com")
	}

	out := &api.ZoneSuggestion{Name: apex.String(), Warnings: []string{}}
	servers := parseNameservers(apex, in.Nameservers, &p)
	if len(in.Nameservers) == 0 {
		servers, out.Warnings = nodeNameservers(apex, c.Members(), &p)
	}
	if len(p) > 0 {
		return nil, p
	}

	if isRegistered(apex) {
		out.Warnings = append(out.Warnings, fmt.Sprintf("%s is a whole domain, so once it is delegated, its mail and other "+
			"names work only if you have added their records here; to keep your DNS provider, use names under gtm.%[1]s", apex))
	}

	soa := fmt.Sprintf("%s %s %s", servers[0].name.FQDN(), contact.FQDN(), soaNumbers)
	sets := append(addRecord(nil, apex, "SOA", soa), nameserverRecords(apex, servers, apex)...)
	out.Text = strings.Join(recordLines(sets), "\n") + "\n"
	out.Changes = []api.ChangeItem{{IfMatch: new(uint64(0)), PutZone: &api.ZonePut{Zone: out.Name, Rrsets: sets}}}
	out.Steps = []api.ProviderStep{
		{Text: "If other names under " + out.Name + " are in use, add them to the zone first, or they stop resolving."},
		delegationStep(c.State, "To delegate "+out.Name, apex, servers),
	}
	return out, nil
}

var mailboxPattern = regexp.MustCompile(`^[\w.+-]+$`)

// parseContact converts an e-mail address to the name that stands for it in an SOA record (RFC 1035, section 8).
func parseContact(text string) (dnszone.Name, bool) {
	mailbox, rest, _ := strings.Cut(text, "@")
	domain, ok := dnszone.ParseHostname(rest)
	if !ok || !mailboxPattern.MatchString(mailbox) {
		return "", false
	}

	name, err := dnszone.ParseName(strings.ReplaceAll(mailbox, ".", `\.`) + "." + domain.String())
	return name, err == nil
}

// parseNameservers parses items of the form NAME or NAME=ADDRESS. A name of one label is relative to the apex.
func parseNameservers(apex dnszone.Name, items []string, p *apierr.Problems) (list []nameserver) {
	if len(items) > maxServers {
		p.Add("/nameservers", "there are %d nameservers; the limit is %d", len(items), maxServers)
		return nil
	}

	for i, item := range items {
		at := fmt.Sprintf("/nameservers/%d", i)
		host, rest, hasAddress := strings.Cut(item, "=")
		if !strings.Contains(host, ".") {
			host = strings.TrimSpace(host) + "." + apex.String()
		}

		name, nameOK := dnszone.ParseHostname(host)
		address, addressOK := parseAddress(rest)
		switch {
		case !nameOK || hasAddress != addressOK:
			p.Add(at, "%q is not a nameserver; write it like ns1.example.net or ns1.%s=192.0.2.53", item, apex)
		case name.Under(apex) && !hasAddress:
			p.Add(at, "the nameserver %s is inside the zone, so it needs an address; write %s=ADDRESS", name, name)
		}
		list = append(list, nameserver{name, address})
	}
	return list
}

// nameserverLabels returns ns1, ns2 and so on, because a node's label need not be a DNS label, and may be wanted for a
// service. A node that has such a label keeps it, and so does an edge among the members.
func nameserverLabels(nodes, members []policy.MemberStatus) (labels []string) {
	for _, m := range nodes {
		labels = append(labels, m.Node)
	}

	taken := func(label string) bool {
		return slices.Contains(labels, label) || slices.ContainsFunc(members, func(m policy.MemberStatus) bool { return m.Edge && m.Node == label })
	}

	for i := range labels {
		for n := 1; !policy.IsNumberedLabel(labels[i]); n++ {
			if label := fmt.Sprint("ns", n); !taken(label) {
				labels[i] = label
			}
		}
	}
	return labels
}

// nodeNameservers returns a nameserver for each node but the edges, and warns of those that resolvers may not reach.
func nodeNameservers(apex dnszone.Name, members []policy.MemberStatus, p *apierr.Problems) ([]nameserver, []string) {
	nodes := slices.DeleteFunc(slices.Clone(members), func(m policy.MemberStatus) bool { return m.DNSAddress == "" || m.Edge })
	slices.SortFunc(nodes, func(a, b policy.MemberStatus) int { return strings.Compare(a.Node, b.Node) })

	switch {
	case len(nodes) > 0:
	case slices.ContainsFunc(members, func(m policy.MemberStatus) bool { return m.Edge }):
		p.Add("/nameservers", "only edges serve DNS, and they are not listed by default; name the zone's nameservers yourself")
	default:
		p.Add("/nameservers", "no node serves DNS; set dns.listen, or name the zone's nameservers yourself")
	}

	var items, hidden []string
	labels := nameserverLabels(nodes, members)
	for i, m := range nodes {
		host, port, _ := net.SplitHostPort(m.DNSAddress)
		public := false
		if a, ok := parseAddress(host); ok {
			items = append(items, labels[i]+"="+host)
			public = a.IsGlobalUnicast() && !policy.IsPrivateAddress(a)
		} else if name, ok := dnszone.ParseHostname(host); ok && name.IsLocal() {
			p.Add("/nameservers", "node %s is known only as %s, which other resolvers cannot look up; name the zone's nameservers "+
				"yourself, as in meridian zone create %s --nameserver ns1=ADDRESS. Under Helm, that is the address of the Service "+
				"whose name ends in -dns", m.Node, name, apex)
			return nil, nil
		} else if ok && !name.Under(apex) {
			items = append(items, name.FQDN())
			public = isPublic(name)
		} else {
			p.Add("/nameservers", "the IP address of node %s (%s) is not known; set its dns.advertise, "+
				"or name the zone's nameservers yourself", m.Node, host)
		}

		if !public || port != "53" {
			hidden = append(hidden, m.Node+" at "+m.DNSAddress)
		}
	}

	warnings := []string{}
	if len(hidden) > 0 {
		warnings = append(warnings, "public resolvers cannot query "+strings.Join(hidden, ", ")+"; unless the zone is internal, "+
			"its nameservers need public addresses with port 53, which a node declares in dns.advertise "+
			"(--public-address of meridian init and join)")
	}
	return parseNameservers(apex, items, p), warnings
}

// nameserverRecords returns a zone's NS records, and the addresses of the nameservers at or below within.
func nameserverRecords(apex dnszone.Name, servers []nameserver, within dnszone.Name) (sets []api.RRset) {
	for _, s := range servers {
		sets = addRecord(sets, apex, "NS", s.name.FQDN())
		switch {
		case !s.name.Under(within):
		case s.address.Is4():
			sets = addRecord(sets, s.name, "A", s.address.String())
		case s.address.Is6():
			sets = addRecord(sets, s.name, "AAAA", s.address.String())
		}
	}
	return sets
}

// addRecord adds a record to its RRset, unless it is there already.
func addRecord(sets []api.RRset, name dnszone.Name, typ, data string) []api.RRset {
	i := slices.IndexFunc(sets, func(s api.RRset) bool { return s.Name == name.FQDN() && s.Type == typ })
	if i < 0 {
		return append(sets, api.RRset{Name: name.FQDN(), Type: typ, Ttl: zoneTTL, Records: []string{data}})
	}

	if !slices.Contains(sets[i].Records, data) {
		sets[i].Records = append(sets[i].Records, data)
	}
	return sets
}

// recordLines returns RRsets as the lines of a master file.
func recordLines(sets []api.RRset) (lines []string) {
	for _, s := range sets {
		for _, data := range s.Records {
			lines = append(lines, fmt.Sprintf("%s %d %s %s", s.Name, s.Ttl, s.Type, data))
		}
	}
	return lines
}
