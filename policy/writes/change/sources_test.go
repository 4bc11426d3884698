package change

import (
	"reflect"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// sourcesState returns a state with a log, an expired load and a retraction.
func sourcesState() *policy.State {
	s := policy.NewState()
	for _, source := range []feed.Source{{Target: "192.0.2.1", Log: "web1:access.log"}, {Target: "region/us", Load: true, At: 7}} {
		s.Sources.Set(source.ID(), source)
	}
	s.Retractions.Set("region/us@9", feed.Retraction{Target: "region/us", Above: 5000, At: 8})
	return s
}

func TestSourcesAreRemembered(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Evidence - 1)
	logs := RememberLogs{[]feed.Source{{Target: "endpoint/us/a", Log: "x"}, {Target: "endpoint/ap/a"}, {Target: "endpoint/none/a"}}}
	report := PutLoad{[]TargetLoad{load("region/us", 5)}}
	expire := func() { cl.acceptChange(Change{Clock: cl.s.Clock + int64(time.Hour), Body: ExpireMeasured{}}) }

	cl.accept(report)
	expire()
	cl.reject(apierr.Conflict, "needs feature level 13", logs)
	mustList(t, "the sources below the level", keys(cl.s.Sources))

	cl.accept(report) // from before the upgrade
	cl.withLevel(feature.Evidence).accept(logs)
	expire()
	mustList(t, "the sources", keys(roundTrip(t, cl.s).Sources), "load/region/us", "log/endpoint/ap/a@", "log/endpoint/us/a@x")

	cl.accept(report)
	cl.accept(PutConfig{Config: config("us", "eu"), Force: true})
	mustList(t, "the sources without the pool", keys(cl.s.Sources), "log/endpoint/us/a@x")

	cl.rejectChange(apierr.Forbidden, "endpoint/us/a", Change{Scopes: policy.Scopes{"pool/eu"}, Body: ForgetSource{"log/endpoint/us/a@x"}})
	cl.accept(ForgetSource{"log/endpoint/us/a@x"})
	cl.accept(ForgetSource{"load/region/us"})
	cl.reject(apierr.NotFound, "there is no source", ForgetSource{"load/region/us"})
	mustEqual(t, "what is left", cl.s.Sources.Len()+cl.s.Loads.Len(), 0)
}

func TestRetractLoad(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Evidence)
	cl.accept(PutLoad{[]TargetLoad{load("region/us", 70000), load("region/eu", 700)}})
	cl.reject(apierr.Invalid, "there is no region/none", RetractLoad{"region/none", 1})
	cl.accept(RetractLoad{"region/us", 5000})
	cl.accept(RetractLoad{"region/eu", 5000})
	mustList(t, "the loads", keys(cl.s.Loads), "region/eu")

	cl.acceptChange(Change{Clock: cl.s.Clock + int64(retractionLife) + 1, Body: RetractLoad{"region/us", 1}})
	mustEqual(t, "the retractions after eight days", cl.s.Retractions.Len(), 1)
}

func TestDrainAnAddress(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Evidence - 1)
	us, _ := cl.s.Pools.Get("us")
	target := policy.CanonicalTarget(us.Spec.Endpoints[0].Addrs()[0].String())
	drain := Change{Reason: "test", Body: PutControl{Target: target, Action: policy.Drain}}
	cl.rejectChange(apierr.Invalid, "is not a target", drain)
	cl.withLevel(feature.Evidence).acceptChange(drain)

	if cl.s.ActiveControls("").EffectOn(&us.Spec, &us.Spec.Endpoints[0]).Drained == "" {
		t.Errorf("%s is not drained", target)
	}
}

func TestRepeatedDrainContinues(t *testing.T) {
	drain := func(reason string, b PutControl) Change {
		b.Target, b.Action = "region/us", policy.Drain
		return Change{Reason: reason, Body: b}
	}

	cl := startCluster(t).withLevel(feature.Evidence - 1)
	cl.rejectChange(apierr.Conflict, "needs feature level 13", drain("disk", PutControl{UntilBelow: "1%"}))
	cl.withLevel(feature.Evidence)
	cl.rejectChange(apierr.Invalid, "must be a percentage", drain("disk", PutControl{UntilBelow: "1"}))
	cl.rejectChange(apierr.Invalid, "only together", drain("disk", PutControl{Floor: 1}))

	cl.acceptChange(drain("disk", PutControl{UntilBelow: "1%", ExpiresIn: units.Duration(2 * time.Hour)}))
	id := keys(cl.s.Controls)[0]
	want, _ := cl.s.Controls.Get(id)
	want.UntilBelow, want.Floor = "2%", 0.5

	cl.acceptChange(drain("disk", PutControl{UntilBelow: "2%", Floor: 0.5, ExpiresIn: units.Duration(time.Hour)}))
	mustList(t, "the controls", keys(cl.s.Controls), id)
	if got, _ := roundTrip(t, cl.s).Controls.Get(id); !reflect.DeepEqual(got, want) {
		t.Errorf("the drain is %+v, want %+v", got, want)
	}

	cl.acceptChange(drain("fan", PutControl{UntilBelow: "2%"}))
	cl.acceptChange(drain("disk", PutControl{}))
	mustEqual(t, "the controls with another reason, and without a threshold", cl.s.Controls.Len(), 3)

	cl.acceptChange(Change{Reason: "test", Body: PutControl{Target: "region/us", Action: policy.ForceUp}})
	cl.acceptChange(drain("disk", PutControl{UntilBelow: "2%"}))
	mustEqual(t, "the controls after a force-up", cl.s.Controls.Len(), 5)
}
