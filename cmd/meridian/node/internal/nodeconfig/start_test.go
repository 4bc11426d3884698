package nodeconfig

import (
	"net"
	"slices"
	"testing"
)

func TestCheckStart(t *testing.T) {
	other, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()

	taken := Config{API: API{Listen: other.Addr().String()}}
	for name, c := range map[string]struct {
		cfg, running Config
		ok           bool
	}{
		"a free port":           {cfg: Config{API: API{Listen: "127.0.0.1:0"}}, ok: true},
		"another's port":        {cfg: taken},
		"its own port":          {cfg: taken, running: taken, ok: true},
		"a missing certificate": {cfg: Config{API: API{TLS: &TLS{Cert: "/missing", Key: "/missing"}}}},
	} {
		if err := CheckStart(c.cfg, c.running); (err == nil) != c.ok {
			t.Errorf("%s: CheckStart = %v, want success: %t", name, err, c.ok)
		}
	}
}

func TestReferenceNeedsNoScheme(t *testing.T) {
	cfg, err := Parse([]byte(`{node: a, dataDir: /d, probing: {reference: ["192.0.2.1:443", "tcp://[2001:db8::1]:53"]}}`), "node.yaml")
	if err != nil {
		t.Fatal(err)
	}

	if want := []string{"tcp://192.0.2.1:443", "tcp://[2001:db8::1]:53"}; !slices.Equal(cfg.Probing.Reference, want) {
		t.Errorf("reference = %q, want %q", cfg.Probing.Reference, want)
	}
}
