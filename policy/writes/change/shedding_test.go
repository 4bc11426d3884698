package change

import (
	"reflect"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

var sampleShedding = policy.Shedding{
	Target: "pool/us", Share: 0.25, Cached: 0.125, At: 17, Demand: 1200, Low: 800, High: 1000, Reported: 16, Stale: true, Overloaded: true,
	Limits: []policy.ShedLimit{{Target: "region/eu", Share: 0.25, Cached: 0.125, Goal: 0.5, Reported: 15}},
}

// sheddingState returns a state whose only row is sampleShedding.
func sheddingState() *policy.State {
	s := policy.NewState()
	s.Sheds.Set(sampleShedding.Target, sampleShedding)
	return s
}

func TestStepShedding(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Shedding - 1)
	step := StepShedding{Set: []policy.Shedding{sampleShedding, {Target: "pool/deleted", Share: 0.5}}}
	cl.reject(apierr.Conflict, "shedding.step needs feature level 12", step)
	cl.withLevel(feature.Shedding).accept(step)
	if got, _ := cl.s.Sheds.Get("pool/us"); !reflect.DeepEqual(got, sampleShedding) || cl.s.Sheds.Len() != 1 {
		t.Errorf("%d entries; pool/us has %+v", cl.s.Sheds.Len(), got)
	}

	roundTrip(t, cl.s)
	cl.reject(apierr.Invalid, "pool/eu cannot shed a share of 1", StepShedding{Set: []policy.Shedding{{Target: "pool/eu", Share: 1}}})
	cl.accept(StepShedding{Released: []string{"pool/us"}})
	if cl.s.Sheds.Len() != 0 {
		t.Error("pool/us was not released")
	}
}

func TestRecordBeaconsKeepsOperatorTimes(t *testing.T) {
	const network = "192.0.2.0/24"
	cl := startCluster(t).withLevel(feature.Beacons - 1)
	beacons := RecordBeacons{[]Measurement{{network, "eu", 140, 1}, {network, "us", 140, 1}}}
	cl.reject(apierr.Conflict, "beacons.record needs feature level 12", beacons)
	cl.withLevel(feature.Beacons).accept(PutLatency{Measurements: []Measurement{{network, "eu", 9, 1}}})
	cl.accept(beacons)

	l, _ := cl.s.Latencies.Get(network)
	if eu, us := l.Regions[0], l.Regions[1]; eu.Ms != 9 || eu.FromBeacons() || us.Ms != 140 || !us.FromBeacons() {
		t.Errorf("got %+v", l.Regions)
	}
	roundTrip(t, cl.s)
}
