package accesslog

import (
	"encoding/json"
	"errors"
	"net/netip"
	"regexp"
	"strings"
)

// probeAgent begins the User-Agent of Meridian's health checks.
const probeAgent = "meridian-probe/"

// Request is what a line of an access log says about one request.
type Request struct {
	Client netip.Addr // invalid if the log does not show it
	Path   string     // without the query
	Probe  bool       // it has the User-Agent of Meridian's health checks
}

// Errors of [Parse].
var (
	ErrNotRequest = errors.New("the log line is empty or is a status message from the server, not the record of a request")
	ErrFormat     = errors.New("the line is not in nginx's combined format, HAProxy's httplog, Envoy's default format or JSON")
)

var (
	// The submatches are the client, the request line and the rest, which has the User-Agent.
	nginxLine = regexp.MustCompile(`(?:^| )([0-9a-fA-F.:]+|unix:) - [^\["]+ \[\d\d/\w{3}/\d{4}:[^\]]+\] "((?:[^"\\]|\\.)*)"(.*)`)
	// The submatches are the client, the fields with the captured headers, and the request line, which may be cut off.
	haproxyLine = regexp.MustCompile(`(?:^|[ >])(\S+):\d+ \[\d\d/\w{3}/\d{4}:[\d:.]+\] \S+ \S+ (?:[-+]?\d+/){4}([^"]*)"([^"]*)`)
	// The submatches are the request line and the rest, which has the client and the User-Agent.
	envoyLine = regexp.MustCompile(`\[\d{4}-\d\d-\d\dT[^\]]+\] "([^"]*)" \d+ (.*)`)

	// HAProxy writes these to the same log.
	statusLine = regexp.MustCompile(`(?:^|: |>)(?:\[(?:NOTICE|WARNING|ALERT)\]|(?:Proxy|Server|Backup Server|Stopping|Pausing|Health check|backend) )|\] \S+: (?:SSL handshake|Connection closed|Timeout during)`)
)

// Parse reads one line, in whichever format it has. The line may have a syslog prefix.
func Parse(line string) (Request, error) {
	line = strings.TrimSpace(strings.TrimLeft(line, "\x00\ufeff")) // truncating a log can leave a hole
	if strings.HasPrefix(line, "{") {
		return parseJSON(line)
	}
	if m := nginxLine.FindStringSubmatch(line); m != nil {
		return Request{Client: parseClient(m[1]), Path: parsePath(m[2]), Probe: strings.Contains(m[3], `"`+probeAgent)}, nil
	}
	if m := haproxyLine.FindStringSubmatch(line); m != nil {
		return Request{Client: parseClient(m[1]), Path: parsePath(m[3]), Probe: strings.Contains(m[2], probeAgent)}, nil
	}

	if m := envoyLine.FindStringSubmatch(line); m != nil {
		r := Request{Path: parsePath(m[1]), Probe: strings.Contains(m[2], `"`+probeAgent)}
		if quoted := strings.Split(m[2], `"`); len(quoted) > 1 {
			r.Client = parseClient(quoted[1])
		}
		return r, nil
	}

	if line == "" || statusLine.MatchString(line) {
		return Request{}, ErrNotRequest
	}
	return Request{}, ErrFormat
}

// parseJSON reads a JSON line whose keys are the usual names of the servers' variables.
func parseJSON(line string) (Request, error) {
	var fields map[string]any
	if json.Unmarshal([]byte(line), &fields) != nil {
		return Request{}, ErrFormat
	}

	first := func(keys ...string) string {
		for _, key := range keys {
			if text, _ := fields[key].(string); text != "" {
				return text
			}
		}
		return ""
	}

	client := first("remote_addr", "client_ip", "downstream_remote_address", "x_forwarded_for")
	path := first("request_uri", "path", "uri", "request")
	if client == "" && path == "" {
		return Request{}, ErrFormat
	}
	return Request{Client: parseClient(client), Path: parsePath(path), Probe: strings.HasPrefix(first("http_user_agent", "user_agent"), probeAgent)}, nil
}

// parseClient returns the last address of a comma-separated list, which is the one that the server saw itself.
func parseClient(list string) netip.Addr {
	text := strings.TrimSpace(list[strings.LastIndexByte(list, ',')+1:])
	if with, err := netip.ParseAddrPort(text); err == nil {
		return with.Addr().Unmap()
	}
	addr, _ := netip.ParseAddr(text)
	return addr.Unmap()
}

// parsePath returns the path in a request line or URL.
func parsePath(request string) string {
	if words := strings.Fields(request); len(words) > 1 {
		request = words[1]
	}
	request, _, _ = strings.Cut(request, "?")
	if _, rest, absolute := strings.Cut(request, "://"); absolute && !strings.HasPrefix(request, "/") { // HAProxy logs HTTP/2 so
		_, rest, _ = strings.Cut(rest, "/")
		return "/" + rest
	}
	return request
}
