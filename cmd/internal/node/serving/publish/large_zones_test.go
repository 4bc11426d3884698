package publish

import (
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

func TestPublishingDoesNotWaitForALargeTransfer(t *testing.T) {
	var l zoneIndexer
	var view *answer.View
	apex, ready := dnszone.MustName("example.test"), make(chan struct{}, 1)
	publish := func(s *policy.State, want *dnszone.Zone) {
		t.Helper()
		var err error
		if view, err = l.compile(view, s, snapshot.Local{}, func() { timing.Wake(ready) }); err != nil {
			t.Fatal(err)
		}
		if got := view.Snapshot().State; got.Index != s.Index || got.ZoneFor(apex) != want {
			t.Fatalf("index %d is published as %d with zone %v, want %v", s.Index, got.Index, got.ZoneFor(apex), want)
		}
	}

	transferred := func(index uint64) *policy.State {
		s := nodetest.StateWithZone(t, index)
		z := s.ZoneFor(apex).Copy()
		z.Records, z.Rev = LargeZone, index
		s.Zones.Set(apex.Key(), z)
		s.Fetched.Set(apex.Key(), policy.SecondaryZoneState{Zone: apex})
		return s
	}

	var served *dnszone.Zone
	publish(policy.NewState(), served)
	for _, s := range []*policy.State{transferred(1), transferred(2)} {
		publish(s, served)
		<-ready
		served = s.ZoneFor(apex)
		publish(s, served)
	}

	s := transferred(3)
	s.Editions.Set(apex.Key(), policy.ZoneVersion{Zone: apex, Serial: 8})
	s.Signings.Set(apex.Key(), zonesign.Signing{Zone: apex, Denial: zonesign.DenialNSEC3})
	publish(s, served)
	if view.Snapshot().State.Editions.Has(apex.Key()) || view.Keys(apex) == nil {
		t.Error("the old records need their old serial and the current keys")
	}

	<-ready
	publish(s, s.ZoneFor(apex))
	if view.Snapshot().State.ServedSerial(s.ZoneFor(apex)) != 8 {
		t.Error("the new records lack their serial")
	}
}
