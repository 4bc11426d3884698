package docs

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// recipeEnv is set in a test process that runs in a recipe's network namespace. It holds the path of meridian.
const recipeEnv = "MERIDIAN_RECIPE_BINARY"

// Clients near the recipes' regions. They appear only as the client subnet of queries.
const (
	american = "8.8.8.0/24"
	german   = "91.10.0.0/24"
)

var (
	documentationAddr = regexp.MustCompile(`\b(192\.0\.2|198\.51\.100|203\.0\.113)\.\d+`)
	privateServer     = regexp.MustCompile(`address: (10\.[\d.]+)`)
	cloudHostname     = regexp.MustCompile(`[\w.-]+\.amazonaws\.com`)
	quiet             = log.New(io.Discard, "", 0)
)

// recipe is a page of docs/recipes, and a cluster with the zone example.com.
type recipe struct {
	t         *testing.T
	text      string
	dir       string
	cert, key string   // for every name in the recipes; the nodes trust it
	nodes     []string // the addresses of those that can be reached
	api       string   // for commands; "" for the default
	oceans    *oceans  // nil for a single node on loopback
}

// runRecipe is like inRecipeNetwork, but first starts a cluster.
func runRecipe(t *testing.T, page string, programs []string, test func(*recipe)) {
	inRecipeNetwork(t, page, programs, func(r *recipe) {
		r.startCluster()
		test(r)
	})
}

// inRecipeNetwork calls test in a network namespace that has the page's addresses, so that its configuration needs no
// edits. To put the test's own sockets and servers there too, it runs the test again in a child process.
func inRecipeNetwork(t *testing.T, page string, programs []string, test func(*recipe)) {
	t.Parallel()
	text := harness.ReadRepoFile(t, "docs/recipes/"+page)
	if os.Getenv(recipeEnv) != "" {
		test(newRecipe(t, text))
		return
	}

	for _, program := range programs {
		peertest.Program(t, program, "/usr/lib/postgresql/*/bin")
	}
	addrs := serverAddrs(text)
	slices.Sort(addrs)
	network := harness.NewNamespace(t, t.Name(), slices.Compact(addrs)...)

	binary, err := harness.Binary()
	if err != nil {
		t.Fatal(err)
	}

	cmd := network.Command(os.Args[0], "-test.v", "-test.fullpath", "-test.timeout=15m", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), recipeEnv+"="+binary)
	out, err := cmd.CombinedOutput()
	switch {
	case err != nil:
		// The child's own messages say why it failed, and so whether it may be repeated.
		t.Logf("running the recipe in its own network: %v\n%s", err, out)
		t.FailNow()
	case !strings.Contains(string(out), "--- PASS: "+t.Name()):
		t.Skipf("%s", out)
	}

	for line := range strings.Lines(string(out)) {
		if _, result, ok := strings.Cut(line, resultPrefix); ok {
			t.Log(t.Name()+":", strings.TrimSpace(result))
		}
	}
}

func newRecipe(t *testing.T, text string) *recipe {
	r := &recipe{t: t, text: text, dir: t.TempDir()}
	hosts := slices.Concat([]string{"example.com", "*.example.com"}, serverAddrs(text), cloudHostname.FindAllString(text, -1))
	r.cert, r.key = (&harness.Cluster{T: t, Dir: r.dir}).WriteSelfSignedCert(hosts...)
	return r
}

// serverAddrs returns the addresses of a page's servers.
func serverAddrs(text string) []string {
	addrs := documentationAddr.FindAllString(text, -1)
	for _, m := range privateServer.FindAllStringSubmatch(text, -1) {
		addrs = append(addrs, m[1])
	}
	return addrs
}

// startCluster starts the nodes, and imports the zone.
func (r *recipe) startCluster() {
	r.write("example.com.zone", string(harness.DemoZone))

	if os.Getenv(oceansEnv) != "" {
		r.startOceans()
	} else {
		r.nodes = []string{"127.0.0.1"}
		r.write("node.yaml", "node: ns1\ndataDir: "+r.dir+"/data\ndns: {listen: [\"127.0.0.1:53\"]}\ncluster: {listen: \"127.0.0.1:7300\", bootstrap: true}\n")
		harness.StartNode(r.t, r.command("exec meridian serve --config node.yaml"), os.Interrupt)
	}

	harness.Eventually(r.t, time.Minute, "the zone is imported", func() error { return r.command("meridian zone import example.com.zone").Run() })
}

