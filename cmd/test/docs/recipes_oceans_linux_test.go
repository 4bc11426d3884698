package docs

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// oceansEnv makes the recipes run across oceans. It holds the time for which each must stay healthy before its failure.
const oceansEnv = "MERIDIAN_RECIPES"

// officeAddr is the test's own address, which reaches every node without delay or loss.
const officeAddr = "10.9.0.1"

// resultPrefix marks the lines of a recipe's log that are shown even if it passes.
const resultPrefix = "result: "

// continents holds the regions of the recipes in the order of harness.OceanPath, with the networks of their servers.
var continents = []struct{ region, network string }{
	{"us-east", "192.0.2.0/24"},
	{"eu-central", "198.51.100.0/24"},
	{"ap-southeast", "203.0.113.0/24"},
}

// oceans puts a node on each continent. Between continents, the nodes reach each other and the servers over long links
// that lose 1% of their packets each way. The servers share the test's namespace, so they reach each other at once.
type oceans struct {
	wan  *harness.WAN
	rest time.Duration

	mu       sync.Mutex
	pages    []string
	broken   []string  // the endpoints that may be down
	brokenAt time.Time // zero once the answers have followed
}

// skipUnlessOceans leaves a test to `make recipes`, which is part of the long tier.
func skipUnlessOceans(t *testing.T) {
	tier.Long(t, "needs nodes on three continents, which must stay healthy for minutes")
	if os.Getenv(oceansEnv) == "" {
		t.Skip("run make recipes")
	}
}

// oceanPath returns the path between two hosts, whose names end in the number of their continent.
func oceanPath(from, to string) harness.Path {
	if from == "office" || to == "office" {
		return harness.Path{}
	}
	return harness.OceanPath(int(from[len(from)-1]-'1'), int(to[len(to)-1]-'1'), 0.01)
}

// startOceans starts the three nodes, with a receiver for their pages and warnings.
func (r *recipe) startOceans() {
	rest, err := time.ParseDuration(os.Getenv(oceansEnv))
	if err != nil {
		r.t.Fatalf("$%s is not a duration: %v", oceansEnv, err)
	}

	o := &oceans{wan: harness.NewWAN(r.t), rest: rest}
	r.oceans = o
	r.api = "unix:" + r.dir + "/ns2/api.sock"

	o.wan.SetPaths(oceanPath)
	o.wan.AddNetwork("office", officeAddr+"/32")
	r.run("ip address add " + officeAddr + " dev office && ip route add 45.33.0.0/16 dev office")
	r.serve(officeAddr+":80", http.HandlerFunc(o.receive), nil)

	for i, c := range continents {
		name := fmt.Sprint("ns", i+1)
		addr := fmt.Sprintf("45.33.%d.53", 11+i)
		r.nodes = append(r.nodes, addr)
		o.wan.AddNetwork(fmt.Sprint("servers", i+1), c.network)

		how := "bootstrap: true"
		if i > 0 {
			how = fmt.Sprintf(`join: ["%s:7300"]`, r.nodes[0])
		}

		config := r.write(name+".yaml", fmt.Sprintf(oceanNode, name, c.region, r.dir, addr, how, officeAddr))
		o.wan.AddHost(name, addr).Start(r.environment(), os.Getenv(recipeEnv), "serve", "--config", config)
	}

	voter := regexp.MustCompile(`(?m)^ns\d +\S+ +(leader|voter) +yes`)
	harness.Eventually(r.t, 2*time.Minute, "all nodes vote", func() error {
		if out, _ := r.command("meridian cluster status").CombinedOutput(); len(voter.FindAll(out, -1)) < len(continents) {
			return fmt.Errorf("%s", out)
		}
		return nil
	})
	r.run("meridian notify add webhook --no-test --url http://" + officeAddr)
}

const oceanNode = `node: %[1]s
region: %[2]s
dataDir: %[3]s/%[1]s
dns: {listen: ["%[4]s:53"]}
api: {listen: "%[4]s:8080", insecure: true}
cluster: {listen: "%[4]s:7300", %[5]s}
probing: {allow: [%[6]s/32], reference: ["tcp://%[6]s:80"], resolvers: ["%[6]s:53"]}
`

// receive records a notification.
func (o *oceans) receive(_ http.ResponseWriter, req *http.Request) {
	body, _ := io.ReadAll(req.Body)

	o.mu.Lock()
	defer o.mu.Unlock()

	o.pages = append(o.pages, string(body))
}

// stayHealthy checks for a while that nobody is notified. From now on, the test also fails if an endpoint goes down or
// becomes unreliable, unless it was passed to expectFailure. On loopback, stayHealthy does nothing.
func (r *recipe) stayHealthy() {
	o := r.oceans
	if o == nil {
		return
	}

	url := "http://" + r.nodes[1] + ":8080/api/v1/health"
	var watcher sync.WaitGroup
	r.t.Cleanup(watcher.Wait)
	watcher.Go(func() {
		for poll := time.Tick(250 * time.Millisecond); r.t.Context().Err() == nil; <-poll {
			if err := o.checkHealth(url); err != nil {
				r.t.Error(err)
				return
			}
		}
	})

	<-time.After(o.rest)
	if out := r.run("meridian cluster check"); strings.Contains(out, "disagree") {
		r.t.Errorf("want all nodes to agree, got:\n%s", out)
	}

	o.mu.Lock()
	defer o.mu.Unlock()

	if len(o.pages) > 0 {
		r.t.Errorf("want no notification while all is well, got:\n%s", strings.Join(o.pages, "\n"))
	}
}

// checkHealth returns an error if the list at url has a healthy endpoint that is down or unreliable.
func (o *oceans) checkHealth(url string) error {
	req, err := http.NewRequest(http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+harness.AdminToken)

	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	var list struct {
		Items []struct{ Endpoint, Measured, Unreliable string }
	}
	if err := json.NewDecoder(resp.Body).Decode(&list); err != nil || len(list.Items) == 0 {
		return fmt.Errorf("got %s and the error %v, want a list of endpoints", resp.Status, err)
	}

	o.mu.Lock()
	defer o.mu.Unlock()

	for _, e := range list.Items {
		if (e.Measured == "down" || e.Unreliable != "") && !slices.Contains(o.broken, strings.TrimPrefix(e.Endpoint, "endpoint/")) {
			return fmt.Errorf("got %+v, want it up and reliable", e)
		}
	}
	return nil
}

// expectFailure announces that some endpoints are about to fail. The next await reports how long the answers took to follow.
func (r *recipe) expectFailure(endpoints ...string) {
	if o := r.oceans; o != nil {
		o.mu.Lock()
		defer o.mu.Unlock()

		o.broken = append(o.broken, endpoints...)
		o.brokenAt = time.Now()
	}
}

// reportFollowed logs the time since expectFailure, once.
func (r *recipe) reportFollowed(name string) {
	if o := r.oceans; o != nil && !o.brokenAt.IsZero() {
		r.t.Logf("%s%s followed after %.1f s", resultPrefix, name, time.Since(o.brokenAt).Seconds())
		o.brokenAt = time.Time{}
	}
}

// loseAmericanNode disconnects the node in us-east.
func (r *recipe) loseAmericanNode() {
	r.oceans.wan.SetCable("ns1", false)
	r.nodes = r.nodes[1:]
}

// loseAmerica disconnects us-east with its node, which leaves no vote to spare.
func (r *recipe) loseAmerica() {
	r.loseAmericanNode()
	r.oceans.wan.SetCable("servers1", false)
}
