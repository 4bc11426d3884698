package agent

import (
	"context"
	"fmt"
	"hash/crc32"
	"log/slog"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// Assigner is a node's side of the protocol: it gives agents their assignments.
type Assigner struct {
	State   func() *policy.State
	Vantage *vantage.Vantage
	Secret  func(name string) (string, error) // unseals a secret
	Log     *slog.Logger
}

// HandleAssignment serves an agent's request for its assignment.
func (as *Assigner) HandleAssignment(_ context.Context, from string, req rpc.AssignmentRequest) (rpc.Assignment, error) {
	if as.Vantage.Removed() {
		return rpc.Assignment{}, apierr.Errorf(apierr.Unavailable, "this node was removed from the cluster, and assigns no probes")
	}

	s := as.State()
	self, ok := s.Members.Get(from)
	if !ok {
		return rpc.Assignment{}, apierr.Errorf(apierr.Unavailable, "this node cannot assign probes to agent %s, because it does not know that agent as a cluster member; an agent that has just joined will retry by itself", from)
	}

	// Agents ask the nodes in turn, so the digest must be the one that release 0.9.0 computes.
	digest := fmt.Sprintf("%x-%x-%x-%x-roles-failures-lookups", s.Epoch, s.ConfigRevision, s.Members.Sum(), s.Secrets.Sum())
	if s.Feature >= feature.SafeDefaults { // the monitors' defaults depend on the level
		digest += fmt.Sprint("-level", s.Feature)
	}

	if s.Feature >= feature.Unsteered {
		if names := as.Vantage.SteeredIn(s).Ordinary; len(names) > 0 { // they change with the zones
			digest += fmt.Sprintf("-%x", crc32.ChecksumIEEE([]byte(strings.Join(names, " "))))
		}
	}

	list := as.Vantage.Checks(s)
	if list.Postponed {
		return rpc.Assignment{}, vantage.ErrPostponed
	}
	if list.AddressSum != 0 {
		digest += fmt.Sprintf("-%x", list.AddressSum)
	}
	outage := as.Vantage.Reports.Outage(s, list)
	if outage != nil {
		digest += outage.Digest
	}
	if digest == req.Have {
		return rpc.Assignment{Same: true, At: s.Position()}, nil
	}

	a := rpc.Assignment{
		Digest: digest, At: s.Position(), Self: self, Nodes: find.Voters(s, ""), Checks: list.ChecksOf(from), Secrets: map[string]string{},
		Roles: true, Failures: true, Lookups: true, Outage: outage.ChecksOf(from),
	}
	for i := range a.Nodes {
		if a.Nodes[i].ID == as.Vantage.ID() { // its record may still be that of the version before the upgrade
			a.Nodes[i].Feature = feature.Latest
		}
	}
	if slices.ContainsFunc(a.Checks, vantage.NeedsSteeredNames) {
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

	return a, nil
}
