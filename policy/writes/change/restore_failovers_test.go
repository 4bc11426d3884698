package change

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// failoverMarks lists the targets of a state's controls, each with the real run that it belongs to.
func failoverMarks(s *policy.State) (list []string) {
	for id, c := range s.Controls.All {
		mark := c.Target
		if r := drill.FailoverOf(s, id); r != nil {
			mark += " " + r.ID + " " + r.Phase
		}
		list = append(list, mark)
	}
	return list
}

func TestNewClusterKeepsFailoverDrains(t *testing.T) {
	for phase, plan := range map[string]policy.DrillPlan{
		policy.DrillDone:    planOf(stepOut),
		policy.DrillAborted: planOf(stepOut, stepRest, stepPromote),
	} {
		for _, history := range []bool{false, true} {
			t.Run(fmt.Sprint(phase, history), func(t *testing.T) {
				old := newFailoverCluster(t, plan)
				id := old.failOver()
				old.act(PutControl{Target: "pool/ap", Action: policy.Drain})

				cl := freshCluster(t)
				out := cl.acceptChange(Change{Clock: old.s.Clock + 1, Body: restoreOf(t, old.s, Backup{History: history})})
				mustEqual(t, "the drains that it advises to lift", strings.Count(strings.Join(out.Warnings, "\n"), "lift it"), 1)

				marks := strings.Join(failoverMarks(cl.s), ";") + ";"
				if !strings.Contains(marks, "region/us "+id+" "+phase+";") || !strings.Contains(marks, "pool/ap;") {
					t.Fatalf("the controls are %s, want region/us as a drain of %s, which is %s, and an ordinary drain of pool/ap", marks, id, phase)
				}

				// The new cluster's log reaches the index after which the run is named.
				cl.s = cl.s.Clone()
				fmt.Sscanf(id, "d%d", &cl.s.Index)
				cl.s.Index--
				if next := cl.acceptChange(Change{Clock: cl.s.Clock + 1, Reason: "again", Body: StartFailover{"leave"}}).Made; next == id {
					t.Errorf("a new run has replaced %s", id)
				}
			})
		}
	}
}

func TestFailoverDrainComesBackOnlyOnRequest(t *testing.T) {
	dc := newFailoverCluster(t, planOf(stepOut))
	id := dc.failOver()
	r := restoreOf(t, dc.s, Backup{})
	dc.act(DeleteControl{ID: keys(dc.s.Controls)[0]})

	dc.act(r)
	mustList(t, "the controls", failoverMarks(dc.s))

	r.Controls = true
	dc.act(r)
	mustList(t, "the controls that were asked for", failoverMarks(dc.s), "region/us "+id+" done")
}

func TestRunningClusterNamesForeignControls(t *testing.T) {
	dc := newFailoverCluster(t, planOf(stepOut))
	dc.failOver()

	cl := freshCluster(t)
	cl.accept(mergeYAML(t, "regions: [{name: us}]"))
	warnings := strings.Join(cl.accept(restoreOf(t, dc.s, Backup{})).Warnings, "\n")
	if cl.s.Controls.Len() > 0 || !strings.Contains(warnings, "of region/us are left out") {
		t.Errorf("there are %d controls and the warnings %q, want none, and a warning of region/us", cl.s.Controls.Len(), warnings)
	}
}

func TestPreparedClusterKeepsFailoverDrains(t *testing.T) {
	old := newFailoverCluster(t, planOf(stepOut))
	id := old.failOver()
	r := restoreOf(t, old.s, Backup{})
	r.Controls = true

	cl := freshCluster(t)
	cl.accept(mergeYAML(t, "regions: [{name: us}]"))
	out := cl.acceptChange(Change{Clock: old.s.Clock + 1, Body: r})
	mustList(t, "the controls", failoverMarks(cl.s), "region/us "+id+" done")
	mustEqual(t, "the drains that it advises to lift", strings.Count(strings.Join(out.Warnings, "\n"), "lift it"), 0)
}
