package change

import (
	"fmt"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
)

// canaryOf creates a draft of b, and returns the change that starts its canary on ns1.
func (m *testCluster) canaryOf(b Body) StartCanary {
	return StartCanary{ID: m.createDraft("anna", b), Nodes: []string{"ns1"}, For: policy.MaxCanary}.withSpareNode(m)
}

func TestSigningCountsTheTTLsOfACanary(t *testing.T) {
	const apex = "example.com"
	slow := config("us", "eu", "ap")
	slow.Services[0].TTL = &policy.TTL{Max: 3600, Min: 5}

	record := EditZone{Zone: name(apex), Updates: []Update{{Add, name("a." + apex), dnszone.TypeA, 3600, [][]byte{{192, 0, 2, 1}}}}}
	for _, body := range []Body{record, PutConfig{Config: slow}} {
		for _, c := range []struct {
			level int
			ended bool
			early int // CDS records within the TTL
		}{{feature.Guards, false, 0}, {feature.Guards, true, 0}, {feature.Zones, true, 1}} {
			cl, what := startCluster(t).withLevel(c.level).withEditors(), fmt.Sprint(KindOf(body), c)
			start := cl.canaryOf(body)
			cl.accept(start)
			cl.s = roundTrip(t, cl.s)
			if c.ended {
				cl.accept(CloseDraft{start.ID})
			}

			cl.accept(signWith(apex, 1))
			cl.stepSigningAfter(0, apex)
			cl.stepSigningAfter(59*time.Minute, apex)
			mustEqual(t, what+": CDS records within the TTL", len(cl.signing(apex).CDS), c.early)
			cl.stepSigningAfter(10*time.Minute, apex)
			mustEqual(t, what+": CDS records after it", len(cl.signing(apex).CDS), 1)
		}
	}
}

func TestCanaryServesNoOtherDSRecordsDuringARollover(t *testing.T) {
	cl := securedCluster(t, "example.org").withEditors()
	cl.accept(editAtChild(dnszone.TypeNS, []byte(name("ns.example"))))
	cl.accept(PutZone{zone(t, childZone)})
	cl.accept(signWith(childZone, 2))
	cl.advanceSigningTo(rollover.WaitingForDS, childZone)
	start := cl.canaryOf(editAtChild(dnszone.TypeDS, dnskey.DS(name(childZone), keyRecord(2))))
	cl.withLevel(feature.Guards).acceptChange(Change{Actor: "anna", Body: start})
	var trial CanaryCache
	served := func(s *policy.State) int {
		s, _ = trial.ServedState(s, "ns1", s.Clock)
		return len(ownDS(s, name(childZone)).Data)
	}
	mustEqual(t, "DS records at rest", served(cl.s), 1)
	cl.accept(RollKeys{Zone: name(childZone), Keys: zoneKeys(3)})
	mustEqual(t, "DS records in a rollover", served(cl.s), 0)
	earlier := cl.s.Clone()
	earlier.Feature = feature.Zones
	mustEqual(t, "DS records at the level before", served(earlier), 1)

	cl.accept(trial.NextCanaryChange(cl.s, *cl.s.Drafts.Ref(start.ID), cl.s.Clock))
	cl.reject(apierr.Unsafe, "cannot change the DS records", start)
	cl.accept(PublishDraft{start.ID})
}
