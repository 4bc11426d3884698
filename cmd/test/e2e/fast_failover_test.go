package e2e

import (
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// TestE2EFast measures how long a killed backend stays in the answers, for Meridian with fast monitors, and for gdnsd
// and PowerDNS at their fastest where they are installed.
func TestE2EFast(t *testing.T) {
	tier.Long(t, "a timeout of 150 ms needs a machine that does nothing else")
	c := harness.NewCluster(t)
	list, port := startBackends(t, numberedNames("k", repeatCount(100)))
	startWithBackends(c, list, port, "interval: 200ms, timeout: 150ms, fall: 2, rise: 2")
	took := killEach(t, dnsAddrs(c), list, true, 300*time.Millisecond)
	harness.LogPercentiles(t, "meridian, killed (half refuse, half are silent) to the last answer at any of three nodes (interval 200ms, fall 2, timeout 150ms)", took)

	for name, start := range map[string]func(*testing.T, string, []*killableBackend, string) (description, addr string){"gdnsd": startFastGdnsd, "pdns_server": startFastPowerDNS} {
		file, ok := harness.FindProgram(name)
		if !ok {
			t.Logf("%s is not installed, so it is not measured", name)
			continue
		}

		list, port := startBackends(t, append(numberedNames("k", repeatCount(30)), "spare"))
		description, addr := start(t, file, list, port)
		kill := list[:len(list)-1]
		for _, k := range kill {
			harness.Eventually(t, 60*time.Second, name+" answers "+k.name, func() error {
				a, _, err := new(dns.Client).Exchange(new(dns.Msg).SetQuestion(k.name+".example.com.", dns.TypeA), addr)
				if err != nil || !slices.Equal(harness.AnswerAddresses(a), []string{k.host}) {
					return fmt.Errorf("%v, %v", a, err)
				}
				return nil
			})
		}

		took := killEach(t, []string{addr}, kill, false, 500*time.Millisecond)
		harness.LogPercentiles(t, description+", killed (all refuse) to its last answer", took)
	}
}

// startFastGdnsd starts gdnsd with a primary and a spare address for each target. It probes every 2 s, its shortest
// interval.
func startFastGdnsd(t *testing.T, program string, list []*killableBackend, port string) (description, addr string) {
	dir := t.TempDir()
	addr = harness.FreeAddr(t, "127.0.0.1")
	var resources, zone strings.Builder
	last := list[len(list)-1].host
	zone.WriteString(simpleZone)

	for _, k := range list[:len(list)-1] {
		fmt.Fprintf(&resources, "  %s => { primary => %s, secondary => %s }\n", k.name, k.host, last)
		fmt.Fprintf(&zone, "%s 1 DYNA simplefo!%s\n", k.name, k.name)
	}

	harness.WriteFile(t, filepath.Join(dir, "config"), fmt.Sprintf(`options => { listen => %q, run_dir => %q, state_dir => %q, zones_default_ttl => 300 }
service_types => { fast => { plugin => tcp_connect, port => %s, interval => 2, timeout => 1, down_thresh => 1, ok_thresh => 1, up_thresh => 1 } }
plugins => { simplefo => { service_types => fast
%s} }
`, addr, dir+"/run", dir+"/state", port, resources.String()))

	harness.WriteFile(t, filepath.Join(dir, "zones", "example.com"), zone.String())
	description = "gdnsd (tcp_connect, interval 2 s, down_thresh 1)"
	harness.StartDNSServer(t, description, addr, "mail.example.com", exec.Command(program, "-c", dir, "start"))
	return description, addr
}

// startFastPowerDNS starts PowerDNS with an ifportup record for each target and the spare, at its shortest interval.
func startFastPowerDNS(t *testing.T, program string, list []*killableBackend, port string) (description, addr string) {
	dir := t.TempDir()
	addr = harness.FreeAddr(t, "127.0.0.1")
	host, own, _ := net.SplitHostPort(addr)
	var zone strings.Builder
	zone.WriteString(simpleZone)

	last := list[len(list)-1].host
	for _, k := range list[:len(list)-1] {
		fmt.Fprintf(&zone, "%s 1 IN LUA A \"ifportup(%s, {'%s', '%s'}, {timeout=1})\"\n", k.name, port, k.host, last)
	}

	harness.WriteFile(t, filepath.Join(dir, "example.com"), zone.String())
	harness.WriteFile(t, filepath.Join(dir, "named.conf"), fmt.Sprintf("zone \"example.com\" { type master; file %q; };\n", dir+"/example.com"))
	harness.WriteFile(t, filepath.Join(dir, "pdns.conf"), fmt.Sprintf(`launch=bind
bind-config=%s/named.conf
local-address=%s
local-port=%s
socket-dir=%s
enable-lua-records=yes
lua-health-checks-interval=1
cache-ttl=0
query-cache-ttl=0
guardian=no
daemon=no
`, dir, host, own, dir))

	description = "PowerDNS (ifportup, interval 1 s)"
	harness.StartDNSServer(t, description, addr, "mail.example.com", exec.Command(program, "--config-dir="+dir))
	return description, addr
}

const simpleZone = "@ 300 IN SOA ns1 hostmaster 1 3600 600 86400 60\n@ 300 IN NS ns1\nns1 300 IN A 192.0.2.53\nmail 300 IN A 192.0.2.25\n"
