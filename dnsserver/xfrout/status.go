package xfrout

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// maxClients is how many client addresses per zone have their last transfer recorded.
const maxClients = 64

// recordTransfer records a completed transfer, and schedules an early serial check of the secondary that received it.
func (s *Server) recordTransfer(r *dnsserver.Request, t policy.SentTransfer) {
	s.cfg.Log.Debug("sent a zone", "zone", r.Name.String(), "client", r.Client, "type", t.Type, "serial", t.Serial, "records", t.Records)

	s.mu.Lock()
	defer s.mu.Unlock()

	if s.sent[r.Name] == nil {
		s.sent[r.Name] = map[netip.Addr]policy.SentTransfer{}
	}

	sent := s.sent[r.Name]
	sent[r.Client] = t
	if len(sent) > maxClients {
		delete(sent, slices.MinFunc(slices.Collect(maps.Keys(sent)), func(a, b netip.Addr) int { return sent[a].At.Compare(sent[b].At) }))
	}

	for _, w := range s.watches[r.Name] {
		if w.Address.Addr() == r.Client && !w.notifyPending && !w.catalog {
			w.retryDelay = minRetryDelay
			w.timer.Reset(postTransferDelay)
		}
	}
}

// recordRefusal remembers why a listed secondary was refused a transfer, or forgets that if why is empty. It ignores
// UDP, where the address may be forged.
func (s *Server) recordRefusal(r *dnsserver.Request, why string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range s.watches[r.Name] {
		if r.TCP && w.Address.Addr() == r.Client {
			w.refusal = why
		}
	}
}

// Lagging returns the sorted zones with a secondary that this node has seen out of step for [edition.LagGrace].
func (s *Server) Lagging() (zones []dnszone.Name) {
	s.mu.Lock()
	defer s.mu.Unlock()

	now := time.Now()
	for zone, watches := range s.watches {
		if slices.ContainsFunc(watches, func(w *zoneWatch) bool { return edition.Lags(w.status, now) }) {
			zones = append(zones, zone)
		}
	}

	slices.Sort(zones)
	return zones
}

// Report holds one node's observations of a zone's secondaries, and the last transfer that it sent to each client.
type Report struct {
	Seen []policy.TransferPeer              `json:"seen,omitempty"`
	Sent map[netip.Addr]policy.SentTransfer `json:"sent,omitempty"`

	Refused map[string]string `json:"refused,omitempty"` // the reason for the last refused transfer, by secondary
}

// Reports returns this node's report for each of the zones.
func (s *Server) Reports(zones []dnszone.Name) []Report {
	s.mu.Lock()
	defer s.mu.Unlock()

	reports := make([]Report, len(zones))
	for i, zone := range zones {
		reports[i].Sent = maps.Clone(s.sent[zone])
		for _, w := range s.watches[zone] {
			reports[i].Seen = append(reports[i].Seen, w.status)
			if w.refusal != "" {
				if reports[i].Refused == nil {
					reports[i].Refused = map[string]string{}
				}
				reports[i].Refused[w.status.Address] = w.refusal
			}
		}
	}

	return reports
}

// Status combines the reports of all nodes on a zone, using the latest check and transfer of each secondary.
func Status(state *policy.State, zone dnszone.Name, reports []Report) policy.TransferStatus {
	seen, sent := map[string]policy.TransferPeer{}, map[netip.Addr]*policy.SentTransfer{}
	refused := map[string]string{}
	for _, r := range reports {
		maps.Copy(refused, r.Refused)
		for _, p := range r.Seen {
			if p.CheckedAt.After(seen[p.Address].CheckedAt) {
				seen[p.Address] = p
			}
		}

		for client, t := range r.Sent {
			if last := sent[client]; last == nil || t.At.After(last.At) {
				sent[client] = &t
			}
		}
	}

	e, _ := state.Editions.Get(zone.Key())
	status := policy.TransferStatus{
		Zone: zone.String(), Serial: e.Serial, Catalog: e.Catalog, FollowHealth: e.Follows, Settings: e.Transfers, Secondaries: []policy.TransferPeer{},
	}
	unlisted := maps.Clone(sent)
	for _, secondary := range state.Secondaries(zone) {
		p := seen[secondary.Address.String()]
		p.Address, p.LastTransfer = secondary.Address.String(), sent[secondary.Address.Addr()]
		status.Secondaries = append(status.Secondaries, withCause(withPeerState(p, e.Serial), state, zone, refused[p.Address]))
		delete(unlisted, secondary.Address.Addr())
	}

	for _, client := range slices.SortedFunc(maps.Keys(unlisted), netip.Addr.Compare) {
		status.Secondaries = append(status.Secondaries, policy.TransferPeer{Address: client.String(), State: policy.PeerUnlisted, LastTransfer: sent[client]})
	}
	return status
}

// withPeerState returns p with its State set, by comparing its serial with the zone's.
func withPeerState(p policy.TransferPeer, serial uint32) policy.TransferPeer {
	switch {
	case p.CheckedAt.IsZero():
		p.State = policy.PeerPending
	case p.Serial == nil && p.Problem == "": // a catalog's consumer, which accepts NOTIFY but no queries
		p.State = policy.PeerNotified
		if p.LastTransfer != nil && p.LastTransfer.Serial == serial {
			p.State = policy.PeerCurrent
		}
	case p.Serial == nil:
		p.State = policy.PeerFailing
	case *p.Serial == serial:
		p.State, p.BehindSince = policy.PeerCurrent, time.Time{}
	case dnszone.SerialAfter(*p.Serial, serial):
		p.State = policy.PeerAhead
		p.Problem = fmt.Sprintf("it ignores changes until the serial passes %d; write an SOA record with a higher one", *p.Serial)
	default:
		p.State = policy.PeerBehind
	}

	return p
}

// withCause returns p with the most likely reason that it lags in its Problem. refusal is why a node refused it a
// transfer, or "".
func withCause(p policy.TransferPeer, state *policy.State, zone dnszone.Name, refusal string) policy.TransferPeer {
	z, _ := state.Zones.Get(zone.Key()) // nil for a catalog
	if p.State == policy.PeerAhead && z != nil && state.Fetched.Has(zone.Key()) {
		p.Problem = fmt.Sprintf("it ignores changes until the serial passes %d; raise the serial at the zone's primary", *p.Serial)
	}
	if p.State == policy.PeerAhead || !edition.Lags(p, time.Now()) {
		return p
	}

	var cause string
	if z != nil && (p.State == policy.PeerBehind || p.LastTransfer != nil) {
		cause = edition.Obstacle(z)
	}

	switch sent := p.LastTransfer; {
	case refusal != "":
		cause = "its transfer was refused, because " + refusal
	case cause != "", p.State != policy.PeerBehind:
	case sent != nil && dnszone.SerialAfter(sent.Serial, *p.Serial):
		cause = fmt.Sprintf("it was sent serial %d but has not loaded it; see its log", sent.Serial)
	case p.Problem == "":
		cause = "it has not transferred the new serial; check that it lists the nodes as its primaries, reaches them over TCP and has any TSIG key"
	}

	if cause != "" && p.Problem != "" {
		cause = "; " + cause
	}

	p.Problem += cause
	return p
}
