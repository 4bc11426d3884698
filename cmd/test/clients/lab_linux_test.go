package clients

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

const resolverAddr = "203.0.113.53"

// lab is a network of two hosts. One runs the clients, and the other three nodes, unbound and the web servers.
type lab struct {
	*harness.Cluster
	clients, servers *harness.Namespace
	cert, key        string // of the web servers
	token            string // of the sidecars
}

// startLab starts the nodes and the resolver.
func startLab(t *testing.T, cert, key string) *lab {
	lan := harness.NewLAN(t)
	l := &lab{cert: cert, key: key, clients: lan.AddHost("clients", "203.0.113.1"), servers: lan.AddHost("servers", resolverAddr)}
	l.servers.MustRun("nft", "add table ip lab; add chain ip lab in { type filter hook input priority 0; }")
	l.clients.MustRun("nft", "add table ip lab; add chain ip lab in { type filter hook input priority 0; }")

	l.Cluster = harness.NewCluster(t)
	l.Client = &http.Client{Transport: &http.Transport{DialContext: l.servers.DialContext}}

	var nameservers []string
	for i, p := range l.Nodes {
		p.NS = l.servers
		p.Env = []string{"SSL_CERT_FILE=" + cert}
		l.Start(i)
		nameservers = append(nameservers, p.DNSAddr)
	}

	harness.Eventually(t, time.Minute, "three voters", func() error { return l.CheckVoters(3) })
	l.Must(l.CallAPI(0, http.MethodPut, "/zones/example.com", "text/dns", harness.DemoZone, nil))

	var made struct{ Token string }
	harness.Eventually(t, time.Minute, "the cluster knows the role sidecar", func() error {
		return l.CallAPI(0, http.MethodPost, "/tokens", "application/json", []byte(`{"name":"web","role":"sidecar","scopes":["region/*"]}`), &made)
	})
	l.token = made.Token

	config := filepath.Join(l.Dir, "unbound.conf")
	harness.WriteFile(t, config, harness.UnboundConfig(l.Dir, resolverAddr, "53", nameservers)+onlyExampleCom)
	l.servers.Start(nil, harness.RequireProgram(t, "unbound"), "-c", config)
	return l
}

// onlyExampleCom keeps unbound from looking for the names that Chromium asks for by itself.
const onlyExampleCom = `server:
  local-zone: "." static
  local-zone: "example.com." transparent
`

// createService creates a service with the command. Its regions are its own, so that one service's failure
// does not speed up the probes of another.
func (l *lab) createService(label string, primary, standby *server) (name string) {
	name = label + ".example.com"
	out, err := l.RunCLI(0, "service", "create", name, "--failover", "--check", "https://"+name+"/healthz",
		"--server", label+"-a="+primary.addr, "--place", label+"-a=IAD",
		"--server", label+"-b="+standby.addr, "--place", label+"-b=FRA")
	if err != nil {
		l.T.Fatalf("meridian service create %s: %v\n%s", name, err, out)
	}
	return name
}

// checkAnswer returns an error unless every node answers for name with addr alone.
func (l *lab) checkAnswer(name, addr string) error {
	for _, p := range l.Nodes {
		resp, err := l.query(p.DNSAddr, name)
		if err != nil {
			return err
		}

		if got := harness.AnswerAddresses(resp); !slices.Equal(got, []string{addr}) {
			return fmt.Errorf("node %s answers %v for %s, not %s", p.Name, got, name, addr)
		}
	}
	return nil
}

// keepCached asks the resolver for name every second until the test ends, as its other users would.
func (l *lab) keepCached(name string) {
	go func() {
		for l.T.Context().Err() == nil {
			_, _ = l.query(resolverAddr+":53", name)
			time.Sleep(time.Second)
		}
	}()
}

// cachedTTL returns the seconds for which the resolver will keep the address of name.
func (l *lab) cachedTTL(name string) uint32 {
	resp, err := l.query(resolverAddr+":53", name)
	if err != nil || len(resp.Answer) == 0 {
		l.T.Fatalf("resolving %s: %v\n%v", name, err, resp)
	}
	return resp.Answer[0].Header().Ttl
}

// query asks a server for the A records of name.
func (l *lab) query(server, name string) (*dns.Msg, error) {
	conn, err := l.servers.Dial("udp", server)
	if err != nil {
		return nil, err
	}
	defer conn.Close()

	resp, _, err := new(dns.Client).ExchangeWithConn(new(dns.Msg).SetQuestion(name+".", dns.TypeA), &dns.Conn{Conn: conn})
	return resp, err
}
