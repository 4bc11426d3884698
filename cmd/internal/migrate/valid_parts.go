package migrate

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// firstProblem returns the first reason why a configuration is not valid, or "".
func firstProblem(c policy.Config) string {
	if e, ok := errors.AsType[*apierr.Error](c.Validate()); ok && len(e.Problems) > 0 {
		return e.Problems[0].Message
	}
	return ""
}

// endpointProblem returns why an endpoint with a weight and a port to probe cannot be in a pool, or "".
func endpointProblem(e policy.Endpoint, weight, port int) string {
	e.Name, e.Weight = "trial", &weight
	if port != 0 {
		e.Probe = &monitor.ProbeTarget{Port: port}
	}
	return firstProblem(policy.Config{Pools: []policy.Pool{{Name: "trial", Endpoints: []policy.Endpoint{e}}}})
}

// validMonitor returns m without the settings that Meridian would refuse, and notes each, so that one detail does not
// cost a whole service. id names the monitor in the input. ok is false if no valid monitor is left.
func (b *builder) validMonitor(at position, id string, m monitor.Monitor) (valid monitor.Monitor, ok bool) {
	problem := func() string { return firstProblem(policy.Config{Monitors: []monitor.Monitor{valid}}) }
	valid = m
	if problem() == "" {
		return valid, true
	}

	accepts := func(what string) bool {
		why := problem()
		if why != "" {
			b.noteSkipped(at, "monitor %s: its %s is left out: %s", id, what, why)
		}
		return why == ""
	}

	from, web := cmp.Or(m.HTTP, m.HTTPS), new(monitor.HTTPCheck)
	valid.Interval, valid.Timeout = 0, 0
	valid.Confirm = 0
	valid.Fall, valid.Rise = 0, 0
	if m.HTTP != nil {
		valid.HTTP = web
	} else if m.HTTPS != nil {
		valid.HTTPS = web
	}

	if why := problem(); why != "" {
		b.noteSkipped(at, "monitor %s is left out, and its endpoints are unmonitored: %s", id, why)
		return valid, false
	}

	trySetting(accepts, "interval", &valid.Interval, m.Interval)
	trySetting(accepts, "timeout", &valid.Timeout, m.Timeout)
	trySetting(accepts, "number of failures", &valid.Fall, m.Fall)
	trySetting(accepts, "number of successes", &valid.Rise, m.Rise)
	trySetting(accepts, "time between retries", &valid.Confirm, m.Confirm)
	if from == nil {
		return valid, true
	}

	web.Insecure, web.LegacyTLS = from.Insecure, from.LegacyTLS
	trySetting(accepts, "port", &web.Port, from.Port)
	trySetting(accepts, "path", &web.Path, from.Path)
	trySetting(accepts, "host", &web.Host, from.Host)
	trySetting(accepts, "method", &web.Method, from.Method)
	trySetting(accepts, "list of expected statuses", &web.Status, from.Status)
	trySetting(accepts, "expected body", &web.Body, from.Body)
	trySetting(accepts, "following of redirects", &web.FollowRedirects, from.FollowRedirects)
	for _, name := range slices.Sorted(maps.Keys(from.RequestHeaders)) {
		headers := map[string]string{name: from.RequestHeaders[name]}
		maps.Copy(headers, web.RequestHeaders)
		trySetting(accepts, "header "+name, &web.RequestHeaders, headers)
	}
	return valid, true
}

// trySetting sets a field to a value, and restores it unless accepts returns true for the setting's description.
func trySetting[T any](accepts func(what string) bool, what string, field *T, value T) {
	old := *field
	*field = value
	if !accepts(what) {
		*field = old
	}
}
