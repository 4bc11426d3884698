package change

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

const noDestination = "would move clients of www.example.com from working servers to none that work"

func drainOf(target string) PutControl { return PutControl{Target: target, Action: policy.Drain} }

func forcedDrainOf(target string) PutControl {
	return PutControl{Target: target, Action: policy.Drain, Force: true}
}

func together(bodies ...Body) (b Batch) {
	for _, body := range bodies {
		b.Parts = append(b.Parts, Part{Body: body})
	}
	return b
}

func TestImmediateDrainNeedsADestination(t *testing.T) {
	us, first, second := drainOf("region/us"), drainOf("address/192.0.2.1"), drainOf("address/192.0.2.2")
	giveWay := PutControl{Target: "region/us", Action: policy.Drain, GiveWay: true}
	oneStep := PutControl{Target: "region/us", Action: policy.Drain, Ramp: &policy.RampPlan{Steps: []int{0}, Every: units.Duration(time.Minute)}}

	for name, c := range map[string]struct {
		off           []int
		earlier, body Body
		refused       bool
	}{
		"the standby is dead":         {[]int{9}, nil, us, true},
		"the last working server":     {[]int{2, 9}, nil, first, true},
		"a share of 0":                {[]int{9}, nil, PutControl{Target: "pool/main", Action: policy.Share, Share: new(0)}, true},
		"a single step":               {[]int{9}, nil, oneStep, true},
		"each server, in a batch":     {[]int{9}, nil, together(first, second), true},
		"force for another part":      {[]int{9}, nil, together(forcedDrainOf("address/192.0.2.1"), second), true},
		"over a drain that gives way": {[]int{9}, giveWay, us, true},
		"over a gradual drain":        {[]int{9}, gradualDrain, us, true},

		"the standby works":    {nil, nil, us, false},
		"a server stays":       {[]int{9}, nil, first, false},
		"the server is dead":   {[]int{1, 9}, nil, first, false},
		"everything is down":   {[]int{1, 2, 9}, nil, us, false},
		"the standby itself":   {[]int{9}, nil, drainOf("region/eu"), false},
		"a repetition":         {[]int{9}, forcedDrainOf("region/us"), us, false},
		"forced":               {[]int{9}, nil, forcedDrainOf("region/us"), false},
		"forced, in a batch":   {[]int{9}, nil, together(forcedDrainOf("address/192.0.2.1"), forcedDrainOf("address/192.0.2.2")), false},
		"it gives way":         {[]int{9}, nil, giveWay, false},
		"it is gradual":        {[]int{9}, nil, gradualDrain, false},
		"it is scheduled":      {[]int{9}, nil, scheduledDrain, false},
		"a share that is more": {[]int{9}, nil, PutControl{Target: "pool/main", Action: policy.Share, Share: new(20)}, false},
	} {
		t.Run(name, func(t *testing.T) {
			tm := newTeam(t, feature.ForcedDrains, teamDocument)
			tm.power(true, 1, 2, 9)
			tm.power(false, c.off...)
			if c.earlier != nil {
				tm.accept(c.earlier)
			}

			if c.refused {
				tm.reject(apierr.Unsafe, noDestination, c.body)
			} else {
				tm.accept(c.body)
			}
		})
	}
}

func TestDrainIsReplacedBesideADeadStandby(t *testing.T) {
	tm := newTeam(t, feature.ForcedDrains, teamDocument)
	id := tm.accept(drainOf("region/us")).Made
	tm.power(false, 9)
	tm.accept(together(DeleteControl{ID: id}, drainOf("pool/main")))
}

func TestDrainNeedsNoDestinationBelowTheLevel(t *testing.T) {
	tm := newTeam(t, feature.ForcedDrains-1, teamDocument)
	tm.power(false, 9)
	tm.reject(apierr.Conflict, "feature level", forcedDrainOf("region/us"))
	tm.accept(drainOf("region/us"))
}

func TestForceOverridesNothingElse(t *testing.T) {
	tm := newTeam(t, feature.ForcedDrains, teamDocument+"safetyRules: [{name: keep, atLeast: {regions: 2}}]\n")
	tm.reject(apierr.Unsafe, "keep", forcedDrainOf("region/us"))
	tm.reject(apierr.Invalid, "only to a drain or a share", PutControl{Target: "region/us", Action: policy.ForceDown, Force: true})
}

func TestAuditShowsForce(t *testing.T) {
	tm := newTeam(t, feature.ForcedDrains, teamDocument)
	tm.accept(drainOf("address/192.0.2.1"))
	tm.accept(together(forcedDrainOf("region/us")))

	var forced []string
	err := Audit(tm.s, func(_ auditlog.Record, e auditlog.Entry, _ map[string]json.RawMessage) bool {
		if e.Forced {
			forced = append(forced, e.Kind)
		}
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
	mustEqual(t, "the forced entries", strings.Join(forced, " "), "batch")
}
