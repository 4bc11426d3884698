// Package suggest builds ordinary services, monitors and zones, for the CLI and the UI. It also builds later
// edits of their servers and nameservers, and comments on monitors that were written by hand. It changes
// nothing. Start reading at [Service], [Edit] and [Nameservers].
package suggest

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/web/api"
)

// Cluster is what suggestions are based on.
type Cluster struct {
	State    *policy.State
	Snapshot *snapshot.Snapshot           // locates addresses
	Members  func() []policy.MemberStatus // with their DNS addresses; called only for a new zone

	Scopes policy.Scopes // the caller's, within which new objects are named

	Window func(policy.WindowQuery) policy.Window // may be nil

	MaxChanges int // the most changes of the configuration that one batch may hold
}

// ServiceSuggestion is an api.ServiceSuggestion that holds policy types.
type ServiceSuggestion struct {
	api.ServiceSuggestion
	Document policy.Config `json:"document"`
	Changes  []any         `json:"changes"`
}

// builder collects the parts of a service, and the mistakes in its outline.
type builder struct {
	Cluster
	in       api.ServiceOutline
	out      ServiceSuggestion
	problems apierr.Problems
}

// Service returns the regions, monitor, pools and service for an outline, and a zone if it needs one. All are new.
func Service(c Cluster, in api.ServiceOutline) (*ServiceSuggestion, error) {
	b := &builder{Cluster: c, in: in}
	b.out.Warnings = []string{}

	name := b.serviceName()
	m, host := b.monitorFor(in.Check, in.Status, &b.problems)

	if m.HTTPS != nil && host == "" {
		b.warn("the URL to check has no hostname; unless each server has a certificate for its own address, " +
			"write the name that clients use, as in https://www.example.com/healthz")
	}

	sites := b.groupServers(name, host)
	b.placeSites(sites)
	if err := b.err(); err != nil {
		return nil, err
	}

	apex := b.ensureZone(name)
	b.addObjects(name, apex, m, sites)
	if err := b.err(); err != nil {
		return nil, err
	}

	if m.HTTPS != nil {
		b.out.Steps = append(b.out.Steps, certificateStep(c.State, cmp.Or(host, name), apex))
	}

	b.out.Name = name.String()
	b.out.Steps = append(b.out.Steps, aliasSteps(c.State, host, name, apex)...)
	b.describeFailover(new(m.AtLevel(b.State.Feature)), sites)
	return &b.out, nil
}

func (b *builder) err() error { return b.problems.Err("the service cannot be created") }

func (b *builder) note(format string, args ...any) {
	b.out.Notes = append(b.out.Notes, fmt.Sprintf(format, args...))
}

func (b *builder) warn(format string, args ...any) {
	b.out.Warnings = append(b.out.Warnings, fmt.Sprintf(format, args...))
}

// serviceName parses the service's name, and checks that no other service has it.
func (b *builder) serviceName() dnszone.Name {
	name, err := dnszone.ParseName(strings.TrimSpace(b.in.Name))
	if _, ok := dnszone.ParseHostname(strings.TrimPrefix(name.String(), "*.")); err != nil || !ok || name.Labels() < 2 {
		b.problems.Add("/name", "%q is not a full hostname; write it like www.gtm.example.com", b.in.Name)
		return ""
	}

	if id, taken := b.State.SteeredBy(name)[name]; taken {
		b.problems.Add("/name", "the name is taken by service %s; choose another name, or change that service "+
			"with meridian server add or meridian service update, or on its page in the web UI", id)
	}
	return name
}

// ensureZone returns the apex of the zone for name, and adds that zone if it does not exist.
func (b *builder) ensureZone(name dnszone.Name) dnszone.Name {
	apex := name.Parent()
	if isRegistered(name) {
		apex = name
	}

	if b.in.Zone != "" {
		var ok bool
		if apex, ok = dnszone.ParseHostname(b.in.Zone); !ok || !name.Under(apex) {
			b.problems.Add("/zone", "%q is not a zone that could contain %s", b.in.Zone, name)
			return ""
		}
	}

	if z := b.State.ZoneFor(name); z != nil {
		if b.in.Zone != "" && apex != z.Name {
			b.problems.Add("/zone", "%s is in the existing zone %s; leave out the zone", name, z.Name)
		}

		b.out.Steps = []api.ProviderStep{existingZoneStep(b.State, z)}
		return z.Name
	}

	zone, problems := buildZone(b.Cluster, api.ZoneOutline{Name: apex.String()})
	if len(problems) > 0 {
		b.problems.Add("/zone", "create zone %s first: %s", apex, problems[0].Message)
		return ""
	}

	b.out.Zone, b.out.Steps = zone, slices.Clone(zone.Steps)
	b.out.Warnings = append(b.out.Warnings, zone.Warnings...)
	b.out.Changes = append(b.out.Changes, zone.Changes[0])
	return apex
}

