package migrate

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// cloudflarePoolLabel is the label that names an endpoint's pool at Cloudflare. Each load balancer gets its own copy of a
// pool, and another if it is the fallback, so only the label lets one drain cover them all.
const cloudflarePoolLabel = "cloudflare-pool"

// poolTree adds a pool of the current load balancer, and returns its tree. ok is false if the pool can get no traffic.
// A fallback pool is not monitored, because Cloudflare ignores its health.
func (c *cloudflareImporter) poolTree(id string, monitored bool) (tree policy.Steering, ok bool) {
	p := c.poolsByID[id]
	if p == nil {
		if id != "" {
			c.noteSkipped(c.balancer.at, "%s: pool %s is not in the files; export all of the account's pools", c.name, id)
		}
		return tree, false
	}

	if !enabled(p.Enabled) {
		c.note(p.at, "pool %s is disabled and was left out", p.Name)
		return tree, false
	}

	c.notePoolFields(p)
	pool := policy.Pool{Name: c.prefix + "-" + p.Name}
	if !monitored {
		pool.Name += "-fallback"
	}

	usable := 0
	for _, o := range p.Origins {
		e, ok := c.translateOrigin(p, o)
		if !ok {
			continue
		}

		usable++
		same := func(other policy.Endpoint) bool {
			return other.Hostname == e.Hostname && slices.Equal(other.Addrs(), e.Addrs())
		}
		if i := slices.IndexFunc(pool.Endpoints, same); i >= 0 {
			first := &pool.Endpoints[i]
			first.Weight = new(*first.Weight + *e.Weight)
			c.noteSkipped(p.at, "pool %s: origin %s has the same address as %s, and DNS cannot tell them apart; they became one endpoint with the sum of their weights and the health check of %[3]s", p.Name, e.Name, first.Name)
			continue
		}

		if monitored {
			e.Monitor = c.monitorFor(p, o)
		}
		if m := c.monitorsByID[p.Monitor]; e.Monitor != "" && m.Port == 0 && o.Port != 0 {
			e.Probe = &monitor.ProbeTarget{Port: o.Port}
		}

		e.Labels = map[string]string{cloudflarePoolLabel: objectName(p.Name)}
		pool.Endpoints = append(pool.Endpoints, e)
	}

	if len(pool.Endpoints) == 0 || (monitored && usable < p.MinimumOrigins) {
		c.note(p.at, "pool %s has too few usable origins to get traffic, and was left out", p.Name)
		return tree, false
	}
	if monitored {
		pool.MinAvailable.Count = min(max(p.MinimumOrigins, 0), len(pool.Endpoints))
	}
	if pool.MinAvailable.Count > 1 {
		c.note(p.at, `pool %s: Cloudflare switches to the fallback pool once every pool has fewer healthy origins than its "minimum_origins"; Meridian switches only when no healthy origin is left`, p.Name)
	}

	p.copies++
	if p.copies == 2 {
		c.note(p.at, "pool %s has several uses, and each gets a pool of its own; to take them all out, run meridian drain label/%s=%s", p.Name, cloudflarePoolLabel, objectName(p.Name))
	}

	simplifyEndpoints(&pool)
	c.used = append(c.used, p)
	return poolLeaf(c.addPool(pool)), true
}

// simplifyEndpoints moves a monitor that all endpoints share to the pool, and drops their weights if they are equal.
func simplifyEndpoints(p *policy.Pool) {
	first := p.Endpoints[0]
	sameMonitor := !slices.ContainsFunc(p.Endpoints, func(e policy.Endpoint) bool { return e.Monitor != first.Monitor })
	sameWeight := !slices.ContainsFunc(p.Endpoints, func(e policy.Endpoint) bool { return *e.Weight != *first.Weight })
	for i := range p.Endpoints {
		if sameMonitor {
			p.Monitor, p.Endpoints[i].Monitor = first.Monitor, ""
		}
		if sameWeight {
			p.Endpoints[i].Weight = nil
		}
	}
}

