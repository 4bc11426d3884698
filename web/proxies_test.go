package web

import (
	"bufio"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// listenAPI serves the API on a loopback port and a Unix socket, trusting the given proxies.
func listenAPI(t *testing.T, proxies ...netip.Prefix) (addr, socket string) {
	t.Helper()
	s := newTestServer()
	s.cfg.Registry = prometheus.NewRegistry()
	s.cfg.Local = &fakeLocal{}
	s.cfg.Proxies = proxies
	server := NewServer(New(s.cfg))

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	socket = filepath.Join(peertest.Dir(t, ""), "api.sock")
	u, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}

	go server.Serve(l)
	go server.Serve(u)
	t.Cleanup(func() { server.Close() })
	return l.Addr().String(), socket
}

// proxyClient reaches the API through a proxy, as a remote client would.
type proxyClient struct {
	url    string
	client *http.Client
}

func newProxyClient(url string) proxyClient {
	return proxyClient{url, &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}}
}

func (s proxyClient) status(t *testing.T, path, token, host string) int {
	t.Helper()
	req, err := http.NewRequest("GET", s.url+path, nil)
	if err != nil {
		t.Fatal(err)
	}

	req.Host = host
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}

	res, err := s.client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()

	_, _ = io.Copy(io.Discard, res.Body)
	return res.StatusCode
}

// checkNeedsClusterToken checks that requests through the proxy need one of the cluster's tokens, whatever their Host
// header.
func (s proxyClient) checkNeedsClusterToken(t *testing.T, api string) {
	t.Helper()
	_, port, _ := net.SplitHostPort(api)
	for _, host := range []string{"", "gtm.example.com", "127.0.0.1", "localhost", api, "localhost:" + port, "localhost:1"} {
		if code := s.status(t, "/metrics", "", host); code != 401 {
			t.Errorf("/metrics without a token, Host %q: %d", host, code)
		}
		if code := s.status(t, basePath+"/tokens", "glass", host); code != 401 {
			t.Errorf("with the break-glass token, Host %q: %d", host, code)
		}
	}

	if code := s.status(t, "/metrics", webtest.Token, ""); code != 200 {
		t.Errorf("/metrics with a token: %d", code)
	}
}

const nginxHTTP = `daemon off; pid %[1]s/pid; error_log stderr; %[2]s
events {}
http {
  access_log off; client_body_temp_path %[1]s; proxy_temp_path %[1]s; fastcgi_temp_path %[1]s; uwsgi_temp_path %[1]s; scgi_temp_path %[1]s;
%[3]s
}`

// startProxy runs a proxy program with the configuration that conf returns, and waits until it listens on port.
func startProxy(t *testing.T, program, as string, port int, conf func(dir string) string) {
	t.Helper()
	file, dir := peertest.Program(t, program), peertest.Dir(t, as)
	writeFile(t, filepath.Join(dir, "conf"), []byte(conf(dir)))

	args := map[string][]string{
		"nginx":   {"-p", dir, "-c", filepath.Join(dir, "conf"), "-e", "stderr"},
		"haproxy": {"-db", "-f", filepath.Join(dir, "conf")},
		"caddy":   {"run", "--adapter", "caddyfile", "--config", filepath.Join(dir, "conf")},
	}[program]

	cmd := peertest.Command(t, "", dir, file, args...)
	cmd.Env = append(os.Environ(), "HOME="+dir, "XDG_DATA_HOME="+dir, "XDG_CONFIG_HOME="+dir)
	peertest.Start(t, cmd, syscall.SIGTERM)
	peertest.AwaitPort(t, port)
}

func writeFile(t *testing.T, file string, text []byte) {
	t.Helper()
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
}

// TestDefaultProxyIsNotLocal checks that a proxy is detected even with its default configuration, which adds no
// forwarding headers.
func TestDefaultProxyIsNotLocal(t *testing.T) {
	tier.Gate(t)
	for name, c := range map[string]struct{ program, as, headers string }{
		"nginx by default":                 {"nginx", "", ""},
		"nginx that keeps the Host":        {"nginx", "", "proxy_http_version 1.1; proxy_set_header Host $host;"},
		"nginx from 1.29.7 on, by default": {"nginx", "www-data", `proxy_http_version 1.1; proxy_set_header Connection "";`},
		"HAProxy by default":               {"haproxy", "haproxy", ""},
	} {
		t.Run(name, func(t *testing.T) {
			if c.as != "" && os.Getuid() != 0 {
				t.Skip("only root runs a server as somebody else")
			}

			api, _ := listenAPI(t)
			port := peertest.Port(t)
			startProxy(t, c.program, c.as, port, func(dir string) string {
				if c.program == "haproxy" {
					return fmt.Sprintf("global\n  user haproxy\n  group haproxy\ndefaults\n  mode http\n  timeout connect 5s\n  timeout client 9s\n  timeout server 9s\n"+
						"frontend f\n  bind %s:%d\n  default_backend b\nbackend b\n  server s %s\n", peertest.Host, port, api)
				}
				as := c.as
				if as == "" {
					as = "root"
				}
				return fmt.Sprintf(nginxHTTP, dir, "user "+as+";", fmt.Sprintf("server { listen %s:%d; location / { proxy_pass http://%s; %s } }", peertest.Host, port, api, c.headers))
			})
			newProxyClient(fmt.Sprintf("http://%s:%d", peertest.Host, port)).checkNeedsClusterToken(t, api)
		})
	}
}

