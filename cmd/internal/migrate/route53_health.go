package migrate

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// healthyStatuses lists the assigned 2xx and 3xx status codes, all of which Route 53 treats as healthy.
var healthyStatuses = []int{200, 201, 202, 203, 204, 205, 206, 207, 208, 226, 300, 301, 302, 303, 304, 305, 307, 308}

// attachHealthCheck sets the monitor and probe address of a record set's pool from its health check.
func (r *route53Importer) attachHealthCheck(s *recordSet, pool *policy.Pool) {
	if s.HealthCheckId == "" {
		return
	}

	h := r.checks[s.HealthCheckId]
	if h == nil {
		how := "it is not in " + r.files.ChecksName
		if r.files.HealthChecks == nil {
			how = "pass the output of aws route53 list-health-checks with --health-checks"
		}
		r.noteSkipped(s.at, "%s: health check %s: %s. The endpoint is unmonitored", s.owner, s.HealthCheckId, how)
		return
	}

	r.noteUnknown(h.at, "health check "+h.Id, h.unknown...)
	c := &h.HealthCheckConfig
	m, ok := r.monitorFor(h)
	if !ok {
		return
	}

	pool.Monitor = r.addMonitor(m)
	e := &pool.Endpoints[0]
	probed, err := netip.ParseAddr(c.IPAddress)
	switch {
	case err == nil && !slices.Contains(e.Addrs(), probed):
		e.Probe = &monitor.ProbeTarget{Address: probed}
		r.note(s.at, "%[1]s: health check %[2]s probes %[3]s rather than an address of the endpoint %[4]s itself; Meridian does the same as Route 53, so the endpoint is up or down according to the health of %[3]s", s.owner, h.Id, probed, e.Name)
	case err == nil && len(e.Addrs()) > 1:
		e.Probe = &monitor.ProbeTarget{Address: probed}
	case err != nil && c.FullyQualifiedDomainName != "" && len(e.Records) == 0:
		r.note(h.at, "health check %s targets the host %s; Meridian probes each endpoint at its own address instead", h.Id, c.FullyQualifiedDomainName)
	}
}

// checkSeconds returns the time that Route 53 allows a type of health check in all: 4 s to connect, 2 s for the status and
// 2 s more for a body to search, or 10 s to connect over plain TCP.
func checkSeconds(typ string) int {
	switch {
	case typ == "TCP":
		return 10
	case strings.HasSuffix(typ, "_STR_MATCH"):
		return 8
	}
	return 6
}

// monitorFor converts a health check to a monitor. ok is false if the check is disabled or has no equivalent.
func (r *route53Importer) monitorFor(h *healthCheck) (m monitor.Monitor, ok bool) {
	c := &h.HealthCheckConfig
	interval := cmp.Or(c.RequestInterval, 30)
	n := cmp.Or(c.FailureThreshold, 3)
	m = monitor.Monitor{
		Interval: units.Duration(time.Duration(interval) * time.Second), Timeout: units.Duration(time.Duration(min(checkSeconds(c.Type), interval)) * time.Second),
		Fall: n, Rise: n, Invert: c.Inverted,
	}
	if c.Disabled && c.Inverted {
		r.noteSkipped(h.at, "health check %s is disabled and inverted, so Route 53 always treats its endpoints as down, but Meridian will serve them; to keep them out of answers, run meridian drain on them after you apply the imported configuration", h.Id)
		return m, false
	}
	if c.Disabled {
		r.note(h.at, "health check %s is disabled; its endpoints are unmonitored", h.Id)
		return m, false
	}

	kind, match, _ := strings.Cut(c.Type, "_")
	web := &monitor.HTTPCheck{Port: c.Port, Path: c.ResourcePath, Host: c.FullyQualifiedDomainName, Status: monitor.HTTPStatuses(healthyStatuses...)}
	if web.Path != "" && !strings.HasPrefix(web.Path, "/") {
		web.Path = "/" + web.Path
	}

	switch kind {
	case "TCP":
		m.TCP = &monitor.TCPCheck{Port: c.Port}
	case "HTTP":
		m.HTTP = web
	case "HTTPS":
		web.Insecure = true  // Route 53 does not verify certificates
		web.LegacyTLS = true // and it accepts TLS 1.0 and 1.1
		if c.EnableSNI != nil && !*c.EnableSNI {
			r.note(h.at, "health check %s disables SNI, but Meridian sends it", h.Id)
		}
		r.note(h.at, `health check %s accepts any certificate and old TLS versions, as in Route 53; to be strict, remove the "insecure" and "legacyTLS" settings from the monitor`, h.Id)
		m.HTTPS = web
	default:
		r.noteSkipped(h.at, "health check %s of type %s has no equivalent in Meridian; its endpoints are unmonitored", h.Id, c.Type)
		return m, false
	}

	if match != "" {
		web.Body = &monitor.BodyCheck{Contains: c.SearchString}
	}
	if len(c.Regions) > 0 {
		r.note(h.at, `health check %s runs from %s; in Meridian all nodes probe, unless you choose which ones do with the monitor's "vantages" setting`, h.Id, strings.Join(c.Regions, ", "))
	}

	m.Name = fmt.Sprintf("%s-%d", strings.ToLower(kind), c.Port)
	if c.Port == 0 {
		m.Name = strings.ToLower(kind)
	}
	return r.validMonitor(h.at, h.Id, m)
}

// healthCheck is an element of the output of aws route53 list-health-checks.
type healthCheck struct {
	Id                string
	HealthCheckConfig struct {
		IPAddress, Type, ResourcePath, FullyQualifiedDomainName, SearchString string
		Port, RequestInterval, FailureThreshold                               int
		Inverted, Disabled                                                    bool
		EnableSNI                                                             *bool
		Regions                                                               []string
		MeasureLatency                                                        irrelevant
		// These belong to types of checks that are reported as a whole.
		HealthThreshold, ChildHealthChecks, AlarmIdentifier, InsufficientDataHealthStatus, RoutingControlArn irrelevant
	}
	CallerReference, HealthCheckVersion, LinkedService, CloudWatchAlarmConfiguration irrelevant

	origin
}

// readChecksAndCIDRs parses the optional health check and CIDR block files.
func (r *route53Importer) readChecksAndCIDRs() error {
	r.checks, r.cidrs = map[string]*healthCheck{}, map[string][]string{}
	if r.files.HealthChecks != nil {
		list, err := readAWSList[healthCheck](r.builder, r.files.HealthChecks, r.files.ChecksName, "HealthChecks")
		if err != nil {
			return err
		}
		for i := range list {
			r.checks[list[i].Id] = &list[i]
		}
	}

	if r.files.CIDRBlocks == nil {
		return nil
	}

	type block struct {
		CidrBlock, LocationName string
		origin
	}

	list, err := readAWSList[block](r.builder, r.files.CIDRBlocks, r.files.CIDRName, "CidrBlocks")
	for _, b := range list {
		r.noteUnknown(b.at, "CIDR block "+b.CidrBlock, b.unknown...)
		if !slices.Contains(r.cidrs[b.LocationName], b.CidrBlock) {
			r.cidrs[b.LocationName] = append(r.cidrs[b.LocationName], b.CidrBlock)
		}
	}
	return err
}
