package monitor

import (
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/validate"
)

// TCPCheck probes by opening a TCP connection. With one of Expect, ExpectHex and Matches, it also checks the server's
// greeting, or its reply to Send or SendHex.
type TCPCheck struct {
	Port      int    `json:"port"`
	Send      string `json:"send,omitempty"`
	SendHex   string `json:"sendHex,omitempty"`
	Expect    string `json:"expect,omitempty"`    // text that the reply must contain
	ExpectHex string `json:"expectHex,omitempty"` // bytes that the reply must contain
	Matches   string `json:"matches,omitempty"`   // regular expression (RE2)
}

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

// ICMPCheck probes with an ICMP echo request.
type ICMPCheck struct{}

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

// maxDNSAnswers is the maximum length of DNSCheck.Answers.
const maxDNSAnswers = 32

// DNSTypes and DNSRCodes list the query types and response codes that a DNSCheck accepts.
var (
	DNSTypes  = []string{"A", "AAAA", "CAA", "CNAME", "DNSKEY", "DS", "HTTPS", "MX", "NAPTR", "NS", "PTR", "SOA", "SRV", "SVCB", "TLSA", "TXT"}
	DNSRCodes = []string{"NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"}
)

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

// ExecCheck probes by running a program on the node, which must exit with status 0.
type ExecCheck struct {
	// Command is the name of a program in probing.exec of the node's configuration, followed by its arguments.
	Command []string `json:"command"`
}

// summary describes the probe on one line, without the name of its kind.
func (c *TCPCheck) summary() string { return portText(c.Port) }

// ExpectsReply reports whether the probe reads from its connection.
func (c *TCPCheck) ExpectsReply() bool { return countSet(c.Expect, c.ExpectHex, c.Matches) > 0 }

// feature returns the feature level that the check's settings need.
func (c *TCPCheck) feature() int {
	if *c != (TCPCheck{Port: c.Port}) {
		return feature.Banners
	}
	return 1
}

func (c *TCPCheck) validate(at, _ string, p *apierr.Problems) {
	validate.Port(p, at+"/port", c.Port)

	sends := countSet(c.Send, c.SendHex)
	if sends > 1 {
		p.Add(at, `set only one of the keys "send" or "sendHex"`)
	}

	switch wants := countSet(c.Expect, c.ExpectHex, c.Matches); {
	case wants > 1:
		p.Add(at, `set only one of the keys "expect", "expectHex" or "matches"; found %d`, wants)
	case wants == 0 && sends > 0:
		p.Add(at, `a TCP monitor that sends data needs a way to check the reply; set one of the keys "expect", "expectHex" or "matches"`)
	}

	validateExchange(p, at, UDPCheck(*c))
}

func (c *TLSCheck) withDefaults() *TLSCheck {
	if c == nil || c.Port != 0 {
		return c
	}
	d := *c
	d.Port = 443
	return &d
}

// feature returns the feature level that the check's settings need.
func (c *TLSCheck) feature() int { return c.featureAtLeast(1) }

// summary describes the probe on one line, without the name of its kind.
func (c *TLSCheck) summary() string {
	return strings.TrimSpace(portText(c.Port) + " " + c.SNI)
}

func (c *TLSCheck) validate(at, _ string, p *apierr.Problems) {
	validateOptionalPort(p, at, c.Port)
	validateServerName(p, at+"/sni", c.SNI)
	if c.MinDaysLeft < 0 || c.MinDaysLeft > 3650 {
		p.Add(at+"/minDaysLeft", `the number of days that the certificate must remain valid ("minDaysLeft") must be between 0 and 3650, not %d`, c.MinDaysLeft)
	}
	if len(c.ALPN) > 8 {
		p.Add(at+"/alpn", `there are %d protocols in the "alpn" list; the limit is 8`, len(c.ALPN))
	}

	for i, a := range c.ALPN {
		if a == "" || len(a) > 32 {
			p.Add(fmt.Sprintf("%s/alpn/%d", at, i), "protocol name %q must have 1 to 32 characters", a)
		}
	}
}

// summary describes the probe on one line, without the name of its kind.
func (c *ICMPCheck) summary() string { return "" }

func (c *ICMPCheck) validate(string, string, *apierr.Problems) {}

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

// summary describes the probe on one line, without the name of its kind.
func (c *DNSCheck) summary() string {
	return strings.TrimSpace(portText(c.Port) + " " + c.Name + " " + c.Type)
}

