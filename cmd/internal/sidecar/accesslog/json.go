package accesslog

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
)

// The keys of a JSON line that nginx, Envoy, Caddy and Traefik use, in order of preference. A dot leads into an object.
var (
	clientKeys    = []string{"remote_addr", "client_ip", "downstream_remote_address", "request.client_ip", "request.remote_ip", "request.remote_addr", "ClientHost", "ClientAddr"}
	forwardedKeys = []string{"x_forwarded_for", "http_x_forwarded_for"}
	pathKeys      = []string{"request_uri", "path", "uri", "request", "request.uri", "RequestPath"}
	agentKeys     = []string{"http_user_agent", "user_agent", "request.headers.User-Agent", "request_User-Agent"}
	statusKeys    = []string{"status", "response_code", "DownstreamStatus", "status_code", "response.status"}
	methodKeys    = []string{"method", "request_method"}
	stateKeys     = []string{"termination_state"}
	flagKeys      = []string{"response_flags"}
)

// errNoKeys is the error for JSON that does not look like a request.
var errNoKeys = fmt.Errorf("%w: it is JSON without a key for the client, such as remote_addr, or for the path, such as request_uri", ErrFormat)

// decodeObject decodes the JSON object with which a line ends, after any prefix.
func decodeObject(line string) (fields map[string]any, ok bool) {
	start := strings.IndexByte(line, '{')
	if start < 0 || !strings.HasSuffix(line, "}") {
		return nil, false
	}
	err := json.Unmarshal([]byte(line[start:]), &fields)
	return fields, err == nil
}

// parseObject reads a JSON line. If it is an envelope of Docker or the journal, it reads the line inside.
func parseObject(fields map[string]any) (Request, error) {
	if logger, _ := fields["logger"].(string); caddyRepeat.MatchString(logger) || isCaddyMessage(fields) {
		return Request{}, ErrNotRequest
	}

	client := firstText(fields, clientKeys)
	forwarded := firstText(fields, forwardedKeys)
	path := firstText(fields, pathKeys)
	if client != "" || forwarded != "" || path != "" {
		status := firstStatus(fields)
		return Request{
			Client: behindProxy(parseClient(client), forwarded), Path: parsePath(path),
			Probe:  hasProbeAgent(`"` + firstText(fields, agentKeys)),
			Status: parseStatus(status), Unanswered: objectUnanswered(fields, status),
		}, nil
	}

	if inner := firstText(fields, []string{"log", "MESSAGE"}); inner != "" {
		return Parse(inner)
	}
	return Request{}, errNoKeys
}

// The loggers with which Caddy reports on itself, and its messages that have none. Other programs log requests in the same
// shape, so that alone says nothing.
var (
	caddyLogger  = regexp.MustCompile(`^(admin|tls|pki)(\.|$)|^http\.(auto_https|acme_client|log)$`)
	caddyMessage = regexp.MustCompile(`^(autosaved config|using (provided )?config|adapted config|serving initial config|config is unchanged|servers shutting down|enabling HTTP/3|server is listening)`)
)

// isCaddyMessage reports whether a JSON line is one of Caddy's messages about itself, which share a journal with its
// access log.
func isCaddyMessage(fields map[string]any) bool {
	logger, _ := fields["logger"].(string)
	message, _ := fields["msg"].(string)
	return fields["ts"] != nil && firstStatus(fields) == "" && (caddyLogger.MatchString(logger) || caddyMessage.MatchString(message))
}

// firstText returns the value of the first key that has a string, or a list that begins with one.
func firstText(fields map[string]any, keys []string) string {
	for _, key := range keys {
		value := valueAt(fields, key)
		if list, _ := value.([]any); len(list) > 0 {
			value = list[0]
		}
		if text, _ := value.(string); text != "" {
			return text
		}
	}

	return ""
}

// firstStatus returns the first HTTP status under statusKeys, which may be a number or a string. Without one, it returns
// the "0" or "-1" that servers log in its place, or "".
func firstStatus(fields map[string]any) (placeholder string) {
	for _, key := range statusKeys {
		status := fmt.Sprint(valueAt(fields, key))
		if parseStatus(status) != 0 {
			return status
		}
		if status == "0" || status == "-1" {
			placeholder = status
		}
	}
	return placeholder
}

// valueAt returns the value of a key, or nil.
func valueAt(fields map[string]any, key string) any {
	var value any = fields
	for name := range strings.SplitSeq(key, ".") {
		object, _ := value.(map[string]any)
		value = object[name]
	}
	return value
}
