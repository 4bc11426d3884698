package bench

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

const (
	detectionTrials  = 20
	detectionStandby = "127.77.0.1"
)

// detectionFailures lists the kinds of failure whose detection is timed.
var detectionFailures = []struct {
	name    string
	servers int
	hang    bool
}{{"A region of ten servers hangs", 10, true}, {"A region of ten servers refuses", 10, false}, {"One server hangs", 1, true}}

// A detectionTrial is a region whose servers fail once. Its name is answered with the standby when all of them are found down.
type detectionTrial struct {
	name    string
	failure int
	addrs   []string
	server  *http.Server
	hanging atomic.Bool
}

// A detector is a product under test. It probes the path "/"+id.
type detector struct {
	id, name   string
	failedOver func(trial string) (bool, error)
}

// startProbes is how many probes of each server show that a product has settled into its schedule.
const startProbes = 9

// TestBenchDetection measures the time from a failure until the failed servers get no more clients. All products watch the same
// servers, and the trials overlap, each on servers of its own.
func TestBenchDetection(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_BENCH", "bench")
	t.Setenv("no_proxy", "*") // PowerDNS probes with libcurl
	var mu sync.Mutex
	probes := map[string]int{} // by path
	serve := func(trial *detectionTrial) {
		trial.server = &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			mu.Lock()
			probes[r.URL.Path]++
			mu.Unlock()
			if trial.hanging.Load() {
				<-r.Context().Done()
			}
		})}
		t.Cleanup(func() { trial.server.Close() })

		for _, addr := range trial.addrs {
			l, err := net.Listen("tcp", addr+":80")
			if err != nil {
				t.Skipf("PowerDNS probes only port 80, so this needs root and a free port: %v", err)
			}
			go func() { _ = trial.server.Serve(l) }()
		}
	}
	serve(&detectionTrial{addrs: []string{detectionStandby}})
	var trials []*detectionTrial
	servers := 1
	for i := range detectionTrials * len(detectionFailures) {
		trial := &detectionTrial{name: fmt.Sprint("t", i), failure: i % len(detectionFailures)}
		for k := range detectionFailures[trial.failure].servers {
			trial.addrs = append(trial.addrs, fmt.Sprintf("127.77.%d.%d", 1+i, 1+k))
		}
		serve(trial)
		trials, servers = append(trials, trial), servers+len(trial.addrs)
	}
	detectors := slices.Concat(meridianDetectors(t, trials, servers), gdnsdDetector(t, trials), powerDNSDetector(t, trials), haproxyDetector(t, trials))
	for _, d := range detectors {
		for _, trial := range trials {
			harness.Eventually(t, time.Minute, d.name+" serves "+trial.name, func() error { return checkFailover(d, trial, false) })
		}
	}

	harness.Eventually(t, time.Minute, "the probes of the start are over", func() error {
		mu.Lock()
		defer mu.Unlock()
		for _, d := range detectors {
			if n := probes["/"+d.id]; n < startProbes*servers {
				return fmt.Errorf("%s has sent %d", d.name, n)
			}
		}
		return nil
	})

	const rest = 30 * time.Second
	mu.Lock()
	clear(probes)
	mu.Unlock()
	time.Sleep(rest)
	atRest := map[string]float64{}
	mu.Lock()
	for _, d := range detectors {
		atRest[d.id] = float64(probes["/"+d.id]) / float64(servers) / rest.Seconds() * 10
	}
	mu.Unlock()

	took := map[string][][]time.Duration{} // by detector and failure
	for _, d := range detectors {
		took[d.id] = make([][]time.Duration, len(detectionFailures))
	}
	var watching sync.WaitGroup
	for _, trial := range trials {
		for _, d := range detectors {
			if err := checkFailover(d, trial, false); err != nil {
				t.Errorf("%s, before %s failed: %v", d.name, trial.name, err)
			}
		}

		time.Sleep(500*time.Millisecond + rand.N(time.Second)) // a random moment in every schedule
		trial.hanging.Store(true)
		if !detectionFailures[trial.failure].hang {
			trial.server.Close()
		}

		failed := time.Now()
		for _, d := range detectors {
			watching.Go(func() {
				poll := time.NewTicker(50 * time.Millisecond)
				defer poll.Stop()
				for checkFailover(d, trial, true) != nil {
					<-poll.C
					if time.Since(failed) > 90*time.Second {
						t.Errorf("%s did not fail %s over", d.name, trial.name)
						break
					}
				}
				mu.Lock()
				defer mu.Unlock()
				took[d.id][trial.failure] = append(took[d.id][trial.failure], time.Since(failed))
			})
		}
	}
	watching.Wait()

	table := "| Seconds, p95 (median) | Probes per server in 10 s |"
	for _, f := range detectionFailures {
		table += " " + f.name + " |"
	}
	for _, d := range detectors {
		table += fmt.Sprintf("\n| %s | %.2f |", d.name, atRest[d.id])
		for _, list := range took[d.id] {
			slices.Sort(list)
			table += fmt.Sprintf(" %.1f (%.1f) |", list[(len(list)*95+99)/100-1].Seconds(), list[len(list)/2].Seconds())
		}
	}
	load, _ := os.ReadFile("/proc/loadavg")
	t.Logf("\n%s\nload average: %s", table, load)
}