// documentedConfig returns a proxy configuration from docs/operate/install.md, adapted to the test's addresses and files.
func documentedConfig(t *testing.T, kind, dir, api string, port int) string {
	t.Helper()
	page, err := os.ReadFile("../docs/operate/install.md")
	if err != nil {
		t.Fatal(err)
	}

	m := regexp.MustCompile("(?ms)^```" + kind + "\n(.*?)^```").FindSubmatch(page)
	if m == nil {
		t.Fatalf("docs/operate/install.md has no configuration of %s", kind)
	}

	cert, key := selfSignedCert(t)
	writeFile(t, filepath.Join(dir, "gtm.pem"), append(cert, key...))
	writeFile(t, filepath.Join(dir, "gtm.key"), key)
	at := fmt.Sprintf("%s:%d", peertest.Host, port)
	text := string(m[1])
	for _, change := range [][2]string{
		{"127.0.0.1:8080", api}, {"/etc/ssl/", dir + "/"}, {"listen 443", "listen " + at}, {"bind :443", "bind " + at},
		{"gtm.example.com {\n", "https://gtm.example.com:" + strconv.Itoa(port) + " {\n\tbind " + peertest.Host + "\n\ttls " + dir + "/gtm.pem " + dir + "/gtm.key\n"},
	} {
		text = strings.ReplaceAll(text, change[0], change[1])
	}

	switch kind {
	case "nginx":
		return fmt.Sprintf(nginxHTTP, dir, "master_process off;", text)
	case "caddy":
		return "{\n\tadmin off\n\tauto_https disable_redirects\n}\n" + text
	}
	return text
}

// selfSignedCert returns a certificate for gtm.example.com and its key, in PEM.
func selfSignedCert(t *testing.T) (cert, key []byte) {
	t.Helper()
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}

	of := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "gtm.example.com"}, DNSNames: []string{"gtm.example.com"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, of, of, k.Public(), k)
	if err != nil {
		t.Fatal(err)
	}

	secret, err := x509.MarshalPKCS8PrivateKey(k)
	if err != nil {
		t.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret})
}

// TestDocumentedProxies runs the configurations in docs/operate/install.md.
func TestDocumentedProxies(t *testing.T) {
	tier.Gate(t)
	for _, kind := range []string{"nginx", "caddy", "haproxy"} {
		t.Run(kind, func(t *testing.T) {
			api, _ := listenAPI(t)
			port := peertest.Port(t)
			startProxy(t, kind, "", port, func(dir string) string { return documentedConfig(t, kind, dir, api, port) })
			s := newProxyClient("https://gtm.example.com:" + strconv.Itoa(port))
			s.client.Transport.(*http.Transport).DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
				return new(net.Dialer).DialContext(ctx, "tcp", fmt.Sprintf("%s:%d", peertest.Host, port))
			}
			if kind == "caddy" { // Caddy serves only its configured host name
				if a, b := s.status(t, "/metrics", "", ""), s.status(t, basePath+"/tokens", "glass", ""); a != 401 || b != 401 {
					t.Errorf("a stranger: %d %d", a, b)
				}
			} else {
				s.checkNeedsClusterToken(t, api)
			}

			call := func(method, path, body string) *http.Response {
				req, err := http.NewRequest(method, s.url+basePath+path, strings.NewReader(body))
				if err != nil {
					t.Fatal(err)
				}

				req.Header.Set("Authorization", "Bearer "+webtest.Token)
				req.Header.Set("Content-Type", "application/json")
				res, err := s.client.Do(req)
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { res.Body.Close() })
				return res
			}
			res := call("POST", "/session/token", `{"token":"`+webtest.Token+`"}`)
			if k := res.Cookies(); res.StatusCode != 201 || len(k) != 1 || k[0].Name != "__Host-meridian" || !k[0].Secure {
				t.Errorf("the session's cookie: %d %v", res.StatusCode, k)
			}
			if res := call("PUT", "/config?dryRun=true", "{"+strings.Repeat(" ", 3<<20)+"}"); res.StatusCode != 200 {
				text, _ := io.ReadAll(res.Body)
				t.Errorf("a body of 3 MB: %d %s", res.StatusCode, text)
			}
			events := call("GET", "/events", "") // the stream never ends
			if line, err := bufio.NewReader(events.Body).ReadString('\n'); line != "retry: 1000\n" {
				t.Errorf("the stream of events begins with %q (%v)", line, err)
			}
		})
	}
}
