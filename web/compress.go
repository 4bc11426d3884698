package web

import (
	"net/http"
	"strings"

	"github.com/klauspost/compress/gzhttp"
)

// minCompressed is the size of the shortest response that is compressed.
const minCompressed = 1400

// withCompression gzips the manual and the API's longer responses for clients that accept it. It skips the event stream,
// whose events must be sent at once, and the UI's files, which are precompressed. ETags are the same with and without
// compression, because they are revisions that writes send in If-Match.
func withCompression(next http.Handler) http.Handler {
	wrap, err := gzhttp.NewWrapper(gzhttp.MinSize(minCompressed), gzhttp.CompressionLevel(1), gzhttp.ContentTypes([]string{
		mediaJSON, "application/problem+json", "application/x-ndjson", mediaYAML, mediaZone, mediaText, mediaMarkdown, mediaHTML, "text/css",
		"text/javascript",
	}))
	if err != nil {
		panic("web: " + err.Error()) // the options are constant, so this is a programming error
	}

	compressed := wrap(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		isAPI := strings.HasPrefix(r.URL.Path, basePath+"/") && r.URL.Path != basePath+"/events"
		if isAPI || strings.HasPrefix(r.URL.Path+"/", "/docs/") {
			compressed(w, r)
			return
		}
		next.ServeHTTP(w, r)
	})
}
