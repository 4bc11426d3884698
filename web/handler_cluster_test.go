package web_test

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestStats(t *testing.T) {
	r := newLoadedRig(t)
	r.node.SetVerdict("web-eu/a@web", policy.Up)
	r.node.SetVerdict("web-us-east/a@web", policy.Down)
	r.node.SetUnreachable("ns3", true)

	s := decode[api.Stats](r.call("GET", "/stats", "").wantStatus(200))
	if len(s.Nodes) != 2 || len(s.Missing) != 1 || s.Missing[0] != "ns3" || s.Queries != 100 || len(s.Nodes[0].History) != 2 {
		t.Errorf("the stats are %+v, want 100 queries from two nodes with two samples, and ns3 missing", s)
	}
	if e := s.Endpoints; e.Up != 1 || e.Down != 1 || e.Unknown != 1 || s.Services.Short != 1 || s.Services.Items[0].Up != 1 {
		t.Errorf("the stats are %+v, want one endpoint each up, down and unknown, and one short service with one up", s)
	}
}
