package nodetest

import (
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// Token is a fixed API token for tests.
const Token = "upkeep-token-0123456789"

// FreeAddr returns a loopback address that stays reserved for the test, also while its node restarts.
func FreeAddr(t *testing.T) string {
	t.Helper()
	return peertest.Addr(t, "127.68.0.1")
}

// NodeConfig returns the configuration of a node on loopback addresses. It bootstraps unless join is given.
func NodeConfig(t *testing.T, name string, join ...string) nodeconfig.Config {
	return nodeconfig.Config{
		Node: name, DataDir: t.TempDir(), DNS: nodeconfig.DNS{Listen: []string{FreeAddr(t)}}, API: nodeconfig.API{Listen: FreeAddr(t)},
		Cluster: nodeconfig.Cluster{Listen: FreeAddr(t), Bootstrap: len(join) == 0, Join: join},
	}
}

// AgentConfig returns the configuration of an agent that joins at the given address.
func AgentConfig(t *testing.T, name, join string) nodeconfig.Config {
	c := NodeConfig(t, name, join)
	c.Role = nodeconfig.RoleAgent
	c.DNS = nodeconfig.DNS{}
	c.Region = "us-east"
	return c
}

// MemberOf returns the member with the given label in a node's state.
func MemberOf(n interface{ State() *policy.State }, label string) (policy.Member, bool) {
	for _, m := range n.State().Members.All {
		if m.Node == label {
			return m, true
		}
	}
	return policy.Member{}, false
}
