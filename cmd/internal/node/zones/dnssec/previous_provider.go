package dnssec

import (
	"bytes"
	"context"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/dnsquery"
	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

const (
	rrsigKeyTagOffset = 16 // offset of the key tag in the RDATA of an RRSIG record
	// roundTimeout limits each round of queries, so that a silent server leaves time for the next.
	roundTimeout = 2 * dnsquery.Timeout
)

// delegatedSignatures asks the servers that the parent delegates to for their signatures of some types at the apex.
// ok is false if the parent could not be asked, or lists too many servers to ask them all.
func (c *apexClient) delegatedSignatures(ctx context.Context, types ...uint16) (list []apexAnswer, ok bool) {
	if c.policy.ParentOrDefault().None {
		return nil, true
	}

	_, parents, err := c.findParent(ctx)
	if err != nil {
		return nil, false
	}

	round := func(servers []string, typ uint16) []apexAnswer {
		ctx, cancel := context.WithTimeout(ctx, roundTimeout)
		defer cancel()
		asker := *c
		asker.WantSignatures = typ != dns.TypeNS
		return asker.queryAll(ctx, servers, typ)
	}

	var hosts []string
	for _, a := range round(parents, dns.TypeNS) {
		ok = ok || a.failure == ""
		hosts = append(hosts, nameserverNames(a.data)...)
	}

	slices.Sort(hosts)
	hosts = slices.Compact(hosts)
	ok = ok && len(hosts) <= dnsquery.MaxNameservers
	for _, typ := range types {
		list = append(list, round(hosts[:min(len(hosts), dnsquery.MaxNameservers)], typ)...)
	}
	return list, ok
}

// signedOnly lists the servers that returned at least one signature for a record set, and only ones that match.
func signedOnly(answers []apexAnswer, match func(rrsig []byte) bool) (servers []string) {
	for _, a := range answers {
		if len(a.data) > 0 && !slices.ContainsFunc(a.data, func(rrsig []byte) bool { return !match(rrsig) }) {
			servers = append(servers, a.server)
		}
	}
	slices.Sort(servers)
	return slices.Compact(servers)
}

// ServersNeeding lists the delegated servers of a zone that are seen to sign only with keys that have the given tags.
func (svc *Service) ServersNeeding(ctx context.Context, s *zonesign.Signing, tags []uint16) []string {
	ctx, cancel := context.WithTimeout(ctx, 3*roundTimeout)
	defer cancel()
	answers, _ := svc.clientFor(s.Policy).delegatedSignatures(ctx, dns.TypeSOA, dns.TypeDNSKEY)
	return signedOnly(answers, func(rrsig []byte) bool {
		return len(rrsig) >= rrsigKeyTagOffset+2 && slices.Contains(tags, binary.BigEndian.Uint16(rrsig[rrsigKeyTagOffset:]))
	})
}

// stillDelegated begins the entry of zonesign.Wait.Behind for a zone whose delegation has not moved away yet.
const stillDelegated = "the parent to stop delegating to "

// holdForDelegation returns behind, or a reason to keep waiting if the parent still delegates to this cluster or its
// secondaries.
func (i *signingInspector) holdForDelegation(ctx context.Context, state *policy.State, s *zonesign.Signing, behind []string) []string {
	var ours []string
	if len(s.Wait.Behind) > 0 {
		if names, ok := strings.CutPrefix(s.Wait.Behind[0], stillDelegated); ok {
			ours = strings.Split(names, ", ")
		}
	}

	if answers, ok := i.clientFor(s.Policy).delegatedSignatures(ctx, dns.TypeSOA); ok {
		own := append(i.soaSignatures(state, s), i.soaSignatures(i.State(), s)...) // the serial may have changed meanwhile
		ours = ownServers(answers, own, ours)
	}
	if len(ours) == 0 {
		return behind
	}
	return []string{stillDelegated + strings.Join(ours, ", "), "and for all nameservers"}
}

// ownServers picks this cluster's servers from those that the parent delegates to. Their addresses may be translated,
// so they are known by their signatures, which are deterministic. One that cannot be judged counts as it did before.
func ownServers(answers []apexAnswer, own [][]byte, before []string) []string {
	servers := signedOnly(answers, func(rrsig []byte) bool {
		return slices.ContainsFunc(own, func(mine []byte) bool { return bytes.Equal(mine, rrsig) })
	})
	for _, a := range answers {
		if (a.failure != "" || len(own) == 0) && slices.Contains(before, a.server) {
			servers = append(servers, a.server)
		}
	}

	slices.Sort(servers)
	return slices.Compact(servers)
}

// soaSignatures returns this cluster's current SOA signatures, and the previous ones that secondaries may still serve.
// It returns none if this node cannot sign the zone.
func (i *signingInspector) soaSignatures(state *policy.State, s *zonesign.Signing) [][]byte {
	z, ok := state.Zones.Get(s.Zone.Key())
	signer, err := sign.Open(s, i.Keys.Unseal)
	if !ok || err != nil {
		return nil
	}

	now := i.DNS.SigningTime()
	for _, set := range state.ServedApex(z) {
		if set.Type == dnszone.TypeSOA {
			current, _ := signer.Sign(s.Zone, set, now)
			previous, _ := signer.Sign(s.Zone, set, now.Add(-time.Duration(s.Validity)/2))
			return append(current, previous...)
		}
	}
	return nil
}
