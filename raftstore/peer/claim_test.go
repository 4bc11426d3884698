package peer

import (
	"net"
	"sync/atomic"
	"testing"
)

func TestOnlyClaimedStreamsOutlastTheirKey(t *testing.T) {
	a := must(NewAuthority("c1"))
	old := newTestIdentity(t, a, "n2")
	next := successor(t, a, old)

	var recorded atomic.Pointer[Identity]
	recorded.Store(old)
	judge := startPort(t, newTestIdentity(t, a, "n1"), accepting(&recorded))

	// The member comes right after the copy that keeps the old key, so that a wrong claim would take its streams too.
	streams := map[*Identity][]net.Conn{}
	for _, id := range []*Identity{successor(t, a, old), old, next} {
		p := startPort(t, old)
		out, _ := openStream(t, judge, p)
		_, in := openStream(t, p, judge)
		streams[id] = []net.Conn{out, in}

		p.SetIdentity(id)
		p.Streams().Claim(t.Context(), []string{judge.Addr().String()})
	}

	recorded.Store(next)
	judge.Reverify()

	for id, conns := range streams {
		for _, c := range conns {
			if _, err := c.Write([]byte("x")); (err == nil) != (id == next) {
				t.Errorf("write error = %v, want the stream open = %t", err, id == next)
			}
		}
	}
}
