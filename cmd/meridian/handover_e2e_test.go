package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/probes/peertest"
	"github.com/meridian-gtm/meridian/web/api"
)

const ordersRW, ordersRO = "orders-rw.example.com", "orders-ro.example.com"

// tolerantMonitor is the monitor timing of this test. With a stricter one, a replica that misses probes on a loaded
// machine would abort the drill.
const patient = "interval: 1s, timeout: 950ms, fall: 5, rise: 1"

// handoverTest is a Meridian cluster and a real Patroni cluster with one member in each region.
type handover struct {
	*cluster
	t *testing.T
	p *peertest.Patroni
	w *watch
	// seenReports holds the IDs of the reports that earlier steps have matched.
	seen map[string]bool
}

// TestE2EHandover drains, evacuates and kills the region of the primary, and restores it. Each time, writers must end
// up at a primary that accepts writes, and there must be a report.
func TestE2EHandover(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	p := peertest.StartPatroni(t, false)
	c.ready(t)
	v := &handover{cluster: c, t: t, p: p, seen: map[string]bool{}}
	first := p.Members[0]
	v.onDrain("refuse")
	eventually(t, 60*time.Second, "Patroni's members are seen", func() error {
		return errors.Join(c.measured("orders/pg1", "up"), c.measured("orders/pg2", "up"), c.measured("orders/pg3", "up"))
	})
	v.w = c.watchNames(t, ordersRW, ordersRO)
	v.w.settles(ordersRW, first.Host)
	v.w.settles(ordersRO, p.Members[1].Host, p.Members[2].Host)
	v.w.forget()

	if out, err := c.run(0, "drain", "region/"+c.regionOf(first), "--reason", "test"); err == nil || !strings.Contains(out, "promote another server first") {
		t.Errorf("a primary that must not be drained was: %s", out)
	}
	if out, err := c.run(0, "drain", "region/"+c.regionOf(first), "--reason", "test", "--dry-run"); err == nil {
		t.Errorf("the dry run of a refused drain succeeds: %s", out)
	}
	v.onDrain("wait")
	v.waits(first)
	v.onDrain("switchover")
	for range min(runs(), 2) {
		v.drains()
		v.drills()
		v.fails()
	}
	v.w.judge()
}

// regionOf returns the name of a Patroni member's region.
func (c *cluster) regionOf(m *peertest.Member) string { return c.regions[m.Name[2]-'1'].name }

// configurePool declares the pool, with one member in each region and the given onDrain setting.
func (v *handover) onDrain(how string) {
	v.t.Helper()
	var b strings.Builder
	b.WriteString("regions:\n")
	for _, r := range v.regions {
		fmt.Fprintf(&b, "  - {name: %s, place: {iata: %s}}\n", r.name, r.iata)
	}
	fmt.Fprintf(&b, "monitors: [{name: patroni, %s, http: {port: %d, roles: {primary: /primary, replica: \"/replica?lag=1MB\"}}}]\npools:\n  - name: orders\n    monitor: patroni\n    onDrain: %s\n", patient, v.p.API, how)
	if how == "switchover" {
		b.WriteString("    switchover: {patroni: {}}\n")
	}
	b.WriteString("    endpoints:\n")
	for _, m := range v.p.Members {
		fmt.Fprintf(&b, "      - {name: %s, address: %s, region: %s}\n", m.Name, m.Host, v.regionOf(m))
	}
	fmt.Fprintf(&b, "services:\n  - {name: %s, ttl: {max: 3, min: 1}, steer: {pool: orders, role: primary}}\n  - {name: %s, ttl: 3, steer: {pool: orders, role: replica}}\n", ordersRW, ordersRO)
	v.declare(v.t, b.String())
}

// awaitHandover waits until writers go to a new primary that accepts writes, and until there is a new report whose
// title contains title. It returns both.
func (v *handover) ends(old *peertest.Member, title string) (*peertest.Member, api.Report) {
	v.t.Helper()
	now := v.p.AwaitOther(v.t, old)
	v.w.settles(ordersRW, now.Host)
	now.Query(v.t, "CREATE TABLE IF NOT EXISTS written (at timestamptz); INSERT INTO written VALUES (now())")
	var report api.Report
	eventually(v.t, 90*time.Second, "a report of "+title, func() error {
		var list struct{ Items []api.Report }
		if err := v.do(0, http.MethodGet, "/reports", "", nil, &list); err != nil {
			return err
		}
		at := slices.IndexFunc(list.Items, func(r api.Report) bool { return !v.seen[r.Id] && strings.Contains(r.Title, title) })
		if at < 0 {
			return fmt.Errorf("there are %+v", list.Items)
		}
		report = list.Items[at]
		return v.do(0, http.MethodGet, "/reports/"+report.Id, "", nil, &report)
	})
	v.seen[report.Id] = true
	text, _ := json.Marshal(report)
	v.t.Logf("%s\n", text)
	return now, report
}

