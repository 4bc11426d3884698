package reload

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
)

// A new pair is loaded. An invalid one is logged once, and the old one stays in use.
func TestCertificateReload(t *testing.T) {
	dir := t.TempDir()
	cert, key := filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	var text bytes.Buffer
	log := slog.New(slog.NewTextHandler(&text, nil))
	registry := prometheus.NewPedanticRegistry()

	var cfg nodeconfig.Config
	cfg.DNS.TLS.Listen = []string{"127.0.0.1:853"}
	cfg.DNS.TLS.Cert, cfg.DNS.TLS.Key = cert, key
	if err := Open(cfg, log, prometheus.NewRegistry()).Err(); err == nil || !strings.Contains(err.Error(), "dns.tls") || !strings.Contains(err.Error(), cert) {
		t.Errorf("without files: %v", err)
	}

	end := time.Unix(4_000_000_000, 0)
	nodetest.WriteCertificate(t, cert, key, 1, end, true)
	files := Open(cfg, log, registry)
	c, w := files.DNS, files.watchers[0]
	if err := files.Err(); err != nil {
		t.Fatal(err)
	}

	for _, step := range []struct {
		what   string
		change func()
		serial int64
		logged string // "" for nothing
	}{
		{"nothing has changed", func() {}, 1, ""},
		{"the same content in other files", func() {
			for _, f := range []string{cert, key} {
				b, _ := os.ReadFile(f)
				os.Remove(f)
				os.WriteFile(f, b, 0o600)
			}
		}, 1, ""},
		{"another pair", func() { nodetest.WriteCertificate(t, cert, key, 2, end, true) }, 2, "reloaded"},
		{"a key that does not fit", func() { nodetest.WriteCertificate(t, cert, key, 3, end, false) }, 2, "does not match"},
		{"the same again", func() {}, 2, ""},
		{"no files", func() {
			os.Remove(cert)
			os.Remove(key)
		}, 2, "no such file"},
		{"still none", func() {}, 2, ""},
		{"a good pair", func() { nodetest.WriteCertificate(t, cert, key, 4, end.Add(time.Hour), true) }, 4, "reloaded"},
	} {
		text.Reset()
		step.change()
		w.reloadIfChanged()
		if n := c.Current().Leaf.SerialNumber.Int64(); n != step.serial {
			t.Errorf("%s: certificate %d is in use, want %d", step.what, n, step.serial)
		}
		if got := text.String(); (got != "") != (step.logged != "") || !strings.Contains(got, step.logged) || strings.Count(got, "\n") > 1 {
			t.Errorf("%s: logged %q", step.what, got)
		}
	}

	families, err := registry.Gather()
	if err != nil || len(families) != 2 || families[0].GetMetric()[0].GetGauge().GetValue() != 4_000_003_600 {
		t.Errorf("metrics are %v (%v)", families, err)
	}
}
