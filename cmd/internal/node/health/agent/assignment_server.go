package agent

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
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
	Self    policy.Member     `json:"self"`    // the agent's member record
	Nodes   []policy.Member   `json:"nodes"`   // the nodes to report to
	Checks  []policy.Check    `json:"checks"`  // sorted by ID
	Secrets map[string]string `json:"secrets"` // unsealed secrets that the checks need; never written to the agent's disk

	// These say what reports may include, as in policy.Report. Only a node of release 0.9.0 ever clears them.
	Roles    bool `json:"roles,omitempty"`
	Failures bool `json:"failures,omitempty"`
	Lookups  bool `json:"lookups,omitempty"`

	Steered *policy.SteeredNames `json:"steered,omitempty"` // only if a check follows redirects

	// Outage holds the checks of a simulated outage.
	Outage []policy.Check `json:"outage,omitempty"`
}

// Assigner is a node's side of the protocol: it gives agents their assignments.
type Assigner struct {
	State   func() *policy.State
	Vantage *vantage.Vantage
	Secret  func(name string) (string, error) // unseals a secret
	Log     *slog.Logger
}

// HandleAssignment serves an agent's request for its assignment.
func (as *Assigner) HandleAssignment(_ context.Context, from string, body []byte) ([]byte, error) {
	var req assignmentRequest
	if err := json.Unmarshal(body, &req); err != nil {
		return nil, apierr.Errorf(apierr.Invalid, "cannot read the request: %v", err)
	}

	if as.Vantage.Removed() {
		return nil, apierr.Errorf(apierr.Unavailable, "this node was removed from the cluster, and assigns no probes")
	}

	s := as.State()
	self, ok := s.Members.Get(from)
	if !ok {
		return nil, apierr.Errorf(apierr.Unavailable, "this node cannot assign probes to agent %s, because it does not know that agent as a cluster member; an agent that has just joined will retry by itself", from)
	}

	// Agents ask the nodes in turn, so the digest must be the one that release 0.9.0 computes.
	digest := fmt.Sprintf("%x-%x-%x-%x-roles-failures-lookups", s.Epoch, s.ConfigRevision, s.Members.Sum(), s.Secrets.Sum())
	list := as.Vantage.Checks(s)
	if list.Postponed {
		return nil, vantage.ErrPostponed
	}
	if list.AddressSum != 0 {
		digest += fmt.Sprintf("-%x", list.AddressSum)
	}
	outage := as.Vantage.Reports.Outage(s, list)
	if outage != nil {
		digest += outage.Digest
	}
	if digest == req.Have {
		return json.Marshal(assignment{Same: true, At: s.Position()})
	}

	a := assignment{
		Digest: digest, At: s.Position(), Self: self, Nodes: find.Voters(s, ""), Checks: list.ChecksOf(from), Secrets: map[string]string{},
		Roles: true, Failures: true, Lookups: true, Outage: outage.ChecksOf(from),
	}
	for i := range a.Nodes {
		if a.Nodes[i].ID == as.Vantage.ID() { // its record may still be that of the version before the upgrade
			a.Nodes[i].Feature = feature.Latest
		}
	}
	if slices.ContainsFunc(a.Checks, vantage.FollowsRedirects) {
		a.Steered = as.Vantage.SteeredIn(s)
	}

	for i := range a.Checks {
		for _, ref := range a.Checks[i].Monitor.Secrets() {
			if _, ok := a.Secrets[ref.Secret]; ok {
				continue
			}
			value, err := as.Secret(ref.Secret)
			if err != nil {
				as.Log.Warn("could not provide a secret to an agent", "agent", self.Node, "secret", ref.Secret, "error", err)
				continue
			}
			a.Secrets[ref.Secret] = value
		}
	}

	return json.Marshal(a)
}
