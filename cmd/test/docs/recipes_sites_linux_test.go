package docs

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// The names and servers of two-data-centres.md.
const (
	appName, ordersName = "app.gtm.example.com.", "orders.gtm.example.com."
	eastApp, westApp    = "10.1.0.10", "10.2.0.10"
	eastDB, westDB      = "10.1.0.21", "10.2.0.21"
)

// siteNetworks holds the first three bytes of each site's addresses.
var siteNetworks = map[string]string{"east": "10.1.0.", "west": "10.2.0.", "office": "10.3.0."}

func TestRecipeSitesOneAndOne(t *testing.T) { testSites(t, "east", "west") }
func TestRecipeSitesTwoAndOne(t *testing.T) { testSites(t, "east", "west", "east") }
func TestRecipeSitesWitness(t *testing.T)   { testSites(t, "east", "west", "office") }

// testSites runs the recipe with a node in each of the given sites. One in the office is a witness.
func testSites(t *testing.T, placement ...string) {
	tier.Long(t, "fails a site with real databases and brings it back, which takes a minute")
	inRecipeNetwork(t, "two-data-centres.md", []string{"initdb", "unbound"}, func(r *recipe) {
		s := startSites(r, placement)
		hasWitness := slices.Contains(placement, "office")

		primary := r.startPostgres(eastDB, 5432, r.postgresTLS()...)
		replica := primary.ReplicaAt(t, westDB, 5432)
		r.serveHealth(eastApp + ":8080")
		r.serveHealth(westApp + ":8080")

		r.rehearse("meridian zone create")
		r.apply("ttl: 10", "ttl: 2")
		s.awaitWhole()
		s.writersAt = eastDB
		s.awaitOutput("west", "get health", fmt.Sprintf(`(?s)( %d/%[1]d .*){4}`, len(placement))) // every node has reached every server

		t.Log("the link is cut")
		s.cut(func(a, b string) bool { return a == "east" && b == "west" })
		if hasWitness {
			s.awaitPage(`link between regions east and west is cut: west \(ns2\) cannot reach the servers of pools app-east, orders in east`)
			s.awaitAnswer("west", appName, eastApp)
			s.awaitOutput("east", "status", "link between regions east and west is cut")
			for _, site := range []string{"east", "west"} {
				s.awaitOutput(site, "drain pool/app-east --reason test --dry-run", "is cut, so a drain in east .*--force")
			}
		} else {
			s.awaitAnswer("west", appName, westApp)
			s.awaitOutput("west", "get primaries", "no primary")
		}
		s.awaitAnswer("east", appName, eastApp)
		s.write("east", primary, eastDB)

		if hasWitness {
			t.Log("the witness is stopped")
			s.nodes[2].stop()
			s.nodes[2].stop = nil
			s.awaitAnswer("west", appName, westApp)
			s.awaitAnswer("east", appName, eastApp)
		}
		s.awaitWhole()

		t.Log("west is lost")
		s.lose("west")
		s.awaitPage("region west")
		s.awaitAnswer("east", appName, eastApp)
		s.write("east", primary, eastDB)
		s.awaitWhole()

		t.Log("east is lost")
		s.lose("east")
		primary.Stop()
		s.awaitAnswer("west", appName, westApp)
		if hasWitness {
			s.awaitPage("region east is down.*went to west")
		} else {
			s.awaitPage(`region east, pool app-east; their clients went to west.*dead address.*pool orders \(server pg1\)`)
		}

		t.Log("the replica is promoted")
		s.writersAt = ""
		replica.Promote(t)
		s.write("west", primary, westDB)
		s.awaitOutput("west", "get primaries", `orders +pg2`)

		t.Log("west's node restarts, and east returns with its old primary")
		s.writersAt = westDB
		s.nodes[1].stop()
		s.start(s.nodes[1])
		s.awaitOutput("west", "get primaries", `orders +pg2`)

		primary.Restart(t)
		s.awaitWhole()
		s.awaitOutput("east", "get primaries", `orders +pg2 .*contested by pg1`)
		s.write("east", primary, westDB)
	})
}