func (r *recipe) write(name, text string) string {
	file := filepath.Join(r.dir, name)
	harness.WriteFile(r.t, file, text)
	return file
}

func (r *recipe) command(line string) *exec.Cmd {
	cmd := exec.Command("sh", "-c", line)
	cmd.Dir = r.dir
	cmd.Env = append(os.Environ(), r.environment()...)
	return cmd
}

// environment returns the variables that the nodes and commands need.
func (r *recipe) environment() []string {
	return []string{
		"PATH=" + filepath.Dir(os.Getenv(recipeEnv)) + ":" + os.Getenv("PATH"), "SSL_CERT_FILE=" + r.cert, "XDG_CACHE_HOME=" + r.dir,
		"MERIDIAN_ADDR=" + cmp.Or(r.api, "http://127.0.0.1:8080"), "MERIDIAN_TOKEN=" + harness.AdminToken, "MERIDIAN_CONFIG=" + r.dir + "/contexts.yaml",
	}
}

func (r *recipe) run(line string) string {
	r.t.Helper()
	return peertest.Run(r.t, r.command(line))
}

// quote returns the first match of pattern in the page, or of its group if it has one.
func (r *recipe) quote(pattern string) string {
	r.t.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(r.text)
	if m == nil {
		r.t.Fatalf("the page has no %s", pattern)
	}
	return m[len(m)-1]
}

// apply stores the passwords that the page's configuration needs, and applies it. edits are pairs of old and new text.
func (r *recipe) apply(edits ...string) {
	r.t.Helper()
	config := strings.NewReplacer(edits...).Replace(r.quote("(?s)```yaml\n(.*?)```"))
	for _, m := range regexp.MustCompile(`password: \{secret: ([\w-]+)\}`).FindAllStringSubmatch(config, -1) {
		r.run("echo " + peertest.Password + " | meridian secret set " + m[1])
	}
	r.run("meridian apply -f " + r.write("recipe.yaml", config))
}

// rehearse runs the page's line that starts with prefix.
func (r *recipe) rehearse(prefix string) string {
	r.t.Helper()
	return r.run(r.quote("(?m)^" + prefix + ".*"))
}

// awaitUp waits until the probes of the endpoints succeed. Answers would not show that, because a service whose
// endpoints are all down still serves them.
func (r *recipe) awaitUp(endpoints ...string) {
	r.t.Helper()
	for _, endpoint := range endpoints {
		harness.Eventually(r.t, 2*time.Minute, endpoint+" is up", func() error {
			out, _ := r.command("meridian get health -o json " + endpoint).CombinedOutput()
			if !regexp.MustCompile(`"measured": ?"up"`).Match(out) {
				return fmt.Errorf("%s", out)
			}
			return nil
		})
	}
}

// await waits until ten answers in a row from each node give client only addresses among want.
func (r *recipe) await(name, client string, want ...string) {
	r.t.Helper()
	query := harness.WWWQuery(client)
	query.Question[0].Name = dns.Fqdn(name)

	harness.Eventually(r.t, 2*time.Minute, fmt.Sprintf("%s leads %s to %v", name, client, want), func() error {
		for _, node := range slices.Repeat(r.nodes, 10) {
			m, err := dns.Exchange(query, node+":53")
			if err != nil {
				return err
			}
			got := harness.AnswerAddresses(m)
			if len(got) == 0 || slices.ContainsFunc(got, func(a string) bool { return !slices.Contains(want, a) }) {
				return fmt.Errorf("got %v", got)
			}
		}
		return nil
	})
	r.reportFollowed(name)
}

// resolveThroughNode makes the node the system's resolver. Mounts are private to the recipe's namespace.
func (r *recipe) resolveThroughNode() {
	r.t.Helper()
	r.run("mount --bind " + peertest.PrivateFile(r.t, "postgres", "nameserver "+r.nodes[0]+"\n") + " /etc/resolv.conf")
}

// healthHandler fails every request while it is set.
type healthHandler struct{ atomic.Bool }

func (h *healthHandler) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	if h.Load() {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
}

// serveHealth serves a healthHandler at addr.
func (r *recipe) serveHealth(addr string) (failing *healthHandler) {
	failing = new(healthHandler)
	r.serve(addr, failing, nil)
	return failing
}

// serve serves HTTP at addr, over TLS unless config is nil.
func (r *recipe) serve(addr string, handler http.Handler, config *tls.Config) {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		r.t.Fatal(err)
	}
	if config != nil {
		l = tls.NewListener(l, config)
	}

	server := &http.Server{Handler: handler, ErrorLog: quiet}
	go func() { _ = server.Serve(l) }()
	r.t.Cleanup(func() { server.Close() })
}

