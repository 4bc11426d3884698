package web

import (
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/gin-gonic/gin"
	"github.com/prometheus/client_golang/prometheus"
)

func TestDeclaredRoutesExist(t *testing.T) {
	routes := newServer(Config{Log: slog.New(slog.DiscardHandler), Registry: prometheus.NewRegistry()}).newRouter().Routes()
	for route := range routeClasses {
		if !slices.ContainsFunc(routes, func(r gin.RouteInfo) bool { return r.Method+" "+strings.TrimPrefix(r.Path, basePath) == route }) {
			t.Errorf("%s is declared, but is not a route", route)
		}
	}
}
