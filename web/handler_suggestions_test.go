package web_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/web/api"
)

// suggest asks for a service. Each server is REGION=ADDRESS.
func (r *rig) suggest(name, check string, servers ...string) response {
	in := api.ServiceOutline{Name: name, Check: check}
	for _, s := range servers {
		region, address, _ := strings.Cut(s, "=")
		in.Servers = append(in.Servers, api.ServerOutline{Region: region, Address: address})
	}

	body, _ := json.Marshal(in)
	return r.send("POST", "/suggestions/service", string(body))
}

// applySuggestion sends the changes of a suggestion.
func (r *rig) applySuggestion(suggestion response) response {
	changes := decode[map[string]json.RawMessage](suggestion.wantStatus(200))["changes"]
	return r.send("POST", "/changes", fmt.Sprintf(`{"changes":%s}`, changes))
}

func TestSuggestedPlaces(t *testing.T) {
	r := newRig(t)
	for server, want := range map[string]string{
		"us-east=10.0.0.1":          "cloud region aws/us-east-1",
		"linode/us-east=10.0.0.1":   "cloud region linode/us-east",
		"westeurope=lb.example.net": "cloud region azure/westeurope",
		"ash=10.0.0.1":              "cloud region hetzner/ash",
		"FRA2=10.0.0.1":             "airport code FRA",
		"New York=10.0.0.1":         "near New York",
		"dc1=91.10.0.1":             "DE (from the address 91.10.0.1)",
		"syd=91.10.0.1":             "check the region's place",
		"aus=1.128.0.1":             "AU (from the address",
		"can=24.48.0.1":             "(from the address",
		"ind2=117.192.0.1":          "IN (from the address",
		"aus=10.0.0.1":              "airport code AUS",
		"us-east=91.10.0.1":         "cloud region aws/us-east-1",
		"virginia=10.0.0.1":         "has no place",
		"pri=10.0.0.1":              "has no place",
		"new=10.0.0.1":              "has no place",
		"aaa=10.0.0.1":              "may mean something else",
		"aaa=91.10.0.1":             "from the address",
		"south=10.0.0.1":            "has no place",
	} {
		r.suggest("www.gtm.example.org", "tcp://:1", server).wantStatus(200).mentions(want)
	}
}

func TestGivenPlaces(t *testing.T) {
	r := newRig(t)
	for _, c := range []struct{ place, address, want string }{
		{"Virginia", "10.0.0.1", "known cities include"},
		{"LA", "3.80.0.10", "not a known place"},
		{"Ashburn, VA", "10.0.0.1", "Richmond, VA"},
		{"Frankfurt, Germany", "10.0.0.1", "Frankfurt am Main, DE"},
		{"Portland, OR", "10.0.0.1", "near Portland, US"},
		{"London, CA", "10.0.0.1", "near London, CA"},
		{"Zurich", "10.0.0.1", "may mean something else"},
		{"Zurich", "91.10.0.1", "CH (from the city"},
		{"PRI", "10.0.0.1", "airport code PRI"},
		{"aws/us-east-1", "10.0.0.1", "cloud region aws/us-east-1"},
		{"8.7,50.1", "91.10.0.1", "seems to be near"},
	} {
		const body = `{"name":"a.example.org","check":"tcp://:1","servers":[{"region":"dc","address":%q,"place":%q}]}`
		r.send("POST", "/suggestions/service", fmt.Sprintf(body, c.address, c.place)).mentions(c.want)
	}
}

func TestSuggestionRefusesBadInput(t *testing.T) {
	r := newRig(t)
	refused := func(res response, input, pointer string) {
		t.Helper()
		p := res.wantProblem(422, "invalid").Problems
		if len(p) != 1 || p[0].Pointer != pointer || strings.Contains(p[0].Message, "hunter2") {
			t.Errorf("%q: got %+v, want one problem at %s", input, p, pointer)
		}
	}

	for _, name := range []string{"", ".", "www", "https://www.example.org", "a b.example.org", "192.0.2.1"} {
		refused(r.suggest(name, "tcp://:1", "fra=192.0.2.1"), name, "/name")
	}
	for _, check := range []string{"", "a.example/up", "ftp://a.example", "tcp://a.example", "http://a:0", "http://u:hunter2@a.example"} {
		refused(r.suggest("a.example.org", check, "fra=192.0.2.1"), check, "/check")
	}
	for _, address := range []string{"", "192.0.2.300", "192.0.2.2:443", "0.0.0.0", "::ffff:192.0.2.1", "a.example.org"} {
		refused(r.suggest("a.example.org", "tcp://:1", "fra=192.0.2.1", "fra="+address), address, "/servers/1/address")
	}
}

func TestSuggestedZoneFitsTheName(t *testing.T) {
	r := newRig(t)
	for name, want := range map[string]string{
		"www.gtm.example.org": "gtm.example.org", "example.co.uk": "example.co.uk", "*.apps.example.net": "apps.example.net",
	} {
		res := r.suggest(name, "https://www.example.org", "fra=192.0.2.1", "iad=lb.example.com")
		r.applySuggestion(res).wantStatus(200)
		if got := decode[struct{ Zone api.ZoneSuggestion }](res).Zone.Name; got != want {
			t.Errorf("%s got zone %s, want %s", name, got, want)
		}
	}
}

func TestSuggestionChangesNoExistingObject(t *testing.T) {
	r := newRig(t)
	outdated := r.suggest("www.gtm.example.org", "tcp://:1", "fra=192.0.2.1", "iad=192.0.2.2")
	r.send("PUT", "/regions/fra", `{"name":"fra"}`).wantStatus(201)
	r.applySuggestion(outdated).wantProblem(412, "stale")

	r.applySuggestion(r.suggest("www.gtm.example.org", "tcp://:1", "FRA=192.0.2.1", "iad=192.0.2.2")).wantStatus(200)
	c := r.node.State().Config()
	if len(c.Regions) != 2 || c.Regions[0].Place != nil || c.Services[0].Steer.Nearest[0].Place == nil {
		t.Errorf("the place of fra should be in the service alone: %+v", c)
	}
}

func TestStatusOfCertificateForAnotherName(t *testing.T) {
	r := newStatusRig(t)
	r.fail("web-us-east/a", "web-us-east/b")
	r.serveAltered(alteredNode{
		sample:  &policy.SampleView{Cause: monitor.CauseCertificate, Detail: health.TLSWrongName, Error: "not valid"},
		cluster: func(*policy.ClusterStatus) {},
	})

	if p := r.status().Problems[0]; !strings.Contains(p.Next, "host") || !strings.Contains(p.Manual, "another-name") {
		t.Errorf("the remedy is %q (%s), want one that names host", p.Next, p.Manual)
	}
}
