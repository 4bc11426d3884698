package node

import (
	"os"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
)

func TestCopyOfRunningNodeIsRefused(t *testing.T) {
	nodes, cfgs, stops := startThreeNodes(t)
	stops[2]()

	copies := map[string]Config{}
	for _, kind := range []string{"new address", "same address", "no Raft log"} {
		cfg := nodetest.NodeConfig(t, "ns3", cfgs[0].Cluster.Listen)
		nodetest.Must(t, os.CopyFS(cfg.DataDir, os.DirFS(cfgs[2].DataDir)))

		switch kind {
		case "same address":
			cfg.Cluster.Advertise = cfgs[2].Cluster.Listen
		case "no Raft log":
			nodetest.Must(t, os.RemoveAll(datadir.New(cfg.DataDir).Path(datadir.RaftDir)))
		}
		copies[kind] = cfg
	}

	original, _ := restartNode(t, cfgs[2])
	nodetest.Eventually(t, "the original is back", func() bool { return original.Ready() == nil })

	for kind, cfg := range copies {
		if err := runUntilError(t, cfg, ""); !strings.Contains(err.Error(), "ns3, which is still running at "+cfgs[2].Cluster.Listen) {
			t.Errorf("%s: the copy stopped with %q, which does not name the original", kind, err)
		}
		if m, _ := nodetest.MemberOf(nodes[0], "ns3"); m.ID != original.id.Get() || m.DNSAddress != cfgs[2].DNS.Listen[0] {
			t.Errorf("%s: the member's record is not the original's: %+v", kind, m)
		}
	}
}
