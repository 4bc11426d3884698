package transfers

import (
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/crashloop"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/secondary"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/probes"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// callZoneNotify passes NOTIFY messages to the leader.
var callZoneNotify = peer.Call[[]zoneNotice, peer.None]{Name: "zone.notify"}

const (
	relayInterval = 100 * time.Millisecond
	relayBatch    = 500 // notices in one call
)

// Incoming keeps secondary zones up to date. It accepts NOTIFY on every node, refreshes the zones on the leader, and
// expires them when there is no leader.
type Incoming struct {
	ID        func() string // returns this node's member ID
	State     func() *policy.State
	Peers     *rpc.Client
	Leaders   Leaders
	AddressOf func(id, addr string) string    // returns a member's current address
	SetLocal  func(set func(*snapshot.Local)) // modifies the node's local inputs
	Wall      func() time.Time                // reads the wall clock
	TSIGKey   func(dnszone.Name) *tsig.Key
	Secret    func(name string) (string, error)
	Guard     probes.Guard // the node's rules for probes
	Crashes   *crashloop.Guard
	Memory    int64 // bytes that the process may use; 0 if unknown
	Log       *slog.Logger
	Clock     timing.ClusterClock

	inbox   secondary.Inbox
	metrics *fetchMetrics
}

// Leaders reports the leader that a node follows.
type Leaders interface {
	LeaderID() string
	Leaderless() time.Duration
}

// zoneNotice is a NOTIFY that is being relayed to the leader.
type zoneNotice struct {
	Zone dnszone.Name `json:"zone"`
	From netip.Addr   `json:"from"`
}

// Register registers the metrics and the call that relays NOTIFY. It must be called before any other method.
func (in *Incoming) Register(port *peer.Port, registry prometheus.Registerer) {
	in.metrics = newFetchMetrics(in.State, registry)
	peer.Handle(port, callZoneNotify, rpc.Plain(func(_ string, list []zoneNotice) peer.None {
		for _, notice := range list {
			in.inbox.Add(secondary.Notices{notice.Zone: notice.From})
		}
		return peer.None{}
	}))
}

// RunRefresh refreshes secondary zones until ctx is done. Only the leader runs it.
func (in *Incoming) RunRefresh(ctx context.Context, d *leader.Term) {
	// Primaries are usually private. The guard still refuses cloud metadata services and the node's own ports.
	anywhere := []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0"), netip.MustParsePrefix("::/0")}
	guard := probes.Guard{Allow: append(anywhere, in.Guard.Allow...), Own: in.Guard.Own}
	fetcher := secondary.Fetcher{
		State: d.State, Clock: d.Clock, Now: in.Wall, Key: in.TSIGKey, Secret: in.Secret,
		Check: guard.Check, Count: in.metrics.count, Inbox: &in.inbox, Log: in.Log, Memory: in.Memory,
		Propose: func(ctx context.Context, b change.Body) error {
			_, err := d.Propose(ctx, change.Change{Actor: d.Actor, Body: b})
			return err
		},
	}

	_ = in.Crashes.Do(ctx, func(ctx context.Context) error {
		fetcher.Run(ctx)
		return nil
	})
}

// HandleNotify answers a NOTIFY (RFC 1996). It is only a hint: the leader asks the configured primaries.
func (in *Incoming) HandleNotify(_ context.Context, r *dnsserver.Request) {
	s := in.State()
	from := r.Client.Unmap()
	result := "refused"
	var source *policy.SecondaryZone
	if zone := s.Fetched.Ref(r.Name.Key()); zone != nil {
		source = s.SecondarySettings(zone)
	}

	switch {
	case r.Msg.Question[0].Qtype != dns.TypeSOA:
		r.Fail(dns.RcodeFormatError, "a NOTIFY must be for the SOA record")
	case source == nil:
		r.Fail(dns.RcodeNotAuth, "not a secondary for this zone")
	case !source.AcceptsNotify(from, r.Key):
		r.Fail(dns.RcodeRefused, "the sender is not in primaries or allowNotify of this secondary zone")
	default:
		in.inbox.Add(secondary.Notices{r.Name: from})
		response := r.Response(dns.RcodeSuccess)
		response.Authoritative, result = true, "ok"
		_ = r.Send(response) // if it is lost, the primary sends the NOTIFY again
	}
	in.metrics.notifies.WithLabelValues(result).Inc()
}

// RunRelay passes NOTIFY messages to the leader, and keeps them while there is none.
func (in *Incoming) RunRelay(ctx context.Context) error {
	return timing.Every(ctx, relayInterval, func() {
		id := in.Leaders.LeaderID()
		leader, ok := in.State().Members.Get(id)
		if !ok || id == in.ID() {
			return
		}

		notices := in.inbox.Take()
		var list []zoneNotice
		for zone, from := range notices {
			list = append(list, zoneNotice{zone, from})
		}

		for batch := range slices.Chunk(list, relayBatch) {
			ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
			_, err := in.Peers.Ask(ctx, in.AddressOf(id, leader.Cluster), callZoneNotify, batch)
			cancel()
			if err != nil {
				in.inbox.Add(notices)
				return
			}
		}
	})
}

// RunExpiry expires secondary zones locally while there is no leader to do so. It continues the state's clock by
// monotonic time, and uses the wall clock only for the time that the process was not running.
func (in *Incoming) RunExpiry(ctx context.Context) error {
	first := in.State()
	seen, seenAt := first.Clock, time.Now()
	clock := in.Clock.At(first, in.Wall())
	var published []string
	return timing.Every(ctx, leader.SlowTick, func() {
		s := in.State()
		if in.Leaders.Leaderless() == 0 && s.Clock != seen {
			seen = s.Clock
			clock = s.Clock
			seenAt = time.Now()
		}

		var expired []string
		now := clock + int64(time.Since(seenAt))
		if in.Leaders.Leaderless() > 0 {
			for key, zone := range s.Fetched.Refs {
				if !zone.Expired && s.SecondaryZoneExpired(zone, now) {
					expired = append(expired, key)
				}
			}
		}

		if len(expired) > len(published) {
			in.Log.Error("secondary zones have expired, because there is no leader to refresh them", "zones", len(expired))
		}
		if !slices.Equal(expired, published) {
			published = expired
			in.SetLocal(func(l *snapshot.Local) { l.Expired = expired })
		}
	})
}
