package bench

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// An installation is a cluster with every feature switched on, and the world around it: servers, clients, a secondary,
// a load reporter, log shippers and an open UI. A new feature belongs in document, or among the tasks of startTraffic.
type installation struct {
	*harness.Cluster
	services  int
	separate  bool // every service has addresses of its own
	backends  *backends
	secondary *peertest.Nameserver

	notices     atomic.Int64 // messages to the webhook
	observed    atomic.Int64 // accepted batches of observations
	badAnswers  atomic.Int64 // of the clients' queries
	loadsPaused atomic.Bool

	token string // of its requests; "" for the admin's
}

// object is a JSON object.
type object = map[string]any

const (
	balancersPerRegion = 10
	home, away         = 0, 1 // the region nearest to the test's client, and the second nearest
)

// Most services have a pool of their own in each region, on one of its shared load balancers. These are the exceptions.
func usesTemplate(service int) bool    { return service%10 == 5 }
func hasInside(service int) bool       { return service%10 == 7 }
func hasPoolCapacity(service int) bool { return service%100 == 3 }
func hasOwnAddresses(service int) bool { return service%100 == 1 }

func serviceName(service int) string { return fmt.Sprintf("s%05d.example.com", service) }

func poolName(service, region int) string {
	if usesTemplate(service) {
		return fmt.Sprint("common-", region)
	}
	return fmt.Sprintf("s%05d-%d", service, region)
}

// address returns the address of a service in a region. Its second byte identifies the region.
func (in *installation) address(service, region int) string {
	host := 1 + service%balancersPerRegion
	if !usesTemplate(service) && (in.separate || hasOwnAddresses(service)) {
		host = 256 + service
	}
	return fmt.Sprintf("%s%d.%d", regionPrefix(region), host>>8, host&255)
}

func regionPrefix(region int) string { return fmt.Sprintf("127.%d.", 70+region) }

// startInstallation starts and configures the nodes, and returns once every endpoint is up and traffic flows.
func startInstallation(t *testing.T, nodes, services int, separate bool) *installation {
	in := newInstallation(t, nodes, services, separate)
	in.start()
	return in
}

// newInstallation starts the servers of an installation, but no node.
func newInstallation(t *testing.T, nodes, services int, separate bool) *installation {
	in := &installation{Cluster: harness.NewCluster(t), services: services, separate: separate, secondary: peertest.NewNameserver(t, peertest.NSD)}
	var hosts []string
	for service := range services {
		for region := range harness.TestRegions {
			hosts = append(hosts, in.address(service, region))
		}
	}
	in.backends = startBackends(t, slices.Compact(slices.Sorted(slices.Values(hosts))))

	in.Nodes = in.Nodes[:nodes]
	return in
}

// start does the rest of startInstallation.
func (in *installation) start() {
	t := in.T
	for i, node := range in.Nodes {
		node.Binary = os.Getenv("MERIDIAN_BENCH_BINARY")
		in.Start(i)
	}
	harness.Eventually(t, time.Minute, "all voters", func() error { return in.CheckVoters(len(in.Nodes)) })

	webhook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { in.notices.Add(1) }))
	t.Cleanup(webhook.Close)

	in.Must(in.PutZone(harness.ZoneText{Name: in.Zone, Text: scaleZone}))
	in.Must(in.CallAPI(0, http.MethodPut, "/zones/example.com/dnssec", "application/json", signingPolicyJSON(in.Zone, "nsec"), nil))
	document := in.document(webhook.URL)
	harness.Eventually(t, 3*time.Minute, "the configuration", func() error { return in.send(http.MethodPut, "/config", document, nil) })
	in.secondary.Start(peertest.Zone{Name: in.Zone, Primary: in.Nodes[0].DNSAddr})

	in.startTraffic()
	in.awaitAllUp()
}

// send calls the first node's API with a JSON body, or none if body is nil. Unlike CallAPI it waits for as long as a slow
// machine needs, and repeats a write whose outcome is unknown.
func (in *installation) send(method, path string, body, into any) error {
	var data []byte
	if body != nil {
		data, _ = json.Marshal(body) // objects always encode
	}

	retry := time.NewTicker(time.Second)
	defer retry.Stop()

	key := fmt.Sprint(rand.Uint64())
	for attempt := 1; ; attempt++ {
		status, reply, err := in.exchange(method, path, key, data)
		switch {
		case err != nil:
			return err
		case status == http.StatusServiceUnavailable && attempt < 20:
			<-retry.C
		case status >= 300:
			return &harness.HTTPError{Status: status, Body: string(reply)}
		case into == nil:
			return nil
		default:
			return json.Unmarshal(reply, into)
		}
	}
}

