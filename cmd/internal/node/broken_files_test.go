package node

import (
	"crypto/tls"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
)

func TestBrokenCertificateDoesNotStopDNS(t *testing.T) {
	cert, key := filepath.Join(t.TempDir(), "cert.pem"), filepath.Join(t.TempDir(), "key.pem")
	end := time.Now().AddDate(1, 0, 0)
	cfg := nodetest.NodeConfig(t, "ns1")
	cfg.API.TLS = &nodeconfig.TLS{Cert: cert, Key: key}
	cfg.DNS.TLS.Listen = []string{nodetest.FreeAddr(t)}
	cfg.DNS.TLS.Cert, cfg.DNS.TLS.Key = cert, key
	nodetest.Must(t, cfg.Complete())

	refused := func(when string, opts Options) {
		t.Helper()
		opts.Log = nodetest.DiscardLog()
		if _, err := New(cfg, opts); err == nil || !strings.Contains(err.Error(), "api.tls") {
			t.Fatalf("%s: got %v, want an error about api.tls", when, err)
		}
	}
	servesTLS := func(addr string) bool {
		conn, err := tls.Dial("tcp", addr, &tls.Config{InsecureSkipVerify: true})
		if err != nil {
			return false
		}
		defer conn.Close()
		return !strings.Contains(conn.ConnectionState().PeerCertificates[0].Subject.CommonName, "cannot load")
	}

	refused("without a state", Options{})
	nodetest.WriteCertificate(t, cert, key, 1, end, true)
	n, stop := startNode(t, cfg)
	nodetest.Eventually(t, "the node is ready", func() bool { return n.Ready() == nil })
	stop()

	nodetest.Must(t, os.WriteFile(cert, nil, 0o600))
	old, successor := net.Pipe()
	old.Close() // asking it to hand over would give another error
	refused("in a reload", Options{Before: successor})

	n, _ = restartNode(t, cfg)
	broken := func() int {
		return strings.Count(strings.Join(n.Cluster(t.Context()).Critical, " "), "a file cannot be loaded")
	}
	nodetest.Eventually(t, "the node serves DNS, and reports both listeners", func() bool { return n.Ready() == nil && broken() == 2 })

	kubelet := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}
	for _, path := range []string{"/healthz", "/readyz"} {
		res, err := kubelet.Get("https://" + cfg.API.Listen + path)
		nodetest.Must(t, err)
		res.Body.Close()
		if res.StatusCode != http.StatusOK {
			t.Errorf("%s: got %d, want 200", path, res.StatusCode)
		}
	}
	if servesTLS(cfg.DNS.TLS.Listen[0]) {
		t.Error("DNS over TLS is served without a certificate")
	}

	nodetest.WriteCertificate(t, cert, key, 2, end, true)
	nodetest.Eventually(t, "both listeners are back, and the alarms are gone", func() bool {
		return servesTLS(cfg.API.Listen) && servesTLS(cfg.DNS.TLS.Listen[0]) && broken() == 0
	})
}
