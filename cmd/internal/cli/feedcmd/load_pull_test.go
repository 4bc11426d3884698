package feedcmd

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestPulledLoadsAreNeverGuessed(t *testing.T) {
	sample := func(region, value string) promSample {
		return promSample{Metric: map[string]string{"region": region}, Value: [2]any{0, value}}
	}
	p := loadPull{target: "region/{region}", every: time.Minute}
	loads, skipped := p.loads([]promSample{sample("a", "0"), sample("b", "NaN"), sample("", "1"), sample("c", "1"), sample("c", "2"), sample("d", "-1")})
	if len(loads) != 1 || loads[0] != (api.LoadValue{Target: "region/a", MaxAge: "3m0s"}) || len(skipped) != 4 {
		t.Errorf("got the loads %+v and skipped %q, want only region/a with a maximum age of 3m, and 4 skipped",
			loads, skipped)
	}
}
