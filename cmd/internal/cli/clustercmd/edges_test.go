package clustercmd

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestRekeyWarnsOnceOfSilentEdges(t *testing.T) {
	var out strings.Builder
	printRekeyMembers(&out, api.RekeyStatus{Members: []api.RekeyMember{
		{Node: "e1", Role: roleEdge}, {Node: "e2", Role: roleEdge, Silent: true}, {Node: "e3", Role: roleEdge, Silent: true}, {Node: "ns1", Role: "voter"},
	}})

	got := out.String()
	if strings.Count(got, "warning:") != 1 || !strings.Contains(got, "no answer from 2 edges (e2, e3)") {
		t.Errorf("got:\n%swant one warning about e2 and e3", got)
	}
	if strings.Index(got, "ns1") > strings.Index(got, "e2") || strings.Index(got, "e3") > strings.Index(got, "e1") {
		t.Errorf("got:\n%swant the voter, the silent edges, and then the other", got)
	}
}
