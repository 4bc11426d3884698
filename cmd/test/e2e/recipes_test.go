package e2e

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// Client subnets of the first two test regions.
const inVirginia, inFrankfurt = "8.8.8.0/24", "91.10.0.0/24"

// newRecipeEnv starts a cluster that trusts the mock servers' certificate, and resolves external names through the
// given resolver.
func newRecipeEnv(t *testing.T, external *fakeResolver) *recipeEnv {
	t.Helper()
	env := &recipeEnv{Cluster: harness.NewCluster(t)}
	for i := range 60 {
		env.hosts = append(env.hosts, fmt.Sprintf("127.%d.250.%d", 100+os.Getpid()%100, i+1))
	}

	names := append([]string{"example.com", "*.example.com", "*.abcdef.us-east-1.rds.amazonaws.com", "*.abcdef.eu-central-1.rds.amazonaws.com"}, env.hosts...)
	env.certFile, env.keyFile = env.WriteSelfSignedCert(names...)
	var err error
	env.certificate, err = tls.LoadX509KeyPair(env.certFile, env.keyFile)
	env.Must(err)

	for _, p := range env.Nodes {
		p.Env = []string{"SSL_CERT_FILE=" + env.certFile}
		text, err := os.ReadFile(p.ConfigFile)
		env.Must(err)
		env.Must(os.WriteFile(p.ConfigFile, []byte(strings.Replace(string(text), "probing: {", fmt.Sprintf("probing: {resolvers: [%q], ", external.addr), 1)), 0o600))
	}

	startForDatabases(t, env.Cluster)
	authority, err := os.ReadFile(env.certFile)
	env.Must(err)
	for _, name := range []string{"ring-ca", "roach-ca", "rds"} {
		putSecret(env.Cluster, name, string(authority))
	}

	for _, name := range []string{"ledger", "billing", "orders", "ring", "sessions"} {
		putSecret(env.Cluster, name, peertest.Password)
	}
	return env
}

// runningRecipe is a recipe whose configuration is loaded, with the checks for its rehearsal and its failures.
type runningRecipe struct {
	page           string
	checkRehearsal func(t *testing.T) // checks the answers after the rehearsal, and loads what had to wait for it; may be nil
	testFailures   func(t *testing.T) // breaks servers and checks the answers; nil if another recipe covers that
}

// TestE2ERecipes loads each recipe of docs/recipes, runs its rehearsal, and causes the failures that its page
// describes.
func TestE2ERecipes(t *testing.T) {
	t.Parallel()
	external := newFakeResolver(t)
	env := newRecipeEnv(t, external)

	// Recipes that refuse drains come last.
	recipes := []func(t *testing.T) []runningRecipe{env.startDistributedSQL, env.startObjectStores, env.startCircuitBreaker, func(t *testing.T) []runningRecipe { return env.startTwoClouds(t, external) }, env.startRings}
	if tier.IsLong() {
		recipes = append(recipes, env.startPatroniRecipes, env.startSessions, func(t *testing.T) []runningRecipe { return env.startPostgresRecipes(t, external) })
	}

	var served []runningRecipe
	for _, start := range recipes {
		for _, d := range start(t) {
			env.rehearse(t, d.page)
			if d.checkRehearsal != nil {
				d.checkRehearsal(t)
			}
			env.liftControls(t)
			served = append(served, d)
		}
	}

	failures := map[string]func(*testing.T){}
	for _, d := range served {
		if d.testFailures != nil {
			failures[d.page] = d.testFailures
		}
	}

	runTogether(t, failures)
}

// putSecret stores a secret in the cluster.
func putSecret(c *harness.Cluster, name, value string) {
	c.T.Helper()
	body, _ := json.Marshal(map[string]string{"value": value})
	c.Must(c.CallAPI(0, http.MethodPut, "/secrets/"+name, "application/json", body, nil))
}

