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
)

// databaseMonitor is the monitor timing of these tests. A loaded machine may miss one probe, but not two.
const databaseMonitor = "interval: 1s, timeout: 800ms, fall: 2, rise: 1"

// TestE2ERoles runs real databases behind three nodes, breaks them in many ways, and checks every answer given
// meanwhile. Writers get the primary, or the last one while there is none. Readers get a live member while there is
// one. No answer is empty.
func TestE2ERoles(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	startForDatabases(t, c)

	// Each kind of database declares its own monitors, pools and services beside the others.
	kinds := map[string]func(*testing.T){
		"mariadb": func(t *testing.T) { testMariaDBRoles(t, c) },
		"redis":   func(t *testing.T) { testRedisRoles(t, c) },
	}
	if tier.IsLong() {
		kinds["patroni"] = func(t *testing.T) { testPatroniRoles(t, c) }
	}

	runTogether(t, kinds)
}

// startForDatabases starts the nodes, and loads the demo zone and the databases' password.
func startForDatabases(t *testing.T, c *harness.Cluster) {
	t.Helper()
	for i := range c.Nodes {
		c.Start(i)
	}
	harness.Eventually(t, 60*time.Second, "three voters", func() error { return c.CheckVoters(3) })
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", harness.DemoZone, nil))
	secret, _ := json.Marshal(map[string]string{"value": peertest.Password})
	c.Must(c.CallAPI(0, http.MethodPut, "/secrets/db", "application/json", secret, nil))
}

// mergeConfig merges a document into the configuration, and retries until the feature level allows it.
func mergeConfig(t *testing.T, c *harness.Cluster, document string) {
	t.Helper()
	harness.Eventually(t, 60*time.Second, "the feature level is raised", func() error {
		err := c.CallAPI(0, http.MethodPut, "/config?merge=true", "application/yaml", []byte(document), nil)
		var refused *harness.HTTPError
		if errors.As(err, &refused) && refused.Status == http.StatusBadRequest {
			t.Fatalf("merging this configuration: %v\n%s", err, document)
		}
		return err
	})
}

// patroniConfig returns a configuration with two pools of the same servers, one probed through Patroni's REST API and
// one through SQL.
func patroniConfig(p *peertest.Patroni) string {
	var endpoints strings.Builder
	for _, m := range p.Members {
		fmt.Fprintf(&endpoints, "{name: %s, address: %s}, ", m.Name, m.Host)
	}

	return fmt.Sprintf(`monitors:
  - {name: patroni, %[1]s, http: {port: %[2]d, roles: {primary: /primary, replica: "/replica?lag=1MB"}}}
  - {name: postgres, %[1]s, postgres: {port: %[3]d, user: postgres, password: {secret: db}, tls: disable, role: observe, maxLag: 3s}}
pools:
  - {name: orders, monitor: patroni, endpoints: [%[4]s]}
  - {name: orders-sql, monitor: postgres, endpoints: [%[4]s]}
services:
  - {name: orders-rw.example.com, ttl: 5, steer: {pool: orders, role: primary}}
  - {name: orders-ro.example.com, ttl: 5, steer: {pool: orders, role: replica}}
  - {name: sql-rw.example.com, ttl: 5, steer: {pool: orders-sql, role: primary}}
  - {name: sql-ro.example.com, ttl: 5, steer: {pool: orders-sql, role: replica}}
`, databaseMonitor, p.API, p.Port, endpoints.String())
}

