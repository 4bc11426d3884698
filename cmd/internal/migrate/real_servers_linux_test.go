package migrate

import (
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
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// The tests in this file run the old server and compare its answers with those of the imported configuration. One run
// covers all outages: each has its own copy of every name, monitored at its own port.

// backends lists the monitored addresses, which the configurations call $1 to $4.
var backends = []string{"127.77.0.1", "127.77.0.2", "127.77.0.3", "127.77.0.4"}

// startOutages returns a port at which all backends serve HTTP, and for each backend a port at which only the others do.
func startOutages(t *testing.T) (list []string) {
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ready") })}
	t.Cleanup(func() { _ = server.Close() })

	for _, down := range append([]string{"none"}, backends...) {
		port := strconv.Itoa(peertest.CommonPort(t, backends))
		for _, host := range backends {
			if host == down {
				continue
			}
			l, err := net.Listen("tcp", net.JoinHostPort(host, port))
			if err != nil {
				t.Fatal(err)
			}
			go func() { _ = server.Serve(l) }()
		}
		list = append(list, port)
	}

	return list
}

// perOutage repeats text for each outage, with its port for $P and the backends for $1 to $4.
func perOutage(outages []string, text string) string {
	var b strings.Builder
	for _, port := range outages {
		b.WriteString(strings.NewReplacer("$P", port, "$1", backends[0], "$2", backends[1], "$3", backends[2], "$4", backends[3]).Replace(text))
	}
	return b.String()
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
	outages := startOutages(t)
	server := peertest.Addr(t, "127.77.1.1")
	run := peertest.Dir(t, "")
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

	peertest.Start(t, exec.Command(peertest.Program(t, "gdnsd"), "-c", dir, "start"), os.Kill)
	r, err := Gdnsd(dir)
	if err != nil {
		t.Fatal(err)
	}
	compareWithServer(t, r, server, 5*len(outages))
}

func TestAnswersMatchRealPowerDNS(t *testing.T) {
	t.Parallel()
	outages := startOutages(t)
	server := peertest.Addr(t, "127.77.1.2")
	dir := peertest.Dir(t, "")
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

	peertest.Start(t, exec.Command(peertest.Program(t, "pdns_server"), "--config-dir="+dir), os.Kill)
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
