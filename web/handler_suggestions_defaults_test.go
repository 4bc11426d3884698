package web_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/jsonform"
)

// suggestCheck asks for a service with one server.
func (r *rig) suggestCheck(check, status string) response {
	const body = `{"name":"a.example.org","check":%q,"status":%q,"servers":[{"region":"fra","address":"192.0.2.1"}]}`
	return r.send("POST", "/suggestions/service", fmt.Sprintf(body, check, status))
}

func TestSuggestionRepeatsNoDefault(t *testing.T) {
	r := newRig(t)
	for _, c := range []struct{ check, status, want string }{
		{"https://example.org", "", `"https":{"host":"example.org"}`},
		{"https://example.org:443/", "200", `"https":{"host":"example.org"}`},
		{"http://example.org:443/?a", " ", `"http":{"port":443,"path":"/?a","host":"example.org:443"}`},
		{"http://:8080/up", "204, 300-399", `"http":{"port":8080,"path":"/up","status":[204,"300-399"]}`},
		{"tcp://example.org:80", "", `"tcp":{"port":80}`},
	} {
		doc := decode[struct{ Document policy.Config }](r.suggestCheck(c.check, c.status).wantStatus(200)).Document
		if got, want := jsonform.String(doc.Monitors[0]), `{"name":"a",`+c.want+`,"interval":"5s"}`; got != want {
			t.Errorf("%s: the monitor is %s, want %s", c.check, got, want)
		}
		if s := doc.Services[0]; s.TTL != nil || s.LastResort != nil {
			t.Errorf("%s: the service is %s, want no ttl and no lastResort", c.check, jsonform.String(s))
		}
	}

	got := jsonform.String(json.RawMessage(r.call("GET", "/suggestions/monitor", "").wantStatus(200).body))
	if want := `{"name":"health","https":{},"interval":"5s"}`; got != want {
		t.Errorf("a form starts from %s, want %s", got, want)
	}
}

func TestSuggestionProtectsClientsBelowTheSafeDefaults(t *testing.T) {
	r := newRig(t)
	r.node.SetFeature(feature.SafeDefaults - 1)
	starter := r.call("GET", "/suggestions/monitor", "")
	starter.mentions("confirm")
	starter.mentions("maxFailureRate")

	doc := decode[struct{ Document policy.Config }](r.suggestCheck("http://example.org:81/", "").wantStatus(200)).Document
	const want = `{"name":"a","http":{"port":81,"path":"/","host":"example.org"},"interval":"5s","confirm":"1s","maxFailureRate":"20%"}`
	if got := jsonform.String(doc.Monitors[0]); got != want {
		t.Errorf("the monitor is %s, want %s", got, want)
	}
	if s := doc.Services[0]; s.TTLRange(feature.SafeDefaults-1).Max != 30 || s.LastResort == nil || s.LastResort.Mode != policy.ResortResponsive {
		t.Errorf("the service is %s, want a ttl of 30 and lastResort: responsive", jsonform.String(s))
	}
}

func TestSuggestionRefusesBadStatus(t *testing.T) {
	r := newRig(t)
	for _, c := range [][2]string{{"http://:1", "ok"}, {"http://:1", "2xx"}, {"http://:1", "99"}, {"http://:1", "299-200"}, {"tcp://:1", "204"}} {
		if p := r.suggestCheck(c[0], c[1]).wantProblem(422, "invalid").Problems; len(p) != 1 || p[0].Pointer != "/status" {
			t.Errorf("%q: got %+v, want one problem at /status", c, p)
		}
	}
}
