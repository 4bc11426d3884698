package raftstore

import (
	"fmt"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

func TestAppendInParts(t *testing.T) {
	const half = maxAppendBytes / 2
	for name, c := range map[string]struct {
		sizes    []int
		accepted int    // requests that the follower accepts
		want     string // each request's previous index and term, and its number of entries
		success  bool
	}{
		"a heartbeat":     {nil, 9, "10/1+0 ", true},
		"small entries":   {[]int{1, 1, 1}, 9, "10/1+3 ", true},
		"large entries":   {[]int{half, half, half, 1}, 9, "10/1+2 12/3+2 ", true},
		"oversized entry": {[]int{3 * half, 1}, 9, "10/1+1 11/2+1 ", true},
		"a refusal":       {[]int{half, 2 * half, half}, 1, "10/1+1 11/2+1 ", false},
	} {
		req := raft.AppendEntriesRequest{PrevLogEntry: 10, PrevLogTerm: 1}
		for i, size := range c.sizes {
			req.Entries = append(req.Entries, &raft.Log{Index: uint64(11 + i), Term: uint64(2 + i), Data: make([]byte, size)})
		}

		var got string
		var resp raft.AppendEntriesResponse
		err := appendInParts(&req, &resp, func(part *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
			got += fmt.Sprintf("%d/%d+%d ", part.PrevLogEntry, part.PrevLogTerm, len(part.Entries))
			resp.Success = c.accepted > 0
			c.accepted--
			return nil
		})
		if err != nil || got != c.want || resp.Success != c.success {
			t.Errorf("%s: sent %q, success %v, error %v", name, got, resp.Success, err)
		}
	}
}

func TestFollowerCatchesUpOnLargeEntries(t *testing.T) {
	tier.NotQuick(t)

	c := newCluster(t, 3)
	leader := c.leader()
	away := c.followers()[0]
	away.stop()

	z := zoneOfSize("big.example.", maxAppendBytes+1<<20)
	if err := proposeWithRetry(t, leader.store, change.Change{Request: "big", Actor: "test", Body: change.PutZone{Zone: z}}); err != nil {
		t.Fatal(err)
	}

	away.start()
	c.awaitConvergence()
	if found := away.store.State().ZoneFor(z.Name); found == nil || found.Records != z.Records {
		t.Error("the follower lacks the zone")
	}
}
