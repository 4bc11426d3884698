package faults

import (
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// regionOf returns the region of the host with the given name. Nodes take the three regions in turn, and other hosts
// have none.
func regionOf(host string) (region int, ok bool) {
	var n int
	_, err := fmt.Sscanf(host, "ns%d", &n)
	return (n - 1) % 3, err == nil
}

// oceans returns the paths between regions that lose the given shares of their packets, in both directions. Hosts
// without a region reach every node at once.
func oceans(loss ...float64) func(from, to string) harness.Path {
	return func(from, to string) harness.Path {
		a, fromRegion := regionOf(from)
		b, toRegion := regionOf(to)
		if !fromRegion || !toRegion {
			return harness.Path{}
		}
		return harness.OceanPath(a, b, max(loss[a], loss[b]))
	}
}

// usualOceans is the network on which all is well.
var usualOceans = oceans(0.01, 0.01, 0.01)

// oceanCluster is three nodes in three regions. Each region has servers, and a service that prefers them.
type oceanCluster struct {
	*faultCluster
	wan       *harness.WAN
	endpoints int

	mu     sync.Mutex
	probes map[string]int // by source address
}

// newOceanCluster starts the cluster, with ns1 as its leader. settings go into the cluster section of each node's
// configuration. Each region has five servers in each of its pools.
func newOceanCluster(t *testing.T, settings string, pools int, monitor string) *oceanCluster {
	wan := harness.NewWAN(t)
	o := &oceanCluster{faultCluster: newFaultClusterOn(t, wan), wan: wan, endpoints: 3 * 5 * pools, probes: map[string]int{}}
	for i := range 3 {
		how := "bootstrap: true"
		if i > 0 {
			how = fmt.Sprintf("join: [%q]", o.Nodes[0].ClusterAddr)
		}

		o.addMachine(how + settings)
		o.Nodes[i].NS.MustRun("ip", "route", "add", "local", fmt.Sprintf("45.33.%d.0/28", 11+i), "dev", "lo")
		o.serveProbes(o.Nodes[i].NS)
		o.Start(i)
	}

	harness.Eventually(t, 2*time.Minute, "every node votes", func() error { return o.CheckVoters(3) })
	o.Must(o.CallAPI(0, http.MethodPut, "/zones/"+o.Zone, "text/dns", harness.DemoZone, nil))
	o.configure(oceanConfig(pools, "web", monitor))
	wan.SetPaths(usualOceans)
	return o
}

// serveProbes accepts and counts the probes of a region's servers until the test ends.
func (o *oceanCluster) serveProbes(ns *harness.Namespace) {
	l, err := ns.Listen(":80")
	o.Must(err)
	o.T.Cleanup(func() { l.Close() })

	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}

			o.mu.Lock()
			o.probes[conn.RemoteAddr().(*net.TCPAddr).IP.String()]++
			o.mu.Unlock()
			conn.Close()
		}
	}()
}

// probesFrom returns how many probes the servers have got from node i.
func (o *oceanCluster) probesFrom(i int) int {
	host, _, _ := net.SplitHostPort(o.Nodes[i].ClusterAddr)
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.probes[host]
}

// configure applies a configuration, and waits until all nodes have it and serve every region.
func (o *oceanCluster) configure(text string) {
	o.T.Helper()
	o.Must(o.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(text), nil))
	o.awaitHealthy()
}

// oceanConfig returns the configuration of an oceanCluster. The service rN.example.com prefers the region rN.
func oceanConfig(pools int, monitor, settings string) string {
	text := "regions: [{name: r0, place: {iata: IAD}}, {name: r1, place: {iata: FRA}}, {name: r2, place: {iata: SIN}}]\n"
	text += "monitors: [{name: " + monitor + ", tcp: {port: 80}, " + settings + "}]\npools:\n"
	for r := range 3 {
		var endpoints []string
		for e := range 5 {
			endpoints = append(endpoints, fmt.Sprintf("{name: e%d, address: 45.33.%d.%d}", e, 11+r, 1+e))
		}
		for p := range pools {
			text += fmt.Sprintf("  - {name: r%d-%d, region: r%[1]d, monitor: %[3]s, endpoints: [%s]}\n", r, p, monitor, strings.Join(endpoints, ", "))
		}
	}

	text += "services:\n"
	for r := range 3 {
		text += fmt.Sprintf("  - {name: r%d.example.com, ttl: 5, steer: {failover: [{pool: r%[1]d-0}, {pool: r%d-0}, {pool: r%d-0}]}}\n", r, (r+1)%3, (r+2)%3)
	}
	return text
}

