package agent_test

import (
	"crypto/sha256"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/agent"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

var loopbackOnly = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}

// startAgent starts an agent, and returns it with a function that stops it.
func startAgent(t *testing.T, cfg nodeconfig.Config, token string) (*agent.Agent, func()) {
	t.Helper()
	if err := cfg.Complete(); err != nil {
		t.Fatal(err)
	}
	a, err := agent.New(cfg, agent.Options{Token: token, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	return a, nodetest.RunInBackground(t, a)
}

// An agent joins, receives its checks and secrets, votes, and returns samples on request. It cannot make calls reserved
// for nodes, keeps its ID across a move, and leaves every quorum when it is removed.
func TestAgent(t *testing.T) {
	target, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer target.Close()
	go func() {
		for {
			c, err := target.Accept()
			if err != nil {
				return
			}
			c.Close()
		}
	}()
	first := nodetest.NodeConfig(t, "ns1")
	first.Probing.Allow = loopbackOnly
	nodetest.Must(t, first.Complete())
	n, err := node.New(first, node.Options{Token: nodetest.Token, Log: nodetest.DiscardLog()})
	nodetest.Must(t, err)
	nodetest.RunInBackground(t, n)
	nodetest.Eventually(t, "the feature level is raised", func() bool { return n.State().Feature == feature.Latest })
	_, port, _ := net.SplitHostPort(target.Addr().String())
	doc, err := document.Decode([]byte(`
regions: [{name: us-east, provider: aws}]
monitors:
  - {name: tcp, tcp: {port: `+port+`}, interval: 200ms, timeout: 150ms, fall: 2, rise: 1}
  - {name: cache, redis: {port: 1, password: {secret: pw}}, interval: 1m, vantages: {sameRegion: true}}
pools:
  - {name: web, region: us-east, monitor: tcp, endpoints: [{name: a, address: 127.0.0.1}]}
  - {name: cache, region: us-east, monitor: cache, endpoints: [{name: a, address: 127.0.0.1}]}
`), "doc")
	if err != nil {
		t.Fatal(err)
	}
	sealed, err := n.Seal("pw", []byte("s3cret"))
	if err != nil {
		t.Fatal(err)
	}
	// The agent joins with a token that permits nothing else.
	const joinToken = "join-token-0123456789"
	hash := sha256.Sum256([]byte(joinToken))
	joinKey, err := n.SealJoinKey("join", joinToken)
	if err != nil {
		t.Fatal(err)
	}
	joiner := change.PutToken{ID: "join", Name: "join", Hash: hash[:], Role: policy.RoleAgent, JoinKey: joinKey}
	for _, b := range []change.Body{joiner, change.PutSecret{Name: "pw", Sealed: sealed}, change.PutConfig{Config: *doc}} {
		if out, err := n.Propose(t.Context(), change.Change{Actor: "test", Body: b}); err != nil || out.Refused != nil {
			t.Fatalf("proposing %T: error %v, refusal %v; want neither", b, err, out.Refused)
		}
	}
	nodetest.Eventually(t, "the token is refused for a node", func() bool {
		_, err := peer.Join(t.Context(), first.Cluster.Listen, joinToken, peer.JoinRequest{NodeID: "0123456789abcdef", NodeLabel: "ns2"})
		return err != nil && strings.Contains(err.Error(), "has the role agent")
	})

	cfg := nodetest.AgentConfig(t, "probe1", first.Cluster.Listen)
	cfg.Probing.Allow, cfg.Probing.Budget = loopbackOnly, 100
	a, stop := startAgent(t, cfg, joinToken)
	nodetest.Eventually(t, "both vantages agree", func() bool {
		h, err := n.Evidence(t.Context(), "web/a")
		return err == nil && h.Measured == policy.Up && len(h.Checks) == 1 && len(h.Checks[0].Reports) == 2 &&
			len(h.Checks[0].Samples) == 2 && len(h.Checks[0].Samples[1].Samples) > 0 && h.Checks[0].Samples[1].Vantage == "probe1"
	})
	if v, err := a.TestSecret("pw"); err != nil || v != "s3cret" {
		t.Errorf("the agent's secret: %q, %v", v, err)
	}
	if r, err := n.Probe(t.Context(), "web/a", "probe1", ""); err != nil || !r.Evidence.OK || r.Vantage != "probe1" {
		t.Errorf("probed now from the agent: %+v, %v", r, err)
	}
	m, _ := nodetest.MemberOf(n, "probe1")
	if !m.Agent || m.Voter || m.Budget != 100 {
		t.Errorf("recorded as %+v", m)
	}
	for _, p := range n.Settle(t.Context(), n.State().Index) {
		if p.Node == "probe1" {
			t.Error("a write waits for the agent")
		}
	}

	// Its disk holds no state, cluster key or secret, and it cannot make the calls of nodes.
	search := func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}

		content, err := os.ReadFile(path)
		if strings.Contains(string(content), "s3cret") || strings.Contains(path, "raft") || strings.Contains(path, "cluster.key") {
			t.Errorf("the agent has %s", path)
		}
		return err
	}

	// The search starts again if the running agent renames a file.
	nodetest.Eventually(t, "all of its files are searched", func() bool {
		err := filepath.WalkDir(cfg.DataDir, search)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			t.Fatal(err)
		}
		return err == nil
	})

	for _, name := range []string{"settle", "status", "evidence", "probe", "raft.propose", "raft.member"} {
		if _, err := a.TestPort().Send(t.Context(), first.Cluster.Listen, name, []byte("{}")); err == nil || !strings.Contains(err.Error(), "is for nodes") {
			t.Errorf("an agent's call %q: %v", name, err)
		}
	}
	if c, err := a.TestPort().Streams().Dial("", first.Cluster.Listen, time.Second); err == nil {
		_ = c.SetReadDeadline(time.Now().Add(nodetest.Patience))
		if _, err := c.Read(make([]byte, 1)); err == nil {
			t.Error("an agent has a stream of Raft")
		}
		_ = c.Close()
	}

	// An agent marked as absent is present again after its next report.
	gone := m
	gone.Absent = true
	if out, err := n.Propose(t.Context(), change.Change{Actor: "test", Body: change.PutMember{Member: gone}}); err != nil || out.Refused != nil {
		t.Fatalf("marking the agent absent: error %v, refusal %v; want neither", err, out.Refused)
	}
	nodetest.Eventually(t, "it is back", func() bool {
		m, _ := nodetest.MemberOf(n, "probe1")
		return !m.Absent
	})

	// It cannot announce that it is a node or absent, that it serves DNS, or that it has a node's address.
	reply := a.TestSelf()
	reply.Absent = true
	reply.Agent = false
	reply.Voter = true
	reply.DNS = []string{"192.0.2.1:53"}
	reply.API = "192.0.2.1:80"

	if _, err := peer.Ask(t.Context(), a.TestPort(), first.Cluster.Listen, membership.CallAnnounce, reply); err != nil {
		t.Fatal(err)
	}
	if is, _ := nodetest.MemberOf(n, "probe1"); !is.Agent || is.Absent || is.Voter || len(is.DNS) > 0 || is.API != "" {
		t.Errorf("an agent has made itself %+v", is)
	}
	reply.Cluster = first.Cluster.Listen
	if _, err := peer.Ask(t.Context(), a.TestPort(), first.Cluster.Listen, membership.CallAnnounce, reply); apierr.KindOf(err) != apierr.Conflict {
		t.Errorf("an agent at a node's address: %v", err)
	}

	// An agent refuses a node's data directory.
	wrong := nodetest.AgentConfig(t, "probe2", first.Cluster.Listen)
	wrong.DataDir = first.DataDir
	if err := wrong.Complete(); err != nil {
		t.Fatal(err)
	}
	if _, err := node.NewAgent(wrong, node.Options{Log: nodetest.DiscardLog()}); err == nil || !strings.Contains(err.Error(), "directory of a node") {
		t.Errorf("an agent in a node's directory: %v", err)
	}

	// It restarts at another address with the same ID.
	stop()
	again := cfg
	again.Cluster.Listen = nodetest.FreeAddr(t)
	again.Cluster.Advertise, again.API.Listen = "", "127.0.0.1:0"
	b, _ := startAgent(t, again, "")
	nodetest.Eventually(t, "it comes back under its name, elsewhere", func() bool {
		is, _ := nodetest.MemberOf(n, "probe1")
		return is.ID == m.ID && is.Cluster == again.Cluster.Listen && is.Agent
	})
	page := func(path string) int {
		r, err := http.Get("http://" + b.TestPages() + path)
		if err != nil {
			return 0
		}
		r.Body.Close()
		return r.StatusCode
	}
	nodetest.Eventually(t, "it is ready", func() bool { return page("/readyz") == 200 && page("/metrics") == 200 })
	cert, err := peer.Ask(t.Context(), b.TestPort(), first.Cluster.Listen, membership.CallRenew, []byte("no request"))
	if err == nil {
		t.Errorf("a certificate for no request: %x", cert)
	}
	was := b.TestPort().Identity().Certificate.Leaf.SerialNumber
	if err := b.TestRenew(t.Context(), first.Cluster.Listen); err != nil || b.TestPort().Identity().Certificate.Leaf.SerialNumber.Cmp(was) == 0 || !b.TestPort().Identity().Agent {
		t.Errorf("renewed: %v", err)
	}

	// Removed by ID while it runs, it loses its vote and its access, and notices.
	if _, err := n.Expel(t.Context(), "nobody", change.Change{Actor: "test"}); apierr.KindOf(err) != apierr.NotFound {
		t.Errorf("removed nobody: %v", err)
	}
	if _, err := n.Expel(t.Context(), m.ID, change.Change{Actor: "test"}); err != nil {
		t.Fatal(err)
	}
	nodetest.Eventually(t, "it knows that it was removed", func() bool { return !b.TestAssigned() && page("/readyz") == http.StatusServiceUnavailable })
	if _, err := peer.Ask(t.Context(), b.TestPort(), first.Cluster.Listen, rpc.CallAssignment, rpc.AssignmentRequest{}); err == nil {
		t.Error("it is answered still")
	}
	nodetest.Eventually(t, "the node decides alone again", func() bool {
		_, ok := nodetest.MemberOf(n, "probe1")
		return !ok && len(vantage.NewCheckList(n.State()).Vantages) == 1
	})
}
