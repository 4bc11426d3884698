package web

import (
	"cmp"
	"net/http"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/web/api"
)

// maxTransferPage limits the zones on one page of ListTransfers.
const maxTransferPage = 1000

// ListTransfers responds with the progress of the secondaries of each transferred zone.
func (s *server) ListTransfers(c *gin.Context, params api.ListTransfersParams) {
	state := s.cfg.Node.State()
	zones, next, err := transferredZones(state, params)
	if err != nil {
		s.writeError(c, err)
		return
	}

	s.writeJSON(c, http.StatusOK, struct {
		Items []policy.TransferStatus `json:"items"`
		Next  string                  `json:"next,omitempty"`
	}{s.cfg.Node.Transfers(c.Request.Context(), state, zones), next})
}

// transferredZones returns one page of the zones that have outgoing transfers, and the cursor for the next page.
func transferredZones(state *policy.State, params api.ListTransfersParams) (zones []dnszone.Name, next string, err error) {
	limit := cmp.Or(params.Limit, maxTransferPage)
	if limit < 0 || limit > maxTransferPage {
		return nil, "", apierr.Errorf(badRequest, `the parameter "limit" must be from 1 to %d, not %d`, maxTransferPage, limit)
	}

	name, err := dnszone.ParseName(cmp.Or(params.Zone, params.After, "."))
	switch {
	case err != nil:
		return nil, "", apierr.Errorf(badRequest, "the parameters \"zone\" and \"after\" must be zone names: %v", err)
	case params.Zone == "":
	case state.Editions.Ref(name.Key()).Transferred():
		return []dnszone.Name{name}, "", nil
	case state.Zones.Has(name.Key()):
		return nil, "", nil
	default:
		return nil, "", errNoZone(name)
	}

	state.Editions.Ascend(name.Key(), func(_ string, e policy.ZoneVersion) bool {
		switch {
		case !e.Transferred() || (params.After != "" && e.Zone == name):
		case len(zones) == limit:
			next = zones[limit-1].String()
		default:
			zones = append(zones, e.Zone)
		}
		return next == ""
	})
	return zones, next, nil
}
