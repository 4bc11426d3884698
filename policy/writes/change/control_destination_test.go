package change

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// lead does what the leader does in some minutes, and returns how many changes that took.
func (tm *team) lead(minutes int) (changes int) {
	tm.t.Helper()
	for range minutes {
		now := tm.s.Clock + int64(time.Minute)
		if ControlsDue(tm.s, now) || RampStepsDue(tm.s, now) {
			tm.later(time.Minute, ExpireControls{})
			changes++
		} else {
			tm.later(time.Minute, RecordVerdicts{})
		}
	}
	return changes
}

var (
	gradualDrain   = PutControl{Target: "region/us", Action: policy.Drain, Ramp: &policy.RampPlan{Steps: []int{75, 50, 0}, Every: units.Duration(time.Minute)}}
	scheduledDrain = PutControl{Target: "region/us", Action: policy.Drain, StartsIn: units.Duration(2 * time.Minute)}
)

func TestStepsWaitForADestination(t *testing.T) {
	tm := newTeam(t, feature.Destinations, teamDocument)
	id := tm.accept(gradualDrain).Made
	tm.power(false, 9)

	mustEqual(t, "the number of changes while the standby is dead", tm.lead(10), 1)
	mustEqual(t, "the drain", tm.controlStatus(id), "paused 75")
	tm.mustServe("meanwhile", "[1 2]")

	tm.power(true, 9)
	tm.lead(3)
	mustEqual(t, "the drain after the recovery", tm.controlStatus(id), " 0")

	tm.power(false, 9)
	tm.lead(1)
	tm.mustServe("once it has taken full effect", "[9]")
}

func TestDrainsThatNeedNotWait(t *testing.T) {
	sorry := edited(t, teamDocument, "services:", "- {name: sorry, endpoints: [{name: s8, address: 192.0.2.8}]}\nservices:", "]}}", "]}, lastResort: {pool: sorry}}")
	for name, c := range map[string]struct {
		level int
		doc   string
		off   []int
		want  string
	}{
		"below the level":            {feature.Destinations - 1, teamDocument, []int{9}, "[9]"},
		"the target is dead":         {feature.Destinations, teamDocument, []int{1, 2}, "[9]"},
		"the standby has no monitor": {feature.Destinations, edited(t, teamDocument, "eu, monitor: m", "eu"), []int{2}, "[9]"},
		"there is a last resort":     {feature.Destinations, sorry, []int{9}, "[8]"},
	} {
		for _, drain := range []PutControl{gradualDrain, scheduledDrain} {
			tm := newTeam(t, c.level, c.doc)
			id := tm.accept(drain).Made
			tm.power(false, c.off...)
			tm.lead(5)

			mustEqual(t, name+": the drain", tm.controlStatus(id)+tm.s.Controls.Ref(id).Problem, " 0")
			tm.mustServe("if "+name, c.want)
		}
	}
}

func TestScheduledDrainInAnOutageGivesWayToTheFirstRecovery(t *testing.T) {
	tm := newTeam(t, feature.Destinations, teamDocument)
	tm.accept(scheduledDrain)
	tm.power(false, 1, 2, 9)
	tm.lead(3)

	tm.power(true, 1)
	tm.mustServe("when the target recovers first", "[1]")
}

func TestScheduledDrainGivesWayUntilThereIsADestination(t *testing.T) {
	doc := edited(t, teamDocument, "services:", "- {name: spare, region: eu, monitor: m, endpoints: [{name: s8, address: 192.0.2.8}]}\nservices:") +
		"- {name: api.example.com, steer: {failover: [{pool: main}, {pool: spare}]}}\n"
	tm := newTeam(t, feature.Destinations, doc)
	tm.accept(scheduledDrain)
	tm.power(false, 9)

	tm.lead(3)
	tm.mustServe("while the standby is dead", "[1 2]")
	mustEqual(t, "the list of the other service's servers", tm.served("api"), "[8]")

	tm.power(false, 1, 2)
	mustEqual(t, "the number of changes when the target fails too", tm.lead(2), 0)
	tm.power(true, 1)
	tm.mustServe("when the target recovers first", "[1]")

	tm.power(true, 9)
	tm.lead(1)
	tm.power(false, 9)
	tm.lead(1)
	tm.mustServe("once it has taken full effect", "[9]")
}

func TestLastIPv6ServerCanBeDrainedWhileItIsDown(t *testing.T) {
	doc := edited(t, teamDocument, "address: 192.0.2.1", "addresses: [192.0.2.1, '2001:db8::1']")
	drain := PutControl{Target: "region/us", Action: policy.Drain}

	tm := newTeam(t, feature.DeadIPv6-1, doc)
	tm.power(false, 1)
	tm.reject(apierr.Unsafe, "no undrained IPv6 server", drain)

	tm = newTeam(t, feature.DeadIPv6, doc)
	tm.reject(apierr.Unsafe, "no undrained IPv6 server", drain)
	tm.power(false, 1)
	tm.accept(drain)
	tm.mustServe("over IPv4", "[9]")
	mustEqual(t, "the number of servers in IPv6 answers", len(tm.shares("www", policy.IPv6)), 0)
}

func TestForceUpWarnsOfDrains(t *testing.T) {
	for _, c := range []struct {
		drain PutControl
		lasts time.Duration
		want  string
	}{
		{PutControl{Target: "region/us", Action: policy.Drain}, 0, "even if they are switched off"},
		{scheduledDrain, 0, "has scheduled"},
		{scheduledDrain, time.Minute, ""},
	} {
		tm := newTeam(t, feature.Latest, teamDocument)
		tm.accept(c.drain)

		got := strings.Join(tm.accept(PutControl{Target: "pool/main", Action: policy.ForceUp, ExpiresIn: units.Duration(c.lasts)}).Warnings, "\n")
		if !strings.Contains(got, c.want) || (c.want == "") != (got == "") {
			t.Errorf("a force-up for %v beside %+v warns %q, want %q", c.lasts, c.drain, got, c.want)
		}
	}
}
