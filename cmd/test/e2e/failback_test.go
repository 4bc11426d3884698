package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/docs"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/probes/peertest"
	"github.com/meridian-gtm/meridian/web/api"
)

const failbackConfig = `
monitors:
  - {name: web, %[1]s, http: {port: %[2]s, path: /healthz}}
  - {name: db, %[1]s, postgres: {port: %[3]d, user: postgres, password: {secret: db}, tls: disable, role: observe, maxLag: 30s}}
regions: [{name: us-east, place: {iata: IAD}}, {name: eu-central, place: {iata: FRA}}]
pools:
  - {name: web-old, region: us-east, monitor: web, endpoints: [{name: a, address: %[4]s}]}
  - {name: web-new, region: eu-central, monitor: web, endpoints: [{name: a, address: %[5]s}]}
  - {name: orders, monitor: db, endpoints: [{name: pg1, region: us-east, address: %[4]s}, {name: pg2, region: eu-central, address: %[5]s}]}
services:
  - {name: www.example.com, ttl: 1, steer: {failover: [{pool: web-old}, {pool: web-new}]}}
  - {name: orders-rw.example.com, ttl: 1, steer: {pool: orders, role: primary}}
notifications:
  - {name: ops, webhook: {url: "%[6]s/notices"}}
drillPlans:
  - name: leave
    steps:
      - {name: out, drain: [region/us-east]}
      - {name: promote, webhook: {url: "%[6]s/promote"}}
      - {name: quiet, untilBelow: 1%%}
      - {name: ready, waitFor: "up:pool/orders"}
      - {name: settled, window: true}
`

// An opsServer receives the notifications and the plan's webhook. It answers that once the test has closed promoted.
type opsServer struct {
	asked, promoted chan struct{}

	mu      sync.Mutex
	notices []notification.Notice
}

func (o *opsServer) ServeHTTP(_ http.ResponseWriter, req *http.Request) {
	if req.URL.Path == "/promote" {
		o.asked <- struct{}{}
		<-o.promoted
		return
	}

	var body struct{ Notices []notification.Notice }
	_ = json.NewDecoder(req.Body).Decode(&body) // a notice that is missing fails the test

	o.mu.Lock()
	defer o.mu.Unlock()
	o.notices = append(o.notices, body.Notices...)
}

// find returns the texts of the notices that match.
func (o *opsServer) find(match func(notification.Notice) bool) (texts []string) {
	o.mu.Lock()
	defer o.mu.Unlock()

	for _, v := range o.notices {
		if match(v) {
			texts = append(texts, v.Text)
		}
	}
	return texts
}

// An orderWriter inserts rows into whichever server DNS names, as an application would.
type orderWriter struct {
	mu    sync.Mutex
	acked map[string][]string // the IDs that each address has acknowledged
}

func (w *orderWriter) run(ctx context.Context, t *testing.T, nameserver string, servers map[string]*peertest.PG) {
	for id := 0; ctx.Err() == nil; id++ {
		answer := queryOnce(nameserver, ordersRW)
		if answer.err != nil {
			continue
		}

		address := answer.addresses[0]
		if _, err := servers[address].Try(t, fmt.Sprintf("INSERT INTO orders VALUES (%d)", id)); err == nil {
			w.mu.Lock()
			w.acked[address] = append(w.acked[address], strconv.Itoa(id))
			w.mu.Unlock()
		}
	}
}

// await waits until an address has acknowledged some writes.
func (w *orderWriter) await(t *testing.T, address string) {
	t.Helper()
	harness.Eventually(t, 60*time.Second, "writes reach "+address, func() error {
		w.mu.Lock()
		defer w.mu.Unlock()

		if n := len(w.acked[address]); n < 5 {
			return fmt.Errorf("it has acknowledged %d", n)
		}
		return nil
	})
}

// failbackCommands returns the arguments of the commands in the manual's steps for moving a database back.
func failbackCommands(t *testing.T) (commands [][]string) {
	page, err := fs.ReadFile(docs.Files, "operate/failover.md")
	if err != nil {
		t.Fatal(err)
	}

	_, section, _ := strings.Cut(string(page), "## Move a database back")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, m := range regexp.MustCompile("`meridian ([^`]+)`").FindAllStringSubmatch(section, -1) {
		commands = append(commands, strings.Fields(m[1]))
	}

	if len(commands) != 3 {
		t.Fatalf("the manual has the commands %q, want the three that this test follows", commands)
	}
	return commands
}

