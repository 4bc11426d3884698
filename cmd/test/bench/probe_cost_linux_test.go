package bench

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// A probeLab is a network namespace in which nginx serves every loopback address from core 1. Probers run on core 0.
type probeLab struct {
	t   *testing.T
	ns  *harness.Namespace
	dir string
}

// newProbeLab makes a chain with the key types of Let's Encrypt's ECDSA chain, and starts nginx on ports 80 and 443.
func newProbeLab(t *testing.T) *probeLab {
	tier.Measurement(t, "MERIDIAN_BENCH", "bench")

	l := &probeLab{t: t, ns: harness.NewNamespace(t, "probes"), dir: t.TempDir()}
	l.ns.MustRun("sh", "-ec", `cd "$0"
new() { openssl req -x509 -nodes -sha384 -newkey ec -subj /CN=$1 -keyout $1.key -out $1.crt -pkeyopt ec_paramgen_curve:$2 $3; }
new root P-384
new mid P-384 "-CA root.crt -CAkey root.key"
new www P-256 "-CA mid.crt -CAkey mid.key -addext subjectAltName=DNS:www.example.com -addext basicConstraints=CA:FALSE"
cat mid.crt >>www.crt`, l.dir)
	l.startNginx("main", "listen 80 backlog=4096; listen 443 ssl backlog=4096;")
	return l
}

// start runs a program on a core until the test ends.
func (l *probeLab) start(core, program string, args ...string) *os.Process {
	cmd := l.ns.Command(append([]string{"taskset", "-c", core, harness.RequireProgram(l.t, program)}, args...)...)
	cmd.Dir = l.dir
	if err := cmd.Start(); err != nil {
		l.t.Fatal(err)
	}

	l.t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	return cmd.Process
}

func (l *probeLab) startNginx(name, listen string) *os.Process {
	file := filepath.Join(l.dir, name+".conf")
	harness.WriteFile(l.t, file, fmt.Sprintf(`daemon off; master_process off; pid %[1]s.pid; events { worker_connections 1000; }
http { log_format path $uri; access_log %[1]s.log path;
  server { %[2]s ssl_protocols TLSv1.3; ssl_certificate www.crt; ssl_certificate_key www.key; return 200 ok; } }`, name, listen))
	return l.start("1", "nginx", "-p", l.dir, "-e", "stderr", "-c", file)
}

// requests returns how many requests for a path the main nginx has answered.
func (l *probeLab) requests(path string) int {
	log, err := os.ReadFile(filepath.Join(l.dir, "main.log"))
	if err != nil {
		l.t.Fatal(err)
	}
	return bytes.Count(log, []byte(path+"\n"))
}

// startNode starts a cluster of one node that has the demo's zone. An empty binary means this tree's.
func (l *probeLab) startNode(binary string) *harness.Cluster {
	c := harness.NewCluster(l.t)
	if binary == "" {
		var err error
		binary, err = harness.Binary()
		c.Must(err)
	}

	node := c.Nodes[0]
	node.NS = l.ns
	node.Env = []string{"SSL_CERT_FILE=" + filepath.Join(l.dir, "root.crt")}
	node.Binary = filepath.Join(c.Dir, "pinned")
	c.Must(os.WriteFile(node.Binary, fmt.Appendf(nil, "#!/bin/sh\nexec taskset -c 0 %q \"$@\"\n", binary), 0o700))
	c.Client = &http.Client{Transport: &http.Transport{DialContext: l.ns.DialContext, DisableKeepAlives: true}}
	c.Start(0)

	harness.Eventually(l.t, time.Minute, "the zone is stored", func() error {
		return c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", harness.DemoZone, nil)
	})
	return c
}

func labAddress(i int) string { return fmt.Sprintf("127.1.%d.%d", i/200, i%200+1) }