// serves reports whether node i sends the clients of a region's service to that region.
func (o *oceanCluster) serves(i, region int) (bool, error) {
	conn, err := o.clientHost.Dial("udp", o.Nodes[i].DNSAddr)
	o.Must(err)
	defer conn.Close()

	query := new(dns.Msg).SetQuestion(fmt.Sprintf("r%d.example.com.", region), dns.TypeA)
	reply, _, err := (&dns.Client{Timeout: 200 * time.Millisecond}).ExchangeWithConn(query, &dns.Conn{Conn: conn})
	if err != nil {
		return false, err
	}

	prefix := fmt.Sprintf("45.33.%d.", 11+region)
	return slices.ContainsFunc(harness.AnswerAddresses(reply), func(a string) bool { return strings.HasPrefix(a, prefix) }), nil
}

// awaitServing waits until the given nodes serve a region, or have stopped doing so.
func (o *oceanCluster) awaitServing(region int, want bool, nodes ...int) {
	o.T.Helper()
	harness.Eventually(o.T, 10*time.Minute, fmt.Sprintf("serving r%d is %v", region, want), func() error {
		for _, i := range nodes {
			if got, err := o.serves(i, region); err != nil || got != want {
				return fmt.Errorf("%s: %v, %v", o.Nodes[i].Name, got, err)
			}
		}
		return nil
	})
}

// keepServing checks for a period that the given nodes serve a region, or that they do not.
func (o *oceanCluster) keepServing(period time.Duration, region int, want bool, nodes ...int) {
	o.T.Helper()
	end := time.After(period)
	poll := time.Tick(250 * time.Millisecond)
	for {
		select {
		case <-end:
			return
		case <-poll:
		}

		for _, i := range nodes {
			if got, err := o.serves(i, region); err == nil && got != want { // a busy machine may answer late
				o.T.Fatalf("%s: serving r%d is %v", o.Nodes[i].Name, region, got)
			}
		}
	}
}

// awaitHealthy waits until every node serves every region.
func (o *oceanCluster) awaitHealthy() {
	o.T.Helper()
	poll := time.Tick(500 * time.Millisecond) // the list is dear with many endpoints
	harness.Eventually(o.T, 10*time.Minute, "every endpoint is up", func() error {
		<-poll
		var down struct{ Items []struct{ Measured string } }
		if err := o.CallAPI(0, http.MethodGet, "/health?limit=1000", "", nil, &down); err != nil {
			return err
		}
		if i := slices.IndexFunc(down.Items, func(e struct{ Measured string }) bool { return e.Measured != "up" }); i >= 0 {
			return fmt.Errorf("one is %s", down.Items[i].Measured)
		}
		return o.checkSameState(0)
	})

	for r := range 3 {
		o.awaitServing(r, true, 0, 1, 2)
	}
}

// term returns node i's Raft term.
func (o *oceanCluster) term(i int) int {
	var st struct{ Term int }
	o.Must(o.CallAPI(i, http.MethodGet, "/cluster", "", nil, &st))
	return st.Term
}

// moveLead makes node i the leader.
func (o *oceanCluster) moveLead(i int) {
	o.T.Helper()
	harness.Eventually(o.T, time.Minute, "the lead moves", func() error {
		if out, err := o.RunCLI(i, "cluster", "step-down", "--to", o.Nodes[i].Name); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})

	if got := o.Leader(); got != i {
		o.T.Fatalf("%s leads instead of %s", o.Nodes[got].Name, o.Nodes[i].Name)
	}
}

// drain drains a region through node i, and returns how long that took.
func (o *oceanCluster) drain(i, region int) time.Duration {
	o.T.Helper()
	began := time.Now()
	if out, err := o.RunCLI(i, "drain", fmt.Sprint("region/r", region), "--reason", "test", "--no-wait"); err != nil {
		o.T.Errorf("meridian drain region/r%d: %v\n%s", region, err, out)
	}
	return time.Since(began)
}

