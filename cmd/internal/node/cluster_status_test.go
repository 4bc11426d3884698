package node

import (
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
	"github.com/meridian-gtm/meridian/policy"
)

// A member reports its version and clock, and the asking node computes the clock difference.
func TestStatusHasVersionAndClock(t *testing.T) {
	first := nodetest.NodeConfig(t, "ns1")
	n1, _ := startNode(t, first)
	second := nodetest.NodeConfig(t, "ns2", first.Cluster.Listen)
	if err := second.Complete(); err != nil {
		t.Fatal(err)
	}

	n2, err := New(second, Options{Token: nodetest.Token, Version: "v9", Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}

	n2.wall = func() time.Time { return time.Now().Add(-time.Hour) }
	nodetest.RunInBackground(t, n2)
	var c policy.ClusterStatus
	nodetest.Eventually(t, "ns1 reaches ns2", func() bool {
		c = n1.Cluster(t.Context())
		return len(c.Members) == 2 && c.Members[0].Reachable && c.Members[1].Reachable
	})

	for _, m := range c.Members {
		if m.Certificate == nil || m.Certificate.Soon || time.Until(m.Certificate.Expires) < membership.RenewWhenLeft {
			t.Errorf("%s has the certificate %+v", m.Node, m.Certificate)
		}
		if m.Node == "ns1" && (m.Clock != nil || m.Version != "") {
			t.Errorf("ns1 of itself: %+v, version %q", m.Clock, m.Version)
		}
		if m.Node == "ns2" && (m.Version != "v9" || m.Clock == nil || !m.Clock.Off || (time.Duration(m.Clock.Difference)+time.Hour).Abs() > time.Duration(m.Clock.Uncertainty)) {
			t.Errorf("ns2, an hour behind, of v9: %+v, version %q", m.Clock, m.Version)
		}
	}

	if c.Authority == nil || c.Authority.Soon {
		t.Errorf("the authority of a new cluster: %+v", c.Authority)
	}
}

// A node reports its own problems, and the others include them in the cluster status.
func TestStatusIncludesPeersAlarms(t *testing.T) {
	first := nodetest.NodeConfig(t, "ns1")
	n1, _ := startNode(t, first)
	second := nodetest.NodeConfig(t, "ns2", first.Cluster.Listen)
	_, port, _ := net.SplitHostPort(second.Cluster.Listen)
	second.Cluster.Listen, second.Cluster.Advertise = "127.0.0.1:"+port, "localhost:"+port // a hostname does not count as loopback
	startNode(t, second)
	nodetest.Eventually(t, "ns2 has joined, and reports that it may be cut off", func() bool {
		c := n1.Cluster(t.Context())
		return len(c.Warnings) == 1 && strings.HasPrefix(c.Warnings[0], "ns2: probing.reference needs 2 targets") && *c.Spare == (policy.FailureTolerance{})
	})
}
