package web

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/status"
)

// notificationsTimeout is how long a request waits for the receivers' status from the leader. It allows for a few
// lost packets between continents.
const notificationsTimeout = 3 * time.Second

// briefClusterer is implemented by a [Node] that can leave out the alarms which GetStatus derives by itself.
type briefClusterer interface {
	// BriefCluster is like Cluster, but without the alarms about missing members, outages and unreliable pools.
	BriefCluster(ctx context.Context) policy.ClusterStatus
}

// GetStatus responds with whether users are all right, what is wrong and what to do. It needs no leader.
func (s *server) GetStatus(c *gin.Context, params api.GetStatusParams) {
	ctx, node := c.Request.Context(), s.cfg.Node
	cluster := node.Cluster
	if brief, ok := node.(briefClusterer); ok {
		cluster = brief.BriefCluster
	}

	from := status.Sources{
		State: node.State(), Now: s.cfg.Now(), Clock: s.stateTime(), Certificates: node.Certificates(), Logs: s.loggedRequests(),
		Reader: callerOf(c).actor, ReaderRole: callerOf(c).role,
		Cluster:  func() policy.ClusterStatus { return cluster(ctx) },
		Evidence: func(endpoint string) (policy.EndpointHealth, error) { return node.Evidence(ctx, endpoint) },
		Health: func(endpoints []string) []policy.EndpointHealth {
			return node.Health(func(h *policy.EndpointHealth) bool { return slices.Contains(endpoints, h.Endpoint) })
		},
		Notifications: func() (notification.Notifications, error) { return s.notifications(ctx) },
	}
	if snap, err := node.Snapshot(); err == nil { // otherwise the report says that the node serves nothing
		from.Snapshot = snap
	}
	if index, ok := node.(healthIndex); ok {
		from.Health = index.HealthOf
	}
	if tracker, ok := node.(windowTracker); ok {
		from.WindowClosed = tracker.WindowClosed
	}

	report := s.reporter.Report(from, params.ByService)
	s.offerSuspensions(&report)
	c.Header("X-Index", strconv.FormatUint(report.Index, 10))
	s.writeJSON(c, http.StatusOK, report)
}

// healthIndex is implemented by a [Node] that can find the health of some endpoints without visiting the others.
type healthIndex interface {
	HealthOf(ids []string) []policy.EndpointHealth
}
