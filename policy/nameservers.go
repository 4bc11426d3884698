package policy

import (
	"net/netip"
	"regexp"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// A Nameserver is the target of an NS record.
type Nameserver struct {
	Name      dnszone.Name
	Addresses []netip.Addr // from the cluster's zones; none if the name is steered
}

// Hosts returns the nameserver's name and addresses in the form of [HostOf].
func (n Nameserver) Hosts() []string {
	hosts := []string{n.Name.String()}
	for _, a := range n.Addresses {
		hosts = append(hosts, a.String())
	}
	return hosts
}

// Nameservers returns the targets of a zone's NS records at a name, which is its apex or a delegation.
func (s *State) Nameservers(z *dnszone.Zone, at dnszone.Name) (list []Nameserver) {
	o := z.Owner(at)
	if o == nil || o.Find(dnszone.TypeNS) == nil {
		return nil
	}

	for _, data := range o.Find(dnszone.TypeNS).Data {
		n := Nameserver{Name: dnszone.NameFromRData(data)}
		if home := s.ZoneFor(n.Name); home != nil && !s.Services.Has(n.Name.String()) {
			n.Addresses = home.AddressesOf(n.Name)
		}
		list = append(list, n)
	}
	return list
}

var numberedLabel = regexp.MustCompile(`^ns\d+$`)

// IsNumberedLabel reports whether a label is one of ns1, ns2 and so on, which a new zone gives its nameservers.
func IsNumberedLabel(label string) bool { return numberedLabel.MatchString(label) }
