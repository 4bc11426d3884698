package answer

import (
	"fmt"
	"runtime"
	"testing"
	"weak"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// Views share unchanged data, but no view keeps an earlier snapshot in memory, whether or not it was queried.
func TestOldViewsAreGarbageCollected(t *testing.T) {
	state := steeredState(t)
	var view *View
	var old []weak.Pointer[snapshot.Snapshot]
	for i := range 6 {
		state = state.Clone()
		state.Index++
		id := fmt.Sprintf("c%d", i)
		state.Controls.Set(id, policy.Control{ID: id, Target: "pool/four", Action: policy.Drain})
		var prev *snapshot.Snapshot
		if view != nil {
			prev = view.Snapshot()
		}

		s, err := snapshot.Compile(prev, state, snapshot.Local{})
		if err != nil {
			t.Fatal(err)
		}

		view = NewView(view, s)
		if i%2 == 0 {
			ask(t, view, "x.wild.example.test", dns.TypeA)
		}
		old = append(old, weak.Make(s))
	}

	view.Snapshot().Finish(func() bool { return true })
	runtime.GC()
	for i, s := range old[:len(old)-1] {
		if s.Value() != nil {
			t.Errorf("snapshot %d of %d is still in memory", i+1, len(old))
		}
	}
	runtime.KeepAlive(view)
}
