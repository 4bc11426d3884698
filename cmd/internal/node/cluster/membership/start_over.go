package membership

import (
	"context"
	"errors"
	"os"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/losses"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/raftstore"
)

// ErrStartOver asks for a restart of the node, which then has no state and gets the cluster's. That may be at an earlier
// index, and no component can go back.
var ErrStartOver = errors.New("this node is restarting in order to replace its data with the cluster's")

// startOver prepares an empty journal and log for a node that has diverged, and returns ErrStartOver. Raft must have
// stopped. Until the disk takes those files, the node stays in island mode.
//
// The node keeps its ID and its votes. A new ID needs a majority without this node, and the majority may have diverged.
func (m *Manager) startOver(ctx context.Context, why error) error {
	text := why.Error() + "; it is setting its data aside, and will fetch the cluster's"
	m.problemText.Store(&text)
	m.Log.Error(text)

	state := m.store.Load().State()
	m.leaveRaft()

	for {
		err := stageRecovery(m.Dir, m.ID.Get(), func(staging *datadir.Dir) error {
			if err := raftstore.CopyVotes(m.Dir.Path(datadir.RaftDir), staging.Path(datadir.RaftDir)); err != nil {
				return err
			}
			if err := os.Mkdir(staging.Path(datadir.JournalDir), 0o700); err != nil {
				return err
			}
			return losses.Save(staging, state)
		})
		if err == nil {
			return ErrStartOver
		}

		m.Log.Error("could not set this node's data aside; retrying", "error", err)
		if !timing.Sleep(ctx, MaintenanceInterval) {
			return nil
		}
	}
}
