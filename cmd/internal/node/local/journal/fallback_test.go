package journal

import (
	"context"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestSearchFindsTheLastUsableState(t *testing.T) {
	dir := t.TempDir()
	states, data := makeChanges(t, policy.NewState(), 20)
	upTo := func(last int) func(*policy.State) bool {
		return func(s *policy.State) bool { return s.Index <= states[last].Index }
	}

	// Each run begins a generation.
	run := func(from, to int) *Journal {
		j, _ := mustOpen(t, dir)
		withRunning(t, j, func(ctx context.Context) {
			for i := from; i < to; i++ {
				j.Append(states[i].Index, data[i], states[i], 0)
				if _, err := j.Wait(ctx, states[i].Index); err != nil {
					t.Fatal(err)
				}
			}
		})
		return j
	}

	run(0, 7)
	j := run(7, 12)
	for last := range 11 {
		good, bad := j.Search(nil, states[11], upTo(last))
		wantState(t, good, states[last])
		wantState(t, bad, states[last+1])
	}

	j, _ = mustOpen(t, dir)
	withRunning(t, j, func(context.Context) { j.KeepFallback(states[3]) })
	for i := 12; i < 20; i += 2 {
		run(i, i+2)
	}

	j, _ = mustOpen(t, dir)
	good, _ := j.Search(nil, states[19], upTo(3))
	wantState(t, good, states[3])

	withRunning(t, j, func(context.Context) { j.KeepFallback(nil) })
	if good, _ := j.Search(nil, states[19], upTo(3)); good != nil {
		t.Errorf("found index %d after its generation and the fallback were deleted", good.Index)
	}
}
