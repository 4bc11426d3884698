package web

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/gin-gonic/gin"
)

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