// startDistributedSQL starts the recipe with mocks of CockroachDB's health endpoint.
func (env *recipeEnv) startDistributedSQL(t *testing.T) []runningRecipe {
	const ready = "/health?ready=1"
	us := []string{"192.0.2.81", "192.0.2.82"}
	eu := []string{"198.51.100.81", "198.51.100.82"}
	ap := []string{"203.0.113.81", "203.0.113.82"}
	s := env.startMockSites(t, true, append(append(us, eu...), ap...), ready)
	mergeConfig(t, env.Cluster, recipeConfig(t, "distributed-sql", s.hosts, map[int]int{8080: s.port}))
	env.awaitPoolsUp(t, "roach-us", "roach-eu", "roach-ap")
	env.awaitAnswers(t, "sql.example.com", inVirginia, s.hosts[us[0]], s.hosts[us[1]])
	inEurope := func(t *testing.T) { env.awaitAnswers(t, "sql.example.com", inVirginia, s.hosts[eu[0]], s.hosts[eu[1]]) }
	return []runningRecipe{{"distributed-sql", inEurope, func(t *testing.T) {
		env.awaitAnswers(t, "sql.example.com", inVirginia, s.hosts[us[0]], s.hosts[us[1]])
		s.at[us[0]].setStatus(ready, http.StatusServiceUnavailable)
		env.awaitAnswers(t, "sql.example.com", inVirginia, s.hosts[us[1]])
		s.at[us[1]].setStatus(ready, http.StatusServiceUnavailable)
		inEurope(t)
		for _, m := range s.at {
			m.setStatus(ready, http.StatusServiceUnavailable)
		}
		env.awaitAnswers(t, "sql.example.com", inVirginia, s.hosts[us[0]], s.hosts[us[1]])
	}}}
}

// startObjectStores starts the recipe with mocks of MinIO's health endpoints.
func (env *recipeEnv) startObjectStores(t *testing.T) []runningRecipe {
	const us, eu, writes = "192.0.2.91", "198.51.100.91", "/minio/health/cluster"
	s := env.startMockSites(t, true, []string{us, eu}, writes, writes+"/read")
	mergeConfig(t, env.Cluster, recipeConfig(t, "object-stores", s.hosts, map[int]int{9000: s.port}))
	env.awaitPoolsUp(t, "store-us", "store-eu", "files-us", "files-eu")
	env.awaitAnswers(t, "s3.example.com", inVirginia, s.hosts[us])

	return []runningRecipe{{"object-stores", func(t *testing.T) { env.awaitAnswers(t, "s3.example.com", inVirginia, s.hosts[eu]) }, func(t *testing.T) {
		env.awaitAnswers(t, "s3.example.com", inVirginia, s.hosts[us])
		s.at[us].setStatus(writes, http.StatusServiceUnavailable)
		env.awaitAnswers(t, "s3.example.com", inVirginia, s.hosts[eu])
		env.awaitAnswers(t, "files.example.com", inVirginia, s.hosts[us])
		s.at[us].server.Close()
		env.awaitAnswers(t, "files.example.com", inVirginia, s.hosts[eu])
	}}}
}

// startCircuitBreaker starts the recipe with mocks of a service that becomes slow.
func (env *recipeEnv) startCircuitBreaker(t *testing.T) []runningRecipe {
	a := "192.0.2.111"
	b := "192.0.2.112"
	c := "192.0.2.113"
	cache := "198.51.100.111"
	s := env.startMockSites(t, false, []string{a, b, c}, "/healthz")
	s.hosts[cache] = env.takeHost(t)
	mergeConfig(t, env.Cluster, recipeConfig(t, "circuit-breaker", s.hosts, map[int]int{8080: s.port}))
	env.awaitPoolsUp(t, "search")
	env.awaitAnswers(t, "search.example.com", inVirginia, s.hosts[a], s.hosts[b], s.hosts[c])
	fallback := func(t *testing.T) { env.awaitAnswers(t, "search.example.com", inVirginia, s.hosts[cache]) }
	return []runningRecipe{{"circuit-breaker", fallback, func(t *testing.T) {
		env.awaitAnswers(t, "search.example.com", inVirginia, s.hosts[a], s.hosts[b], s.hosts[c])
		s.at[a].setDelay(time.Minute)
		env.awaitAnswers(t, "search.example.com", inVirginia, s.hosts[b], s.hosts[c])
		s.at[b].setDelay(time.Minute)
		fallback(t)
	}}}
}

