package web

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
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

func TestBreakGlassDrainHasNoQueue(t *testing.T) {
	for breakGlass, want := range map[bool]*routeClass{false: drainClass, true: smallClass} {
		var got *routeClass
		e := gin.New()
		e.POST(basePath+"/controls", func(c *gin.Context) {
			caller{actor: "a", breakGlass: breakGlass}.store(c)
			got = classOf(c)
		})

		e.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, basePath+"/controls", nil))
		if got != want {
			t.Errorf("break-glass %v: got the class %+v, want %+v", breakGlass, got, want)
		}
	}
}
