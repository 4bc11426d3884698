package migrate

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
)

// The tests in this file run the old server and compare its answers with those of the imported configuration. One run
// covers all outages: each has its own copy of every name, monitored at its own port.

// backends lists the monitored addresses, which the configurations call $1 to $4.
var backends = []string{"127.77.0.1", "127.77.0.2", "127.77.0.3", "127.77.0.4"}

// outage is a port at which all backends but one serve HTTP.
type outage struct{ down, port string }

// startOutages returns an outage in which no backend is down, and one for each backend.
func startOutages(t *testing.T) (list []outage) {
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ready") })}
	t.Cleanup(func() { _ = server.Close() })
	for _, down := range append([]string{"none"}, backends...) {
		for attempt, port := 0, ""; port == ""; attempt++ {
			port = "0"
			for _, host := range append([]string{"127.77.0.99"}, backends...) {
				if host == down {
					continue
				}
				l, err := net.Listen("tcp", net.JoinHostPort(host, port))
				if err != nil && attempt > 20 {
					t.Fatal(err)
				} else if err != nil {
					port = ""
					break
				}
				port = strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
				go func() { _ = server.Serve(l) }()
			}
			if port != "" {
				list = append(list, outage{down, port})
			}
		}
	}
	return list
}

// perOutage repeats text for each outage, with its port for $P and the backends for $1 to $4.
func perOutage(outages []outage, text string) string {
	var b strings.Builder
	for _, o := range outages {
		b.WriteString(strings.NewReplacer("$P", o.port, "$1", backends[0], "$2", backends[1], "$3", backends[2], "$4", backends[3]).Replace(text))
	}
	return b.String()
}

// dnsAddress returns an address on host whose port is free for TCP and UDP.
func dnsAddress(t *testing.T, host string) string {
	for range 20 {
		l, err := net.Listen("tcp", host+":0")
		if err != nil {
			t.Fatal(err)
		}
		u, err := net.ListenPacket("udp", l.Addr().String())
		_ = l.Close()
		if err == nil {
			_ = u.Close()
			return l.Addr().String()
		}
	}
	t.Fatal("no free port")
	return ""
}

// startServer runs a program until the test ends, or skips the test if it is not installed.
func startServer(t *testing.T, program string, args ...string) {
	path, err := exec.LookPath(program)
	if err != nil {
		if path, err = exec.LookPath("/usr/sbin/" + program); err != nil {
			t.Skipf("%s is not installed", program)
		}
	}
	var log bytes.Buffer
	cmd := exec.Command(path, args...)
	cmd.Stdout, cmd.Stderr = &log, &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("%s:\n%s", program, &log)
		}
	})
}

// socketDir returns a temporary directory whose path is short enough for a Unix socket.
func socketDir(t *testing.T) string {
	dir, err := os.MkdirTemp("", "old")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

// failingEndpoints connects to each monitored endpoint at its monitor's port, and returns those that refuse as
// assumptions for Explain.
func failingEndpoints(c *policy.Config) (down map[string][]string) {
	down = map[string][]string{}
	for _, s := range c.Services {
		for name := range poolsOf(&s) {
			p := c.Pools[slices.IndexFunc(c.Pools, func(p policy.Pool) bool { return p.Name == name })]
			for _, m := range c.Monitors {
				if m.Name != p.Monitor {
					continue
				}
				port := 0
				if m.TCP != nil {
					port = m.TCP.Port
				} else {
					port = m.HTTP.Port
				}
				for _, e := range p.Endpoints {
					if conn, err := net.Dial("tcp", net.JoinHostPort(e.Addrs()[0].String(), strconv.Itoa(port))); err == nil {
						_ = conn.Close()
					} else {
						down[s.ID()] = append(down[s.ID()], "down:endpoint/"+p.Name+"/"+e.Name)
					}
				}
			}
		}
	}
	return down
}

// sampleAnswers returns the distinct answers of a server to 60 queries, or nil if one fails.
func sampleAnswers(server, name, client string) []string {
	query := new(dns.Msg).SetQuestion(name+".", dns.TypeA).SetEdns0(1232, false)
	query.IsEdns0().Option = []dns.EDNS0{&dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: 24, Address: net.ParseIP(client)}}
	seen := map[string]bool{}
	for range 60 {
		response, err := dns.Exchange(query, server)
		if err != nil {
			return nil
		}
		var data []string
		for _, rr := range response.Answer {
			data = append(data, dns.Field(rr, 1))
		}
		slices.Sort(data)
		seen[strings.Join(data, " ")] = true
	}
	return slices.Sorted(maps.Keys(seen))
}

