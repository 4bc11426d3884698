package node

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web"
)

// assignmentRequest is an agent's question what it has to probe.
type assignmentRequest struct {
	Have string `json:"have,omitempty"` // the digest of what it has
}

// assignment is all that an agent has of the cluster.
type assignment struct {
	Same    bool              `json:"same,omitempty"` // as the agent has it; nothing else is told then
	Digest  string            `json:"digest,omitempty"`
	At      policy.Position   `json:"at"`
	Self    policy.Member     `json:"self"`            // the agent as it is recorded
	Nodes   []policy.Member   `json:"nodes"`           // to report to
	Checks  []policy.Check    `json:"checks"`          // in order of ids
	Secrets map[string]string `json:"secrets"`         // that its checks need, opened; they never touch its disk
	Roles   bool              `json:"roles,omitempty"` // reports may tell of the roles of database servers

	Steered *policy.SteeredNames `json:"steered,omitempty"` // only if a check follows redirects
}

// assigned answers an agent.
func (n *Node) assigned(_ context.Context, from string, body []byte) ([]byte, error) {
	var ask assignmentRequest
	if err := json.Unmarshal(body, &ask); err != nil {
		return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
	}
	s := n.State()
	self, ok := s.Members.Get(from)
	if !ok {
		return nil, policy.Errorf(policy.Unavailable, "this node knows no member %s (yet)", from)
	}
	roles := s.Feature >= policy.FeatureRoles
	digest := fmt.Sprintf("%x-%x-%x-%x", s.Epoch, s.ConfigRevision, s.Members.Sum(), s.Secrets.Sum())
	if roles {
		digest += "-roles"
	}
	if digest == ask.Have {
		return json.Marshal(assignment{Same: true, At: s.Position()})
	}
	a := assignment{
		Digest: digest, At: s.Position(), Self: self, Nodes: nodesOf(s, ""), Checks: n.checks.of(s).mine(from), Secrets: map[string]string{}, Roles: roles,
	}
	if slices.ContainsFunc(a.Checks, followsRedirects) {
		a.Steered = n.steered.of(s)
	}
	for i := range a.Checks {
		for _, ref := range a.Checks[i].Monitor.Secrets() {
			if _, ok := a.Secrets[ref.Secret]; ok {
				continue
			}
			value, err := n.secret(ref.Secret)
			if err != nil {
				n.log.Warn("could not provide a secret to an agent", "agent", self.Node, "secret", ref.Secret, "error", err)
				continue
			}
			a.Secrets[ref.Secret] = value
		}
	}
	return json.Marshal(a)
}

// renewed gives an agent another certificate: it cannot make one itself, as nodes do.
func (n *Node) renewed(ctx context.Context, from string, csr []byte) ([]byte, error) {
	s := n.State()
	if m, ok := s.Members.Get(from); !ok || !m.Agent {
		return nil, policy.Errorf(policy.Conflict, "%s is not an agent of this cluster", from)
	}
	if _, err := n.checkClock(ctx); err != nil {
		return nil, err
	}
	authority, err := n.authority(s, nil)
	if err != nil {
		return nil, err
	}
	return authority.IssueAgent(csr, from)
}

// agentAt says whether an agent, and no node, is at an address of the cluster.
func (n *Node) agentAt(addr string) (agent bool) {
	for _, m := range n.State().Members.All {
		if m.Cluster == addr {
			if !m.Agent {
				return false
			}
			agent = true
		}
	}
	return agent
}

// servePages serves what a supervisor and Prometheus ask of an agent.
func servePages(ctx context.Context, l net.Listener, registry *prometheus.Registry, ready func() bool) error {
	pages := http.NewServeMux()
	pages.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	pages.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if !ready() {
			http.Error(w, "no probe assignment received yet", http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ready")
	})
	pages.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{Registry: registry}))
	server := &http.Server{Handler: pages, ReadHeaderTimeout: 5 * time.Second, IdleTimeout: time.Minute, MaxHeaderBytes: 16 << 10}
	web.LimitConns(server, web.ConnLimit(), registry)
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(l); err != nil && ctx.Err() == nil {
		return fmt.Errorf("the status pages: %w", err)
	}
	return nil
}
