package node

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

const (
	simMaxRegions   = 4
	simMaxEndpoints = 16
	simHostTTL      = 10 * time.Second // of the records behind hostnames
)

// simConfig is a random configuration: the document, and what the judge must know of it without asking the product.
type simConfig struct {
	document   string
	regions    int
	providers  []int // by region
	downWhen   []bool
	nodes      []int // the region of each
	agents     []int
	edgeCount  int
	witness    bool // the last node is one
	paged      bool // the nodes page a receiver, withhold answers and hand over the lead, and have addresses in their regions
	references bool // probing.reference names targets outside the regions
	grace      time.Duration
	monitors   []*simMonitor
	pools      []*simPool
	endpoints  []*simEndpoint
	services   []*simService
	addresses  simAddressTruth // at the start

	database         *simPool // nil if there is none
	managed, refuses bool     // it has a cluster manager; it has unconfirmed: refuse
	byHand           bool     // only the schedule promotes and demotes its servers

	probing time.Duration // the longest that a vantage takes to change its opinion
	ttl     time.Duration // the largest, negative ones included
}

type simMonitor struct {
	name     string
	quorum   monitor.Quorum
	holdDown time.Duration
	manual   bool
}

type simPool struct {
	name      string
	endpoints []*simEndpoint
	monitors  []*simMonitor
	panics    bool
}

type simEndpoint struct {
	index, region int
	name          string
	pool          *simPool
	has           [2]bool // families
	alias         bool
	external      bool // it flattens a hostname that the vantages resolve
}

func (e *simEndpoint) String() string { return policy.EndpointID(e.pool.name, e.name) }

type simService struct {
	name    string
	tree    []*simPool // of the tree itself
	resort  *simPool   // the service's last resort, or nil
	all     []*simPool // these, and the last resorts of branches
	fenced  []*simPool // by the client's region; nil without a fence
	follows bool       // it does not set families, so IPv6 follows IPv4
	writers bool
	minTTL  uint32
}

// simAddress returns an endpoint's address of a family. Its last byte is one more than the endpoint's index.
func simAddress(endpoint, family int) netip.Addr {
	if family == 0 {
		return netip.AddrFrom4([4]byte{192, 0, 2, byte(endpoint + 1)})
	}
	return netip.AddrFrom16([16]byte{0x20, 1, 0xd, 0xb8, 15: byte(endpoint + 1)})
}

// simClient returns the address of a region's clients, and of their own resolver.
func simClient(region int) netip.Addr { return netip.AddrFrom4([4]byte{45, 33, byte(region), 1}) }

// simZones returns the zone of the services, and a zone with a hostname for each endpoint.
func simZones(ttl, negativeTTL int) (zones []*dnszone.Zone) {
	head := fmt.Sprintf("$TTL %d\n@ %d SOA ns hostmaster 1 1h 15m 2w %[2]d\n@ NS ns\nns A 127.0.0.1\n", ttl, negativeTTL)
	hosts := head
	for i := range simMaxEndpoints {
		hosts += fmt.Sprintf("h%d A %s\nh%[1]d AAAA %[3]s\n", i, simAddress(i, 0), simAddress(i, 1))
	}

	for _, z := range [][2]string{{"example.com", head}, {"example.net", hosts}} {
		zone, _, err := zonefile.Parse(strings.NewReader(z[1]), dnszone.MustName(z[0]), z[0], zonefile.Limits{})
		simCheck(err)
		zones = append(zones, zone)
	}
	return zones
}

// simDraw generates a random simConfig.
type simDraw struct {
	*simConfig
	*rand.Rand
	sections map[string][]string
}

