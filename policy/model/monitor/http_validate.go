package monitor

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/validate"
)

func (c *HTTPCheck) validate(at, key string, p *apierr.Problems) {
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
			p.Add(fmt.Sprintf("%s/status/%d", at, i), "the HTTP status range %s ends before it begins; put the lower code first", s)
		}
	}

	if len(c.Status) > 64 {
		p.Add(at+"/status", "there are %d statuses; the limit is 64, so use ranges", len(c.Status))
	}
	if key == "http" && (c.SNI != "" || c.Insecure) {
		p.Add(at, "the keys \"sni\" and \"insecure\" apply only to https; remove them, or use an https monitor")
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
			p.Add(at+"/body", `a HEAD response has no body to check; remove the "body" check, or use another method`)
		}
	}

	if c.MaxLatency < 0 {
		p.Add(at+"/maxLatency", "maxLatency must be above 0, not %v", c.MaxLatency)
	}
	if c.FollowRedirects < 0 || c.FollowRedirects > MaxRedirects {
		p.Add(at+"/followRedirects", "the number of redirects must be between 0 and %d, not %d", MaxRedirects, c.FollowRedirects)
	}
}

func validateURLPath(p *apierr.Problems, at, path string) {
	if !strings.HasPrefix(path, "/") || strings.ContainsAny(path, " \r\n\t") {
		p.Add(at, "path %q must start with / and contain no whitespace", path)
	}
}

// validateRoles rejects the settings that conflict with roles. Role paths are requested with GET, and only the status
// and Patroni's own body count.
func (c *HTTPCheck) validateRoles(at string, p *apierr.Problems) {
	if c.Roles == nil {
		return
	}

	for _, k := range [][2]string{{"primary", c.Roles.Primary}, {"replica", c.Roles.Replica}} {
		if k[1] == "" {
			p.Add(at+"/roles/"+k[0], `"roles" has no URL path for checking whether a database server is a %s; add one, such as %s: /%s for Patroni`, k[0], k[0], k[0])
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
			p.Add(at+"/"+k.key, `the key "%[1]s" cannot be combined with "roles", which sends its own GET request for each database role (primary, replica) and judges the response itself; remove %[1]s`, k.key)
		}
	}
}

// headerName matches a valid HTTP header name of up to 100 characters.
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
	{"metadata", "it gives access to cloud metadata services"},
	{"metadata-", "it gives access to cloud metadata services"},
	{"x-google-metadata-", "it gives access to cloud metadata services"},
	{"x-aws-", "it gives access to cloud metadata services"},
}

func (c *HTTPCheck) validateRequest(at string, p *apierr.Problems) {
	if c.Version != "" {
		validate.OneOf(p, at+"/version", "version", c.Version, "1.1", "2")
	}
	if c.Method != "" {
		validate.OneOf(p, at+"/method", "method", c.Method, "GET", "HEAD", "POST", "OPTIONS")
	}
	if c.RequestBody != "" && c.Method != "POST" {
		p.Add(at+"/requestBody", "a request body requires method: POST")
	}
	if n := len(c.RequestBody); n > MaxRequestBody {
		p.Add(at+"/requestBody", "the body has %d bytes; the limit is %d", n, MaxRequestBody)
	}
	if n := len(c.RequestHeaders) + len(c.SecretHeaders); n > MaxRequestHeaders {
		p.Add(at+"/requestHeaders", "there are %d headers; the limit is %d", n, MaxRequestHeaders)
	}

	seen := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(c.RequestHeaders)) {
		at := at + "/requestHeaders/" + escapePointer(name)
		validateHeaderName(at, name, seen, p)
		validate.Line(p, at, "the header", c.RequestHeaders[name], 1024)
	}

	for _, name := range slices.Sorted(maps.Keys(c.SecretHeaders)) {
		if strings.EqualFold(name, "cookie") && seen["cookie"] == "" { // forbidden only because its value is a credential
			seen["cookie"] = name
			continue
		}
		validateHeaderName(at+"/secretHeaders/"+escapePointer(name), name, seen, p)
	}
}

// validateHeaderName checks the name of a request header, and adds it to seen under its lowercase form.
func validateHeaderName(at, name string, seen map[string]string, p *apierr.Problems) {
	lower := strings.ToLower(name)
	if !headerName.MatchString(name) {
		p.Add(at, "%q is not a valid header name", name)
	}
	if other, ok := seen[lower]; ok {
		p.Add(at, "%s and %s are the same header", name, other)
	}

	seen[lower] = name
	for _, h := range forbiddenHeaders {
		if lower == h.name || (strings.HasSuffix(h.name, "-") && strings.HasPrefix(lower, h.name)) {
			p.Add(at, "%s cannot be set: %s", name, message.Constant(h.why))
			break
		}
	}
}

func (c *BodyCheck) validate(at string, p *apierr.Problems) {
	if c.Contains == "" && c.Matches == "" && c.JSON == nil {
		p.Add(at, `the body check is empty; set one of the keys "contains", "matches" or "json"`)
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