// addObjects adds the monitor, a pool for each site, and the service.
func (b *builder) addObjects(name, apex dnszone.Name, m monitor.Monitor, sites []*site) {
	doc := &b.out.Document
	stem := labelOf(name)
	m.Name = b.nameFor("monitor", stem, "", b.State.Monitors.Has)
	if m.Name == freeName(stem, b.State.Monitors.Has) { // the pools take its number, but not what only its scope needs
		stem = m.Name
	}

	doc.Monitors = []monitor.Monitor{m}
	b.create(map[string]any{"monitor": m})

	poolExists := func(name string) bool {
		return b.State.Pools.Has(name) || slices.ContainsFunc(doc.Pools, func(p policy.Pool) bool { return p.Name == name })
	}

	var branches []policy.Branch
	flattens := false
	for _, s := range sites {
		region := ""
		if len(sites) > 1 {
			region = s.region
		}

		pool := policy.Pool{
			Name: b.nameFor("pool", stem+"-"+s.region, region, poolExists), Region: s.region, Monitor: m.Name, Endpoints: s.endpoints,
		}
		for i, e := range pool.Endpoints {
			if e.Hostname != "" && name == apex { // an apex cannot be a CNAME
				pool.Endpoints[i].Resolve = "flatten"
				flattens = true
			}
		}

		b.warnOfSplitServer(s)
		doc.Pools = append(doc.Pools, pool)
		b.create(map[string]any{"pool": pool})
		branches = append(branches, policy.Branch{Pool: pool.Name, Place: s.branchPlace})
	}

	svc := policy.Service{Name: name}
	if b.State.Feature < feature.SafeDefaults {
		spellOutDefaults(&svc, b.State.Feature)
	}

	switch {
	case len(branches) == 1:
		svc.Steer = branches[0].Steering
	case b.in.Failover:
		svc.Steer.Failover = branches
	default:
		svc.Steer.Nearest = branches
	}

	if b.State.Feature < feature.IPv4First {
		separateMixedFamilies(&svc, sites, flattens)
	}

	// In other zones, the change itself is refused.
	if hidden := b.State.HiddenBy(&svc); len(hidden) > 0 && !b.in.ReplaceRecords && b.State.Fetched.Has(apex.Key()) {
		b.problems.AddCoded(message.NeedsReplace, "/name", "the name has records in secondary zone %s; "+
			"to answer in their place, use --replace-records (or replaceRecords)", apex)
	}

	doc.Services = []policy.Service{svc}
	b.create(map[string]any{"service": svc, "replaceRecords": b.in.ReplaceRecords})
}

// create adds a change that puts an object, and fails if somebody else has created it meanwhile.
func (b *builder) create(put map[string]any) {
	b.out.Changes = append(b.out.Changes, map[string]any{"ifMatch": 0, "putObject": put})
}

// describeFailover notes where clients go, and how soon they leave a failed server. m must have its defaults.
func (b *builder) describeFailover(m *monitor.Monitor, sites []*site) {
	var regions []string
	var ipv4, addressed int
	for _, s := range sites {
		regions = append(regions, s.region)
		ipv4 += s.count(netip.Addr.Is4)
		addressed += s.count(netip.Addr.IsValid)
	}

	switch {
	case len(b.in.Servers) == 1:
		b.warn("with one server, clients have nowhere to fail over to")
		return
	case ipv4 == 1 && addressed == len(b.in.Servers):
		b.warn("only one server has an IPv4 address, so clients without IPv6 have nowhere to fail over to")
		return
	case len(sites) == 1:
		b.note("Clients are spread over the healthy servers in %s.", regions[0])
	case b.in.Failover:
		b.note("Clients go to the first healthy region: %s.", strings.Join(regions, ", then "))
	default:
		b.note("Clients go to the nearest healthy region.")
	}

	detection, ttl := m.DetectionTime(1), units.Duration(policy.DefaultTTL*time.Second)
	b.note("An automatic failover takes up to about %s for new connections: %s to detect the failure, and %s for cached answers to expire.",
		(detection + ttl).Brief(), detection.Brief(), ttl.Brief())
	b.note("Open connections stay on a failed server until one side closes them; %s.", seePrepare)
}
