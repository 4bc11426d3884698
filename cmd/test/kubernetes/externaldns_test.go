package kubernetes

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// The two versions of ExternalDNS, and the annotation prefix that each reads by default.
const (
	oldVersion, oldPrefix = "external-dns-0.21", "external-dns.alpha.kubernetes.io/"
	newVersion, newPrefix = "external-dns-0.22", "external-dns.kubernetes.io/"
)

// upToDate is what ExternalDNS logs after an interval with nothing to do.
const upToDate = "All records are already up to date"

// annotations returns each "key=value" under each of the prefixes.
func annotations(prefixes []string, pairs ...string) map[string]string {
	all := map[string]string{}
	for _, prefix := range prefixes {
		for _, pair := range pairs {
			key, value, _ := strings.Cut(pair, "=")
			all[prefix+key] = value
		}
	}
	return all
}

// meridian is a node with the zone example.com, three regions, and the token that the manual gives the provider.
type meridian struct {
	*harness.Cluster
	token string
}

func startMeridian(t *testing.T) *meridian {
	c := harness.StartSingleNode(t)
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", harness.DemoZone, nil))
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(c.DefaultConfig(harness.SteadyMonitor, 5)), nil))
	var made struct{ Token string }
	c.Must(c.CallAPI(0, http.MethodPost, "/tokens", "application/json",
		[]byte(`{"name":"external-dns","role":"editor","scopes":["zone/example.com","service/*.example.com","pool/*"]}`), &made))
	return &meridian{c, made.Token}
}

// checkAnswer returns an error unless a client in the region gets exactly these addresses for name.example.com.
func (m *meridian) checkAnswer(name string, region int, want ...string) error {
	q := harness.WWWQuery(m.Regions[region].ClientSubnet)
	q.Question[0].Name = name + ".example.com."
	res, err := dns.Exchange(q, m.Nodes[0].DNSAddr)
	if err == nil && !slices.Equal(harness.AnswerAddresses(res), want) {
		err = fmt.Errorf("a client in %s gets %v for %s, want %v", m.Regions[region].Name, harness.AnswerAddresses(res), name, want)
	}
	return err
}

func (m *meridian) awaitAnswer(name string, region int, want ...string) {
	m.T.Helper()
	harness.Eventually(m.T, patience, "the answer", func() error { return m.checkAnswer(name, region, want...) })
}

// contents returns the configuration and the zone's records. It includes their revisions, so it changes even if
// something is deleted and written again.
func (m *meridian) contents() string {
	m.T.Helper()
	var all strings.Builder
	for _, path := range []string{"/config", "/zones/example.com/rrsets", "/revisions"} {
		var body any
		m.Must(m.CallAPI(0, http.MethodGet, path, "", nil, &body))
		fmt.Fprintln(&all, body)
	}
	return all.String()
}

// pod is ExternalDNS with the provider beside it.
type pod struct {
	t                     *testing.T
	provider, externalDNS *daemon
	command               []string // of ExternalDNS
}

// startPod starts a provider, and ExternalDNS with the settings of docs/change/externaldns.md. command is ExternalDNS's
// program, followed by further flags.
func (m *meridian) startPod(s *apiServer, owner string, command []string, providerFlags ...string) *pod {
	t := m.T
	t.Helper()
	file, err := harness.Binary()
	m.Must(err)
	addr := harness.FreeAddr(t, "127.0.0.1")
	cmd := exec.Command(file, append([]string{"externaldns", "--zone=example.com", "--listen", addr, "--addr", m.Nodes[0].APIAddr}, providerFlags...)...)
	cmd.Env = append(os.Environ(), "MERIDIAN_TOKEN="+m.token)
	p := &pod{t: t, provider: startDaemon(t, cmd), command: append(command,
		"--kubeconfig="+s.kubeconfig, "--source=service", "--source=ingress", "--interval=1s", "--metrics-address=127.0.0.1:0",
		"--policy=sync", "--txt-owner-id="+owner, "--txt-prefix=_%{record_type}.",
		"--provider=webhook", "--webhook-provider-url=http://"+addr, "--webhook-provider-read-timeout=1m")}
	p.provider.await(t, "the provider listens", func() error {
		res, err := http.Get("http://" + addr + "/healthz")
		if err != nil {
			return err
		}
		return res.Body.Close()
	})

	p.startExternalDNS()
	return p
}

func (p *pod) startExternalDNS() {
	p.externalDNS = startDaemon(p.t, exec.Command(p.command[0], p.command[1:]...))
}

// settle waits for two more intervals in which ExternalDNS finds nothing to do.
func (p *pod) settle() {
	p.t.Helper()
	p.externalDNS.awaitLog(p.t, upToDate, 2)
}

func (p *pod) delete() {
	p.externalDNS.kill()
	p.provider.kill()
}

