package xfrout

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

const exchangeTimeout = 2 * time.Second

// notify sends a secondary a NOTIFY for a zone, and returns an error unless it is acknowledged.
func (s *Server) notify(ctx context.Context, to policy.Secondary, zone dnszone.Name, soa dnszone.RRset) error {
	if s.cfg.NoNotify {
		return nil
	}

	m := new(dns.Msg).SetNotify(zone.FQDN())
	header := dns.RR_Header{Name: zone.FQDN(), Rrtype: dns.TypeSOA, Class: dns.ClassINET, Rdlength: uint16(len(soa.Data[0]))}
	if hint, _, err := dns.UnpackRRWithHeader(header, soa.Data[0], 0); err == nil { // saves an up-to-date secondary the SOA query
		m.Answer, m.Compress = []dns.RR{hint}, true
	}

	response, err := s.exchange(ctx, to, m)
	if err == nil && response.Rcode != dns.RcodeSuccess {
		err = fmt.Errorf("the secondary answers %s; check that it has the zone and accepts NOTIFY from node %s", dns.RcodeToString[response.Rcode], s.cfg.Node)
		if to.Key != "" && response.IsTsig() == nil {
			err = fmt.Errorf("%w, and that it has the secret of key %s, which Meridian uses to sign its NOTIFY messages with TSIG", err, to.Key)
		}
	}

	if err != nil {
		s.failures.WithLabelValues("notify").Inc()
		return fmt.Errorf("NOTIFY failed: %w", err)
	}
	return nil
}

// QuerySerial queries a secondary for the serial of a zone. It sends an unsigned query, as resolvers do, and retries with
// the TSIG key if that is refused.
func (s *Server) QuerySerial(ctx context.Context, of policy.Secondary, zone dnszone.Name) (_ uint32, err error) {
	defer func() {
		if err != nil {
			s.failures.WithLabelValues("soa").Inc()
		}
	}()

	m := new(dns.Msg).SetQuestion(zone.FQDN(), dns.TypeSOA).SetEdns0(1232, false)
	m.RecursionDesired = false
	response, err := s.exchange(ctx, policy.Secondary{Address: of.Address}, m)
	if err != nil {
		return 0, err
	}

	if response.Rcode == dns.RcodeRefused && of.Key != "" {
		if signed, err := s.exchange(ctx, of, m); err == nil {
			response = signed
		}
	}
	return serialIn(response)
}

// serialIn returns the serial in a response to an SOA query.
func serialIn(response *dns.Msg) (uint32, error) {
	for _, rr := range response.Answer {
		if soa, ok := rr.(*dns.SOA); ok && response.Authoritative && strings.EqualFold(soa.Hdr.Name, response.Question[0].Name) {
			return soa.Serial, nil
		}
	}
	return 0, fmt.Errorf("the secondary does not serve the zone: its response to an SOA query (%s) has no authoritative SOA record", dns.RcodeToString[response.Rcode])
}

// exchange sends a request over UDP and returns the response. During a key rollover, it tries both secrets.
func (s *Server) exchange(ctx context.Context, to policy.Secondary, m *dns.Msg) (response *dns.Msg, err error) {
	var key *tsig.Key
	if to.Key != "" {
		if key = s.cfg.Key(to.Key); key == nil {
			return nil, fmt.Errorf("the TSIG key %s is missing; see meridian tsig list", to.Key)
		}
	}

	conn, err := s.dial(to.Address, m.Opcode == dns.OpcodeNotify)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	for _, secret := range key.PerSecret() {
		// Any failure may be about the secret: PowerDNS sends NOTAUTH without BADSIG.
		if response, err = roundTrip(conn, m, secret); err == nil && (response.Rcode == dns.RcodeSuccess || response.IsTsig() != nil) {
			break
		}
	}

	if errors.Is(err, os.ErrDeadlineExceeded) {
		err = fmt.Errorf("no response within %v", exchangeTimeout)
	} else if cause, ok := errors.AsType[*os.SyscallError](err); ok {
		err = cause.Err
	}
	return response, err
}

// dial connects to a secondary. If asServer is set, it sends from an address that DNS is served on, if there is a
// suitable one.
func (s *Server) dial(to netip.AddrPort, asServer bool) (*net.UDPConn, error) {
	if err := s.cfg.Guard(to); err != nil {
		return nil, err
	}

	remote := net.UDPAddrFromAddrPort(to)
	conn, err := net.DialUDP("udp", nil, remote)
	if err != nil || !asServer || slices.Contains(s.cfg.Sources, conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()) {
		return conn, err
	}

	for _, from := range s.cfg.Sources {
		if from.Is4() == to.Addr().Is4() && (!from.IsLoopback() || to.Addr().IsLoopback()) {
			conn.Close()
			return net.DialUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(from, 0)), remote)
		}
	}
	return conn, nil
}

// roundTrip sends m, signed with key unless that is nil, and returns the first matching response after verifying its
// signature.
func roundTrip(conn net.Conn, m *dns.Msg, key *tsig.Key) (*dns.Msg, error) {
	packed, err := m.Pack()
	if err != nil {
		return nil, err
	}

	packed, session := tsig.Sign(packed, key, time.Now())
	conn.SetDeadline(time.Now().Add(exchangeTimeout))
	if _, err := conn.Write(packed); err != nil {
		return nil, err
	}

	buf := make([]byte, 2048)
	for {
		n, err := conn.Read(buf)
		if err != nil {
			return nil, err
		}

		r := new(dns.Msg)
		if r.Unpack(buf[:n]) != nil || !r.Response || r.Id != m.Id || (len(r.Answer) > 0 && len(r.Question) != 1) {
			continue
		}
		if r.Rcode != dns.RcodeSuccess && r.IsTsig() == nil {
			r.Answer = nil
			return r, nil // some servers do not sign refusals
		}
		return r, session.Verify(buf[:n], time.Now())
	}
}
