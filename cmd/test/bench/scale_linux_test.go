package bench

import (
	"bytes"
	"cmp"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

const scaleZone = "$ORIGIN example.com.\n$TTL 300\n@ SOA ns1 hostmaster 1 3600 600 86400 60\n@ NS ns1\nns1 A 192.0.2.1\n"

// heapReleaseDelay is three times heapCheckInterval in package serve: long enough for an idle node to release its garbage.
const heapReleaseDelay = 6 * time.Second

// scaleNode is a single-node cluster whose process is measured from outside.
type scaleNode struct{ *harness.Cluster }

func startScaleNode(t *testing.T) scaleNode {
	tier.Measurement(t, "MERIDIAN_BENCH", "bench")
	c := harness.NewCluster(t)
	c.Nodes = c.Nodes[:1]
	c.Start(0)
	harness.Eventually(t, time.Minute, "a leader", func() error { return c.CheckVoters(1) })
	return scaleNode{c}
}

func (n scaleNode) pid() int { return n.Nodes[0].Cmd.Process.Pid }

// timedRequest calls the API and returns how long the call took.
func (n scaleNode) timedRequest(method, path, body string, into any) time.Duration {
	media := "application/json"
	if strings.HasPrefix(body, "$ORIGIN") {
		media = "text/dns"
	}
	began := time.Now()
	n.Must(n.CallAPI(0, method, path, media, []byte(body), into))
	return time.Since(began).Round(100 * time.Microsecond)
}

// awaitIdle waits, for a minute at most, until the node has used less than 5% of a core for the given period.
func (n scaleNode) awaitIdle(period time.Duration) {
	tick := time.NewTicker(period)
	defer tick.Stop()
	for range time.Minute / period {
		before := cpuTime(n.T, n.pid())
		<-tick.C
		if cpuTime(n.T, n.pid())-before < period/20 {
			return
		}
	}
}

// measureFootprint describes the resident memory at rest and at its peak, and the time from kill -9 to the first
// answer. It restarts the node.
func (n scaleNode) measureFootprint() string {
	n.awaitIdle(heapReleaseDelay)
	atRest, peak := residentBytes(n.pid())>>20, procStatusBytes(n.pid(), "VmHWM")>>20
	n.Nodes[0].Kill()
	began := time.Now()
	n.Start(0)
	harness.AwaitAddress(n.T, "the node", n.Nodes[0].DNSAddr, "ns1.example.com")
	return fmt.Sprintf("%d MiB at rest, %d at the peak | restart %.1f s", atRest, peak, time.Since(began).Seconds())
}

// TestBenchLargeZone imports 1,000,000 records through the API. `make bench` runs it.
func TestBenchLargeZone(t *testing.T) {
	n := startScaleNode(t)
	took := n.timedRequest(http.MethodPut, "/zones/example.com", largeZone(1_000_000), nil)
	t.Logf("| import %v | %s |", took, n.measureFootprint())
}

// largeZone returns a zone file with the given number of A records.
func largeZone(records int) string {
	text := bytes.NewBufferString(scaleZone)
	for i := range records {
		fmt.Fprintf(text, "h%d A 10.%d.%d.%d\n", i, i>>16, i>>8&255, i&255)
	}
	return text.String()
}

// TestBenchManyServices measures whole API calls, Raft and the disk included. `make bench` runs it.
func TestBenchManyServices(t *testing.T) {
	for _, pools := range []string{"own", "shared"} {
		for size := range strings.FieldsSeq(cmp.Or(os.Getenv("MERIDIAN_BENCH_SERVICES"), "1000 10000 100000")) {
			t.Run(pools+"/"+size, func(t *testing.T) {
				n := startScaleNode(t)
				services, err := strconv.Atoi(size)
				n.Must(err)
				n.measureManyServices(services, pools == "shared")
			})
		}
	}
}

// measureManyServices loads the services, and logs the time of each kind of change and the node's footprint.
func (n scaleNode) measureManyServices(services int, shared bool) {
	n.timedRequest(http.MethodPut, "/zones/example.com", scaleZone, nil)
	const parts = 4 // 100,000 services are too many for one document
	var load time.Duration
	for i := range parts {
		load += n.timedRequest(http.MethodPut, "/config?merge=true", scaleDocument(i*services/parts, (i+1)*services/parts, shared), nil)
	}

	n.queryAllServices(services)
	var drain, edit, add, remove, editPool, addPool, record []time.Duration
	for i := range benchSetting(n.T, "ROUNDS", 9) {
		n.awaitIdle(300 * time.Millisecond)
		edit = append(edit, n.timedRequest(http.MethodPut, "/services/s1.example.com", scaleService("s1", 1, 31+i, shared), nil))
		name := fmt.Sprint("new", i)
		add = append(add, n.timedRequest(http.MethodPut, "/services/"+name+".example.com", scaleService(name, 1, 30, shared), nil))
		remove = append(remove, n.timedRequest(http.MethodDelete, fmt.Sprintf("/services/s%d.example.com", 2+i), "", nil))
		pool := func(name string) time.Duration {
			return n.timedRequest(http.MethodPut, "/pools/"+name, fmt.Sprintf(`{"name":%q,"region":%q,"endpoints":[{"name":"a","address":"127.99.0.%d"}]}`, name, benchRegions[0].name, 1+i%250), nil)
		}
		addPool = append(addPool, pool(name))
		record = append(record, n.timedRequest(http.MethodPut, "/zones/example.com/rrsets/x.example.com/A", fmt.Sprintf(`{"ttl":%d,"records":["192.0.2.9"]}`, 60+i), nil))
		editPool = append(editPool, pool("p0"))
		n.awaitIdle(300 * time.Millisecond)
		var control struct{ ID string }
		drain = append(drain, n.timedRequest(http.MethodPost, "/controls", fmt.Sprintf(`{"target":"region/%s","action":"drain","reason":"to measure"}`, benchRegions[0].name), &control))
		n.awaitIdle(300 * time.Millisecond)
		n.timedRequest(http.MethodDelete, "/controls/"+control.ID, "", nil)
	}

	spread := func(list []time.Duration) string { return fmt.Sprintf("%v (%v)", median(list), slices.Max(list)) }
	n.T.Logf("| load %v | drain %s | change a service %s | add one %s | delete one %s | change a pool %s | add one %s | change a record %s | %s |",
		load, spread(drain), spread(edit), spread(add), spread(remove), spread(editPool), spread(addPool), spread(record), n.measureFootprint())
	n.awaitIdle(time.Second)
	longer := strings.ReplaceAll(scaleDocument(services-services/parts, services, shared), `"ttl":30`, `"ttl":60`)
	n.T.Logf("| plan new TTLs for a quarter %v |", n.timedRequest(http.MethodPut, "/config?merge=true&dryRun=true", longer, nil))
}

// queryAllServices queries each service once, which makes the node pack its answers.
func (n scaleNode) queryAllServices(services int) {
	conn, err := dns.Dial("udp", n.Nodes[0].DNSAddr)
	n.Must(err)
	defer conn.Close()

	client := dns.Client{Timeout: 10 * time.Second}
	for i := range services {
		m, _, err := client.ExchangeWithConn(new(dns.Msg).SetQuestion(fmt.Sprintf("s%d.example.com.", i), dns.TypeA), conn)
		n.Must(err)
		if len(m.Answer) != 1 {
			n.T.Fatalf("service %d answers %v", i, m)
		}
	}
}

// scalePools returns the half-open range of a service's pool numbers: three of its own, or the 50 that all share.
func scalePools(service int, shared bool) (from, to int) {
	if shared {
		return 0, 50
	}
	return 3 * service, 3*service + 3
}

// scaleService returns the JSON of a service that steers to the nearest of its pools.
func scaleService(label string, number, ttl int, shared bool) string {
	var branches []string
	for p, to := scalePools(number, shared); p < to; p++ {
		branches = append(branches, fmt.Sprintf(`{"pool":"p%d"}`, p))
	}
	return fmt.Sprintf(`{"name":"%s.example.com","ttl":%d,"steer":{"nearest":[%s]}}`, label, ttl, strings.Join(branches, ","))
}

// scaleDocument returns a configuration with a range of services and their pools. No pool has a monitor, because one
// node cannot probe so many.
func scaleDocument(from, to int, shared bool) string {
	var regions, pools, services []string
	for _, r := range benchRegions {
		regions = append(regions, fmt.Sprintf(`{"name":%q,"place":{"iata":%q}}`, r.name, r.iata))
	}

	first, _ := scalePools(from, shared)
	_, last := scalePools(to-1, shared)
	for p := first; p < last; p++ {
		pools = append(pools, fmt.Sprintf(`{"name":"p%d","region":%q,"endpoints":[{"name":"a","address":"127.%d.%d.%d"}]}`,
			p, benchRegions[(p/3+p%3)%len(benchRegions)].name, 1+p>>16, p>>8&255, p&255))
	}

	for i := from; i < to; i++ {
		services = append(services, scaleService(fmt.Sprint("s", i), i, 30, shared))
	}
	return fmt.Sprintf(`{"regions":[%s],"pools":[%s],"services":[%s]}`, strings.Join(regions, ","), strings.Join(pools, ","), strings.Join(services, ","))
}