func TestExternalDNSUpgrade(t *testing.T) {
	require(t, oldVersion, newVersion)
	m, s := startMeridian(t), startAPIServer(t)
	annotate := func(prefixes ...string) {
		s.publishService("app", "192.0.2.1", annotations(prefixes, "hostname=app.example.com", "webhook-pool=app-eu", "webhook-region=eu-central", "webhook-weight=5", "ttl=20"))
		s.publishIngress("shop", "192.0.2.2", annotations(prefixes, "webhook-region=eu-central", "set-identifier=eu"))
		s.publishService("plain", "192.0.2.3", annotations(prefixes, "hostname=plain.example.com"))
	}
	annotate(oldPrefix)
	p := m.startPod(s, "eu", []string{oldVersion})
	p.settle()
	replacePod := func(command []string, providerFlags ...string) {
		p.delete()
		p = m.startPod(s, "eu", command, providerFlags...)
	}
	m.awaitAnswer("app", 0, "192.0.2.1")
	m.awaitAnswer("shop", 0, "192.0.2.2")
	m.awaitAnswer("plain", 0, "192.0.2.3")
	before := m.contents()
	if !strings.Contains(before, "name:app-eu") || !strings.Contains(before, "external-dns/shop.example.com") {
		t.Fatalf("the names are not steered:\n%s", before)
	}
	unchanged := func(when string) {
		t.Helper()
		if now := m.contents(); now != before {
			t.Fatalf("%s changed\n%s\nto\n%s", when, before, now)
		}
	}

	replacePod([]string{newVersion})
	p.provider.awaitLog(t, "kept app.example.com, plain.example.com, shop.example.com:", 2)
	unchanged("an upgrade without preparation")

	// The steps of docs/change/externaldns.md.
	replacePod([]string{oldVersion, "--annotation-prefix=" + oldPrefix})
	p.settle()
	replacePod([]string{newVersion, "--annotation-prefix=" + oldPrefix})
	p.settle()
	unchanged("an upgrade with the old prefix")
	annotate(oldPrefix, newPrefix)
	p.settle()
	replacePod([]string{newVersion})
	p.settle()
	annotate(newPrefix)
	p.settle()
	unchanged("the move to the new prefix")
	replacePod([]string{oldVersion, "--annotation-prefix=" + newPrefix})
	p.settle()
	unchanged("the old version with the new prefix")

	// Without the guard, the unprepared upgrade deletes the Services' names, and stops steering that of the Ingress.
	p.delete()
	annotate(oldPrefix)
	replacePod([]string{newVersion}, "--allow-removal=*")
	p.settle()
	m.awaitAnswer("app", 0)
	m.awaitAnswer("plain", 0)
	m.awaitAnswer("shop", 0, "192.0.2.2")
	var config any
	m.Must(m.CallAPI(0, http.MethodGet, "/config", "", nil, &config))
	if strings.Contains(fmt.Sprint(config), "shop.example.com") {
		t.Errorf("shop.example.com is still steered: %v", config)
	}
}

// Two clusters, one with each version, feed one name. Each loses its API server in turn.
func TestExternalDNSOutlivesAnAPIServer(t *testing.T) {
	require(t, oldVersion, newVersion)
	m := startMeridian(t)
	servers := [2]*apiServer{startAPIServer(t), startAPIServer(t)}
	var pods [2]*pod
	var addresses [2]string
	moves := 0
	move := func(i int) { // gives a cluster's load balancer a new address
		t.Helper()
		moves++
		addresses[i] = fmt.Sprint("192.0.2.", moves)
		prefix := []string{oldPrefix, newPrefix}[i]
		servers[i].publishService("app", addresses[i], annotations([]string{prefix}, "hostname=app.example.com", "webhook-region="+m.Regions[i].Name))
		m.awaitAnswer("app", i, addresses[i])
	}
	for i, version := range []string{oldVersion, newVersion} {
		pods[i] = m.startPod(servers[i], m.Regions[i].Name, []string{version}, "--allow-removal=*") // the guard must not be what saves the name
		move(i)
	}

	for lost, p := range pods {
		p.settle()
		before := m.contents()
		servers[lost].kill()
		p.externalDNS.awaitLog(t, upToDate, 5)

		// An ExternalDNS that starts now cannot list the resources. It gives up after a minute.
		p.externalDNS.kill()
		p.startExternalDNS()
		select {
		case <-p.externalDNS.exited:
		case <-time.After(patience):
			t.Fatal("ExternalDNS runs without its API server")
		}
		if log := p.externalDNS.log(); !strings.Contains(log, "failed to sync") {
			t.Fatalf("ExternalDNS exited for another reason:\n%s", log)
		}
		if now := m.contents(); now != before {
			t.Fatalf("the loss of an API server changed\n%s\nto\n%s", before, now)
		}
		move(1 - lost)
		m.Must(m.checkAnswer("app", lost, addresses[lost]))

		pods[1-lost].settle()
		before = m.contents()
		servers[lost].start()
		p.startExternalDNS()
		p.settle()
		if now := m.contents(); now != before {
			t.Fatalf("the return of an API server changed\n%s\nto\n%s", before, now)
		}
		move(lost)
	}

	servers[1].mustCall(http.MethodDelete, services+"app", "", nil)
	m.awaitAnswer("app", 1, addresses[0])
	servers[0].mustCall(http.MethodDelete, services+"app", "", nil)
	m.awaitAnswer("app", 1)
}
