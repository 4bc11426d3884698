package main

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

	"github.com/meridian-gtm/meridian/probes/peertest"
)

// Client subnets of the first two test regions.
const inVirginia, inFrankfurt = "8.8.8.0/24", "91.10.0.0/24"

// newRecipeEnv starts a cluster that trusts the mock servers' certificate, and resolves external names through the
// given resolver.
func newKitchen(t *testing.T, foreign *foreignDNS) *kitchen {
	t.Helper()
	k := &kitchen{cluster: newCluster(t)}
	for i := range 60 {
		k.hosts = append(k.hosts, fmt.Sprintf("127.%d.250.%d", 100+os.Getpid()%100, i+1))
	}
	names := append([]string{"example.com", "*.example.com", "*.abcdef.us-east-1.rds.amazonaws.com", "*.abcdef.eu-central-1.rds.amazonaws.com"}, k.hosts...)
	k.certFile, k.keyFile = k.selfSigned(names...)
	var err error
	k.certificate, err = tls.LoadX509KeyPair(k.certFile, k.keyFile)
	k.must(err)
	for _, p := range k.nodes {
		p.env = []string{"SSL_CERT_FILE=" + k.certFile}
		text, err := os.ReadFile(p.config)
		k.must(err)
		k.must(os.WriteFile(p.config, []byte(strings.Replace(string(text), "probing: {", fmt.Sprintf("probing: {resolvers: [%q], ", foreign.addr), 1)), 0o600))
	}
	k.ready(t)
	authority, err := os.ReadFile(k.certFile)
	k.must(err)
	for _, name := range []string{"ring-ca", "roach-ca", "rds"} {
		k.secret(name, string(authority))
	}
	for _, name := range []string{"ledger", "billing", "orders", "ring", "sessions"} {
		k.secret(name, peertest.Password)
	}
	return k
}

// runningRecipe is a recipe whose configuration is loaded, with the checks for its rehearsal and its failures.
type dish struct {
	page      string
	rehearsed func(t *testing.T) // checks the answers after the rehearsal; nil if they do not change
	fails     func(t *testing.T) // breaks servers and checks the answers; nil if another recipe covers that
}

// TestE2ERecipes loads each recipe of docs/recipes, runs its rehearsal, and causes the failures that its page
// describes.
func TestE2ERecipes(t *testing.T) {
	t.Parallel()
	foreign := newForeignDNS(t)
	k := newKitchen(t, foreign)
	// Recipes that refuse drains come last.
	recipes := []func(t *testing.T) []dish{k.distributedSQL, k.objectStores, k.circuitBreaker, func(t *testing.T) []dish { return k.twoClouds(t, foreign) }, k.rings}
	if runs() > 1 {
		recipes = append(recipes, k.patroniRecipes, k.sessions, func(t *testing.T) []dish { return k.postgresRecipes(t, foreign) })
	}
	var served []dish
	for _, start := range recipes {
		for _, d := range start(t) {
			k.rehearse(t, d.page)
			if d.rehearsed != nil {
				d.rehearsed(t)
			}
			k.undone(t)
			served = append(served, d)
		}
	}
	for _, d := range served {
		if d.fails != nil {
			t.Run(d.page, func(t *testing.T) { t.Parallel(); d.fails(t) })
		}
	}
}

// putSecret stores a secret in the cluster.
func (c *cluster) secret(name, value string) {
	c.t.Helper()
	body, _ := json.Marshal(map[string]string{"value": value})
	c.must(c.do(0, http.MethodPut, "/secrets/"+name, "application/json", body, nil))
}

