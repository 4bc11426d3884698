package nodeconfig

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

func TestConfigDefaults(t *testing.T) {
	c, err := Parse([]byte("node: ns1\ndataDir: /d\ncluster: {advertise: \"192.0.2.1:7300\"}\n"), "node.yaml")
	if err != nil {
		t.Fatal(err)
	}

	want := Config{
		Node: "ns1", Role: RoleNode, DataDir: "/d", DNS: DNS{}.WithDefaults(), API: API{Listen: "127.0.0.1:8080"},
		Cluster: Cluster{Listen: "0.0.0.0:7300", Advertise: "192.0.2.1:7300", Grace: units.Duration(10 * time.Second), RaftMultiplier: 1, UpgradeAfter: units.Duration(24 * time.Hour)},
		Backup:  Backup{Dir: "/d/backups", Every: units.Duration(24 * time.Hour), Keep: 7},
	}
	if !reflect.DeepEqual(*c, want) {
		t.Errorf("%+v\nwant %+v", *c, want)
	}

	c, err = Parse([]byte("node: ns1\ndataDir: /d\ncluster: {listen: \"127.0.0.1:1\", bootstrap: true, grace: 2s}\n"), "node.yaml")
	if err != nil || c.Cluster.Advertise != "127.0.0.1:1" || c.Cluster.Grace != units.Duration(2*time.Second) {
		t.Errorf("Parse() = %+v, %v; want it to advertise its listen address, with a grace of 2s", c, err)
	}
}

func TestEveryVoterTakesBackups(t *testing.T) {
	for settings, want := range map[string]bool{
		"":                                true,
		"backup: {}":                      true,
		"witness: true":                   true,
		"backup: {disabled: true}":        false,
		"edge: true":                      false,
		"edge: true\nbackup: {every: 1h}": true,
		"role: agent\nregion: eu":         false,
	} {
		c, err := Parse([]byte("node: ns1\ndataDir: /d\ncluster: {listen: \"127.0.0.1:1\", join: [\"127.0.0.1:2\"]}\n"+settings), "node.yaml")
		if err != nil {
			t.Fatal(err)
		}
		if got := c.Backup.Scheduled(); got != want {
			t.Errorf("with %q, Scheduled() = %t, want %t", settings, got, want)
		}
	}
}

// All problems are reported together, each with its line and column.
func TestConfigMistakesAtOnce(t *testing.T) {
	text := `node: "no spaces"
region: "-x"
dns:
  listen: ["127.0.0.1", "127.0.0.1:70000"]
  udpSize: 4096
api:
  listen: "192.0.2.1:8080"
  tls: {cert: a.pem}
cluster:
  listen: "0.0.0.0:7300"
  bootstrap: true
  join: ["192.0.2.7"]
  grace: 10ms
probing:
  allow: ["10.0.0.1/8"]
  reference: ["udp://a.b:443", "tcp://192.0.2.7"]
`

	_, err := Parse([]byte(text), "node.yaml")
	got := problemsOf(t, err)
	want := []string{ // a missing top-level key has no position
		"1:7 /node", "0:0 /dataDir", "2:9 /region", "4:12 /dns/listen/0", "4:25 /dns/listen/1", "5:12 /dns/udpSize", "8:3 /api/tls",
		"9:1 /cluster/advertise", "12:10 /cluster/join/0", "13:10 /cluster/grace", "15:11 /probing/allow/0",
		"16:15 /probing/reference/0", "16:32 /probing/reference/1",
	}

	slices.Sort(want)
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("%s\ngot  %q\nwant %q", err, got, want)
	}

	for _, part := range []string{"node.yaml:1:7", "512 and 1400", "1s and 1h", "write 10.0.0.0/8", "tcp://ADDRESS:PORT"} {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("%q is not in %s", part, err)
		}
	}
}

// problemsOf returns the problems in err as "line:column pointer".
func problemsOf(t *testing.T, err error) []string {
	t.Helper()
	var e *apierr.Error
	if !errors.As(err, &e) || e.Kind != apierr.Invalid {
		t.Fatalf("%v is not of kind invalid", err)
	}

	var list []string
	for _, p := range e.Problems {
		list = append(list, fmt.Sprintf("%d:%d %s", p.Line, p.Column, p.Pointer))
	}
	return list
}

