package membership

import (
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
)

// Only unexpired tokens with a suitable role let nodes join.
func TestJoinKeys(t *testing.T) {
	s := nodetest.State(1)
	n := New(Deps{State: func() *policy.State { return s }, Dir: datadir.WithKey(datadir.RandomBytes(32))})
	s.Cluster.JoinKeys = map[string][]byte{}
	for id, token := range map[string]policy.Token{
		"good": {Role: policy.RoleNode}, "later": {Role: policy.RoleAdmin, ExpiresAt: time.Now().Add(time.Hour).UnixNano()},
		"expired": {Role: policy.RoleNode, ExpiresAt: time.Now().Add(-time.Second).UnixNano()}, "viewer": {Role: policy.RoleViewer}, "revoked": {},
	} {
		var err error
		if s.Cluster.JoinKeys[id], err = n.Dir.Seal("join/"+id, []byte(id)); err != nil {
			t.Fatal(err)
		}

		token.ID = id
		if id != "revoked" {
			s.Tokens.Set(id, token)
		}
	}

	var got []string
	for _, key := range n.joinKeys() {
		got = append(got, string(key))
	}

	slices.Sort(got)
	if !slices.Equal(got, []string{"good", "later"}) {
		t.Errorf("tokens that let nodes join: %q", got)
	}
}
