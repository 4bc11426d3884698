package accesslog

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// statusClientClosed is what nginx and Traefik log if the client left before the response began.
	statusClientClosed = 499

	// minWait is the least time for which a client waits before it gives up on a hung server.
	minWait = 10 * time.Millisecond
)

// Failed reports whether the request got no response, or a status of 500 or above.
func (r Request) Failed() bool { return r.Unanswered || r.Status >= 500 }

// forRequestLine returns r, without its outcome if the request line shows that the client sent no request. Servers log
// an idle connection or a bad handshake with a status such as 400, which says nothing about the application.
func forRequestLine(r Request, line string) Request {
	method, _, hasTarget := strings.Cut(line, " ")
	if hasTarget && method != "-" {
		return r
	}

	r.Unanswered = false
	if r.Status < 500 {
		r.Status = 0
	}
	return r
}

// haproxyUnanswered reports whether HAProxy's status, time until the response (Tr) and termination state show a request
// without a response. The state's first letter says who ended the request, and the second in which phase.
func haproxyUnanswered(status, responseTime, state string) bool {
	if len(state) < 2 {
		return status == "-1"
	}

	cause, phase := state[0], state[1]
	switch {
	case cause == 'P' || phase == 'R' || phase == 'T': // a rule rejected the request, or it was incomplete
		return false
	case cause == 'C' && (responseTime == "-1" || phase == 'H'): // the status may be 400
		return true
	}
	return status == "-1"
}

// envoyFailures lists the response flags with which Envoy answers in place of the application, and would send a status of
// 500 or above.
var envoyFailures = strings.Fields("UH UF UO UT UC UR URX UPE UMSDR LR NC NFCF DF DO OM RLSE")

// envoyUnanswered reports whether Envoy's status, response flags and bytes sent show a gRPC call that the application
// did not answer. gRPC reports errors with the status 200. After a body has begun, some of those flags mean only that it
// was cut short.
func envoyUnanswered(status int, flags, sent string) bool {
	isFailure := func(flag string) bool { return slices.Contains(envoyFailures, flag) }
	return status == http.StatusOK && sent == "0" && slices.ContainsFunc(strings.Split(flags, ","), isFailure)
}

// objectUnanswered reports whether a JSON line shows a request without a response. status is as logged.
func objectUnanswered(fields map[string]any, status string) bool {
	if parseStatus(status) == statusClientClosed {
		return true
	}
	if target := cmp.Or(firstText(fields, pathKeys), firstText(fields, methodKeys)); target == "" || target == "-" || target == "<BADREQ>" {
		return false
	}
	if flags := firstText(fields, flagKeys); flags != "" && status != "0" {
		return envoyUnanswered(parseStatus(status), flags, fmt.Sprint(cmp.Or[any](fields["bytes_sent"], 0)))
	}
	if status != "0" {
		return haproxyUnanswered(status, "", firstText(fields, stateKeys))
	}

	// Traefik and older versions of Caddy log a WebSocket with the status 0.
	if fields["DownstreamStatus"] != nil || valueAt(fields, "resp_headers.Upgrade") != nil {
		return false
	}

	// Caddy also logs 0 if it has no handler for a request, or is told to abort it. That takes no time.
	if fields["resp_headers"] != nil {
		took, ok := caddySeconds(fields["duration"])
		return !ok || took >= minWait.Seconds()
	}
	return true
}

// caddySeconds reads a duration that is a number of seconds, or has a unit.
func caddySeconds(value any) (seconds float64, ok bool) {
	text := fmt.Sprint(value)
	if seconds, err := strconv.ParseFloat(text, 64); err == nil {
		return seconds, true
	}

	d, err := time.ParseDuration(text)
	return d.Seconds(), err == nil
}
