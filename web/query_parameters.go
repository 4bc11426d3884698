package web

import (
	"net/url"
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// checkRequest is middleware that unescapes path values, and rejects unknown or repeated query parameters. A
// misspelled dryRun would otherwise cause a write.
func (s *server) checkRequest(c *gin.Context) {
	for i := range c.Params {
		v, err := url.PathUnescape(c.Params[i].Value)
		if err != nil {
			s.writeError(c, apierr.Errorf(badRequest, "invalid path: %v", err))
			return
		}
		c.Params[i].Value = v
	}

	if c.FullPath() == "" || !strings.HasPrefix(c.FullPath(), basePath) {
		return
	}

	query, err := url.ParseQuery(c.Request.URL.RawQuery)
	if err != nil {
		s.writeError(c, apierr.Errorf(badRequest, "invalid query string: %v", err))
		return
	}

	op := operationOf(c)
	for name, values := range query {
		switch known := slices.Contains(op.parameters, name); {
		case !known && !op.anyParameters:
			s.writeError(c, apierr.Errorf(badRequest, "unknown parameter %q%s", name, parameterHint(op.parameters)))
			return
		case known && len(values) > 1 && !slices.Contains(op.repeatable, name):
			s.writeError(c, apierr.Errorf(badRequest, "parameter %q appears %d times; send it once", name, len(values)))
			return
		}
	}
}

// parameterHint returns the end of an error message that lists a route's parameters.
func parameterHint(allowed []string) string {
	if len(allowed) == 0 {
		return "; this route takes no parameters"
	}
	return "; this route takes " + strings.Join(allowed, ", ")
}
