package raftstore

import (
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// Raft reads no responses after a rejection, so sending must then fail rather than block forever.
func TestPipelineClosesAfterRejection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, leader := newFakeFollower(t, false)
		p, err := leader.AppendEntriesPipeline("f", "follower")
		if err != nil {
			t.Fatal(err)
		}

		send := func() error {
			_, err := p.AppendEntries(new(raft.AppendEntriesRequest), new(raft.AppendEntriesResponse))
			return err
		}
		if err := send(); err != nil {
			t.Fatal(err)
		}
		if f := <-p.Consumer(); f.Response().Success {
			t.Error("the refusal is lost")
		}

		for range 1000 { // more than the buffers hold
			if send() != nil {
				return
			}
		}
		t.Error("the pipeline goes on")
	})
}
