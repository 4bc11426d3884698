// Package status gathers what a node's components know into the node's own status, the cluster's status, and the
// gauges about the node. It changes nothing. Start with [Service.Cluster].
package status

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/crashloop"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/admission"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/losses"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/pathmtu"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/split"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/versions"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/reload"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/breakglass"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/freshness"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/publish"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/stranded"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/dnsreach"
	"github.com/meridian-gtm/meridian/cmd/internal/node/zones/transfers"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Service reports on one node, and asks the other members for their reports. Its fields must be set before use.
type Service struct {
	Config  nodeconfig.Config
	Version string // of the binary
	Memory  int64  // bytes that the process may use; 0 if unknown
	Started time.Time
	Wall    func() time.Time // the clock that other members compare with theirs
	Clock   timing.ClusterClock
	ID      func() string // returns this node's member ID
	State   func() *policy.State
	Logs    func() assess.Logs

	EdgeSetting  bool                  // as in node.yaml; Config.Edge follows the member record
	RefreshVotes func(context.Context) // makes sure that the node has the vantages' reports

	// Files.
	Journal *datadir.Journal
	Backups *datadir.BackupScheduler
	Files   *reload.Files
	ACME    *reload.ACME

	// The cluster.
	Port      *peer.Port
	Peers     *rpc.Client
	Members   *membership.Manager
	Leaders   *membership.LeaderTracker
	Freshness *freshness.Tracker
	Stranded  *stranded.Guard
	Paths     *pathmtu.Checker
	Split     *split.Watcher
	Losses    *losses.Watcher
	Upgrade   *leader.UpgradeTimer
	Versions  *versions.Guard
	Admission *admission.Gate

	// Serving and probing.
	DNS        *dnsserver.Server
	DNSReach   *dnsreach.Checker
	Publisher  *publish.Publisher
	Outgoing   *transfers.Outgoing
	BreakGlass *breakglass.Controller
	Vantage    *vantage.Vantage
	Crashes    *crashloop.Guard

	inquiry split.Inquiry
}

// callSite asks a voter only for its view of the other regions. The leader forwards it.
var callSite = peer.Call[struct{}, *rpc.SiteView]{Name: "site", Forwardable: true}

// RegisterHandlers registers the calls by which other nodes, and [Local], ask for the status.
func (svc *Service) RegisterHandlers(port *peer.Port) {
	peer.Handle(port, callSite, rpc.Plain(func(string, struct{}) *rpc.SiteView { return svc.Split.View() }))
	peer.Handle(port, rpc.CallStatus, rpc.Plain(func(from string, req rpc.StatusRequest) rpc.StatusReply {
		if req.Withholding {
			svc.DNSReach.Excuse(from)
		}
		return svc.reply(req)
	}))
	peer.Handle(port, callLocal, svc.handleLocal)
}