// startTwoClouds starts the recipe with mocks of two load balancers, one behind a host name whose address changes.
func (env *recipeEnv) startTwoClouds(t *testing.T, external *fakeResolver) []runningRecipe {
	const aws, moved, gcp, lb = "192.0.2.101", "192.0.2.102", "203.0.113.101", "shop-1234.us-east-1.elb.amazonaws.com."
	s := env.startMockSites(t, true, []string{aws, moved, gcp}, "/healthz")
	external.set(lb, "5 A "+s.hosts[aws])
	mergeConfig(t, env.Cluster, recipeConfig(t, "two-clouds", s.hosts, map[int]int{443: s.port}))
	env.awaitPoolsUp(t, "shop-aws", "shop-gcp")
	env.awaitAnswers(t, "example.com", inVirginia, s.hosts[aws], s.hosts[gcp])
	oneCloud := func(t *testing.T) { env.awaitAnswers(t, "example.com", inVirginia, s.hosts[gcp]) }
	return []runningRecipe{{"two-clouds", oneCloud, func(t *testing.T) {
		env.awaitAnswers(t, "example.com", inVirginia, s.hosts[aws], s.hosts[gcp])
		external.set(lb, "5 A "+s.hosts[moved])
		env.awaitAnswers(t, "example.com", inVirginia, s.hosts[moved], s.hosts[gcp])
		s.at[moved].setStatus("/healthz", http.StatusServiceUnavailable)
		oneCloud(t)
	}}}
}

// startRings starts the recipe with mocks of Cassandra.
func (env *recipeEnv) startRings(t *testing.T) []runningRecipe {
	us := []string{"192.0.2.71", "192.0.2.72", "192.0.2.73"}
	eu := []string{"198.51.100.71", "198.51.100.72", "198.51.100.73"}
	hosts := map[string]string{}
	stop := map[string]func(){}
	port := 0
	for _, a := range append(us, eu...) {
		hosts[a] = env.takeHost(t)
		if port == 0 {
			_, p, _ := net.SplitHostPort(harness.FreeAddr(t, hosts[a]))
			port, _ = strconv.Atoi(p)
		}

		l, err := tls.Listen("tcp", net.JoinHostPort(hosts[a], strconv.Itoa(port)), &tls.Config{Certificates: []tls.Certificate{env.certificate}})
		if err != nil {
			t.Fatal(err)
		}

		stop[a] = func() { l.Close() }
		t.Cleanup(stop[a])

		go func() {
			for {
				c, err := l.Accept()
				if err != nil {
					return
				}
				go mockCassandra(c)
			}
		}()
	}

	mergeConfig(t, env.Cluster, recipeConfig(t, "rings", hosts, map[int]int{9042: port}))
	env.awaitPoolsUp(t, "ring-us", "ring-eu")
	return []runningRecipe{{"rings", nil, func(t *testing.T) {
		env.awaitAnswers(t, "ring.example.com", inVirginia, hosts[us[0]], hosts[us[1]], hosts[us[2]])
		stop[us[0]]()
		env.awaitAnswers(t, "ring.example.com", inVirginia, hosts[us[1]], hosts[us[2]])
		stop[us[1]]()
		env.awaitAnswers(t, "ring.example.com", inVirginia, hosts[eu[0]], hosts[eu[1]], hosts[eu[2]])
	}}}
}

