package e2e

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/web/api"
)

// rekeyLab has four nodes and an agent, a signed zone, and a monitor with a secret. Its Cluster has the three nodes that
// stay, and calls them with a token that outlives a rekey.
type rekeyLab struct {
	*harness.Cluster
	all         *harness.Cluster
	lost, agent *harness.Process // lost has created the cluster

	bootstrap, admin, join string // tokens

	zoneKey    *dns.DNSKEY
	resolver   string        // the address of a validating unbound, if that is installed
	restarting [3]sync.Mutex // held while a node cannot be expected to answer
	moving     sync.Once
	background sync.WaitGroup
}

// bearer is a transport that sends itself as the token.
type bearer string

func (b bearer) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer "+string(b))
	return http.DefaultTransport.RoundTrip(r)
}

func newRekeyLab(t *testing.T) *rekeyLab {
	c := harness.NewCluster(t)
	l := &rekeyLab{Cluster: new(*c), all: c, lost: c.Nodes[0], bootstrap: harness.AdminToken, admin: harness.AdminToken}
	t.Cleanup(l.background.Wait)

	l.Nodes = []*harness.Process{c.Nodes[1], c.Nodes[2], l.addMember("fourth", false)}
	for _, p := range c.Nodes {
		text := fmt.Sprintf("%sbackup: {dir: %s/backups, passphraseFile: %[2]s/backup.passphrase}\n", l.read(p.ConfigFile), p.DataDir)
		harness.WriteFile(t, p.ConfigFile, text)
	}

	for i := range c.Nodes {
		c.Start(i)
	}
	harness.Eventually(t, time.Minute, "four voters", func() error { return c.CheckVoters(4) })
	l.agent = l.addMember("agent", true)
	c.Start(4)
	l.awaitMembers()

	config := strings.Replace(c.DefaultConfig(harness.FastMonitor, 5), "/healthz", "/healthz, secretHeaders: {X-Key: {secret: probe}}", 1)
	mustPut(c, "/zones/"+c.Zone, "text/dns", harness.DemoZone)
	mustPut(c, "/secrets/probe", "application/json", []byte(`{"value":"s3cret"}`))
	mustPut(c, "/config", "application/yaml", []byte(config))
	l.must("zone", "sign", c.Zone)

	l.join = mustCreateToken(l.Cluster, "node")
	l.admin = mustCreateToken(l.Cluster, "admin")
	l.Client = &http.Client{Transport: bearer(l.admin)}

	l.awaitProbes()
	l.startValidator()
	return l
}

// addMember writes the configuration of another node or an agent.
func (l *rekeyLab) addMember(name string, agent bool) *harness.Process {
	addr := func() string { return harness.FreeAddr(l.T, "127.0.0.1") }
	p := &harness.Process{Name: name, DNSAddr: addr(), APIAddr: addr(), ClusterAddr: addr(), DataDir: filepath.Join(l.Dir, name)}
	p.ConfigFile = p.DataDir + ".yaml"

	role := fmt.Sprintf("dns: {listen: [%q]}\napi: {listen: %q}", p.DNSAddr, p.APIAddr)
	if agent {
		role = "role: agent"
	}

	const config = "node: %s\nregion: %[1]s\ndataDir: %s\n%s\ncluster: {listen: %q, join: [%q]}\nprobing: {allow: [127.0.0.0/8]}\n"
	harness.WriteFile(l.T, p.ConfigFile, fmt.Sprintf(config, name, p.DataDir, role, p.ClusterAddr, l.lost.ClusterAddr))
	l.all.Nodes = append(l.all.Nodes, p)
	return p
}

func (l *rekeyLab) read(path ...string) []byte {
	l.T.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	l.Must(err)
	return data
}

// command returns a command line that is sent to the first of the nodes that stay.
func (l *rekeyLab) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(l.T.Context(), l.agent.Cmd.Path, args...)
	cmd.Dir = l.Dir
	cmd.Env = []string{"HOME=" + l.Dir, "MERIDIAN_ADDR=" + l.Nodes[0].APIAddr, "MERIDIAN_TOKEN=" + l.admin}
	return cmd
}

