package bench

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

const (
	brownoutLength  = 2 * time.Minute
	brownoutStandby = "127.78.0.1"
	brownoutZone    = "$TTL 5\n@ SOA ns hostmaster 1 3600 600 86400 5\n@ NS ns\nns A 127.0.0.1\n"
)

var brownoutServers = []string{"127.78.1.1", "127.78.1.2", "127.78.1.3", "127.78.1.4", "127.78.1.5"}

// A brownoutSubject is a product with one configuration, and the requests of its clients.
type brownoutSubject struct {
	name, host, resolver string
	sent, failed         [2]int // by minute
}

// TestBenchBrownout counts the failed requests of clients while five nginx servers answer half of their requests with
// 503 and a standby works. All products watch the same servers, and each has an unbound in front of it.
func TestBenchBrownout(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_BENCH", "bench")
	if os.Geteuid() != 0 {
		t.Skip("PowerDNS probes only port 80, so this needs root")
	}
	t.Setenv("no_proxy", "*") // PowerDNS probes with libcurl

	beginFailure := startFailingNginx(t)
	subjects := meridianSubjects(t)
	with, without := subjects[0], subjects[1]
	subjects = append(subjects, gdnsdSubjects(t)...)
	subjects = append(subjects, powerDNSSubjects(t)...)

	for _, s := range subjects {
		harness.Eventually(t, time.Minute, s.name+" serves the region", func() error {
			addr, err := s.request()
			if addr == brownoutStandby {
				return errors.New("it serves the standby")
			}
			return err
		})
	}

	beginFailure()
	began := time.Now()
	var clients sync.WaitGroup
	for _, s := range subjects {
		clients.Go(func() { s.browse(began) })
	}
	clients.Wait()

	table := "| Failed requests | First minute | Second minute |"
	for _, s := range subjects {
		table += fmt.Sprintf("\n| %s | %d of %d | %d of %d |", s.name, s.failed[0], s.sent[0], s.failed[1], s.sent[1])
	}
	load, _ := os.ReadFile("/proc/loadavg")
	t.Logf("\n%s\nload average: %s", table, load)

	if with.failed[1] > 0 || without.failed[1] == 0 {
		t.Errorf("in the second minute, %d requests failed with the defaults and %d with maxFailureRate off", with.failed[1], without.failed[1])
	}
}

// browse sends ten requests a second for as long as the failure lasts.
func (s *brownoutSubject) browse(began time.Time) {
	for range time.Tick(100 * time.Millisecond) {
		since := time.Since(began)
		if since >= brownoutLength {
			return
		}

		s.sent[since/time.Minute]++
		if _, err := s.request(); err != nil {
			s.failed[since/time.Minute]++
		}
	}
}

// request resolves the subject's name, and fetches a page from the first address.
func (s *brownoutSubject) request() (addr string, err error) {
	m, err := dns.Exchange(new(dns.Msg).SetQuestion(s.host+".example.com.", dns.TypeA), s.resolver)
	if err != nil {
		return "", err
	}
	addrs := harness.AnswerAddresses(m)
	if len(addrs) == 0 {
		return "", fmt.Errorf("no answer: %s", dns.RcodeToString[m.Rcode])
	}

	res, err := http.Get("http://" + addrs[0] + "/")
	if err != nil {
		return addrs[0], err
	}
	res.Body.Close()

	if res.StatusCode != http.StatusOK {
		return addrs[0], fmt.Errorf("status %d", res.StatusCode)
	}
	return addrs[0], nil
}

// startFailingNginx starts the region and the standby. It returns a function that begins the region's failure.
func startFailingNginx(t *testing.T) (fail func()) {
	dir := t.TempDir()
	harness.WriteFile(t, dir+"/nginx.conf", fmt.Sprintf(`daemon off;
master_process off;
pid %[1]s/pid;
events {}
http {
  access_log off;
  split_clients $request_id $unlucky { 50%% 1; * 0; }
  server { listen %[2]s:80; return 200; }
  server {
    listen %[3]s:80;
    if (!-f %[1]s/failing) { return 200; }
    if ($unlucky) { return 503; }
    return 200;
  }
}
`, dir, brownoutStandby, strings.Join(brownoutServers, ":80; listen ")))

	peertest.Start(t, exec.Command(harness.RequireProgram(t, "nginx"), "-e", dir+"/log", "-c", dir+"/nginx.conf"), syscall.SIGKILL)
	return func() { harness.WriteFile(t, dir+"/failing", "") }
}

// startResolver starts an unbound that asks the nameservers, and returns its address.
func startResolver(t *testing.T, nameservers ...string) string {
	dir, addr := t.TempDir(), harness.FreeAddr(t, "127.0.0.1")
	host, port, _ := net.SplitHostPort(addr)
	harness.WriteFile(t, dir+"/unbound.conf", harness.UnboundConfig(dir, host, port, nameservers))
	peertest.Start(t, exec.Command(harness.RequireProgram(t, "unbound"), "-d", "-c", dir+"/unbound.conf"), syscall.SIGKILL)
	return addr
}

