package suggest

import (
	"fmt"
	"strings"

	"golang.org/x/net/publicsuffix"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/web/api"
)

// aliasTTL is short, so that the CNAME record at the provider can be taken back quickly.
const aliasTTL = 60

// seePrepare leads to docs/start/prepare.md. The UI's Advice.tsx turns these words into a link.
const seePrepare = "see /docs/start/prepare on any node"

// seeCertificates is like seePrepare, for the steps to delegate a name's challenges.
const seeCertificates = "see /docs/zones/certificates#keep-certificates-renewing on any node"

// isRegistered reports whether a name is directly below a public suffix, as example.co.uk is.
func isRegistered(name dnszone.Name) bool {
	domain, _ := publicsuffix.EffectiveTLDPlusOne(name.String())
	return domain == name.String()
}

// isPublic reports whether a name is below a top-level domain of the Internet.
func isPublic(name dnszone.Name) bool {
	suffix, icann := publicsuffix.PublicSuffix(name.String())
	return icann || strings.Contains(suffix, ".")
}

// delegationStep returns the records that delegate a zone, and where to add them. purpose begins the sentence.
func delegationStep(s *policy.State, purpose string, apex dnszone.Name, servers []nameserver) api.ProviderStep {
	action := "add these records at your DNS provider"
	if parent := s.ZoneFor(apex.Parent()); parent != nil {
		action = "add these records to zone " + parent.Name.String()
	} else if isRegistered(apex) {
		action = "give your registrar these nameservers"
	}

	records := recordLines(nameserverRecords(apex, servers, dnszone.Root))
	return api.ProviderStep{Text: purpose + ", " + action + ":", Records: records}
}

// existingZoneStep is like delegationStep, for a zone that may have been delegated long ago.
func existingZoneStep(s *policy.State, z *dnszone.Zone) api.ProviderStep {
	if s.Fetched.Has(z.Name.Key()) {
		return api.ProviderStep{Text: fmt.Sprintf("%s is a secondary zone. Only the queries that reach your nodes are steered.", z.Name)}
	}

	var servers []nameserver
	for _, data := range z.Owner(z.Name).Find(dnszone.TypeNS).Data {
		name := dnszone.NameFromRData(data)
		servers = append(servers, nameserver{name: name})
		for _, a := range z.AddressesOf(name) {
			servers = append(servers, nameserver{name, a})
		}
	}
	return delegationStep(s, fmt.Sprintf("If %s is not delegated yet and these are your nodes", z.Name), z.Name, servers)
}

// certificateStep says how to keep renewing the certificates of host once it is steered.
func certificateStep(s *policy.State, host, apex dnszone.Name) api.ProviderStep {
	remedy := "switch to the DNS challenge"
	if !host.Under(apex) && !holdsChallenge(s, host) {
		remedy = fmt.Sprintf("delegate _acme-challenge.%s to your nodes and %s", host, remedy)
	}

	return api.ProviderStep{Text: fmt.Sprintf("Once %s is steered between servers, its certificates cannot be renewed by HTTP challenge, "+
		"which may reach the wrong one. If you use ACME, as with Let's Encrypt, %s; %s.", host, remedy, seeCertificates)}
}

// aliasSteps says how to send the clients of host, which is that of the health check, to a service with another name.
func aliasSteps(s *policy.State, host, service, apex dnszone.Name) []api.ProviderStep {
	if host == "" || host.Labels() < 2 || host == service || service.Wildcard() || len(s.SteeredBy(host)) > 0 {
		return nil
	}

	where, atApex := "at your DNS provider", isRegistered(host)
	if z := s.ZoneFor(host); z != nil {
		apex = z.Name
	}
	if host.Under(apex) {
		where, atApex = "in zone "+apex.String(), host == apex
	}

	if atApex {
		return []api.ProviderStep{{Text: fmt.Sprintf("%s cannot be a CNAME, because it is the apex of a zone. "+
			"To steer its clients, serve that zone here, and give a service that name.", host)}}
	}
	return []api.ProviderStep{{
		Text:    fmt.Sprintf("If clients use %s, wait until the delegation works, and replace its records %s with:", host, where),
		Records: []string{fmt.Sprintf("%s %d CNAME %s", host.FQDN(), aliasTTL, service.FQDN())},
	}}
}