// checkFailover returns an error unless the trial's failover state is want.
func checkFailover(d detector, trial *detectionTrial, want bool) error {
	got, err := d.failedOver(trial.name)
	if err == nil && got != want {
		err = fmt.Errorf("failed over is %v", got)
	}
	return err
}

// standbyAt returns a failedOver function that asks nameservers for the trial's name under suffix.
func standbyAt(suffix string, servers ...string) func(string) (bool, error) {
	return func(trial string) (bool, error) {
		for _, server := range servers {
			m, err := dns.Exchange(new(dns.Msg).SetQuestion(trial+suffix+".example.com.", dns.TypeA), server)
			if err != nil {
				return false, err
			}
			if len(m.Answer) == 0 {
				return false, fmt.Errorf("no answer: %s", dns.RcodeToString[m.Rcode])
			}
			if !slices.Equal(harness.AnswerAddresses(m), []string{detectionStandby}) {
				return false, nil
			}
		}

		return true, nil
	}
}

// meridianDetectors starts a cluster that watches the trials with two monitors, one with the defaults and one with
// a shorter confirm. It returns a detector for each.
func meridianDetectors(t *testing.T, trials []*detectionTrial, servers int) (list []detector) {
	c := harness.NewCluster(t)
	var nameservers []string
	for i, p := range c.Nodes {
		c.Start(i)
		nameservers = append(nameservers, p.DNSAddr)
	}

	harness.Eventually(t, time.Minute, "three voters", func() error { return c.CheckVoters(3) })
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", harness.DemoZone, nil))
	var regions, monitors, pools, services strings.Builder
	for _, trial := range trials {
		fmt.Fprintf(&regions, "  - {name: %s}\n", trial.name)
	}

	for _, m := range []struct{ id, name, more string }{{"plain", "Meridian", ""}, {"confirm", "Meridian, `confirm: 250ms`", ", confirm: 250ms"}} {
		fmt.Fprintf(&monitors, "  - {name: %s, http: {path: /%[1]s}, interval: 10s, timeout: 1s%s}\n", m.id, m.more)
		fmt.Fprintf(&pools, "  - {name: %s, monitor: %[1]s, endpoints: [{name: a, address: %s}]}\n", m.id, detectionStandby)
		for _, trial := range trials {
			var endpoints []string
			for k, addr := range trial.addrs {
				endpoints = append(endpoints, fmt.Sprintf("{name: s%d, address: %s}", k, addr))
			}
			fmt.Fprintf(&pools, "  - {name: %s-%s, region: %[1]s, monitor: %[2]s, endpoints: [%s]}\n", trial.name, m.id, strings.Join(endpoints, ", "))
			fmt.Fprintf(&services, "  - {name: %s-%s.example.com, steer: {failover: [{pool: %[1]s-%[2]s}, {pool: %[2]s}]}}\n", trial.name, m.id)
		}
		list = append(list, detector{m.id, m.name, standbyAt("-"+m.id, nameservers...)})
	}

	doc := fmt.Sprintf("regions:\n%smonitors:\n%spools:\n%sservices:\n%s", &regions, &monitors, &pools, &services)
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(doc), nil))
	awaitSlowly(t, time.Minute, "every endpoint is up", func() error { return c.CheckEndpointsUp(len(list) * servers) })
	return list
}

// startDetector runs a peer, or reports that it is not installed.
func startDetector(t *testing.T, program string, args ...string) bool {
	path, err := exec.LookPath(program)
	if err != nil {
		path, err = exec.LookPath("/usr/sbin/" + program)
	}
	if err != nil {
		t.Logf("%s is not installed, so it is not measured", program)
		return false
	}

	peertest.Start(t, exec.Command(path, args...), syscall.SIGKILL)
	return true
}

const detectionZone = "$TTL 30\n@ SOA ns hostmaster 1 3600 600 86400 30\n@ NS ns\nns A 127.0.0.1\n"

