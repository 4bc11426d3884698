package secondary

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

const (
	answerTimeout   = 5 * time.Second  // to connect, and for the SOA record
	messageTimeout  = time.Minute      // between the messages of a transfer
	transferTimeout = 30 * time.Minute // for everything with one primary
)

var errTimeout = errors.New("timed out; check that every node can reach the primary over TCP")

// conn is a TCP or TLS connection to a primary. It carries one exchange at a time.
type conn struct {
	stream  dns.Conn
	close   func()
	now     func() time.Time
	key     *tsig.Key
	session *tsig.Session
	id      uint16
}

// dial connects to a primary, over TLS if settings is not nil. The connection closes when ctx is done.
func (f *Fetcher) dial(ctx context.Context, to netip.AddrPort, settings *policy.PrimaryTLS, key *tsig.Key) (*conn, error) {
	if err := f.Check(to); err != nil {
		return nil, err
	}

	dialer := &net.Dialer{Timeout: answerTimeout}
	dial := dialer.DialContext
	if settings != nil {
		config, err := f.tlsConfig(settings, to.Addr())
		if err != nil {
			return nil, err
		}
		dial = (&tls.Dialer{NetDialer: dialer, Config: config}).DialContext
	}

	c, err := dial(ctx, "tcp", to.String())
	if err != nil {
		return nil, normalizeNetError(err)
	}

	stop := context.AfterFunc(ctx, func() { c.Close() })
	return &conn{stream: dns.Conn{Conn: c}, key: key, now: f.Now, close: func() {
		stop()
		c.Close()
	}}, nil
}

// describeSource returns the end of an error that names the address from which this node connects to a primary. The
// machine's routes choose it, so it may not be the one that the primary admits. It is "" for a primary on this machine.
func (f *Fetcher) describeSource(primary netip.AddrPort) string {
	if f.Check(primary) != nil {
		return ""
	}

	route, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(primary)) // sends nothing
	if err != nil {
		return ""
	}
	defer route.Close()

	from := route.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()
	if from.IsLoopback() || from == primary.Addr() {
		return ""
	}
	return " (asked from " + from.String() + ")"
}

// tlsConfig returns a client configuration as RFC 9103 requires: TLS 1.3, the "dot" protocol and a verified server.
func (f *Fetcher) tlsConfig(settings *policy.PrimaryTLS, addr netip.Addr) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS13, NextProtos: []string{"dot"}, ServerName: cmp.Or(settings.ServerName, addr.String())}
	if ref := settings.CA; ref != nil {
		pem, err := f.Secret(ref.Secret)
		if err != nil {
			return nil, err
		}

		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM([]byte(pem)) {
			return nil, fmt.Errorf("secret %q holds no PEM certificate", ref.Secret)
		}
	}

	if ref := settings.ClientCertificate; ref != nil {
		pem, err := f.Secret(ref.Secret)
		if err != nil {
			return nil, err
		}
		pair, err := tls.X509KeyPair([]byte(pem), []byte(pem))
		if err != nil {
			return nil, fmt.Errorf("secret %q must hold a PEM certificate and its key", ref.Secret)
		}
		config.Certificates = []tls.Certificate{pair}
	}

	return config, nil
}

// normalizeNetError drops the local port from a network error, so that a repeated failure has the same text and is
// stored once.
func normalizeNetError(err error) error {
	if e, ok := errors.AsType[net.Error](err); (ok && e.Timeout()) || errors.Is(err, net.ErrClosed) {
		return errTimeout
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errors.New("the primary closed the connection early")
	}
	if e, ok := errors.AsType[*net.OpError](err); ok {
		return e.Err
	}
	return err
}

// send signs a request if there is a key, and writes it.
func (c *conn) send(request *dns.Msg) error {
	request.RecursionDesired = false
	packed, err := request.Pack()
	if err != nil {
		return err
	}
	c.id = request.Id
	packed, c.session = tsig.Sign(packed, c.key, c.now())
	_, err = c.stream.Write(packed)
	return normalizeNetError(err)
}

// receive returns the answer records of the next response. Trust them only after session.Done.
func (c *conn) receive(within time.Duration) (records []zonefile.WireRecord, authoritative bool, err error) {
	const qr, aa, rcodeMask = 1 << 15, 1 << 10, 0xf
	_ = c.stream.SetDeadline(time.Now().Add(within)) // on a closed connection the read fails too
	msg, err := c.stream.ReadMsgHeader(nil)
	if err != nil {
		return nil, false, normalizeNetError(err)
	}

	flags := binary.BigEndian.Uint16(msg[2:])
	if binary.BigEndian.Uint16(msg) != c.id || flags&qr == 0 {
		return nil, false, errors.New("the primary sent something other than a response to the request")
	}

	err = c.session.Verify(msg, c.now())
	if rcode := int(flags & rcodeMask); rcode != dns.RcodeSuccess && (err == nil || rcode != dns.RcodeNotAuth) {
		err = fmt.Errorf("the primary answered %s; check that it has the zone, and allows this key or every node's address", dns.RcodeToString[rcode])
	} else if rcode == dns.RcodeNotAuth && !errors.As(err, new(tsig.Error)) { // PowerDNS gives no reason
		err = errors.New("the primary answered NOTAUTH; check the TSIG key's name, algorithm and secret, and the clocks on both sides")
	}

	if err != nil {
		return nil, false, err
	}

	records, err = zonefile.ReadAnswers(msg)
	return records, flags&aa != 0, err
}

// querySerial returns the serial of the zone's SOA record at the primary.
func (c *conn) querySerial(zone dnszone.Name) (uint32, error) {
	if err := c.send(new(dns.Msg).SetQuestion(zone.FQDN(), dns.TypeSOA)); err != nil {
		return 0, err
	}

	records, authoritative, err := c.receive(answerTimeout)
	if err = cmp.Or(err, c.session.Done()); err != nil {
		return 0, err
	}

	for _, rr := range records {
		if authoritative && rr.Name == zone && rr.Type == dnszone.TypeSOA {
			return serialOf(rr), nil
		}
	}
	return 0, errors.New("the server is not authoritative for this zone")
}

func serialOf(soa zonefile.WireRecord) uint32 { return dnszone.ReadSOATimers(soa.Data).Serial }
