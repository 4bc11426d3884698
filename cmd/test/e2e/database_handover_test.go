package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
	"github.com/meridian-gtm/meridian/web/api"
)

const ordersRW, ordersRO = "orders-rw.example.com", "orders-ro.example.com"

// tolerantMonitor is the monitor timing of this test. With a stricter one, a replica that misses probes on a loaded
// machine would abort the drill.
const tolerantMonitor = "interval: 2s, timeout: 1900ms, fall: 5, rise: 1"

// handoverTest is a Meridian cluster and a real Patroni cluster with one member in each region.
type handoverTest struct {
	*harness.Cluster
	t       *testing.T
	patroni *peertest.Patroni
	watch   *answerWatch
	// seenReports holds the IDs of the reports that earlier steps have matched.
	seenReports map[string]bool
}

// TestE2EHandover drains, evacuates and kills the region of the primary, and restores it. Each time, writers must end
// up at a primary that accepts writes, and there must be a report.
func TestE2EHandover(t *testing.T) {
	tier.Long(t, "waits a minute for switchovers of real Patroni")
	t.Parallel()
	c := harness.NewCluster(t)
	p := peertest.StartPatroni(t, false)
	startForDatabases(t, c)
	h := &handoverTest{Cluster: c, t: t, patroni: p, seenReports: map[string]bool{}}
	first := p.Members[0]
	h.configurePool("refuse")
	harness.Eventually(t, 60*time.Second, "Patroni's members are seen", func() error {
		return errors.Join(checkMeasured(c, "orders/pg1", "up"), checkMeasured(c, "orders/pg2", "up"), checkMeasured(c, "orders/pg3", "up"))
	})
	h.watch = watchNames(t, c, ordersRW, ordersRO)
	h.watch.awaitAnswers(ordersRW, first.Host)
	h.watch.awaitAnswers(ordersRO, p.Members[1].Host, p.Members[2].Host)
	h.watch.reset()

	if out, err := c.RunCLI(0, "drain", "region/"+regionOf(c, first), "--reason", "test", "--no-wait"); err == nil || !strings.Contains(out, "promote another server first") {
		t.Errorf("a primary that must not be drained was: %s", out)
	}
	if out, err := c.RunCLI(0, "drain", "region/"+regionOf(c, first), "--reason", "test", "--dry-run"); err == nil {
		t.Errorf("the dry run of a refused drain succeeds: %s", out)
	}
	h.configurePool("wait")
	h.drainAndSwitchManually(first)
	h.configurePool("switchover")
	for range min(harness.E2ERuns(), 2) {
		h.drainWithSwitchover()
		h.evacuateByDrill()
		h.killPrimary()
	}
	h.watch.stopAndVerify()
}

// regionOf returns the name of a Patroni member's region.
func regionOf(c *harness.Cluster, m *peertest.Member) string { return c.Regions[m.Name[2]-'1'].Name }

// configurePool declares the pool, with one member in each region and the given onDrain setting.
func (h *handoverTest) configurePool(how string) {
	h.t.Helper()
	var b strings.Builder
	b.WriteString("regions:\n")
	for _, r := range h.Regions {
		fmt.Fprintf(&b, "  - {name: %s, place: {iata: %s}}\n", r.Name, r.IATA)
	}

	fmt.Fprintf(&b, "monitors: [{name: patroni, %s, http: {port: %d, roles: {primary: /primary, replica: \"/replica?lag=1MB\"}}}]\npools:\n  - name: orders\n    monitor: patroni\n    onDrain: %s\n", tolerantMonitor, h.patroni.API, how)
	if how == "switchover" {
		b.WriteString("    switchover: {patroni: {}}\n")
	}

	b.WriteString("    endpoints:\n")
	for _, m := range h.patroni.Members {
		fmt.Fprintf(&b, "      - {name: %s, address: %s, region: %s}\n", m.Name, m.Host, regionOf(h.Cluster, m))
	}

	fmt.Fprintf(&b, "services:\n  - {name: %s, ttl: {max: 3, min: 1}, steer: {pool: orders, role: primary}}\n  - {name: %s, ttl: 3, steer: {pool: orders, role: replica}}\n", ordersRW, ordersRO)
	mergeConfig(h.t, h.Cluster, b.String())
}

// awaitHandover waits until writers go to a new primary that accepts writes, and until there is a new report whose
// title contains title. It returns both.
func (h *handoverTest) awaitHandover(old *peertest.Member, title string) (*peertest.Member, api.Report) {
	h.t.Helper()
	now := h.patroni.AwaitNewPrimary(h.t, old)
	h.watch.awaitAnswers(ordersRW, now.Host)
	now.Query(h.t, "CREATE TABLE IF NOT EXISTS written (at timestamptz); INSERT INTO written VALUES (now())")
	var report api.Report
	harness.Eventually(h.t, 90*time.Second, "a report of "+title, func() error {
		var list struct{ Items []api.Report }
		if err := h.CallAPI(0, http.MethodGet, "/reports", "", nil, &list); err != nil {
			return err
		}

		at := slices.IndexFunc(list.Items, func(r api.Report) bool { return !h.seenReports[r.Id] && strings.Contains(r.Title, title) })
		if at < 0 {
			return fmt.Errorf("there are %+v", list.Items)
		}

		report = list.Items[at]
		return h.CallAPI(0, http.MethodGet, "/reports/"+report.Id, "", nil, &report)
	})

	h.seenReports[report.Id] = true
	text, _ := json.Marshal(report)
	h.t.Logf("%s\n", text)
	return now, report
}

