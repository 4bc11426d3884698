package xfrout

import (
	"maps"
	"testing"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// newSecondaryZonePrimary returns a test primary that transfers a secondary zone onwards.
func newSecondaryZonePrimary(t *testing.T) *testPrimary {
	r := newTestPrimary(t)
	r.load(1, "")
	r.change(func(s *policy.State) { s.Fetched.Set(apex.Key(), policy.SecondaryZoneState{Zone: apex}) })
	r.enable(loopback)
	return r
}

func TestNoIXFRFromAReusedSerial(t *testing.T) {
	r := newSecondaryZonePrimary(t)
	r.load(2, "")
	r.load(3, "@ RRSIG SOA 13 2 300 20300101000000 20200101000000 1 example.com. AAAA") // back to the primary's serial 1
	r.load(4, "")
	if !maps.Equal(asSet(r.requestTransfer(ixfr(1))), asSet(r.requestTransfer(axfr()))) {
		t.Error("serial 1 had two contents, but the client did not get the whole zone")
	}
}

func TestNoTransferOfAZoneThatExpiredWithoutALeader(t *testing.T) {
	r := newSecondaryZonePrimary(t)
	must(peertest.Transfer(r.addr, "example.com", nil))
	r.dns.Publish(answer.NewView(nil, must(snapshot.Compile(nil, r.state, snapshot.Local{Generation: 1, Expired: []string{apex.Key()}}))))
	if _, err := peertest.Transfer(r.addr, "example.com", nil); err == nil {
		t.Error("the expired zone was transferred")
	}
}
