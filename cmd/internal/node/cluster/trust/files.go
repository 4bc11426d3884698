package trust

import (
	"encoding/json"
	"fmt"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// rosterFile is the content of datadir.RosterFile.
type rosterFile struct {
	Roster   *Roster `json:"roster"`
	Checksum string  `json:"checksum"`
}

// loadRoster returns the saved roster, or nil if it is missing or damaged.
func loadRoster(dir *datadir.Dir) *Roster {
	var f rosterFile
	data, err := dir.Read(datadir.RosterFile)
	if err != nil || json.Unmarshal(data, &f) != nil || f.Roster.checksum() != f.Checksum {
		return nil
	}
	return f.Roster
}

func saveRoster(dir *datadir.Dir, r *Roster) error {
	if r == nil {
		return dir.Remove(datadir.RosterFile)
	}

	data, err := json.Marshal(rosterFile{r, r.checksum()})
	if err != nil {
		return err
	}
	return dir.Update(datadir.RosterFile, data)
}

// SaveJoin saves what the member with the given ID and private key has received by joining.
func SaveJoin(dir *datadir.Dir, id string, key []byte, reply peer.JoinReply) error {
	var r *Roster
	if len(reply.Roster) > 0 {
		if err := json.Unmarshal(reply.Roster, &r); err != nil {
			return fmt.Errorf("reading the members' keys: %w", err)
		}
	}

	if err := saveRoster(dir, r); err != nil {
		return err
	}
	return dir.SaveIdentity(id, reply.ClusterID, reply.CA, reply.Certificate, key, reply.ClusterKey, reply.Endorsements...)
}
