package main

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"testing"
)

// Many servers offer only X25519 and P-256, and a second hello would add a round trip to their probes.
func TestTLSNeedsOneHelloForX25519(t *testing.T) {
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.TLS = &tls.Config{CurvePreferences: []tls.CurveID{tls.X25519, tls.CurveP256}}
	server.StartTLS()
	defer server.Close()

	res, err := server.Client().Get(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()

	if res.TLS.CurveID != tls.X25519 || res.TLS.HelloRetryRequest {
		t.Errorf("got %v, with a second hello: %t; want X25519 at once", res.TLS.CurveID, res.TLS.HelloRetryRequest)
	}
}