// exchange sends one request to the first node's API, and returns the response's status and body.
func (in *installation) exchange(method, path, key string, body []byte) (int, []byte, error) {
	req, err := http.NewRequestWithContext(in.T.Context(), method, "http://"+in.Nodes[0].APIAddr+"/api/v1"+path, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}

	req.Header.Set("Authorization", "Bearer "+cmp.Or(in.token, harness.AdminToken))
	req.Header.Set("Content-Type", "application/json")
	if method != http.MethodGet {
		req.Header.Set("Idempotency-Key", key)
	}

	res, err := in.Client.Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer res.Body.Close()

	reply, err := io.ReadAll(res.Body)
	return res.StatusCode, reply, err
}

// get reads a path of the first node's API, and discards the response.
func (in *installation) get(path string) error {
	return in.send(http.MethodGet, path, nil, nil)
}

// document returns the whole configuration.
func (in *installation) document(webhook string) object {
	var regions, pools, services []object
	for region, r := range harness.TestRegions {
		regions = append(regions, object{"name": r.Name, "place": object{"iata": r.IATA}, "capacity": object{"limit": 100 * in.services}, "downWhen": object{"region": "60%"}})
		pools = append(pools,
			in.pool(5, region),
			object{"name": fmt.Sprint("private-", region), "region": r.Name, "endpoints": []object{{"name": "a", "address": fmt.Sprintf("10.%d.0.1", region)}}})
	}

	for service := range in.services {
		services = append(services, in.service(service, 30))
		for region := range harness.TestRegions {
			if !usesTemplate(service) {
				pools = append(pools, in.pool(service, region))
			}
		}
	}

	return object{
		"geolocation": "subdivisions",
		"regions":     regions,
		"pools":       pools,
		"services":    services,
		"templates":   []object{{"name": "common", "steer": nearest(func(region int) string { return poolName(5, region) })}},
		"monitors":    []object{{"name": "web", "http": object{"port": in.backends.port, "path": "/healthz"}, "interval": "5s"}},
		"safetyRules": []object{
			{"name": "two-regions", "atLeast": object{"regions": 2}},
			{"name": "room", "maxLoad": "90%"},
		},
		"notifications": []object{{"name": "hook", "webhook": object{"url": webhook}}},
		"zoneTransfers": []object{{"name": "provider", "zones": []string{in.Zone}, "secondaries": []string{in.secondary.Addr}}},
	}
}

func (in *installation) pool(service, region int) object {
	pool := object{
		"name": poolName(service, region), "region": harness.TestRegions[region].Name, "monitor": "web",
		"endpoints": []object{{"name": "a", "address": in.address(service, region)}},
	}
	switch {
	case service == overloadedService && region == home:
		pool["capacity"] = object{"limit": 10}
	case hasPoolCapacity(service):
		pool["capacity"] = object{"limit": 100}
	}
	return pool
}

func (in *installation) service(service, ttl int) object {
	spec := object{"name": serviceName(service), "ttl": ttl, "steer": nearest(func(region int) string { return poolName(service, region) })}
	if usesTemplate(service) {
		spec["steer"] = object{"template": "common"}
	}
	if hasInside(service) {
		spec["inside"] = object{"sources": []string{"10.0.0.0/8"}, "steer": nearest(func(region int) string { return fmt.Sprint("private-", region) })}
	}
	return spec
}

// nearest returns a steering tree with one pool in each region.
func nearest(pool func(region int) string) object {
	var branches []object
	for region := range harness.TestRegions {
		branches = append(branches, object{"pool": pool(region)})
	}
	return object{"nearest": branches}
}

// overloadedService has too small a pool in the region home, which therefore sheds clients.
const overloadedService = 3