// labPools returns n endpoints at separate addresses in pools of five, and a service for each pool.
func labPools(n int) (pools, services []object) {
	for i := 0; i < n; i += 5 {
		var endpoints []object
		for k := range 5 {
			endpoints = append(endpoints, object{"name": fmt.Sprint("e", k), "address": labAddress(i + k)})
		}

		name := fmt.Sprint("p", i)
		pools = append(pools, object{"name": name, "monitor": "web", "endpoints": endpoints})
		services = append(services, object{"name": name + ".example.com", "ttl": 30, "steer": object{"pool": name}})
	}
	return pools, services
}

func putLabConfig(c *harness.Cluster, config object) {
	body, err := json.Marshal(config)
	c.Must(err)
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", body, nil))
}

// TestBenchProbeCost compares a whole node's CPU time for each probe with HAProxy's for each check of the same servers, at
// the same time. MERIDIAN_BENCH_BASELINE adds another build to the comparison.
func TestBenchProbeCost(t *testing.T) {
	const endpoints, interval = 500, 10 * time.Second
	builds := map[string]string{"/meridian": ""}
	if file := os.Getenv("MERIDIAN_BENCH_BASELINE"); file != "" {
		builds["/baseline"] = file
	}

	for kind, options := range map[string]string{
		"http": "80", "https": "443 ssl verify required ca-file root.crt verifyhost www.example.com no-ssl-reuse",
	} {
		t.Run(kind, func(t *testing.T) {
			l := newProbeLab(t)
			pids := map[string]int{} // by the path that each probes
			pools, services := labPools(endpoints)
			for path, binary := range builds {
				c := l.startNode(binary)
				monitor := object{"name": "web", kind: object{"host": "www.example.com", "path": path}, "interval": interval.String()}
				putLabConfig(c, object{"monitors": []object{monitor}, "pools": pools, "services": services})
				pids[path] = c.Nodes[0].Cmd.Process.Pid
			}

			conf := "global\n nbthread 1\n maxconn 10\ndefaults\n mode http\n timeout connect 5s\n timeout client 5s\n timeout server 5s\n" +
				"listen web\n bind 127.0.0.1:900\n option httpchk GET /haproxy\n"
			for i := range endpoints {
				conf += fmt.Sprintf(" server s%d %s:%s check inter %v\n", i, labAddress(i), options, interval)
			}
			harness.WriteFile(t, filepath.Join(l.dir, "haproxy.cfg"), conf)
			pids["/haproxy"] = l.start("0", "haproxy", "-db", "-f", "haproxy.cfg").Pid
			time.Sleep(interval * 3 / 2) // until the first verdicts are written

			cpu, requests := map[string]time.Duration{}, map[string]int{}
			for path, pid := range pids {
				cpu[path] = cpuTime(t, pid)
				requests[path] = l.requests(path)
			}

			time.Sleep(2 * interval)
			for path, pid := range pids {
				n := l.requests(path) - requests[path]
				if n < endpoints {
					t.Fatalf("%s sent %d probes, want about %d", path[1:], n, 2*endpoints)
				}
				t.Logf("%s: %d µs for each of %d probes", path[1:], (cpuTime(t, pid)-cpu[path]).Microseconds()/int64(n), n)
			}
		})
	}
}