// meridianSubjects starts a cluster with two services, the first with the defaults and the second with maxFailureRate off.
func meridianSubjects(t *testing.T) []*brownoutSubject {
	c := harness.NewCluster(t)
	var nameservers []string
	for i, p := range c.Nodes {
		c.Start(i)
		nameservers = append(nameservers, p.DNSAddr)
	}

	harness.Eventually(t, time.Minute, "three voters", func() error { return c.CheckVoters(3) })
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", harness.DemoZone, nil))

	var endpoints []string
	for i, addr := range brownoutServers {
		endpoints = append(endpoints, fmt.Sprintf("{name: s%d, address: %s}", i, addr))
	}

	doc := fmt.Sprintf(`regions: [{name: a}, {name: b}]
monitors:
  - {name: with, http: {path: /with}, interval: 5s, timeout: 1s}
  - {name: without, http: {path: /without}, interval: 5s, timeout: 1s, maxFailureRate: off}
pools:
  - {name: with, region: a, monitor: with, endpoints: [%[1]s]}
  - {name: without, region: a, monitor: without, endpoints: [%[1]s]}
  - {name: with-standby, region: b, monitor: with, endpoints: [{name: a, address: %[2]s}]}
  - {name: without-standby, region: b, monitor: without, endpoints: [{name: a, address: %[2]s}]}
services:
  - {name: with.example.com, ttl: 5, steer: {failover: [{pool: with}, {pool: with-standby}]}}
  - {name: without.example.com, ttl: 5, steer: {failover: [{pool: without}, {pool: without-standby}]}}
`, strings.Join(endpoints, ", "), brownoutStandby)
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(doc), nil))
	harness.Eventually(t, time.Minute, "every endpoint is up", func() error { return c.CheckEndpointsUp(2 * (len(endpoints) + 1)) })

	resolver := startResolver(t, nameservers...)
	return []*brownoutSubject{
		{name: "Meridian", host: "with", resolver: resolver},
		{name: "Meridian, `maxFailureRate: off`", host: "without", resolver: resolver},
	}
}

// gdnsdSubjects starts gdnsd, if it is installed, with its default thresholds and with a quicker one.
func gdnsdSubjects(t *testing.T) []*brownoutSubject {
	dir, addr := t.TempDir(), harness.FreeAddr(t, "127.0.0.1")
	region := ""
	for i, server := range brownoutServers {
		region += fmt.Sprintf(", s%d => %s", i, server)
	}

	harness.WriteFile(t, dir+"/config", fmt.Sprintf(`options => { listen => %q, run_dir => %q, state_dir => %q, udp_threads => 1, tcp_threads => 1 }
service_types => {
  usual => { plugin => http_status, interval => 2, timeout => 1 }
  quick => { plugin => http_status, interval => 2, timeout => 1, down_thresh => 3 }
}
plugins => { metafo => { resources => {
  usual => { datacenters => [a, b], service_types => usual, dcmap => { a => { plugin => multifo%[4]s }, b => %[5]s } }
  quick => { datacenters => [a, b], service_types => quick, dcmap => { a => { plugin => multifo%[4]s }, b => %[5]s } }
} } }
`, addr, dir+"/run", dir+"/state", region, brownoutStandby))
	harness.WriteFile(t, filepath.Join(dir, "zones", "example.com"), brownoutZone+"usual DYNA metafo!usual\nquick DYNA metafo!quick\n")
	if !startDetector(t, "gdnsd", "-c", dir, "start") {
		return nil
	}

	resolver := startResolver(t, addr)
	return []*brownoutSubject{
		{name: "gdnsd", host: "usual", resolver: resolver},
		{name: "gdnsd, `down_thresh: 3`", host: "quick", resolver: resolver},
	}
}

// powerDNSSubjects starts PowerDNS, if it is installed.
func powerDNSSubjects(t *testing.T) []*brownoutSubject {
	dir, addr := t.TempDir(), harness.FreeAddr(t, "127.0.0.1")
	record := fmt.Sprintf("www IN LUA A \"ifurlup('http://localhost/pdns', {{'%s'}, {'%s'}}, {timeout='1'})\"\n", strings.Join(brownoutServers, "','"), brownoutStandby)
	harness.WriteFile(t, dir+"/zone", brownoutZone+record)
	if !startPowerDNS(t, dir, addr, 2) {
		return nil
	}
	return []*brownoutSubject{{name: "PowerDNS, `ifurlup`", host: "www", resolver: startResolver(t, addr)}}
}
