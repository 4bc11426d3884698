package migrate

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// monitorTimings returns a monitor with the timings in options. The PowerDNS defaults are a 5 s interval, a 2 s timeout
// and one failure.
func (p *pdnsImporter) monitorTimings(options *luaExpr) monitor.Monitor {
	m := monitor.Monitor{Interval: units.Duration(5 * time.Second), Timeout: units.Duration(2 * time.Second), Fall: 1, Rise: 1}
	for key, to := range map[string]*units.Duration{"interval": &m.Interval, "timeout": &m.Timeout} {
		if n, err := strconv.Atoi(options.keys[key].text); err == nil && n > 0 {
			*to = units.Duration(time.Duration(min(n, 3600)) * time.Second)
		}
	}

	m.Timeout = min(m.Timeout, m.Interval)
	if n, err := strconv.Atoi(options.keys["minimumFailures"].text); err == nil && n > 0 {
		m.Fall = min(n, 100)
	}
	return m
}

// urlMonitor returns the HTTP or HTTPS monitor for an ifurlup call.
func (p *pdnsImporter) urlMonitor(text string, options *luaExpr) (m monitor.Monitor, err error) {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") {
		return m, fmt.Errorf("ifurlup: %q is not an http or https URL", text)
	}

	m = p.monitorTimings(options)
	c := &monitor.HTTPCheck{Path: u.RequestURI(), Host: u.Hostname()}
	if u.Port() != "" {
		c.Port, _ = strconv.Atoi(u.Port()) // url.Parse accepts only digits
	}

	m.Name = objectName(u.Scheme + "-" + u.Host)
	if status, ok := options.keys["httpcode"]; ok {
		c.Status = monitor.HTTPStatuses(atoiOr(status.text, 200))
	}
	if match := options.keys["stringmatch"].text; match != "" {
		c.Body = &monitor.BodyCheck{Contains: match}
	}
	if agent := options.keys["useragent"].text; agent != "" {
		c.RequestHeaders = map[string]string{"User-Agent": agent}
	}
	if u.User != nil {
		p.noteSkipped(p.record.at, `%s: the credentials in the URL are skipped; put them in a secret and refer to it in the monitor's "authorization" field`, p.record.owner)
	}

	if u.Scheme == "http" {
		m.HTTP = c
	} else {
		c.Insecure = true
		p.note(p.record.at, `%s: the check of %s accepts any certificate, as in PowerDNS; to verify the certificate, remove the "insecure" setting from the monitor`, p.record.owner, u.Redacted())
		m.HTTPS = c
	}
	return m, nil
}

// monitoredTree translates the addresses of ifportup or ifurlup: one list becomes a monitored pool, and a list of lists
// becomes a failover.
func (p *pdnsImporter) monitoredTree(m monitor.Monitor, addrs, options *luaExpr, s *luaService) (policy.Steering, error) {
	p.noteUnusedOptions(options)
	selector := options.keys["selector"].text
	switch selector {
	case "", "random", "pickclosest":
	case "all":
		s.answers = policy.MaxAnswers
	case "hashed":
		s.sticky = true
	default:
		return policy.Steering{}, fmt.Errorf("the selector %q is not supported", selector)
	}

	var resort *policy.LastResort
	switch b := options.keys["backupSelector"].text; b {
	case "", "random", "all":
		if nested := len(addrs.items) > 1 && addrs.items[0].kind == '{'; nested || cmp.Or(b, "random") != cmp.Or(selector, "random") {
			p.note(p.record.at, "%s: when all addresses are down, PowerDNS picks among all of them with backupSelector %s, but Meridian ignores that option and answers as if all were up", p.record.owner, cmp.Or(b, "random"))
		}
	case "empty":
		resort = &policy.LastResort{Mode: policy.ResortNoData}
	default:
		p.noteSkipped(p.record.at, "%s: backupSelector %s is not supported: when all endpoints are down, Meridian answers as if all were up", p.record.owner, b)
	}

	monitor := p.addMonitor(m)
	var trees []policy.Steering
	groups := []luaExpr{*addrs}
	if len(addrs.items) > 0 && addrs.items[0].kind == '{' {
		groups = addrs.items
	}

	for i := range groups {
		tree, err := p.addressPool(&groups[i], monitor, nil)
		if selector == "pickclosest" {
			tree, err = p.nearestTree(&groups[i], monitor)
		}
		if err != nil {
			return tree, err
		}
		trees = append(trees, tree)
	}

	tree := failoverTree(trees)
	tree.LastResort = resort
	return tree, nil
}

// noteUnusedOptions reports the options of ifportup or ifurlup that are not translated.
func (p *pdnsImporter) noteUnusedOptions(options *luaExpr) {
	at, owner := p.record.at, p.record.owner
	if (options.kind != 0 && options.kind != '{') || len(options.items) > 0 {
		p.noteSkipped(at, "%s: the options must be a table of names and values, such as {timeout=2}", owner)
	}

	for _, k := range slices.Sorted(maps.Keys(options.keys)) {
		switch v := options.keys[k]; k {
		case "selector", "backupSelector", "stringmatch", "useragent":
			if v.kind != 's' {
				p.noteSkipped(at, "%s: the option %s must be a string", owner, k)
			}
		case "interval", "timeout", "minimumFailures", "httpcode":
			if n := atoiOr(v.text, 0); n < 1 {
				p.noteSkipped(at, "%s: the option %s must be a positive integer, not %q", owner, k, v.text)
			}
		default:
			p.noteSkipped(at, "%s: the option %s is not supported", owner, k)
		}
	}
}
