package assess

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/model/tail"
)

// What a finder says of a standby counts once a drain sends clients there. It then reaches drains, drills and incidents.
func TestPlaceFindingsFollowClients(t *testing.T) {
	drained := []string{"endpoint/us/a"}
	for code, cause := range map[Code]func(*deployment, string){
		Overloaded:      (*deployment).overload,
		FailingRequests: (*deployment).failRequests,
	} {
		t.Run(string(code), func(t *testing.T) {
			d := newDeployment(t)
			cause(d, "eu")
			if found := withCode(code, d.assess().Detected()); len(found) > 0 {
				t.Errorf("a pool without clients has %+v", found)
			}

			d.do("drain us")
			a := d.assess()
			if found := withCode(code, a.Detected()); len(found) != 1 {
				t.Errorf("after the drain, Detected returned %+v", found)
			}

			var facts tail.Facts
			a.AddDrainFacts(&facts, drained)
			if len(facts.Obstacles) != 1 || !strings.Contains(facts.Obstacles[0], "pool eu") {
				t.Errorf("the drain has the obstacles %q, want one about pool eu", facts.Obstacles)
			}

			want := Destination{Pool: "eu", Condition: code, Needs: true}
			if got := a.Evacuation(drained, false).Destinations; !slices.Contains(got, want) {
				t.Errorf("a drill finds %+v, want %+v", got, want)
			}

			_, impacts := d.tracer.Impacts(a)
			if len(impacts) != 1 || impacts[0].State != StateDegraded || impacts[0].Failures[0].Code != code {
				t.Errorf("got the impacts %+v, want one that degrades the service", impacts)
			}
		})
	}
}

func TestTextComesFromKindAndCause(t *testing.T) {
	d := newDeployment(t)
	d.overload("us")

	const want = "pool/us is overloaded: it carries 160% of its capacity"
	if found := withCode(Overloaded, d.assess().detectedInUse()); len(found) != 1 || found[0].Text != want {
		t.Errorf("got %+v, want the text %q", found, want)
	}
}