// simPick returns a random element of list.
func simPick[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

func (d *simDraw) add(section, format string, args ...any) {
	d.sections[section] = append(d.sections[section], "  - {"+fmt.Sprintf(format, args...)+"}\n")
}

// sometimes returns text once in n times, and otherwise "".
func (d *simDraw) sometimes(n int, text ...string) string {
	if d.IntN(n) > 0 {
		return ""
	}
	return ", " + simPick(d.Rand, text...)
}

func drawSimConfig(r *rand.Rand) *simConfig {
	c := &simConfig{regions: simPick(r, 2, 3, 3, 3, 4), references: r.IntN(2) == 0, grace: simPick(r, 3*time.Second, 10*time.Second), ttl: simHostTTL}
	d := simDraw{c, r, map[string][]string{}}
	d.drawRegions()

	for i := range simPick(r, 1, 1, 2, 3, 3, 3, 3, 4, 5) {
		c.nodes = append(c.nodes, i%c.regions)
	}

	for range simPick(r, 0, 0, 0, 1, 2, 3) {
		c.agents = append(c.agents, r.IntN(c.regions))
	}

	for range 1 + r.IntN(2) {
		d.monitor()
	}

	forms := simPick(r, []string{"4"}, []string{"4"}, []string{"46"}, []string{"4", "6", "46"}, []string{"4", "4", "alias"}, []string{"4", "6", "46", "alias"}, []string{"4", "flatten"})
	for i := range simPick(r, 2, 2, 3, 4) {
		d.pool(i%c.regions, forms)
	}
	for range 1 + r.IntN(2) {
		d.service()
	}

	if r.IntN(3) == 0 {
		d.databasePool()
	}

	for i := range min(c.regions, len(c.pools)) {
		d.add("drillPlans", "name: r%d, hold: 5s, %s", i, fmt.Sprintf(simPick(r, "evacuate: [region/r%d]", "simulate: {down: [region/r%d]}"), i))
	}

	d.writeDocument()
	return c
}

func (d *simDraw) drawRegions() {
	for i, airport := range []string{"IAD", "FRA", "SIN", "GRU"}[:d.regions] {
		when := d.sometimes(20, "downWhen: {region: 50%}")
		d.providers, d.downWhen = append(d.providers, d.IntN(3)), append(d.downWhen, when != "")
		d.add("regions", "name: r%d, provider: p%d, place: {iata: %s}%s", i, d.providers[i], airport, when)
		d.add("places", "cidr: %s, place: {iata: %s}", netip.PrefixFrom(simClient(i), 24).Masked(), airport)
	}
}

// writeDocument joins the sections into the document.
func (d *simDraw) writeDocument() {
	for _, section := range []string{"regions", "places", "monitors", "pools", "templates", "services", "drillPlans", "notifications"} {
		if list := d.sections[section]; len(list) > 0 {
			d.document += section + ":\n" + strings.Join(list, "")
		}
	}
}

// timing draws how a monitor probes.
func (d *simDraw) timing() string {
	interval := simPick(d.Rand, 1, 2, 2, 3)
	fall := 1 + d.IntN(3)
	rise := 1 + d.IntN(2)
	d.probing = max(d.probing, time.Duration(max(fall, rise)*interval+1)*time.Second)
	return fmt.Sprintf("interval: %ds, timeout: 900ms, fall: %d, rise: %d%s", interval, fall, rise, d.sometimes(4, "confirm: 200ms"))
}

func (d *simDraw) monitor() {
	m := &simMonitor{name: fmt.Sprint("m", len(d.monitors)), manual: d.IntN(15) == 0}
	text := d.timing() + d.sometimes(5, "ramp: 10s") +
		d.sometimes(3, "vantages: sameRegion", "vantages: {nearest: 2, others: 1}", "vantages: {nearest: 3}", "vantages: {others: 2}")
	if d.IntN(3) == 0 {
		m.quorum = simPick(d.Rand, monitor.Quorum{Agree: "all"}, monitor.Quorum{Agree: "any"}, monitor.Quorum{Agree: "2"},
			monitor.Quorum{Regions: 2}, monitor.Quorum{Regions: 3}, monitor.Quorum{Providers: 2})
		text += ", quorum: " + m.quorum.String()
	}

	if d.IntN(10) == 0 {
		m.holdDown, text = 15*time.Second, text+", holdDown: 15s"
	}
	if m.manual {
		text += ", resume: manual"
	}

	d.monitors = append(d.monitors, m)
	d.add("monitors", "name: %s, tcp: {port: %d}, %s", m.name, 80+len(d.monitors), text)
}

func (d *simDraw) endpoint(p *simPool, region int, form string) string {
	e := &simEndpoint{index: len(d.endpoints), region: region, name: fmt.Sprint("e", len(d.endpoints)), pool: p, has: [2]bool{form != "6", form != "4"}, alias: form == "alias"}
	d.endpoints, p.endpoints = append(d.endpoints, e), append(p.endpoints, e)
	v4 := simAddress(e.index, 0)
	v6 := simAddress(e.index, 1)
	host := fmt.Sprintf("hostname: h%d.example.net", e.index)
	return fmt.Sprintf("{name: %s, region: r%d, %s%s}", e.name, region, map[string]string{
		"4": fmt.Sprintf("address: %s", v4), "6": fmt.Sprintf("address: %q", v6), "46": fmt.Sprintf("addresses: [%s, %q]", v4, v6),
		"alias": host, "flatten": host + ", resolve: flatten",
	}[form], d.sometimes(6, "weight: 0", "weight: 3"))
}

func (d *simDraw) pool(region int, forms []string) {
	p := &simPool{name: fmt.Sprint("p", len(d.pools))}
	var endpoints []string
	for range simPick(d.Rand, 1, 1, 2, 3) {
		endpoints = append(endpoints, d.endpoint(p, region, simPick(d.Rand, forms...)))
	}

	text := d.sometimes(5, "minAvailable: 100%", "minAvailable: 50%") + d.sometimes(10, "capacity: 100")
	switch n := d.IntN(6); {
	case n == 0 && len(d.pools) > 0: // unmonitored
	case n == 1 && len(d.monitors) > 1:
		p.monitors, text = d.monitors, text+fmt.Sprintf(", monitors: {%s: [m0, m1]}", simPick(d.Rand, "all", "any"))
	default:
		p.monitors = []*simMonitor{simPick(d.Rand, d.monitors...)}
		panics := d.sometimes(12, "panicThreshold: 50%")
		p.panics, text = panics != "", text+", monitor: "+p.monitors[0].name+panics
	}

	d.pools = append(d.pools, p)
	d.add("pools", "name: %s%s, endpoints: [%s]", p.name, text, strings.Join(endpoints, ", "))
}

// branch draws a tree over some pools, without its braces.
func (d *simDraw) branch(svc *simService, pools []*simPool) string {
	if len(pools) == 1 {
		return "pool: " + pools[0].name
	}

	kind := simPick(d.Rand, "failover", "failover", "weighted", "nearest", "nearest", "latency", "geo")
	var children []string
	for len(pools) > 0 {
		n := 1
		if len(pools) > 2 && d.IntN(3) == 0 {
			n = 2
		}

		child := d.branch(svc, pools[:n])
		switch kind {
		case "weighted":
			child += d.sometimes(2, "weight: 0", "weight: 9")
		case "geo":
			child += fmt.Sprintf(", match: {cidrs: [%s]}", netip.PrefixFrom(simClient(len(children)), 24).Masked())
		}

		if d.IntN(10) == 0 {
			other := simPick(d.Rand, d.pools...)
			child, svc.all = child+", lastResort: "+simPick(d.Rand, "lastGood", "nodata", "{pool: "+other.name+"}"), append(svc.all, other)
		}
		children, pools = append(children, "{"+child+"}"), pools[n:]
	}

	text := kind + ": [" + strings.Join(children, ", ") + "]"
	if kind != "geo" {
		text += d.sometimes(10, "minAvailable: 2")
	}
	return text
}

func (d *simDraw) service() {
	svc := &simService{name: fmt.Sprintf("s%d.example.com", len(d.services)), tree: slices.Clone(d.pools), all: slices.Clone(d.pools)}
	d.Shuffle(len(svc.tree), func(i, j int) { svc.tree[i], svc.tree[j] = svc.tree[j], svc.tree[i] })
	options := d.sometimes(4, "families: independent", "families: together")
	svc.follows = options == ""
	if d.IntN(4) == 0 {
		last := len(svc.tree) - 1
		svc.tree, svc.resort = svc.tree[:last], svc.tree[last]
		options += ", lastResort: {pool: " + svc.resort.name + "}"
	} else {
		options += d.sometimes(3, "lastResort: lastGood", "lastResort: nodata", "lastResort: all", "lastResort: responsive")
	}

	if slices.ContainsFunc(d.endpoints, func(e *simEndpoint) bool { return e.alias }) {
		options += d.sometimes(4, "sticky: client")
	} else {
		options += d.sometimes(3, "sticky: client", "answers: 2")
	}

	var tree string
	if d.IntN(10) == 0 {
		var children []string
		for r := range d.regions {
			svc.fenced = append(svc.fenced, svc.tree[r%len(svc.tree)])
			children = append(children, fmt.Sprintf("{match: {cidrs: [%s]}, pool: %s}", netip.PrefixFrom(simClient(r), 24).Masked(), svc.fenced[r].name))
		}
		tree = "fence: true, geo: [" + strings.Join(children, ", ") + "]"
	} else {
		tree = d.branch(svc, svc.tree)
	}

	if d.IntN(6) == 0 {
		d.add("templates", "name: t%d, steer: {%s}", len(d.services), tree)
		tree = fmt.Sprint("template: t", len(d.services))
	}
	d.addService(svc, tree, options)
}

func (d *simDraw) addService(svc *simService, tree, options string) {
	most := simPick(d.Rand, 5, 10, 15)
	svc.minTTL, d.ttl = uint32(simPick(d.Rand, most, 2)), max(d.ttl, time.Duration(most)*time.Second)
	d.services = append(d.services, svc)
	d.add("services", "name: %s, ttl: {max: %d, min: %d}, steer: {%s}%s", svc.name, most, svc.minTTL, tree, options)
}

func (d *simDraw) databasePool() {
	p := &simPool{name: "db", monitors: []*simMonitor{{name: "db"}}}
	var endpoints []string
	for i := range 3 {
		endpoints = append(endpoints, d.endpoint(p, i%d.regions, "4"))
	}

	refuse := d.sometimes(2, "unconfirmed: refuse")
	d.database = p
	d.managed = d.IntN(4) > 0
	d.refuses = refuse != ""
	d.add("monitors", "name: db, redis: {role: observe}, %s", d.timing())
	d.add("pools", "name: db, monitor: db%s, endpoints: [%s]", refuse, strings.Join(endpoints, ", "))
	d.addService(&simService{name: "rw.example.com", tree: []*simPool{p}, all: []*simPool{p}, writers: true}, "pool: db, role: primary", "")
	d.addService(&simService{name: "ro.example.com", tree: []*simPool{p}, all: []*simPool{p}}, "pool: db, role: replica", "")
}
