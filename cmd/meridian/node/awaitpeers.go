package node

import (
	"context"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// awaitPeers blocks until a node in cluster.join turns out to have a cluster, or all confirm that they are empty.
// Silence decides nothing: an unreachable peer may hold the cluster that this node belonged to before it lost its disk.
func (member *manager) awaitPeers(ctx context.Context) (exists bool, err error) {
	defer member.problemText.Store(nil)
	logged := ""
	for {
		var unknown []string
		for _, addr := range member.config.Cluster.Join {
			if addr == member.config.Cluster.Advertise || peer.Vacant(ctx, addr) {
				continue
			}
			if v, err := peer.Visit(ctx, addr); err == nil {
				member.log.Info("joining the existing cluster", "cluster", v.Cluster, "node", addr)
				return true, nil
			}
			unknown = append(unknown, addr)
		}
		if len(unknown) == 0 {
			return false, ctx.Err()
		}
		text := "waiting for " + strings.Join(unknown, ", ") + ": with cluster.waitForPeers, a cluster is created only when all peers are up and empty"
		if text != logged {
			logged = text
			member.problemText.Store(&text)
			member.log.Info(text)
		}
		select {
		case <-ctx.Done():
			return false, ctx.Err()
		case <-time.After(discoveryInterval):
		}
	}
}
