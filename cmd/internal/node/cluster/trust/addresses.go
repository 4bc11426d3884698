package trust

import (
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
)

// NodeAddrs returns the cluster addresses at which a member looks for its cluster: those in its file, those that it has
// from its state, log or assignment, and those in its roster. Whoever merely calls this member adds none, and whoever
// answers at one must prove a key like any other node.
func (k *Keeper) NodeAddrs() (addrs []string) {
	for _, addr := range slices.Concat(k.Join, k.Known(), k.RosterAddrs()) {
		if !slices.Contains(addrs, addr) {
			addrs = append(addrs, addr)
		}
	}
	return addrs
}

// RosterAddrs returns the addresses of the other voters in the roster, sorted. They may be newer than those in the state.
func (k *Keeper) RosterAddrs() []string {
	own := k.Port.Identity()
	if own == nil {
		return nil
	}
	return k.Roster().addrs(own.NodeID)
}

// SavedAddrs returns the addresses of the voters in the roster of a data directory.
func SavedAddrs(dir *datadir.Dir) []string { return loadRoster(dir).addrs("") }

// addrs returns the addresses of the voters other than self, sorted.
func (r *Roster) addrs(self string) (addrs []string) {
	if r == nil {
		return nil
	}

	for id, e := range r.Members {
		if e.Address != "" && id != self {
			addrs = append(addrs, e.Address)
		}
	}

	slices.Sort(addrs)
	return addrs
}

// isEdge reports whether the member knows an address as that of an edge.
func (k *Keeper) isEdge(addr string) bool {
	if k.Node == nil {
		return false
	}

	for _, m := range k.Node.State().Members.Refs {
		if m.Edge && m.Cluster == addr {
			return true
		}
	}
	return false
}