// startDistributedSQL starts the recipe with mocks of CockroachDB's health endpoint.
func (k *kitchen) distributedSQL(t *testing.T) []dish {
	const ready = "/health?ready=1"
	us, eu, ap := []string{"192.0.2.81", "192.0.2.82"}, []string{"198.51.100.81", "198.51.100.82"}, []string{"203.0.113.81", "203.0.113.82"}
	s := k.mockSites(t, true, append(append(us, eu...), ap...), ready)
	k.declare(t, recipe(t, "distributed-sql", s.hosts, map[int]int{8080: s.port}))
	k.up(t, "roach-us", "roach-eu", "roach-ap")
	k.becomes(t, "sql.example.com", inVirginia, s.hosts[us[0]], s.hosts[us[1]])
	inEurope := func(t *testing.T) { k.becomes(t, "sql.example.com", inVirginia, s.hosts[eu[0]], s.hosts[eu[1]]) }
	return []dish{{"distributed-sql", inEurope, func(t *testing.T) {
		k.becomes(t, "sql.example.com", inVirginia, s.hosts[us[0]], s.hosts[us[1]])
		s.at[us[0]].says(ready, http.StatusServiceUnavailable)
		k.becomes(t, "sql.example.com", inVirginia, s.hosts[us[1]])
		s.at[us[1]].says(ready, http.StatusServiceUnavailable)
		inEurope(t)
		for _, m := range s.at {
			m.says(ready, http.StatusServiceUnavailable)
		}
		k.becomes(t, "sql.example.com", inVirginia, s.hosts[us[0]], s.hosts[us[1]])
	}}}
}

// startObjectStores starts the recipe with mocks of MinIO's health endpoints.
func (k *kitchen) objectStores(t *testing.T) []dish {
	const us, eu, writes = "192.0.2.91", "198.51.100.91", "/minio/health/cluster"
	s := k.mockSites(t, true, []string{us, eu}, writes, writes+"/read")
	k.declare(t, recipe(t, "object-stores", s.hosts, map[int]int{9000: s.port}))
	k.up(t, "store-us", "store-eu", "files-us", "files-eu")
	k.becomes(t, "s3.example.com", inVirginia, s.hosts[us])
	return []dish{{"object-stores", func(t *testing.T) { k.becomes(t, "s3.example.com", inVirginia, s.hosts[eu]) }, func(t *testing.T) {
		k.becomes(t, "s3.example.com", inVirginia, s.hosts[us])
		s.at[us].says(writes, http.StatusServiceUnavailable)
		k.becomes(t, "s3.example.com", inVirginia, s.hosts[eu])
		k.becomes(t, "files.example.com", inVirginia, s.hosts[us])
		s.at[us].server.Close()
		k.becomes(t, "files.example.com", inVirginia, s.hosts[eu])
	}}}
}

// startCircuitBreaker starts the recipe with mocks of a service that becomes slow.
func (k *kitchen) circuitBreaker(t *testing.T) []dish {
	a, b, c, cache := "192.0.2.111", "192.0.2.112", "192.0.2.113", "198.51.100.111"
	s := k.mockSites(t, false, []string{a, b, c}, "/healthz")
	s.hosts[cache] = k.host(t)
	k.declare(t, recipe(t, "circuit-breaker", s.hosts, map[int]int{8080: s.port}))
	k.up(t, "search")
	k.becomes(t, "search.example.com", inVirginia, s.hosts[a], s.hosts[b], s.hosts[c])
	fallback := func(t *testing.T) { k.becomes(t, "search.example.com", inVirginia, s.hosts[cache]) }
	return []dish{{"circuit-breaker", fallback, func(t *testing.T) {
		k.becomes(t, "search.example.com", inVirginia, s.hosts[a], s.hosts[b], s.hosts[c])
		s.at[a].takes(time.Minute)
		k.becomes(t, "search.example.com", inVirginia, s.hosts[b], s.hosts[c])
		s.at[b].takes(time.Minute)
		fallback(t)
	}}}
}

// startTwoClouds starts the recipe with mocks of two load balancers, one behind a host name whose address changes.
func (k *kitchen) twoClouds(t *testing.T, foreign *foreignDNS) []dish {
	const aws, moved, gcp, lb = "192.0.2.101", "192.0.2.102", "203.0.113.101", "shop-1234.us-east-1.elb.amazonaws.com."
	s := k.mockSites(t, true, []string{aws, moved, gcp}, "/healthz")
	foreign.say(lb, "5 A "+s.hosts[aws])
	k.declare(t, recipe(t, "two-clouds", s.hosts, map[int]int{443: s.port}))
	k.up(t, "shop-aws", "shop-gcp")
	k.becomes(t, "example.com", inVirginia, s.hosts[aws], s.hosts[gcp])
	oneCloud := func(t *testing.T) { k.becomes(t, "example.com", inVirginia, s.hosts[gcp]) }
	return []dish{{"two-clouds", oneCloud, func(t *testing.T) {
		k.becomes(t, "example.com", inVirginia, s.hosts[aws], s.hosts[gcp])
		foreign.say(lb, "5 A "+s.hosts[moved])
		k.becomes(t, "example.com", inVirginia, s.hosts[moved], s.hosts[gcp])
		s.at[moved].says("/healthz", http.StatusServiceUnavailable)
		oneCloud(t)
	}}}
}

