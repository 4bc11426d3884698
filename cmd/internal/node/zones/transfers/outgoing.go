package transfers

import (
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/publish"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/dnsserver/xfrout"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/probes"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// OutgoingDeps holds the dependencies of an [Outgoing].
type OutgoingDeps struct {
	Node           string // this node's label
	NoNotify       bool   // leave NOTIFY to other nodes
	State          func() *policy.State
	Changed        func() <-chan struct{} // returns a channel that is closed when the state changes
	AwaitPublished func(ctx context.Context, index uint64) (time.Time, error)
	Peers          *rpc.Client
	DNS            *dnsserver.Server
	Unseal         func(name string, sealed []byte) ([]byte, error)
	TSIGKey        func(dnszone.Name) *tsig.Key
	OnSerial       func(zone dnszone.Name, serial uint32) // see [xfrout.Config]
	Guard          probes.Guard                           // restricts the secondaries that may be contacted
	Log            *slog.Logger
}

// Outgoing makes a node a primary for other nameservers.
type Outgoing struct {
	*xfrout.Server
	OutgoingDeps
}

// callTransfers asks a node for its reports on the secondaries of some zones.
var callTransfers = peer.Call[[]dnszone.Name, []xfrout.Report]{Name: "transfers"}

// NewOutgoing returns an Outgoing, and registers its metrics and its calls on the cluster port.
func NewOutgoing(cfg OutgoingDeps, port *peer.Port, registry prometheus.Registerer) *Outgoing {
	o := &Outgoing{OutgoingDeps: cfg}
	var sources []netip.Addr
	for _, addr := range o.DNS.Addrs() {
		if at, err := netip.ParseAddrPort(addr.String()); err == nil {
			sources = append(sources, at.Addr().Unmap())
		}
	}

	o.Server = xfrout.New(xfrout.Config{
		Node: o.Node, State: o.servedState, Changed: o.Changed, Unseal: o.Unseal, Key: o.TSIGKey, Sources: sources,
		Guard: o.Guard.Check, Log: o.Log, AwaitZone: o.awaitIndexed, OnSerial: o.OnSerial, NoNotify: o.NoNotify,
	})
	registry.MustRegister(o.Server)

	peer.Handle(port, callTransfers, rpc.Plain(func(_ string, zones []dnszone.Name) []xfrout.Report { return o.Server.Reports(zones) }))
	return o
}

// servedState returns the newest state, once SOA queries return its serials. The view's own state will not do for
// transfers, because it includes this node's canary and break-glass drains.
func (o *Outgoing) servedState(ctx context.Context) *policy.State {
	s := o.State()
	if view := o.DNS.View(); view == nil || view.Snapshot().State.Editions.Sum() != s.Editions.Sum() {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		_, _ = o.AwaitPublished(ctx, s.Index) // a state that does not compile can still be transferred
	}
	return s
}

// Transfers returns the transfer status of some zones' secondaries, merged from all nodes.
func (o *Outgoing) Transfers(ctx context.Context, s *policy.State, zones []dnszone.Name) []policy.TransferStatus {
	local := func(context.Context) ([]xfrout.Report, error) { return o.Server.Reports(zones), nil }
	replies := rpc.Broadcast(ctx, o.Peers.WaitingForEdges(rpc.WriteWait), find.Nameservers(s, ""), 2*time.Second, callTransfers, zones, local)
	list := make([]policy.TransferStatus, len(zones))
	for i, zone := range zones {
		var reports []xfrout.Report
		for _, r := range replies {
			if i < len(r.Value) {
				reports = append(reports, r.Value[i])
			}
		}
		list[i] = xfrout.Status(s, zone, reports)
	}

	return list
}

// SecondariesBehind asks a zone's secondaries, and lists those that do not serve its version in s or a later one.
func (o *Outgoing) SecondariesBehind(ctx context.Context, s *policy.State, zone dnszone.Name) []string {
	secondaries := s.Secondaries(zone)
	want, _ := s.Editions.Get(zone.Key())
	behind := make([]string, len(secondaries))
	var asked sync.WaitGroup
	for i, secondary := range secondaries {
		asked.Go(func() {
			serial, err := o.Server.QuerySerial(ctx, secondary, zone)
			newest, _ := o.State().Editions.Get(zone.Key())
			foreign := serial != want.Serial && dnszone.SerialAfter(serial, newest.Serial) // it has a copy from elsewhere
			if err != nil || dnszone.SerialAfter(want.Serial, serial) || foreign {
				behind[i] = secondary.Address.String()
			}
		})
	}

	asked.Wait()
	return slices.DeleteFunc(behind, func(address string) bool { return address == "" })
}

// awaitIndexed holds an outgoing transfer of a large zone until queries get the serial that it has in s.
func (o *Outgoing) awaitIndexed(ctx context.Context, s *policy.State, zone dnszone.Name) {
	z, ok := s.Zones.Get(zone.Key())
	if !ok || z.Records < publish.LargeZone {
		return
	}

	ctx, done := context.WithTimeout(ctx, 20*time.Second) // a state that does not compile can still be transferred
	defer done()

	for tick := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-tick {
		served := o.DNS.View().Snapshot().State.Editions.Ref(zone.Key())
		if served != nil && !dnszone.SerialAfter(s.ServedSerial(z), served.Serial) {
			return
		}
	}
}