// reportLoads sends the loads of all regions, and of the pools that have a capacity.
func (in *installation) reportLoads() error {
	var loads []object
	for region, r := range harness.TestRegions {
		loads = append(loads, object{"target": "region/" + r.Name, "value": float64(in.services) * (20 + rand.Float64())})
		for service := range in.services {
			if hasPoolCapacity(service) {
				loads = append(loads, object{"target": "pool/" + poolName(service, region), "value": 10 + rand.Float64()})
			}
		}
	}
	return in.send(http.MethodPut, "/load", object{"loads": loads}, nil)
}

// sendObservations sends what the log shippers of the shared load balancers have seen in the last five seconds.
func (in *installation) sendObservations() error {
	var list []object
	for region, r := range harness.TestRegions {
		for host := 1; host <= balancersPerRegion; host++ {
			address := fmt.Sprintf("%s0.%d", regionPrefix(region), host)
			list = append(list,
				object{"endpoint": address, "source": "balancer", "client": r.Client, "count": 100},
				object{"endpoint": address, "source": "balancer", "heartbeat": "6s"})
		}
	}
	return in.send(http.MethodPut, "/observations", object{"observations": list}, nil)
}

// query asks a server for the signed address of a service, on behalf of a client near a region.
func query(server string, service, region int) (string, error) {
	q := harness.WWWQuery(harness.TestRegions[region].Client)
	q.Question[0].Name = serviceName(service) + "."
	q.IsEdns0().SetDo()

	m, _, err := (&dns.Client{Timeout: 5 * time.Second}).Exchange(q, server)
	if err != nil {
		return "", err
	}
	addresses := harness.AnswerAddresses(m)
	if len(addresses) == 0 {
		return "", fmt.Errorf("%s has no address: %v", serviceName(service), m)
	}
	return addresses[0], nil
}

// awaitAnswers waits until every node sends the clients of each service, who are near the region home, to a region.
func (in *installation) awaitAnswers(services []int, region int) {
	in.T.Helper()
	for _, service := range services {
		for _, node := range in.Nodes {
			harness.Eventually(in.T, 15*time.Minute, serviceName(service)+" at "+node.Name, func() error { // a flap penalty may apply
				return in.checkAnswer(node.DNSAddr, service, region)
			})
		}
	}
}

// checkAnswer returns an error unless a server sends a service's clients at home to a region.
func (in *installation) checkAnswer(server string, service, region int) error {
	got, err := query(server, service, home)
	if err == nil && got != in.address(service, region) {
		err = fmt.Errorf("it answers %s", got)
	}
	return err
}

// sample returns some services of every kind. It starts with the last, whose verdicts are written last.
func (in *installation) sample() (services []int) {
	for service := in.services - 1; service >= 0; service -= 1 + in.services/100*3 {
		if service != overloadedService {
			services = append(services, service)
		}
	}
	return services
}

// awaitAllUp waits until no endpoint is down or awaits its first verdict.
func (in *installation) awaitAllUp() {
	in.T.Helper()
	awaitSlowly(in.T, 15*time.Minute, "every endpoint is up", func() error {
		var page struct{ Counts map[string]int }
		err := in.send(http.MethodGet, "/health?limit=1", nil, &page)
		if unmonitored := len(harness.TestRegions); err == nil && page.Counts["down"]+page.Counts["unknown"] > unmonitored {
			err = fmt.Errorf("the counts are %v", page.Counts)
		}
		return err
	})
}

// awaitSlowly is like harness.Eventually, but checks only once a second, because checking is dear.
func awaitSlowly(t *testing.T, limit time.Duration, what string, check func() error) {
	t.Helper()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()

	harness.Eventually(t, limit, what, func() error {
		err := check()
		if err != nil {
			<-tick.C
		}
		return err
	})
}

// drainRequest drains the region home.
var drainRequest = object{"target": "region/" + harness.TestRegions[home].Name, "action": "drain", "reason": "to measure"}

// drain drains the region home, and returns the path of the control.
func (in *installation) drain() (path string, err error) {
	var control struct{ ID string }
	err = in.send(http.MethodPost, "/controls", drainRequest, &control)
	return "/controls/" + control.ID, err
}

// lift lifts the control at a path.
func (in *installation) lift(path string) { in.Must(in.send(http.MethodDelete, path, nil, nil)) }