// postgresTLS returns the options that give PostgreSQL the recipe's certificate.
func (r *recipe) postgresTLS() []string {
	file := peertest.PrivateFile(r.t, "postgres", r.run("cat "+r.cert+" "+r.key))
	return []string{"-c", "ssl=on", "-c", "ssl_cert_file=" + file, "-c", "ssl_key_file=" + file}
}

// startPostgres starts a server with the user of docs/traffic/databases.md.
func (r *recipe) startPostgres(host string, port int, options ...string) *peertest.PG {
	hba := peertest.PrivateFile(r.t, "postgres", "host all,replication all all scram-sha-256\n")
	db := peertest.PostgresAt(r.t, host, port, append(options, "-c", "hba_file="+hba)...)
	db.Query(r.t, "CREATE ROLE meridian LOGIN PASSWORD '"+peertest.Password+"'; GRANT pg_monitor TO meridian")
	return db
}

func TestRecipePoolers(t *testing.T) {
	runRecipe(t, "poolers.md", []string{"initdb", "pgbouncer"}, func(r *recipe) {
		db := r.startPostgres("127.0.0.2", 5432)
		db.Query(t, "CREATE DATABASE orders")
		r.run("meridian zone set example.com orders-rw.example.com 300 A 127.0.0.2")
		r.resolveThroughNode()

		users := peertest.PrivateFile(t, "postgres", fmt.Sprintf("\"meridian\" %q\n", peertest.Password))
		startPooler := func(host string) (stop func()) {
			config := fmt.Sprintf("[databases]\n%s\n[pgbouncer]\n%s\nlisten_addr = %s\nunix_socket_dir =\nauth_type = scram-sha-256\nauth_file = %s\nserver_login_retry = 1\n",
				r.quote("`(orders = .*?)`"), r.quote("`(dns_max_ttl .*?)`"), host, users)
			cmd := peertest.Command(t, "postgres", "/", peertest.Program(t, "pgbouncer"), peertest.PrivateFile(t, "postgres", config))
			return peertest.Start(t, cmd, syscall.SIGKILL)
		}
		stopAmerican := startPooler("192.0.2.61")
		startPooler("198.51.100.61")

		r.apply()
		r.awaitUp("pooler-us/a", "pooler-eu/a")
		r.await("orders.example.com", american, "192.0.2.61")
		r.stayHealthy()

		r.expectFailure("pooler-us/a")
		stopAmerican()
		r.await("orders.example.com", american, "198.51.100.61")
		if out := r.rehearse("meridian explain"); !strings.Contains(out, "198.51.100.61") {
			t.Errorf("meridian explain printed this, want the address 198.51.100.61:\n%s", out)
		}

		// The pooler follows the name to a new primary, long before the record's TTL has passed.
		r.expectFailure("pooler-eu/a")
		db.Stop()
		db.Host = "127.0.0.3"
		db.Restart(t)
		r.run("meridian zone set example.com orders-rw.example.com 300 A 127.0.0.3")
		harness.Eventually(t, 2*time.Minute, "the pooler finds the new primary", func() error { return r.command("meridian probe pooler-eu/a").Run() })
	})
}

func TestRecipeReadReplicas(t *testing.T) {
	runRecipe(t, "read-replicas.md", []string{"initdb"}, func(r *recipe) {
		primary := r.startPostgres("192.0.2.31", 5432, r.postgresTLS()...)
		replica := primary.ReplicaAt(t, "198.51.100.31", 5432)
		r.apply()
		r.awaitUp("ledger/a", "ledger/b")
		r.await("ledger-rw.example.com", american, primary.Host)
		r.await("ledger-ro.example.com", american, replica.Host)
		r.await("ledger-fresh.example.com", american, replica.Host)
		r.stayHealthy()

		r.expectFailure("ledger/a")
		primary.Stop()
		replica.Promote(t)
		r.await("ledger-rw.example.com", american, replica.Host)
		r.rehearse("meridian get health")
	})
}

// sqlEndpoints lists those of distributed-sql.md, in the order of the page.
var sqlEndpoints = []string{"roach-us/a", "roach-us/b", "roach-eu/a", "roach-eu/b", "roach-ap/a", "roach-ap/b"}

