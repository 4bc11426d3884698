package change

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/feed"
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
