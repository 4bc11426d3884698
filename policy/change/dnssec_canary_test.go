package change

import (
	"fmt"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/dnskey"
	"github.com/meridian-gtm/meridian/policy/rollover"
)

// canaryOf creates a draft of b, and returns the change that starts its canary on ns1.
func (m *testCluster) canaryOf(b Body) StartCanary {
	return StartCanary{ID: m.createDraft("anna", b), Nodes: []string{"ns1"}, For: policy.MaxCanary}.withSpareNode(m)
}

func TestSigningCountsTheTTLsOfACanary(t *testing.T) {
	const apex = "example.com"
	slow := config("us", "eu", "ap")
	slow.Services[0].TTL = &policy.TTL{Max: 3600, Min: 5}
	record := EditZone{Zone: name(apex), Updates: []Update{{Add, name("a." + apex), policy.TypeA, 3600, [][]byte{{192, 0, 2, 1}}}}}
	for _, body := range []Body{record, PutConfig{Config: slow}} {
		for _, c := range []struct {
			level int
			ended bool
			early int // CDS records within the TTL
		}{{policy.FeatureGuards, false, 0}, {policy.FeatureGuards, true, 0}, {policy.FeatureZones, true, 1}} {
			m, what := startCluster(t).withLevel(c.level).withEditors(), fmt.Sprint(KindOf(body), c)
			start := m.canaryOf(body)
			m.accept(start)
			if m.s = roundTrip(t, m.s); c.ended {
				m.accept(CloseDraft{start.ID})
			}
			m.accept(signWith(apex, 1))
			m.stepSigningAfter(0, apex)
			m.stepSigningAfter(59*time.Minute, apex)
			mustEqual(t, what+": CDS records within the TTL", len(m.signing(apex).CDS), c.early)
			m.stepSigningAfter(10*time.Minute, apex)
			mustEqual(t, what+": CDS records after it", len(m.signing(apex).CDS), 1)
		}
	}
}

func TestCanaryServesNoOtherDSRecordsDuringARollover(t *testing.T) {
	m := securedCluster(t, "example.org").withEditors()
	m.accept(editAtChild(policy.TypeNS, []byte(name("ns.example"))))
	m.accept(PutZone{zone(t, childZone)})
	m.accept(signWith(childZone, 2))
	m.advanceSigningTo(rollover.WaitingForDS, childZone)
	start := m.canaryOf(editAtChild(policy.TypeDS, dnskey.DS(name(childZone), keyRecord(2))))
	m.withLevel(policy.FeatureGuards).acceptChange(Change{Actor: "anna", Body: start})
	var trial Trial
	served := func(s *policy.State) int {
		s, _ = trial.Canaried(s, "ns1", s.Clock)
		return len(ownDS(s, name(childZone)).Data)
	}
	mustEqual(t, "DS records at rest", served(m.s), 1)
	m.accept(RollKeys{Zone: name(childZone), Keys: zoneKeys(3)})
	mustEqual(t, "DS records in a rollover", served(m.s), 0)
	earlier := m.s.Clone()
	earlier.Feature = policy.FeatureZones
	mustEqual(t, "DS records at the level before", served(earlier), 1)

	m.accept(trial.Canary(m.s, *m.s.Drafts.Ref(start.ID), m.s.Clock))
	m.reject(policy.Unsafe, "cannot change the DS records", start)
	m.accept(PublishDraft{start.ID})
}
