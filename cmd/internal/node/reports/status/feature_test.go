package status

import (
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestUpgradeIsJudgedByTheLiveLevel(t *testing.T) {
	s := policy.NewState()
	s.Cluster.ID = "c"

	var replies []rpc.Reply[rpc.StatusReply]
	for name, able := range map[string]int{"new": feature.Latest, "old": feature.Latest - 1} {
		s.Members.Set(name, policy.Member{ID: name, Node: name, Feature: feature.Latest - 1})

		var r rpc.Reply[rpc.StatusReply]
		r.Node = name
		r.Value.Reachable = true
		r.Value.Able = able
		replies = append(replies, r)
	}

	f := featureStatus(s, "", replies)
	if !slices.Equal(f.Behind, []string{"new", "old"}) || !slices.Equal(f.Unrecorded, []string{"new"}) {
		t.Errorf("behind = %q, unrecorded = %q; want both, and only new", f.Behind, f.Unrecorded)
	}
}
