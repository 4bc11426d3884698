package health

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestNextReach(t *testing.T) {
	var (
		slow     = policy.Opinion{Status: policy.Down, Cause: monitor.CauseTimeout, Detail: TimeoutConnected}
		silent   = policy.Opinion{Status: policy.Down, Cause: monitor.CauseTimeout}
		refused  = policy.Opinion{Status: policy.Down, Cause: monitor.CauseRefused}
		broken   = policy.Opinion{Status: policy.Down, Cause: monitor.CauseStatus, Detail: 503}
		mistyped = policy.Opinion{Status: policy.Down, Cause: monitor.CauseStatus, Detail: 404}
	)

	for name, c := range map[string]struct {
		prev, want policy.Reach
		opinions   []policy.Opinion
		exclusive  bool
	}{
		"slow for most":      {want: policy.Responsive, opinions: []policy.Opinion{slow, silent, slow}},
		"slow for one":       {want: policy.Unreachable, opinions: []policy.Opinion{slow, silent, refused}},
		"still slow for one": {prev: policy.Responsive, want: policy.Responsive, opinions: []policy.Opinion{slow, silent, broken}},
		"dead after all":     {prev: policy.Responsive, want: policy.Unreachable, opinions: []policy.Opinion{refused, silent}},
		"no votes":           {prev: policy.Responsive, want: policy.Responsive, opinions: []policy.Opinion{{}}},
		"server error":       {want: policy.Erring, opinions: []policy.Opinion{broken}},
		"wrong path":         {want: policy.Responsive, opinions: []policy.Opinion{mistyped}},
		"fenced":             {want: policy.Unreachable, opinions: []policy.Opinion{slow}, exclusive: true},
	} {
		var reports []VantageReport
		for _, o := range c.opinions {
			reports = append(reports, VantageReport{Opinions: []policy.Opinion{o}})
		}

		checks := []policy.Check{{Monitor: monitor.Monitor{Exclusive: c.exclusive}}}
		if got := nextReach(c.prev, checks, 0, reports); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
