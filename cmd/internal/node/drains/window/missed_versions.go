package window

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// missedVersions describes the versions of zones that secondaries may have been given before a state, but that this node
// has not published. A secondary can lag by any time, so the audit log's changes count however old they are.
type missedVersions struct {
	states  []*policy.State       // those that the node has
	unseen  map[dnszone.Name]bool // the zones of which it lacks some, or has not watched the secondaries
	hosts   []pastHost            // what services may have had in those
	records recordChanges         // likewise, and what a service may have replaced before the node published it
	ttl     uint32                // of any other answers in them, if it can exceed that of their services
}

// findMissed returns the versions between t.transferred and next, which may be nil. steers says whether next gives a
// service a new name. It does not hold t.mu while it reads the audit log.
func (t *tracker) findMissed(next *policy.State, steers bool) (m missedVersions) {
	if next == nil {
		return m
	}

	t.mu.Lock()
	prev, after := t.transferred, t.watchedTo
	t.mu.Unlock()

	started := prev != nil
	if started {
		after = prev.Index
	} else {
		prev = policy.NewState()
	}

	var complete bool
	m.states, complete = t.commits.take(prev.Position(), next.Position())
	m.unseen = map[dnszone.Name]bool{}
	for _, zone := range changedZones(prev, next) {
		switch {
		case len(next.Secondaries(zone)) == 0:
		case len(prev.Secondaries(zone)) == 0:
			m.unseen[zone] = true
			if started { // they have just been listed, and may have had a copy for long
				after = 0
			}
		case !complete && skipsSerial(prev, next, zone):
			m.unseen[zone] = true
		}
	}

	if len(m.unseen) > 0 {
		past := readPast(next, after, false)
		m.hosts, m.records, m.ttl = past.hosts(), past.boundedRecords(), past.unknownTTL()
		m.records.gone = slices.DeleteFunc(m.records.gone, func(r formerRecord) bool { return !m.unseen[r.zone] })
	} else if started && steers && next.Flats.Len() > 0 && auditedChanges(next) > auditedChanges(prev)+1 {
		m.records = readPast(next, after, false).boundedRecords()
	}
	return m
}

// skipsSerial reports whether a zone may have had a version between those in two states.
func skipsSerial(prev, next *policy.State, zone dnszone.Name) bool {
	was, is := prev.Editions.Ref(zone.Key()).Serial, next.Editions.Ref(zone.Key()).Serial
	return is != was && is != edition.AddSerial(was, 1)
}

// auditedChanges returns the number of entries that have ever been in a state's audit log.
func auditedChanges(s *policy.State) uint64 { return cmp.Or(s.AuditHead, &auditlog.Head{}).Seq }

// noteVersions records what the missed versions and then next change for the listed secondaries. The caller must hold t.mu.
func (t *tracker) noteVersions(m missedVersions, next *policy.State) {
	for _, s := range m.states {
		t.noteTransfers(s)
	}
	t.noteTransfers(next)

	for zone := range m.unseen {
		t.awaitSecondaries(zone, origin{host: anyHost, zone: zone}, withdrawal{ttl: m.ttl})
	}

	for _, h := range m.hosts {
		for zone := range h.zones {
			if m.unseen[zone] {
				t.awaitSecondaries(zone, h.origin, withdrawal{ttl: h.ttl})
			}
		}
	}

	t.awaitRecords(m.records, next)
}
