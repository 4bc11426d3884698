package web

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
)

// TestRouterMatchesOpenAPI makes the same comparison for the routes of the API.
func TestRouterMatchesOutsideAPI(t *testing.T) {
	s := newTestServer()
	s.cfg.Manual = http.NotFoundHandler()

	paths := map[string]bool{}
	for _, route := range s.newRouter().Routes() {
		if !strings.HasPrefix(route.Path, basePath) {
			paths[route.Path] = true
		}
	}

	got, want := slices.Sorted(maps.Keys(paths)), slices.Sorted(maps.Keys(outsideAPI))
	if !slices.Equal(got, want) {
		t.Errorf("the router has %q, want %q", got, want)
	}
}
