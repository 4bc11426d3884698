package node

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/raftstore/peer"

	"github.com/meridian-gtm/meridian/dnsserver/xfrout"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/edition"
	"github.com/meridian-gtm/meridian/probes"
)

// maxStaleListed is the most services that one log entry names. With more, it tells nodes to check all services.
const maxStaleListed = 500

// outgoingConfig holds the dependencies of an [Outgoing].
type outgoingConfig struct {
	node           string // this node's label
	state          func() *policy.State
	changed        func() <-chan struct{} // returns a channel that is closed when the state changes
	awaitPublished func(ctx context.Context, index uint64) (time.Time, error)
	peers          *rpcClient
	dns            *dnsserver.Server
	unseal         func(name string, sealed []byte) ([]byte, error)
	tsigKey        func(policy.Name) *tsig.Key
	guard          probes.Guard // restricts the secondaries that may be contacted
	log            *slog.Logger
}

// outgoing makes a node a primary for other nameservers.
type outgoing struct {
	*xfrout.Server
	outgoingConfig
}

// newOutgoing returns an Outgoing, and registers its metrics and its calls on the cluster port.
func newOutgoing(cfg outgoingConfig, port *peer.Port, registry prometheus.Registerer) *outgoing {
	o := &outgoing{outgoingConfig: cfg}
	var sources []netip.Addr
	for _, addr := range o.dns.Addrs() {
		if at, err := netip.ParseAddrPort(addr.String()); err == nil {
			sources = append(sources, at.Addr().Unmap())
		}
	}
	o.Server = xfrout.New(xfrout.Config{
		Node: o.node, State: o.servedState, Changed: o.changed, Unseal: o.unseal, Key: o.tsigKey, Sources: sources,
		Guard: o.guard.Check, Log: o.log, AwaitZone: o.awaitIndexed,
	})
	registry.MustRegister(o.Server)
	port.Handle("transfers", func(_ context.Context, _ string, body []byte) ([]byte, error) {
		var zones []policy.Name
		if err := json.Unmarshal(body, &zones); err != nil {
			return nil, err
		}
		return json.Marshal(o.Server.Reports(zones))
	})
	return o
}

// servedState returns the newest state, once SOA queries return its serials. The view's own state will not do for
// transfers, because it includes this node's canary and break-glass drains.
func (o *outgoing) servedState(ctx context.Context) *policy.State {
	s := o.state()
	if view := o.dns.View(); view == nil || view.Snapshot().State.Editions.Sum() != s.Editions.Sum() {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		_, _ = o.awaitPublished(ctx, s.Index) // a state that does not compile can still be transferred
	}
	return s
}

// Transfers returns the transfer status of some zones' secondaries, merged from all nodes.
func (o *outgoing) Transfers(ctx context.Context, s *policy.State, zones []policy.Name) []policy.TransferStatus {
	local := func(context.Context) ([]xfrout.Report, error) { return o.Server.Reports(zones), nil }
	replies := broadcast(ctx, o.peers, nodeMembers(s, ""), 2*time.Second, "transfers", zones, local)
	list := make([]policy.TransferStatus, len(zones))
	for i, zone := range zones {
		var reports []xfrout.Report
		for _, r := range replies {
			if i < len(r.value) {
				reports = append(reports, r.value[i])
			}
		}
		list[i] = xfrout.Status(s, zone, reports)
	}
	return list
}

// secondariesBehind asks a zone's secondaries, and lists those that do not serve its version in s or a later one.
func (o *outgoing) secondariesBehind(ctx context.Context, s *policy.State, zone policy.Name) []string {
	secondaries := s.Secondaries(zone)
	want, _ := s.Editions.Get(zone.Key())
	behind := make([]string, len(secondaries))
	var asked sync.WaitGroup
	for i, secondary := range secondaries {
		asked.Go(func() {
			serial, err := o.Server.Serial(ctx, secondary, zone)
			newest, _ := o.state().Editions.Get(zone.Key())
			foreign := serial != want.Serial && policy.SerialAfter(serial, newest.Serial) // it has a copy from elsewhere
			if err != nil || policy.SerialAfter(want.Serial, serial) || foreign {
				behind[i] = secondary.Address.String()
			}
		})
	}
	asked.Wait()
	return slices.DeleteFunc(behind, func(address string) bool { return address == "" })
}

// raiseSerials raises zones' serials until ctx is done, so that failovers, drains and renewed signatures reach
// secondaries. It writes at most one entry a tick. Only the leader runs it.
func raiseSerials(ctx context.Context, term *leaderTerm, signingTime func() time.Time) {
	var checked *policy.State
	var renewed int64
	_ = every(ctx, verdictSlot, func() {
		s, now := term.state(), signingTime().Unix()
		var raise change.RaiseSerials
		if s != checked {
			raise.Services = edition.Stale(checked, s)
		}
		if len(raise.Services) > maxStaleListed {
			raise = change.RaiseSerials{All: true}
		}
		if now != renewed && len(edition.Renewable(s, now)) > 0 {
			raise.SignAt = now
		}
		checked, renewed = s, now
		if len(raise.Services) == 0 && !raise.All && raise.SignAt == 0 {
			return
		}
		if err := term.commit(ctx, raise); err != nil && ctx.Err() == nil {
			term.log.Warn("a leader task failed; retrying", "kind", change.KindOf(raise), "error", err)
			checked = nil
		}
	})
}