// mockCassandra answers each frame as a Cassandra node without authentication does.
func mockCassandra(c net.Conn) {
	defer c.Close()

	head := make([]byte, 9) // version, flags, stream (2), opcode, length (4)
	for {
		if _, err := io.ReadFull(c, head); err != nil {
			return
		}

		length := int64(head[5])<<24 | int64(head[6])<<16 | int64(head[7])<<8 | int64(head[8])
		if _, err := io.CopyN(io.Discard, c, length); err != nil {
			return
		}

		answer := []byte{0x84, 0, head[2], head[3], 2, 0, 0, 0, 0} // READY
		if head[4] == 7 {                                          // QUERY
			answer = []byte{0x84, 0, head[2], head[3], 8, 0, 0, 0, 4, 0, 0, 0, 1} // a result without rows
		}
		_, _ = c.Write(answer)
	}
}

// startPostgresRecipes starts two recipes with a real primary and replica. It emulates an RDS failover by changing a
// host name's address and promoting the replica.
func (env *recipeEnv) startPostgresRecipes(t *testing.T, external *fakeResolver) []runningRecipe {
	const rds, copied = "billing.abcdef.us-east-1.rds.amazonaws.com.", "billing-copy.abcdef.eu-central-1.rds.amazonaws.com."
	a := env.takeHost(t)
	standby := env.takeHost(t)
	b := env.takeHost(t)
	port := peertest.CommonPort(t, []string{a, standby, b})
	certificate, key := env.postgresTLSFiles(t)
	primary := peertest.PostgresAt(t, a, port, "-c", "listen_addresses="+strings.Join([]string{a, standby}, ","), "-c", "ssl=on", "-c", "ssl_cert_file="+certificate, "-c", "ssl_key_file="+key)
	primary.Query(t, "CREATE USER meridian PASSWORD '"+peertest.Password+"' IN ROLE pg_monitor")
	replica := primary.ReplicaAt(t, b, port, "-c", "listen_addresses="+b)
	external.set(rds, "5 A "+a)
	external.set(copied, "5 A "+b)
	ports := map[int]int{5432: port}
	mergeConfig(t, env.Cluster, recipeConfig(t, "read-replicas", map[string]string{"192.0.2.31": a, "198.51.100.31": b}, ports))
	mergeConfig(t, env.Cluster, recipeConfig(t, "active-passive", nil, ports))
	const billing, writers, readers, fresh = "billing-db.example.com", "ledger-rw.example.com", "ledger-ro.example.com", "ledger-fresh.example.com"
	env.awaitPoolsUp(t, "ledger", "billing")
	env.awaitAnswers(t, billing, inVirginia, a)

	return []runningRecipe{{"read-replicas", nil, nil}, {"active-passive", nil, func(t *testing.T) { // covers both recipes, which share their servers
		external.set(rds, "5 A "+standby)
		env.awaitAnswers(t, billing, inVirginia, standby)
		env.awaitAnswers(t, writers, inVirginia, a)
		env.awaitAnswers(t, readers, inVirginia, b)
		env.awaitAnswers(t, fresh, inVirginia, b)
		primary.Stop()
		harness.Eventually(t, 60*time.Second, "the death is seen", func() error {
			return errors.Join(checkMeasured(env.Cluster, "ledger/a", "down"), checkMeasured(env.Cluster, "billing/main", "down"))
		})
		env.awaitAnswers(t, writers, inVirginia, a)
		env.awaitAnswers(t, billing, inVirginia, standby)
		env.awaitAnswers(t, readers, inVirginia, b)
		replica.Promote(t)

		for _, name := range []string{writers, readers, fresh, billing} {
			env.awaitAnswers(t, name, inVirginia, b)
		}
	}}}
}

