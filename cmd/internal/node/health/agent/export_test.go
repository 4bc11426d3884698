package agent

import (
	"context"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// These methods give the external test, which needs a whole node, access to an agent's internals.

func (a *Agent) TestPort() *peer.Port                   { return a.port }
func (a *Agent) TestSecret(name string) (string, error) { return a.secret(name) }
func (a *Agent) TestSelf() policy.Member                { return a.ownRecord() }
func (a *Agent) TestPages() string                      { return a.statusListener.Addr().String() }
func (a *Agent) TestRenew(ctx context.Context, addr string) error {
	return a.renewCertificate(ctx, addr)
}
func (a *Agent) TestAssigned() bool { return a.assignment.Load() != nil }
