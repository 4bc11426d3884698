package membership

import (
	"testing"
	"testing/synctest"

	"github.com/meridian-gtm/meridian/raftstore"
)

func TestAWriteWaitsForRaftToStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, store := new(Manager), new(raftstore.Store)
		if n.AwaitStore(t.Context()) != nil {
			t.Fatal("got a store that never opened")
		}

		got := make(chan *raftstore.Store)
		go func() { got <- n.AwaitStore(t.Context()) }()
		synctest.Wait()
		n.store.Store(store)
		if <-got != store {
			t.Error("the write was refused while Raft was starting")
		}
	})
}
