package node

import (
	"fmt"
	"os"

	"github.com/meridian-gtm/meridian/raftstore"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// checkRemoved inspects the error of a call to the node at the address by. If this node was removed from the cluster, it
// gets no more updates, so it stops serving permanently. If the cluster was recovered without it, it rejoins.
func (member *manager) checkRemoved(err error, by string) {
	id := member.id.get()
	if peer.LeftBehind(err, id) {
		member.recoveredPeer.Store(&by)
		member.rejoin("the node at " + by + " reports that the cluster was recovered without it")
		return
	}
	if err == nil || member.joining.Load() || !peer.Removed(err, id) || member.isRemoved() {
		return
	}
	member.recordRemovalOnce.Do(func() { // several peers may report it at once
		if err := member.dir.write(removedFile, []byte(id)); err != nil {
			member.log.Error("could not record this node's removal; after a restart, it must learn of it from another node", "error", err)
		}
		member.log.Error("another node reports that this node was removed from the cluster", "said by", by)
		member.withdraw()
	})
}

// removalRecorded reports whether an earlier run recorded this node's removal. A node that has a token and no Raft data
// joins afresh instead.
func (member *manager) removalRecorded() bool {
	_, err := os.Lstat(member.dir.path(removedFile))
	return err == nil && (member.token == "" || raftstore.Remembers(member.dir.path(raftDir)))
}

// withdraw stops this node from serving DNS and taking part in the cluster, for the rest of the process.
func (member *manager) withdraw() {
	member.withdrawOnce.Do(func() {
		text := fmt.Sprintf("this node was removed from its cluster and no longer serves DNS. Shut it down or, to add it back, stop it, move %s away and start it with cluster.join and MERIDIAN_TOKEN", member.config.DataDir)
		member.problemText.Store(&text)
		member.log.Error(text)
		close(member.removed)
		member.publisher.stop()
	})
}

// isRemoved reports whether this node was removed from the cluster.
func (member *manager) isRemoved() bool {
	select {
	case <-member.removed:
		return true
	default:
		return false
	}
}