// awaitPromotion waits for a new primary, checks the report of its promotion, and returns it.
func (v *handover) promoted(old *peertest.Member) (now *peertest.Member) {
	v.t.Helper()
	now, report := v.ends(old, "took over from "+old.Name)
	if report.Result != "promoted" || !strings.Contains(report.Title, now.Name+" took over from "+old.Name) || report.At.Decided.IsZero() || report.At.Closed.IsZero() {
		v.t.Errorf("the report of %s after %s is %+v", now.Name, old.Name, report)
	}
	return now
}

// awaitAllMembers waits until the primary serves writers and both replicas serve readers.
func (v *handover) whole() (primary *peertest.Member) {
	v.t.Helper()
	primary, replicas := v.p.AwaitAll(v.t)
	v.w.settles(ordersRW, primary.Host)
	v.w.settles(ordersRO, replicas[0].Host, replicas[1].Host)
	return primary
}

// awaitAllowed repeats a dry run until it succeeds. Probes see a replica's new timeline later than Patroni does.
func (v *handover) allowed(args ...string) {
	v.t.Helper()
	eventually(v.t, 60*time.Second, strings.Join(args, " "), func() error {
		if out, err := v.run(0, args...); err != nil {
			return fmt.Errorf("%w\n%s", err, out)
		}
		return nil
	})
}

// drainAndSwitchManually drains the primary's region, checks that the drain waits, and then switches over through
// Patroni.
func (v *handover) waits(old *peertest.Member) {
	v.t.Helper()
	region := "region/" + v.regionOf(old)
	if out, err := v.run(0, "drain", region, "--reason", "test"); err != nil {
		v.t.Fatalf("%v\n%s", err, out)
	}
	successor := v.p.Members[1]
	v.w.settles(ordersRO, successor.Host, v.p.Members[2].Host)
	eventually(v.t, 30*time.Second, "the drain waits for a primary", func() error {
		out, err := v.run(0, "get", "primaries")
		if err == nil && !strings.Contains(out, "waiting for a primary") {
			err = errors.New(out)
		}
		return err
	})
	v.w.settles(ordersRW, old.Host)
	v.p.Switchover(v.t, old, successor)
	v.promoted(old)
	v.undrain(region, successor)
}

// undrain lifts the drain, and checks that the primary stays the same.
func (v *handover) undrain(region string, primary *peertest.Member) {
	v.t.Helper()
	if out, err := v.run(0, "undrain", region); err != nil {
		v.t.Fatalf("%v\n%s", err, out)
	}
	if now := v.whole(); now != primary {
		v.t.Errorf("when the drain was lifted the primary went from %s to %s", primary.Name, now.Name)
	}
}

// drainWithSwitchover drains the primary's region, so that Meridian itself requests the switchover.
func (v *handover) drains() {
	v.t.Helper()
	old := v.whole()
	region := "region/" + v.regionOf(old)
	v.allowed("drain", region, "--reason", "test", "--dry-run")
	out, err := v.run(0, "drain", region, "--reason", "test", "--wait")
	if err != nil {
		v.t.Fatalf("%v\n%s", err, out)
	}
	v.t.Logf("%s", out)
	if old.Status("/primary") == http.StatusOK {
		v.t.Errorf("the drain is over, and the primary is still in its region")
	}
	v.undrain(region, v.promoted(old))
}

// evacuateByDrill evacuates the primary's region with a drill.
func (v *handover) drills() {
	v.t.Helper()
	old := v.whole()
	plan := "without-" + v.regionOf(old)
	v.must(v.do(0, http.MethodPut, "/drill-plans/"+plan, "application/json", fmt.Appendf(nil, `{"name":%q,"evacuate":["region/%s"],"hold":"2s"}`, plan, v.regionOf(old)), nil))
	v.allowed("drill", "preflight", plan)
	out, err := v.run(0, "drill", "start", plan, "--reason", "test", "--wait")
	if err != nil {
		v.t.Fatalf("%v\n%s", err, out)
	}
	v.t.Logf("%s", out)
	_, report := v.ends(old, plan)
	if report.Result != "done" || report.WithoutPrimary == "" {
		v.t.Errorf("the report of the drill is %+v", report)
	}
}

// killPrimary kills the primary, waits for the failover, and revives the old primary.
func (v *handover) fails() {
	v.t.Helper()
	old := v.whole()
	old.Kill()
	v.promoted(old)
	old.Revive(v.t)
	v.whole()
}
