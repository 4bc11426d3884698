package update

import (
	"context"
	"log/slog"
	"testing"

	"github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// countingCluster accepts every change, and applies none.
type countingCluster struct {
	Cluster
	state    *policy.State
	proposed int
}

func (c *countingCluster) State() *policy.State { return c.state }

func (c *countingCluster) Propose(context.Context, change.Change) (policy.Outcome, error) {
	c.proposed++
	return policy.Outcome{}, nil
}

func TestKeyWithoutGrantsWritesNothing(t *testing.T) {
	zone, key := dnszone.MustName("example.org"), dnszone.MustName("transfer")
	cluster := &countingCluster{state: policy.NewState()}
	cluster.state.Zones.Set(zone.Key(), dnszone.New(zone))
	cluster.state.TSIGKeys.Set(key.Key(), tsigkey.Key{Name: key})
	msg := new(dns.Msg).SetUpdate(zone.FQDN())

	packet, err := msg.Pack()
	if err != nil {
		t.Fatal(err)
	}

	s := New(cluster, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	answer := s.process(t.Context(), &dnsserver.Request{Msg: msg, Packet: packet, Name: zone, Key: key})
	if answer.Rcode != dns.RcodeRefused || cluster.proposed != 0 {
		t.Errorf("%+v after %d proposals", answer, cluster.proposed)
	}
}
