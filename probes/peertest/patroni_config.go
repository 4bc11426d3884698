package peertest

import (
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
)

// Configure merges a JSON object into the cluster's dynamic configuration.
func (p *Patroni) Configure(t testing.TB, patch string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPatch, p.Members[0].url("/config"), strings.NewReader(patch))
	if err != nil {
		t.Fatal(err)
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	res.Body.Close()
	if res.StatusCode != http.StatusOK {
		t.Fatalf("configuring %s: %s", patch, res.Status)
	}
}

// Tag adds tags, given as a YAML mapping, to a member that has none. They take effect a moment later.
func (m *Member) Tag(t testing.TB, tags string) {
	t.Helper()
	config, err := os.ReadFile(m.config())
	if err == nil {
		err = os.WriteFile(m.config(), append(config, "tags: "+tags+"\n"...), 0o644)
	}
	if err == nil {
		err = m.patroni.Process.Signal(syscall.SIGHUP)
	}
	if err != nil {
		t.Fatal(err)
	}
}
