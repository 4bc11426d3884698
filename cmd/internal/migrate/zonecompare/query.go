package zonecompare

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

const queryTimeout = 3 * time.Second

// reply is the old server's response to one query.
type reply struct {
	records []string // of the name, as "TYPE data"
	ttl     uint32
	status  string // describes an empty response: NODATA, NXDOMAIN, SERVFAIL, ...
	failed  bool   // the status is an error, and says nothing about the name
	scoped  bool   // the answer depends on the client's subnet
}

// exchange sends a query when the rate allows it. It repeats a lost query, and uses TCP after a truncated response or
// a second loss.
func (c *Comparison) exchange(ctx context.Context, query *dns.Msg) (response *dns.Msg, err error) {
	truncated := false
	for _, network := range []string{"udp", "udp", "tcp"} {
		if truncated && network == "udp" {
			continue
		}

		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-c.turns:
		}

		c.queries.Add(1)
		response, _, err = (&dns.Client{Net: network, Timeout: queryTimeout}).ExchangeContext(ctx, query, c.Server)
		truncated = response != nil && response.Truncated
		if err == nil && !truncated {
			break
		}
	}

	if err != nil {
		q := query.Question[0]
		return nil, fmt.Errorf("%s did not answer %s %s (%w); check the address, or try a lower --rate", c.Server, q.Name, dns.Type(q.Qtype), err)
	}
	return response, nil
}

// ask queries the old server, on behalf of a client subnet if that is valid. From a referral, it takes the NS records
// and the glue.
func (c *Comparison) ask(ctx context.Context, name dnszone.Name, typ uint16, client netip.Prefix) (r reply, err error) {
	query := new(dns.Msg).SetQuestion(name.FQDN(), typ).SetEdns0(1232, false)
	query.RecursionDesired = false
	if client.IsValid() {
		subnet := &dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: uint8(client.Bits()), Address: client.Addr().AsSlice()}
		if client.Addr().Is6() {
			subnet.Family = 2
		}
		query.IsEdns0().Option = []dns.EDNS0{subnet}
	}

	response, err := c.exchange(ctx, query)
	if err != nil {
		return r, err
	}

	records := response.Answer
	r.status = dns.RcodeToString[response.Rcode]
	switch {
	case response.Rcode == dns.RcodeSuccess && !response.Authoritative && len(records) == 0:
		r.status, records = "referral", slices.Concat(response.Ns, response.Extra)
	case response.Rcode == dns.RcodeSuccess:
		r.status = "NODATA"
	case response.Rcode != dns.RcodeNameError && len(records) == 0:
		r.failed = true
	}

	if typ == dns.TypeSOA && !response.Authoritative {
		return r, nil
	}

	for _, rr := range records {
		h := rr.Header()
		if owner, _ := dnszone.ParseName(h.Name); owner != name || (h.Rrtype != typ && h.Rrtype != dns.TypeCNAME) {
			continue
		}

		wire := make([]byte, dns.Len(rr)+1)
		n, err := dns.PackRR(rr, wire, 0, nil, false) // updates h.Rdlength
		if err != nil {
			return r, fmt.Errorf("%s sent an invalid %s record for %s: %w", c.Server, dns.Type(h.Rrtype), name, err)
		}

		r.records = append(r.records, recordText(h.Rrtype, wire[n-int(h.Rdlength):n]))
		r.ttl = h.Ttl
	}

	if opt := response.IsEdns0(); opt != nil {
		r.scoped = slices.ContainsFunc(opt.Option, func(o dns.EDNS0) bool {
			subnet, ok := o.(*dns.EDNS0_SUBNET)
			return ok && subnet.SourceScope > 0
		})
	}

	slices.Sort(r.records)
	return r, nil
}

// recordText returns a record as "TYPE data", in a form that is the same for equal records.
func recordText(typ uint16, data []byte) string {
	text, err := zonefile.FormatRData(typ, zonefile.Canonical(typ, data))
	if err != nil {
		text = fmt.Sprintf(`\# %d %x`, len(data), data)
	}
	return zonefile.TypeString(typ) + " " + text
}

// Key is a TSIG key, with its secret in base64.
type Key struct{ Name, Algorithm, Secret string }

// Transfer lists a zone's names and types by AXFR. key may be nil.
func Transfer(ctx context.Context, server string, zone dnszone.Name, key *Key) (Listing, error) {
	conn, err := (&net.Dialer{Timeout: queryTimeout}).DialContext(ctx, "tcp", server)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()

	transfer := &dns.Transfer{Conn: &dns.Conn{Conn: conn}, ReadTimeout: 10 * time.Second}
	query := new(dns.Msg).SetAxfr(zone.FQDN())
	if key != nil {
		name := dns.CanonicalName(key.Name)
		transfer.TsigSecret = map[string]string{name: key.Secret}
		query.SetTsig(name, dns.CanonicalName(key.Algorithm), 300, time.Now().Unix())
	}

	messages, err := transfer.In(query, server)
	if err != nil {
		return nil, err
	}

	listing := Listing{}
	for m := range messages {
		if m.Error != nil {
			err = m.Error
		}
		for _, rr := range m.RR {
			if name, err := dnszone.ParseName(rr.Header().Name); err == nil {
				listing.Add(name, rr.Header().Rrtype)
			}
		}
	}

	if err != nil && strings.Contains(err.Error(), "rcode") { // the library has no error value for this
		return nil, fmt.Errorf("%s refused it", server)
	} else if err != nil {
		return nil, err
	}
	return listing, nil
}
