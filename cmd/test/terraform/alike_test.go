package terraform

import (
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/jsonform"
	"github.com/meridian-gtm/meridian/web/api"
)

// A backend is a web server that can fail a part of its requests.
type backend struct {
	host   string
	server *http.Server

	mu       sync.Mutex
	period   int            // every so many requests fail; 0 for none
	requests map[string]int // by Host header, so that each monitor sees the same pattern
}

func startBackend(t *testing.T, host, port string) *backend {
	l, err := net.Listen("tcp", net.JoinHostPort(host, port))
	if err != nil {
		t.Fatal(err)
	}

	b := &backend{host: host, requests: map[string]int{}}
	b.server = &http.Server{Handler: b}
	go func() { _ = b.server.Serve(l) }()
	t.Cleanup(b.die)
	return b
}

func (b *backend) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.requests[r.Host]++
	if b.period > 0 && b.requests[r.Host]%b.period == 0 {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
}

func (b *backend) failEvery(n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.period = n
}

func (b *backend) die() { b.server.Close() }

// A pair is a main server and its standby, which listen on the same port.
type pair struct {
	main, standby *backend
	port          string
}

func startPair(t *testing.T) *pair {
	host := harness.LoopbackHost()
	_, port, _ := net.SplitHostPort(harness.FreeAddr(t, host))
	return &pair{startBackend(t, host, port), startBackend(t, harness.LoopbackHost(), port), port}
}

// fill replaces the placeholders in a description of the service LABEL.example.com.
func (p *pair) fill(text, label string) string {
	text = strings.ReplaceAll(text, "CHECK", "http://LABEL.example.com:PORT/healthz")
	return strings.NewReplacer("LABEL", label, "PORT", p.port, "MAIN", p.main.host, "STANDBY", p.standby.host).Replace(text)
}

