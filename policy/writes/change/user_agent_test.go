package change

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// The previous release refuses a User-Agent as invalid, and the kind of a refusal is hashed.
func TestUserAgentWaitsForItsLevel(t *testing.T) {
	const agent = "{name: shop-new, http: {requestHeaders: {user-agent: Mozilla}}}"
	cl := startCluster(t).withLevel(feature.UserAgents - 1)
	writes := monitorWrites(t, cl.s, agent)
	for _, b := range writes {
		cl.rejectChange(apierr.Invalid, "user-agent cannot be set", Change{Actor: "admin", Body: b})
		if err := CheckProposal(cl.s, b); err == nil || !strings.Contains(err.Error(), "needs feature level 21") {
			t.Errorf("proposing %s: %v, want a refusal that names the level", KindOf(b), err)
		}
	}

	cl.withLevel(feature.UserAgents).accept(writes[0])
}
