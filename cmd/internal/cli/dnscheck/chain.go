// Package dnscheck validates a live zone's DNSSEC from a trust anchor down, for meridian zone check --dnssec. A
// resolver fetches the records, but every signature is verified here.
//
// The package knows nothing of the cluster or its API, and must share no verification code with Meridian's signer, so
// that it can find the signer's bugs. Start reading at [Check].
package dnscheck

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// The results of a check (RFC 4033 section 5).
const (
	Secure   = "secure"
	Insecure = "insecure"
	Bogus    = "bogus"
)

// Options specifies the servers to query and the trust anchors. Addresses include the port.
type Options struct {
	Resolver string
	Servers  []string // nameservers of the zone to query as well
	Anchors  Anchors
}

// Report is the outcome of a check.
type Report struct {
	Zone     dnszone.Name `json:"zone"`
	Resolver string       `json:"resolver"`
	Result   string       `json:"result"`
	Chain    []Link       `json:"chain"`
	Problems []string     `json:"problems"`
	Warnings []string     `json:"warnings"`
}

// Link is one zone on the way down from the trust anchor. Keys are given by their tags.
type Link struct {
	Zone    dnszone.Name `json:"zone"`
	Result  string       `json:"result"`
	DS      []uint16     `json:"ds"`
	Keys    []uint16     `json:"keys"`
	Expires time.Time    `json:"expires,omitzero"` // when the signature on the DNSKEY set expires
}

// checker holds the state of one check.
type checker struct {
	Options
	report Report
	ds     []*dns.DS     // DS records of the last zone in the chain
	keys   []*dns.DNSKEY // keys of the last zone in the chain
}

// Check validates a zone. An error means that the check could not be completed.
func Check(ctx context.Context, zone dnszone.Name, options Options) (*Report, error) {
	c := checker{Options: options}
	c.report = Report{Zone: zone, Resolver: c.Resolver, Result: Secure, Problems: []string{}, Warnings: []string{}}
	var path []dnszone.Name
	top := zone
	for ; c.Anchors[top.FQDN()] == nil; top = top.Parent() {
		if top == dnszone.Root {
			return nil, fmt.Errorf("no trust anchor is at or above %s, so its signatures cannot be verified; give a DS or DNSKEY record of this zone or of a parent zone as the anchor", zone)
		}
		path = append(path, top)
	}

	err := c.addLink(ctx, top, c.Anchors[top.FQDN()])
	for _, name := range slices.Backward(path) {
		if err == nil && c.report.Result != Bogus {
			err = c.descend(ctx, name)
		}
	}

	if err == nil && c.report.Result != Bogus && len(c.keys) > 0 {
		err = c.checkAnswers(ctx)
	}
	if err != nil {
		return nil, err
	}

	c.report.Chain[len(c.report.Chain)-1].Result = c.report.Result
	return &c.report, nil
}

// addProblem records a validation error, if err is not nil, and makes a secure result bogus. An insecure result stays,
// because resolvers ignore errors below an insecure delegation.
func (c *checker) addProblem(err error) {
	if err == nil {
		return
	}
	c.report.Problems = append(c.report.Problems, err.Error())
	if c.report.Result == Secure {
		c.report.Result = Bogus
	}
}

// descend follows the chain of trust down to name, one label below the previous name. It adds a link only if name
// starts a zone.
func (c *checker) descend(ctx context.Context, name dnszone.Name) error {
	response, err := queryUnvalidated(ctx, c.Resolver, name.FQDN(), dns.TypeDS)
	if err != nil {
		return err
	}

	if ds := extractRRset(response.Answer, name.FQDN(), dns.TypeDS); len(ds.records) > 0 {
		_, err := ds.verify(c.keys)
		c.addProblem(err)
		return c.addLink(ctx, name, recordsOfType[*dns.DS](ds.records))
	}

	soa, err := lookupRRset(ctx, c.Resolver, name.FQDN(), dns.TypeSOA)
	switch {
	case err != nil:
		return err
	case len(soa.records) > 0:
		c.checkInsecureDelegation(name, response)
		return c.addLink(ctx, name, nil)
	case name == c.report.Zone:
		return fmt.Errorf("resolver %s finds no zone %s; check the name and its delegation", c.Resolver, name)
	}

	return nil
}

// checkInsecureDelegation verifies the parent's proof that a zone has no DS record, and marks the result insecure or
// bogus.
func (c *checker) checkInsecureDelegation(zone dnszone.Name, response *dns.Msg) {
	if c.report.Result != Secure {
		return
	}

	sets := denialRRsets(response)
	if len(sets) == 0 || response.Rcode == dns.RcodeNameError {
		c.addProblem(fmt.Errorf("the parent zone is signed but does not prove that %s is an unsigned delegation, so resolvers that validate DNSSEC will reject the child zone; check that the parent zone has NS records for it", zone))
	}

	for _, set := range sets {
		_, err := set.verify(c.keys)
		c.addProblem(err)
	}

	if c.report.Result == Secure {
		c.report.Result = Insecure
		c.addProblem(fmt.Errorf("%s has no DS record at its parent; if you have just added one, %s may have cached its absence, so try again later", zone, c.Resolver))
	}
}

// addLink fetches a zone's keys, verifies them against the parent's DS records, and appends the zone to the chain.
func (c *checker) addLink(ctx context.Context, zone dnszone.Name, parent []*dns.DS) error {
	set, err := lookupRRset(ctx, c.Resolver, zone.FQDN(), dns.TypeDNSKEY)
	if err != nil {
		return err
	}
	if zone == dnszone.Root && len(set.signatures) == 0 {
		return fmt.Errorf("%s returns no signed root keys; choose a resolver that supports DNSSEC", c.Resolver)
	}

	c.ds, c.keys = parent, recordsOfType[*dns.DNSKEY](set.records)
	link := Link{Zone: zone, DS: []uint16{}, Keys: keyTags(c.keys)}
	if len(parent) > 0 {
		link.Expires, err = set.verifyKeys(parent)
		c.addProblem(err)
	}

	for _, ds := range parent {
		link.DS = append(link.DS, ds.KeyTag)
		used := slices.ContainsFunc(c.keys, func(key *dns.DNSKEY) bool { return dsMatchesKey(ds, key) })
		if !used && err == nil && zone == c.report.Zone {
			c.report.Warnings = append(c.report.Warnings, fmt.Sprintf("DS %d matches no key; keep it during a rollover or a move, because resolvers "+
				"may have cached its key; meridian zone status says when a rollover is done with it", ds.KeyTag))
		}
	}

	slices.Sort(link.DS)
	link.DS, link.Result = slices.Compact(link.DS), c.report.Result
	c.report.Chain = append(c.report.Chain, link)
	return nil
}
