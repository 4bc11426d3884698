package accesslog

import (
	"cmp"
	"errors"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// probeAgent begins a word in the User-Agent of Meridian's health checks. A monitor can put other words before it.
const probeAgent = "meridian-probe/"

// hasProbeAgent reports whether a word in some quoted fields begins with probeAgent.
func hasProbeAgent(fields string) bool {
	return strings.Contains(fields, `"`+probeAgent) || strings.Contains(fields, " "+probeAgent)
}

// Request is what a line of an access log says about one request, or about one connection in a log of TCP.
type Request struct {
	Client netip.Addr // invalid if the log does not show it
	Path   string     // without the query
	Probe  bool       // it has the User-Agent of Meridian's health checks
	Status int        // as logged; 0 if the log has no HTTP status, or the connection carried no request

	// Unanswered is set if the request ended before its response began, as when a client gives up on a hung server.
	Unanswered bool
}

// Errors of [Parse].
var (
	ErrNotRequest = errors.New("the log line is empty or is a status message from the server, not the record of a request")
	ErrFormat     = errors.New("the line is not in the access log format of nginx, HAProxy, Envoy, Caddy or Traefik")
)

// haproxyStart matches the client and the time with which each of HAProxy's lines about a connection begins.
const haproxyStart = `(?:^|[ >])(\S+):\d+ \[\d\d/\w{3}/\d{4}:[\d:.]+\] `

var (
	// The submatches are the client, the request line and the rest, which has the User-Agent. The time is $time_local or
	// $time_iso8601.
	nginxLine = regexp.MustCompile(`(?:^| )([0-9a-fA-F.:]+|unix:|-) - [^\["]+ \[(?:\d\d/\w{3}/\d{4}:|\d{4}-\d\d-\d\dT)[^\]]+\] "((?:[^"\\]|\\.)*)"(.*)`)
	// The submatch is the field after the Referer and the User-Agent, where nginx's format "main" has X-Forwarded-For.
	nginxForwarded = regexp.MustCompile(`^ \d+ \S+ "[^"]*" "[^"]*" "([^"]*)"`)

	// The submatches are the client, the time until the response, the status, the fields with the termination state and
	// the captured headers, and the request line, which may be cut off.
	haproxyLine = regexp.MustCompile(haproxyStart + `\S+ \S+ (?:[-+]?\d+/){3,}([-+]?\d+)/[^\s/]+ (\S+) ([^"]*)"([^"]*)`)
	// The submatch is the termination state, which follows the size and the cookies and precedes the connection counts.
	haproxyState = regexp.MustCompile(` (\S{4}) \d+/\d+/`)
	// With "option httplog clf", a line begins like nginx's. In its rest, the submatches are the time until the response
	// and the termination state.
	haproxyCommonEnd = regexp.MustCompile(`^ \S+ \S+ "" "" \d+ \d+ "\S+" "\S+" "\S+" (?:-?\d+ ){3}(-?\d+) \S+ (\S{4}) `)
	haproxyTCPLine   = regexp.MustCompile(haproxyStart + `\S+ \S+/\S+ [-+]?\d+/[-+]?\d+/[-+]?\d+ `)
	// A connection that failed before any request, in the error log format.
	haproxyErrorLine = regexp.MustCompile(haproxyStart + `[^\s/]+/\S+: `)
	// HAProxy writes these to the same log.
	statusLine = regexp.MustCompile(`(?:^|: |>)(?:\[(?:NOTICE|WARNING|ALERT)\]|(?:Proxy|Server|Backup Server|Stopping|Pausing|Health check|backend) )`)

	// Caddy logs a failed request in the access log, and again under one of these names. In its console format, the name
	// precedes the JSON.
	caddyRepeat = regexp.MustCompile(`(?:^|\s|#011)http\.(?:log\.error|handlers\.|reverse_proxy\.)`)

	// The submatches are the request line, the status and the rest, which has the client and the User-Agent.
	envoyLine = regexp.MustCompile(`\[\d{4}-\d\d-\d\dT[^\]]+\] "([^"]*)" (\d+) (.*)`)
	// The submatches are the bytes sent, X-Forwarded-For, which follows the durations, and the peer that Istio logs near the
	// end.
	envoyClient = regexp.MustCompile(` \d+ (\d+) \S+ \S+ "([^"]*)"(?:.*" \S+ \S+ \S+ (\S+) \S+ \S+$)?`)
)

// Parse reads one line, in whichever format it has. The line may have a prefix from syslog, Docker or Kubernetes.
func Parse(line string) (Request, error) {
	line = strings.TrimSpace(strings.TrimLeft(line, "\x00\ufeff")) // truncating a log can leave a hole

	// A client can put the words of a status message into a request, whose fields are quoted.
	unquoted, _, _ := strings.Cut(line, `"`)
	if fields, ok := decodeObject(line); ok {
		if caddyRepeat.MatchString(unquoted) {
			return Request{}, ErrNotRequest
		}
		return parseObject(fields)
	}

	if m := nginxLine.FindStringSubmatch(line); m != nil {
		return parseCommon(m[1], m[2], m[3]), nil
	}

	if m := haproxyLine.FindStringSubmatch(line); m != nil {
		r := Request{Client: parseClient(m[1]), Path: parsePath(m[5]), Probe: strings.Contains(m[4], probeAgent), Status: parseStatus(m[3])}
		if state := haproxyState.FindStringSubmatch(m[4]); state != nil {
			r.Unanswered = haproxyUnanswered(m[3], m[2], state[1])
		}
		return forRequestLine(r, m[5]), nil
	}
	if m := haproxyTCPLine.FindStringSubmatch(line); m != nil {
		return Request{Client: parseClient(m[1])}, nil
	}

	if m := envoyLine.FindStringSubmatch(line); m != nil {
		r := Request{Path: parsePath(m[1]), Probe: hasProbeAgent(m[3]), Status: parseStatus(m[2]), Unanswered: m[2] == "0"}
		if from := envoyClient.FindStringSubmatch(m[3]); from != nil {
			flags, _, _ := strings.Cut(m[3], " ")
			r.Client = cmp.Or(parseClient(from[2]), parseClient(from[3]))
			r.Unanswered = r.Unanswered || envoyUnanswered(r.Status, flags, from[1])
		}
		return forRequestLine(r, m[1]), nil
	}

	if line == "" || statusLine.MatchString(unquoted) || haproxyErrorLine.MatchString(unquoted) || caddyRepeat.MatchString(unquoted) {
		return Request{}, ErrNotRequest
	}
	return Request{}, ErrFormat
}

// parseCommon reads the parts of a line in the common log format: the client, the request line and the rest.
func parseCommon(client, request, rest string) Request {
	r := Request{Client: parseClient(client), Path: parsePath(request), Probe: hasProbeAgent(rest), Status: parseStatus(rest)}
	if forwarded := nginxForwarded.FindStringSubmatch(rest); forwarded != nil {
		r.Client = behindProxy(r.Client, forwarded[1])
	}

	r.Unanswered = r.Status == statusClientClosed
	if m := haproxyCommonEnd.FindStringSubmatch(rest); m != nil {
		r.Unanswered = haproxyUnanswered(strings.Fields(rest)[0], m[1], m[2])
	}
	return forRequestLine(r, request)
}

// behindProxy returns the client that a proxy names in X-Forwarded-For, if peer can be the operator's own proxy.
// Otherwise it returns peer, because anybody can send the header.
func behindProxy(peer netip.Addr, forwardedFor string) netip.Addr {
	if peer.IsValid() && !peer.IsPrivate() && !peer.IsLoopback() {
		return peer
	}
	return cmp.Or(parseClient(forwardedFor), peer)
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

// parseStatus returns the HTTP status that is the first word of text, or 0 if that is none.
func parseStatus(text string) int {
	word, _, _ := strings.Cut(strings.TrimSpace(text), " ")
	status, err := strconv.Atoi(strings.Trim(word, `"`))
	if err != nil || status < 100 || status > 999 {
		return 0
	}
	return status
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
