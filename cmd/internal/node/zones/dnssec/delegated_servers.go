package dnssec

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/dnsquery"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// maxVerifications limits the signatures that one response can make the leader verify.
const maxVerifications = 32

// referral is a parent's delegation of a zone.
type referral struct {
	glue    map[string][]string // has an entry for each nameserver, even one without addresses
	ttl     uint32
	problem string // why nameservers may be missing
}

// addressCheck is what one address of a delegated server answers.
type addressCheck struct {
	addr    netip.AddrPort
	keys    rollover.ServedKeys
	ttl     uint32 // of the NS records
	failure string
}

// checkDelegation finds the servers that a zone's parent delegates to. If judge is set, it also reports those whose
// answers would fail validation after the current step.
func (i *signingInspector) checkDelegation(ctx context.Context, state *policy.State, z *dnszone.Zone, s *zonesign.Signing, judge bool) *zonesign.DelegationView {
	settings, c := s.Policy.ParentOrDefault(), i.clientFor(s.Policy)
	if settings.None {
		return &zonesign.DelegationView{}
	}

	var r referral
	if own := rollover.OwnParent(state, s.Zone); own != nil && len(settings.Servers) == 0 {
		r = ownReferral(state, own, s.Zone)
	} else {
		r = c.referral(ctx)
	}

	view := c.checkServers(ctx, r, s, i.Wall())
	if set := z.Owner(z.Name).Find(dnszone.TypeNS); set != nil {
		view.TTL = max(view.TTL, set.TTL)
	}

	if !judge {
		for n := range view.Servers {
			view.Servers[n].Fault = ""
		}
	}
	return view
}

// ownReferral reads a delegation from a parent in this cluster. It leaves out the parent's own nameservers, which are
// this cluster and its secondaries.
func ownReferral(state *policy.State, parent *dnszone.Zone, zone dnszone.Name) referral {
	r, own := referral{glue: map[string][]string{}}, dnsquery.ApexNameservers(parent)
	owner := parent.Owner(zone)
	if owner == nil || owner.Find(dnszone.TypeNS) == nil {
		return r
	}

	set := owner.Find(dnszone.TypeNS)
	r.ttl = set.TTL
	for _, host := range nameserverNames(set.Data) {
		if name, err := dnszone.ParseName(host); err == nil && !slices.Contains(own, host) {
			r.glue[host] = addressesIn(parent, name)
			if z := state.ZoneFor(name); z != nil && len(r.glue[host]) == 0 {
				r.glue[host] = addressesIn(z, name)
			}
		}
	}

	return r
}

// addressesIn returns the A and AAAA records of a name in z.
func addressesIn(z *dnszone.Zone, name dnszone.Name) (list []string) {
	for _, set := range cmp.Or(z.Owner(name), new(dnszone.Owner)).RRsets {
		for _, data := range set.Data {
			if addr, ok := netip.AddrFromSlice(data); ok && (set.Type == dnszone.TypeA || set.Type == dnszone.TypeAAAA) {
				list = append(list, addr.String())
			}
		}
	}
	return list
}

// nameserverNames returns the host names in the RDATA of NS records.
func nameserverNames(records [][]byte) (hosts []string) {
	for _, data := range records {
		if name, err := zonefile.FormatRData(dns.TypeNS, data); err == nil {
			hosts = append(hosts, dnsquery.NormalizeName(name))
		}
	}
	return hosts
}

// referral asks every server of the parent for the zone's delegation, and returns the union of their answers.
func (c *apexClient) referral(ctx context.Context) referral {
	r := referral{glue: map[string][]string{}}
	_, parents, err := c.findParent(ctx)
	if err != nil {
		r.problem = "cannot find the parent's nameservers: " + err.Error()
		return r
	}

	for _, a := range c.queryAll(ctx, parents, dns.TypeNS) {
		if a.failure != "" {
			r.problem = cmp.Or(r.problem, "the parent's server "+a.server+": "+a.failure)
		}

		r.ttl = max(r.ttl, a.ttl)
		for _, host := range nameserverNames(a.data) {
			addresses := r.glue[host]
			for _, rr := range a.additional {
				if h := rr.Header(); (h.Rrtype == dns.TypeA || h.Rrtype == dns.TypeAAAA) && dnsquery.NormalizeName(h.Name) == host {
					addresses = append(addresses, dns.Field(rr, 1))
					if dns.IsSubDomain(c.policy.Name.FQDN(), h.Name) { // other addresses are not part of this delegation
						r.ttl = max(r.ttl, min(h.Ttl, dnszone.MaxTTL))
					}
				}
			}
			r.glue[host] = addresses
		}
	}

	return r
}