func (c *DNSCheck) validate(at, _ string, p *apierr.Problems) {
	validateOptionalPort(p, at, c.Port)
	if c.Protocol != "" {
		validate.OneOf(p, at+"/protocol", "protocol", c.Protocol, "udp", "tcp")
	}

	if c.Name == "" {
		p.Add(at+"/name", "the name to query is missing")
	} else if _, err := dnszone.ParseName(strings.ReplaceAll(c.Name, "{service}", "service.example")); err != nil {
		p.Add(at+"/name", "%v", err)
	}

	if c.Type != "" {
		validate.OneOf(p, at+"/type", "type", c.Type, DNSTypes...)
	}

	for i, r := range c.RCode {
		validate.OneOf(p, fmt.Sprintf("%s/rcode/%d", at, i), "response code", r, DNSRCodes...)
	}

	if len(c.Answers) > maxDNSAnswers {
		p.Add(at+"/answers", "there are %d answers that the DNS monitor is told to expect; the limit is %d", len(c.Answers), maxDNSAnswers)
	}

	for i, a := range c.Answers {
		validate.Line(p, fmt.Sprintf("%s/answers/%d", at, i), "the answer", a, 1024)
		if strings.TrimSpace(a) == "" {
			p.Add(fmt.Sprintf("%s/answers/%d", at, i), `an expected answer is empty; give it a value, or remove it from the DNS monitor's "answers" list`)
		}
	}
}

// feature returns the feature level that the check's settings need.
func (c *GRPCCheck) feature() int { return c.featureAtLeast(1) }

// summary describes the probe on one line, without the name of its kind.
func (c *GRPCCheck) summary() string {
	return strings.TrimSpace(portText(c.Port) + " " + c.Service)
}

func (c *GRPCCheck) validate(at, _ string, p *apierr.Problems) {
	validate.Port(p, at+"/port", c.Port)
	validate.Line(p, at+"/service", "the service", c.Service, maxName)
	validateServerName(p, at+"/sni", c.SNI)
	if !c.TLS && (c.SNI != "" || c.Insecure) {
		p.Add(at, `the keys "sni" and "insecure" require tls: true; set that, or remove them`)
	}
	if !c.TLS {
		c.rejectWithoutTLS(at, "set tls: true", p)
	}
}

// summary describes the probe on one line, without the name of its kind.
func (c *UDPCheck) summary() string { return portText(c.Port) }

func (c *UDPCheck) validate(at, _ string, p *apierr.Problems) {
	validate.Port(p, at+"/port", c.Port)
	if (c.Send == "") == (c.SendHex == "") {
		p.Add(at, `a UDP monitor needs a payload to send; set exactly one of the keys "send" or "sendHex"`)
	}

	if wants := countSet(c.Expect, c.ExpectHex, c.Matches); wants != 1 {
		p.Add(at, `a UDP monitor needs a way to check the reply; set exactly one of the keys "expect", "expectHex" or "matches"; found %d`, wants)
	}

	validateExchange(p, at, *c)
}

// countSet returns the number of values that are not empty.
func countSet(values ...string) (n int) {
	for _, s := range values {
		if s != "" {
			n++
		}
	}
	return n
}

// validateExchange checks the data that a UDP or TCP check sends and expects.
func validateExchange(p *apierr.Problems, at string, c UDPCheck) {
	validatePayload(p, at+"/send", c.Send, false)
	validatePayload(p, at+"/sendHex", c.SendHex, true)
	validatePayload(p, at+"/expect", c.Expect, false)
	validatePayload(p, at+"/expectHex", c.ExpectHex, true)
	validatePattern(p, at+"/matches", c.Matches)
}

// validatePayload checks the text that a check sends or expects, which is hexadecimal if isHex is set.
func validatePayload(p *apierr.Problems, at, s string, isHex bool) {
	n := len(s)
	if isHex {
		if _, err := hex.DecodeString(s); err != nil {
			p.Add(at, "expected an even number of hexadecimal digits")
			return
		}
		n /= 2
	}

	if n > 1024 {
		p.Add(at, "the payload is %d bytes; the limit is 1024", n)
	}
}

// summary describes the probe on one line, without the name of its kind.
func (c *ExecCheck) summary() string { return strings.Join(c.Command, " ") }

func (c *ExecCheck) validate(at, _ string, p *apierr.Problems) {
	if len(c.Command) == 0 {
		p.Add(at+"/command", "the command is missing; write it as [NAME, ARGUMENT, ...], where NAME is a program listed under probing.exec in the node's configuration")
		return
	}
	if err := apierr.CheckLabel(c.Command[0]); err != nil {
		p.Add(at+"/command/0", "%v", err)
	}
	if len(c.Command) > 32 {
		p.Add(at+"/command", "the command has %d words; the limit is 32", len(c.Command))
	}

	for i, a := range c.Command {
		if len(a) > 1024 || strings.Contains(a, "\x00") {
			p.Add(fmt.Sprintf("%s/command/%d", at, i), "an argument can have at most 1024 bytes and no NUL")
		}
	}
}
