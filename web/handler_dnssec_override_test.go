package web_test

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
)

// signZoneBehindUnsignedServer signs the sample zone, and simulates the leader finding it delegated to another provider.
func signZoneBehindUnsignedServer(r *rig) {
	signZone(r)
	view := &zonesign.DelegationView{Servers: []zonesign.ServerCheck{{Server: "ns.old.example", Fault: "answers unsigned"}}}
	found := rollover.Findings{Changed: r.node.State().SigningOf(exampleCom.Key()).Changed, Delegation: view}
	if _, err := r.node.Apply(change.Change{Body: change.StepSignings{Zones: []change.ZoneFindings{{Zone: exampleCom, Findings: found}}}}); err != nil {
		r.t.Fatal(err)
	}
}

func TestOverrideEndsTheWaitForADelegatedServer(t *testing.T) {
	r := newLoadedRig(t)
	signZoneBehindUnsignedServer(r)
	r.advanceSigning()
	if s := r.dnssec(); len(s.Ds) != 0 || !s.Overridable || !strings.Contains(s.Waiting, "ns.old.example answers unsigned") {
		t.Fatalf("before the override: %+v", s)
	}

	r.node.SetFeature(feature.Guards)
	r.call("POST", dnssecPath+"/override", "").wantStatus(409).contains("feature level")
	r.node.SetFeature(feature.Moves)
	r.call("POST", dnssecPath+"/override", "").wantStatus(200)
	r.checkGetContains("/audit", "dnssec.override")
	r.advanceSigning()

	if s := r.dnssec(); len(s.Ds) != 1 || s.Overridable || !strings.Contains(strings.Join(s.Warnings, " "), "ns.old.example") {
		t.Errorf("after the override: %+v", s)
	}
	r.call("POST", dnssecPath+"/override", "").wantStatus(409).contains("not waiting for its delegation")
}
