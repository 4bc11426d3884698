package web_test

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/web/api"
)

const drainPrimary = `{"target":"endpoint/web-us-east/a","action":"drain","reason":"test"}`

// newTwoPrimariesRig returns a rig whose database servers both have the given status. a had it first.
func newTwoPrimariesRig(t *testing.T, document string, status policy.ReplicationStatus) *rig {
	r := newStatusRig(t)
	r.merge(document)
	for _, name := range []string{"a", "b"} {
		v := policy.Verdict{Check: "web-us-east/" + name + "@db", Status: policy.Up, Ramp: 100, Standing: &status}
		r.node.RecordVerdicts(policy.VerdictChange{Verdict: v})
	}
	return r
}

func TestPreviewMovesWritersToGaleraPeer(t *testing.T) {
	r := newTwoPrimariesRig(t, databaseWriters, policy.ReplicationStatus{Role: monitor.RolePrimary, MultiPrimary: true, Cluster: 7})

	preview := decode[api.ControlRehearsal](r.send("POST", "/controls?dryRun=true", drainPrimary).wantStatus(200))
	if len(preview.Effects) != 1 || len(preview.Warnings) > 0 {
		t.Errorf("got the effects %+v and the warnings %q, want one effect and no warning", preview.Effects, preview.Warnings)
	}
}

func TestDrainWarnsIfWritersMoveToRival(t *testing.T) {
	monitorOnly := strings.NewReplacer("role: observe", "role: primary", ", role: primary", "").Replace(databaseWriters)
	r := newTwoPrimariesRig(t, monitorOnly, policy.ReplicationStatus{Role: monitor.RolePrimary})

	body := string(r.drain(drainPrimary).wantStatus(201).body)
	if !strings.Contains(body, "but writers are sent to b") || strings.Contains(body, "keep going") {
		t.Errorf("got %s, want only a warning that writers are sent to b", body)
	}

	h := decode[api.PrimaryList](r.send("GET", "/primaries", "").wantStatus(200)).Items[0].Handover
	if h == nil || !h.WritersLeft {
		t.Errorf("got the handover %+v, want one that the writers have left", h)
	}
}