// notePoolFields reports the settings of a pool that have no equivalent.
func (c *cloudflareImporter) notePoolFields(p *cfPool) {
	c.noteUnknown(p.at, "pool "+p.Name, p.unknown...)
	if how := p.OriginSteering.Policy; how != "" && how != "random" && how != "hash" {
		c.noteSkipped(p.at, "pool %s: origin_steering %s has no equivalent in DNS; only the origins' weights apply", p.Name, how)
	}
	if shed := max(p.LoadShedding.DefaultPercent, p.LoadShedding.SessionPercent); shed > 0 {
		c.noteSkipped(p.at, "pool %s sheds %g%% of its load at Cloudflare, and load shedding is not imported; after you apply the imported configuration, reduce the pool's traffic with the command meridian share", p.Name, shed)
	}
	if p.MonitorGroup != "" {
		c.noteSkipped(p.at, "pool %s: monitor group %s is skipped; to require all of the group's health checks, define them as monitors and list them in the imported pool as monitors: {all: [...]}", p.Name, p.MonitorGroup)
	}
	if from := slices.Concat(p.CheckRegions, p.HealthSources); len(from) > 0 {
		c.note(p.at, `pool %s is checked from %s at Cloudflare, but in Meridian every node probes it; to limit which nodes probe, set the monitor's "vantages" field`, p.Name, strings.Join(from, ", "))
	}
	if p.NotificationEmail != "" {
		c.note(p.at, "pool %s: notification_email is not imported; to be told when health changes, configure a notification receiver in Meridian", p.Name)
	}
}

// translateOrigin converts an origin to an endpoint. ok is false if it gets no traffic or cannot be reached by DNS.
func (c *cloudflareImporter) translateOrigin(p *cfPool, o cfOrigin) (e policy.Endpoint, ok bool) {
	name, weight := cmp.Or(o.Name, o.Address), hundredths(*cmp.Or(o.Weight, new(1.0)))
	e, err := parseEndpoint(name, strings.TrimSpace(o.Address))
	switch {
	case !enabled(o.Enabled):
		c.note(p.at, "pool %s: origin %s is disabled and was left out", p.Name, name)
	case weight == 0:
		c.note(p.at, "pool %s: origin %s has weight 0 and was left out, because Meridian would treat weight 0 as a standby that gets traffic when the other endpoints are down", p.Name, name)
	case err != nil:
		c.noteSkipped(p.at, "pool %s: origin %s: %v", p.Name, name, err)
	case endpointProblem(e, weight, o.Port) != "":
		c.noteSkipped(p.at, "pool %s: origin %s: %s", p.Name, name, endpointProblem(e, weight, o.Port))
	case o.VirtualNetworkID != "" || (e.Hostname != "" && e.Hostname.Under(dnszone.MustName("cfargotunnel.com"))):
		c.noteSkipped(p.at, "pool %s: origin %s is behind a Cloudflare tunnel, which clients cannot reach directly", p.Name, name)
	default:
		ok = true
	}

	if ok && o.Port != 0 {
		c.note(p.at, "pool %s: DNS cannot send clients to port %d of origin %s, because answers carry only its address; make sure that the origin listens on the port that clients use", p.Name, o.Port, name)
	}
	if apex, _ := dnszone.ParseName(c.balancer.ZoneName); e.Hostname != "" && (enabled(o.FlattenCNAME) || apex == c.name) {
		e.Resolve = flatten
	}

	e.Weight = &weight
	return e, ok
}

