package policy

import "strings"

// TCPCheck probes by opening a TCP connection.
type TCPCheck struct {
	Port int `json:"port"`
}

func (c *TCPCheck) summary() string { return portText(c.Port) }

// TLSCheck probes with a TLS handshake. The certificate must be valid for the server name and for long enough.
type TLSCheck struct {
	Port        int      `json:"port,omitempty"`        // default 443
	SNI         string   `json:"sni,omitempty"`         // name to request and verify; "{service}" is the service's name; default the endpoint's own
	Insecure    bool     `json:"insecure,omitempty"`    // do not verify the certificate's name and chain
	MinDaysLeft int      `json:"minDaysLeft,omitempty"` // fail when the certificate expires sooner; 0 to 3650, default 0
	ALPN        []string `json:"alpn,omitempty"`        // protocols offered, of which the server must choose one
	TLSTrust
	TLSCompat
}

func (c *TLSCheck) withDefaults() *TLSCheck {
	if c == nil || c.Port != 0 {
		return c
	}
	d := *c
	d.Port = 443
	return &d
}

func (c *TLSCheck) feature() int    { return c.featureAtLeast(1) }
func (c *TLSCheck) summary() string { return strings.TrimSpace(portText(c.Port) + " " + c.SNI) }

// ICMPCheck probes with an ICMP echo request.
type ICMPCheck struct{}

func (c *ICMPCheck) summary() string { return "" }

// DNSCheck probes with a DNS query. The response must have one of the response codes and, if Answers is set, one of
// those records.
type DNSCheck struct {
	Port      int      `json:"port,omitempty"`      // default 53
	Protocol  string   `json:"protocol,omitempty"`  // "udp" (default) or "tcp"
	Name      string   `json:"name"`                // "{service}" is the service's name
	Type      string   `json:"type,omitempty"`      // one of DNSTypes, default A
	RCode     []string `json:"rcode,omitempty"`     // of DNSRCodes, default [NOERROR]
	Answers   []string `json:"answers,omitempty"`   // record data in zone file syntax, with absolute names
	Recursion bool     `json:"recursion,omitempty"` // set the RD flag
}

// DNSTypes and DNSRCodes list the query types and response codes that a DNSCheck accepts.
var (
	DNSTypes  = []string{"A", "AAAA", "CAA", "CNAME", "DNSKEY", "DS", "HTTPS", "MX", "NAPTR", "NS", "PTR", "SOA", "SRV", "SVCB", "TLSA", "TXT"}
	DNSRCodes = []string{"NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"}
)

func (c *DNSCheck) withDefaults() *DNSCheck {
	if c == nil {
		return nil
	}
	d := *c
	if d.Port == 0 {
		d.Port = 53
	}
	if d.Protocol == "" {
		d.Protocol = "udp"
	}
	if d.Type == "" {
		d.Type = "A"
	}
	if len(d.RCode) == 0 {
		d.RCode = []string{"NOERROR"}
	}
	return &d
}

func (c *DNSCheck) summary() string {
	return strings.TrimSpace(portText(c.Port) + " " + c.Name + " " + c.Type)
}

// GRPCCheck probes by calling grpc.health.v1.Health/Check, which must return SERVING.
type GRPCCheck struct {
	Port     int    `json:"port"`
	Service  string `json:"service,omitempty"` // default "", the server as a whole
	Host     string `json:"host,omitempty"`    // :authority; default SNI, or the address
	TLS      bool   `json:"tls,omitempty"`
	SNI      string `json:"sni,omitempty"` // with tls: as for TLSCheck; default Host
	Insecure bool   `json:"insecure,omitempty"`
	TLSTrust
	TLSCompat
}

func (c *GRPCCheck) feature() int    { return c.featureAtLeast(1) }
func (c *GRPCCheck) summary() string { return strings.TrimSpace(portText(c.Port) + " " + c.Service) }

// UDPCheck probes by sending a datagram and matching the reply. Exactly one of Send and SendHex is set, and exactly one
// of Expect, ExpectHex and Matches.
type UDPCheck struct {
	Port      int    `json:"port"`
	Send      string `json:"send,omitempty"`
	SendHex   string `json:"sendHex,omitempty"`
	Expect    string `json:"expect,omitempty"`    // text that the reply must contain
	ExpectHex string `json:"expectHex,omitempty"` // bytes that the reply must contain
	Matches   string `json:"matches,omitempty"`   // regular expression (RE2)
}

func (c *UDPCheck) summary() string { return portText(c.Port) }

// The TLS modes for database servers, which can also speak clear text.
const (
	TLSDisable = "disable"
	TLSRequire = "require" // encrypted, but the certificate is not verified
	TLSVerify  = "verify"  // encrypted, and the certificate must be valid for the name; the default
)

// ExecCheck probes by running a program on the node, which must exit with status 0.
type ExecCheck struct {
	// Command is the name of a program in probing.exec of the node's configuration, followed by its arguments.
	Command []string `json:"command"`
}

func (c *ExecCheck) summary() string { return strings.Join(c.Command, " ") }
