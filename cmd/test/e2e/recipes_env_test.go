package e2e

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

var (
	rehearsalFence = regexp.MustCompile("(?s)## Rehearse it\n\n```\n(.*?)```")
	yamlFence      = regexp.MustCompile("(?ms)^```yaml\n(.*?)^```")
	docAddress     = regexp.MustCompile(`\b(192\.0\.2|198\.51\.100|203\.0\.113)\.\d+\b`)
	docPort        = regexp.MustCompile(`\bport: (\d+)|(\d):(\d+)"`)
	docTimes       = strings.NewReplacer(
		"interval: 2s", "interval: 1s", "timeout: 1500ms", "timeout: 950ms", "interval: 5s", everySecond,
		"ttl: 30", "ttl: 3", "ttl: 10", "ttl: 3", "max: 30, min: 5", "max: 3, min: 1", "max: 60, min: 10", "max: 3, min: 1",
	)
)

// everySecond keeps the timeout long: probes that fail on a loaded machine earn a flap penalty that outlasts the test.
const everySecond = "interval: 1s, timeout: 950ms"

// recipeConfig returns the configuration in a page of docs/recipes, with the test's servers in place of its addresses
// and ports, a probe each second and TTLs of 3 s. An address or port without a replacement fails the test.
func recipeConfig(t *testing.T, page string, hosts map[string]string, ports map[int]int) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(harness.Root, "docs", "recipes", page+".md"))
	if err != nil {
		t.Fatal(err)
	}

	found := yamlFence.FindAllStringSubmatch(string(text), -1)
	if len(found) != 1 {
		t.Fatalf("%s.md has %d documents, want one", page, len(found))
	}

	doc := docTimes.Replace(found[0][1])
	doc = docPort.ReplaceAllStringFunc(doc, func(s string) string {
		digits := strings.TrimRight(s[strings.LastIndexAny(s, ": ")+1:], `"`)
		port, _ := strconv.Atoi(digits)
		if ports[port] == 0 {
			t.Errorf("%s.md: nothing of the test listens at port %d", page, port)
		}
		return strings.Replace(s, digits, strconv.Itoa(ports[port]), 1)
	})

	return docAddress.ReplaceAllStringFunc(doc, func(s string) string {
		if hosts[s] == "" {
			t.Errorf("%s.md: nothing of the test is at %s", page, s)
		}
		return hosts[s]
	})
}

// rehearse runs the meridian commands in a page's rehearsal section.
func (env *recipeEnv) rehearse(t *testing.T, page string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(harness.Root, "docs", "recipes", page+".md"))
	if err != nil {
		t.Fatal(err)
	}

	found := rehearsalFence.FindSubmatch(text)
	if found == nil {
		t.Fatalf("%s.md does not say how to rehearse it", page)
	}

	id := "" // of the control that the last command made
	for line := range strings.Lines(string(found[1])) {
		if !strings.HasPrefix(line, "meridian ") {
			continue
		}

		// Package docs waits for the other recipes' drains. Here nothing moves their primaries first.
		if strings.HasPrefix(line, "meridian drain ") && page != "patroni" && page != "two-clouds" {
			line = strings.Replace(strings.Replace(line, " --wait", "", 1), " drain ", " drain --no-wait ", 1)
		}

		command := harness.DocCommand{Command: strings.Replace(line, "undrain ID", "undrain "+id, 1)}
		printed, err := command.Check(t, env.DocSession()[:1], env.Dir)
		if err != nil {
			t.Errorf("%s.md: %s: %v", page, strings.TrimSpace(line), err)
		}
		id = regexp.MustCompile(`\bc\d+\b`).FindString(strings.Join(printed, "\n"))
	}
}

// liftControls lifts all controls that a rehearsal has left.
func (env *recipeEnv) liftControls(t *testing.T) {
	t.Helper()
	var list struct{ Items []struct{ ID string } }
	if err := env.CallAPI(0, http.MethodGet, "/controls", "", nil, &list); err != nil {
		t.Fatal(err)
	}

	for _, c := range list.Items {
		if err := env.CallAPI(0, http.MethodDelete, "/controls/"+c.ID, "", nil, nil); err != nil {
			t.Error(err)
		}
	}
}

// mockSite is an HTTP server at one of a recipe's addresses. It answers 200 on the real server's paths until a test
// changes that.
type mockSite struct {
	mu     sync.Mutex
	status map[string]int // by path, with its query
	delay  time.Duration
	server *http.Server
}

