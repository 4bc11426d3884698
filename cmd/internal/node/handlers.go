package node

import (
	"context"
	"net/http"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/edge"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/pathmtu"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/stops"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/requests"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/agent"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/hostnames"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/reports/incidents"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/freshness"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/island"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/publish"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/delegation"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/dnsreach"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/dnssec"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/update"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
	"github.com/meridian-gtm/meridian/web"
)

// registerPeerHandlers registers the handlers for calls from other members.
func (n *Node) registerPeerHandlers() {
	assignments := &agent.Assigner{State: n.State, Vantage: n.vantage, Secret: n.secret, Log: n.log}
	peer.Handle(n.port, vantage.CallReport, n.vantage.HandleReport)
	peer.Handle(n.port, vantage.CallUpdate, n.vantage.HandleUpdate)
	peer.Handle(n.port, membership.CallAnnounce, n.members.HandleAnnounce)
	peer.Handle(n.port, membership.CallHolder, n.members.HandleHolder)
	peer.Handle(n.port, rpc.CallAssignment, assignments.HandleAssignment)
	peer.Handle(n.port, membership.CallRenew, n.members.HandleRenewAgent)

	peer.Handle(n.port, freshness.Call, rpc.Plain(n.freshness.Exchange))
	peer.Handle(n.port, edge.Call, rpc.Plain(n.checkIns.Serve))
	peer.Handle(n.port, vantage.CallVotes, rpc.Plain(n.votes.Serve))
	peer.Handle(n.port, island.Call, rpc.Plain(n.island.Exchange))
	peer.Handle(n.port, incidents.CallSegments, rpc.Plain(n.incidents.Segments))
	peer.Handle(n.port, incidents.CallStates, rpc.Plain(n.incidents.States))
	peer.Handle(n.port, requests.Call, rpc.Plain(n.requests.Local))
	peer.Handle(n.port, pathmtu.Call, pathmtu.Handle)
	peer.Handle(n.port, delegation.Call, n.entryPoints.HandleLookup)
	peer.Handle(n.port, stops.Call, rpc.Plain(n.stops.Contacts))
	peer.Handle(n.port, publish.CallConfirm, n.confirmer.HandleConfirm)
	peer.Handle(n.port, dnsreach.CallAnswers, n.dnsReach.HandleAnswers)
	peer.Handle(n.port, dnssec.CallCanSign, rpc.Plain(func(string, *struct{}) bool { return n.dns.CheckSigning() == nil }))
	peer.Handle(n.port, hostnames.CallResolve, n.resolver.HandleResolve)

	vantage.ServeProber(n.port, n.vantage.Prober, func(id string) *policy.Check { return n.vantage.Checks(n.State()).Get(id) })
	membership.ServeInstance(n.port, n.members.Instance)
	n.status.RegisterHandlers(n.port)
	n.alerting.RegisterHandlers(n.port)
	n.windows.RegisterHandlers(n.port)
	n.residual.RegisterHandlers(n.port)
	n.evidence.RegisterHandlers(n.port)
	n.traffic.RegisterHandlers(n.port)
	n.demand.RegisterHandlers(n.port)

	// Last, because it forwards only the calls that this node knows.
	peer.Handle(n.port, rpc.CallForward, rpc.Forwarder{Peers: n.peers, State: n.State, Allowed: n.port.Forwardable}.Serve)
}

// registerDNSHandlers gives the DNS server its handlers for updates, NOTIFY and transfers.
func (n *Node) registerDNSHandlers() {
	updates := update.New(n, n.activity.Logger(), n.registry)
	n.dns.Handle(dnsserver.Handlers{
		Keys:     n.tsigKey,
		Notify:   n.incoming.HandleNotify,
		Rejected: updates.RecordBadSignature,
		Transfer: n.outgoing.Serve,
		Update:   updates.Handle,
	})
}

// newAPIServer returns the HTTP server of the REST API, whose backend is the Node itself.
func (n *Node) newAPIServer() *http.Server {
	handler := web.New(web.Config{
		Node: n, Local: n.breakGlass, Log: n.activity.Logger(), Registry: n.registry, Proxies: n.cfg.API.TrustedProxies,
		Version: n.opts.Version, Gatherer: n, MetricsNeedToken: n.cfg.Metrics.RequireToken,
		SigningTime: n.dns.SigningTime, Memory: n.opts.Memory, Validated: &n.validated, Manual: n.opts.Manual,
		Yield: n.yield, Behind: n.freshness.Behind, Incidents: n.incidents, Tracer: &n.incidents.Tracer,
		LocalToken: n.localToken, ClockAhead: n.members.ClockAhead, ProviderProxy: n.cfg.Proxy.For,
		Fits: n.admission.Check, CallLoginCodes: n.callLoginCodes, Leaderless: n.leaders.Leaderless,
		Edge: n.cfg.Edge, UnderChart: host.UnderChart(), Splits: n.status.Splits,
	})
	peer.Handle(n.port, loginCodesCall, handler.ServeLoginCodes)

	server := web.NewServer(handler)
	web.LimitConns(server, web.ConnLimit(), n.registry)
	return server
}

// loginCodesCall is the call in which nodes look for a code of meridian login.
var loginCodesCall = peer.Call[web.LoginCodeCall, web.LoginCodeReply]{Name: "login-codes"}

// callLoginCodes implements [web.Config.CallLoginCodes].
func (n *Node) callLoginCodes(ctx context.Context, call web.LoginCodeCall) (replies []web.LoginCodeReply, silent []string) {
	others := find.Nodes(n.State(), n.peers.Self())
	for _, r := range rpc.Broadcast(ctx, n.peers, others, rpc.SilentAfter, loginCodesCall, call, nil) {
		if r.Err != nil {
			silent = append(silent, r.Node)
		} else {
			replies = append(replies, r.Value)
		}
	}
	return replies, silent
}
