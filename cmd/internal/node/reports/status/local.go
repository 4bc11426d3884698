package status

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"

	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/membership"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// callLocal is the call on the cluster port behind [Local]. The request is the caller's basicSettings.
var callLocal = peer.Call[string, policy.ClusterStatus]{Name: "local-status"}

// Local returns the cluster's status from the node that runs on this machine, or the reason that it is not ready. It
// authenticates with the node's own certificate, because the node may have no Unix socket.
func Local(ctx context.Context, cfg nodeconfig.Config) (status policy.ClusterStatus, err error) {
	identity, err := datadir.New(cfg.DataDir).LoadIdentity("")
	if err != nil {
		return status, err
	}

	listener, err := net.Listen("tcp", "127.0.0.1:0") // every port needs one
	if err != nil {
		return status, err
	}

	port, stop, err := membership.StartPort(peer.Config{
		Listener: listener, Identity: identity, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return status, err
	}
	defer stop()

	return peer.Ask(ctx, port, cfg.Cluster.Listen, callLocal, basicSettings(cfg))
}

// handleLocal serves [Local].
func (svc *Service) handleLocal(ctx context.Context, _, settings string) (policy.ClusterStatus, error) {
	if settings != basicSettings(svc.Config) {
		return policy.ClusterStatus{}, apierr.Errorf(apierr.Conflict, "the node still runs with its earlier settings")
	}

	if err := svc.Ready(); err != nil {
		return policy.ClusterStatus{}, apierr.Errorf(apierr.Unavailable, "%v", err)
	}
	return svc.BriefCluster(ctx), nil
}

// basicSettings returns the settings that init and join can change, in a form that can be compared.
func basicSettings(c nodeconfig.Config) string {
	text := fmt.Sprintln(c.Region, c.DNS.Listen, c.DNS.Advertise, c.API.Listen, c.Cluster.Advertise,
		c.Probing.Allow, c.Probing.Reference)
	if c.API.Loopback == "" { // the running node may be of the previous release, which compares this text
		return text
	}

	https, _ := json.Marshal([]any{c.API.Loopback, c.API.TLS, c.ACME}) // these types always encode
	return text + string(https)
}
