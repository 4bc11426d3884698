package web

import (
	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// OverrideSigningWait lets a zone's DNSSEC steps go on despite the delegated servers that hold them up.
func (s *server) OverrideSigningWait(c *gin.Context, _ string, params api.OverrideSigningWaitParams) {
	s.proposeSigning(c, params.IfMatch, params.IdempotencyKey, nil, func(_ *policy.State, z *dnszone.Zone) (change.Body, error) {
		return change.OverrideSigningWait{Zone: z.Name}, nil
	})
}
