package membership

import (
	"context"
	"fmt"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/datadir"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
	"github.com/meridian-gtm/meridian/policy/apierr"
)

// callKey is the call that asks a node for the cluster key.
const callKey = "key"

// serveClusterKey registers the call by which other nodes recover the cluster key, which they received when they
// joined.
func (m *Manager) serveClusterKey() {
	m.Port.Handle(callKey, func(context.Context, string, []byte) ([]byte, error) {
		if key := m.Dir.Key(); m.isClusterKey(key) {
			return key, nil
		}
		return nil, apierr.Errorf(apierr.Unavailable, "another node asked for the cluster's key (which encrypts stored secrets), but this node has no valid copy either")
	})
}

// isClusterKey reports whether key is the cluster key, by unsealing the authority's key with it.
func (m *Manager) isClusterKey(key []byte) bool {
	_, err := datadir.WithKey(key).Unseal(datadir.AuthorityKeyName, m.State().Cluster.CAKey)
	return err == nil
}

// recoverClusterKey fetches the cluster key from another node if this node's copy is damaged. It returns once the key
// is right, or ctx is done.
func (m *Manager) recoverClusterKey(ctx context.Context) {
	warned := false
	for ; ctx.Err() == nil; timing.Sleep(ctx, time.Second) {
		if m.State().Cluster.CAKey == nil { // no state yet to test the key against
			continue
		}
		if m.isClusterKey(m.Dir.Key()) {
			return
		}

		for _, member := range m.OtherNodes() {
			key, err := m.Port.Call(ctx, member.Cluster, callKey, nil)
			if err != nil || !m.isClusterKey(key) {
				continue
			}
			if err := m.Dir.ReplaceDamaged(datadir.ClusterKeyFile, key); err != nil {
				m.Log.Error("could not save the cluster's key; it must be fetched again after a restart", "error", err)
			}

			m.Dir.SetKey(key)
			m.Log.Warn("the cluster's key was damaged or missing; restored it from another node", "from", member.Node)
			return
		}

		if !warned {
			warned = true
			m.Log.Error(fmt.Sprintf("%s is damaged or missing, and no other node has provided it, so this node cannot decrypt secrets. "+
				"Copy the file from any other node, or from a backup of this directory, and restart this node", m.Dir.Path(datadir.ClusterKeyFile)))
		}
	}
}