// ways has a function for each interface, which creates a service with the least that it takes and an interval of 5 s.
var ways = map[string]func(t *testing.T, c *harness.Cluster, fill func(string) string){
	"command": func(_ *testing.T, c *harness.Cluster, fill func(string) string) {
		runCLI(c, strings.Fields(fill("service create LABEL.example.com --failover --check CHECK --server LABEL-a=MAIN --server LABEL-b=STANDBY"))...)
	},

	// These are the requests of the page New service.
	"form": func(_ *testing.T, c *harness.Cluster, fill func(string) string) {
		var suggestion struct{ Changes json.RawMessage }
		c.Must(json.Unmarshal([]byte(call(c, http.MethodPost, "/suggestions/service", fill(`{"name": "LABEL.example.com", "check": "CHECK",
			"failover": true, "servers": [{"region": "LABEL-a", "address": "MAIN"}, {"region": "LABEL-b", "address": "STANDBY"}]}`))), &suggestion))
		call(c, http.MethodPost, "/changes", fmt.Sprintf(`{"changes": %s}`, suggestion.Changes))
	},

	"yaml": func(t *testing.T, c *harness.Cluster, fill func(string) string) {
		file := filepath.Join(t.TempDir(), "service.yaml")
		harness.WriteFile(t, file, fill(`
monitors: [{name: LABEL, http: {host: LABEL.example.com, port: PORT, path: /healthz}, interval: 5s}]
pools:
  - {name: LABEL-a, monitor: LABEL, endpoints: [{name: a, address: MAIN}]}
  - {name: LABEL-b, monitor: LABEL, endpoints: [{name: a, address: STANDBY}]}
services: [{name: LABEL.example.com, steer: {failover: [{pool: LABEL-a}, {pool: LABEL-b}]}}]
`))
		runCLI(c, "apply", "-f", file)
	},

	"api": func(_ *testing.T, c *harness.Cluster, fill func(string) string) {
		for _, put := range [][2]string{
			{"/monitors/LABEL", `{"name": "LABEL", "http": {"host": "LABEL.example.com", "port": PORT, "path": "/healthz"}, "interval": "5s"}`},
			{"/pools/LABEL-a", `{"name": "LABEL-a", "monitor": "LABEL", "endpoints": [{"name": "a", "address": "MAIN"}]}`},
			{"/pools/LABEL-b", `{"name": "LABEL-b", "monitor": "LABEL", "endpoints": [{"name": "a", "address": "STANDBY"}]}`},
			{"/services/LABEL.example.com", `{"name": "LABEL.example.com", "steer": {"failover": [{"pool": "LABEL-a"}, {"pool": "LABEL-b"}]}}`},
		} {
			call(c, http.MethodPut, fill(put[0]), fill(put[1]))
		}
	},

	"terraform": func(t *testing.T, c *harness.Cluster, fill func(string) string) {
		s := newStack(t, c)
		s.write(fill(`
resource "meridian_monitor" "web" {
  name     = "LABEL"
  http     = { host = "LABEL.example.com", port = PORT, path = "/healthz" }
  interval = "5s"
}
resource "meridian_pool" "web" {
  for_each  = { a = "MAIN", b = "STANDBY" }
  name      = "LABEL-${each.key}"
  monitor   = meridian_monitor.web.id
  endpoints = [{ name = "a", address = each.value }]
}
resource "meridian_service" "web" {
  name  = "LABEL.example.com"
  steer = { failover = [for pool in meridian_pool.web : { pool = pool.id }] }
}`))
		s.apply()
	},

	// This is the request that ExternalDNS sends to its webhook provider.
	"externaldns": func(t *testing.T, c *harness.Cluster, fill func(string) string) {
		const record = `{"dnsName": "LABEL.example.com", "recordType": "A", "setIdentifier": "%[1]s", "targets": ["%s"], "providerSpecific": [
			{"name": "webhook/pool", "value": "LABEL-%[1]s"}, {"name": "webhook/priority", "value": "%[3]d"}, {"name": "webhook/check", "value": "CHECK"}]}`
		changes := fill(`{"create": [` + fmt.Sprintf(record, "a", "MAIN", 1) + "," + fmt.Sprintf(record, "b", "STANDBY", 2) + "]}")
		res, err := http.Post(startWebhook(t, c)+"/records", "application/external.dns.webhook+json;version=1", strings.NewReader(changes))
		c.Must(err)
		defer res.Body.Close()
		if res.StatusCode != http.StatusNoContent {
			t.Fatalf("the provider responds with %s, want 204", res.Status)
		}
	},

	// An import keeps the source's thresholds and TTL, so those are given.
	"import": func(t *testing.T, c *harness.Cluster, fill func(string) string) {
		dir := t.TempDir()
		c.Must(os.Mkdir(filepath.Join(dir, "zones"), 0o700))
		harness.WriteFile(t, filepath.Join(dir, "config"), fill(`
service_types => { LABEL => {
  plugin => http_status, vhost => LABEL.example.com, port => PORT, url_path => /healthz, interval => 5, down_thresh => 3, up_thresh => 2
} }
plugins => { simplefo => { LABEL => { service_types => LABEL, primary => MAIN, secondary => STANDBY } } }
`))
		harness.WriteFile(t, filepath.Join(dir, "zones", "example.com"),
			fill("@ SOA ns1 hostmaster 1 7200 900 1209600 60\n@ NS ns1\nns1 A 192.0.2.53\nLABEL 30/30 DYNA simplefo!LABEL\n"))

		file := filepath.Join(t.TempDir(), "imported.yaml")
		runCLI(c, "import", "gdnsd", dir, "-o", file, "--zones", t.TempDir())
		runCLI(c, "apply", "-f", file)
	},
}

// startWebhook runs the provider for ExternalDNS, and returns its URL.
func startWebhook(t *testing.T, c *harness.Cluster) string {
	file, err := harness.Binary()
	c.Must(err)

	addr := harness.FreeAddr(t, "127.0.0.1")
	cmd := exec.Command(file, "externaldns", "--create-monitors", "--listen", addr, "--addr", c.Nodes[0].APIAddr)
	cmd.Env, cmd.Stderr = append(os.Environ(), "MERIDIAN_TOKEN="+harness.AdminToken), t.Output()
	c.Must(cmd.Start())
	t.Cleanup(func() { harness.StopProcess(cmd) })

	harness.Eventually(t, time.Minute, "the provider listens", func() error {
		res, err := http.Get("http://" + addr + "/records")
		if err != nil {
			return err
		}
		return res.Body.Close()
	})
	return "http://" + addr
}