// awaitPromotion waits for a new primary, checks the report of its promotion, and returns it.
func (h *handoverTest) awaitPromotion(old *peertest.Member) (now *peertest.Member) {
	h.t.Helper()
	now, report := h.awaitHandover(old, "took over from "+old.Name)
	if report.Result != "promoted" || !strings.Contains(report.Title, now.Name+" took over from "+old.Name) || report.At.Decided.IsZero() || report.At.Closed.IsZero() {
		h.t.Errorf("the report of %s after %s is %+v", now.Name, old.Name, report)
	}
	return now
}

// awaitAllMembers waits until the primary serves writers and both replicas serve readers.
func (h *handoverTest) awaitAllMembers() (primary *peertest.Member) {
	h.t.Helper()
	primary, replicas := h.patroni.AwaitAll(h.t)
	h.watch.awaitAnswers(ordersRW, primary.Host)
	h.watch.awaitAnswers(ordersRO, replicas[0].Host, replicas[1].Host)
	return primary
}

// awaitAllowed repeats a dry run until it succeeds. Probes see a replica's new timeline later than Patroni does.
func (h *handoverTest) awaitAllowed(args ...string) {
	h.t.Helper()
	harness.Eventually(h.t, 60*time.Second, strings.Join(args, " "), func() error {
		if out, err := h.RunCLI(0, args...); err != nil {
			return fmt.Errorf("%w\n%s", err, out)
		}
		return nil
	})
}

// drainAndSwitchManually drains the primary's region, checks that the drain waits, and then switches over through
// Patroni.
func (h *handoverTest) drainAndSwitchManually(old *peertest.Member) {
	h.t.Helper()
	region := "region/" + regionOf(h.Cluster, old)
	if out, err := h.RunCLI(0, "drain", region, "--reason", "test"); err == nil || !strings.Contains(out, "until somebody promotes another server") {
		h.t.Fatalf("meridian drain %s: %v, want it to fail because the primary stays:\n%s", region, err, out)
	}

	successor := h.patroni.Members[1]
	h.watch.awaitAnswers(ordersRO, successor.Host, h.patroni.Members[2].Host)
	harness.Eventually(h.t, 30*time.Second, "the drain waits for a primary", func() error {
		out, err := h.RunCLI(0, "get", "primaries")
		if err == nil && !strings.Contains(out, "waiting for a primary") {
			err = errors.New(out)
		}
		return err
	})

	h.watch.awaitAnswers(ordersRW, old.Host)
	h.patroni.Switchover(h.t, old, successor)
	h.awaitPromotion(old)
	h.undrain(region, successor)
}

// undrain lifts the drain, and checks that the primary stays the same.
func (h *handoverTest) undrain(region string, primary *peertest.Member) {
	h.t.Helper()
	if out, err := h.RunCLI(0, "undrain", region); err != nil {
		h.t.Fatalf("meridian undrain %s: %v\n%s", region, err, out)
	}
	if now := h.awaitAllMembers(); now != primary {
		h.t.Errorf("when the drain was lifted the primary went from %s to %s", primary.Name, now.Name)
	}
}

// drainWithSwitchover drains the primary's region, so that Meridian itself requests the switchover.
func (h *handoverTest) drainWithSwitchover() {
	h.t.Helper()
	old := h.awaitAllMembers()
	region := "region/" + regionOf(h.Cluster, old)
	h.awaitAllowed("drain", region, "--reason", "test", "--dry-run")

	out, err := h.RunCLI(0, "drain", region, "--reason", "test")
	if err != nil {
		h.t.Fatalf("meridian drain %s: %v\n%s", region, err, out)
	}

	h.t.Logf("%s", out)
	if old.Status("/primary") == http.StatusOK {
		h.t.Errorf("the drain is over, and the primary is still in its region")
	}
	h.undrain(region, h.awaitPromotion(old))
}

// evacuateByDrill evacuates the primary's region with a drill.
func (h *handoverTest) evacuateByDrill() {
	h.t.Helper()
	old := h.awaitAllMembers()
	plan := "without-" + regionOf(h.Cluster, old)
	h.Must(h.CallAPI(0, http.MethodPut, "/drill-plans/"+plan, "application/json", fmt.Appendf(nil, `{"name":%q,"evacuate":["region/%s"],"hold":"2s"}`, plan, regionOf(h.Cluster, old)), nil))
	h.awaitAllowed("drill", "preflight", plan)

	out, err := h.RunCLI(0, "drill", "start", plan, "--reason", "test")
	if err != nil {
		h.t.Fatalf("meridian drill start %s --wait: %v\n%s", plan, err, out)
	}

	h.t.Logf("%s", out)
	_, report := h.awaitHandover(old, plan)
	if report.Result != "done" {
		h.t.Errorf("the result of the drill is %q, want done", report.Result)
	}

	// Both are empty if the switchover fell between two rounds of probes.
	var primaries api.PrimaryList
	h.Must(h.CallAPI(0, http.MethodGet, "/primaries", "", nil, &primaries))
	if want := primaries.Items[0].WithoutPrimary; report.WithoutPrimary != want {
		h.t.Errorf("the drill reports %q without a primary, and the pool %q", report.WithoutPrimary, want)
	}
}

// killPrimary kills the primary, waits for the failover, and revives the old primary.
func (h *handoverTest) killPrimary() {
	h.t.Helper()
	old := h.awaitAllMembers()
	old.Kill()
	h.awaitPromotion(old)
	old.Revive(h.t)
	h.awaitAllMembers()
}
