package released

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// patience is the limit of every wait.
const patience = time.Minute

// A node is a cluster of one. Its methods use only what all releases have, so that they can both record and check.
type node struct {
	*harness.Process
	t       *testing.T
	cluster *harness.Cluster
	admin   string // token
}

// nodeSettings are what differs between the nodes' configuration files.
type nodeSettings struct {
	host     string // of all listeners
	resolver string // "" for a release that has no such setting
	repaired bool   // the program of the monitors "manual" succeeds
}

// newNode prepares a node with an empty data directory. It does not start it.
func newNode(t *testing.T, admin string, s nodeSettings) *node {
	t.Helper()
	dir := t.TempDir()
	p := &harness.Process{
		Name: "ns1", DataDir: filepath.Join(dir, "data"), ConfigFile: filepath.Join(dir, "node.yaml"),
		DNSAddr: harness.FreeAddr(t, s.host), APIAddr: harness.FreeAddr(t, s.host), ClusterAddr: harness.FreeAddr(t, s.host),
		Env: []string{"MERIDIAN_TOKEN=" + admin},
	}
	n := &node{Process: p, t: t, admin: admin}
	n.cluster = &harness.Cluster{T: t, Dir: dir, Nodes: []*harness.Process{p}}
	t.Cleanup(n.cluster.KillAll)

	n.configure(s)
	return n
}

// configure writes the node's configuration file. The stored monitors run programs, so that no probe needs a server at a
// recorded address.
func (n *node) configure(s nodeSettings) {
	n.t.Helper()
	pass, err := exec.LookPath("true")
	must(n.t, err)

	manual := pass
	if !s.repaired {
		manual, err = exec.LookPath("false")
		must(n.t, err)
	}

	text := fmt.Sprintf(`node: %s
dataDir: %q
dns: {listen: [%q]}
api: {listen: %q}
cluster: {listen: %q, bootstrap: true}
notifications: {allow: [127.0.0.0/8]}
probing:
  allow: [127.0.0.0/8]
  exec: {pass: %q, manual: %q}
`, n.Name, n.DataDir, n.DNSAddr, n.APIAddr, n.ClusterAddr, pass, manual)
	if s.resolver != "" {
		text += fmt.Sprintf("  resolvers: [%q]\n", s.resolver)
	}
	harness.WriteFile(n.t, n.ConfigFile, text)
}

// clusterStatus holds the fields of GET /cluster that the tests read.
type clusterStatus struct {
	Leader  string
	Applied uint64
	Feature struct{ Level int } // from 0.2.0
	Members []struct {
		Feature   int
		Published struct{ Index uint64 }
	}
}

// start starts the node, and waits until it leads and serves the change with the given index.
func (n *node) start(index uint64) {
	n.t.Helper()
	n.cluster.Start(0)
	n.awaitPublished(index)
}

// awaitPublished waits until the node leads, and serves the change with the given index.
func (n *node) awaitPublished(index uint64) {
	n.t.Helper()
	await(n, "/cluster", fmt.Sprintf("a leader that serves index %d", index), func(s clusterStatus) bool {
		return s.Leader != "" && len(s.Members) == 1 && s.Members[0].Published.Index >= index
	})
	harness.Eventually(n.t, patience, "a DNS server", func() error {
		_, err := n.exchange(question{name: "example.com.", typ: dns.TypeSOA})
		return err
	})
}

// awaitLevel waits until the cluster has risen to the level of the previous release, and checks that it has gone no
// further than that or the level that it had.
func (n *node) awaitLevel(had int) {
	n.t.Helper()
	s := await(n, "/cluster", "the previous release's feature level", func(s clusterStatus) bool {
		return s.Feature.Level >= feature.Previous
	})
	if want := max(had, feature.Previous); s.Feature.Level != want {
		n.t.Errorf("feature level = %d, want %d", s.Feature.Level, want)
	}
	n.awaitPublished(s.Applied)
}

// await reads a path until its content satisfies ok, and returns that content.
func await[T any](n *node, path, what string, ok func(T) bool) (v T) {
	n.t.Helper()
	harness.Eventually(n.t, patience, what, func() error {
		body, err := n.try(http.MethodGet, path, "")
		if err != nil {
			return err
		}

		v = *new(T)
		if err := json.Unmarshal(body, &v); err != nil || !ok(v) {
			return fmt.Errorf("GET %s gives %.2000s (error %v)", path, oneLine(body), err)
		}
		return nil
	})
	return v
}

// try calls the API as the admin, with a JSON body. Each header has the form "Name: value", and replaces the default. A
// status of 300 or more is a [harness.HTTPError].
func (n *node) try(method, path, body string, headers ...string) ([]byte, error) {
	req, err := http.NewRequestWithContext(n.t.Context(), method, "http://"+n.APIAddr+"/api/v1"+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}

	req.Header.Set("Authorization", "Bearer "+n.admin)
	if body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		req.Header.Set(name, value)
	}

	res, err := (&http.Client{Timeout: patience}).Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()

	reply, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode >= 300 {
		err = &harness.HTTPError{Status: res.StatusCode, Body: oneLine(reply)}
	}
	return reply, err
}

// call is like try, but fails the test on an error.
func (n *node) call(method, path, body string, headers ...string) []byte {
	n.t.Helper()
	reply, err := n.try(method, path, body, headers...)
	if err != nil {
		n.t.Fatalf("%s %s: %v", method, path, err)
	}
	return reply
}

// decode parses JSON, and fails the test if it cannot.
func decode[T any](t *testing.T, text []byte) (v T) {
	t.Helper()
	if err := json.Unmarshal(text, &v); err != nil {
		t.Fatalf("decoding %.200q: %v", text, err)
	}
	return v
}

// oneLine returns indented JSON on one line.
func oneLine(text []byte) string { return strings.Join(strings.Fields(string(text)), " ") }