// testPatroniRoles takes a Patroni cluster through a switchover, lag, a crash, a split brain and a partition.
func testPatroniRoles(t *testing.T, c *harness.Cluster) {
	p := peertest.StartPatroni(t, false)
	pg1 := p.Members[0]
	pg2 := p.Members[1]
	pg3 := p.Members[2]
	pg1.Query(t, "CREATE TABLE filler (t text)")
	mergeConfig(t, c, patroniConfig(p))
	writers := []string{"orders-rw.example.com", "sql-rw.example.com"}
	readers := []string{"orders-ro.example.com", "sql-ro.example.com"}
	all := func(fn func(name string), names []string) {
		for _, name := range names {
			fn(name)
		}
	}
	var w *answerWatch
	var primaries []string
	state := func(step string, primary *peertest.Member, replicas ...*peertest.Member) {
		t.Helper()
		t.Log(time.Now().Format(time.StampMilli), step)
		if len(primaries) == 0 || primaries[len(primaries)-1] != primary.Host {
			primaries = append(primaries, primary.Host)
		}

		all(func(name string) { w.awaitAnswers(name, primary.Host) }, writers)
		var hosts []string
		for _, m := range replicas {
			hosts = append(hosts, m.Host)
		}
		all(func(name string) { w.awaitAnswers(name, hosts...) }, readers)
	}
	w = watchNames(t, c, append(writers, readers...)...)
	all(func(name string) { w.awaitAnswers(name, pg1.Host) }, writers)
	w.reset()
	state("all is well", pg1, pg2, pg3)

	p.Switchover(t, pg1, pg2)
	state("switched over by hand", pg2, pg1, pg3)

	pg3.Lag(t, true)
	pg2.Query(t, "INSERT INTO filler SELECT md5(i::text) FROM generate_series(1, 40000) i")
	state("one replica lags", pg2, pg1)
	pg1.Lag(t, true)
	pg2.Query(t, "INSERT INTO filler SELECT md5(i::text) FROM generate_series(1, 40000) i")
	state("both lag, which is no reason to send everybody to the primary", pg2, pg1, pg3)
	pg1.Lag(t, false)
	pg3.Lag(t, false)

	pg2.Kill()
	second := p.AwaitNewPrimary(t, pg2)
	state("the machine of the primary died", second, thirdMember(p, pg2, second))
	all(func(name string) { w.awaitAbsence(name, pg2.Host) }, readers)
	w.endAbsence(pg2.Host)
	pg2.Revive(t)

	second.KillPatroni() // its server keeps accepting writes, unfenced
	third := p.AwaitNewPrimary(t, second)
	state("Patroni died alone, and there are two primaries", third, thirdMember(p, second, third))
	if got := second.Query(t, "SELECT pg_is_in_recovery()"); got != "f" {
		t.Errorf("%s is no primary any more (%s): there are not two", second.Name, got)
	}
	second.Revive(t)

	second.AwaitReplica(t) // or Patroni might promote it again, without the writes that the third has confirmed
	thirdMember(p, second, third).AwaitReplica(t)
	third.Freeze()
	fourth := p.AwaitNewPrimary(t, third)
	state("the primary is cut off", fourth, thirdMember(p, third, fourth))
	all(func(name string) { w.awaitAbsence(name, third.Host) }, readers)
	w.endAbsence(third.Host)
	third.Thaw() // it briefly knows of no other primary, and Patroni may promote it again
	last, replicas := p.AwaitAll(t)
	state("it is back", last, replicas...)

	w.stopAndVerify()
	all(func(name string) { w.assertSequence(name, primaries) }, writers)
}

// thirdMember returns the member that is neither a nor b.
func thirdMember(p *peertest.Patroni, a, b *peertest.Member) *peertest.Member {
	return p.Members[slices.IndexFunc(p.Members, func(m *peertest.Member) bool { return m != a && m != b })]
}

// checkMeasured returns nil if the first node's measured status of an endpoint is want.
func checkMeasured(c *harness.Cluster, endpoint, want string) error {
	var h struct{ Measured string }
	if err := c.CallAPI(0, http.MethodGet, "/health/"+endpoint, "", nil, &h); err != nil {
		return err
	}
	if h.Measured != want {
		return fmt.Errorf("%s is %s, want %s", endpoint, h.Measured, want)
	}
	return nil
}

