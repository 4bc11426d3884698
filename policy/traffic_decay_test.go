package policy

import (
	"testing"
	"time"
)

func TestTailStartsWhenTheTargetWasTakenOut(t *testing.T) {
	control := func(action Action, target string, at int64) Control {
		return Control{ID: string(action) + target, Action: action, Target: target, CreatedAt: at * int64(time.Second)}
	}

	yielding := control(Drain, "pool/web", 100)
	yielding.GiveWay = true
	for name, c := range map[string]struct {
		earlier    []Control
		start, ofA int64
	}{
		"nothing":       {nil, 900, 900},
		"the same pool": {[]Control{control(Drain, "pool/web", 100), control(ForceDown, "pool/web", 200)}, 100, 100},
		"one endpoint":  {[]Control{control(Drain, "endpoint/web/a", 100)}, 900, 100},
		"forced up":     {[]Control{control(Drain, "pool/web", 100), control(ForceUp, "endpoint/web/b", 200)}, 900, 100},
		"giving way":    {[]Control{yielding}, 900, 900},
		"a later drain": {[]Control{control(Drain, "pool/web", 950)}, 900, 900},
	} {
		s := NewState()
		s.Pools.Set("web", Object[Pool]{Spec: Pool{Name: "web", Endpoints: []Endpoint{{Name: "a"}, {Name: "b"}}}})
		for _, v := range c.earlier {
			s.Controls.Set(v.ID, v)
		}

		if q, _ := s.TailOf(control(Drain, "pool/web", 900)); q.Start != c.start || q.StartOf(q.Endpoints[0]) != c.ofA {
			t.Errorf("%s: TailOf() = %+v, want it to start at %v, and at %v for endpoint a", name, q, c.start, c.ofA)
		}
	}
}