// TestBenchProbeOverload times the removal of a region that hangs, first on an idle node and then on one with far more
// HTTPS endpoints than it can probe. MERIDIAN_BENCH_ENDPOINTS sets their number.
func TestBenchProbeOverload(t *testing.T) {
	const regionSize, spare = 100, "127.3.0.1"
	l := newProbeLab(t)
	c := l.startNode("")

	var regions, services []object
	var servers []*os.Process
	pools := []object{{"name": "spare", "monitor": "web", "endpoints": []object{{"name": "a", "address": spare}}}}
	for r, name := range []string{"idle", "busy"} {
		var endpoints []object
		for i := range regionSize {
			endpoints = append(endpoints, object{"name": fmt.Sprint("e", i), "address": fmt.Sprintf("127.2.%d.%d", r, i+1), "probe": object{"port": 444 + r}})
		}

		servers = append(servers, l.startNginx(name, fmt.Sprintf("listen %d ssl;", 444+r)))
		regions = append(regions, object{"name": name, "place": object{"iata": "FRA"}})
		pools = append(pools, object{"name": name, "region": name, "monitor": "web", "endpoints": endpoints})
		services = append(services, object{"name": name + ".example.com", "ttl": 30, "steer": object{"failover": []object{{"pool": name}, {"pool": "spare"}}}})
	}

	configure := func(others, down int) {
		morePools, moreServices := labPools(others)
		monitor := object{"name": "web", "https": object{"host": "www.example.com"}, "interval": "5s"}
		putLabConfig(c, object{"regions": regions, "monitors": []object{monitor}, "pools": append(morePools, pools...), "services": append(moreServices, services...)})
		awaitSlowly(t, 2*time.Minute, "every healthy endpoint is up", func() error {
			if up := l.metric(c, `meridian_probe_opinions{status="up"}`); int(up) != others+2*regionSize+1-down {
				return fmt.Errorf("%v are", up)
			}
			return nil
		})
		time.Sleep(5 * time.Second)
	}

	configure(0, 0)
	usual := l.timeRemoval(c, servers[0], "idle.example.com.", spare)

	configure(benchSetting(t, "ENDPOINTS", 10_000), regionSize)
	before := l.requests("/")
	overloaded := l.timeRemoval(c, servers[1], "busy.example.com.", spare)
	t.Logf("%.0f probes a second, at %.1f times the interval, of which %v were discarded; the removal took %.1f times as long",
		float64(l.requests("/")-before)/overloaded.Seconds(), l.metric(c, "meridian_probe_interval_ratio"),
		l.metric(c, "meridian_probe_discarded_total"), overloaded.Seconds()/usual.Seconds())

	if down := l.metric(c, `meridian_probe_opinions{status="down"}`); down > 2*regionSize {
		t.Errorf("%v endpoints are down, but only %d hang", down, 2*regionSize)
	}
}

// metric returns the value of one of the node's series.
func (l *probeLab) metric(c *harness.Cluster, series string) float64 {
	page, err := l.ns.Command("curl", "-fsS", "-H", "Authorization: Bearer "+harness.AdminToken, "http://"+c.Nodes[0].APIAddr+"/metrics").Output()
	c.Must(err)

	_, rest, _ := strings.Cut(string(page), "\n"+series+" ")
	text, _, _ := strings.Cut(rest, "\n")
	value, err := strconv.ParseFloat(text, 64)
	c.Must(err)
	return value
}

// timeRemoval freezes a server, and returns the time until a name resolves to the spare. DNS and the API must answer meanwhile.
func (l *probeLab) timeRemoval(c *harness.Cluster, server *os.Process, name, spare string) time.Duration {
	conn, err := l.ns.Dial("udp", c.Nodes[0].DNSAddr)
	c.Must(err)
	defer conn.Close()

	var slowestDNS, slowestAPI time.Duration
	c.Must(server.Signal(syscall.SIGSTOP))
	for start := time.Now(); time.Since(start) < 2*time.Minute; time.Sleep(250 * time.Millisecond) {
		m, took, err := new(dns.Client).ExchangeWithConn(new(dns.Msg).SetQuestion(name, dns.TypeA), &dns.Conn{Conn: conn})
		c.Must(err)
		slowestDNS = max(slowestDNS, took)
		if got := harness.AnswerAddresses(m); len(got) == 1 && got[0] == spare {
			l.t.Logf("%s moved after %v; the slowest answer took %v, and the slowest API call %v", name, time.Since(start), slowestDNS, slowestAPI)
			return time.Since(start)
		}

		called := time.Now()
		c.Must(c.CallAPI(0, http.MethodGet, "/pools/spare", "", nil, nil))
		slowestAPI = max(slowestAPI, time.Since(called))
	}

	l.t.Fatalf("%s did not move to the spare", name)
	return 0
}