// testMariaDBRoles tests a group without a cluster manager: an operator promotes a replica, and the old primary accepts
// writes again when it returns.
func testMariaDBRoles(t *testing.T, c *harness.Cluster) {
	group := peertest.StartMariaDB(t)
	sql1 := group[0]
	sql2 := group[1]
	sql3 := group[2]
	mergeConfig(t, c, fmt.Sprintf(`monitors:
  - {name: shop, %s, mysql: {port: %d, user: %s, password: {secret: db}, tls: disable, role: observe, maxLag: 2s}}
pools:
  - {name: shop, monitor: shop, endpoints: [{name: sql1, address: %s}, {name: sql2, address: %s}, {name: sql3, address: %s}]}
services:
  - {name: shop-rw.example.com, ttl: 5, steer: {pool: shop, role: primary}}
  - {name: shop-ro.example.com, ttl: 5, steer: {pool: shop, role: replica}}
`, databaseMonitor, sql1.Port, peertest.MariaDBUser, sql1.Host, sql2.Host, sql3.Host))
	const writers, readers = "shop-rw.example.com", "shop-ro.example.com"
	w := watchNames(t, c, writers, readers)
	w.awaitAnswers(writers, sql1.Host)
	w.reset()
	w.awaitAnswers(readers, sql2.Host, sql3.Host)

	sql3.Lag(t)
	sql1.Query(t, "INSERT INTO shop.orders VALUES (1)")
	w.awaitAnswers(readers, sql2.Host)
	sql3.Follow(t, sql1)
	w.awaitAnswers(readers, sql2.Host, sql3.Host)

	sql1.Kill()
	harness.Eventually(t, 60*time.Second, "the death is seen", func() error { return checkMeasured(c, "shop/sql1", "down") })
	w.awaitAnswers(writers, sql1.Host)
	w.awaitAnswers(readers, sql2.Host, sql3.Host)
	sql2.Promote(t)
	sql3.Follow(t, sql2)
	w.awaitAnswers(writers, sql2.Host)
	w.awaitAnswers(readers, sql3.Host)

	sql1.Revive(t) // it knows of no other primary, and accepts writes
	harness.Eventually(t, 60*time.Second, "it is seen", func() error { return checkMeasured(c, "shop/sql1", "up") })
	w.awaitAnswers(writers, sql2.Host)
	sql1.Follow(t, sql2)
	w.awaitAnswers(readers, sql1.Host, sql3.Host)
	w.stopAndVerify()
	w.assertSequence(writers, []string{sql1.Host, sql2.Host})
}

// testRedisRoles tests a group with Sentinels. The old primary returns as a primary, and they demote it after ten
// seconds.
func testRedisRoles(t *testing.T, c *harness.Cluster) {
	s := peertest.StartRedis(t, "cache")
	first := s.Members[0]
	var endpoints strings.Builder
	for _, r := range s.Members {
		fmt.Fprintf(&endpoints, "{name: %s, address: %s}, ", r.Name, r.Host)
	}
	mergeConfig(t, c, fmt.Sprintf(`monitors:
  - {name: cache, %s, redis: {port: %d, password: {secret: db}, tls: disable, role: observe, sentinels: {master: cache, password: {secret: db}, addresses: ["%s"]}}}
pools:
  - {name: cache, monitor: cache, endpoints: [%s]}
services:
  - {name: cache-rw.example.com, ttl: 5, steer: {pool: cache, role: primary}}
  - {name: cache-ro.example.com, ttl: 5, steer: {pool: cache, role: replica}}
`, databaseMonitor, s.Port, strings.Join(s.Addresses, `", "`), endpoints.String()))
	const writers, readers = "cache-rw.example.com", "cache-ro.example.com"
	others := func(primary *peertest.Redis) (hosts []string) {
		for _, r := range s.Members {
			if r != primary {
				hosts = append(hosts, r.Host)
			}
		}
		return hosts
	}
	w := watchNames(t, c, writers, readers)
	w.awaitAnswers(writers, first.Host)
	w.reset()
	w.awaitAnswers(readers, others(first)...)

	second := s.Switchover(t)
	w.awaitAnswers(writers, second.Host)
	w.awaitAnswers(readers, others(second)...)

	second.Kill()
	third := s.AwaitNewPrimary(t, second)
	w.awaitAnswers(writers, third.Host)
	w.awaitAbsence(readers, second.Host)
	w.endAbsence(second.Host)
	second.Revive(t)
	second.AwaitLink(t)
	w.awaitAnswers(readers, others(third)...)
	w.stopAndVerify()
	w.assertSequence(writers, []string{first.Host, second.Host, third.Host})
}
