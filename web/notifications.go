package web

import (
	"net/http"

	"github.com/gin-gonic/gin"
)

// ListNotifications responds with the delivery status of each notification receiver.
func (s *server) ListNotifications(c *gin.Context) {
	n, err := s.cfg.Node.Notifications(c.Request.Context())
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.writeJSON(c, http.StatusOK, map[string]any{"node": n.Node, "items": n.Receivers})
}

// ListDeliveries responds with the log of notification deliveries.
func (s *server) ListDeliveries(c *gin.Context) {
	n, err := s.cfg.Node.Notifications(c.Request.Context())
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.writeJSON(c, http.StatusOK, map[string]any{"node": n.Node, "items": n.Deliveries})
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
