package policy

import (
	"encoding/hex"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/message"
)

// Limits on the text in monitors, in bytes.
const (
	maxPattern = 512
	maxText    = 4096
	maxName    = 255
)

// validateKind checks that exactly one kind is set, and validates its settings.
func (m *Monitor) validateKind(at string, p *Problems) {
	set := m.kinds()
	for _, k := range set {
		k.spec.validate(at+"/"+k.key, k.key, p)
	}
	if len(set) != 1 {
		p.Add(at, "a monitor needs exactly one of http, https, tcp, tls, icmp, dns, grpc, udp, postgres, mysql, redis, cassandra, mongodb, exec or signal; found %d", len(set))
	}
	m.validateTLS(at, p)
	d := m.WithDefaults()
	d.validateConfirm(at, p)
	for _, k := range set {
		if c, ok := k.spec.(*HTTPCheck); ok && c.MaxLatency > d.Timeout {
			p.Add(at+"/"+k.key+"/maxLatency", "maxLatency (%v) cannot be longer than the probe's timeout (%v)", c.MaxLatency, d.Timeout)
		}
	}
	if m.Exclusive && m.acceptsAnyRole() {
		p.Add(at+"/exclusive", "exclusive allows only one endpoint to be up, but this monitor accepts every role; use a branch with role: primary for writes")
	}
	for pointer, ref := range m.Secrets() {
		if err := CheckLabel(ref.Secret); err != nil {
			p.Add(at+pointer, "%v", err)
		}
	}
}

// validateOptionalPort checks a port for which 0 selects the default.
func validateOptionalPort(p *Problems, at string, n int) {
	if n != 0 {
		port(p, at+"/port", n)
	}
}

// line adds a problem unless s is a single line of at most most bytes, without control characters.
func line(p *Problems, at, what, s string, most int) {
	if len(s) > most {
		p.Add(at, "%s has %d bytes; the limit is %d", what, len(s), most)
	}
	if strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r == 0x7f }) {
		p.Add(at, "%s has a control character in it", what)
	}
}

// validateServerName checks a TLS server name or a host name.
func validateServerName(p *Problems, at, s string) {
	line(p, at, "the server name", s, maxName)
	if strings.ContainsAny(s, " /") {
		p.Add(at, "server name %q has a space or a slash in it", s)
	}
}

// oneOf adds a problem unless v is one of the values in of.
func oneOf(p *Problems, at, what, v string, of ...string) {
	if !slices.Contains(of, v) {
		last := len(of) - 1
		p.Add(at, "unknown %s %q; use %s or %s", what, v, strings.Join(of[:last], ", "), of[last])
	}
}

// validatePattern checks a regular expression.
func validatePattern(p *Problems, at, s string) {
	if len(s) > maxPattern {
		p.Add(at, "the regular expression has %d bytes; the limit is %d", len(s), maxPattern)
	} else if _, err := regexp.Compile(s); err != nil {
		p.AddSyntax(at, "%v", err)
	}
}

func (c *HTTPCheck) validate(at, key string, p *Problems) {
	validateOptionalPort(p, at, c.Port)
	if c.Path != "" {
		validateURLPath(p, at+"/path", c.Path)
	}
	if strings.ContainsAny(c.Host, " /\r\n\t") {
		p.Add(at+"/host", "host %q has white space or a slash in it", c.Host)
	}
	for i, s := range c.Status {
		switch {
		case s.low < 100 || s.high > 599:
			p.Add(fmt.Sprintf("%s/status/%d", at, i), "status must be between 100 and 599, not %s", s)
		case s.low > s.high:
			p.Add(fmt.Sprintf("%s/status/%d", at, i), "status %s ends before it begins", s)
		}
	}
	if len(c.Status) > 64 {
		p.Add(at+"/status", "there are %d statuses; the limit is 64, so use ranges", len(c.Status))
	}
	if key == "http" && (c.SNI != "" || c.Insecure) {
		p.Add(at, "sni and insecure apply only to https")
	}
	if key == "http" {
		c.rejectWithoutTLS(at, "make it https", p)
	}
	validateServerName(p, at+"/sni", c.SNI)
	c.validateRequest(at, p)
	for _, name := range slices.Sorted(maps.Keys(c.Headers)) {
		at := at + "/headers/" + escapePointer(name)
		if !headerName.MatchString(name) {
			p.Add(at, "%q is not a valid header name", name)
		}
		validatePattern(p, at, c.Headers[name])
	}
	if len(c.Headers) > MaxRequestHeaders {
		p.Add(at+"/headers", "there are %d headers; the limit is %d", len(c.Headers), MaxRequestHeaders)
	}
	c.validateRoles(at, p)
	if c.Body != nil {
		c.Body.validate(at+"/body", p)
		if c.Method == "HEAD" {
			p.Add(at+"/body", "a HEAD response has no body")
		}
	}
	if c.MaxLatency < 0 {
		p.Add(at+"/maxLatency", "maxLatency must be above 0, not %v", c.MaxLatency)
	}
	if c.FollowRedirects < 0 || c.FollowRedirects > MaxRedirects {
		p.Add(at+"/followRedirects", "the number of redirects must be between 0 and %d, not %d", MaxRedirects, c.FollowRedirects)
	}
}

