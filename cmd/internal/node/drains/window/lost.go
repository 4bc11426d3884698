package window

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// assumeAllServed assumes that the previous process served every endpoint of every service in s until now, with the
// service's largest TTL. It skips the endpoints that the snapshot now, which may be nil, still serves.
func (t *tracker) assumeAllServed(s *policy.State, now *snapshot.Snapshot) {
	t.assumeServedSince(0, s, now)
}

// assumeServedSince is like assumeAllServed, for a node whose departures are known up to the log index savedTo.
func (t *tracker) assumeServedSince(savedTo uint64, s *policy.State, now *snapshot.Snapshot) {
	at := t.now()
	served := map[[2]string]bool{}
	if now != nil {
		for _, svc := range now.Services.All() {
			svc.EachServedEndpoint(func(endpoint string, _ uint32) { served[[2]string{svc.ID, endpoint}] = true })
		}
	}

	for id, o := range s.Services.All {
		cached := expiryFrom(at, uint32(o.Spec.TTLRange(s.Feature).Max))
		for _, e := range s.EndpointsOf(policy.Target{Kind: policy.TargetService, Name: id}) {
			if !served[[2]string{id, e}] {
				t.list = append(t.list, Departure{
					service: id, endpoint: e, cause: policy.DepartureRestart, index: s.Index, leftAt: at, expiry: cached, window: cached,
					savedTo: savedTo,
				})
			}
		}
	}

	t.changes++
	t.assumeHosts(s)
	t.pruneFor(s, at)
}

// assumeHosts assumes that the endpoints in the list of departures left with the addresses that they have in s.
func (t *tracker) assumeHosts(s *policy.State) {
	var endpoints []string
	for i := range t.list {
		endpoints = append(endpoints, t.list[i].endpoint)
	}

	hosts := s.HostsOf(endpoints)
	for i := range t.list {
		e := &t.list[i]
		for _, host := range hosts[e.endpoint] {
			t.hosts.stop(origin{host: host, endpoint: e.endpoint}, e.expiry)
		}
	}
}

// assumeEditedServed assumes that the previous process served until now whatever the changes after a log index replaced.
// With the index 0, it leaves out the changes that are older than their TTLs.
func (t *tracker) assumeEditedServed(s *policy.State, after uint64) {
	past, now := readPast(s, after, after == 0), t.now()
	for _, h := range past.hosts() {
		t.hosts.stop(h.origin, expiryFrom(now, h.ttl))
	}

	t.noteRecords(past.boundedRecords(), s, now)

	if ttl := past.unknownTTL(); ttl > 0 {
		t.hosts.lose(expiryFrom(now, ttl))
	}
}