func TestConfigRules(t *testing.T) {
	for text, want := range map[string]string{
		`api: {listen: "192.0.2.1:8080"}`:                                 "/api/listen",
		`api: {listen: ":8080"}`:                                          "/api/listen",
		`api: {listen: "ns1.example.com:8080"}`:                           "/api/listen", // a hostname does not count as loopback
		`api: {listen: "0.0.0.0:8080", insecure: true}`:                   "",
		`api: {listen: "0.0.0.0:8080", tls: {cert: c, key: k}}`:           "",
		`api: {listen: "[::1]:8080"}`:                                     "",
		`api: {listen: "localhost:8080"}`:                                 "",
		`api: {trustedProxies: ["127.0.0.1/32", "10.0.0.0/8"]}`:           "",
		`api: {trustedProxies: ["10.0.0.1/8"]}`:                           "/api/trustedProxies/0",
		`api: {listen: "127.9.9.9:8080"}`:                                 "",
		`cluster: {bootstrap: true}`:                                      "/cluster/advertise",
		`cluster: {join: ["192.0.2.1:7300"]}`:                             "/cluster/advertise",
		`cluster: {join: ["ns1:7300"], advertise: "ns2:7300"}`:            "",
		`cluster: {join: ["ns1"], advertise: "ns2:7300"}`:                 "/cluster/join/0",
		`cluster: {bootstrap: true, advertise: "[2001:db8::1]:7300"}`:     "",
		`cluster: {bootstrap: true, listen: ":7300"}`:                     "/cluster/advertise",
		`cluster: {grace: 1s}`:                                            "",
		`cluster: {grace: 1h}`:                                            "",
		`cluster: {grace: 3601s}`:                                         "/cluster/grace",
		`dns: {udpSize: 512}`:                                             "",
		`dns: {udpSize: 1400}`:                                            "",
		`dns: {udpSize: 511}`:                                             "/dns/udpSize",
		`dns: {listen: ["127.0.0.1:x"]}`:                                  "/dns/listen/0",
		`dns: {listen: ["127.0.0.1:-1"]}`:                                 "/dns/listen/0",
		`probing: {allow: ["10.0.0.0/8"], reference: ["tcp://[::1]:80"]}`: "",
		`probing: {resolvers: ["192.0.2.53:53", "[::1]:5353"]}`:           "",
		`probing: {resolvers: ["192.0.2.53"]}`:                            "/probing/resolvers/0",
		`probing: {resolvers: ["dns.example.net:53"]}`:                    "/probing/resolvers/0",
		`backup: {dir: /b}`:                                               "",
		`backup: {every: 1h}`:                                             "",
		`backup: {dir: /b, every: 59s}`:                                   "/backup/every",
		`backup: {dir: /b, keep: 1001}`:                                   "/backup/keep",
		`dns: {lisen: ["127.0.0.1:53"]}`:                                  "/dns/lisen",
	} {
		_, err := Parse([]byte("node: ns1\ndataDir: /d\n"+text+"\n"), "f")
		switch {
		case want == "" && err != nil:
			t.Errorf("Parse(%s) = %v, want no error", text, err)
		case want != "" && err == nil:
			t.Errorf("%s: accepted", text)
		case want != "":
			if got := problemsOf(t, err); len(got) != 1 || !strings.HasPrefix(got[0], "3:") || !strings.HasSuffix(got[0], " "+want) {
				t.Errorf("%s: %q, want %s", text, got, want)
			}
		}
	}
}