// checkDrains checks that node i has exactly the given number of controls.
func (o *oceanCluster) checkDrains(i, want int) {
	o.T.Helper()
	harness.Eventually(o.T, 30*time.Second, "each drain is applied once", func() error {
		var list struct{ Items []struct{} }
		if err := o.CallAPI(i, http.MethodGet, "/controls", "", nil, &list); err != nil || len(list.Items) != want {
			return fmt.Errorf("%d of %d: %v", len(list.Items), want, err)
		}
		return nil
	})
}

const quickMonitor = "interval: 5s, timeout: 1500ms, confirm: 250ms"

// The lead moves on request. When the leader's region then vanishes, leaving only the longest link, a drain issued at
// that moment is applied once, and the region leaves the answers.
func TestOceansShort(t *testing.T) {
	tier.NotQuick(t)
	o := newOceanCluster(t, "", 1, "interval: 1s, timeout: 900ms, confirm: 250ms")
	o.moveLead(1)

	o.wan.SetCable("ns2", false)
	o.drain(2, 0)
	o.awaitServing(1, false, 0, 2)
	o.checkDrains(0, 1)
}

// A node that has just lost its link to the leader sends a drain through the third node.
func TestFaultDrainIsRelayed(t *testing.T) {
	tier.Long(t, "each fault needs a network of its own, and up to minutes")
	o := newOceanCluster(t, "", 1, quickMonitor)
	o.breakLink(0, 2, true)

	harness.Eventually(t, time.Minute, "ns3 has no leader", func() error {
		st, err := o.Status(2)
		if err == nil && st.Leader != "" {
			err = fmt.Errorf("the leader is %q", st.Leader)
		}
		return err
	})

	out, err := o.RunCLI(2, "drain", "region/r0", "--reason", "test", "--no-wait")
	if err != nil || !strings.Contains(out, "ns3") {
		t.Errorf("want a drain that names the node which lacks it, got %v: %s", err, out)
	}
	t.Log(out)

	o.awaitServing(0, false, 0, 1)
	o.checkDrains(0, 1)
}

// A node that was paused during a drain stops giving the old answer as soon as a peer has replied. The others serve
// throughout.
func TestFaultNodeWakes(t *testing.T) {
	tier.Long(t, "each fault needs a network of its own, and up to minutes")
	o := newOceanCluster(t, "", 1, quickMonitor)
	o.Must(o.Nodes[2].Cmd.Process.Signal(syscall.SIGSTOP))
	o.keepServing(30*time.Second, 2, true, 0, 1) // the leader's connections time out meanwhile
	o.drain(0, 2)
	o.awaitServing(2, false, 0, 1)
	o.keepServing(30*time.Second, 2, false, 0, 1)

	o.Must(o.Nodes[2].Cmd.Process.Signal(syscall.SIGCONT))
	var old, current time.Duration
	woke := time.Now()
	harness.Eventually(t, time.Minute, "it serves the drain", func() error {
		served, err := o.serves(2, 2)
		if served {
			old = time.Since(woke)
			return fmt.Errorf("it serves the drained region")
		}
		current = time.Since(woke)
		return err
	})
	t.Logf("after waking, the last old answer came at %v, and the first current one at %v", old.Round(time.Millisecond), current.Round(time.Millisecond))
}

// oceanRuns returns how often to repeat a measurement.
func oceanRuns(t *testing.T) (runs int) {
	tier.Measurement(t, "MERIDIAN_OCEANS", "oceans")
	if _, err := fmt.Sscan(os.Getenv("MERIDIAN_OCEANS"), &runs); err != nil {
		t.Fatalf("MERIDIAN_OCEANS is not a number: %v", err)
	}
	return runs
}

// TestOceansRegionVanishes measures how long a region stays in the answers of the others. Without the middle one, they
// are 280 ms apart. There is one election if the region held the leader, and none otherwise.
func TestOceansRegionVanishes(t *testing.T) {
	runs := oceanRuns(t)
	for _, c := range []struct {
		name                      string
		region, leader, elections int
	}{
		{"far", 2, 0, 0},
		{"far with the leader", 2, 2, 1},
		{"middle", 1, 0, 0},
		{"middle with the leader", 1, 1, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := newOceanCluster(t, "", 1, quickMonitor)
			var took []time.Duration
			for run := range runs {
				o.moveLead(c.leader)
				o.keepServing(5*time.Second+rand.N(5*time.Second), c.region, true, 0, 1, 2) // until any moment in the probes' cycle
				before := o.term(0)

				began := time.Now()
				o.wan.SetCable(o.Nodes[c.region].Name, false)
				o.awaitServing(c.region, false, (c.region+1)%3, (c.region+2)%3)
				took = append(took, time.Since(began).Round(10*time.Millisecond))

				if elections := o.term(0) - before; elections != c.elections {
					t.Errorf("%d elections, want %d", elections, c.elections)
				}

				o.wan.SetCable(o.Nodes[c.region].Name, true)
				o.configure(oceanConfig(1, fmt.Sprint("web", run), quickMonitor)) // a new monitor has no flap penalties
			}

			t.Log(took)
			harness.LogPercentiles(t, "until it has left the answers", took)
		})
	}
}