// sites is the recipe's network. The name of each host begins with its site and a hyphen. The servers share the test's
// namespace, so their replication is never cut.
type sites struct {
	*recipe
	wan       *harness.WAN
	nodes     []*siteNode
	writersAt string // the only address that a node may give writers; "" while it changes

	mu    sync.Mutex
	pages string // since the last failure
}

type siteNode struct {
	name, site, addr string
	host             *harness.Namespace
	stop             func() // nil if it is not running
}

const siteNodeConfig = `node: %[1]s
region: %[2]s
dataDir: %[3]s/%[1]s
%[4]s
cluster: {listen: "%[5]s:7300", grace: %[7]s, %[6]s}
probing: {allow: [10.0.0.0/8], resolvers: ["127.0.0.1:53"]}
`

// startSites starts the nodes, a receiver, and a resolver in each data centre.
func startSites(r *recipe, placement []string) *sites {
	s := &sites{recipe: r, wan: harness.NewWAN(r.t)}
	s.wan.AddNetwork("test", officeAddr+"/32")
	r.run("ip address add " + officeAddr + " dev test && ip route add 10.0.0.0/8 dev test")
	r.serve(officeAddr+":80", http.HandlerFunc(s.receive), nil)

	grace := 4 * time.Second
	if slices.Contains(placement, "office") { // the witness must take the lead before west trusts its own probes
		grace = 30 * time.Second
	}

	for i, site := range placement {
		n := &siteNode{name: fmt.Sprint("ns", i+1), site: site, addr: siteNetworks[site] + "53"}
		if slices.Contains(placement[:i], site) {
			n.addr = siteNetworks[site] + "54"
		}

		role := fmt.Sprintf(`dns: {listen: ["%s:53"]}`, n.addr)
		if site == "office" {
			role = "witness: true"
		}
		how := "bootstrap: true"
		if i > 0 {
			how = fmt.Sprintf(`join: ["%s:7300"]`, s.nodes[0].addr)
		}

		r.write(n.name+".yaml", fmt.Sprintf(siteNodeConfig, n.name, site, r.dir, role, n.addr, how, grace))
		n.host = s.wan.AddHost(site+"-"+n.name, n.addr)
		s.nodes = append(s.nodes, n)
		s.start(n)
	}

	for _, site := range []string{"east", "west"} {
		addr := siteNetworks[site] + "2"
		config := r.write(site+".conf", fmt.Sprintf(siteResolverConfig, addr)+r.quote("(?s)```text\n(.*?)```"))
		s.wan.AddHost(site+"-resolver", addr).Start(nil, peertest.Program(r.t, "unbound"), "-d", "-c", config)
		s.wan.AddNetwork(site+"-servers", siteNetworks[site]+"0/24")
	}

	s.awaitVoters()
	r.run("meridian notify add webhook --no-test --url http://" + officeAddr)
	return s
}

const siteResolverConfig = `server:
  interface: %s
  username: ""
  chroot: ""
  pidfile: ""
  use-syslog: no
  access-control: 10.0.0.0/8 allow
  private-address: 10.0.0.0/8
`

func (s *sites) start(n *siteNode) {
	cmd := n.host.Command(os.Getenv(recipeEnv), "serve", "--config", s.dir+"/"+n.name+".yaml")
	cmd.Env = append(os.Environ(), s.environment()...)
	n.stop = harness.StartNode(s.t, cmd, syscall.SIGKILL)
}

// receive records a notification.
func (s *sites) receive(_ http.ResponseWriter, req *http.Request) {
	body, _ := io.ReadAll(req.Body)

	s.mu.Lock()
	defer s.mu.Unlock()
	s.pages += string(body) + "\n"
}

// cut drops all packets between the sites for which between reports true, in either order. It forgets earlier pages
// that have ended.
func (s *sites) cut(between func(a, b string) bool) {
	s.wan.SetPaths(func(from, to string) harness.Path {
		a, _, _ := strings.Cut(from, "-")
		b, _, _ := strings.Cut(to, "-")
		if between(a, b) || between(b, a) {
			return harness.Path{Loss: 1}
		}
		return harness.Path{}
	})

	s.mu.Lock()
	defer s.mu.Unlock()

	// If two faults follow each other too closely for a leader in between, the first one's page stands for both.
	if stillOpen := strings.LastIndex(s.pages, "has no leader") > strings.LastIndex(s.pages, "has a leader again"); !stillOpen {
		s.pages = ""
	}
}