// compareWithServer checks that each service has the same possible answers as at the server. It asks again until the
// deadline, because the server needs time to start and probe, and a sample can miss an answer.
func compareWithServer(t *testing.T, r *Result, server string, services int) {
	if r.LeftOut() || len(r.Config.Services) != services {
		t.Fatalf("%d services, want %d\n%s", len(r.Config.Services), services, notesText(r))
	}
	snap, down := compileSnapshot(t, r), failingEndpoints(r.Config)
	deadline := time.Now().Add(2 * time.Minute)
	for _, s := range r.Config.Services {
		clients := []string{"198.51.100.0"}
		if s.Steer.Geo != nil {
			clients = append(clients, "203.0.113.0")
		}
		for _, client := range clients {
			want := possibleAnswers(t, snap, s.ID(), "A", client+"/24", down[s.ID()])
			for got := sampleAnswers(server, s.ID(), client); !slices.Equal(got, want); got = sampleAnswers(server, s.ID(), client) {
				if time.Now().After(deadline) {
					t.Errorf("%s for %s with %v: the server answers %q, Meridian %q", s.ID(), client, down[s.ID()], got, want)
					break
				}
				time.Sleep(100 * time.Millisecond)
			}
		}
	}
}

func TestAnswersMatchRealGdnsd(t *testing.T) {
	t.Parallel()
	outages, server, run := startOutages(t), dnsAddress(t, "127.77.1.1"), socketDir(t)
	each := func(text string) string { return perOutage(outages, text+"\n") }
	const timing = "port = $P, interval = 3, timeout = 2, up_thresh = 1, ok_thresh = 1, down_thresh = 1"
	dir := writeFiles(t, map[string]string{
		"config": fmt.Sprintf("options = { listen = %s, run_dir = %s, state_dir = %[2]s, udp_threads = 1, tcp_threads = 1 }\n", server, run) +
			"service_types = {" + each("t$P = { plugin = tcp_connect, "+timing+" } h$P = { plugin = http_status, "+timing+" }") + "}\nplugins = {\n" +
			"simplefo = {" + each("s$P = { service_types = h$P, primary = $1, secondary = $2 }") + "}\n" +
			"multifo = {" + each("m$P = { service_types = t$P, a = $1, b = $2, c = $3 }") + "}\n" +
			"weighted = {" + each("w$P = { service_types = t$P, a = [ $1, 2 ], b = [ $2, 1 ], c = [ $3, 1 ] }") + "}\n" +
			"metafo = { resources = {" + each("f$P = { service_types = t$P, up_thresh = 1.0, datacenters = [ a, b ], dcmap = { a = [ $1, $2 ], b = [ $3, $4 ] } }") + "} }\n" +
			"geoip = { maps = { m = { datacenters = [ a, b ], nets = { 203.0.113.0/24 = [ b, a ] } } }\n" +
			"resources = {" + each("g$P = { map = m, service_types = t$P, dcmap = { a = %simplefo!s$P, b = $4 } }") + "} }\n}\n",
		"zones/example.com": apexRecords + each("s$P DYNA simplefo!s$P\nm$P DYNA multifo!m$P\nw$P DYNA weighted!w$P\nf$P DYNA metafo!f$P\ng$P DYNA geoip!g$P"),
	})
	startServer(t, "gdnsd", "-c", dir, "start")
	r, err := Gdnsd(dir)
	if err != nil {
		t.Fatal(err)
	}
	compareWithServer(t, r, server, 5*len(outages))
}

func TestAnswersMatchRealPowerDNS(t *testing.T) {
	t.Parallel()
	outages, server, dir := startOutages(t), dnsAddress(t, "127.77.1.2"), socketDir(t)
	zone := "$ORIGIN example.com.\n" + apexRecords + perOutage(outages, `
p$P 60 IN LUA A "ifportup($P, {'$1', '$2', '$3'})"
a$P 60 IN LUA A "ifportup($P, {'$1', '$2', '$3'}, {selector='all'})"
u$P 60 IN LUA A "ifurlup('http://example.com:$P/', {{'$1'}, {'$2', '$3'}}, {stringmatch='ready'})"
g$P 60 IN LUA A ";if netmask({'203.0.113.0/24'}) then return ifportup($P, {'$3', '$4'}) else return pickwrandom({{2, '$1'}, {1, '$2'}}) end"
`)
	for name, text := range map[string]string{
		"zone":       zone,
		"named.conf": fmt.Sprintf("zone \"example.com\" { type master; file \"%s/zone\"; };\n", dir),
		"pdns.conf": fmt.Sprintf("launch=bind\nbind-config=%[1]s/named.conf\nsocket-dir=%[1]s\nlocal-address=%[2]s\n", dir, server) +
			"enable-lua-records=shared\nedns-subnet-processing=yes\nsecurity-poll-suffix=\ncache-ttl=0\nreceiver-threads=1\ndistributor-threads=1\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	startServer(t, "pdns_server", "--config-dir="+dir)
	r, err := PowerDNS([]byte(zone), "zone", "")
	if err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(time.Minute); sampleAnswers(server, "example.com", "192.0.2.0") == nil && time.Now().Before(deadline); {
		time.Sleep(100 * time.Millisecond)
	}
	for _, s := range r.Config.Services { // PowerDNS starts a check at the first query, so start them all together
		sampleAnswers(server, s.ID(), "203.0.113.0")
	}
	compareWithServer(t, r, server, 4*len(outages))
}
