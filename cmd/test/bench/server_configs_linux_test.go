package bench

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// benchPeers lists the servers that Meridian is compared with. prepare writes a server's configuration and reports
// whether it can steer by location.
var benchPeers = []struct {
	name, program string
	prepare       func(t *testing.T, w *workload, dir, host, port string, cores int) (steers bool)
	args          func(dir string) []string
}{
	{"gdnsd", "gdnsd", configureGdnsd, func(dir string) []string { return []string{"-c", dir, "start"} }},
	{"Knot DNS", "knotd", configureKnot, func(dir string) []string { return []string{"-c", dir + "/conf"} }},
	{"NSD", "nsd", configureNSD, func(dir string) []string { return []string{"-d", "-c", dir + "/conf"} }},
	{"PowerDNS", "pdns_server", configurePowerDNS, func(dir string) []string { return []string{"--config-dir=" + dir} }},
}

func configureGdnsd(t *testing.T, w *workload, dir, host, port string, cores int) bool {
	var names, coords, addresses []string
	for i, r := range benchRegions {
		names = append(names, r.name)
		coords = append(coords, fmt.Sprintf("%s => [%v, %v]", r.name, r.lat, r.lon))
		addresses = append(addresses, fmt.Sprintf("%s => %s", r.name, regionAddress(i)))
	}

	harness.WriteFile(t, dir+"/config", fmt.Sprintf(`options => { listen => "%s:%s", run_dir => %q, state_dir => %q, udp_threads => %d, tcp_threads => 1, udp_rcvbuf => 1048576 }
plugins => { geoip => {
  maps => { world => { geoip2_db => %q, datacenters => [%s], auto_dc_coords => { %s } } },
  resources => { www => { map => world, service_types => up, dcmap => { %s } } }
} }
`, host, port, dir+"/run", dir+"/state", cores, w.cityDatabase, strings.Join(names, ", "), strings.Join(coords, ", "), strings.Join(addresses, ", ")))

	harness.WriteFile(t, filepath.Join(dir, "zones", benchZone), w.zone(func(name string) string { return name + " 30 DYNA geoip!www" }))
	return true
}

// knotGeoModule matches the path of Knot's geoip module on Debian.
const knotGeoModule = "/usr/lib/x86_64-linux-gnu/knot/modules-*/geoip.so"

func configureKnot(t *testing.T, w *workload, dir, host, port string, cores int) bool {
	found, _ := filepath.Glob(knotGeoModule)
	steers := len(found) > 0
	module, use := "", ""
	if steers {
		var b strings.Builder
		for i := range benchNames {
			fmt.Fprintf(&b, "w%05d.%s:\n", i, benchZone)
			for j, r := range benchRegions {
				fmt.Fprintf(&b, "  - geo: %s\n    A: %s\n", r.country, regionAddress(j))
			}
		}

		harness.WriteFile(t, dir+"/geo", b.String())
		module = fmt.Sprintf("mod-geoip:\n  - id: world\n    config-file: %s/geo\n    ttl: 30\n    mode: geodb\n    geodb-file: %s\n    geodb-key: country/iso_code\n", dir, w.cityDatabase)
		use = "    module: mod-geoip/world\n"
	} else {
		t.Log("Knot's module geoip is not installed (Debian: apt-get install knot-module-geoip), so it is not measured how it steers")
	}

	harness.WriteFile(t, dir+"/zone", w.zone(nil))
	harness.WriteFile(t, dir+"/conf", fmt.Sprintf("server:\n  listen: %s@%s\n  rundir: %s\n  udp-workers: %d\n  tcp-workers: 1\n  background-workers: 1\n  user: root\n  edns-client-subnet: on\ndatabase:\n  storage: %s\n%szone:\n  - domain: %s\n    file: %s/zone\n    journal-content: none\n    zonefile-sync: -1\n%s",
		host, port, dir, cores, dir, module, benchZone, dir, use))
	return steers
}

func configureNSD(t *testing.T, w *workload, dir, host, port string, cores int) bool {
	harness.WriteFile(t, harness.ZoneFile(dir, harness.ZoneText{Name: benchZone}), w.zone(nil))
	conf := harness.NSDConfig(dir, host, port, []harness.ZoneText{{Name: benchZone}})
	harness.WriteFile(t, dir+"/conf", strings.Replace(conf, "server-count: 1", fmt.Sprintf("server-count: %d\n  reuseport: yes", cores), 1))
	return false
}

func configurePowerDNS(t *testing.T, w *workload, dir, host, port string, cores int) bool {
	harness.WriteFile(t, dir+"/zone", w.zone(nil))
	harness.WriteFile(t, dir+"/zones", fmt.Sprintf("zone %q { type master; file %q; };\n", benchZone, dir+"/zone"))
	harness.WriteFile(t, dir+"/pdns.conf", fmt.Sprintf("launch=bind\nbind-config=%s/zones\nlocal-address=%s\nlocal-port=%s\nsocket-dir=%s\nreceiver-threads=%d\nreuseport=yes\nsecurity-poll-suffix=\n",
		dir, host, port, dir, cores))
	return false
}

// contender is a nameserver being benchmarked.
type contender struct {
	name  string
	addr  string
	pid   int
	kinds []string // the kinds of query that it can answer

	cluster *harness.Cluster // set only for Meridian, so that a benchmark can use its API
}

// startContender starts a server that Meridian is compared with, and waits until it has an address for the name ready.
func startContender(t *testing.T, name, addr, ready string, cmd *exec.Cmd) contender {
	t.Helper()
	harness.StartDNSServer(t, name, addr, ready, cmd)
	return contender{name: name, addr: addr, pid: cmd.Process.Pid}
}
