package cmdutil

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestProxyResponsesAreExplained(t *testing.T) {
	for want, res := range map[string]*http.Response{
		"redirects to https://gtm.example.com/api,": {StatusCode: 308, Header: http.Header{"Location": {"https://gtm.example.com/api?state=x"}}},
		"basic authentication":                      {StatusCode: 401, Header: http.Header{"Www-Authenticate": {`Basic realm="x"`}}},
	} {
		res.Body = http.NoBody
		res.Request = httptest.NewRequest(http.MethodGet, "http://gtm.example.com/api", nil)
		if _, err := ReadResponse(res, nil); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("status %d: %v, want %q", res.StatusCode, err, want)
		}
	}
}

func TestContextsNameInvisibleMistakes(t *testing.T) {
	file := filepath.Join(t.TempDir(), "config.yaml")
	t.Setenv("MERIDIAN_CONFIG", file)

	for text, want := range map[string]string{
		"contexts:\n\u00a0\u00a0a: {addr: x}\n": "line 2 has a no-break space",
		"contexts:\n\ta: {addr: x}\n":           "tab",
	} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, _, err := ReadContexts(); !strings.Contains(strings.ReplaceAll(fmt.Sprint(err), file, ""), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}
