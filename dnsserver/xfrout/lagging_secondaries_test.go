package xfrout

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

func TestNotifyIsAcceptedWithTheOldSecret(t *testing.T) {
	for _, program := range []string{peertest.BIND, peertest.PowerDNS} {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			ns, r := peertest.NewNameserver(t, program), newTestPrimary(t)
			ns.Key = peerKey
			r.load(1, "")
			r.enable(policy.ZoneTransfer{Secondaries: []string{ns.Addr}, Key: keyName})
			ns.Start(peertest.Zone{Name: "example.com", Primary: r.addr})
			r.await(policy.PeerCurrent)
			r.rolled.Store(true)
			r.load(2, "")
			r.await(policy.PeerCurrent) // the SOA's refresh time is an hour
		})
	}
}

// awaitProblem waits until the first secondary, were it to stay as it is, has a problem that contains want.
func (tp *testPrimary) awaitProblem(want string) {
	tp.t.Helper()
	peertest.Await(tp.t, "the status says "+want, func() error {
		reports := tp.Reports([]dnszone.Name{apex})
		for i, p := range reports[0].Seen {
			if !p.BehindSince.IsZero() {
				reports[0].Seen[i].BehindSince = p.BehindSince.Add(-edition.LagGrace)
			}
		}

		if got := edition.SecondaryProblems(Status(tp.state, apex, reports), time.Now()); len(got) != 1 || !strings.Contains(got[0], want) {
			return fmt.Errorf("%q", got)
		}
		return nil
	})
}

func TestStatusSaysWhyBINDIsBehind(t *testing.T) {
	t.Parallel()
	ns, r := peertest.NewNameserver(t, peertest.BIND), newTestPrimary(t)
	settings := policy.ZoneTransfer{Secondaries: []string{ns.Addr}}
	r.load(1, "")
	r.enable(settings)
	ns.Start(peertest.Zone{Name: "example.com", Primary: r.addr})
	r.await(policy.PeerCurrent)

	if got := edition.SecondaryProblems(Status(r.state, apex, r.Reports([]dnszone.Name{apex})), time.Now().Add(time.Hour)); len(got) > 0 {
		t.Errorf("a current secondary: %q", got)
	}

	r.set("h", dnszone.RRset{Type: dnszone.TypeHTTPS, TTL: 60, Data: [][]byte{{0, 1, 0, 0, 2, 0, 0}}})
	r.awaitProblem("h.example.com has a bad HTTPS record")
	settings.RequireTLS = true
	r.enable(settings)
	if _, err := peertest.Transfer(r.addr, "example.com", nil); err == nil { // from the secondary's address
		t.Fatal("the transfer was not refused")
	}
	r.awaitProblem("its transfer was refused, because the transfer needs TLS")
}
