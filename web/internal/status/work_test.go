package status

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

func TestDrainedServerWithADeadAddressIsNotHealthy(t *testing.T) {
	dead := netip.MustParseAddr("2001:db8::1")
	server := policy.Endpoint{Name: "a", Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1"), dead}}
	standby := policy.Endpoint{Name: "b", Address: netip.MustParseAddr("192.0.2.2")}
	pool := policy.Pool{Name: "web", Monitor: "m", Endpoints: []policy.Endpoint{server}}
	failover := policy.Steering{Failover: []policy.Branch{{Pool: "web"}, {Pool: "spare"}}}
	www := policy.Service{Name: dnszone.MustName("www.example.com"), Steer: failover}

	s := policy.NewState()
	s.Feature = feature.Latest
	s.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "m", TCP: &monitor.TCPCheck{Port: 80}}})
	s.Pools.Set("web", policy.Object[policy.Pool]{Spec: pool})
	s.Pools.Set("spare", policy.Object[policy.Pool]{Spec: policy.Pool{Name: "spare", Endpoints: []policy.Endpoint{standby}}})
	s.Services.Set("www.example.com", policy.Object[policy.Service]{Spec: www})
	s.Controls.Set("c1", policy.Control{ID: "c1", Action: policy.Drain, Target: "endpoint/web/a"})

	for _, check := range append(s.AddressCheckIDs(&pool), "web/a@m") {
		verdict := policy.Verdict{Check: check, Status: policy.Up, Ramp: 100, PassedIPv4: true, PassedIPv6: true}
		if _, address := policy.SplitCheckID(check); address == dead {
			verdict.Status = policy.Down
		}
		s.Verdicts.Set(check, verdict)
	}

	snap, err := snapshot.Compile(nil, s, snapshot.Local{})
	if err != nil {
		t.Fatal(err)
	}

	const want = "its address 2001:db8::1 is down"
	got := new(Reporter).survey(snap, time.Now(), assess.Logs{}, nil).endpointProblems()
	if len(got) != 1 || !strings.Contains(got[0].Next, want) {
		t.Errorf("got %+v, want one problem whose next step says that %s", got, want)
	}
}
