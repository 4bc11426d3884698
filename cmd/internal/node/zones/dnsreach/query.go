package dnsreach

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/host/dnsclient"
	"github.com/meridian-gtm/meridian/policy"
)

const (
	queryTimeout = 800 * time.Millisecond
	attempts     = 3 // for each zone, because packets get lost
	checkTimeout = 3 * time.Second
	maxZones     = 8 // a node that is behind may lack some zones, and a secondary zone may have expired
)

// query returns nil if a member's DNS address answers with authority for one of the state's zones.
func query(ctx context.Context, s *policy.State, m policy.Member) error {
	addr := dnsclient.AddressOf(m)
	if dnsclient.IsLoopback(addr) && !dnsclient.IsLoopback(m.Cluster) {
		return errors.New("only its own machine can reach that address")
	}

	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()

	failure := errors.New("there is no zone to ask for")
	for zone := range sampleZones(s) {
		response, err := querySOA(ctx, addr, zone)
		if err != nil {
			return errors.New("no response") // err names the source port, which would make each alarm a new one
		}
		if response.Authoritative {
			return nil
		}
		failure = fmt.Errorf("%s without authority for %s", dns.RcodeToString[response.Rcode], zone)
	}

	return failure
}

// sampleZones yields the names of at most maxZones zones, evenly spread, because new zones often have similar names.
func sampleZones(s *policy.State) iter.Seq[string] {
	return func(yield func(string) bool) {
		step := (s.Zones.Len() + maxZones - 1) / maxZones
		i := 0
		for _, z := range s.Zones.All {
			if i%step == 0 && !yield(z.Name.FQDN()) {
				return
			}
			i++
		}
	}
}

// querySOA asks for a zone's SOA record in the form that servers leave out of their counts: with AA, and without EDNS.
func querySOA(ctx context.Context, addr, zone string) (response *dns.Msg, err error) {
	q := new(dns.Msg).SetQuestion(zone, dns.TypeSOA)
	q.RecursionDesired, q.Authoritative = false, true

	client := dnsclient.Client{Timeout: queryTimeout}
	for range attempts {
		if response, _, err = client.Exchange(ctx, q, addr); err == nil || ctx.Err() != nil {
			break
		}
	}
	return response, err
}
