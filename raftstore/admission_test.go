package raftstore

import (
	"sync"
	"sync/atomic"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

func TestAdmission(t *testing.T) {
	var refusing sync.Map // by server ID: it refuses the requests of the actor "large"
	var pending atomic.Int64
	c := newCluster(t, 3, func(i int, cfg *Config) {
		id := cfg.ServerID
		cfg.Admit = func(ch change.Change) (func(), *apierr.Error) {
			_, isChunk := ch.Body.(change.StageChunk)
			if _, ok := refusing.Load(id); ok && ch.Actor == "large" && !isChunk {
				return nil, apierr.Errorf(apierr.Conflict, "no room").WithCode("full")
			}
			pending.Add(1)
			return func() { pending.Add(-1) }, nil
		}
	})

	leader, follower := c.leader(), c.followers()[0]
	refuse := func(at *testNode, request string, size int) {
		t.Helper()
		z := zoneOfSize("big.example.", size)
		out, err := at.store.Propose(t.Context(), change.Change{Request: request, Actor: "large", Body: change.PutZone{Zone: z}})
		if out.Refused == nil || out.Refused.Code != "full" || err == nil {
			t.Fatalf("%s: got %+v and %v, want the refusal", request, out, err)
		}
		if s := leader.store.State(); s.Requests.Has(request) || s.Zones.Len() > 0 {
			t.Errorf("%s has entered the log", request)
		}
	}

	refusing.Store(leader.cfg.ServerID, true)
	refuse(leader, "direct", 100)
	refuse(follower, "forwarded", 100)

	refuse(leader, "staged", 2*stageThreshold)
	if n := leader.store.State().Staged.Len(); n > 0 {
		t.Errorf("%d writes were staged, want the proposer to refuse first", n)
	}

	refuse(follower, "staged and forwarded", 2*stageThreshold)
	for _, w := range leader.store.State().Staged.All {
		if w.Size > 0 {
			t.Errorf("%d bytes stay staged", w.Size)
		}
	}

	follower.write("small")
	eventually(t, "every admitted change is done", func() bool { return pending.Load() == 0 })
}

// Raft may never complete a proposal that is in flight when it stops.
func TestAdmissionEndsWithTheTerm(t *testing.T) {
	var admitted, finished atomic.Bool
	c := newCluster(t, 1, func(_ int, cfg *Config) {
		cfg.Admit = func(ch change.Change) (func(), *apierr.Error) {
			if ch.Actor != "stuck" {
				return func() {}, nil
			}

			admitted.Store(true)
			return func() { finished.Store(true) }, nil
		}
	})

	leader := c.leader()
	leader.faults.set(func(op string) error {
		if op == "StoreLogs" && admitted.Load() {
			<-t.Context().Done()
		}
		return nil
	})

	go func() {
		_, _ = leader.store.Propose(t.Context(), change.Change{Actor: "stuck", Body: change.PutZone{Zone: zoneOfSize("example.", 100)}})
	}()
	eventually(t, "the change is done while the disk still hangs", finished.Load)
}
