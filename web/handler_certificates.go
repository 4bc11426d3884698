package web

import (
	"net/http"
	"slices"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// ListCertificates responds with the certificates that endpoints presented to this node's probes, earliest expiry
// first.
func (s *server) ListCertificates(c *gin.Context, params api.ListCertificatesParams) {
	limit, err := pageLimit(params.Limit, maxPageSize)
	if err != nil {
		s.writeError(c, err)
		return
	}

	list := s.cfg.Node.Certificates()
	slices.SortStableFunc(list, func(a, b policy.SeenCertificate) int { return a.Expires.Compare(b.Expires) })
	more := max(len(list)-limit, 0)
	list = list[:len(list)-more]
	if list == nil {
		list = []policy.SeenCertificate{}
	}
	s.writeJSON(c, http.StatusOK, certificateList{Items: list, More: more})
}

// certificateList is the response of ListCertificates. It encodes as an api.CertificateList.
type certificateList struct {
	Items []policy.SeenCertificate `json:"items"`
	More  int                      `json:"more,omitempty"`
}
