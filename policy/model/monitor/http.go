package monitor

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/jsonform"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// HTTPCheck probes with an HTTP request. The response must have one of the statuses and satisfy the other settings.
// Settings that were added with feature.Health default to their zero values, so that older checks keep their revision.
type HTTPCheck struct {
	Port          int           `json:"port,omitempty"`   // default 80, or 443 for https
	Path          string        `json:"path,omitempty"`   // default /
	Host          string        `json:"host,omitempty"`   // Host header; "{service}" is the service's name; default the address
	SNI           string        `json:"sni,omitempty"`    // https: server name to request and verify; "{service}" as above; default Host
	Status        []StatusRange `json:"status,omitempty"` // default [200]
	Insecure      bool          `json:"insecure,omitempty"`
	Authorization *secrets.Ref  `json:"authorization,omitempty"` // value of the Authorization header

	Version         string            `json:"version,omitempty"`        // "1.1" (default) or "2": by ALPN for https, with prior knowledge for http
	Method          string            `json:"method,omitempty"`         // GET (default), HEAD, POST or OPTIONS
	RequestBody     string            `json:"requestBody,omitempty"`    // with POST; at most MaxRequestBody bytes
	RequestHeaders  map[string]string `json:"requestHeaders,omitempty"` // sent to the origin of the first request only
	Headers         map[string]string `json:"headers,omitempty"`        // regular expressions that response headers must match
	Body            *BodyCheck        `json:"body,omitempty"`
	MaxLatency      units.Duration    `json:"maxLatency,omitempty"`      // until the last byte that is read of the response; default the timeout
	FollowRedirects int               `json:"followRedirects,omitempty"` // maximum number, 0 (default) to MaxRedirects
	Roles           *HTTPRoles        `json:"roles,omitempty"`           // paths that reveal a database server's role; replaces Path
	// SecretHeaders is like RequestHeaders, with values from secrets. It needs feature.SecretHeaders.
	SecretHeaders map[string]secrets.Ref `json:"secretHeaders,omitempty"`
	TLSTrust
	TLSCompat
}

// HTTPRoles holds the paths at which a database's agent, such as Patroni, reports the server's role. Each path returns
// one of the accepted statuses if the server has that role.
type HTTPRoles struct {
	Primary string `json:"primary"`
	Replica string `json:"replica"` // fails if the replica lags too far behind
}

// Limits on an HTTPCheck.
const (
	MaxRequestBody    = 4 << 10
	MaxRequestHeaders = 32
	MaxRedirects      = 5
)

// BodyCheck sets conditions on the first 64 KiB of a response body. All conditions that are set must hold.
type BodyCheck struct {
	Contains string     `json:"contains,omitempty"`
	Matches  string     `json:"matches,omitempty"` // regular expression (RE2)
	JSON     *JSONCheck `json:"json,omitempty"`
}

// JSONCheck requires a value at a path in a JSON response body.
type JSONCheck struct {
	Path   string `json:"path"`   // in the syntax of ParseJSONPath
	Equals string `json:"equals"` // the content of a string, or the literal text of a number, true, false or null
}

// OpensWebSocket reports whether the probe asks to upgrade to a WebSocket, which it does if it accepts only status 101.
func (c *HTTPCheck) OpensWebSocket() bool {
	return len(c.Status) == 1 && c.Status[0] == StatusRange{101, 101} && c.Version != "2" && (c.Method == "" || c.Method == "GET")
}

// StatusRange is an inclusive range of HTTP statuses. A document writes it as 200 or "200-299".
type StatusRange struct{ low, high int }

// HTTPStatuses returns a single-status range for each status in list.
func HTTPStatuses(list ...int) []StatusRange {
	r := make([]StatusRange, len(list))
	for i, n := range list {
		r[i] = StatusRange{n, n}
	}
	return r
}

// Has reports whether the status is in the range.
func (r StatusRange) Has(status int) bool { return r.low <= status && status <= r.high }

// IsValid reports whether the range is in order, and holds only statuses that HTTP has.
func (r StatusRange) IsValid() bool { return 100 <= r.low && r.low <= r.high && r.high <= 599 }

// String formats the range as "200" or "200-299".
func (r StatusRange) String() string {
	if r.low == r.high {
		return strconv.Itoa(r.low)
	}
	return fmt.Sprintf("%d-%d", r.low, r.high)
}

// MarshalJSON encodes a single status as a number, and a range as a string.
func (r StatusRange) MarshalJSON() ([]byte, error) {
	if r.low == r.high {
		return strconv.AppendInt(nil, int64(r.low), 10), nil
	}
	return json.Marshal(r.String())
}

// UnmarshalText parses a single status or a range.
func (r *StatusRange) UnmarshalText(text []byte) error {
	low, high, ranged := strings.Cut(string(text), "-")
	if !ranged {
		high = low
	}

	from, err := strconv.ParseUint(low, 10, 16)
	to, err2 := strconv.ParseUint(high, 10, 16)
	if err != nil || err2 != nil {
		return fmt.Errorf("%q is not a status; write a number (200) or a range (200-299)", text)
	}

	*r = StatusRange{int(from), int(to)}
	return nil
}

// UnmarshalJSON parses a JSON string or number.
func (r *StatusRange) UnmarshalJSON(b []byte) error {
	return jsonform.TextOrNumber(b, r.UnmarshalText)
}

// feature returns the feature level that the check's settings need.
func (c *HTTPCheck) feature() int {
	switch {
	case len(c.SecretHeaders) > 0:
		return feature.SecretHeaders
	case c.Roles != nil || !c.TLSTrust.IsZero():
		return feature.Roles
	case c.Version != "" || c.Method != "" || c.RequestBody != "" || c.RequestHeaders != nil || c.Headers != nil ||
		c.Body != nil || c.MaxLatency != 0 || c.FollowRedirects != 0 ||
		slices.ContainsFunc(c.Status, func(s StatusRange) bool { return s.low != s.high }):
		return feature.Health
	}
	return 1
}

func (c *HTTPCheck) withDefaults(port int) *HTTPCheck {
	if c == nil {
		return nil
	}

	d := *c
	if d.Port == 0 {
		d.Port = port
	}
	if d.Path == "" {
		d.Path = "/"
	}
	if len(d.Status) == 0 {
		d.Status = HTTPStatuses(200)
	}
	if d.SNI == "" {
		d.SNI = d.Host
	}

	return &d
}

// summary describes the probe on one line, without the name of its kind.
func (c *HTTPCheck) summary() string {
	if c.Roles != nil {
		return portText(c.Port) + c.Roles.Primary
	}
	return portText(c.Port) + c.Path
}

// secretFields returns the settings that can refer to a secret.
func (c *HTTPCheck) secretFields() []secretField {
	fields := append(c.TLSTrust.secretFields(), secretField{"authorization", c.Authorization})
	for _, name := range slices.Sorted(maps.Keys(c.SecretHeaders)) {
		fields = append(fields, secretField{"secretHeaders/" + escapePointer(name), new(c.SecretHeaders[name])})
	}
	return fields
}