// run runs a command. Its error includes the output.
func (l *rekeyLab) run(args ...string) error {
	if out, err := l.command(args...).CombinedOutput(); err != nil {
		return fmt.Errorf("meridian %v: %w\n%s", args, err, out)
	}
	return nil
}

// must repeats a command until it succeeds, because the node may be behind or have no leader.
func (l *rekeyLab) must(args ...string) {
	l.T.Helper()
	harness.Eventually(l.T, time.Minute, "the command succeeds", func() error { return l.run(args...) })
}

// remove removes a member, which must exist. An attempt that fails may still take effect.
func (l *rekeyLab) remove(name string, flags ...string) {
	l.T.Helper()
	repeated := false

	harness.Eventually(l.T, time.Minute, name+" is removed", func() error {
		err := l.run(append([]string{"cluster", "remove", name, "--yes"}, flags...)...)
		if err == nil || !strings.Contains(err.Error(), "there is no member") {
			repeated = true
			return err
		}

		if !repeated {
			l.T.Fatal(err)
		}
		return nil
	})
}

// awaitMembers waits until all members, including the agent, answer and have the present keys.
func (l *rekeyLab) awaitMembers() {
	l.T.Helper()
	harness.Eventually(l.T, time.Minute, "all members have their keys", func() error {
		var s api.RekeyStatus
		err := l.CallAPI(0, http.MethodGet, "/cluster/rekey", "", nil, &s)
		hasAgent := slices.ContainsFunc(s.Members, func(m api.RekeyMember) bool { return m.Role == "agent" && !m.Silent })
		if !hasAgent || s.Refusal != "" || len(s.Pending) > 0 {
			return fmt.Errorf("members %+v, pending %v, refusal %q, error %v", s.Members, s.Pending, s.Refusal, err)
		}
		return nil
	})
}

// awaitProbes waits until every probe passes, for which it needs its secret.
func (l *rekeyLab) awaitProbes() {
	l.T.Helper()
	harness.Eventually(l.T, time.Minute, "all probes pass", func() error {
		var health struct {
			Items []struct {
				Checks []struct{ Reports []struct{ Status string } }
			}
		}
		if err := l.CallAPI(0, http.MethodGet, "/health", "", nil, &health); err != nil {
			return err
		}
		if len(health.Items) == 0 {
			return errors.New("there are no endpoints")
		}

		for _, e := range health.Items {
			if len(e.Checks) == 0 {
				return errors.New("an endpoint has no checks")
			}

			reports := e.Checks[0].Reports
			if len(reports) < 3 || slices.ContainsFunc(reports, func(r struct{ Status string }) bool { return r.Status != "up" }) {
				return fmt.Errorf("reports: %v", reports)
			}
		}
		return nil
	})
}

// checkServed returns nil if all nodes send a region's clients to it, or none does, as wanted.
func (l *rekeyLab) checkServed(region int, want bool) error {
	r := l.Regions[region]
	for i := range l.Nodes {
		if got, err := l.QueryWWW(i, r.ClientSubnet); err != nil || slices.Contains(got, r.Host()) != want {
			return fmt.Errorf("node %d answers %v, %v", i, got, err)
		}
	}
	return nil
}

// restart kills nodes, and starts them again.
func (l *rekeyLab) restart(nodes ...int) {
	for _, i := range nodes {
		l.restarting[i].Lock()
		defer l.restarting[i].Unlock()
		l.Nodes[i].Kill()
	}

	for _, i := range nodes {
		l.Start(i)
	}
	for _, i := range nodes {
		harness.Eventually(l.T, time.Minute, "the node responds again", func() error {
			_, err := querySigned(l.Nodes[i].DNSAddr, "www.example.com.", dns.TypeA, 100*time.Millisecond)
			return err
		})
	}
}

