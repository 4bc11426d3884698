package web

import (
	"context"
	"net/http"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// ListNotifications responds with the delivery status of each notification receiver.
func (s *server) ListNotifications(c *gin.Context) {
	n, err := s.notifications(c.Request.Context())
	if err != nil {
		s.writeError(c, err)
		return
	}

	state := s.cfg.Node.State()
	items := make([]ownedReceiver, len(n.Receivers))
	for i, r := range n.Receivers {
		o, _ := state.Receivers.Get(r.Name)
		items[i] = ownedReceiver{r, policy.OwnerName(o.Spec.Owner)}
	}
	s.writeJSON(c, http.StatusOK, map[string]any{"node": n.Node, "items": items})
}

// ownedReceiver is a receiver's status with its owner. It encodes as an api.ReceiverStatus.
type ownedReceiver struct {
	notification.ReceiverStatus
	Owner string `json:"owner,omitempty"`
}

// ListDeliveries responds with the log of notification deliveries.
func (s *server) ListDeliveries(c *gin.Context) {
	f, ok := s.readListFilter(c)
	if !ok {
		return
	}

	n, err := s.notifications(c.Request.Context())
	if err != nil {
		s.writeError(c, err)
		return
	}

	items, more := firstMatches(n.Deliveries, f.limit, nil)
	s.writeJSON(c, http.StatusOK, struct {
		Items []notification.Delivery `json:"items"`
		More  bool                    `json:"more,omitempty"`
		Node  string                  `json:"node"`
	}{items, more, n.Node})
}

// TestNotification sends a test notification and responds with the delivery's result. A failed delivery is not an HTTP
// error.
func (s *server) TestNotification(c *gin.Context, _ string) {
	d, err := s.cfg.Node.TestNotification(c.Request.Context(), c.Param("name"))
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.writeJSON(c, http.StatusOK, d)
}

// notifications asks the leader for the receivers' status and the deliveries.
func (s *server) notifications(ctx context.Context) (notification.Notifications, error) {
	ctx, cancel := context.WithTimeout(ctx, notificationsTimeout)
	defer cancel()
	return s.cfg.Node.Notifications(ctx)
}