// PostgreSQL stands in for YugabyteDB, which speaks its protocol and also comes without TLS.
func TestRecipeYugabyte(t *testing.T) {
	runRecipe(t, "distributed-sql.md", []string{"initdb"}, func(r *recipe) {
		hosts := documentationAddr.FindAllString(r.text, len(sqlEndpoints))
		start := func(hosts []string) *peertest.PG {
			db := r.startPostgres(hosts[0], 5433, "-h", strings.Join(hosts, ","))
			db.Query(t, "CREATE DATABASE yugabyte")
			return db
		}
		us := start(hosts[:2])
		start(hosts[2:])

		r.apply(r.quote(`https: \{.*?\}\}`), r.quote("`(postgres: .*?)`"))
		r.awaitUp(sqlEndpoints...)
		r.await("sql.example.com", american, hosts[:2]...)
		r.stayHealthy()

		r.expectFailure(sqlEndpoints[:2]...)
		us.Stop()
		r.await("sql.example.com", american, hosts[2:4]...)
	})
}

func TestRecipeCockroach(t *testing.T) {
	tier.Long(t, "needs a large server that Debian lacks")
	cockroach := peertest.CurrentProgram(t, "cockroach")
	runRecipe(t, "distributed-sql.md", nil, func(r *recipe) {
		hosts := documentationAddr.FindAllString(r.text, len(sqlEndpoints))
		for _, args := range []string{"create-ca", "create-node " + strings.Join(hosts, " "), "create-client root"} {
			r.run(cockroach + " cert " + args + " --certs-dir=certs --ca-key=ca.key")
		}

		for _, host := range hosts {
			line := fmt.Sprintf("COCKROACH_SKIP_ENABLING_DIAGNOSTIC_REPORTING=true exec %s start-single-node --certs-dir=certs --store=%s --listen-addr=%[2]s", cockroach, host)
			peertest.Start(t, r.command(line), syscall.SIGKILL)
		}

		r.run(r.quote("`(meridian secret set .*?)`"))
		r.apply()
		r.awaitUp(sqlEndpoints...)
		r.await("sql.example.com", american, hosts[:2]...)
		r.stayHealthy()

		// The node's ID is left out, because conda-forge's version drains only the node that it connects to.
		r.expectFailure("roach-us/a")
		r.run(cockroach + " node drain " + r.quote("cockroach node drain 1 (.*)"))
		r.await("sql.example.com", american, hosts[1])

		r.rehearse("meridian drain")
		r.await("sql.example.com", american, hosts[2:4]...)
	})
}

func TestRecipeCircuitBreaker(t *testing.T) {
	runRecipe(t, "circuit-breaker.md", nil, func(r *recipe) {
		a, b := r.serveHealth("192.0.2.111:8080"), r.serveHealth("192.0.2.112:8080")
		r.serveHealth("192.0.2.113:8080")
		r.apply()
		r.awaitUp("search/a", "search/b", "search/c")
		r.stayHealthy()

		if r.oceans != nil { // the distant nodes stand in, and must not open the circuit
			r.loseAmericanNode()
			<-time.After(r.oceans.rest / 3)
		}

		r.expectFailure("search/a", "search/b")
		a.Store(true)
		b.Store(true)
		r.await("search.example.com", american, "198.51.100.111")
		r.rehearse("meridian force down")
		r.rehearse("meridian get health")
	})
}

func TestRecipeHAProxy(t *testing.T) {
	tier.Long(t, "sets up a replicated database, and fails it over")
	runRecipe(t, "poolers.md", []string{"initdb", "haproxy"}, func(r *recipe) {
		r.startPostgres("127.0.0.2", 5432)
		client := *r.startPostgres("127.0.0.3", 5432)
		client.Host = "127.0.0.1" // HAProxy's address
		awaitServer := func(want string) {
			harness.Eventually(t, 2*time.Minute, "HAProxy leads to "+want, func() error {
				got, err := client.Try(t, "SELECT inet_server_addr()")
				if err == nil && got != want {
					err = fmt.Errorf("got %s", got)
				}
				return err
			})
		}

		r.run("meridian zone set example.com orders-rw.example.com 300 A 127.0.0.2")
		r.resolveThroughNode()
		config := r.write("haproxy.cfg", r.quote("(?s)```haproxy\n(.*?)```"))
		peertest.Start(t, exec.Command(peertest.Program(t, "haproxy"), "-db", "-f", config), syscall.SIGKILL)
		awaitServer("127.0.0.2")

		// HAProxy follows the name, although the old server still runs and the record's TTL has not passed.
		r.run("meridian zone set example.com orders-rw.example.com 300 A 127.0.0.3")
		awaitServer("127.0.0.3")
	})
}