func validateURLPath(p *Problems, at, path string) {
	if !strings.HasPrefix(path, "/") || strings.ContainsAny(path, " \r\n\t") {
		p.Add(at, "path %q must start with / and contain no whitespace", path)
	}
}

// validateRoles rejects the settings that conflict with roles. Role paths are requested with GET, and only the status
// and Patroni's own body count.
func (c *HTTPCheck) validateRoles(at string, p *Problems) {
	if c.Roles == nil {
		return
	}
	for _, k := range [][2]string{{"primary", c.Roles.Primary}, {"replica", c.Roles.Replica}} {
		if k[1] == "" {
			p.Add(at+"/roles/"+k[0], "the path that identifies a %s is missing; for Patroni, use %s: /%s", k[0], k[0], k[0])
			continue
		}
		validateURLPath(p, at+"/roles/"+k[0], k[1])
	}
	for _, k := range []struct {
		key string
		is  bool
	}{
		{"path", c.Path != ""}, {"method", c.Method != ""}, {"headers", c.Headers != nil}, {"body", c.Body != nil}, {"followRedirects", c.FollowRedirects != 0},
	} {
		if k.is {
			p.Add(at+"/"+k.key, "with roles, each role has its own path and the status decides; remove %s", k.key)
		}
	}
}

var headerName = regexp.MustCompile("^[A-Za-z0-9!#$%&'*+.^_`|~-]{1,100}$")

// forbiddenHeaders lists the request headers that a monitor may not set, each with the reason. The names are in lower
// case; one that ends in a dash is a prefix.
var forbiddenHeaders = []struct{ name, why string }{
	{"host", "use host"},
	{"authorization", "use authorization, which keeps the value secret"},
	{"proxy-", "probes use no proxy"},
	{"cookie", "credentials do not belong in the configuration"},
	{"content-length", "it is derived from requestBody"},
	{"transfer-encoding", "it is derived from requestBody"},
	{"connection", "each probe has a connection of its own"},
	{"keep-alive", "each probe has a connection of its own"},
	{"upgrade", "use version"},
	{"te", "no trailers are read"},
	{"trailer", "no trailers are sent"},
	{"expect", "the body is sent at once"},
	{"user-agent", "targets must be able to identify the prober"},
	{"metadata", "it gives access to cloud metadata services"},
	{"metadata-", "it gives access to cloud metadata services"},
	{"x-google-metadata-", "it gives access to cloud metadata services"},
	{"x-aws-", "it gives access to cloud metadata services"},
}

func (c *HTTPCheck) validateRequest(at string, p *Problems) {
	if c.Version != "" {
		oneOf(p, at+"/version", "version", c.Version, "1.1", "2")
	}
	if c.Method != "" {
		oneOf(p, at+"/method", "method", c.Method, "GET", "HEAD", "POST", "OPTIONS")
	}
	if c.RequestBody != "" && c.Method != "POST" {
		p.Add(at+"/requestBody", "a request body requires method: POST")
	}
	if n := len(c.RequestBody); n > MaxRequestBody {
		p.Add(at+"/requestBody", "the body has %d bytes; the limit is %d", n, MaxRequestBody)
	}
	if n := len(c.RequestHeaders); n > MaxRequestHeaders {
		p.Add(at+"/requestHeaders", "there are %d headers; the limit is %d", n, MaxRequestHeaders)
	}
	seen := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(c.RequestHeaders)) {
		at, lower := at+"/requestHeaders/"+escapePointer(name), strings.ToLower(name)
		if !headerName.MatchString(name) {
			p.Add(at, "%q is not a valid header name", name)
		}
		if other, ok := seen[lower]; ok {
			p.Add(at, "%s and %s are the same header", name, other)
		}
		seen[lower] = name
		for _, h := range forbiddenHeaders {
			if lower == h.name || strings.HasSuffix(h.name, "-") && strings.HasPrefix(lower, h.name) {
				p.Add(at, "%s cannot be set: %s", name, message.Constant(h.why))
				break
			}
		}
		line(p, at, "the header", c.RequestHeaders[name], 1024)
	}
}

func (c *BodyCheck) validate(at string, p *Problems) {
	if c.Contains == "" && c.Matches == "" && c.JSON == nil {
		p.Add(at, "the body check is empty; set contains, matches or json")
	}
	if len(c.Contains) > maxText {
		p.Add(at+"/contains", "the text has %d bytes; the limit is %d", len(c.Contains), maxText)
	}
	validatePattern(p, at+"/matches", c.Matches)
	if c.JSON == nil {
		return
	}
	if len(c.JSON.Path) > maxText {
		p.Add(at+"/json/path", "the path has %d bytes; the limit is %d", len(c.JSON.Path), maxText)
	} else if _, err := ParseJSONPath(c.JSON.Path); err != nil {
		p.Add(at+"/json/path", "%v", err)
	}
	if len(c.JSON.Equals) > maxText {
		p.Add(at+"/json/equals", "the text has %d bytes; the limit is %d", len(c.JSON.Equals), maxText)
	}
}

