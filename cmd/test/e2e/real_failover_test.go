package e2e

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/probes/peertest"
	"github.com/meridian-gtm/meridian/web/api"
)

const realFailoverConfig = `
monitors:
  - {name: web, %[1]s, http: {port: %[2]s, path: /healthz}}
  - {name: db, %[1]s, postgres: {port: %[3]d, user: postgres, password: {secret: db}, tls: disable, role: observe}}
regions: [{name: old, place: {iata: IAD}}, {name: new, place: {iata: FRA}}]
pools:
  - {name: web-old, region: old, monitor: web, endpoints: [{name: a, address: %[4]s}]}
  - {name: web-new, region: new, monitor: web, endpoints: [{name: a, address: %[5]s}]}
  - {name: orders, monitor: db, endpoints: [{name: a, region: old, address: %[4]s}, {name: b, region: new, address: %[5]s}]}
services:
  - {name: www.example.com, ttl: 1, steer: {failover: [{pool: web-old}, {pool: web-new}]}}
  - {name: orders-rw.example.com, ttl: 1, steer: {pool: orders, role: primary}}
drillPlans:
  - name: leave
    steps:
      - {name: out, drain: [region/old]}
      - {name: promote, webhook: {url: "%[6]s"}}
      - {name: back, restore: out}
`

// A promoter is the webhook of a plan. It only pretends in a drill, refuses its first real call, and ignores a key that
// it has seen. It never answers a call that promotes.
type promoter struct {
	mu         sync.Mutex
	keys       []string // of the real calls
	promotions atomic.Int32
}

func (p *promoter) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	var body struct{ Real bool }
	if data, _ := io.ReadAll(req.Body); json.Unmarshal(data, &body) != nil || !body.Real {
		return
	}

	p.mu.Lock()
	key := req.Header.Get("Idempotency-Key")
	seen := slices.Contains(p.keys, key)
	p.keys = append(p.keys, key)
	first := key == p.keys[0]
	p.mu.Unlock()

	switch {
	case first:
		w.WriteHeader(http.StatusBadRequest)
	case !seen:
		p.promotions.Add(1)
		<-req.Context().Done()
	}
}

// curlDrills calls a path below /drills with curl until that succeeds and the run is in a phase, which is "" for a write.
func curlDrills(c *harness.Cluster, node int, path string, phase api.DrillPhase, args ...string) (run api.Drill) {
	c.T.Helper()
	args = append(args, "-sS", "--fail-with-body", "--noproxy", "*", "--max-time", "30", "-H", "Content-Type: application/json",
		"-H", "Authorization: Bearer "+harness.AdminToken, "-H", "Idempotency-Key: "+rand.Text(), "http://"+c.Nodes[node].APIAddr+"/api/v1/drills"+path)

	harness.Eventually(c.T, 90*time.Second, fmt.Sprint("/drills", path, " ", phase), func() error {
		out, err := exec.CommandContext(c.T.Context(), "curl", args...).CombinedOutput()
		if err != nil || json.Unmarshal(out, &run) != nil || run.Phase != phase {
			return fmt.Errorf("%v: %s", err, out)
		}
		return nil
	})
	return run
}

// A region is lost with its node and its PostgreSQL primary. A rehearsed plan outlasts a failed webhook, the loss of the
// leader and the region's return.
func TestE2ERealFailover(t *testing.T) {
	t.Parallel()
	const www = "www.example.com"

	hook := new(promoter)
	server := httptest.NewServer(hook)
	t.Cleanup(server.Close) // after the nodes have stopped, which ends their calls

	c := harness.NewCluster(t)
	harness.RequireProgram(t, "curl")
	old, standby := c.Regions[0], c.Regions[1]
	primary := peertest.PostgresAt(t, old.Host(), 0)
	replica := primary.ReplicaAt(t, standby.Host(), primary.Port)

	startForDatabases(t, c)
	_, port, _ := net.SplitHostPort(old.Addr)
	mergeConfig(t, c, fmt.Sprintf(realFailoverConfig, tolerantMonitor, port, primary.Port, old.Host(), standby.Host(), server.URL))

	awaitUp := func() {
		harness.Eventually(t, 60*time.Second, "all servers are up", func() error {
			return errors.Join(checkMeasured(c, "web-old/a", "up"), checkMeasured(c, "web-new/a", "up"), checkMeasured(c, "orders/a", "up"), checkMeasured(c, "orders/b", "up"))
		})
	}
	awaitUp()

	rehearsal := curlDrills(c, 1, "", "", "-d", `{"plan": "leave"}`)
	curlDrills(c, 1, "/"+rehearsal.Id, "done")
	watch := watchNames(t, c, www, ordersRW)
	watch.awaitAnswers(www, old.Host())

	c.Nodes[0].Kill()
	primary.Stop()
	old.Fail(t)
	harness.Eventually(t, 60*time.Second, "the status names the plan", func() error {
		if out, _ := c.RunCLI(1, "status"); !strings.Contains(out, "meridian failover start leave") {
			return errors.New(out)
		}
		return nil
	})

	run := "/" + curlDrills(c, 1, "", "", "-d", `{"plan": "leave", "real": true, "reason": "outage"}`).Id
	curlDrills(c, 1, run, "paused")
	watch.awaitAbsence(www, old.Host())
	away := time.Now()

	curlDrills(c, 1, run+"/retry", "", "-X", "POST")
	harness.Eventually(t, 60*time.Second, "the promotion is requested", func() error {
		if hook.promotions.Load() == 0 {
			return errors.New("there was no call with a new key")
		}
		return nil
	})
	replica.Promote(t)
	watch.awaitAbsence(ordersRW, old.Host())
	promoted := time.Now()

	leader := c.Leader()
	c.Nodes[leader].Kill()
	c.Start(0)
	primary.Restart(t)
	old.Heal(t)
	curlDrills(c, 0, run, "done")

	c.Start(leader)
	awaitUp()
	watch.awaitAnswers(www, standby.Host())
	watch.awaitAnswers(ordersRW, standby.Host())

	byAddress := map[string]*peertest.PG{old.Host(): primary, standby.Host(): replica}
	writer := queryOnce(c.Nodes[1].DNSAddr, ordersRW)
	c.Must(writer.err)
	byAddress[writer.addresses[0]].Query(t, "CREATE TABLE written (at timestamptz); INSERT INTO written VALUES (now())")

	if n := hook.promotions.Load(); n != 1 {
		t.Errorf("the replica was promoted %d times, want 1", n)
	}
	if last := watch.lastAnswerWith(www, old.Host()); last.After(away) {
		t.Errorf("clients got the old region %v after its drain, want never", last.Sub(away))
	}
	if last := watch.lastAnswerWith(ordersRW, old.Host()); last.After(promoted) {
		t.Errorf("writers got the old primary %v after the promotion, want never", last.Sub(promoted))
	}

	if out, err := c.RunCLI(0, "undrain", "region/old"); err != nil {
		t.Fatalf("meridian undrain: %v\n%s", err, out)
	}
	watch.awaitAnswers(www, old.Host())
	watch.awaitAnswers(ordersRW, standby.Host())

	c.Nodes[1].Kill()
	c.Nodes[2].Kill()
	harness.Eventually(t, 60*time.Second, "advice without a leader", func() error {
		if out, err := c.RunCLI(0, "failover", "start", "leave", "--reason", "again"); err == nil || !strings.Contains(out, "--break-glass") {
			return errors.New(out)
		}
		return nil
	})
}