// A region is lost with its node and its PostgreSQL primary. A plan moves the writers out, and the manual's steps move them
// back, without a page and without losing a write.
func TestE2EFailback(t *testing.T) {
	tier.Long(t, "waits for a region to fail and return, and rebuilds two databases")
	t.Parallel()

	ops := &opsServer{asked: make(chan struct{}, 10), promoted: make(chan struct{})}
	server := httptest.NewServer(ops)
	t.Cleanup(server.Close)
	answerWebhook := sync.OnceFunc(func() { close(ops.promoted) })
	t.Cleanup(answerWebhook)

	c := harness.NewCluster(t)
	east, west := c.Regions[0], c.Regions[1]
	pg1 := peertest.PostgresAt(t, east.Host(), 0)
	pg1.Query(t, "CREATE TABLE orders (id int)")
	pg2 := pg1.ReplicaAt(t, west.Host(), pg1.Port)

	run := func(args ...string) string {
		t.Helper()
		out, err := c.RunCLI(1, args...)
		if err != nil {
			t.Fatalf("meridian %s: %v\n%s", strings.Join(args, " "), err, out)
		}
		return out
	}
	awaitOutput := func(want string, args ...string) {
		t.Helper()
		harness.Eventually(t, 90*time.Second, fmt.Sprint(args, " says ", want), func() error {
			if out, _ := c.RunCLI(1, args...); !strings.Contains(out, want) {
				return errors.New(out)
			}
			return nil
		})
	}
	awaitUp := func() {
		t.Helper()
		harness.Eventually(t, 60*time.Second, "all servers are up", func() error {
			return errors.Join(checkMeasured(c, "web-old/a", "up"), checkMeasured(c, "web-new/a", "up"), checkMeasured(c, "orders/pg1", "up"), checkMeasured(c, "orders/pg2", "up"))
		})
	}

	startForDatabases(t, c)
	_, port, _ := net.SplitHostPort(east.Addr)
	mergeConfig(t, c, fmt.Sprintf(failbackConfig, tolerantMonitor, port, pg1.Port, east.Host(), west.Host(), server.URL))
	awaitUp()

	c.Nodes[0].Kill()
	pg1.Stop()
	east.Fail(t)
	awaitOutput("meridian failover start leave", "status")

	ctx, stopWriter := context.WithCancel(t.Context())
	var writing sync.WaitGroup
	defer writing.Wait()
	defer stopWriter()

	writer := &orderWriter{acked: map[string][]string{}}
	servers := map[string]*peertest.PG{east.Host(): pg1, west.Host(): pg2} // only their addresses are used
	writing.Go(func() { writer.run(ctx, t, c.Nodes[1].DNSAddr, servers) })

	id := curlDrills(c, 1, "", "", "-d", `{"plan": "leave", "real": true, "reason": "outage"}`).Id
	awaitOutput("the response of its webhook", "failover", "show", id)
	pg2.Promote(t)
	writer.await(t, west.Host())
	answerWebhook()

	curlDrills(c, 1, "/"+id, api.DrillPhaseDone)
	awaitOutput("traffic was not measured", "failover", "show", id)
	awaitOutput("Done: new connections moved in", "drill", "report", id)
	if out, _ := c.RunCLI(1, "status"); strings.Contains(out, "failover start") {
		t.Errorf("after the run, the status still recommends it:\n%s", out)
	}

	commands := failbackCommands(t)
	c.Start(0)
	east.Heal(t)
	pg1 = pg2.ReplicaAt(t, east.Host(), pg2.Port)
	awaitUp()

	began := time.Now()
	if out := run(commands[0]...); !strings.Contains(out, "may be stale") {
		t.Errorf("lifting the failover's drain gave no warning:\n%s", out)
	}

	run(commands[1]...)
	pg2.Stop()
	pg1.Promote(t)
	writer.await(t, east.Host())

	pg1.ReplicaAt(t, west.Host(), pg1.Port)
	awaitUp()
	run(commands[2]...)

	stopWriter()
	writing.Wait()
	stored := strings.Fields(pg1.Query(t, "SELECT id FROM orders"))
	for address, ids := range writer.acked {
		if lost := slices.DeleteFunc(ids, func(id string) bool { return slices.Contains(stored, id) }); len(lost) > 0 {
			t.Errorf("%s acknowledged the writes %v, which are lost", address, lost)
		}
	}

	harness.Eventually(t, 60*time.Second, "the receiver hears of the last step", func() error {
		if ops.find(func(v notification.Notice) bool { return v.What == "lifted" && strings.Contains(v.Text, "pg2") }) == nil {
			return errors.New("it has not")
		}
		return nil
	})

	paged := func(v notification.Notice) bool { return v.Firing && v.Severity == notification.Critical }
	if ops.find(paged) == nil {
		t.Error("the outage paged nobody")
	}
	if pages := ops.find(func(v notification.Notice) bool { return paged(v) && v.At.After(began) }); pages != nil {
		t.Errorf("the failback paged: %q", pages)
	}
	if n := len(ops.asked); n != 1 {
		t.Errorf("the webhook was called %d times, want 1", n)
	}
}
