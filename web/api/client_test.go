package api_test

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// startServer serves the API of an in-memory node with the sample data, and
// returns its address and an admin's client.
func startServer(t *testing.T) (string, *api.ClientWithResponses) {
	server := httptest.NewServer(web.New(web.Config{Node: webtest.New(), Log: slog.New(slog.DiscardHandler)}))
	t.Cleanup(server.Close)

	client, err := api.NewClientWithResponses(server.URL+"/api/v1", api.WithRequestEditorFn(addHeader("Authorization", "Bearer "+webtest.Token)))
	if err != nil {
		t.Fatal(err)
	}

	zone, err := client.PutZoneWithBodyWithResponse(t.Context(), "example.com", nil, "text/dns", strings.NewReader(webtest.Zone))
	if err != nil || zone.JSON201 == nil {
		t.Fatalf("putting the zone: %+v, %v", zone, err)
	}

	config, err := client.PutConfigWithBodyWithResponse(t.Context(), nil, "application/yaml", strings.NewReader(webtest.Document))
	if err != nil || config.JSON200 == nil {
		t.Fatalf("putting the configuration: %+v, %v", config, err)
	}
	return server.URL, client
}

func addHeader(name, value string) api.RequestEditorFn {
	return func(_ context.Context, req *http.Request) error {
		req.Header.Add(name, value)
		return nil
	}
}

func TestOldProgram(t *testing.T) {
	addr, _ := startServer(t)
	var out strings.Builder
	const want = "rule: 201\ndrain: 409 unsafe\noverride: [keep-two] true false true\nreason: CHG-1 true\n"
	if err := oldProgram(t.Context(), &out, addr, webtest.Token); err != nil || out.String() != want {
		t.Errorf("got %q, %v; want %q", &out, err, want)
	}
}

// Commit 2cb4030 had no XReason parameter, so its programs add the header themselves.
func TestReasonFromRequestEditor(t *testing.T) {
	_, client := startServer(t)
	res, err := client.PutRegionWithResponse(t.Context(), "lab", &api.PutRegionParams{}, api.Region{Name: "lab"}, addHeader("X-Reason", "CHG-2"))
	if err != nil || res.JSON201 == nil {
		t.Errorf("PUT /regions/lab with an X-Reason: got %+v and error %v, want 201", res, err)
	}
}

func TestSafetyRuleKeepsHealthy(t *testing.T) {
	_, client := startServer(t)
	for _, healthy := range []bool{true, false} {
		rule := api.SafetyRule{Name: "keep-one", AtLeastHealthy: healthy}
		rule.AtLeast.Regions = 1
		if res, err := client.PutSafetyRuleWithResponse(t.Context(), rule.Name, nil, rule); err != nil || res.StatusCode() >= 300 {
			t.Fatalf("PUT /safety-rules/keep-one: got %+v and error %v, want success", res, err)
		}

		res, err := client.GetSafetyRuleWithResponse(t.Context(), rule.Name)
		if err != nil {
			t.Fatal(err)
		}
		if got := res.JSON200; got.AtLeast != rule.AtLeast || got.AtLeastHealthy != healthy {
			t.Errorf("healthy %v: got %+v from %s", healthy, got, res.Body)
		}
	}
}

func TestClientDoesNotLinkGin(t *testing.T) {
	deps, err := exec.Command("go", "list", "-deps", ".").Output()
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(deps), "gin-gonic") {
		t.Error("package api depends on gin")
	}
}
