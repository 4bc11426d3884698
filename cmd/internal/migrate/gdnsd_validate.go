package migrate

import (
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/units"
)

// processOptions lists the options that concern gdnsd's process, sockets and protocol, and not its answers.
var processOptions = strings.Fields(`listen dns_port tcp_threads udp_threads tcp_clients_per_thread tcp_timeout tcp_backlog
	tcp_fastopen tcp_proxy tcp_pad tcp_control disable_tcp_dso udp_rcvbuf udp_sndbuf udp_recv_width zones_strict_data
	zones_strict_startup zones_rfc1035_threads zones_rfc1035_auto zones_rfc1035_auto_interval zones_rfc1035_quiesce lock_mem
	disable_text_autosplit max_edns_response max_edns_response_v6 max_response chaos_response acme_challenge_ttl
	acme_challenge_dns_ttl nsid nsid_ascii experimental_no_chain disable_cookies max_nocookie_response cookie_key_file run_dir
	state_dir username weaker_security priority log_stats http_listen http_port http_timeout max_http_clients
	plugin_search_path include_optional_ns any_mitigation`)

// resourceKeys lists, by plugin, the keys of a resource that are settings and not the labels of addresses.
var resourceKeys = map[string][]string{
	"simplefo": {"plugin", "service_types", "addrs_v4", "addrs_v6", "primary", "secondary"},
	"multifo":  {"plugin", "service_types", "addrs_v4", "addrs_v6", "up_thresh", "ignore_health"},
	"weighted": {"plugin", "service_types", "addrs_v4", "addrs_v6", "up_thresh", "multi"},
}

// inheritedKeys lists the settings that metafo and geoip use or pass on to their datacenters.
var inheritedKeys = []string{"plugin", "service_types", "up_thresh", "ignore_health", "multi", "skip_first", "undefined_datacenters_ok"}

// checkKeys reports the keys of a hash other than the known ones. v may be nil.
func (g *gdnsdImporter) checkKeys(what string, v *vscfValue, known ...string) {
	if v == nil {
		return
	}
	for _, key := range v.keysExcept(known...) {
		g.noteUnknown(v.items[key].at, what, key)
	}
}

// checkSettings reports inherited settings whose values are invalid.
func (g *gdnsdImporter) checkSettings(what string, v *vscfValue) {
	if t := v.get("up_thresh"); t != nil && fractionOr(t, 0) == 0 {
		g.noteSkipped(t.at, "%s: up_thresh must be above 0 and at most 1, not %q", what, t.str())
	}
	for _, key := range []string{"ignore_health", "multi", "skip_first"} {
		if b := v.get(key); b != nil && !b.isTrue() && !strings.EqualFold(b.text, "false") {
			g.noteSkipped(b.at, "%s: %s must be true or false, not %q", what, key, b.str())
		}
	}
}

// readOptions reads the TTL limits, and reports the other options and top-level keys that are not translated.
func (g *gdnsdImporter) readOptions(root *vscfValue) {
	g.checkKeys("the configuration", root, "options", "service_types", "plugins")
	options := root.get("options")
	g.checkKeys("options", options, slices.Concat(processOptions, []string{"zones_default_ttl", "min_ttl", "max_ttl", "max_ncache_ttl", "edns_client_subnet"})...)

	for _, key := range []string{"zones_default_ttl", "min_ttl", "max_ttl"} {
		if v := options.get(key); v != nil {
			g.checkTTL(v.at, v.text)
		}
	}

	g.minTTL = parseTTLOr(options.get("min_ttl").str(), 5)
	g.maxTTL = parseTTLOr(options.get("max_ttl").str(), 3600000)
	if v := options.get("max_ncache_ttl"); v != nil {
		g.note(v.at, `gdnsd's "max_ncache_ttl" option is ignored: Meridian takes the TTL of negative answers from each zone's SOA record, without a limit`)
	}
	if v := options.get("edns_client_subnet"); v != nil && !v.isTrue() {
		g.note(v.at, "edns_client_subnet is off, but Meridian steers by the client's subnet when a resolver sends it")
	}
}

// checkTTL reports TTLs that cannot be parsed. It skips empty ones.
func (g *gdnsdImporter) checkTTL(at position, texts ...string) {
	for _, text := range texts {
		if _, ok := parseTTL(text); !ok && text != "" {
			g.noteSkipped(at, "%q is not a TTL; the default is used", text)
		}
	}
}

