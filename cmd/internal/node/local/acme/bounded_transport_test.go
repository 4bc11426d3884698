package acme

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestLongResponsesFail(t *testing.T) {
	ca := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/header" {
			w.Header().Set("Link", strings.Repeat("x", 2*maxHeaderBytes))
			return
		}
		w.Header().Set("Content-Encoding", "gzip")
		packed := gzip.NewWriter(w)
		defer packed.Close()
		io.WriteString(packed, strings.Repeat(" ", 2*maxBodyBytes))
	}))
	defer ca.Close()

	m, err := New(&Config{Names: []string{"example.org"}}, Node{})
	if err != nil {
		t.Fatal(err)
	}

	for path, want := range map[string]string{"/header": "exceeded", "/body": "over the limit of 1 MiB"} {
		if _, err := m.http.Get(ca.URL + path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("GET %s: %v, want an error with %q", path, err, want)
		}
	}
}
