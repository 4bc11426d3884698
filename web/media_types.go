package web

import (
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// Media types of request and response bodies.
const (
	mediaJSON     = "application/json"
	mediaYAML     = "application/yaml"
	mediaZone     = "text/dns"
	mediaText     = "text/plain"
	mediaMarkdown = "text/markdown"
	mediaHTML     = "text/html"
	mediaXML      = "application/xml"
)

// mediaAliases maps other names of a media type to its canonical name.
var mediaAliases = map[string]string{"application/x-yaml": mediaYAML, "text/yaml": mediaYAML, "text/x-yaml": mediaYAML, "text/xml": mediaXML}

// canonicalMedia returns the media type for which t is an alias, or t itself.
func canonicalMedia(t string) string {
	if c, ok := mediaAliases[t]; ok {
		return c
	}
	return t
}

// negotiate returns the offered media type that the Accept header prefers, or the first of equally good ones (RFC 9110
// section 12.5.1). If none is acceptable, it responds with 406 and returns false.
func (s *server) negotiate(c *gin.Context, offers ...string) (string, bool) {
	c.Writer.Header().Add("Vary", "Accept")
	header := strings.Join(c.Request.Header.Values("Accept"), ",")
	if strings.TrimSpace(header) == "" {
		return offers[0], true
	}

	best, most := "", 0.0
	for _, offer := range offers {
		if q := acceptQuality(header, offer); q > most {
			best, most = offer, q
		}
	}

	if best == "" {
		s.writeError(c, apierr.Errorf(notAcceptable, "this resource is available as %s, but the Accept header asks for %q", strings.Join(offers, " or "), header))
		return "", false
	}
	return best, true
}

// acceptQuality returns the quality, from 0 to 1, that an Accept header gives a media type. The most specific range
// decides.
func acceptQuality(header, offer string) float64 {
	q, specific := 0.0, -1
	major, _, _ := strings.Cut(offer, "/")
	for part := range strings.SplitSeq(header, ",") {
		t, params, err := mime.ParseMediaType(strings.TrimSpace(part))
		if err != nil {
			continue
		}

		level := slices.Index([]string{"*/*", major + "/*", offer}, canonicalMedia(t))
		if level < 0 || level < specific {
			continue
		}

		q, specific = 1, level
		if v, ok := params["q"]; ok {
			q, err = strconv.ParseFloat(v, 64)
			if err != nil || !(q >= 0 && q <= 1) {
				q = 0
			}
		}
	}

	return q
}

// contentType returns the media type of a request's body. It fails unless the type is one of allowed and the body is
// uncompressed UTF-8.
func contentType(r *http.Request, allowed ...string) (string, error) {
	header := r.Header.Get("Content-Type")
	t, params, err := mime.ParseMediaType(header)
	t = canonicalMedia(t)
	if err != nil || !slices.Contains(allowed, t) {
		return "", apierr.Errorf(unsupportedMedia, "Content-Type must be %s, not %q (curl: -H 'Content-Type: %s')", strings.Join(allowed, " or "), header, allowed[0])
	}
	if cs, ok := params["charset"]; ok && !strings.EqualFold(cs, "utf-8") && !strings.EqualFold(cs, "us-ascii") {
		return "", apierr.Errorf(unsupportedMedia, "the body must be UTF-8, not %q", cs)
	}
	if e := r.Header.Get("Content-Encoding"); e != "" && e != "identity" {
		return "", apierr.Errorf(unsupportedMedia, "Content-Encoding %q is not supported; send the body uncompressed", e)
	}

	return t, nil
}
