package e2e

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestE2EServiceCreateAcceptsAnotherStatus(t *testing.T) {
	t.Parallel()
	c := harness.StartSingleNode(t)
	c.AwaitLevel(feature.SafeDefaults)
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/example.com", "text/dns", harness.DemoZone, nil))

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.Host, "www.example.org:") { // a client sends the port
			w.WriteHeader(http.StatusNoContent)
		} else {
			w.WriteHeader(http.StatusMisdirectedRequest)
		}
	}))
	defer server.Close()

	at, err := url.Parse(server.URL)
	c.Must(err)
	create := []string{"service", "create", "status.example.com", "--server", "fra=" + at.Hostname(), "--check", "http://www.example.org:" + at.Port()}
	if out, err := c.RunCLI(0, create...); err == nil || !strings.Contains(out, "pass --status 200,204") {
		t.Fatalf("without --status: %v, want a refusal that names it:\n%s", err, out)
	}
	if out, err := c.RunCLI(0, append(create, "--status", "200,204")...); err != nil {
		t.Errorf("with --status: %v, want success:\n%s", err, out)
	}
}
