package status

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

func TestRefusedWritersNameTheirCause(t *testing.T) {
	servers := []policy.Endpoint{{Name: "a", Address: netip.MustParseAddr("192.0.2.1")}}
	writers := policy.Service{Name: dnszone.MustName("db.example.com"), Steer: policy.Steering{Pool: "db", Role: monitor.RolePrimary}}

	s := policy.NewState()
	s.Pools.Set("db", policy.Object[policy.Pool]{Spec: policy.Pool{Name: "db", Unconfirmed: policy.UnconfirmedRefuse, Endpoints: servers}})
	s.Primaries.Set("db", policy.Primary{Endpoint: "a"})
	s.Services.Set("db.example.com", policy.Object[policy.Service]{Spec: writers})

	snap, err := snapshot.Compile(nil, s, snapshot.Local{Writers: map[string]steer.Writers{"db": {Unconfirmed: true}}})
	if err != nil {
		t.Fatal(err)
	}

	got := new(Reporter).survey(snap, time.Now(), assess.Logs{}, nil).serviceProblems()
	if len(got) != 1 || !strings.Contains(got[0].Cause, "unconfirmed: refuse") || got[0].Command != "meridian cluster status" {
		t.Errorf("got %+v, want one problem that names the setting, and points at the cluster", got)
	}
}
