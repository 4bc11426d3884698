package node

import (
	"sync"

	"github.com/meridian-gtm/meridian/policy"
)

// steeredCache keeps the index of steered names until the configuration changes. Only redirects need it, so it is built on demand.
type steeredCache struct {
	mu    sync.Mutex
	key   [2]uint64
	names *policy.SteeredNames
}

func (c *steeredCache) of(s *policy.State) *policy.SteeredNames {
	c.mu.Lock()
	defer c.mu.Unlock()
	if key := [2]uint64{s.Epoch, s.ConfigRevision}; c.names == nil || c.key != key {
		c.key, c.names = key, s.SteeredNames()
	}
	return c.names
}

func (n *Node) steeredNames() *policy.SteeredNames { return n.steered.of(n.State()) }

func (a *Agent) steeredNames() *policy.SteeredNames {
	if task := a.task.Load(); task != nil {
		return task.Steered
	}
	return nil
}
