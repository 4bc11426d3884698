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
	_, port, _ := net.SplitHostPort(taken.API.Listen)
	for name, c := range map[string]struct {
		cfg, running Config
		ok           bool
	}{
		"a free port":           {cfg: Config{API: API{Listen: "127.0.0.1:0"}}, ok: true},
		"another's port":        {cfg: taken},
		"its own port":          {cfg: taken, running: taken, ok: true},
		"another's address":     {cfg: taken, running: Config{API: API{Listen: "127.0.0.2:" + port}}},
		"a mistyped dataDir":    {cfg: Config{DataDir: t.TempDir() + "/dtaa"}, running: Config{DataDir: t.TempDir()}},
		"a moved dataDir":       {cfg: Config{DataDir: "."}, running: Config{DataDir: t.TempDir()}, ok: true},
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

func TestOverlappingListeners(t *testing.T) {
	for settings, overlap := range map[string]bool{
		`api: {listen: ":8080", loopback: "127.0.0.1:8080", insecure: true}`:          true,
		`api: {listen: "0.0.0.0:8080", loopback: "[::1]:8080", insecure: true}`:       true,
		`api: {listen: "localhost:8080", loopback: "127.0.0.1:8080"}`:                 true,
		`api: {listen: "127.0.0.1:7300"}`:                                             true,
		`api: {listen: "192.0.2.1:8080", loopback: "127.0.0.1:8080", insecure: true}`: false,
		`api: {listen: "[::1]:53"}, dns: {listen: ["0.0.0.0:53"]}`:                    false,
		`dns: {listen: ["0.0.0.0:53", "[::]:53"]}`:                                    false,
	} {
		cfg, err := Parse([]byte("{node: a, dataDir: /d, "+settings+"}"), "node.yaml")
		if err != nil {
			t.Fatal(err)
		}

		if err := checkOverlaps(*cfg, []string{cfg.API.Listen}); (err != nil) != overlap {
			t.Errorf("%s: error = %v, want one: %t", settings, err, overlap)
		}
	}
}

func TestOverlapWithOwnPortIsNotExcused(t *testing.T) {
	own, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer own.Close()

	_, port, _ := net.SplitHostPort(own.Addr().String())
	running := Config{API: API{Listen: ":" + port}}
	next := Config{API: API{Listen: ":" + port, Loopback: own.Addr().String()}}
	if CheckStart(next, running) == nil {
		t.Error("CheckStart accepts api.loopback on the port of api.listen")
	}
}

func TestReferenceWithoutHost(t *testing.T) {
	for target, ok := range map[string]bool{"tcp://:443": true, ":443": false} {
		_, err := Parse([]byte(`{node: a, dataDir: /d, probing: {reference: ["`+target+`"]}}`), "node.yaml")
		if (err == nil) != ok {
			t.Errorf("%s: error = %v, want success: %t", target, err, ok)
		}
	}
}
