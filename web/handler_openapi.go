package web

import (
	"net/http"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/apidocs"
)

// GetContract serves the OpenAPI document as JSON. It needs no token.
func (s *server) GetContract(c *gin.Context) {
	c.Header("Cache-Control", "no-cache")
	c.Data(http.StatusOK, mediaJSON, api.Document())
}

// GetDocs serves a page of the API reference: the overview, one operation, one schema, or the results of a search.
func (s *server) GetDocs(c *gin.Context) {
	page, err := apidocs.Page(c.Query("operation"), c.Query("schema"), c.Query("q"))
	if err != nil {
		s.writeError(c, err)
		return
	}

	c.Header("Cache-Control", "no-cache")
	c.Header("Content-Security-Policy", "default-src 'none'; style-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'self'")
	c.Data(http.StatusOK, "text/html; charset=utf-8", page)
}

// GetDocsStyle serves the API reference's style sheet.
func (s *server) GetDocsStyle(c *gin.Context) {
	c.Header("Cache-Control", "no-cache")
	c.Data(http.StatusOK, "text/css; charset=utf-8", apidocs.Style)
}
