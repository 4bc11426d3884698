package dnscheck

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/host/dnsclient"
)

const queryTimeout = 3 * time.Second

// exchange sends a query, and repeats it over TCP if the response is truncated or lost. checkingDisabled sets the CD
// bit.
func exchange(ctx context.Context, server, name string, typ uint16, checkingDisabled bool) (response *dns.Msg, err error) {
	query := new(dns.Msg).SetQuestion(name, typ).SetEdns0(1232, true)
	query.CheckingDisabled = checkingDisabled
	response, _, err = dnsclient.Client{Timeout: queryTimeout, RetryLost: true}.Exchange(ctx, query, server)
	if err != nil {
		return nil, fmt.Errorf("%s did not answer %s %s: %w", server, name, dns.Type(typ), err)
	}
	return response, nil
}

// queryUnvalidated sends a query with the CD bit set, so that a resolver also returns records that it would reject. Any
// RCODE but NOERROR and NXDOMAIN is an error.
func queryUnvalidated(ctx context.Context, server, name string, typ uint16) (*dns.Msg, error) {
	response, err := exchange(ctx, server, name, typ, true)
	if err == nil && response.Rcode != dns.RcodeSuccess && response.Rcode != dns.RcodeNameError {
		return nil, fmt.Errorf("the query to %s for %s %s failed with response code %s", server, name, dns.Type(typ), dns.RcodeToString[response.Rcode])
	}
	return response, err
}

// lookupRRset queries a server for one RRset, which may be empty.
func lookupRRset(ctx context.Context, server, name string, typ uint16) (rrset, error) {
	response, err := queryUnvalidated(ctx, server, name, typ)
	if err != nil {
		return rrset{}, err
	}
	return extractRRset(response.Answer, name, typ), nil
}

// rrset is a record set with its signatures.
type rrset struct {
	name       string
	typ        uint16
	records    []dns.RR
	signatures []*dns.RRSIG
}

func (s rrset) String() string { return s.name + " " + dns.Type(s.typ).String() }

// extractRRset collects an RRset and its signatures from a section of a response.
func extractRRset(section []dns.RR, name string, typ uint16) rrset {
	set := rrset{name: name, typ: typ}
	for _, rr := range section {
		if !strings.EqualFold(rr.Header().Name, name) {
			continue
		}
		if signature, ok := rr.(*dns.RRSIG); ok && signature.TypeCovered == typ {
			set.signatures = append(set.signatures, signature)
		} else if rr.Header().Rrtype == typ {
			set.records = append(set.records, rr)
		}
	}

	return set
}

// recordsOfType returns the records that have the Go type T.
func recordsOfType[T dns.RR](records []dns.RR) (found []T) {
	for _, rr := range records {
		if record, ok := rr.(T); ok {
			found = append(found, record)
		}
	}
	return found
}
