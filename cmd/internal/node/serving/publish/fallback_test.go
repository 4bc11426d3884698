package publish

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// plantPanic makes the compiler panic for the inputs that hits accepts: at once, or when a service is first evaluated.
func plantPanic(t *testing.T, lazy bool, hits func(prev *snapshot.Snapshot, s *policy.State) bool) {
	t.Cleanup(func() { compile = snapshot.Compile })
	compile = func(prev *snapshot.Snapshot, s *policy.State, local snapshot.Local) (*snapshot.Snapshot, error) {
		next, err := snapshot.Compile(prev, s, local)
		switch {
		case !hits(prev, s):
		case lazy:
			build := func(int32, *snapshot.Service) *snapshot.Service { panic("planted") }
			next.Services = snapshot.InvalidateAll(next.Services, build)
		default:
			panic("planted")
		}
		return next, err
	}
}

// atRevision returns a copy of s at a revision and an index.
func atRevision(s *policy.State, revision, index uint64) *policy.State {
	s = s.Clone()
	s.Revision = revision
	s.Index = index
	return s
}

func TestFallbackFailsOver(t *testing.T) {
	for name, lazy := range map[string]bool{"compiling": false, "evaluating": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				plantPanic(t, lazy, func(_ *snapshot.Snapshot, s *policy.State) bool { return s.Revision == 2 })
				p := newTestPublisher(t)
				p.OnSwap(func(l Swap) {
					if l.Old != nil {
						l.Old.Services.At(0) // as the tracker of TTL windows does
					}
				})
				defer p.start(t)()

				wantServed := func(revision uint64, endpoint string, want policy.Status) {
					t.Helper()
					synctest.Wait()
					served := p.Snapshot()
					if got, _, _ := served.Effective("web", endpoint); got != want || served.State.Revision != revision {
						t.Fatalf("%s is %v at revision %d, want %v at %d", endpoint, got, served.State.Revision, want, revision)
					}
				}

				s := nodetest.WithVerdicts(nodetest.State(1), map[string]policy.Status{
					"web/a@tcp": policy.Up, "web/b@tcp": policy.Up, "web/c@tcp": policy.Up,
				})
				p.SetState(atRevision(s, 1, 5))
				wantServed(1, "a", policy.Up)
				p.SetState(atRevision(s, 2, 6))
				wantServed(1, "a", policy.Up)

				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				if _, err := p.Wait(ctx, 6); err == nil || !strings.Contains(err.Error(), "planted. Revision 2 is at fault") {
					t.Errorf("waiting for the change ends with %v, want the panic and the revision", err)
				}

				p.SetState(atRevision(nodetest.WithVerdicts(s, map[string]policy.Status{"web/a@tcp": policy.Down}), 2, 7))
				wantServed(1, "a", policy.Down)

				moved := atRevision(s, 2, 8)
				moved.Verdicts.Set("web/a@tcp", policy.Verdict{Check: "web/a@tcp", Status: policy.Up, Revision: 99})
				p.SetState(moved)
				wantServed(1, "a", policy.Down) // that verdict is about another address

				p.SetState(atRevision(s, 2, 9))
				wantServed(1, "a", policy.Up)
				p.setDown(map[string]bool{"web/b@tcp": true})
				wantServed(1, "b", policy.Down)

				p.SetState(atRevision(s, 3, 10))
				wantServed(3, "a", policy.Up)
				if _, _, err := p.Position(); err != nil {
					t.Errorf("the fault outlasts its cause: %v", err)
				}
			})
		})
	}
}

func TestFallbackLiftsDrainsUnlessPoolsChanged(t *testing.T) {
	drained := nodetest.State(1)
	drained.Controls.Set("c1", policy.Control{ID: "c1", Target: "endpoint/web/a", Action: policy.Drain})

	lifted := nodetest.State(1)
	if withControlsOf(drained, lifted).Controls.Has("c1") {
		t.Error("the drain outlasts its lifting")
	}

	pool, _ := lifted.Pools.Get("web")
	pool.Rev++
	lifted.Pools.Set("web", pool)
	if !withControlsOf(drained, lifted).Controls.Has("c1") {
		t.Error("the drain is lifted from an endpoint that may have been replaced")
	}
}

func TestPanicFromGeolocationUsesBuiltInData(t *testing.T) {
	t.Cleanup(func() { compile = snapshot.Compile })
	harmful := geo.EmptyTable()
	compile = func(prev *snapshot.Snapshot, s *policy.State, local snapshot.Local) (*snapshot.Snapshot, error) {
		if local.Geo == harmful {
			panic("planted")
		}
		return snapshot.Compile(prev, s, local)
	}

	p := newTestPublisher(t)
	for _, index := range []uint64{5, 6} {
		p.publish(t.Context(), nodetest.AtIndex(nodetest.State(1), index), snapshot.Local{Geo: harmful})
		if served := p.Snapshot(); served == nil || served.Position.Index != index {
			t.Fatalf("index %d is not served", index)
		}
		if _, _, err := p.Position(); err == nil || !strings.Contains(err.Error(), "geolocation file") {
			t.Errorf("the error is %v, want one that names the file", err)
		}
	}
}

func TestPanicInReuseCompilesFromScratch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		plantPanic(t, false, func(prev *snapshot.Snapshot, _ *policy.State) bool { return prev != nil })
		p := newTestPublisher(t)
		defer p.start(t)()

		for _, index := range []uint64{5, 6} {
			p.SetState(nodetest.AtIndex(nodetest.State(1), index))
			synctest.Wait()
			if at, _, err := p.Position(); at.Index != index || err != nil {
				t.Errorf("at %v, %v; want index %d", at, err, index)
			}
		}
	})
}
