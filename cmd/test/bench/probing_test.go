package bench

import (
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// probedEndpoints is the number of endpoints that one vantage probes every 5 s.
const probedEndpoints = 10_000

// TestBenchProbing measures what it costs the leader to be the only vantage of 10,000 endpoints, and whether any cost
// rises when all of them fail at once. It asserts nothing. `make bench` runs it.
func TestBenchProbing(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_BENCH", "bench")
	var failing atomic.Bool
	var hits [1 << 12]atomic.Int64 // per 100 ms
	began := time.Now()
	l, err := net.Listen("tcp", "0.0.0.0:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		hits[int(time.Since(began)/(100*time.Millisecond))%len(hits)].Add(1)
		if failing.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { server.Close() })

	c := harness.NewCluster(t)
	for i := range c.Nodes {
		c.Start(i)
	}
	harness.Eventually(t, 60*time.Second, "three voters", func() error { return c.CheckVoters(3) })
	lead := c.Leader()
	pid := c.Nodes[lead].Cmd.Process.Pid
	if out, err := exec.Command("taskset", "-a", "-p", "-c", "0", strconv.Itoa(pid)).CombinedOutput(); err != nil {
		t.Logf("the node is not kept to one core: %v, %s", err, out)
	}
	c.Must(c.CallAPI(lead, http.MethodPut, "/zones/"+c.Zone, "text/dns", harness.DemoZone, nil))
	c.Must(c.CallAPI(lead, http.MethodPut, "/config", "application/yaml", []byte(probingConfig(c, lead, l)), nil))
	ups := func(want string) {
		harness.Eventually(t, 120*time.Second, "every verdict is "+want, func() error {
			n, err := readMetric(c, lead, `meridian_probe_opinions\{status="`+want+`"\}`)
			if err == nil && n != probedEndpoints {
				err = fmt.Errorf("%v are", n)
			}
			return err
		})
	}
	ups("up")
	time.Sleep(100 * time.Second) // until the bulk write and its Raft snapshot are over, and the sample history is full
	const window = 60 * time.Second
	type reading struct{ cpu, entries, reportBytes float64 }
	read := func() (r reading) {
		var st struct{ Commit uint64 }
		c.Must(c.CallAPI(lead, http.MethodGet, "/cluster", "", nil, &st))
		reportBytes, err := readMetric(c, lead, "meridian_probe_report_octets_total")
		c.Must(err)
		return reading{cpu: cpuTime(t, pid).Seconds(), entries: float64(st.Commit), reportBytes: reportBytes}
	}
	measure := func(what string) reading {
		a, start := read(), time.Now()
		time.Sleep(window)
		b, took := read(), time.Since(start).Seconds()
		d := reading{cpu: (b.cpu - a.cpu) / took, entries: (b.entries - a.entries) / took, reportBytes: (b.reportBytes - a.reportBytes) / took}
		t.Logf("%s: %.1f %% of a core, %.2f entries of Raft a second, %.0f bytes of reports a second to two nodes", what, 100*d.cpu, d.entries, d.reportBytes)
		return d
	}
	from := int(time.Since(began) / (100 * time.Millisecond))
	calm := measure("all up")
	var peak, sum int64
	n := 0
	for i := from; i < int(time.Since(began)/(100*time.Millisecond)); i++ {
		h := hits[i%len(hits)].Load()
		peak = max(peak, h)
		sum += h
		n++
	}
	rss, err := readMetric(c, lead, "process_resident_memory_bytes")
	c.Must(err)
	t.Logf("%d endpoints at 5 s: %.0f probes a second, in the busiest 100 ms %.2f times the mean; %.0f MiB resident", probedEndpoints, float64(sum)/float64(n)*10,
		float64(peak)*float64(n)/float64(sum), rss/(1<<20))
	failing.Store(true)
	fail := measure("from the moment that all fail")
	ups("down")
	still := measure("all down")
	ratio := func(a, b float64) float64 { return 100 * (a/b - 1) }
	for what, r := range map[string]reading{"while all fail": fail, "all down": still} {
		t.Logf("%s against all up: CPU %+.1f %%, entries %+.1f %%, report bytes %+.1f %%", what, ratio(r.cpu, calm.cpu), ratio(r.entries, calm.entries), ratio(r.reportBytes, calm.reportBytes))
	}
}

// probingConfig returns a configuration in which only the leader's region probes the endpoints, each at its own
// address.
func probingConfig(c *harness.Cluster, lead int, l net.Listener) string {
	var b strings.Builder
	for i, r := range c.Regions {
		if i == 0 {
			b.WriteString("regions:\n")
		}
		fmt.Fprintf(&b, "  - {name: %s, place: {iata: %s}}\n", r.Name, r.IATA)
	}

	fmt.Fprintf(&b, "monitors:\n  - {name: web, http: {port: %d, path: /}, interval: 5s, timeout: 1s, fall: 3, rise: 2, vantages: {sameRegion: true}}\npools:\n",
		l.Addr().(*net.TCPAddr).Port)
	for i := range probedEndpoints / 100 {
		fmt.Fprintf(&b, "  - name: p%d\n    region: %s\n    monitor: web\n    endpoints:\n", i, c.Regions[lead].Name)
		for j := range 100 {
			n := i*100 + j
			fmt.Fprintf(&b, "      - {name: e%d, address: 127.200.%d.%d}\n", j, n/200, 1+n%200)
		}
	}

	b.WriteString("services:\n")
	for i := range probedEndpoints / 100 {
		fmt.Fprintf(&b, "  - {name: s%d.example.com, ttl: 30, steer: {pool: p%d}}\n", i, i)
	}
	return b.String()
}

// readMetric returns the value of a metric of node i. name is a regular expression for its name and labels.
func readMetric(c *harness.Cluster, i int, name string) (float64, error) {
	res, err := http.Get("http://" + c.Nodes[i].APIAddr + "/metrics")
	if err != nil {
		return 0, err
	}
	defer res.Body.Close()

	body, err := io.ReadAll(res.Body)
	if err != nil {
		return 0, err
	}

	m := regexp.MustCompile(`(?m)^` + name + ` (\S+)$`).FindSubmatch(body)
	if m == nil {
		return math.NaN(), fmt.Errorf("there is no metric %s", name)
	}
	return strconv.ParseFloat(string(m[1]), 64)
}