// startPatroniRecipes starts two recipes with a real Patroni cluster, and poolers in two regions that reach its primary
// through HAProxy.
func (env *recipeEnv) startPatroniRecipes(t *testing.T) []runningRecipe {
	const us, eu, pooled = "192.0.2.61", "198.51.100.61", "orders.example.com"
	p := peertest.StartPatroni(t, false)
	first := p.Members[0]
	members := map[string]string{"192.0.2.21": p.Members[0].Host, "198.51.100.21": p.Members[1].Host, "203.0.113.21": p.Members[2].Host}
	mergeConfig(t, env.Cluster, recipeConfig(t, "patroni", members, map[int]int{8008: p.API}))
	first.Query(t, "CREATE USER meridian PASSWORD '"+peertest.Password+"'")
	first.Query(t, "CREATE DATABASE orders")
	hosts := map[string]string{us: env.takeHost(t), eu: env.takeHost(t)}
	port, toPrimary := peertest.CommonPort(t, []string{hosts[us], hosts[eu]}), p.HAProxy(t)
	certificate, key := env.postgresTLSFiles(t)
	stop := peertest.PgBouncer(t, hosts[us], port, peertest.Host, toPrimary, certificate, key)
	peertest.PgBouncer(t, hosts[eu], port, peertest.Host, toPrimary, certificate, key)
	env.awaitPoolsUp(t, "orders")
	env.awaitAnswers(t, ordersRW, inVirginia, first.Host)
	env.awaitAnswers(t, ordersRO, inVirginia, p.Members[1].Host, p.Members[2].Host)
	handedOver := func(t *testing.T) {
		env.awaitAnswers(t, ordersRW, inVirginia, p.AwaitNewPrimary(t, first).Host)

		// The poolers fail during a switchover and for some seconds after it, so its drain would have reported an outage.
		mergeConfig(t, env.Cluster, recipeConfig(t, "poolers", hosts, map[int]int{6432: port}))
		env.awaitPoolsUp(t, "pooler-us", "pooler-eu")
	}
	return []runningRecipe{{"patroni", handedOver, func(t *testing.T) {
		old, _ := p.AwaitAll(t)
		old.Kill()
		now := p.AwaitNewPrimary(t, old)
		env.awaitAnswers(t, ordersRW, inVirginia, now.Host)
		env.awaitAnswers(t, ordersRO, inVirginia, thirdMember(p, old, now).Host)
	}}, {"poolers", nil, func(t *testing.T) {
		env.awaitAnswers(t, pooled, inVirginia, hosts[us])
		stop()
		env.awaitAnswers(t, pooled, inVirginia, hosts[eu])
	}}}
}

// startSessions starts the recipe with mock web servers, and a real Redis with Sentinels.
func (env *recipeEnv) startSessions(t *testing.T) []runningRecipe {
	const us, eu, app, sessions = "192.0.2.11", "198.51.100.11", "app.example.com", "sessions.example.com"
	s := env.startMockSites(t, false, []string{us, eu}, "/healthz")
	r := peertest.StartRedis(t, "sessions")
	for i, address := range []string{"192.0.2.41", "198.51.100.41", "203.0.113.41"} {
		s.hosts[address] = r.Members[i].Host
	}

	_, text, _ := net.SplitHostPort(r.Addresses[0])
	port, _ := strconv.Atoi(text)
	mergeConfig(t, env.Cluster, recipeConfig(t, "sessions", s.hosts, map[int]int{8080: s.port, 6379: r.Port, 26379: port}))
	env.awaitPoolsUp(t, "app-us", "app-eu", "sessions")
	env.awaitAnswers(t, sessions, inVirginia, r.Members[0].Host)
	inEurope := func(t *testing.T) { env.awaitAnswers(t, app, inVirginia, s.hosts[eu]) }
	return []runningRecipe{{"sessions", inEurope, func(t *testing.T) {
		env.awaitAnswers(t, app, inVirginia, s.hosts[us])
		s.at[us].server.Close()
		inEurope(t)
		old := r.Primary(t)
		old.Kill()
		env.awaitAnswers(t, sessions, inVirginia, r.AwaitNewPrimary(t, old).Host)
	}}}
}

// postgresTLSFiles returns copies of the certificate and its key that PostgreSQL's user owns.
func (env *recipeEnv) postgresTLSFiles(t *testing.T) (certificate, key string) {
	t.Helper()
	var files [2]string
	for i, name := range []string{env.certFile, env.keyFile} {
		text, err := os.ReadFile(name)
		env.Must(err)
		files[i] = peertest.PrivateFile(t, "postgres", string(text))
	}
	return files[0], files[1]
}
