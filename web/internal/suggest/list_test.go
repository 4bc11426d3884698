package suggest

import (
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestServerIsUpOnlyOnceEveryPoolHasMeasuredIt(t *testing.T) {
	for name, c := range map[string]struct {
		www, shop Health
		want      api.EndpointState
	}{
		"both up":             {Health{State: "up"}, Health{State: "up"}, "up"},
		"not probed yet":      {Health{State: "up"}, Health{State: "unknown"}, "unknown"},
		"not in the snapshot": {Health{State: "up"}, Health{}, "unknown"},
		"without a monitor":   {Health{State: "up"}, Health{State: "unknown", Unmonitored: true}, "up"},
		"down in the other":   {Health{State: "down"}, Health{State: "unknown"}, "down"},
	} {
		server := api.ServerSummary{Endpoints: []string{"endpoint/www/a", "endpoint/shop/a"}}
		addHealth(&server, map[string]Health{"endpoint/www/a": c.www, "endpoint/shop/a": c.shop})

		if server.State != c.want {
			t.Errorf("%s: got %s, want %s", name, server.State, c.want)
		}
	}
}
