package dnscheck

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"

	"github.com/miekg/dns"
)

// serverSample holds one server's DNSKEY set and its answers to the sample queries.
type serverSample struct {
	server string
	keys   rrset
	sets   []rrset
}

// checkAnswers verifies each server's answers with every server's keys, because resolvers mix them (RFC 8901).
func (c *checker) checkAnswers(ctx context.Context) error {
	var samples []serverSample
	for _, server := range append([]string{c.Resolver}, c.Servers...) {
		s, err := c.takeSample(ctx, server)
		if err != nil {
			return err
		}
		if _, err := s.keys.verifyKeys(c.ds); err != nil && len(c.ds) > 0 {
			c.addProblem(fmt.Errorf("the DNSKEY records from %s do not validate against the zone's DS records: %w", server, err))
		}
		samples = append(samples, s)
	}

	for _, s := range samples {
		c.addProblem(s.verify(samples))
	}

	if c.report.Result != Secure {
		return nil
	}

	response, err := exchange(ctx, c.Resolver, c.report.Zone.FQDN(), dns.TypeSOA, false)
	if err == nil && response.Rcode == dns.RcodeServerFailure {
		c.addProblem(fmt.Errorf("the signatures are valid, but %s answers SERVFAIL; check its cache, clock and trust anchors", c.Resolver))
	}
	return err
}

// verify checks the sample's RRsets against every server's keys. It returns only the first error, since one wrong key
// fails them all.
func (s serverSample) verify(all []serverSample) error {
	for _, other := range all {
		for _, set := range s.sets {
			if _, err := set.verify(recordsOfType[*dns.DNSKEY](other.keys.records)); err != nil {
				return fmt.Errorf("DNSSEC validation fails when a resolver checks answers from %s with keys from %s: %w", s.server, other.server, err)
			}
		}
	}
	return nil
}

// takeSample queries a server for the main RRsets at the apex, and for a name that does not exist. It omits NS, for
// which a resolver may return the parent's unsigned copy.
func (c *checker) takeSample(ctx context.Context, server string) (s serverSample, err error) {
	zone := c.report.Zone.FQDN()
	s.server = server
	if s.keys, err = lookupRRset(ctx, server, zone, dns.TypeDNSKEY); err != nil {
		return s, err
	}

	below := "." + strings.TrimPrefix(zone, ".")
	for _, q := range []dns.Question{
		{Name: zone, Qtype: dns.TypeSOA}, {Name: zone, Qtype: dns.TypeA},
		{Name: zone, Qtype: dns.TypeAAAA}, {Name: zone, Qtype: dns.TypeMX},
		{Name: strings.ToLower(rand.Text()[:10]) + below, Qtype: dns.TypeCNAME}, // so that no wildcard leads out of the zone
	} {
		response, err := queryUnvalidated(ctx, server, q.Name, q.Qtype)
		if err != nil {
			return s, err
		}

		set := extractRRset(response.Answer, zone, dns.TypeDNAME) // the CNAME synthesized from a DNAME is never signed
		if len(set.records) == 0 {
			set = extractRRset(response.Answer, q.Name, q.Qtype)
		}

		switch {
		case len(set.records) > 0:
			s.sets = append(s.sets, set)
		case !denialCovers(response, q.Name), response.Rcode == dns.RcodeNameError && !denialCovers(response, "*"+below):
			c.addProblem(fmt.Errorf("%s denies %s (says that it does not exist) without a complete NSEC or NSEC3 proof; resolvers that validate DNSSEC will reject this negative answer", server, set))
		}
		s.sets = append(s.sets, denialRRsets(response)...)
	}

	return s, nil
}
