package snapshot

import (
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/querystats"
)

func TestCount(t *testing.T) {
	state := manyServices(2, nearestOf) // each service has its own pool of 2 endpoints, and they share 3 more
	verdict := func(pool, endpoint string, status policy.Status, ramp int) {
		check := pool + "/" + endpoint + "@m"
		state.Verdicts.Set(check, policy.Verdict{Check: check, Status: status, Ramp: ramp})
	}
	verdict("own0", "a", policy.Down, 100)
	verdict("own1", "a", policy.Up, 25)
	verdict("shared0-eu", "a", policy.Unknown, 100)

	for i, c := range []policy.Control{{Target: "endpoint/own1/b", Action: policy.Drain}, {Target: "endpoint/shared0-ap/a", Action: policy.ForceDown}, {Target: "endpoint/shared0-ap/b", Action: policy.Share, Share: 40}} {
		c.ID, c.CreatedAt = string(rune('a'+i)), int64(i)
		state.Controls.Set(c.ID, c)
	}

	s, err := Compile(nil, state, Local{})
	if err != nil {
		t.Fatal(err)
	}

	e, services := s.Count()
	if want := (querystats.EndpointCount{Up: 4, Degraded: 2, Down: 2, Drained: 1, Unknown: 1}); e != want {
		t.Errorf("%+v, want %+v", e, want)
	}

	// s1 lacks own1/b, shared0-eu/a and shared0-ap/a; s0 own0/a and the shared ones.
	if services.All != 2 || services.Short != 2 || len(services.Items) != 2 || services.Items[0].Up >= services.Items[0].Endpoints || services.Items[0].Endpoints != 6 {
		t.Errorf("services = %+v, want both listed as short, the first with fewer than its 6 endpoints up",
			services)
	}
}

func TestCountFailingServices(t *testing.T) {
	state := manyServices(4, func(b ...policy.Branch) policy.Steering { return b[0].Steering }) // each has only its own pool
	for _, check := range []string{"own1/a@m", "own1/b@m", "own2/a@m"} {
		state.Verdicts.Set(check, policy.Verdict{Check: check, Status: policy.Down, Ramp: 100})
	}

	state.Controls.Set("c1", policy.Control{ID: "c1", Target: "pool/own0", Action: policy.Drain})
	s, err := Compile(nil, state, Local{})
	if err != nil {
		t.Fatal(err)
	}

	want := []querystats.FailingService{
		{Service: "s1.example.com", Serves: querystats.ServesLastResort},
		{Service: "s0.example.com", Serves: querystats.ServesDrained},
	}
	if _, got := s.Count(); got.Down != 1 || got.Drained != 1 || !slices.Equal(got.Failing, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}
