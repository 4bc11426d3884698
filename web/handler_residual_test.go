package web_test

import (
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestResidual(t *testing.T) {
	r := newLoadedRig(t)
	c := decode[api.ControlCreated](r.drain(drainUSEast).wantStatus(201))
	closes := c.Window.ClosesAt

	var id, address string
	for _, o := range r.node.State().Pools.All {
		for i := range o.Spec.Endpoints {
			if e := &o.Spec.Endpoints[i]; e.RegionOr(&o.Spec) == "us-east" && len(e.Addrs()) > 0 {
				id, address = policy.EndpointID(o.Spec.Name, e.Name), e.Addrs()[0].String()
			}
		}
	}

	now := closes.Add(10 * time.Second).UTC()
	for i, body := range []string{
		fmt.Sprintf(`{"observations":[{"client":"91.10.3.77","endpoint":%q,"count":3,"source":"nginx","at":%q}]}`, address, now.Format(time.RFC3339)),
		fmt.Sprintf(`{"observations":[{"client":"2003:a:b:cdef::1","endpoint":%q,"at":%q}]}`, id, now.Format(time.RFC3339)),
		`{"observations":[{"client":"91.10.3.77","endpoint":"192.0.2.254"}]}`,
		fmt.Sprintf(`{"observations":[{"client":"91.10.3.77","endpoint":%q}]}`, address), // before the window closed
	} {
		if got := decode[api.ObservationsTaken](r.call("PUT", "/observations", body, "Content-Type", "application/json").wantStatus(202)); got.Observations != 1 {
			t.Errorf("%d: %d were taken in", i, got.Observations)
		}
	}

	list := decode[api.ResidualList](r.call("GET", "/residual?control="+c.Id, "").wantStatus(200))
	if !list.Since.Equal(closes) || list.Total != 2 || len(list.Items) != 2 || list.Items[0].Client != "91.10.3.0/24" || list.Items[1].Client != "2003:a:b:cd00::/56" || list.Items[0].Count != 3 {
		t.Errorf("the residual clients are %+v, want 91.10.3.0/24 three times, then 2003:a:b:cd00::/56, since %v",
			list, closes)
	}
	if list := decode[api.ResidualList](r.call("GET", "/residual?target=region/us-east&since="+now.Add(time.Hour).Format(time.RFC3339), "").wantStatus(200)); list.Total != 0 {
		t.Errorf("the residual clients since a time in the future are %+v, want none", list)
	}

	for query, want := range map[string]int{
		"": 400, "?control=c1&target=region/us-east": 400, "?control=c99999": 404, "?target=region/us-east": 400, "?target=x&since=2026-01-02T03:04:05Z": 400,
		"?target=service/nope.example.com&since=2026-01-02T03:04:05Z": 404,
	} {
		r.call("GET", "/residual"+query, "").wantStatus(want)
	}
}

func TestObservationsAreChecked(t *testing.T) {
	r := newLoadedRig(t)
	for _, c := range []struct{ body, pointer string }{
		{`{"observations":[]}`, "/observations"},
		{`{"observations":[{"client":"nobody","endpoint":"192.0.2.1"}]}`, "/observations/0/client"},
		{`{"observations":[{"client":"192.0.2.1"}]}`, "/observations/0"},
		{`{"observations":[{"client":"192.0.2.1","endpoint":"192.0.2.1","count":0}]}`, "/observations/0/count"},
		{`{"observations":[{"client":"192.0.2.1","endpoint":"192.0.2.1","at":"2020-01-02T03:04:05Z"}]}`, "/observations/0/at"},
		{`{"observations":[{"client":"192.0.2.1","endpoint":"192.0.2.1","source":"` + strings.Repeat("x", 65) + `"}]}`, "/observations/0/source"},
	} {
		a := r.call("PUT", "/observations", c.body, "Content-Type", "application/json")
		if a.status < 400 || a.status > 499 || !strings.Contains(string(a.body), c.pointer) {
			t.Errorf("PUT /observations %s: status %d, want a 4xx that mentions %q: %s",
				c.body, a.status, c.pointer, a.body)
		}
	}

	lines := "{\"client\":\"192.0.2.1\",\"endpoint\":\"192.0.2.1\"}\n\n{\"client\":\"192.0.2.0/23\",\"service\":\"www.example.com\"}\n"
	a := r.call("PUT", "/observations", lines, "Content-Type", "application/x-ndjson")
	if a.status != http.StatusAccepted || (!strings.Contains(string(a.body), `"observations": 2`) && !strings.Contains(string(a.body), `"observations":2`)) {
		t.Errorf("PUT /observations as NDJSON: status %d, want 202 and two observations: %s", a.status, a.body)
	}
}

func TestClientPrefix(t *testing.T) {
	for in, want := range map[string]string{
		"192.0.2.77/32": "192.0.2.0/24", "192.0.2.0/23": "192.0.2.0/23", "2001:db8:1:2ff::1/128": "2001:db8:1:200::/56", "2001:db8::/32": "2001:db8::/32", "::ffff:192.0.2.77/128": "192.0.2.0/24",
	} {
		if got := policy.ClientPrefix(netip.MustParsePrefix(in)).String(); got != want {
			t.Errorf("%s is kept as %s, not %s", in, got, want)
		}
	}
}

func TestObservedErrorsAreValidated(t *testing.T) {
	r := newLoadedRig(t)
	for fields, want := range map[string]int{
		`"endpoint":"192.0.2.11","client":"8.8.8.8","count":3,"errors":3`: 202,
		`"endpoint":"192.0.2.11","client":"8.8.8.8","errors":0`:           202,
		`"endpoint":"192.0.2.11","client":"8.8.8.8","errors":2`:           422,
		`"endpoint":"192.0.2.11","client":"8.8.8.8","errors":-1`:          422,
		`"endpoint":"192.0.2.11","heartbeat":"1s","errors":0`:             422,
		`"service":"www.example.com","client":"8.8.8.8","errors":1`:       422,
	} {
		r.call("PUT", "/observations", `{"observations":[{`+fields+`}]}`, "Content-Type", "application/json").wantStatus(want)
	}
}
