package migrate

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/textfile"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// gdnsdImporter holds the state of one gdnsd translation.
type gdnsdImporter struct {
	*builder
	dir            string
	types          *vscfValue // service_types
	plugins        *vscfValue
	minTTL, maxTTL units.Seconds
	resolving      []string // resources being translated, outermost first, to detect loops
}

// gdnsdResource is a translated plugin resource, the target of a DYNA or DYNC record.
type gdnsdResource struct {
	steer   policy.Steering
	answers int // endpoints per answer; 0 if unspecified
}

// Gdnsd translates a gdnsd configuration. path is its directory or the file "config" in it.
func Gdnsd(path string) (*Result, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path = filepath.Join(path, "config")
	}

	root, err := readVSCF(path, 0)
	if err != nil {
		return nil, err
	}

	g := &gdnsdImporter{builder: &builder{}, dir: filepath.Dir(path), types: root.get("service_types"), plugins: root.get("plugins")}
	g.readOptions(root)
	if root.get("plugins") == nil {
		g.note(position{file: path}, "the configuration has no plugins, so nothing is steered")
	}

	zones, err := filepath.Glob(filepath.Join(g.dir, "zones", "*"))
	if err != nil {
		return nil, err
	}

	zones = slices.DeleteFunc(zones, func(z string) bool { // gdnsd skips these too
		info, err := os.Stat(z)
		return strings.HasPrefix(filepath.Base(z), ".") || (err == nil && info.IsDir())
	})
	if len(zones) == 0 {
		g.noteSkipped(position{file: filepath.Join(g.dir, "zones")}, "no zone files found, so there are no DYNA or DYNC records to turn into services")
	}

	for _, z := range zones {
		if n, err := zoneNameOfFile(z); err == nil && g.prefix == "" {
			g.prefix = n.String() // use the first zone, so that shared resources are translated once
		}
	}

	ttl := parseTTLOr(root.get("options").get("zones_default_ttl").str(), maxServiceTTL)
	for _, z := range zones {
		if err := g.importZoneFile(z, ttl); err != nil {
			return nil, err
		}
	}

	g.clampZoneTTLs()
	return g.finish()
}

// gdnsdOriginShortcuts matches @Z and @F, gdnsd's shortcuts for the zone's and the file's origin.
var gdnsdOriginShortcuts = regexp.MustCompile(`(?m)(^|[ \t.])@[ZF]([ \t\r]|$)`)

// expandOriginShortcuts returns the text of a zone file with apex in place of @Z and @F.
func expandOriginShortcuts(text []byte, apex dnszone.Name) []byte {
	return gdnsdOriginShortcuts.ReplaceAll(text, []byte("${1}"+apex.FQDN()+"${2}"))
}

// zoneNameOfFile returns the zone name that a gdnsd zone file's name encodes.
func zoneNameOfFile(file string) (dnszone.Name, error) {
	return dnszone.ParseName(strings.ReplaceAll(filepath.Base(file), "@", "/"))
}

// importZoneFile reads a zone file and turns its DYNA and DYNC records into services. Names with the same resource and
// TTL share one service.
func (g *gdnsdImporter) importZoneFile(file string, ttl units.Seconds) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}

	apex, err := zoneNameOfFile(file)
	if err != nil {
		g.noteSkipped(position{file: file}, "the file name is not a zone name: %v", err)
		return nil
	}

	if text, err = textfile.Decode(text, file); err != nil {
		return err
	}

	text = expandOriginShortcuts(text, apex)
	serviceIndex := map[string]int{}
	for _, r := range g.extractSteeredRecords(text, apex, file, ttl, func(t string) bool { return t == "DYNA" || t == "DYNC" }) {
		longest, least, _ := strings.Cut(r.ttl, "/")
		t := policy.TTL{Max: parseTTLOr(longest, parseTTLOr(r.defaultTTL, ttl))}
		g.checkTTL(r.at, longest, least)
		t.Max = g.clampTTL(t.Max)
		t.Min = g.clampTTL(parseTTLOr(least, t.Max/2))

		if len(r.data) != 1 {
			g.noteSkipped(r.at, "%s: a %s record needs exactly one value in the form plugin!resource, such as multifo!www, but this one has %d", r.owner, r.typ, len(r.data))
			continue
		}

		ref := r.data[0].text
		key := fmt.Sprint(ref, t)
		if i, ok := serviceIndex[key]; ok {
			g.services[i].spec.Names = append(g.services[i].spec.Names, r.owner)
			continue
		}

		res, ok := g.translateReference(r.at, ref)
		if !ok { // translateReference has noted the reason
			g.noteSkipped(r.at, "%s: this DYNA or DYNC record is left out, because the gdnsd plugin resource that it points to could not be translated; the other messages of this import say why", r.owner)
			continue
		}

		serviceIndex[key] = len(g.services)
		g.addService(r.at, policy.Service{Names: []dnszone.Name{r.owner}, TTL: g.serviceTTL(r.at, t.Max, t.Min), Steer: res.steer, Answers: res.answers})
	}

	return nil
}

