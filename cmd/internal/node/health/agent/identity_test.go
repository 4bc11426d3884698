package agent

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

func TestExpiredCertificateIsLogged(t *testing.T) {
	for age, want := range map[time.Duration]bool{0: false, 2 * peer.NodeLifetime: true} {
		var log strings.Builder
		a, err := New(nodetest.AgentConfig(t, "probe1", nodetest.FreeAddr(t)), Options{Log: slog.New(slog.NewTextHandler(&log, nil))})
		nodetest.Must(t, err)
		t.Cleanup(a.close)

		authority, err := peer.NewAuthority(datadir.RandomID())
		nodetest.Must(t, err)
		authority.Now = func() time.Time { return time.Now().Add(-age) }

		id := datadir.RandomID()
		key, csr, err := datadir.NewKeyAndRequest(id)
		nodetest.Must(t, err)
		cert, err := authority.IssueAgent(csr, id)
		nodetest.Must(t, err)
		nodetest.Must(t, a.dir.SaveIdentity(id, authority.ClusterID, authority.Certificate, cert, key, nil))

		nodetest.Must(t, a.obtainIdentity(t.Context()))
		if got := strings.Contains(log.String(), "certificate has expired"); got != want {
			t.Errorf("certificate issued %v ago: expiry logged = %v, want %v; the log: %s", age, got, want, &log)
		}
	}
}
