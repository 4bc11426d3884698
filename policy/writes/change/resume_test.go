package change

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// manualResumeCluster returns a cluster whose pool us has two monitors, of which disk has resume: manual.
func manualResumeCluster(t *testing.T) *testCluster {
	cl := startCluster(t)
	cl.withLevel(feature.Health)
	conf := config("us", "eu", "ap")
	conf.Monitors = append(conf.Monitors, monitor.Monitor{Name: "disk", TCP: &monitor.TCPCheck{Port: 25}, Resume: monitor.ResumeManual})
	conf.Pools[0].Monitor = ""
	conf.Pools[0].Monitors = &monitor.Set{All: []string{"web", "disk"}}
	cl.accept(PutConfig{Config: conf})
	return cl
}

func (cl *testCluster) recordVerdict(check string, status policy.Status) {
	cl.t.Helper()
	cl.accept(RecordVerdicts{[]policy.VerdictChange{{Check: check, Status: status, Ramp: 100}}})
}

func (cl *testCluster) resumed(check string) bool {
	v, _ := cl.s.Verdicts.Get(check)
	return v.Resumed
}

func TestResume(t *testing.T) {
	cl := manualResumeCluster(t)
	resume := ResumeEndpoint{"endpoint/us/a"}
	cl.reject(apierr.Conflict, "endpoint/us/a is not held down by a monitor with resume: manual", resume) // unknown
	cl.recordVerdict("us/a@web", policy.Down)
	cl.reject(apierr.Conflict, "is not held down by a monitor with resume: manual", resume)
	cl.recordVerdict("us/a@disk", policy.Up)
	cl.reject(apierr.Conflict, "is not held down by a monitor with resume: manual", resume)
	cl.recordVerdict("us/a@disk", policy.Down)
	cl.recordVerdict("us/b@disk", policy.Down)
	for _, c := range []struct {
		kind     apierr.Kind
		fragment string
		change   Change
	}{
		{apierr.Invalid, "a resume needs a reason", Change{Reason: " ", Body: resume}},
		{apierr.Stale, "the state is now at revision", Change{Reason: "x", IfMatch: new(uint64(1)), Body: resume}},
		{apierr.Invalid, `"" is not an endpoint`, Change{Reason: "x", Body: ResumeEndpoint{}}},
		{apierr.Invalid, `"pool/us" is not an endpoint`, Change{Reason: "x", Body: ResumeEndpoint{"pool/us"}}},
		{apierr.NotFound, "there is no endpoint/us/z; there are endpoint/us/a, endpoint/us/b", Change{Reason: "x", Body: ResumeEndpoint{"endpoint/us/z"}}},
		{apierr.NotFound, "there is no endpoint/mars/a; there are pool/ap, pool/eu, pool/us", Change{Reason: "x", Body: ResumeEndpoint{"endpoint/mars/a"}}},
		{apierr.Conflict, "endpoint/eu/a recovers automatically, because none of its monitors has resume: manual", Change{Reason: "x", Body: ResumeEndpoint{"endpoint/eu/a"}}},
	} {
		cl.rejectChange(c.kind, c.fragment, c.change)
	}
	revision := cl.s.Revision
	mustEqual(t, "the revision it made", cl.accept(resume).Revision, revision+1)
	for check, want := range map[string]bool{"us/a@disk": true, "us/a@web": false, "us/b@disk": false} {
		mustEqual(t, check+" is resumed", cl.resumed(check), want)
	}
	cl.accept(resume) // repeating it is harmless

	// A verdict that the leader decided before the resume does not undo it.
	cl.recordVerdict("us/a@disk", policy.Down)
	mustEqual(t, "resumed after an edge that is down", cl.resumed("us/a@disk"), true)
	cl.recordVerdict("us/a@disk", policy.Up)
	cl.recordVerdict("us/a@disk", policy.Down)
	mustEqual(t, "resumed after it was up and failed again", cl.resumed("us/a@disk"), false)
}

// A node of the previous version could not apply a resume.
func TestResumeNeedsItsFeature(t *testing.T) {
	startCluster(t).reject(apierr.Conflict, "verdict.resume needs feature level 4 on every node, and node ns1 is at 1", ResumeEndpoint{"endpoint/us/a"})
}
