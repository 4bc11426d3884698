package probes

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// The mock of Patroni's REST API has a private CA, and requires a client certificate for writes
// (restapi.verify_client).
func TestPatroniWithPrivateCAMock(t *testing.T) {
	cert, text := newIdentity(t)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(text))
	asked := ""
	api := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodGet && r.URL.Path == "/cluster":
			_, _ = io.WriteString(w, `{"members": [{"name": "a", "role": "leader", "state": "running", "timeline": 1}, {"name": "b", "role": "replica", "state": "streaming", "timeline": 1, "lag": 0}]}`)
		case len(r.TLS.PeerCertificates) == 0:
			w.WriteHeader(http.StatusForbidden)
		default:
			body, _ := io.ReadAll(r.Body)
			asked = r.Method + " " + r.URL.Path + " " + string(body)
		}
	}))
	api.TLS = &tls.Config{Certificates: []tls.Certificate{cert}, ClientCAs: roots, ClientAuth: tls.VerifyClientCertIfGiven}
	api.StartTLS()
	defer api.Close()
	p, err := New(Config{Guard: loopbackGuard, Secret: func(string) (string, error) { return text, nil }})
	if err != nil {
		t.Fatal(err)
	}
	ref := &policy.SecretRef{Secret: "pem"}
	c := &policy.HTTPCheck{SNI: "www.example.com", TLSTrust: policy.TLSTrust{CA: ref}}
	check := newTarget(t, api.Listener.Addr().String(), policy.Monitor{HTTPS: c}).Check
	cluster, err := p.PatroniCluster(t.Context(), check)
	if name, why := cluster.Successor([]string{"b"}); err != nil || name != "b" {
		t.Errorf("%+v %v %v", cluster, why, err)
	}
	if name, why := cluster.Successor([]string{"x", "y"}); name != "" || len(why) != 1 || !strings.HasPrefix(why[0], "Patroni has no member x or y") {
		t.Errorf("%q %q", name, why)
	}
	if err := p.Switchover(t.Context(), check, "a", "b"); err == nil {
		t.Error("Patroni took a switchover from somebody without a certificate")
	}
	check.Monitor.HTTPS.ClientCertificate = ref
	if err := p.Switchover(t.Context(), check, "a", "b"); err != nil || asked != `POST /switchover {"candidate":"b","leader":"a"}` {
		t.Errorf("%q %v", asked, err)
	}
}
