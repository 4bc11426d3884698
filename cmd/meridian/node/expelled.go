package node

import (
	"fmt"
	"os"

	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// turnedAway inspects the error of a call to the node at the address by. If this node was removed from the cluster, it
// gets no more updates, so it stops serving permanently. If the cluster was recovered without it, it rejoins.
func (n *manager) turnedAway(err error, by string) {
	id := n.id.get()
	if peer.LeftBehind(err, id) {
		n.recovered.Store(&by)
		n.rejoin("the node at " + by + " reports that the cluster was recovered without it")
		return
	}
	if err == nil || n.joining.Load() || !peer.Removed(err, id) || n.expelled() {
		return
	}
	n.turned.Do(func() { // several peers may report it at once
		if err := n.keeper.write(expelledFile, []byte(id)); err != nil {
			n.log.Error("could not record this node's removal; after a restart, it must learn of it from another node", "error", err)
		}
		n.log.Error("another node reports that this node was removed from the cluster", "said by", by)
		n.withdraw()
	})
}

// wasExpelled reports whether an earlier run recorded this node's removal. A node that has a token and no Raft data
// joins afresh instead.
func (n *manager) wasExpelled() bool {
	_, err := os.Lstat(n.keeper.path(expelledFile))
	return err == nil && (n.token == "" || raftstore.Remembers(n.keeper.path(raftDir)))
}

// withdraw stops this node from serving DNS and taking part in the cluster, for the rest of the process.
func (n *manager) withdraw() {
	n.withdrawn.Do(func() {
		text := fmt.Sprintf("this node was removed from its cluster and no longer serves DNS. Shut it down or, to add it back, stop it, move %s away and start it with cluster.join and MERIDIAN_TOKEN", n.cfg.DataDir)
		n.trouble.Store(&text)
		n.log.Error(text)
		close(n.out)
		n.publisher.stop()
	})
}

// expelled reports whether this node was removed from the cluster.
func (n *manager) expelled() bool {
	select {
	case <-n.out:
		return true
	default:
		return false
	}
}
