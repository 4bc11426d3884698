package feedcmd

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestPrometheusReplies(t *testing.T) {
	const scalar = `{"status":"success",%s"data":{"resultType":"scalar","result":[1,"42"]}}`
	elsewhere := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the request went to another origin") }))
	defer elsewhere.Close()

	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password != "pass word" || r.Header.Get("X-Scope-OrgID") != "shop" {
			http.Error(w, "no org id", http.StatusUnauthorized)
			return
		}

		switch query := r.FormValue("query"); {
		case query == "moved" && r.URL.Path != "/new", query == "loop":
			http.Redirect(w, r, "/new", http.StatusMovedPermanently)
		case query == "away":
			http.Redirect(w, r, elsewhere.URL, http.StatusTemporaryRedirect)
		case query == "large":
			fmt.Fprint(w, strings.Repeat(" ", maxPrometheusReply+1))
		case query == "login":
			fmt.Fprint(w, "<html>Sign in")
		default:
			fmt.Fprintf(w, scalar, strings.TrimPrefix(query, "moved"))
		}
	}))
	defer server.Close()

	write := func(name, text string) string {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}

	p := prometheus{
		server: server.URL, headers: []string{"X-Scope-OrgID: shop"}, user: "me", passwordFile: write("password", "\ufeffpass word\r\n"),
		caFile: write("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))),
	}
	if err := p.prepare(); err != nil {
		t.Fatal(err)
	}

	for query, problem := range map[string]string{
		"moved": "", "loop": "redirects more than", "away": "redirects to another origin", "large": "limit is 16 MiB", "login": "<html>Sign in",
		`"warnings":["store 2 is down"],`:     "store 2 is down",
		`"warnings":["PromQL info: a name"],`: "",
		`"isPartial":true,`:                   "partial",
	} {
		samples, err := p.fetch(t.Context(), query)
		if (len(samples) == 1) != (problem == "") || !strings.Contains(fmt.Sprint(err), problem) {
			t.Errorf("fetch(%s): samples %v, error %v, want the error %q, or one sample if that is empty",
				query, samples, err, problem)
		}
	}
}
