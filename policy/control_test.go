package policy

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

func TestTargetParsingAndCoverage(t *testing.T) {
	region := &Region{Name: "us-east", Provider: "aws"}
	pool := &Pool{Name: "web", Region: "us-east"}
	e := &Endpoint{Name: "a", AZ: "b", Labels: map[string]string{"tier": "gold=1", "none": ""}}
	for id, covers := range map[string]bool{
		"region/us-east": true, "region/eu": false, "provider/aws": true, "provider/gcp": false, "az/us-east/b": true, "az/us-east/a": false,
		"az/eu/b": false, "pool/web": true, "pool/eu": false, "endpoint/web/a": true, "endpoint/web/b": false, "endpoint/eu/a": false,
		"label/tier=gold=1": true, "label/tier=gold": false, "label/none=": true, "label/other=": false, "service/www.example.com": false,
	} {
		target, err := ParseTarget(id)
		if err != nil || target.Covers(region, pool, e) != covers {
			t.Errorf("%s: %+v, %v; covers is not %v", id, target, err, covers)
		}
		if k := target.Kind; (k == "region" || k == "provider" || k == "az") && target.Covers(nil, pool, e) {
			t.Errorf("%s covers an endpoint without a region", id)
		}
	}

	for _, id := range []string{"", "region", "region/", "region/a/b", "pool/", "az/us-east", "az/us-east/", "az//b", "endpoint/web", "endpoint/web/a/b", "service/", "label/x", "label/=x", "zone/x", "*", "all"} {
		if target, err := ParseTarget(id); apierr.KindOf(err) != apierr.Invalid {
			t.Errorf("%q is read as %+v, %v", id, target, err)
		}
	}
}

func TestControlEffectAndHealth(t *testing.T) {
	s := stateOf(goodConfig())
	pool, _ := s.Pools.Get("us")
	a, b := &pool.Spec.Endpoints[0], &pool.Spec.Endpoints[1]
	s.Controls.Set("c1", Control{ID: "c1", Target: "az/us-east/a", Action: Drain})
	s.Controls.Set("c2", Control{ID: "c2", Target: "region/us-east", Action: ForceUp, Phase: Planned})
	s.Controls.Set("c3", Control{ID: "c3", Target: "nonsense", Action: Drain})

	if f := s.ActiveControls("").EffectOn(&pool.Spec, a); f.Drained != "c1" || f.Up != "" {
		t.Errorf("of a controls make %+v", f)
	}
	if f := s.ActiveControls("").EffectOn(&pool.Spec, b); f != (ControlEffect{Share: 100}) {
		t.Errorf("of b controls make %+v", f)
	}
	if h := s.Health(&pool.Spec, a, nil); len(h.Checks) != 1 || h.Checks[0] != "us/a@web" || h.Status != Unknown || h.Ramp != 100 {
		t.Errorf("the health before the first verdict is %+v", h)
	}

	s.Verdicts.Set("us/a@web", Verdict{Check: "us/a@web", Status: Down, Ramp: 30})
	if h := s.Health(&pool.Spec, a, nil); h.Status != Down || len(h.Down) != 1 {
		t.Errorf("the health is %+v", h)
	}

	pool.Spec.Monitor = ""
	if h := s.Health(&pool.Spec, a, nil); len(h.Checks) != 0 || h.Status != Unknown || h.Ramp != 100 {
		t.Errorf("the health without a monitor is %+v", h)
	}
}