func TestRecipePatroni(t *testing.T) {
	tier.Long(t, "sets up a replicated database, and fails it over")
	runRecipe(t, "patroni.md", []string{"initdb", "patroni", "etcd"}, func(r *recipe) {
		hosts := []string{"192.0.2.21", "198.51.100.21", "203.0.113.21"}
		cluster := peertest.StartPatroniAt(t, hosts, 5432, 8008, false)
		cluster.AwaitAll(t)
		r.apply()
		r.awaitUp("orders/pg1", "orders/pg2", "orders/pg3")
		r.await("orders-rw.example.com", american, hosts[0])
		r.await("orders-ro.example.com", american, hosts[1:]...)
		r.stayHealthy()

		r.expectFailure("orders/pg1", "orders/pg2", "orders/pg3") // Patroni may restart any of them
		id := regexp.MustCompile(`\bc\d+\b`).FindString(r.rehearse("meridian drain"))
		primary := cluster.AwaitNewPrimary(t, cluster.Members[0])
		r.run(strings.Replace(r.quote("(?m)^meridian undrain.*"), "ID", id, 1))
		r.await("orders-rw.example.com", american, primary.Host)

		cluster.AwaitAll(t)
		r.expectFailure()
		primary.Kill()
		r.await("orders-rw.example.com", american, cluster.AwaitNewPrimary(t, primary).Host)
	})
}

func TestRecipeSessions(t *testing.T) {
	tier.Long(t, "sets up a replicated database, and fails it over")
	runRecipe(t, "sessions.md", []string{"redis-server", "redis-sentinel"}, func(r *recipe) {
		group := peertest.StartRedisAt(t, "sessions", []string{"192.0.2.41", "198.51.100.41", "203.0.113.41"}, 6379, 26379)
		r.serveHealth("192.0.2.11:8080")
		r.serveHealth("198.51.100.11:8080")
		r.apply()
		r.awaitUp("app-us/a", "app-eu/a", "sessions/a", "sessions/b", "sessions/c")
		r.await("app.example.com", american, "192.0.2.11")
		r.await("sessions.example.com", american, "192.0.2.41")
		r.stayHealthy()

		if r.oceans != nil {
			r.expectFailure("app-us/a", "sessions/a")
			r.loseAmerica()
		}

		r.run("echo " + peertest.Password + " | " + r.quote("(?m)^redis-cli .*"))
		r.await("sessions.example.com", american, group.AwaitNewPrimary(t, group.Members[0]).Host)
		r.rehearse("meridian drain")
		r.await("app.example.com", american, "198.51.100.11")
	})
}

func TestRecipeObjectStores(t *testing.T) {
	tier.Long(t, "needs a large server that Debian lacks")
	minio := peertest.CurrentProgram(t, "minio")
	runRecipe(t, "object-stores.md", nil, func(r *recipe) {
		const us, eu = "192.0.2.91", "198.51.100.91"
		r.run("mkdir certs && cp " + r.cert + " certs/public.crt && cp " + r.key + " certs/private.key")
		startSite := func(host string) (stop func()) {
			// MINIO_CI_CD allows drives that are directories on the system's disk.
			line := fmt.Sprintf("MINIO_CI_CD=1 MINIO_UPDATE=off MINIO_BROWSER=off exec %s server --certs-dir certs --address %s:9000 %s/%[2]s/'{1...4}'", minio, host, r.dir)
			return peertest.Start(t, r.command(line), syscall.SIGKILL)
		}
		stopAmerican := startSite(us)
		startSite(eu)

		r.apply()
		r.awaitUp("store-us/lb", "store-eu/lb", "files-us/lb", "files-eu/lb")
		r.await("s3.example.com", american, us)
		r.await("s3.example.com", german, eu)
		r.stayHealthy()

		// Two of four drives are enough to read, but not to write.
		r.expectFailure("store-us/lb")
		r.run("cd " + us + " && for drive in 3 4; do mv $drive lost-$drive && touch $drive; done")
		r.await("s3.example.com", american, eu)
		r.run("meridian probe files-us/lb")
		r.await("files.example.com", american, us)

		r.expectFailure("files-us/lb")
		stopAmerican()
		r.await("files.example.com", american, eu)
		r.rehearse("meridian drain")
	})
}
