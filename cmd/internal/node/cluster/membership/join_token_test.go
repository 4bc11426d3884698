package membership

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

func TestCheckJoinToken(t *testing.T) {
	s := policy.NewState()
	s.Members.Set("n", policy.Member{ID: "n", Node: "ns1", Cluster: "192.0.2.1:7300"})
	s.Members.Set("live", policy.Member{ID: "live", Node: "tokyo", Agent: true})
	s.Members.Set("gone", policy.Member{ID: "gone", Node: "lima", Agent: true, Absent: true})

	for _, c := range []struct {
		role    string
		request peer.JoinRequest
		want    apierr.Kind
	}{
		{policy.RoleNode, peer.JoinRequest{}, ""},
		{policy.RoleAdmin, peer.JoinRequest{Agent: true}, ""},
		{"", peer.JoinRequest{Agent: true}, apierr.Invalid},
		{policy.RoleAgent, peer.JoinRequest{Agent: true}, ""},
		{policy.RoleAgent, peer.JoinRequest{}, apierr.Invalid},
		{policy.RoleAgent, peer.JoinRequest{Agent: true, Witness: true}, apierr.Invalid},
		{policy.RoleAgent, peer.JoinRequest{Agent: true, Replaces: "live"}, apierr.Invalid},
		{policy.RoleAgent, peer.JoinRequest{Agent: true, NodeID: "n"}, apierr.Invalid},
		{policy.RoleAgent, peer.JoinRequest{Agent: true, NodeLabel: "ns1"}, apierr.Invalid},
		{policy.RoleAgent, peer.JoinRequest{Agent: true, ClusterAddr: "192.0.2.1:7300"}, apierr.Invalid},
		{policy.RoleAgent, peer.JoinRequest{Agent: true, NodeID: "live"}, apierr.Unavailable},
		{policy.RoleAgent, peer.JoinRequest{Agent: true, NodeID: "gone"}, ""},
	} {
		if err := checkJoinToken(s, policy.Token{Role: c.role}, c.request); apierr.KindOf(err) != c.want {
			t.Errorf("role %q, %+v: got %v, want the kind %q", c.role, c.request, err, c.want)
		}
	}
}