// awaitDrainAllowed waits until the safety rules have what they need to allow a drain.
func (in *installation) awaitDrainAllowed() {
	awaitSlowly(in.T, 5*time.Minute, "the safety rules allow a drain", func() error {
		return in.send(http.MethodPost, "/controls?dryRun=true", drainRequest, nil)
	})
}

// overviewPaths are what the UI's overview page reads when it opens (web/ui/src/pages/overview/reads.ts).
var overviewPaths = append([]string{
	"/regions", "/services", "/pools", "/templates", "/controls", "/drills", "/geo/points", "/revisions?limit=40", "/cluster",
}, livePaths...)

// livePaths are the costly reads that the page repeats after a change (web/ui/src/api/refresh.ts).
var livePaths = []string{"/pool-health", "/windows", "/safety", "/stats", "/answers", "/health?state=degraded%2Cdown%2Cunknown&limit=100"}

// startTraffic starts the clients, the load reporter, the log shippers and the UI. They run until the test ends,
// and outlast a restart.
func (in *installation) startTraffic() {
	var tasks sync.WaitGroup
	ctx, stop := context.WithCancel(context.Background())
	in.T.Cleanup(func() {
		stop()
		tasks.Wait()
	})

	every := func(interval time.Duration, do func()) {
		tasks.Go(func() {
			tick := time.NewTicker(interval)
			defer tick.Stop()
			for ctx.Err() == nil {
				do()
				select {
				case <-ctx.Done():
				case <-tick.C:
				}
			}
		})
	}

	in.awaitServing()
	every(20*time.Millisecond, func() {
		if _, err := query(in.Nodes[rand.IntN(len(in.Nodes))].DNSAddr, rand.IntN(in.services), rand.IntN(len(harness.TestRegions))); err != nil {
			in.badAnswers.Add(1)
		}
	})
	every(5*time.Second, func() {
		if !in.loadsPaused.Load() {
			_ = in.reportLoads() // the next report makes up for it
		}
	})
	every(5*time.Second, func() {
		if in.sendObservations() == nil {
			in.observed.Add(1)
		}
	})
	every(5*time.Second, func() { _ = in.get("/cluster") })
	every(5*time.Second, func() { _ = in.get("/status") })

	var changes atomic.Int64
	events := in.Events(0)
	go func() {
		for e := range events {
			if e.Type == "verdict" || e.Type == "control" || e.Type == "config" {
				changes.Add(1)
			}
		}
	}()
	for _, path := range livePaths {
		var seen int64
		every(250*time.Millisecond, func() {
			if n := changes.Load(); n != seen {
				seen = n
				_ = in.get(path)
			}
		})
	}
}

// awaitServing waits until every node answers for the last service.
func (in *installation) awaitServing() {
	for _, node := range in.Nodes {
		harness.Eventually(in.T, 5*time.Minute, node.Name+" answers", func() error {
			_, err := query(node.DNSAddr, in.services-1, home)
			return err
		})
	}
}

// backends are the HTTP servers of all endpoints.
type backends struct {
	port int

	mu           sync.Mutex
	failing      string    // a prefix of the addresses, with their ports, that answer 503; "" for none
	firstFailure time.Time // of a probe since the last call of fail
}

func startBackends(t *testing.T, hosts []string) *backends {
	b := &backends{port: peertest.CommonPort(t, hosts[:1])}
	b.listen(t, hosts)
	return b
}

// listen serves the endpoints at some hosts until the test ends.
func (b *backends) listen(t *testing.T, hosts []string) {
	server := &http.Server{Handler: b}
	t.Cleanup(func() { server.Close() })

	for _, host := range hosts {
		l, err := net.Listen("tcp", fmt.Sprint(host, ":", b.port))
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = server.Serve(l) }()
	}
}

func (b *backends) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.failing == "" || !strings.HasPrefix(r.Host, b.failing) {
		_, _ = io.WriteString(w, "ok")
		return
	}
	if b.firstFailure.IsZero() {
		b.firstFailure = time.Now()
	}
	w.WriteHeader(http.StatusServiceUnavailable)
}

// fail makes the servers whose addresses start with prefix fail, and heals all others. "" heals all.
func (b *backends) fail(prefix string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.failing, b.firstFailure = prefix, time.Time{}
}

// firstFailedProbe returns when a probe first met the current failure.
func (b *backends) firstFailedProbe() time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.firstFailure
}
