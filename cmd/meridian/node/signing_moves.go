package node

import (
	"bytes"
	"context"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/zonefile"
)

// rrsigTagAt is where the key tag is in the RDATA of an RRSIG record.
const rrsigTagAt = 16

// delegatedSignatures asks the servers that the parent delegates to for their signatures of some types at the apex.
// It leaves out those that fail. Not ok: the parent, or all of those servers, could not be asked.
func (k *keyAsker) delegatedSignatures(ctx context.Context, types ...uint16) (list []keyAnswer, ok bool) {
	if k.policy.ParentOrDefault().None {
		return nil, true
	}
	_, parents, err := k.findParent(ctx)
	if err != nil {
		return nil, false
	}
	var hosts []string
	for _, a := range k.askEach(ctx, parents, dns.TypeNS) {
		ok = ok || a.failure == ""
		for _, data := range a.data {
			if name, err := zonefile.FormatRData(dns.TypeNS, data); err == nil && len(hosts) < maxNameservers && !slices.Contains(hosts, tidy(name)) {
				hosts = append(hosts, tidy(name))
			}
		}
	}
	signed := *k
	signed.rrsigs = true
	for _, typ := range types {
		list = append(list, signed.askEach(ctx, hosts, typ)...)
	}
	list = slices.DeleteFunc(list, func(a keyAnswer) bool { return a.failure != "" })
	return list, ok && (len(hosts) == 0 || len(list) > 0)
}

// signedOnly lists the servers that gave signatures for a record set, all of which match.
func signedOnly(answers []keyAnswer, match func(rrsig []byte) bool) (servers []string) {
	for _, a := range answers {
		if len(a.data) > 0 && !slices.ContainsFunc(a.data, func(rrsig []byte) bool { return !match(rrsig) }) {
			servers = append(servers, a.server)
		}
	}
	slices.Sort(servers)
	return slices.Compact(servers)
}

// ServersNeeding lists the delegated servers of a zone that are seen to sign with none but the keys of some tags.
func (n *Node) ServersNeeding(ctx context.Context, s *policy.Signing, tags []uint16) []string {
	ctx, cancel := context.WithTimeout(ctx, delegationWithin)
	defer cancel()
	answers, _ := newKeyAsker(n.cfg, s.Policy).delegatedSignatures(ctx, dns.TypeSOA, dns.TypeDNSKEY)
	return signedOnly(answers, func(rrsig []byte) bool {
		return len(rrsig) >= rrsigTagAt+2 && slices.Contains(tags, binary.BigEndian.Uint16(rrsig[rrsigTagAt:]))
	})
}

// stillDelegated begins the entry of SigningWait.Behind that holds up a zone which has not moved yet.
const stillDelegated = "the parent to stop delegating to "

// delegationBehind holds up a hand-over while the parent delegates to this cluster or its secondaries. Their addresses
// may be translated, so they are known by their signature of the SOA record, which is deterministic.
// A parent that cannot be asked starts no such wait, and ends none.
func (i *signingInspector) delegationBehind(ctx context.Context, state *policy.State, s *policy.Signing) []string {
	own := i.soaSignatures(state, s)
	answers, ok := newKeyAsker(i.node.cfg, s.Policy).delegatedSignatures(ctx, dns.TypeSOA)
	servers := signedOnly(answers, func(rrsig []byte) bool {
		return slices.ContainsFunc(own, func(mine []byte) bool { return bytes.Equal(mine, rrsig) })
	})
	switch held := len(s.Wait.Behind) > 0 && strings.HasPrefix(s.Wait.Behind[0], stillDelegated); {
	case len(servers) > 0:
		return []string{stillDelegated + strings.Join(servers, ", "), "and for all nameservers"}
	case held && !ok:
		return s.Wait.Behind
	case !slices.EqualFunc(own, i.soaSignatures(i.node.State(), s), bytes.Equal): // it changed meanwhile
		return []string{"all nameservers"}
	}
	return nil
}

// soaSignatures is nil if this node cannot sign the zone.
func (i *signingInspector) soaSignatures(state *policy.State, s *policy.Signing) (rrsigs [][]byte) {
	z, ok := state.Zones.Get(s.Zone.Key())
	signer, err := sign.Open(s, i.node.Open)
	if !ok || err != nil {
		return nil
	}
	for _, set := range state.ServedApex(z) {
		if set.Type == policy.TypeSOA {
			rrsigs, _ = signer.Sign(s.Zone, set, i.node.dns.SigningTime())
		}
	}
	return rrsigs
}