// awaitHealth waits until the services of all ways find a server in the given state.
func awaitHealth(t *testing.T, c *harness.Cluster, b *backend, want api.Status) {
	t.Helper()
	harness.Eventually(t, 2*time.Minute, b.host+" is "+string(want), func() error {
		var health api.HealthList
		if err := c.CallAPI(0, http.MethodGet, "/health", "", nil, &health); err != nil {
			return err
		}

		found := slices.DeleteFunc(health.Items, func(h api.EndpointHealth) bool {
			return !slices.Contains(h.Addresses, b.host) || h.Measured != want
		})
		if len(found) != len(ways) {
			return fmt.Errorf("it is for %d of %d services", len(found), len(ways))
		}
		return nil
	})
}

// awaitAnswers waits until the services of all ways give a server for a case, with the default TTL.
func awaitAnswers(t *testing.T, c *harness.Cluster, what string, b *backend) {
	t.Helper()
	harness.Eventually(t, 4*time.Minute, what+": clients get "+b.host, func() error {
		wrong := map[string][]dns.RR{}
		for way := range ways {
			m, err := dns.Exchange(new(dns.Msg).SetQuestion(way+"-"+what+".example.com.", dns.TypeA), c.Nodes[0].DNSAddr)
			if err != nil {
				return err
			}
			if !slices.Equal(harness.AnswerAddresses(m), []string{b.host}) || m.Answer[0].Header().Ttl != policy.DefaultTTL {
				wrong[way] = m.Answer
			}
		}

		if len(wrong) > 0 {
			return fmt.Errorf("these get other answers: %v", wrong)
		}
		return nil
	})
}

// checkSameTiming checks that all monitors have the same settings besides their request, and so are equally fast.
func checkSameTiming(t *testing.T, c *harness.Cluster) {
	t.Helper()
	var config policy.Config
	c.Must(c.CallAPI(0, http.MethodGet, "/config", "", nil, &config))

	names := map[string][]string{}
	for _, m := range config.Monitors {
		timing := m.WithDefaults()
		timing.Name, timing.Owner, timing.HTTP = "", nil, nil
		names[jsonform.String(timing)] = append(names[jsonform.String(timing)], m.Name)
	}

	if len(names) != 1 {
		t.Errorf("the monitors have %d kinds of settings, want 1: %v", len(names), names)
	}
}

func TestEveryInterfaceBuildsTheSameService(t *testing.T) {
	tier.Long(t, "a brownout takes a minute to measure")
	t.Parallel()

	c := startCluster(t, 1, nil)
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/example.com", "text/dns", harness.DemoZone, nil))
	c.AwaitLevel(feature.SafeDefaults)

	death, brownout, standby := startPair(t), startPair(t), startPair(t)
	cases := map[string]*pair{"death": death, "brownout": brownout, "standby": standby}
	for what, p := range cases {
		for _, way := range slices.Sorted(maps.Keys(ways)) {
			ways[way](t, c, func(text string) string { return p.fill(text, way+"-"+what) })
		}
	}

	checkSameTiming(t, c)
	for what, p := range cases {
		awaitHealth(t, c, p.main, "up")
		awaitHealth(t, c, p.standby, "up")
		awaitAnswers(t, c, what, p.main)
	}

	// No two probes in a row fail in the brownout, so only their rate can move the clients.
	death.main.die()
	brownout.main.failEvery(2)
	standby.standby.failEvery(1)
	awaitHealth(t, c, standby.standby, "down")
	standby.main.die()

	for what, p := range cases {
		awaitAnswers(t, c, what, p.standby)
	}
}
