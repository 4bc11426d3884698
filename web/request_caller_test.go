package web

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// The advice in a 403 response depends on whether the caller is a token, a user or an OIDC login.
func TestRoleAdviceDependsOnCaller(t *testing.T) {
	for actor, want := range map[string]string{
		"0a1b2c3d":              "meridian token create NAME --role editor",
		"user/anna":             "meridian user set anna --role editor",
		"oidc/anna@example.com": "meridian oidc",
	} {
		who := caller{actor: actor, name: actor, role: policy.RoleViewer}
		c, engine := gin.CreateTestContext(httptest.NewRecorder())
		var got *apierr.Error
		engine.PUT(basePath+"/pools/:name", func(c *gin.Context) { got = checkPermission(c, who) })
		c.Request = httptest.NewRequest("PUT", basePath+"/pools/x", nil)
		engine.HandleContext(c)
		if got == nil || got.Kind != forbidden || !strings.Contains(got.Message, want) || (actor != "0a1b2c3d") == strings.Contains(got.Message, "meridian token") {
			t.Errorf("%s is refused with %v, want forbidden with the advice %q, and advice on tokens only for a token",
				actor, got, want)
		}
	}
}
