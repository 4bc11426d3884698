package incidents

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// timelineText returns the lines of the newest incident's timeline.
func (w *world) timelineText() (lines []string) {
	for _, e := range w.newest().Timeline {
		lines = append(lines, e.Text)
	}
	return lines
}

// failOver adds a run by ann that drains region sa, and returns a function that adds a note to it.
func (w *world) failOver() (note func(code, text string)) {
	note = func(code, text string) {
		w.edit(func(s *policy.State) {
			r, _ := s.Drills.Get("d9")
			r.Timeline = append(r.Timeline, policy.DrillNote{At: s.Clock, Text: text, Why: &message.Reason{Code: code}})
			s.Drills.Set(r.ID, r)
		})
	}

	w.edit(func(s *policy.State) {
		plan := policy.DrillPlan{Name: "leave", Evacuate: []string{"region/sa"}}
		s.Drills.Set("d9", policy.Drill{ID: "d9", Real: true, Actor: "ann", Reason: "ticket 42", Plan: plan, Steps: []policy.DrillStepRun{{Controls: []string{"c9"}}}})
		s.Controls.Set("c9", policy.Control{ID: "c9", Target: "region/sa", Action: policy.Drain, Actor: "ann", CreatedAt: s.Clock})
	})
	note("step-done", "out: drained region/sa")
	return note
}

func TestTimelineHasTheFailover(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		w.set(policy.Down, "sa/x")
		w.pass(20)

		note := w.failOver()
		w.pass(30)
		note("paused", "waiting for an operator to retry or skip promote, or to abort")
		w.pass(5)

		lines := w.timelineText()
		w.wantText(strings.Join(lines, "\n"), "ann started failover d9 with plan leave: ticket 42", "Failover d9 paused", "before what had failed was taken out of service")
		w.wantText(lines[len(lines)-1], "A drain by failover d9 ended the incident at ", "with region sa still down")
	})
}

func TestTimelineTellsADrainFromARecovery(t *testing.T) {
	for want, end := range map[string]func(*world){
		"The incident ended.": func(w *world) { w.set(policy.Up, "sa/x") },
		"with region sa still down.": func(w *world) {
			w.edit(func(s *policy.State) {
				s.Controls.Set("c1", policy.Control{ID: "c1", Target: "region/sa", Action: policy.Drain, Actor: "bob", CreatedAt: s.Clock})
			})
		},
	} {
		simulate(t, stateOf(t, document), func(w *world) {
			w.set(policy.Down, "sa/x")
			w.pass(20)
			end(w)
			w.pass(60) // the cached answers expire after the end

			lines := w.timelineText()
			w.wantText(lines[len(lines)-1], want)
		})
	}
}

func TestListTellsADrainFromARecovery(t *testing.T) {
	simulate(t, stateOf(t, document), func(w *world) {
		wantListed := func(want string) {
			if got := w.List(w.Context(), api.ListIncidentsParams{Limit: 1}).Items[0].Unrepaired; got != want {
				w.Errorf("got %q, want %q", got, want)
			}
		}

		w.set(policy.Down, "sa/x")
		w.pass(20)
		wantListed("")

		w.set(policy.Up, "sa/x")
		w.pass(60)
		wantListed("")

		w.set(policy.Down, "sa/x")
		w.pass(20)
		w.failOver()
		w.pass(60)
		wantListed("A drain by failover d9 ended the incident, with region sa still down.")

		w.set(policy.Up, "sa/x")
		w.pass(20)
		w.edit(func(s *policy.State) { s.Controls.Delete("c9") })
		w.pass(20)
		wantListed("A drain or an edit ended the incident, with servers still failing.")
	})
}
