package web_test

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	rekeyToken   = "0123456789abcdef0123456789abcdef0123456789abcdef"
	rekeyRequest = `{"members":["id-1","id-2","id-3"],"token":"` + rekeyToken + `"}`
)

func recordMemberKeys(r *rig) {
	for id := range r.node.State().Members.Refs {
		if _, err := r.node.Apply(change.Change{Body: change.PutMemberKey{ID: id, Public: []byte(id)}}); err != nil {
			r.t.Fatal(err)
		}
	}
}

func TestRekeyRefusals(t *testing.T) {
	r := newRig(t)
	recordMemberKeys(r)
	r.send("POST", "/cluster/rekey", strings.Replace(rekeyRequest, rekeyToken, "short", 1)).wantProblem(422, "invalid")
	r.send("POST", "/cluster/rekey", strings.Replace(rekeyRequest, `,"id-3"`, "", 1)).wantProblem(409, "conflict")

	r.node.SetUnreachable("ns3", true)
	if p := r.send("POST", "/cluster/rekey", rekeyRequest).wantProblem(409, "conflict"); !strings.Contains(p.Detail, "cluster remove ns3") {
		t.Errorf("refusal = %q, want advice to remove ns3", p.Detail)
	}

	r.node.SetUnreachable("ns3", false)
	r.node.SetFeature(feature.MemberKeys - 1)
	r.send("POST", "/cluster/rekey", rekeyRequest)
	if got := r.node.State().Cluster.Rekey; got != nil {
		t.Errorf("rekey = %+v, want none", got)
	}
}

func TestRekeyWaitsForAVoterThatIsBehind(t *testing.T) {
	r := newRig(t)
	recordMemberKeys(r)
	r.serveAltered(alteredNode{cluster: func(c *policy.ClusterStatus) {
		c.Members[2].RaiseCritical("node-behind", "has been behind the cluster for 1m")
	}})

	if p := r.send("POST", "/cluster/rekey", rekeyRequest).wantProblem(409, "conflict"); !strings.Contains(p.Detail, "ns3 is behind") {
		t.Errorf("refusal = %q, want it to name ns3", p.Detail)
	}
}

func TestDryRunRemovesNoMember(t *testing.T) {
	r := newRig(t)
	r.node.SetUnreachable("ns3", true)
	r.send("DELETE", "/cluster/members/ns3?dryRun=true", "").wantProblem(422, "invalid")
	if !r.node.State().Members.Has("id-3") {
		t.Error("ns3 was removed")
	}
}