func querySigned(addr, name string, typ uint16, timeout time.Duration) (*dns.Msg, error) {
	client := dns.Client{Timeout: timeout}
	reply, _, err := client.Exchange(new(dns.Msg).SetQuestion(name, typ).SetEdns0(1232, true), addr)
	return reply, err
}

// checkSigned returns nil if a node answers with all that a validator needs: signed addresses, and the signed key.
func (l *rekeyLab) checkSigned(node int) error {
	return errors.Join(l.checkSignature(node, "www.example.com.", dns.TypeA), l.checkSignature(node, "example.com.", dns.TypeDNSKEY))
}

// checkSignature returns nil if a node answers with records and their valid signature.
func (l *rekeyLab) checkSignature(node int, name string, typ uint16) error {
	reply, err := querySigned(l.Nodes[node].DNSAddr, name, typ, 20*time.Second)
	if err != nil {
		return err
	}

	for i, rr := range reply.Answer {
		if signature, ok := rr.(*dns.RRSIG); ok && signature.ValidityPeriod(time.Now()) {
			return signature.Verify(l.zoneKey, slices.Delete(reply.Answer, i, i+1))
		}
	}
	return fmt.Errorf("no current signature:\n%v", reply)
}

// startQueries queries each running node, without retries, until the test ends.
func (l *rekeyLab) startQueries() {
	for i, p := range l.Nodes {
		harness.Eventually(l.T, time.Minute, "the node signs", func() error { return l.checkSigned(i) })
		l.background.Go(func() {
			for tick := time.Tick(20 * time.Millisecond); l.T.Context().Err() == nil; <-tick {
				l.restarting[i].Lock()
				err := l.checkSigned(i)
				l.restarting[i].Unlock()

				if err != nil {
					l.T.Errorf("a query to %s failed at %v: %v, want an answer", p.Name, time.Now(), err)
					return
				}
			}
		})
	}
}

// startValidator fetches the zone's key, and starts an unbound that trusts it.
func (l *rekeyLab) startValidator() {
	var servers []string
	for _, p := range l.Nodes {
		servers = append(servers, p.DNSAddr)
		harness.Eventually(l.T, time.Minute, "the zone has a key", func() error {
			reply, err := querySigned(p.DNSAddr, "example.com.", dns.TypeDNSKEY, time.Second)
			if err != nil || len(reply.Answer) == 0 {
				return fmt.Errorf("%v, %v", reply, err)
			}

			l.zoneKey = reply.Answer[0].(*dns.DNSKEY)
			return nil
		})
	}

	unbound, ok := harness.FindProgram("unbound")
	if !ok {
		return
	}

	l.resolver = harness.FreeAddr(l.T, "127.0.0.1")
	host, port, _ := net.SplitHostPort(l.resolver)
	validating := strings.NewReplacer(`"iterator"`, `"validator iterator"`, `domain-insecure: "example.com"`,
		"cache-max-ttl: 1\n  val-bogus-ttl: 1\n  trust-anchor-signaling: no\n  trust-anchor: \""+l.zoneKey.String()+`"`)

	file := filepath.Join(l.Dir, "unbound.conf")
	harness.WriteFile(l.T, file, validating.Replace(harness.UnboundConfig(l.Dir, host, port, servers)))
	harness.StartDNSServer(l.T, "unbound", l.resolver, "www.example.com", exec.Command(unbound, "-c", file))
}

// validate fails the test unless unbound finds the zone secure. It waits out SERVFAIL, because unbound gives up on
// slow nodes. A bad signature has the same result, but startQueries catches that.
func (l *rekeyLab) validate() {
	if l.resolver == "" {
		return
	}

	harness.Eventually(l.T, time.Minute, "unbound answers", func() error {
		reply, err := querySigned(l.resolver, "www.example.com.", dns.TypeA, 20*time.Second)
		if err != nil || reply.Rcode == dns.RcodeServerFailure {
			return fmt.Errorf("%v, %v", reply, err)
		}

		if !reply.AuthenticatedData {
			l.T.Errorf("unbound answers %v; want a validated answer", reply)
		}
		return nil
	})
}