func TestLoadConfig(t *testing.T) {
	file := filepath.Join(t.TempDir(), "node.yaml")
	if _, err := Load(file); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
	if err := os.WriteFile(file, []byte("node: [\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Load(file); err == nil || !strings.Contains(err.Error(), file) {
		t.Errorf("a broken file: %v, want its name", err)
	}
	if err := os.WriteFile(file, []byte("node: ns1\ndataDir: /d\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if c, err := Load(file); err != nil || c.Node != "ns1" {
		t.Errorf("Load() = %+v, %v; want node ns1", c, err)
	}
}

func TestAgentConfig(t *testing.T) {
	_, err := Parse([]byte(`
node: probe1
role: agent
dataDir: /tmp/x
dns: {listen: ["127.0.0.1:5300"]}
geo: {database: x.mmdb}
api: {tls: {cert: a, key: b}}
cluster: {listen: "127.0.0.1:7300", bootstrap: true}
probing: {budget: -1}
`), "agent.yaml")

	for _, want := range []string{"agent.yaml:5:1: ", "does not serve DNS", "does not use geographic data", "remove api.tls", "cannot start a cluster", "needs the cluster ports", "-1 must be between"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v lacks %q", err, want)
		}
	}

	if _, err := Parse([]byte("node: a\nrole: prober\ndataDir: x\n"), "x"); err == nil || !strings.Contains(err.Error(), `"prober" is not a role`) {
		t.Error(err)
	}
}

// Every setting of the dns section is parsed and validated, with the position of each problem.
func TestDNSConfig(t *testing.T) {
	c, err := Parse([]byte(`node: ns1
dataDir: /x
dns:
  listen: ["127.0.0.1:5300"]
  nsid: ns1.us-east
  tcp: {idleTimeout: 20s, maxConns: 10}
  rateLimit: {responsesPerSecond: 0, slip: 1, amplification: 10, exempt: []}
  chaos: {version: Meridian, id: ns1}
`), "node.yaml")
	if err != nil {
		t.Fatal(err)
	}

	d := c.DNS
	if d.NSID != "ns1.us-east" || d.TCP.IdleTimeout != units.Duration(20*time.Second) || d.TCP.MaxConnsPerClient != 10 || *d.RateLimit.ResponsesPerSecond != 0 ||
		*d.RateLimit.Slip != 1 || *d.RateLimit.Amplification != 10 || d.RateLimit.Exempt == nil || len(d.RateLimit.Exempt) != 0 || d.Chaos.Version != "Meridian" || d.Chaos.ID != "ns1" {
		t.Errorf("read as %+v", d)
	}

	_, err = Parse([]byte(`node: ns1
dataDir: /x
dns:
  listen: [localhost:5300]
  udpSize: 100
  rateLimit:
    slip: 11
    exempt: [10.0.0.1/8]
`), "node.yaml")

	for _, want := range []string{"node.yaml:4:", "node.yaml:5:", "node.yaml:7:", "node.yaml:8:", "write 10.0.0.0/8", "11 must be between 1 and 10"} {
		if err == nil || !bytes.Contains([]byte(err.Error()), []byte(want)) {
			t.Errorf("the errors are %v, without %q", err, want)
		}
	}
}

func TestTelemetryConfig(t *testing.T) {
	for section, want := range map[string]string{
		`dnstap: {address: "unix:/run/dnstap.sock"}`:                "",
		`dnstap: {address: "unix:///run/dnstap.sock", every: 1}`:    "",
		`dnstap: {address: "tcp://[::1]:6000"}`:                     "",
		`dnstap: {address: "tcp://192.0.2.1:6000", insecure: true}`: "",
		`dnstap: {address: "tcp://192.0.2.1:6000"}`:                 "unencrypted",
		`dnstap: {address: "tcp://localhost"}`:                      "tcp://HOST:PORT",
		`dnstap: {address: "unix:dnstap.sock"}`:                     "unix:/ABSOLUTE/PATH",
		`dnstap: {address: "unix:/s", every: 0}`:                    "remove the section",
		`metrics: {maxServices: 0, services: ["*.example.com"]}`:    "",
		`metrics: {maxEndpoints: -1}`:                               "between 0",
		`metrics: {services: [a.example.com, A.example.com.]}`:      "listed twice",
		"role: agent\nmetrics: {requireToken: true}":                `remove the "metrics" section`,
		"role: agent\ndnstap: {address: \"unix:/s\"}":               `remove the "dnstap" section`,
	} {
		_, err := Parse([]byte("node: ns1\ndataDir: /d\n"+section+"\n"), "node.yaml")
		if (want == "" && err != nil) || (want != "" && (err == nil || !strings.Contains(err.Error(), want))) {
			t.Errorf("%s: got %v, want %q", section, err, want)
		}
	}
}

func TestErrorsHideTheProxysPassword(t *testing.T) {
	for _, proxy := range []string{"http://u:hunter2@p:3128", "u:hunter2@p", "u:it's-hunter2@p", "{http://u:hunter2@p}", `{url: "ftp://u:hunter2@p"}`} {
		_, err := Parse([]byte("node: ns1\ndataDir: /d\nproxy: "+proxy), "node.yaml")
		if got := fmt.Sprint(err); !strings.Contains(got, "/proxy") || strings.Contains(got, "hunter2") {
			t.Errorf("%s: got %q, want an error without the password", proxy, got)
		}
	}
}
