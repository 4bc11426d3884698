package health

import "github.com/meridian-gtm/meridian/policy/model/monitor"

// The details of monitor.CauseTLS and monitor.CauseCertificate, which let a report say why a handshake failed. They are
// sent between nodes, so add new ones at the end.
const (
	TLSExpired uint16 = iota + 1
	TLSNotYetValid
	TLSExpiresSoon
	TLSUntrusted
	TLSWrongName
	TLSMalformed
	TLSNotSpoken
	TLSVersion
	TLSCiphers
	TLSClientCertificate
	TLSRenegotiation
	TLSProtocol
	TLSAlert
	TLSIssuerExpired
)

var tlsReasons = [...]string{
	TLSExpired:           "certificate has expired",
	TLSNotYetValid:       "certificate is not valid yet",
	TLSExpiresSoon:       "certificate expires too soon",
	TLSUntrusted:         "certificate is not trusted",
	TLSWrongName:         "certificate is for another name",
	TLSMalformed:         "certificate is malformed",
	TLSNotSpoken:         "the server does not speak TLS",
	TLSVersion:           "no TLS version in common",
	TLSCiphers:           "TLS cipher suites or sni refused",
	TLSClientCertificate: "TLS client certificate required",
	TLSRenegotiation:     "TLS renegotiation required",
	TLSProtocol:          "no ALPN protocol in common",
	TLSAlert:             "the server refused the TLS handshake",
	TLSIssuerExpired:     "an intermediate or CA certificate has expired",
}

// The details of monitor.CauseContent, which are the numbers of MySQL's errors.
const (
	GaleraNotReady = 1047
	HostBlocked    = 1129
	GrantMissing   = 1227

	GaleraRejecting = 999 // not a number of MySQL's, because the server returns 1047 for this too
)

var contentReasons = map[uint16]string{
	GaleraNotReady:  "the Galera member has no quorum, or has not caught up",
	GaleraRejecting: "the Galera member rejects all queries",
	HostBlocked:     "the server has blocked the prober's address: run mysqladmin flush-hosts",
	GrantMissing:    "the monitor's user lacks " + monitor.ReplicationGrant,
}

// DNSLoop is the detail of monitor.CauseDNS if the hostname leads back to its own service.
const DNSLoop = 1

// CauseText is like [monitor.Cause.Text], but gives the exact reason if the vantage sent it.
func CauseText(c monitor.Cause, detail uint16) string {
	if c == monitor.CauseDNS && detail == DNSLoop {
		return "CNAME loop: the hostname leads back to its own service"
	}
	if c == monitor.CauseContent && contentReasons[detail] != "" {
		return contentReasons[detail]
	}
	if (c == monitor.CauseTLS || c == monitor.CauseCertificate) && detail > 0 && int(detail) < len(tlsReasons) {
		return tlsReasons[detail]
	}
	return c.Text(detail)
}
