package membership

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore"
)

// A move is remembered until both the state and Raft have it.
func TestRecordedMovesAreForgotten(t *testing.T) {
	record := func(addr string) *policy.State {
		s := policy.NewState()
		s.Members.Set("m", policy.Member{ID: "m", Cluster: addr})
		return s
	}

	for _, c := range []struct {
		what           string
		move           move
		record, server string
		want           string
	}{
		{"nobody has it", move{"old", "new"}, "old", "old", "new"},
		{"Raft has not", move{"old", "new"}, "new", "old", "new"},
		{"both have", move{"old", "new"}, "new", "new", ""},
		{"it has moved on", move{"old", "new"}, "newer", "newer", ""},
		{"Raft had not when it was found", move{"new", "new"}, "new", "old", "new"},
		{"and then it had", move{"new", "new"}, "new", "new", ""},
	} {
		w := peerDiscovery{moved: map[string]move{"m": c.move}}
		w.forgetRecorded(record(c.record), []raftstore.Server{{ID: "m", Addr: c.server}})
		if got := w.foundAddress("m"); got != c.want {
			t.Errorf("%s: it is found at %q, not at %q", c.what, got, c.want)
		}
	}
}
