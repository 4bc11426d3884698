package node

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/raftstore"
)

// Without a checkpoint, a machine without NTP would not count the time between meridian init and meridian serve.
func TestShortRunSavesTheClock(t *testing.T) {
	cfg := nodetest.NodeConfig(t, "ns1")
	n, stop := startNode(t, cfg)
	nodetest.Eventually(t, "the cluster exists", func() bool { return n.State().Cluster.ID != "" })
	stop()

	text, err := os.ReadFile(filepath.Join(cfg.DataDir, datadir.RaftDir, "clock"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := raftstore.ParseClockCheckpoint(string(text)); err != nil {
		t.Error(err)
	}

	// Without the wall clock's offset, a recovered cluster would take any error of its own clock for downtime.
	recoverCluster(t, cfg)
	if _, err := os.Stat(filepath.Join(cfg.DataDir, datadir.RecoveredDir, datadir.RaftDir, "clock-offset")); err != nil {
		t.Errorf("after a recovery: %v", err)
	}
}
