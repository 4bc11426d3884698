package status

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestPassphraseAdvice(t *testing.T) {
	for name, c := range map[string]struct {
		cluster policy.Cluster
		want    bool
	}{
		"not shown": {want: true},
		"shown":     {cluster: policy.Cluster{PassphraseShown: true}},
		"chosen":    {cluster: policy.Cluster{Passphrase: []byte{1}}},
	} {
		s := policy.NewState()
		s.Feature, s.Cluster = feature.Latest, c.cluster
		if got := passphraseAdvice(s); (got != nil) != c.want {
			t.Errorf("%s: got %+v, want advice: %t", name, got, c.want)
		}
	}
}

func TestJoinTokenAdvice(t *testing.T) {
	from := Sources{State: policy.NewState(), ReaderRole: policy.RoleAdmin}
	from.State.Tokens.Set("a", policy.Token{ID: "a", Name: "probe", Role: policy.RoleAgent})
	from.State.Tokens.Set("b", policy.Token{ID: "b", Name: "brief", Role: policy.RoleNode, ExpiresAt: 1})
	from.State.Tokens.Set("c", policy.Token{ID: "c", Name: "lasting", Role: policy.RoleNode})

	if got := joinTokenAdvice(policy.ClusterStatus{}, from); len(got) != 1 || got[0].Command != "meridian token revoke c" {
		t.Errorf("got %+v, want advice to revoke c", got)
	}
	if got := joinTokenAdvice(policy.ClusterStatus{NeedsJoinToken: true}, from); got != nil {
		t.Errorf("under Helm, got %+v, want no advice", got)
	}

	from.ReaderRole = policy.RoleViewer
	if got := joinTokenAdvice(policy.ClusterStatus{}, from); len(got) != 1 || got[0].Summary != "1 token has the role node and never expires" {
		t.Errorf("a viewer got %+v, want advice without the name", got)
	}
}

func TestLostEdgesAreOneWarning(t *testing.T) {
	c := policy.ClusterStatus{Node: "ns1", Leader: "ns1", Members: []policy.MemberStatus{
		{Node: "ns1", Voter: true, Reachable: true},
		{Node: "e1", Edge: true, Reachable: true},
		{Node: "e2", Edge: true, Silent: true},
		{Node: "e3", Edge: true}, // it is heard, and so cannot be confirmed as stopped
		{Node: "e4", Edge: true, Silent: true, Stopped: "confirmed"},
	}}
	c.Raise(policy.Alarm{Code: "edges-lost", Severity: policy.SeverityWarning, Text: "3 edges are lost"})

	got := clusterProblems(c, Sources{State: policy.NewState(), Snapshot: &snapshot.Snapshot{}})
	if len(got) != 1 || got[0].rank != rankWarning || got[0].Command != "meridian cluster confirm-stopped e2" {
		t.Errorf("got %+v, want one warning with the command for e2", got)
	}
	if s := clusterSummary(c); s.Tone != toneDegraded || !strings.Contains(s.Summary, " and 1 of 4 edges reachable") {
		t.Errorf("got %+v, want the edges counted apart", s)
	}
}
