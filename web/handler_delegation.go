package web

import (
	"net/http"
	"net/netip"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/web/api"
)

// GetDelegation asks a zone's parent how it delegates the zone.
func (s *server) GetDelegation(c *gin.Context, _ string, params api.GetDelegationParams) {
	apex, ok := s.apexFromPath(c)
	if !ok {
		return
	}

	var resolver netip.Addr
	if params.Resolver != "" {
		var err error
		if resolver, err = netip.ParseAddr(params.Resolver); err != nil || resolver.Zone() != "" {
			s.writeError(c, apierr.Errorf(badRequest, `the parameter "resolver" must be an IP address, such as 9.9.9.9, not %q; the port is always 53`, params.Resolver))
			return
		}
	}

	d, err := s.cfg.Node.Delegation(c.Request.Context(), apex, resolver)
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.writeJSON(c, http.StatusOK, d)
}