// escapePointer escapes a key for use in a JSON pointer (RFC 6901 section 3).
func escapePointer(key string) string {
	return strings.ReplaceAll(strings.ReplaceAll(key, "~", "~0"), "/", "~1")
}

func (c *TCPCheck) validate(at, _ string, p *Problems) { port(p, at+"/port", c.Port) }

func (c *TLSCheck) validate(at, _ string, p *Problems) {
	validateOptionalPort(p, at, c.Port)
	validateServerName(p, at+"/sni", c.SNI)
	if c.MinDaysLeft < 0 || c.MinDaysLeft > 3650 {
		p.Add(at+"/minDaysLeft", "the number of days must be between 0 and 3650, not %d", c.MinDaysLeft)
	}
	if len(c.ALPN) > 8 {
		p.Add(at+"/alpn", "there are %d protocols; the limit is 8", len(c.ALPN))
	}
	for i, a := range c.ALPN {
		if a == "" || len(a) > 32 {
			p.Add(fmt.Sprintf("%s/alpn/%d", at, i), "protocol name %q must have 1 to 32 characters", a)
		}
	}
}

func (c *ICMPCheck) validate(string, string, *Problems) {}

func (c *DNSCheck) validate(at, _ string, p *Problems) {
	validateOptionalPort(p, at, c.Port)
	if c.Protocol != "" {
		oneOf(p, at+"/protocol", "protocol", c.Protocol, "udp", "tcp")
	}
	if c.Name == "" {
		p.Add(at+"/name", "the name to query is missing")
	} else if _, err := ParseName(strings.ReplaceAll(c.Name, "{service}", "service.example")); err != nil {
		p.Add(at+"/name", "%v", err)
	}
	if c.Type != "" {
		oneOf(p, at+"/type", "type", c.Type, DNSTypes...)
	}
	for i, r := range c.RCode {
		oneOf(p, fmt.Sprintf("%s/rcode/%d", at, i), "response code", r, DNSRCodes...)
	}
	if len(c.Answers) > MaxRecords {
		p.Add(at+"/answers", "there are %d answers; the limit is %d", len(c.Answers), MaxRecords)
	}
	for i, a := range c.Answers {
		line(p, fmt.Sprintf("%s/answers/%d", at, i), "the answer", a, 1024)
		if strings.TrimSpace(a) == "" {
			p.Add(fmt.Sprintf("%s/answers/%d", at, i), "the answer is empty")
		}
	}
}

func (c *GRPCCheck) validate(at, _ string, p *Problems) {
	port(p, at+"/port", c.Port)
	line(p, at+"/service", "the service", c.Service, maxName)
	validateServerName(p, at+"/sni", c.SNI)
	if !c.TLS && (c.SNI != "" || c.Insecure) {
		p.Add(at, "sni and insecure require tls: true")
	}
	if !c.TLS {
		c.rejectWithoutTLS(at, "set tls: true", p)
	}
}

func (c *UDPCheck) validate(at, _ string, p *Problems) {
	port(p, at+"/port", c.Port)
	if (c.Send == "") == (c.SendHex == "") {
		p.Add(at, "set exactly one of send or sendHex")
	}
	wants := 0
	for _, s := range []string{c.Expect, c.ExpectHex, c.Matches} {
		if s != "" {
			wants++
		}
	}
	if wants != 1 {
		p.Add(at, "set exactly one of expect, expectHex or matches; found %d", wants)
	}
	validatePayload(p, at+"/send", c.Send, false)
	validatePayload(p, at+"/sendHex", c.SendHex, true)
	validatePayload(p, at+"/expect", c.Expect, false)
	validatePayload(p, at+"/expectHex", c.ExpectHex, true)
	validatePattern(p, at+"/matches", c.Matches)
}

// validatePayload checks the text that a UDPCheck sends or expects, which is hexadecimal if isHex is set.
func validatePayload(p *Problems, at, s string, isHex bool) {
	n := len(s)
	if isHex {
		if _, err := hex.DecodeString(s); err != nil {
			p.Add(at, "expected an even number of hexadecimal digits")
			return
		}
		n /= 2
	}
	if n > 1024 {
		p.Add(at, "it is %d bytes; the limit is 1024", n)
	}
}

func (c *ExecCheck) validate(at, _ string, p *Problems) {
	if len(c.Command) == 0 {
		p.Add(at+"/command", "the command is missing: [NAME, ARGUMENT, ...] with a name from probing.exec in the node's configuration")
		return
	}
	if err := CheckLabel(c.Command[0]); err != nil {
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
