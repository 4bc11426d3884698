package drillcmd

import (
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestFailoverIsGoodNewsOnlyIfServicesWork(t *testing.T) {
	for _, tc := range []struct {
		status api.StatusReport
		want   string
	}{
		{api.StatusReport{Current: true, Services: api.StatusServices{OnFallback: 1}}, ""},
		{api.StatusReport{Current: true, Services: api.StatusServices{Up: 9, Down: 1}}, "a service is down"},
		{api.StatusReport{Current: true, Services: api.StatusServices{Degraded: 1}}, "some clients get errors"},
		{api.StatusReport{Current: true, Services: api.StatusServices{Unmonitored: 1}}, "the health of some services is not measured"},
		{api.StatusReport{Services: api.StatusServices{OnFallback: 1}}, "the health of some services is not measured"},
	} {
		if got := serviceTrouble(&tc.status); got != tc.want {
			t.Errorf("the trouble of %+v is %q, want %q", tc.status.Services, got, tc.want)
		}
	}
}