// monitorFor adds the monitor of one origin and returns its name, or "" if there is none. An origin can override the
// Host header.
func (c *cloudflareImporter) monitorFor(p *cfPool, o cfOrigin) string {
	from := c.monitorsByID[p.Monitor]
	if from == nil {
		if p.Monitor != "" {
			c.noteSkipped(p.at, "pool %s is unmonitored: monitor %s is not in the files; add the response of GET /accounts/ACCOUNT_ID/load_balancers/monitors", p.Name, p.Monitor)
		}
		return ""
	}

	c.noteUnknown(from.at, "monitor "+from.ID, from.unknown...)
	kind := strings.ToLower(cmp.Or(from.Type, "http"))
	interval := min(cmp.Or(from.Interval, 60), 3600)
	timeout := min(cmp.Or(from.Timeout, 5), 60)

	m := monitor.Monitor{
		Name: kind, Interval: units.Duration(time.Duration(interval) * time.Second), Timeout: units.Duration(time.Duration(min(timeout, interval)) * time.Second),
		Fall: max(from.ConsecutiveDown, 1), Rise: max(from.ConsecutiveUp, 1),
	}
	if retries := *cmp.Or(from.Retries, new(2)); retries > 0 && m.Fall == 1 {
		m.Fall, m.Confirm = min(1+retries, 100), m.Timeout // a retry starts as soon as an attempt times out
	} else if retries > 0 {
		c.note(from.at, `monitor %s: Cloudflare's "retries" setting is ignored; "consecutive_down" alone decides how many failed probes in a row mark an endpoint down (the imported monitor's "fall" setting)`, from.ID)
	}

	switch kind {
	case "http":
		m.HTTP = c.httpCheck(from, o)
	case "https":
		m.HTTPS = c.httpCheck(from, o)
		m.HTTPS.Insecure = from.AllowInsecure
	case "smtp":
		// Mail servers reject a client that talks before their greeting, so the probe cannot send HELO.
		c.note(from.at, "monitor %s: the imported monitor expects the SMTP greeting 220, and sends no HELO", from.ID)
		m.TCP = &monitor.TCPCheck{Port: cmp.Or(from.Port, o.Port, 25), Matches: "^220"}
	case "tcp":
		m.TCP = &monitor.TCPCheck{Port: cmp.Or(from.Port, o.Port)}
	case "udp_icmp":
		c.noteSkipped(from.at, "monitor %s: UDP port %d is not checked; the imported monitor only pings", from.ID, from.Port)
		fallthrough
	case "icmp_ping":
		m.Name, m.ICMP = "icmp", &monitor.ICMPCheck{}
	default:
		c.noteSkipped(from.at, "monitor %s of type %s has no equivalent in Meridian; its endpoints are unmonitored", from.ID, from.Type)
		return ""
	}

	m, ok := c.validMonitor(from.at, from.ID, m)
	if !ok {
		return ""
	}
	return c.addMonitor(m)
}

// credentialHeader matches the names of headers that are likely to hold a secret.
var credentialHeader = regexp.MustCompile(`(?i)auth|cookie|secret|token|password|key`)

// httpCheck converts the settings of an HTTP or HTTPS monitor.
func (c *cloudflareImporter) httpCheck(from *cfMonitor, o cfOrigin) *monitor.HTTPCheck {
	web := &monitor.HTTPCheck{Port: from.Port, Path: from.Path}
	if method := strings.ToUpper(from.Method); method != "GET" {
		web.Method = method
	}
	if web.Path != "" && !strings.HasPrefix(web.Path, "/") {
		web.Path = "/" + web.Path
	}

	for _, header := range []map[string][]string{from.Header, o.Header} {
		for _, name := range slices.Sorted(maps.Keys(header)) {
			switch value := strings.TrimSpace(strings.Join(header[name], ", ")); {
			case strings.EqualFold(name, "Host"):
				web.Host = cmp.Or(value, web.Host)
			case credentialHeader.MatchString(name):
				c.noteSkipped(from.at, `monitor %s: the header %s may be a credential, so it was not copied; if probes need it, put it in a secret and refer to it in the monitor's "authorization" or "secretHeaders" field`, from.ID, name)
			default:
				if web.RequestHeaders == nil {
					web.RequestHeaders = map[string]string{}
				}
				web.RequestHeaders[name] = value
			}
		}
	}

	for code := range strings.FieldsFuncSeq(strings.ToLower(from.ExpectedCodes), func(r rune) bool { return r == ',' || r == ' ' }) {
		if strings.Contains(code, "x") {
			code = strings.ReplaceAll(code, "x", "0") + "-" + strings.ReplaceAll(code, "x", "9")
		}
		var status monitor.StatusRange
		if status.UnmarshalText([]byte(code)) != nil {
			c.noteSkipped(from.at, "monitor %s: cannot parse expected_codes %q", from.ID, from.ExpectedCodes)
			continue
		}
		web.Status = append(web.Status, status)
	}

	if from.ExpectedBody != "" {
		web.Body = &monitor.BodyCheck{Matches: "(?i)" + regexp.QuoteMeta(from.ExpectedBody)}
	}
	if from.FollowRedirects {
		web.FollowRedirects = monitor.MaxRedirects
	}
	if from.ProbeZone != "" {
		c.note(from.at, "monitor %s: probes do not use the settings of Cloudflare's zone %s, such as its client certificate", from.ID, from.ProbeZone)
	}
	return web
}