// TestOceansLossyLeader drains through another node while the leader's region loses 30% of its packets. Each drain must
// succeed and be applied once, and the leader must step aside.
func TestOceansLossyLeader(t *testing.T) {
	runs := 2 * oceanRuns(t)
	for _, multiplier := range []int{1, 5} {
		t.Run(fmt.Sprint("raftMultiplier=", multiplier), func(t *testing.T) {
			o := newOceanCluster(t, fmt.Sprint(", raftMultiplier: ", multiplier), 1, quickMonitor)
			o.moveLead(0)
			o.keepServing(10*time.Second, 0, true, 0, 1, 2) // the nodes measure the healthy links
			o.wan.SetPaths(oceans(0.3, 0.01, 0.01))

			var took []time.Duration
			for range runs {
				took = append(took, o.drain(2, 0).Round(10*time.Millisecond))
			}
			t.Logf("the drains took %v", took)

			o.checkDrains(1, runs)
			harness.Eventually(t, 2*time.Minute, "another node leads", func() error {
				st, err := o.Status(1)
				if err == nil && (st.Leader == "" || st.Leader == "ns1") {
					err = fmt.Errorf("the leader is %q", st.Leader)
				}
				return err
			})
		})
	}
}

// TestOceansAtRest watches a cluster with 3% loss, for six minutes for each run.
func TestOceansAtRest(t *testing.T) {
	period := time.Duration(oceanRuns(t)) * 6 * time.Minute
	o := newOceanCluster(t, "", 1, quickMonitor)
	o.wan.SetPaths(oceans(0.03, 0.03, 0.03))
	o.stayQuiet(period)
}

// TestOceansTraffic measures the traffic between the nodes at rest, with 2,010 endpoints and 3% loss, for 18 s for each
// run.
func TestOceansTraffic(t *testing.T) {
	period := time.Duration(oceanRuns(t)) * 18 * time.Second
	o := newOceanCluster(t, "", 134, quickMonitor)
	o.wan.SetPaths(oceans(0.03, 0.03, 0.03))

	before := o.wan.ClusterBytes()
	o.stayQuiet(period)
	rate := float64(o.wan.ClusterBytes()-before) / 1000 / period.Seconds()

	t.Logf("%d endpoints for %v: %.0f KB/s between all nodes", o.endpoints, period, rate)
	if rate >= 100 {
		t.Error("that is not under 100 KB/s")
	}
}

// stayQuiet watches the cluster for a period, and fails the test if there is an election, an event or a new alarm.
func (o *oceanCluster) stayQuiet(period time.Duration) {
	o.T.Helper()
	term := o.term(0)
	known := o.warnings(0)
	events := o.Events(0)

	began := time.Now()
	end := time.After(period)
	poll := time.Tick(5 * time.Second)
	for turn := 0; ; {
		select {
		case e, open := <-events:
			if !open {
				o.T.Fatal("the stream of events has ended")
			}
			if e.At.After(began) && e.Type != "change" && e.Type != "window" { // the setup's TTL windows close late
				o.T.Errorf("after %v: %s: %s", e.At.Sub(began), e.Type, e.Text)
			}

		case <-poll:
			turn = (turn + 1) % len(o.Nodes)
			for _, text := range o.warnings(turn) {
				if !slices.Contains(known, text) {
					o.T.Errorf("after %v: %s warns: %s", time.Since(began), o.Nodes[turn].Name, text)
				}
			}

		case <-end:
			if elections := o.term(0) - term; elections != 0 {
				o.T.Errorf("%d elections", elections)
			}
			return
		}
	}
}

// warnings returns node i's alarms.
func (o *oceanCluster) warnings(i int) []string {
	var st struct{ Warnings []string }
	o.Must(o.CallAPI(i, http.MethodGet, "/cluster", "", nil, &st))
	return st.Warnings
}