func (m *mockSite) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.mu.Lock()
	status, delay := m.status[r.URL.RequestURI()], m.delay
	m.mu.Unlock()
	if status == 0 {
		status = http.StatusNotFound
	}

	select {
	case <-time.After(delay):
	case <-r.Context().Done():
	}
	w.WriteHeader(status)
}

func (m *mockSite) setStatus(path string, status int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.status[path] = status
}

func (m *mockSite) setDelay(d time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.delay = d
}

// mockSites holds a recipe's mock servers, by the addresses that the page uses. They share one port.
type mockSites struct {
	hosts map[string]string
	port  int
	at    map[string]*mockSite
}

// startMockSites starts a server for each address, with TLS if secure is set.
func (env *recipeEnv) startMockSites(t *testing.T, secure bool, addresses []string, paths ...string) *mockSites {
	t.Helper()
	s := &mockSites{hosts: map[string]string{}, at: map[string]*mockSite{}}
	for _, a := range addresses {
		s.hosts[a] = env.takeHost(t)
		if s.port == 0 {
			_, port, _ := net.SplitHostPort(harness.FreeAddr(t, s.hosts[a]))
			s.port, _ = strconv.Atoi(port)
		}

		l, err := net.Listen("tcp", net.JoinHostPort(s.hosts[a], strconv.Itoa(s.port)))
		if err != nil {
			t.Fatal(err)
		}
		if secure {
			l = tls.NewListener(l, &tls.Config{Certificates: []tls.Certificate{env.certificate}})
		}

		m := &mockSite{status: map[string]int{}}
		for _, p := range paths {
			m.status[p] = http.StatusOK
		}

		m.server = &http.Server{Handler: m, ErrorLog: log.New(io.Discard, "", 0)} // probes abort some handshakes
		go func() { _ = m.server.Serve(l) }()
		t.Cleanup(func() { m.server.Close() })
		s.at[a] = m
	}

	return s
}

// recipeEnv is the cluster that runs the recipes, with a certificate and the loopback addresses that it is valid for.
type recipeEnv struct {
	*harness.Cluster
	certificate       tls.Certificate
	certFile, keyFile string
	mu                sync.Mutex
	hosts             []string // not yet taken
}

// takeHost returns an unused address that the certificate is valid for.
func (env *recipeEnv) takeHost(t *testing.T) string {
	t.Helper()
	env.mu.Lock()
	defer env.mu.Unlock()
	if len(env.hosts) == 0 {
		t.Fatal("no address is left: newKitchen makes them")
	}
	host := env.hosts[0]
	env.hosts = env.hosts[1:]
	return host
}

// awaitPoolsUp waits until all endpoints of the pools are up. Before the first verdicts, the answers prove nothing.
func (env *recipeEnv) awaitPoolsUp(t *testing.T, pools ...string) {
	t.Helper()
	harness.Eventually(t, 60*time.Second, fmt.Sprintf("%v are up", pools), func() error {
		var h struct {
			Items []struct{ Pool, Endpoint, Measured string }
		}
		if err := env.CallAPI(0, http.MethodGet, "/health", "", nil, &h); err != nil {
			return err
		}

		seen := map[string]bool{}
		for _, e := range h.Items {
			if slices.Contains(pools, e.Pool) {
				seen[e.Pool] = true
				if e.Measured != "up" {
					return fmt.Errorf("%s is %s", e.Endpoint, e.Measured)
				}
			}
		}

		if len(seen) < len(pools) {
			return fmt.Errorf("there are only %v", seen)
		}
		return nil
	})
}

// awaitAnswers waits until every node gives a client only these addresses, and each of them at least once in 30
// answers.
func (env *recipeEnv) awaitAnswers(t *testing.T, name, client string, hosts ...string) {
	t.Helper()
	slices.Sort(hosts)
	q := harness.WWWQuery(client)
	q.Question[0].Name = name + "."

	harness.Eventually(t, 60*time.Second, fmt.Sprintf("%s is %v for %s", name, hosts, client), func() error {
		for _, p := range env.Nodes {
			got := map[string]bool{}
			for range 30 {
				m, _, err := new(dns.Client).Exchange(q, p.DNSAddr)
				if err != nil {
					return err
				}
				if len(m.Answer) == 0 {
					return errors.New("an empty answer")
				}

				for _, a := range harness.AnswerAddresses(m) {
					got[a] = true
				}
			}

			if list := slices.Sorted(maps.Keys(got)); !slices.Equal(list, hosts) {
				return fmt.Errorf("%s answers %v", p.Name, list)
			}
		}

		return nil
	})
}
