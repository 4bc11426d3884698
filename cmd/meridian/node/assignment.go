package node

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web"
)

// assignmentRequest asks a node which checks an agent should run.
type assignmentRequest struct {
	Have string `json:"have,omitempty"` // digest of the agent's current assignment
}

// assignment is the work given to an agent, and all that the agent knows of the cluster.
type assignment struct {
	Same    bool              `json:"same,omitempty"` // the agent's assignment is current; only At is set
	Digest  string            `json:"digest,omitempty"`
	At      policy.Position   `json:"at"`
	Self    policy.Member     `json:"self"`            // the agent's member record
	Nodes   []policy.Member   `json:"nodes"`           // the nodes to report to
	Checks  []policy.Check    `json:"checks"`          // sorted by ID
	Secrets map[string]string `json:"secrets"`         // unsealed secrets that the checks need; never written to the agent's disk
	Roles   bool              `json:"roles,omitempty"` // reports may include the roles of database servers

	Steered *policy.SteeredNames `json:"steered,omitempty"` // only if a check follows redirects
}

// assigner is a node's side of the protocol: it gives agents their assignments.
type assigner struct {
	state   func() *policy.State
	vantage *nodeVantage
	secret  func(name string) (string, error) // unseals a secret
	log     *slog.Logger
}

// handleAssignment serves an agent's request for its assignment.
func (as *assigner) handleAssignment(_ context.Context, from string, body []byte) ([]byte, error) {
	var req assignmentRequest
	if err := json.Unmarshal(body, &req); err != nil {
		return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
	}
	s := as.state()
	self, ok := s.Members.Get(from)
	if !ok {
		return nil, policy.Errorf(policy.Unavailable, "this node knows no member %s (yet)", from)
	}
	roles := s.Feature >= policy.FeatureRoles
	digest := fmt.Sprintf("%x-%x-%x-%x", s.Epoch, s.ConfigRevision, s.Members.Sum(), s.Secrets.Sum())
	if roles {
		digest += "-roles"
	}
	if digest == req.Have {
		return json.Marshal(assignment{Same: true, At: s.Position()})
	}
	a := assignment{
		Digest: digest, At: s.Position(), Self: self, Nodes: nodeMembers(s, ""), Checks: as.vantage.checks(s).checksOf(from), Secrets: map[string]string{}, Roles: roles,
	}
	if slices.ContainsFunc(a.Checks, followsRedirects) {
		a.Steered = as.vantage.steeredIn(s)
	}
	for i := range a.Checks {
		for _, ref := range a.Checks[i].Monitor.Secrets() {
			if _, ok := a.Secrets[ref.Secret]; ok {
				continue
			}
			value, err := as.secret(ref.Secret)
			if err != nil {
				as.log.Warn("could not provide a secret to an agent", "agent", self.Node, "secret", ref.Secret, "error", err)
				continue
			}
			a.Secrets[ref.Secret] = value
		}
	}
	return json.Marshal(a)
}

// handleRenewAgent serves an agent's request for a new certificate. Unlike a node, an agent cannot issue its own.
func (m *manager) handleRenewAgent(ctx context.Context, from string, csr []byte) ([]byte, error) {
	s := m.state()
	if member, ok := s.Members.Get(from); !ok || !member.Agent {
		return nil, policy.Errorf(policy.Conflict, "%s is not an agent of this cluster", from)
	}
	if _, err := m.checkClock(ctx); err != nil {
		return nil, err
	}
	authority, err := m.authority(s, nil)
	if err != nil {
		return nil, err
	}
	return authority.IssueAgent(csr, from)
}

// isAgentAddr reports whether a cluster address belongs to an agent and to no node.
func isAgentAddr(s *policy.State, addr string) (agent bool) {
	for _, m := range s.Members.All {
		if m.Cluster == addr {
			if !m.Agent {
				return false
			}
			agent = true
		}
	}
	return agent
}

// serveStatusPages serves an agent's /healthz, /readyz and /metrics until ctx is done.
func serveStatusPages(ctx context.Context, l net.Listener, registry *prometheus.Registry, ready func() bool) error {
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
