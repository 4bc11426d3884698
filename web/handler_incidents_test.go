package web_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// oneIncident is a record with one incident, of a service that has been deleted.
type oneIncident struct{}

func (o oneIncident) List(ctx context.Context, params api.ListIncidentsParams) api.IncidentList {
	if params.Service == "gone.example.com" {
		return o.Find(ctx, "i1")
	}
	return o.Find(ctx, "")
}

func (oneIncident) Find(_ context.Context, id string) api.IncidentList {
	if id != "i1" {
		return api.IncidentList{Items: []api.Incident{}, Missing: []string{"ns3"}}
	}

	one := api.Incident{Id: id, Began: webtest.Start, Summary: []string{}, Services: []string{"gone.example.com"}, Targets: []string{}}
	return api.IncidentList{Items: []api.Incident{one}}
}

func (oneIncident) Availability(service string, period time.Duration) (api.Availability, error) {
	if service != "www.example.com" {
		return api.Availability{}, apierr.Errorf(apierr.NotFound, "there is no service %q", service)
	}

	total := api.AvailabilityPeriod{From: webtest.Start.Add(-period), To: webtest.Start, Unknown: period.Seconds()}
	return api.Availability{Service: service, Total: total, Days: []api.AvailabilityPeriod{total}}, nil
}

func TestIncidentParameters(t *testing.T) {
	r := newLoadedRig(t)
	for _, c := range []struct {
		path   string
		status int
		want   string
	}{
		{"/incidents?service=GONE.example.com.&country=br", 200, `"i1"`},
		{"/incidents?service=typo.example.com", 404, "there is no service"},
		{"/incidents?service=a..b", 400, "invalid service name"},
		{"/incidents?country=Atlantis", 400, "such as BR"},
		{"/incidents?since=2026-01-02T00:00:00Z&until=2026-01-01T00:00:00Z", 400, "must be before"},
		{"/incidents?limit=1001", 400, "from 1 to 1000"},
		{"/incidents/i2", 404, "ns3 could not be asked"},
		{"/services/WWW.example.com/availability", 200, "7776000"},
		{"/services/www.example.com/availability?over=91d", 400, "from 1s to 90d"},
		{"/services/www.example.com/availability?month=2026-13", 400, "as in 2026-01"},
		{"/services/www.example.com/availability?month=2026-01&over=1d", 400, "not both"},
	} {
		if got := r.call("GET", c.path, ""); got.status != c.status || !strings.Contains(string(got.body), c.want) {
			t.Errorf("GET %s returned %d %s, want %d with %q", c.path, got.status, got.body, c.status, c.want)
		}
	}
}