// translateReference translates the resource named by plugin!resource or plugin!resource/datacenter. On failure, it
// notes the reason and returns false.
func (g *gdnsdImporter) translateReference(at position, ref string) (gdnsdResource, bool) {
	plugin, name, ok := strings.Cut(strings.TrimPrefix(ref, "%"), "!")
	if (!ok && plugin != "reflect" && plugin != "null") || plugin == "" {
		g.noteSkipped(at, "%q is not in the form plugin!resource, such as multifo!www", ref)
		return gdnsdResource{}, false
	}

	key := plugin + "!" + name
	if slices.Contains(g.resolving, key) {
		g.noteSkipped(at, "resources form a loop: %s", strings.Join(append(g.resolving, key), " -> "))
		return gdnsdResource{}, false
	}

	g.resolving = append(g.resolving, key)
	defer func() { g.resolving = g.resolving[:len(g.resolving)-1] }()

	conf := g.plugins.get(plugin)
	if plugin == "reflect" || plugin == "null" {
		g.noteSkipped(at, "plugin %s generates its own answers and has no equivalent in Meridian", plugin)
		return gdnsdResource{}, false
	}
	if conf == nil {
		g.noteSkipped(at, "plugin %q is not configured", plugin)
		return gdnsdResource{}, false
	}

	g.checkPlugin(plugin, conf)
	if plugin == "metafo" || plugin == "geoip" {
		name, dc, _ := strings.Cut(name, "/")
		res := conf.get("resources").get(name)
		if res == nil {
			g.noteSkipped(at, "%s has no resource %q", plugin, name)
			return gdnsdResource{}, false
		}
		return g.translateMetaResource(plugin, name, dc, paramScope{res, conf})
	}

	res := conf.get(name)
	if res == nil {
		g.noteSkipped(at, "plugin %s has no resource %q", plugin, name)
		return gdnsdResource{}, false
	}
	return g.translateAddressPlugin(plugin, name, paramScope{res, conf}, "")
}

// translateAddressPlugin translates a resource of a plugin that lists addresses itself: simplefo, multifo, weighted or
// static.
func (g *gdnsdImporter) translateAddressPlugin(plugin, name string, s paramScope, region string) (gdnsdResource, bool) {
	g.checkAddressResource(plugin, name, s)
	switch plugin {
	case "simplefo":
		return g.translateSimplefo(name, s, region)
	case "multifo":
		return g.translateMultifo(name, s, region)
	case "weighted":
		return g.translateWeighted(name, s, region)
	case "static":
		e, err := parseEndpoint("a", s[0].str())
		if err != nil {
			g.noteSkipped(s[0].at, "static resource %s: %v", name, err)
			return gdnsdResource{}, false
		}
		return gdnsdResource{steer: poolLeaf(g.addPool(policy.Pool{Name: name, Region: region, Endpoints: []policy.Endpoint{e}}))}, true
	}

	g.noteSkipped(s[0].at, "plugin %q has no equivalent in Meridian", plugin)
	return gdnsdResource{}, false
}

// paramScope lists the nested hashes in which a gdnsd parameter is looked up, innermost first.
type paramScope []*vscfValue

// get returns the innermost value of key, or nil.
func (s paramScope) get(key string) *vscfValue {
	for _, v := range s {
		if i := v.get(key); i != nil {
			return i
		}
	}
	return nil
}

