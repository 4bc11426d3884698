package kubernetes

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

const kubeToken = "kube-token"

// apiServer is a kube-apiserver with its own etcd.
type apiServer struct {
	*daemon
	t          *testing.T
	addr       string
	args       []string
	client     *http.Client
	kubeconfig string
}

func startAPIServer(t *testing.T) *apiServer {
	t.Helper()
	files := &harness.Cluster{T: t, Dir: t.TempDir()}
	etcd := "http://" + harness.FreeAddr(t, "127.0.0.1")
	peer := "http://" + harness.FreeAddr(t, "127.0.0.1")
	startDaemon(t, exec.Command("etcd", "--data-dir="+filepath.Join(files.Dir, "etcd"), "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd,
		"--listen-peer-urls="+peer, "--initial-advertise-peer-urls="+peer, "--initial-cluster=default="+peer))

	cert, key := files.WriteSelfSignedCert("127.0.0.1")
	pem, err := os.ReadFile(cert)
	files.Must(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	s := &apiServer{
		t: t, addr: harness.FreeAddr(t, "127.0.0.1"), kubeconfig: filepath.Join(files.Dir, "kubeconfig"),
		client: &http.Client{Timeout: patience, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}},
	}
	files.Must(os.WriteFile(s.kubeconfig, fmt.Appendf(nil, `apiVersion: v1
kind: Config
current-context: test
contexts: [{name: test, context: {cluster: test, user: test}}]
clusters: [{name: test, cluster: {server: "https://%s", certificate-authority: %q}}]
users: [{name: test, user: {token: %s}}]
`, s.addr, cert, kubeToken), 0o600))
	tokens := filepath.Join(files.Dir, "tokens.csv")
	harness.WriteFile(t, tokens, kubeToken+",test,test,system:masters\n")
	_, port, _ := net.SplitHostPort(s.addr)
	s.args = []string{
		"--etcd-servers=" + etcd, "--bind-address=127.0.0.1", "--secure-port=" + port, "--tls-cert-file=" + cert, "--tls-private-key-file=" + key,
		"--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24", "--token-auth-file=" + tokens,
		"--service-account-issuer=https://" + s.addr, "--service-account-key-file=" + cert, "--service-account-signing-key-file=" + key,
	}
	s.start()
	return s
}

// start starts the server, or restarts it after kill, and waits until it is ready.
func (s *apiServer) start() {
	s.t.Helper()
	s.daemon = startDaemon(s.t, exec.Command("kube-apiserver", s.args...))
	for _, path := range []string{"/readyz", "/api/v1/namespaces/default"} {
		s.await(s.t, "the API server is ready", func() error { return s.call(http.MethodGet, path, "", nil) })
	}
}

// call sends a request, and decodes the response into into unless that is nil. A PATCH is a server-side apply.
func (s *apiServer) call(method, path, body string, into any) error {
	req, err := http.NewRequestWithContext(s.t.Context(), method, "https://"+s.addr+path, strings.NewReader(body))
	if err != nil {
		return err
	}

	req.Header.Set("Authorization", "Bearer "+kubeToken)
	if method == http.MethodPatch {
		req.Header.Set("Content-Type", "application/apply-patch+yaml")
		req.URL.RawQuery = "fieldManager=test&force=true"
	}

	res, err := s.client.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()

	text, err := io.ReadAll(res.Body)
	switch {
	case err == nil && res.StatusCode >= http.StatusMultipleChoices:
		return fmt.Errorf("%s %s: %s: %s", method, path, res.Status, text)
	case err == nil && into != nil:
		return json.Unmarshal(text, into)
	}
	return err
}

func (s *apiServer) mustCall(method, path, body string, into any) {
	s.t.Helper()
	if err := s.call(method, path, body, into); err != nil {
		s.t.Fatal(err)
	}
}

const (
	services  = "/api/v1/namespaces/default/services/"
	ingresses = "/apis/networking.k8s.io/v1/namespaces/default/ingresses/"
)

// publishService applies a Service whose load balancer has the given address.
func (s *apiServer) publishService(name, address string, annotations map[string]string) {
	s.t.Helper()
	s.publish(services, name, "apiVersion: v1\nkind: Service\n", "{type: LoadBalancer, ports: [{port: 443}]}", address, annotations)
}

// publishIngress applies an Ingress for name.example.com whose load balancer has the given address.
func (s *apiServer) publishIngress(name, address string, annotations map[string]string) {
	s.t.Helper()
	s.publish(ingresses, name, "apiVersion: networking.k8s.io/v1\nkind: Ingress\n", "{rules: [{host: "+name+".example.com}]}", address, annotations)
}

// publish applies an object, and then its status, as a load balancer's controller would.
func (s *apiServer) publish(collection, name, header, spec, address string, annotations map[string]string) {
	s.t.Helper()
	text, _ := json.Marshal(annotations)
	s.mustCall(http.MethodPatch, collection+name, fmt.Sprintf("%smetadata: {name: %s, annotations: %s}\nspec: %s\n", header, name, text, spec), nil)
	s.mustCall(http.MethodPatch, collection+name+"/status", fmt.Sprintf("%smetadata: {name: %s}\nstatus: {loadBalancer: {ingress: [{ip: %s}]}}\n", header, name, address), nil)
}