// clampTTL applies min_ttl and max_ttl.
func (g *gdnsdImporter) clampTTL(ttl units.Seconds) units.Seconds {
	return min(max(ttl, g.minTTL), g.maxTTL)
}

// clampZoneTTLs applies min_ttl and max_ttl to the zones' records, as gdnsd does while loading them.
func (g *gdnsdImporter) clampZoneTTLs() {
	for i, z := range g.zones {
		g.zones[i] = z.Copy()
		for name, set := range z.Sets {
			if ttl := uint32(g.clampTTL(units.Seconds(set.TTL))); ttl != set.TTL {
				set.TTL = ttl
				_ = g.zones[i].Set(name, set) // it was valid with the other TTL
			}
		}
	}
}

// checkServiceType reports the unknown keys and invalid numbers of a service type that has an equivalent.
func (g *gdnsdImporter) checkServiceType(name string, t *vscfValue) {
	numbers := []string{"interval", "timeout", "up_thresh", "ok_thresh", "down_thresh", "port"}
	switch t.get("plugin").str() {
	case "http_status":
		g.checkKeys("service type "+name, t, append(numbers, "plugin", "url_path", "vhost", "ok_codes", "method")...)
	case "tcp_connect":
		g.checkKeys("service type "+name, t, append(numbers, "plugin")...)
	}

	for _, key := range numbers {
		if v := t.get(key); v != nil {
			if _, err := strconv.ParseUint(v.text, 10, 31); err != nil {
				g.noteSkipped(v.at, "service type %s: %s must be a number, not %q", name, key, v.text)
			}
		}
	}
}

// checkPlugin reports the keys of a plugin's stanza that are neither settings nor resources.
func (g *gdnsdImporter) checkPlugin(plugin string, conf *vscfValue) {
	what := "plugin " + plugin
	g.checkSettings(what, conf)
	if plugin == "metafo" || plugin == "geoip" {
		g.checkKeys(what, conf, append([]string{"resources", "maps"}, inheritedKeys...)...)
	} else if known := resourceKeys[plugin]; known != nil {
		for _, key := range conf.keysExcept(known...) {
			if v := conf.items[key]; v.kind == 's' && !slices.Contains(g.resolving, plugin+"!"+key) {
				g.noteUnknown(v.at, what, key)
			}
		}
	}
}

// checkAddressResource reports the keys of a simplefo, multifo or weighted resource that are not translated.
func (g *gdnsdImporter) checkAddressResource(plugin, name string, s paramScope) {
	known, what := resourceKeys[plugin], plugin+" resource "+name
	if known == nil {
		return
	}

	g.checkSettings(what, s[0])
	for _, family := range familyScopes(s) {
		g.checkSettings(what, family[0])
		if plugin == "simplefo" || family[0] != s[0] { // labels beside addrs_v4 or addrs_v6 are not read
			g.checkKeys(what, s[0], known...)
		}
		if plugin == "simplefo" {
			g.checkKeys(what, family[0], known...)
		}
	}
}

// checkKeys reports the keys of the resource and its map that are not translated. order lists its datacenters.
func (m *metaResource) checkKeys(order []string) {
	g := m.g
	what := m.plugin + " resource " + m.name
	own := "datacenters"
	if m.plugin == "geoip" {
		own = "map"
	}

	g.checkSettings(what, m.scope[0])
	g.checkKeys(what, m.scope[0], append([]string{own, "dcmap"}, inheritedKeys...)...)
	dcmap := m.scope[0].get("dcmap")
	for _, dc := range dcmap.keysExcept(order...) {
		g.noteSkipped(dcmap.items[dc].at, `%s: datacenter %q is in dcmap but not in the "datacenters" list, so it is left out`, what, dc)
	}

	what = "geoip map " + m.scope[0].get("map").str()
	g.checkKeys(what, m.geoMap, "geoip2_db", "datacenters", "ignore_ecs", "nets", "map", "auto_dc_coords", "auto_dc_limit")
	g.checkKeys(what+": auto_dc_coords", m.geoMap.get("auto_dc_coords"), order...)
	if v := m.geoMap.get("ignore_ecs"); v.isTrue() {
		g.noteSkipped(v.at, `%s: the "ignore_ecs" setting is not imported, because Meridian steers by the client's subnet (EDNS Client Subnet) when a resolver sends it`, what)
	}
	if v := m.geoMap.get("geoip2_db"); v != nil {
		g.note(v.at, "%s: to locate clients as gdnsd does, set geo.database to %s in each node's configuration", what, v.text)
	}
}
