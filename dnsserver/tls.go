package dnsserver

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// TLSConfig configures DNS over TLS (RFC 7858). The limits of TCPConfig apply, and TLS and TCP connections count
// towards them together.
type TLSConfig struct {
	// Listen lists the addresses on which to serve DNS over TLS, such as `["192.0.2.53:853"]`. They cannot use port 53
	// or overlap `dns.listen`.
	Listen []string `json:"listen" form:"listener" needs:"dns.tls.cert,acme"`
	// Cert is the PEM file with the certificate chain.
	Cert string `json:"cert" needs:"dns.tls.key dns.tls.listen"`
	// Key is the PEM file with that certificate's private key.
	Key string `json:"key" needs:"dns.tls.cert"`
	// Certificate is called for every full handshake, so that the certificate can be replaced while connections are
	// open. It is required if there are TLS sockets, because this package does not load Cert and Key.
	Certificate func() *tls.Certificate `json:"-"`
}

const (
	portDNS = 53
	portDoT = 853
)

func (c Config) validateTLS(problems *apierr.Problems) {
	validateListen(problems, "/dns/tls/listen", c.TLS.Listen, portDNS, "port 53 is for DNS without encryption (RFC 7858 section 3.1); use 853")
	for i, text := range c.TLS.Listen {
		if slices.Contains(c.Listen, text) && !strings.HasSuffix(text, ":0") {
			problems.Add(fmt.Sprintf("/dns/tls/listen/%d", i), "%s is in dns.listen too, and one address cannot serve DNS with and without TLS", text)
		}
	}

	switch files := c.TLS.Cert != "" || c.TLS.Key != ""; {
	case files && len(c.TLS.Listen) == 0:
		problems.Add("/dns/tls", "there is a certificate, but no address to serve DNS over TLS on; add listen: [\":853\"]")
	case (files || (len(c.TLS.Listen) > 0 && c.TLS.Certificate == nil)) && (c.TLS.Cert == "" || c.TLS.Key == ""):
		problems.Add("/dns/tls", "DNS over TLS needs both cert and key, the PEM files of a certificate and its key")
	}
}

// tlsConfig returns the server's TLS configuration. Sessions can be resumed with tickets (RFC 5077, RFC 8446 section
// 2.2), whose keys crypto/tls rotates daily. Early data is not accepted, because it could be replayed.
func (c TLSConfig) tlsConfig() *tls.Config {
	return &tls.Config{
		MinVersion:     tls.VersionTLS12,
		NextProtos:     []string{"dot"}, // refuses clients that offer only other protocols, but not those without ALPN
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return c.Certificate(), nil },
		// Send length and message together (RFC 7766 section 8), in records of up to 16 KiB.
		DynamicRecordSizingDisabled: true,
	}
}

// handshake performs the TLS handshake, if any, and reports whether it succeeded. The idle timeout that began at accept
// bounds it, so a stalled handshake costs no more than a stalled query.
func (c *tcpConn) handshake() bool {
	tlsConn, ok := c.Conn.(*tls.Conn)
	if !ok {
		return true
	}

	m := c.server.metrics
	if err := tlsConn.Handshake(); err != nil {
		m.handshakesFailed[classifyHandshakeError(err)].Add(1)
		return false
	}

	if tlsConn.ConnectionState().DidResume {
		m.handshakesResumed.Add(1)
	} else {
		m.handshakesFull.Add(1)
	}
	return true
}

// handshakeFailure classifies a failed TLS handshake for the metrics.
type handshakeFailure int

const (
	failedCleartext handshakeFailure = iota
	failedTimeout
	failedClosed
	failedProtocol
	numHandshakeFailures
)

var handshakeFailureNames = [numHandshakeFailures]string{"cleartext", "timeout", "closed", "protocol"}

func classifyHandshakeError(err error) handshakeFailure {
	var header tls.RecordHeaderError
	switch {
	case errors.As(err, &header):
		return failedCleartext
	case errors.Is(err, os.ErrDeadlineExceeded):
		return failedTimeout
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE), errors.Is(err, net.ErrClosed):
		return failedClosed
	}
	return failedProtocol
}
