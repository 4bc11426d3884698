package incidents

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// Clients leave an unreliable pool as a whole. When they return and overload it again, the first server to fail may be
// one that had no failure of its own.
func TestRelapseOfUnreliablePool(t *testing.T) {
	failure := func(target string, code assess.Code, s, needed span) *period {
		return &period{
			Kind: kindFailure, span: s, Code: code, Since: s.From, Needed: needed, Recovered: true,
			Services: []string{www},
			Targets:  []string{target},
		}
	}

	out := span{minute, 10 * minute}
	for name, c := range map[string]struct {
		code   assess.Code
		needed span
		next   string
		after  int64
		want   int
	}{
		"another server":            {assess.Unreliable, out, "endpoint/a/z", 3 * second, 1},
		"an address of another":     {assess.Unreliable, out, "endpoint/a/z#192.0.2.12", 2 * minute, 1},
		"much later":                {assess.Unreliable, out, "endpoint/a/z", 6 * minute, 2},
		"in another pool":           {assess.Unreliable, out, "endpoint/b/z", 3 * second, 2},
		"the first was down":        {assess.Down, out, "endpoint/a/z", 3 * second, 2},
		"it never affected clients": {assess.Unreliable, span{}, "endpoint/a/z", 3 * second, 2},
		"it did so only at first":   {assess.Unreliable, span{minute, 2 * minute}, "endpoint/a/z", 3 * second, 2},
	} {
		at := out.To + c.after
		list := group([]*period{
			failure("endpoint/a/x", c.code, out, c.needed),
			failure(c.next, assess.Down, span{at, at + second}, span{}),
		})
		if len(list) != c.want {
			t.Errorf("%s: got %d incidents, want %d", name, len(list), c.want)
		}
	}
}

func TestFailureOfAnotherRegionIsNoRelapse(t *testing.T) {
	outage := func(region string, s span) []*period {
		failed := cause{Code: assess.Down, Region: region, Since: s.From, Needed: s, Recovered: true}
		return []*period{
			{Kind: kindFailure, span: s, cause: failed, Services: []string{www}, Targets: []string{"endpoint/" + region + "/a"}},
			{Kind: kindEffect, span: s, State: assess.StateFallback, Services: []string{www}},
		}
	}

	for region, want := range map[string]int{"eu": 1, "us": 2} {
		first := outage("eu", span{minute, minute + 20*second})
		list := group(append(first, outage(region, span{minute + 26*second, 2 * minute})...))
		if len(list) != want {
			t.Errorf("eu and then %s: got %d incidents, want %d", region, len(list), want)
		}
	}
}
