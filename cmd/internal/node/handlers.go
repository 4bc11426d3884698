package node

import (
	"context"
	"encoding/json"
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
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/reports/incidents"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/freshness"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/island"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/delegation"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/dnsreach"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/update"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/web"
)

// registerPeerHandlers registers the handlers for calls from other members.
func (n *Node) registerPeerHandlers() {
	// Agents may make these calls too.
	assignments := &agent.Assigner{State: n.State, Vantage: n.vantage, Secret: n.secret, Log: n.log}
	n.port.HandleForAgents("report", n.vantage.HandleReport)
	n.port.HandleForAgents(vantage.CallUpdate, n.vantage.HandleUpdate)
	n.port.HandleForAgents("announce", n.members.HandleAnnounce)
	n.port.HandleForAgents(membership.CallHolder, n.members.HandleHolder)
	n.port.HandleForAgents("assignment", assignments.HandleAssignment)
	n.port.HandleForAgents("renew", n.members.HandleRenewAgent)

	n.port.Handle(freshness.Call, rpc.JSONHandler(n.freshness.Exchange))
	n.port.Handle(edge.Call, rpc.JSONHandler(n.checkIns.Serve))
	n.port.Handle(vantage.CallVotes, rpc.JSONHandler(n.votes.Serve))
	n.port.Handle(island.Call, rpc.JSONHandler(n.island.Exchange))
	n.port.Handle(incidents.CallSegments, rpc.JSONHandler(n.incidents.Segments))
	n.port.Handle(incidents.CallStates, rpc.JSONHandler(n.incidents.States))
	n.port.Handle(requests.Call, rpc.JSONHandler(n.requests.Local))
	n.port.Handle(pathmtu.Call, pathmtu.Handle)
	n.port.Handle(delegation.Call, n.entryPoints.HandleLookup)
	n.port.Handle(stops.Call, rpc.JSONHandler(n.stops.Contacts))
	n.port.Handle(rpc.CallForward, rpc.ForwardHandler(n.peers, n.State))
	n.port.Handle("settle", n.confirmer.HandleConfirm)
	n.port.Handle(dnsreach.CallAnswers, n.dnsReach.HandleAnswers)
	n.port.Handle("can-sign", func(context.Context, string, []byte) ([]byte, error) {
		return json.Marshal(n.dns.CheckSigning() == nil)
	})
	n.port.Handle("evidence", func(_ context.Context, _ string, body []byte) ([]byte, error) {
		return vantage.HandleEvidence(n.vantage.Prober, body)
	})
	n.port.Handle("resolve", func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		return n.resolver.HandleResolve(ctx, body)
	})
	n.port.Handle("probe", func(ctx context.Context, _ string, body []byte) ([]byte, error) {
		return vantage.HandleProbe(ctx, n.vantage.Prober, n.vantage.Checks(n.State()).Get, body)
	})

	membership.ServeInstance(n.port, n.members.Instance)
	n.status.RegisterHandlers(n.port)
	n.alerting.RegisterHandlers(n.port)
	n.windows.RegisterHandlers(n.port)
	n.residual.RegisterHandlers(n.port)
	n.evidence.RegisterHandlers(n.port)
	n.traffic.RegisterHandlers(n.port)
	n.demand.RegisterHandlers(n.port)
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
		Fits: n.admission.Check, CallLoginCodes: n.callLoginCodes, Leaderless: n.leaders.Leaderless, BackupKeys: n.dir,
		Edge: n.cfg.Edge, UnderChart: host.UnderChart(),
	})
	n.port.Handle(loginCodesCall, handler.ServeLoginCodes)

	server := web.NewServer(handler)
	web.LimitConns(server, web.ConnLimit(), n.registry)
	return server
}

// loginCodesCall is the call in which nodes look for a code of meridian login.
const loginCodesCall = "login-codes"

// callLoginCodes implements [web.Config.CallLoginCodes].
func (n *Node) callLoginCodes(ctx context.Context, call any) (replies []json.RawMessage, silent []string) {
	others := find.Nodes(n.State(), n.peers.Self())
	for _, r := range rpc.Broadcast[json.RawMessage](ctx, n.peers, others, rpc.SilentAfter, loginCodesCall, call, nil) {
		if r.Err != nil {
			silent = append(silent, r.Node)
		} else {
			replies = append(replies, r.Value)
		}
	}
	return replies, silent
}