// startRings starts the recipe with mocks of Cassandra.
func (k *kitchen) rings(t *testing.T) []dish {
	us, eu := []string{"192.0.2.71", "192.0.2.72", "192.0.2.73"}, []string{"198.51.100.71", "198.51.100.72", "198.51.100.73"}
	hosts, stop, port := map[string]string{}, map[string]func(){}, 0
	for _, a := range append(us, eu...) {
		hosts[a] = k.host(t)
		if port == 0 {
			_, p, _ := net.SplitHostPort(freePort(t, hosts[a]))
			port, _ = strconv.Atoi(p)
		}
		l, err := tls.Listen("tcp", net.JoinHostPort(hosts[a], strconv.Itoa(port)), &tls.Config{Certificates: []tls.Certificate{k.certificate}})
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
	k.declare(t, recipe(t, "rings", hosts, map[int]int{9042: port}))
	k.up(t, "ring-us", "ring-eu")
	return []dish{{"rings", nil, func(t *testing.T) {
		k.becomes(t, "ring.example.com", inVirginia, hosts[us[0]], hosts[us[1]], hosts[us[2]])
		stop[us[0]]()
		k.becomes(t, "ring.example.com", inVirginia, hosts[us[1]], hosts[us[2]])
		stop[us[1]]()
		k.becomes(t, "ring.example.com", inVirginia, hosts[eu[0]], hosts[eu[1]], hosts[eu[2]])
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
func (k *kitchen) postgresRecipes(t *testing.T, foreign *foreignDNS) []dish {
	const rds, copied = "billing.abcdef.us-east-1.rds.amazonaws.com.", "billing-copy.abcdef.eu-central-1.rds.amazonaws.com."
	a, standby, b := k.host(t), k.host(t), k.host(t)
	port := peertest.CommonPort(t, []string{a, standby, b})
	certificate, key := k.tlsFiles(t)
	primary := peertest.PostgresAt(t, a, port, "-c", "listen_addresses="+strings.Join([]string{a, standby}, ","), "-c", "ssl=on", "-c", "ssl_cert_file="+certificate, "-c", "ssl_key_file="+key)
	primary.Query(t, "CREATE USER meridian PASSWORD '"+peertest.Password+"' IN ROLE pg_monitor")
	replica := primary.ReplicaAt(t, b, port, "-c", "listen_addresses="+b)
	foreign.say(rds, "5 A "+a)
	foreign.say(copied, "5 A "+b)
	ports := map[int]int{5432: port}
	k.declare(t, recipe(t, "read-replicas", map[string]string{"192.0.2.31": a, "198.51.100.31": b}, ports))
	k.declare(t, recipe(t, "active-passive", nil, ports))
	const billing, writers, readers, fresh = "billing-db.example.com", "ledger-rw.example.com", "ledger-ro.example.com", "ledger-fresh.example.com"
	k.up(t, "ledger", "billing")
	k.becomes(t, billing, inVirginia, a)
	return []dish{{"read-replicas", nil, nil}, {"active-passive", nil, func(t *testing.T) { // covers both recipes, which share their servers
		foreign.say(rds, "5 A "+standby)
		k.becomes(t, billing, inVirginia, standby)
		k.becomes(t, writers, inVirginia, a)
		k.becomes(t, readers, inVirginia, b)
		k.becomes(t, fresh, inVirginia, b)
		primary.Stop()
		eventually(t, 60*time.Second, "the death is seen", func() error { return errors.Join(k.measured("ledger/a", "down"), k.measured("billing/main", "down")) })
		k.becomes(t, writers, inVirginia, a)
		k.becomes(t, billing, inVirginia, standby)
		k.becomes(t, readers, inVirginia, b)
		replica.Promote(t)
		for _, name := range []string{writers, readers, fresh, billing} {
			k.becomes(t, name, inVirginia, b)
		}
	}}}
}

// startPatroniRecipes starts two recipes with a real Patroni cluster, and poolers in two regions that reach its primary
// through HAProxy.
func (k *kitchen) patroniRecipes(t *testing.T) []dish {
	const us, eu, pooled = "192.0.2.61", "198.51.100.61", "orders.example.com"
	p := peertest.StartPatroni(t, false)
	first, members := p.Members[0], map[string]string{"192.0.2.21": p.Members[0].Host, "198.51.100.21": p.Members[1].Host, "203.0.113.21": p.Members[2].Host}
	k.declare(t, recipe(t, "patroni", members, map[int]int{8008: p.API}))
	first.Query(t, "CREATE USER meridian PASSWORD '"+peertest.Password+"'")
	first.Query(t, "CREATE DATABASE orders")
	hosts := map[string]string{us: k.host(t), eu: k.host(t)}
	port, toPrimary := peertest.CommonPort(t, []string{hosts[us], hosts[eu]}), p.HAProxy(t)
	certificate, key := k.tlsFiles(t)
	stop := peertest.PgBouncer(t, hosts[us], port, peertest.Host, toPrimary, certificate, key)
	peertest.PgBouncer(t, hosts[eu], port, peertest.Host, toPrimary, certificate, key)
	k.declare(t, recipe(t, "poolers", hosts, map[int]int{6432: port}))
	k.up(t, "orders", "pooler-us", "pooler-eu")
	k.becomes(t, ordersRW, inVirginia, first.Host)
	k.becomes(t, ordersRO, inVirginia, p.Members[1].Host, p.Members[2].Host)
	handedOver := func(t *testing.T) {
		k.becomes(t, ordersRW, inVirginia, p.AwaitOther(t, first).Host)
	}
	return []dish{{"patroni", handedOver, func(t *testing.T) {
		old, _ := p.AwaitAll(t)
		old.Kill()
		now := p.AwaitOther(t, old)
		k.becomes(t, ordersRW, inVirginia, now.Host)
		k.becomes(t, ordersRO, inVirginia, other(p, old, now).Host)
	}}, {"poolers", nil, func(t *testing.T) {
		k.becomes(t, pooled, inVirginia, hosts[us])
		stop()
		k.becomes(t, pooled, inVirginia, hosts[eu])
	}}}
}

// startSessions starts the recipe with mock web servers, and a real Redis with Sentinels.
func (k *kitchen) sessions(t *testing.T) []dish {
	const us, eu, app, sessions = "192.0.2.11", "198.51.100.11", "app.example.com", "sessions.example.com"
	s, r := k.mockSites(t, false, []string{us, eu}, "/healthz"), peertest.StartRedis(t, "sessions")
	for i, address := range []string{"192.0.2.41", "198.51.100.41", "203.0.113.41"} {
		s.hosts[address] = r.Members[i].Host
	}
	_, text, _ := net.SplitHostPort(r.Addresses[0])
	port, _ := strconv.Atoi(text)
	k.declare(t, recipe(t, "sessions", s.hosts, map[int]int{8080: s.port, 6379: r.Port, 26379: port}))
	k.up(t, "app-us", "app-eu", "sessions")
	k.becomes(t, sessions, inVirginia, r.Members[0].Host)
	inEurope := func(t *testing.T) { k.becomes(t, app, inVirginia, s.hosts[eu]) }
	return []dish{{"sessions", inEurope, func(t *testing.T) {
		k.becomes(t, app, inVirginia, s.hosts[us])
		s.at[us].server.Close()
		inEurope(t)
		old := r.Primary(t)
		old.Kill()
		k.becomes(t, sessions, inVirginia, r.AwaitOther(t, old).Host)
	}}}
}

// postgresTLSFiles returns copies of the certificate and its key that PostgreSQL's user owns.
func (k *kitchen) tlsFiles(t *testing.T) (certificate, key string) {
	t.Helper()
	var files [2]string
	for i, name := range []string{k.certFile, k.keyFile} {
		text, err := os.ReadFile(name)
		k.must(err)
		files[i] = peertest.OwnFile(t, "postgres", string(text))
	}
	return files[0], files[1]
}
