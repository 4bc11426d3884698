package node

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/crashloop"
	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/raftstore/peer"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/secondary"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/probes"
)

const (
	callZoneNotify = "zone.notify"
	relayInterval  = 100 * time.Millisecond
	relayBatch     = 500 // notices in one call
)

// incoming keeps secondary zones up to date. It accepts NOTIFY on every node, refreshes the zones on the leader, and
// expires them when there is no leader.
type incoming struct {
	id        func() string // returns this node's member ID
	state     func() *policy.State
	peers     *rpcClient
	leaders   leaderSource
	addressOf func(id, addr string) string    // returns a member's current address
	setLocal  func(set func(*snapshot.Local)) // modifies the node's local inputs
	wall      func() time.Time                // reads the wall clock
	tsigKey   func(policy.Name) *tsig.Key
	secret    func(name string) (string, error)
	guard     probes.Guard // the node's rules for probes
	crashes   *crashloop.Guard
	memory    int64 // bytes that the process may use; 0 if unknown
	log       *slog.Logger

	inbox   secondary.Inbox
	metrics *fetchMetrics
}

// leaderSource reports the leader that a node follows.
type leaderSource interface {
	leaderID() string
	leaderless() time.Duration
}

// zoneNotice is a NOTIFY that is being relayed to the leader.
type zoneNotice struct {
	Zone policy.Name `json:"zone"`
	From netip.Addr  `json:"from"`
}

// register registers the metrics and the call that relays NOTIFY. It must be called before any other method.
func (in *incoming) register(port *peer.Port, registry prometheus.Registerer) {
	in.metrics = newFetchMetrics(in.state, registry)
	port.Handle(callZoneNotify, func(_ context.Context, _ string, body []byte) ([]byte, error) {
		var list []zoneNotice
		if err := json.Unmarshal(body, &list); err != nil {
			return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
		}
		for _, notice := range list {
			in.inbox.Add(secondary.Notices{notice.Zone: notice.From})
		}
		return nil, nil
	})
}

// runRefresh refreshes secondary zones until ctx is done. Only the leader runs it.
func (in *incoming) runRefresh(ctx context.Context, d *leaderTerm) {
	// Primaries are usually private. The guard still refuses cloud metadata services and the node's own ports.
	anywhere := []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0"), netip.MustParsePrefix("::/0")}
	guard := probes.Guard{Allow: append(anywhere, in.guard.Allow...), Own: in.guard.Own}
	fetcher := secondary.Fetcher{
		State: d.state, Clock: d.clock, Now: in.wall, Key: in.tsigKey, Secret: in.secret,
		Check: guard.Check, Count: in.metrics.count, Inbox: &in.inbox, Log: in.log, Memory: in.memory,
		Propose: func(ctx context.Context, b change.Body) error {
			_, err := d.propose(ctx, change.Change{Actor: d.actor, Body: b})
			return err
		},
	}
	_ = in.crashes.Do(ctx, func(ctx context.Context) error { fetcher.Run(ctx); return nil })
}

// handleNotify answers a NOTIFY (RFC 1996). It is only a hint: the leader asks the configured primaries.
func (in *incoming) handleNotify(_ context.Context, r *dnsserver.Request) {
	s, from, result := in.state(), r.Client.Unmap(), "refused"
	var source *policy.SecondaryZone
	if zone := s.Fetched.Ref(r.Name.Key()); zone != nil {
		source = s.SourceOf(zone)
	}
	switch {
	case r.Msg.Question[0].Qtype != dns.TypeSOA:
		r.Fail(dns.RcodeFormatError, "a NOTIFY must be for the SOA record")
	case source == nil:
		r.Fail(dns.RcodeNotAuth, "not a secondary for this zone")
	case !source.AcceptsNotify(from, r.Key):
		r.Fail(dns.RcodeRefused, "the sender is not in primaries or allowNotify")
	default:
		in.inbox.Add(secondary.Notices{r.Name: from})
		response := r.Response(dns.RcodeSuccess)
		response.Authoritative, result = true, "ok"
		_ = r.Send(response) // if it is lost, the primary sends the NOTIFY again
	}
	in.metrics.notifies.WithLabelValues(result).Inc()
}

// runRelay passes NOTIFY messages to the leader, and keeps them while there is none.
func (in *incoming) runRelay(ctx context.Context) error {
	return every(ctx, relayInterval, func() {
		id := in.leaders.leaderID()
		leader, ok := in.state().Members.Get(id)
		if !ok || id == in.id() {
			return
		}
		notices := in.inbox.Take()
		var list []zoneNotice
		for zone, from := range notices {
			list = append(list, zoneNotice{zone, from})
		}
		for batch := range slices.Chunk(list, relayBatch) {
			ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
			err := in.peers.call(ctx, in.addressOf(id, leader.Cluster), callZoneNotify, batch, nil)
			if cancel(); err != nil {
				in.inbox.Add(notices)
				return
			}
		}
	})
}

// runExpiry expires secondary zones locally while there is no leader to do so. It continues the state's clock by monotonic
// time, and uses the wall clock only for the time that the process was not running.
func (in *incoming) runExpiry(ctx context.Context) error {
	seen, seenAt := in.state().Clock, time.Now()
	clock := max(seen, in.wall().UnixNano())
	var published []string
	return every(ctx, slowTick, func() {
		s := in.state()
		if in.leaders.leaderless() == 0 && s.Clock != seen {
			seen, clock, seenAt = s.Clock, s.Clock, time.Now()
		}
		var expired []string
		if now := clock + int64(time.Since(seenAt)); in.leaders.leaderless() > 0 {
			for key, zone := range s.Fetched.Refs {
				if !zone.Expired && s.Lapsed(zone, now) {
					expired = append(expired, key)
				}
			}
		}
		if len(expired) > len(published) {
			in.log.Error("secondary zones have expired, because there is no leader to refresh them", "zones", len(expired))
		}
		if !slices.Equal(expired, published) {
			published = expired
			in.setLocal(func(l *snapshot.Local) { l.Expired = expired })
		}
	})
}
