package incidents

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// A made-up timeline has slots of ten seconds, in each of which every service has one state.
const (
	slots      = 40
	slotLength = 10 * second
)

// slotStates holds the state of each of three services in each slot.
type slotStates [3][slots]assess.State

// slotTime returns when a slot begins.
func slotTime(slot int) int64 { return webtest.Start.UnixNano() + int64(slot)*slotLength }

// drawRuns returns a random value for each slot. Most repeat the one before, so that they form runs.
func drawRuns[T any](r *rand.Rand, values ...T) (list [slots]T) {
	for i := range list {
		list[i] = values[r.IntN(len(values))]
		if i > 0 && r.IntN(4) > 0 {
			list[i] = list[i-1]
		}
	}
	return list
}

// drawStates returns a random timeline in which services are up about half of the time.
func drawStates(r *rand.Rand) (all slotStates) {
	for service := range all {
		all[service] = drawRuns(r, append([]assess.State{assess.StateUp, assess.StateUp}, severity...)...)
	}
	return all
}

// These are the modes of a node in a slot, from the least credible to the most.
const (
	stopped = iota
	behind
	upToDate
)

// A view is what one node recorded of a timeline.
type view struct {
	modes  [slots]int
	states slotStates
	offset int64 // the error of the node's clock
}

// drawView returns a random view of a timeline. The view is right while its node is up to date. For half of the nodes
// it is also right while they are behind.
func drawView(r *rand.Rand, truth *slotStates) view {
	v := view{modes: drawRuns(r, stopped, behind, upToDate), states: drawStates(r), offset: r.Int64N(3) * second}
	right := r.IntN(2) == 0
	for service := range truth {
		for slot, mode := range v.modes {
			if right || mode == upToDate {
				v.states[service][slot] = truth[service][slot]
			}
		}
	}
	return v
}

// segments returns the segments that a node with this view would have stored.
func (v *view) segments(node string) []*segment {
	h := &head{}
	list := []*segment{{Name: node, Node: node, Head: h}}
	for slot, mode := range v.modes {
		if mode == stopped {
			continue
		}

		w := watch{span{slotTime(slot) + v.offset, slotTime(slot+1) + v.offset}, mode == behind}
		h.Watches = append(h.Watches, w)
		h.Until = w.To
		for service := range v.states {
			e := period{
				Kind: kindEffect, span: w.span, Behind: w.Behind,
				Services: []string{fmt.Sprint(service)},

				State: v.states[service][slot]}

			f := e
			f.Kind = kindFailure
			f.Targets = []string{fmt.Sprint("endpoint/p/", service)}
			f.cause = cause{Code: assess.Down, Since: w.From, Why: string(e.State)}
			if e.State != assess.StateUp {
				list = append(list, &segment{Node: node, Periods: []*period{&e, &f}})
			}
		}
	}
	return list
}

// told returns the incidents of a story in their API form, without the parts that name nodes.
func told(st *story) (list []api.Incident) {
	for _, in := range st.incidents {
		a := st.account(in, slotTime(slots+1), newDirectory(policy.NewState()))
		v := a.render()
		v.Effects = a.renderEffects()
		v.Servers = a.servers()
		v.Summary = v.Summary[:len(v.Summary)-len(v.Notes)]
		v.Node = ""
		v.Nodes = nil
		v.Notes = nil
		list = append(list, v)
	}
	return list
}

// TestMergeOfRandomParts merges three random views of one timeline. The result must not depend on the nodes' names or
// order, must follow the most credible nodes, and must still find the IDs that one node gave out by itself.
func TestMergeOfRandomParts(t *testing.T) {
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		truth := drawStates(r)
		views := []view{drawView(r, &truth), drawView(r, &truth), drawView(r, &truth)}
		shuffled := func() *story {
			var segments []*segment
			for i, name := range r.Perm(len(views)) {
				segments = append(segments, views[i].segments(fmt.Sprint("ns", name))...)
			}
			r.Shuffle(len(segments), reflect.Swapper(segments))
			return merge(segments, nil)
		}

		st := shuffled()
		incidents := told(st)
		if other := told(shuffled()); !reflect.DeepEqual(incidents, other) {
			t.Fatalf("seed %d: the story depends on the nodes' names or order:\n%+v\n%+v", seed, incidents, other)
		}

		for service := range truth {
			for slot := range slots {
				got := toldStates(incidents, service, slot)
				want := believedStates(views, service, slot)
				if !slices.Equal(got, want) {
					t.Fatalf("seed %d: in slot %d, service %d was %v, want %v", seed, slot, service, got, want)
				}
			}
		}

		for _, in := range merge(views[0].segments("ns0"), nil).incidents {
			if st.withID(in.id) == nil {
				t.Fatalf("seed %d: %s, which one node listed by itself, is not found", seed, in.id)
			}
		}
	}
}

// toldStates returns the states other than up that the incidents give a service in the middle of a slot.
func toldStates(incidents []api.Incident, service, slot int) (list []string) {
	at := clockTime(slotTime(slot) + slotLength/2)
	for _, v := range incidents {
		for _, e := range v.Effects {
			if e.State != string(assess.StateUp) && e.Began.Before(at) && at.Before(e.Until) &&
				has(e.Services, fmt.Sprint(service)) {
				list = append(list, e.State)
			}
		}
	}
	return list
}

// believedStates returns what toldStates should return: the gravest state that the most credible nodes saw, unless that
// is up.
func believedStates(views []view, service, slot int) []string {
	best := slices.MaxFunc(views, func(a, b view) int {
		return cmp.Or(
			cmp.Compare(a.modes[slot], b.modes[slot]),
			cmp.Compare(gravity(a.states[service][slot]), gravity(b.states[service][slot])),
		)
	})
	if state := best.states[service][slot]; best.modes[slot] != stopped && state != assess.StateUp {
		return []string{string(state)}
	}
	return nil
}
