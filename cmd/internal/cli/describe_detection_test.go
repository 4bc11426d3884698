package cli

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestDetectionTimeAllowsForTheLimits(t *testing.T) {
	m := monitor.Monitor{Name: "m", TCP: &monitor.TCPCheck{Port: 1}, Interval: units.Duration(5 * time.Second), Timeout: units.Duration(time.Second), Confirm: units.Duration(time.Second)}
	for _, c := range []struct {
		pools, addresses int
		want             time.Duration
	}{
		{50, 50, 0},
		{200, 200, 8*time.Second + 2*time.Second},           // 600 extra probes
		{2000, 10, 8*time.Second + 600*time.Millisecond},    // four entries of verdicts
		{2000, 2000, 16*time.Second + 600*time.Millisecond}, // no slower than without confirm
	} {
		cfg := policy.Config{Monitors: []monitor.Monitor{m}}
		for i := range c.pools {
			host := i % c.addresses
			e := policy.Endpoint{Name: "a", Address: netip.AddrFrom4([4]byte{10, 0, byte(host >> 8), byte(host)})}
			cfg.Pools = append(cfg.Pools, policy.Pool{Name: fmt.Sprint("p", i), Region: "us", Monitor: "m", Endpoints: []policy.Endpoint{e}})
		}

		var text strings.Builder
		d := detectionTimeOf(&cfg, feature.Latest, "m", nil)
		d.print(&text)
		if time.Duration(d.WholeRegion) != c.want || strings.Contains(text.String(), "whole region") != (c.want > 0) {
			t.Errorf("case %+v: detection times %+v, want %v for a whole region, printed unless it is 0:\n%s",
				c, d, c.want, &text)
		}
	}
}
