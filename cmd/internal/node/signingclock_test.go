package node

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// signsAt reports whether a node's signature of example.test's SOA is valid at the given offset from now.
func signsAt(n *Node, ahead time.Duration) bool {
	m, err := dns.Exchange(new(dns.Msg).SetQuestion("example.test.", dns.TypeSOA).SetEdns0(1232, true), n.cfg.DNS.Listen[0])
	return err == nil && len(m.Answer) == 2 && m.Answer[1].(*dns.RRSIG).ValidityPeriod(time.Now().Add(ahead))
}

func TestSigningFollowsPeersAndSurvivesThem(t *testing.T) {
	const ahead = 30 * 24 * time.Hour
	first := nodetest.NodeConfig(t, "ns1")
	n1, stop := startNode(t, first)
	stops := []func(){stop}
	nodetest.Eventually(t, "ns1 can sign zones", func() bool { return n1.State().Feature >= feature.Zones })
	apex := dnszone.MustName("example.test")

	zone, _, err := zonefile.Parse(strings.NewReader("@ 60 SOA ns.test. h.test. 1 3600 600 86400 60\n@ 60 NS ns.test.\n"), apex, "zone", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}

	signing := zonesign.Policy{Name: apex, Parent: &zonesign.ParentSettings{None: true}}
	order, err := rollover.FirstKeys(zone, signing)
	if err != nil {
		t.Fatal(err)
	}

	keys, err := order.Generate(n1)
	if err != nil {
		t.Fatal(err)
	}

	for _, body := range []change.Body{change.PutZone{Zone: zone}, change.SignZone{Policy: signing, Keys: keys}} {
		if out, err := n1.Propose(t.Context(), change.Change{Actor: "test", Body: body}); err != nil || out.Refused != nil {
			t.Fatalf("proposing %s: error %v, refusal %v; want neither", change.KindOf(body), err, out.Refused)
		}
	}

	nodetest.Eventually(t, "ns1 signs by its own clock", func() bool { return signsAt(n1, 0) })
	for _, name := range []string{"ns2", "ns3"} {
		cfg := nodetest.NodeConfig(t, name, first.Cluster.Listen)
		if err := cfg.Complete(); err != nil {
			t.Fatal(err)
		}

		n, err := New(cfg, Options{Token: nodetest.Token, Log: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}

		n.wall = func() time.Time { return time.Now().Add(ahead) }
		stops = append(stops, nodetest.RunInBackground(t, n))
		nodetest.Eventually(t, name+" votes", func() bool {
			m, ok := nodetest.MemberOf(n1, name)
			return ok && m.Voter
		})
	}

	nodetest.Eventually(t, "ns1 signs by its peers' clocks", func() bool { return signsAt(n1, ahead) })
	for _, stop := range stops {
		stop()
	}

	n1, _ = restartNode(t, first)
	nodetest.Eventually(t, "ns1 signs after a restart alone", func() bool { return signsAt(n1, 0) && n1.Ready() == nil })
}