// gdnsdDetector starts gdnsd, if it is installed. Like PowerDNS it takes whole seconds, so it probes every 3 s, a
// little more often than the others.
func gdnsdDetector(t *testing.T, trials []*detectionTrial) []detector {
	dir := t.TempDir()
	addr := harness.FreeAddr(t, "127.0.0.1")
	zone := detectionZone
	resources := ""
	for _, trial := range trials {
		region := ""
		for k, a := range trial.addrs {
			region += fmt.Sprintf(", s%d => %s", k, a)
		}
		resources += fmt.Sprintf("%s => { datacenters => [a, b], service_types => web, dcmap => { a => { plugin => multifo, up_thresh => 0.01%s }, b => %s } }\n", trial.name, region, detectionStandby)
		zone += fmt.Sprintf("%s DYNA metafo!%[1]s\n", trial.name)
	}

	harness.WriteFile(t, dir+"/config", fmt.Sprintf(`options => { listen => %q, run_dir => %q, state_dir => %q, udp_threads => 1, tcp_threads => 1 }
service_types => { web => { plugin => http_status, url_path => /gdnsd, interval => 3, timeout => 1, down_thresh => 3, up_thresh => 2, ok_thresh => 1 } }
plugins => { metafo => { resources => { %s } } }
`, addr, dir+"/run", dir+"/state", resources))
	harness.WriteFile(t, filepath.Join(dir, "zones", "example.com"), zone)

	if !startDetector(t, "gdnsd", "-c", dir, "start") {
		return nil
	}
	return []detector{{"gdnsd", "gdnsd", standbyAt("", addr)}}
}

func powerDNSDetector(t *testing.T, trials []*detectionTrial) []detector {
	dir := t.TempDir()
	addr := harness.FreeAddr(t, "127.0.0.1")
	zone := detectionZone
	for _, trial := range trials {
		zone += fmt.Sprintf("%s IN LUA A \"ifurlup('http://localhost/pdns', {{'%s'}, {'%s'}}, {timeout='1'})\"\n", trial.name, strings.Join(trial.addrs, "','"), detectionStandby)
	}

	harness.WriteFile(t, dir+"/zone", zone)
	if !startPowerDNS(t, dir, addr, 3) {
		return nil
	}
	return []detector{{"pdns", "PowerDNS, `ifurlup`", standbyAt("", addr)}}
}

// startPowerDNS serves the file "zone" in dir, and probes every interval seconds. It reports whether PowerDNS is installed.
func startPowerDNS(t *testing.T, dir, addr string, interval int) bool {
	harness.WriteFile(t, dir+"/zones", fmt.Sprintf("zone \"example.com\" { type master; file %q; };\n", dir+"/zone"))
	harness.WriteFile(t, dir+"/pdns.conf", fmt.Sprintf("launch=bind\nbind-config=%s/zones\nlocal-address=%s\nsocket-dir=%[1]s\nsecurity-poll-suffix=\n"+
		"enable-lua-records=shared\nlua-health-checks-interval=%[3]d\ncache-ttl=0\nquery-cache-ttl=0\n", dir, addr, interval))
	return startDetector(t, "pdns_server", "--config-dir="+dir)
}

func haproxyDetector(t *testing.T, trials []*detectionTrial) []detector {
	file, addr := filepath.Join(t.TempDir(), "haproxy.cfg"), harness.FreeAddr(t, "127.0.0.1")
	conf := fmt.Sprintf(`global
  maxconn 100
defaults
  mode http
  timeout connect 1s
  timeout check 1s
  timeout client 1m
  timeout server 1m
  option httpchk GET /haproxy
  default-server check inter 3333ms fastinter 250ms fall 3 rise 2
frontend count
  bind %s
  http-request return status 200 content-type text/plain lf-string "%%[url_param(backend),nbsrv]"
backend standby
  server a %s:80
`, addr, detectionStandby)

	for _, trial := range trials {
		conf += "backend " + trial.name + "\n"
		for k, a := range trial.addrs {
			conf += fmt.Sprintf("  server s%d %s:80\n", k, a)
		}
	}

	harness.WriteFile(t, file, conf)
	if !startDetector(t, "haproxy", "-db", "-f", file) {
		return nil
	}

	return []detector{{"haproxy", "HAProxy, `fastinter 250ms`", func(trial string) (bool, error) {
		res, err := http.Get("http://" + addr + "/?backend=" + trial)
		if err != nil {
			return false, err
		}
		defer res.Body.Close()
		up, err := io.ReadAll(res.Body)
		return string(up) == "0", err
	}}}
}