// lose disconnects a site, and kills its nodes.
func (s *sites) lose(site string) {
	s.cut(func(a, _ string) bool { return a == site })
	for _, n := range s.nodes {
		if n.site == site {
			n.stop()
			n.stop = nil
		}
	}
}

// awaitWhole repairs the network, starts the stopped nodes, and waits until both sites are as they should be.
func (s *sites) awaitWhole() {
	s.t.Helper()
	s.cut(func(string, string) bool { return false })
	for _, n := range s.nodes {
		if n.stop == nil {
			s.start(n)
		}
	}

	s.awaitVoters()
	for _, site := range []string{"east", "west"} {
		s.awaitOutput(site, "get health -o json", `(?s)("effective": ?"up".*){4}`)
		s.awaitAnswer(site, appName, eastApp)
	}
}

func (s *sites) awaitVoters() {
	s.t.Helper()
	s.awaitOutput("west", "cluster status", `(?m)^ns\d +\S+ +leader`)
	s.awaitOutput("east", "cluster status -o json", fmt.Sprintf(`(?s)("voter": ?true.*){%d}`, len(s.nodes)))
}

// wait waits for a condition. Meanwhile it checks that no node sends writers to the wrong server.
func (s *sites) wait(what string, condition func() error) {
	s.t.Helper()
	harness.Eventually(s.t, 2*time.Minute, what, func() error {
		err := condition()
		for _, n := range s.nodes {
			if n.stop == nil || s.writersAt == "" {
				continue
			}
			if got, err := lookUpAt(n.addr, ordersName); err == nil && got != s.writersAt {
				s.t.Fatalf("while waiting until %s: %s gives writers %q, want %s", what, n.name, got, s.writersAt)
			}
		}
		return err
	})
}

// lookUpAt returns the addresses that a server gives for a name.
func lookUpAt(server, name string) (string, error) {
	m, err := dns.Exchange(new(dns.Msg).SetQuestion(name, dns.TypeA), server+":53")
	if err != nil {
		return "", err
	}
	return strings.Join(harness.AnswerAddresses(m), " "), nil
}

// awaitAnswer waits until a site's resolver gives an address for a name.
func (s *sites) awaitAnswer(site, name, want string) {
	s.t.Helper()
	s.wait(fmt.Sprintf("%s leads to %s in %s", name, want, site), func() error {
		if got, err := lookUpAt(siteNetworks[site]+"2", name); got != want {
			return fmt.Errorf("got %q and the error %v", got, err)
		}
		return nil
	})
}

// awaitOutput waits until the output of a command at a site's first node matches a pattern.
func (s *sites) awaitOutput(site, command, pattern string) {
	s.t.Helper()
	n := s.nodes[slices.IndexFunc(s.nodes, func(n *siteNode) bool { return n.site == site })]
	s.api = "unix:" + s.dir + "/" + n.name + "/api.sock"

	s.wait(fmt.Sprintf("%s shows %s in %s", command, pattern, site), func() error {
		if out, _ := s.command("meridian " + command).CombinedOutput(); !regexp.MustCompile(pattern).Match(out) {
			return fmt.Errorf("%s", out)
		}
		return nil
	})
}

func (s *sites) awaitPage(pattern string) {
	s.t.Helper()
	s.wait("a page says "+pattern, func() error {
		s.mu.Lock()
		defer s.mu.Unlock()

		if !regexp.MustCompile(pattern).MatchString(s.pages) {
			return fmt.Errorf("got %s", s.pages)
		}
		return nil
	})
}

// write waits until a site's resolver gives writers an address, and writes there with the programs of db.
func (s *sites) write(site string, db *peertest.PG, addr string) {
	s.t.Helper()
	s.awaitAnswer(site, ordersName, addr)

	client := *db
	client.Host = addr
	client.Query(s.t, "CREATE TABLE IF NOT EXISTS orders (site text); INSERT INTO orders VALUES ('"+site+"')")
}
