package web_test

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestListedOutageHasNoRecoveryTime(t *testing.T) {
	r := newRig(t)
	v := policy.EvacuationReport{
		ID: "f1", Kind: "failover", Result: "recovered", Code: drill.CodeNoLeader, Targets: []string{"pool/web"},
		At:       policy.EvacuationTimes{Decided: 1e9, Published: 2e9, Closed: 9e9, Ended: 60e9},
		Timeline: []policy.DrillNote{{At: 2e9, Phase: drill.CodeOutage}},
	}
	if _, err := r.node.Apply(change.Change{Body: change.PutReport{Report: v}}); err != nil {
		t.Fatal(err)
	}

	if o := decode[api.ReportList](r.call("GET", "/reports", "").wantStatus(200)).Items[0].Outage; o.Total != "" {
		t.Errorf("clients that had nowhere to go recovered in %s", o.Total)
	}
}
