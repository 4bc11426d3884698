package webtest

import (
	"context"
	"net/netip"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Delegation returns a delegation in which the parent lacks one of the zone's two nameservers.
func (n *Node) Delegation(_ context.Context, zone dnszone.Name, resolver netip.Addr) (dnszone.Delegation, error) {
	if !n.State().Zones.Has(zone.Key()) {
		return dnszone.Delegation{}, apierr.Errorf(apierr.NotFound, "there is no zone %q", zone)
	}
	return dnszone.Delegation{
		Zone: zone.String(), Parent: "com", State: dnszone.DelegationWarnings, Wanted: []string{"ns1.example.com", "ns2.example.com"},
		Parents:  []dnszone.ParentServer{{Name: "a.gtld-servers.net", NS: []string{"ns1.example.com"}, Glue: map[string][]string{"ns1.example.com": {"192.0.2.1"}}, DS: []string{}}},
		Servers:  []dnszone.DelegatedServer{{Name: "ns1.example.com", Addresses: []string{"192.0.2.1"}, Answers: true, Serial: 1}},
		Warnings: []string{"a.gtld-servers.net lacks ns2.example.com"},
	}, nil
}