// push returns the scope with v as its innermost hash.
func (s paramScope) push(v *vscfValue) paramScope { return append(paramScope{v}, s...) }

// monitorForScope adds a monitor for the scope's service_types and returns its name, or "" if there is none.
func (g *gdnsdImporter) monitorForScope(s paramScope) string {
	types := s.get("service_types")
	name := ""
	for _, t := range types.strs() {
		if t == "up" {
			continue
		}
		if t == "down" {
			g.noteSkipped(types.at, `gdnsd's service type "down", which marks addresses as always down, is not imported; to keep them out of answers, drain their pool with meridian drain after you apply the imported configuration`)
			continue
		}

		m, ok := g.translateServiceType(t, types.at)
		switch {
		case !ok:
		case name != "":
			g.noteSkipped(types.at, "this resource lists several service types (health checks), but an imported pool gets one monitor: using %s and skipping %s", name, t)
		default:
			name = g.builder.addMonitor(m)
		}
	}

	return name
}

// translateServiceType converts a gdnsd service type to a monitor. ok is false if there is no equivalent.
func (g *gdnsdImporter) translateServiceType(name string, at position) (m monitor.Monitor, ok bool) {
	t := g.types.get(name)
	if t == nil {
		g.noteSkipped(at, "there is no service type %q", name)
		return m, false
	}

	g.checkServiceType(name, t)
	number := func(key string, fallback, limit int) int {
		v := t.get(key)
		n := atoiOr(v.str(), fallback)
		if n > limit {
			g.note(v.at, "the service type's setting %s was reduced from %d to Meridian's maximum of %d", key, n, limit)
			n = limit
		}
		return max(n, 1)
	}

	interval := number("interval", 10, 3600)
	m = monitor.Monitor{
		Name: name, Interval: units.Duration(time.Duration(interval) * time.Second),
		Timeout: units.Duration(time.Duration(interval) * time.Second / 2),
		Fall:    number("down_thresh", 10, 100), Rise: number("up_thresh", 20, 100),
	}

	m.Timeout = min(m.Timeout, units.Duration(time.Minute))
	if v := t.get("timeout"); v != nil {
		m.Timeout = units.Duration(time.Duration(min(number("timeout", 5, 60), interval)) * time.Second)
	}
	if v := t.get("ok_thresh"); v != nil {
		g.note(v.at, `gdnsd's "ok_thresh" setting is ignored: Meridian marks an endpoint down after consecutive failed probes, so a single successful probe resets the failure count`)
	}

	switch plugin := t.get("plugin").str(); plugin {
	case "http_status":
		c := &monitor.HTTPCheck{Port: atoiOr(t.get("port").str(), 0), Path: t.get("url_path").str(), Host: t.get("vhost").str(), Method: t.get("method").str()}
		for _, code := range t.get("ok_codes").strs() {
			c.Status = append(c.Status, monitor.HTTPStatuses(atoiOr(code, 0))...)
		}
		m.HTTP = c
	case "tcp_connect":
		m.TCP = &monitor.TCPCheck{Port: atoiOr(t.get("port").str(), 0)}
	case "extmon", "extfile":
		g.noteSkipped(t.at, "service type %s: %s depends on a local command or file. Its endpoints are unmonitored; add an http, https or tcp monitor", name, plugin)
		return m, false
	default:
		g.noteSkipped(t.at, "service type %s: plugin %q has no equivalent in Meridian. Its endpoints are unmonitored", name, plugin)
		return m, false
	}

	return m, true
}

// parseAddress parses an IP address, and notes an invalid one.
func (g *gdnsdImporter) parseAddress(at position, text string) (netip.Addr, bool) {
	a, err := netip.ParseAddr(text)
	if err != nil {
		g.noteSkipped(at, "%q is not an address", text)
	}
	return a.Unmap(), err == nil
}

// fractionOr parses v as a number in (0, 1], or returns fallback.
func fractionOr(v *vscfValue, fallback float64) float64 {
	if f, err := strconv.ParseFloat(v.str(), 64); err == nil && f > 0 && f <= 1 {
		return f
	}
	return fallback
}