// checkServers queries the servers of a referral, and judges their answers at the time now.
func (c *apexClient) checkServers(ctx context.Context, r referral, s *zonesign.Signing, now time.Time) *zonesign.DelegationView {
	view := &zonesign.DelegationView{TTL: r.ttl, Problem: r.problem}
	hosts := slices.Sorted(maps.Keys(r.glue))
	for n, host := range hosts {
		if n == dnsquery.MaxNameservers {
			view.Servers = append(view.Servers, zonesign.ServerCheck{Server: host, Error: fmt.Sprintf("the zone has more than %d nameservers", n)})
			hosts = hosts[:n]
			break
		}
		view.Servers = append(view.Servers, zonesign.ServerCheck{Server: host})
	}

	checks := make([][]addressCheck, len(hosts))
	var all sync.WaitGroup
	for n, host := range hosts {
		all.Go(func() { checks[n] = c.checkServer(ctx, &view.Servers[n], r.glue[host], rollover.KnownKeys(s), now) })
	}

	all.Wait()
	var served []rollover.ServedKeys
	for _, check := range slices.Concat(checks...) {
		served = append(served, check.keys)
	}

	faults := rollover.Faults(s, served)
	for n, list := range checks {
		view.Servers[n].Fault, faults = cmp.Or(faults[:len(list)]...), faults[len(list):]
	}
	return view
}

// checkServer queries each address of a server, fills in all of d but its Fault, and returns the answers. Like queryHost,
// it ignores an address family that fails altogether if the other works.
func (c *apexClient) checkServer(ctx context.Context, d *zonesign.ServerCheck, addresses []string, known [][]byte, now time.Time) []addressCheck {
	if len(addresses) == 0 {
		addresses = dnsquery.ResolveHost(func(name string, typ uint16) (*dns.Msg, error) { return c.resolve(ctx, name, typ) }, dns.Fqdn(d.Server))
	}

	addresses = slices.Compact(slices.Sorted(slices.Values(addresses)))
	switch {
	case len(addresses) == 0:
		d.Error = "cannot resolve its name"
		return nil
	case len(addresses) > maxServerAddresses:
		d.Error = fmt.Sprintf("it has %d addresses, and at most %d can be checked", len(addresses), maxServerAddresses)
		return nil
	}

	d.Addresses = addresses
	checks := make([]addressCheck, len(addresses))
	var all sync.WaitGroup
	for n, text := range addresses {
		addr, _ := netip.ParseAddrPort(net.JoinHostPort(text, c.Port)) // the guard rejects the zero address
		all.Go(func() { checks[n] = c.checkAddress(ctx, addr, known, now) })
	}

	all.Wait()
	answered := slices.DeleteFunc(slices.Clone(checks), func(a addressCheck) bool { return a.failure != "" })
	for n, check := range checks {
		sameFamily := func(a addressCheck) bool { return a.addr.Addr().Is4() == check.addr.Addr().Is4() }
		if check.failure != "" && (len(answered) == 0 || slices.ContainsFunc(answered, sameFamily)) {
			d.Error = cmp.Or(d.Error, addresses[n]+": "+check.failure)
		}
		d.TTL = max(d.TTL, check.ttl)
	}
	return answered
}

// checkAddress asks one address for the zone's DNSKEY and NS records, and verifies their signatures with its own keys
// and the known ones.
func (c *apexClient) checkAddress(ctx context.Context, addr netip.AddrPort, known [][]byte, now time.Time) addressCheck {
	check, asker := addressCheck{addr: addr}, *c
	asker.WantSignatures = true
	answers := map[uint16][]dns.RR{}
	for _, typ := range []uint16{dns.TypeDNSKEY, dns.TypeNS} {
		m, failure := asker.exchange(ctx, addr, typ)
		if failure == "" && !m.Authoritative {
			failure = "its answer is not authoritative"
		}

		check.failure = failure
		if failure != "" {
			return check
		}
		answers[typ] = slices.DeleteFunc(m.Answer, func(rr dns.RR) bool { return !ownedBy(rr, c.policy.Name) })
	}

	for _, rr := range answers[dns.TypeNS] {
		check.ttl = max(check.ttl, min(rr.Header().Ttl, dnszone.MaxTTL))
	}

	check.keys.Published, _, check.failure = c.recordsOf(answers[dns.TypeDNSKEY], dns.TypeDNSKEY)
	keys := slices.Concat(check.keys.Published, known)
	check.keys.KeySigners = signersOf(answers[dns.TypeDNSKEY], dns.TypeDNSKEY, check.keys.Published, now)
	check.keys.ZoneSigners = signersOf(answers[dns.TypeNS], dns.TypeNS, keys, now)
	return check
}

// signersOf returns those keys, given as RDATA, that have a valid signature over the records of one type in an answer.
func signersOf(answer []dns.RR, typ uint16, keys [][]byte, now time.Time) (signers [][]byte) {
	set := slices.DeleteFunc(slices.Clone(answer), func(rr dns.RR) bool { return rr.Header().Rrtype != typ })
	if len(set) == 0 {
		return nil
	}

	budget := maxVerifications
	for _, data := range keys {
		header := dns.RR_Header{Name: set[0].Header().Name, Rrtype: dns.TypeDNSKEY, Class: dns.ClassINET, Rdlength: uint16(len(data))}
		parsed, _, err := dns.UnpackRRWithHeader(header, data, 0)
		key, ok := parsed.(*dns.DNSKEY)
		if err != nil || !ok {
			continue
		}

		tag := key.KeyTag()
		for _, rr := range answer {
			sig, ok := rr.(*dns.RRSIG)
			if !ok || sig.TypeCovered != typ || sig.KeyTag != tag || !sig.ValidityPeriod(now) || budget == 0 {
				continue
			}

			budget--
			if sig.Verify(key, set) == nil {
				signers = append(signers, data)
				break
			}
		}
	}

	return signers
}
