package node

import (
	"context"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// These methods give the external test, which needs a whole node, access to an agent's internals.

func (a *agentImpl) testPort() *peer.Port                   { return a.port }
func (a *agentImpl) testSecret(name string) (string, error) { return a.secret(name) }
func (a *agentImpl) testSelf() policy.Member                { return a.ownRecord() }
func (a *agentImpl) testPages() string                      { return a.statusListener.Addr().String() }
func (a *agentImpl) testRenew(ctx context.Context, addr string) error {
	return a.renewCertificate(ctx, addr)
}
func (a *agentImpl) testAssigned() bool { return a.assignment.Load() != nil }
