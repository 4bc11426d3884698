package cmdutil

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestPlainHTTPToHTTPSNodeSuggestsHTTPS(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	_, err := ReadResponse(server.Client().Get("http://" + server.Listener.Addr().String()))
	if err == nil || !strings.Contains(err.Error(), "uses HTTPS") {
		t.Errorf("got %v, want advice to use HTTPS", err)
	}
}
