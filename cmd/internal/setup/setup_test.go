package setup

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/acme"
)

func TestBestAddresses(t *testing.T) {
	for _, tt := range []struct{ name, have, public, want string }{
		{"only loopback", "lo=127.0.0.1 eth0=fe80::1", "", ""},
		{"public before private", "eth0=10.0.0.5 eth1=192.0.2.53 vpn=100.64.0.1", "", "192.0.2.53"},
		{"containers", "docker0=172.17.0.1 eth0=10.0.0.5", "", "10.0.0.5"},
		{"anycast", "lo=203.0.113.53 eth0=192.0.2.53", "", "192.0.2.53"},
		{"IPv4 first", "eth0=2001:db8::53 eth0=10.0.0.5", "", "10.0.0.5"},
		{"only IPv6", "eth0=2001:db8::53 eth0=fd00::1", "", "2001:db8::53"},
		{"ambiguous", "eth0=192.0.2.53 eth1=192.0.2.54", "", "192.0.2.53 192.0.2.54"},
		{"NAT", "eth0=10.0.0.5 eth1=192.0.2.53", "203.0.113.1", "10.0.0.5"},
		{"no NAT after all", "eth0=10.0.0.5 eth1=192.0.2.53", "192.0.2.53", "192.0.2.53"},
	} {
		var list []host.Address
		for field := range strings.FieldsSeq(tt.have) {
			device, addr, _ := strings.Cut(field, "=")
			list = append(list, host.Address{IP: netip.MustParseAddr(addr), Device: device})
		}

		var got []string
		public, _ := netip.ParseAddr(tt.public)
		for _, c := range host.BestAddresses(list, public) {
			got = append(got, c.IP.String())
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: got %v, want %s", tt.name, got, tt.want)
		}
	}
}

func TestChooseAddress(t *testing.T) {
	list := []host.Address{{IP: netip.MustParseAddr("192.0.2.1"), Device: "eth0"}, {IP: netip.MustParseAddr("192.0.2.2"), Device: "eth1"}}
	answers := []string{"", "3", "2"}
	ask := func(string) (answer string, err error) {
		if len(answers) == 0 {
			return "", errors.ErrUnsupported
		}
		answer, answers = answers[0], answers[1:]
		return answer, nil
	}

	if got, err := chooseAddress(list, ask); got != list[1].IP {
		t.Errorf("after two bad answers and a 2: got %v, %v", got, err)
	}
	if _, err := chooseAddress(list, ask); !strings.Contains(fmt.Sprint(err), "--address") {
		t.Errorf("without a terminal: got %v, want advice to pass --address", err)
	}
}

func sampleToken(lifetime time.Duration) joinToken {
	return joinToken{
		Secret: "mer_secret", Address: "127.0.0.1:1", Cluster: "c1", Expires: time.Now().Add(lifetime).Unix(),
		Allow: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}, Reference: []string{"tcp://127.0.0.1:2"},
	}
}

func TestTokenSurvivesCopying(t *testing.T) {
	want := sampleToken(time.Hour)
	text := want.encode()
	for _, input := range []string{text, "\ufeff  " + text + "\r\n", `"` + text + `"`, text[:80] + "\n" + text[80:]} {
		if got, err := parseToken([]byte(input)); !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %+v, %v", input, got, err)
		}
	}

	for i := len(tokenPrefix); i < len(text); i++ {
		for _, input := range []string{text[:i], text[:i] + "A" + text[i+1:]} {
			if got, err := parseToken([]byte(input)); err == nil && !reflect.DeepEqual(got, want) {
				t.Fatalf("the damaged token %s was read as %+v", input, got)
			}
		}
	}
}

func TestSettingsRoundTrip(t *testing.T) {
	token, want := sampleToken(0), defaults
	want.Name, want.Region, want.DataDir = "007", "no", `/srv/a: "b" #c`
	want.Address, want.Public = netip.MustParseAddr("fd00::1"), netip.MustParseAddr("2001:db8::53")
	want.Allow, want.Reference, want.Join = token.Allow, token.Reference, []string{token.Address}
	want.Backups, want.HTTPS.Port = true, 8443
	want.HTTPS.ACME = acme.Config{
		Names: []string{"*.example.com"}, AgreeTerms: true, Email: "a@example.com", Directory: "https://ca.example.com", CA: "/ca",
	}

	cfg, err := node.ParseConfig([]byte(want.render()), "node.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if got := settingsOf(cfg); !reflect.DeepEqual(got, want) || cfg.DNS.Advertise != "[2001:db8::53]:53" {
		t.Errorf("got %+v and dns.advertise %q, want %+v", got, cfg.DNS.Advertise, want)
	}
}

func TestPackagedFileIsRecognized(t *testing.T) {
	text, err := os.ReadFile("../../../deploy/package/node.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if originOf(string(text)) != packaged {
		t.Errorf("originOf must know the checksum %s, as well as those of earlier packages", checksum(string(text)))
	}
}

func TestRefusalsChangeNothing(t *testing.T) {
	busy, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	_, busyPort, _ := net.SplitHostPort(busy.LocalAddr().String())

	const fresh = " --region eu --name ns1 --address 127.0.0.1 --data-dir data"
	const file = "node: ns1\nregion: eu\ndataDir: data\ncluster:\n  listen: 127.0.0.1:3\n"
	valid := sampleToken(time.Hour).encode()

	for _, tt := range []struct{ args, config, input, want string }{
		{args: "init --allow 10.0.0.1/8" + fresh, want: "write 10.0.0.0/8"},
		{args: "init --reference example.com" + fresh, want: "not a host and port"},
		{args: "init --public-address 0.0.0.0" + fresh, want: "not one machine's IP address"},
		{args: "init --https ns1.example.com" + fresh, want: "pass --acme-agree-terms"},
		{args: "init --acme-email a@example.com" + fresh, want: "need --https NAME"},
		{args: "init --https-cert cert" + fresh, want: "need each other"},
		{args: "init --https-cert node.yaml --https-key node.yaml" + fresh, want: "PEM data"},
		{args: "init --addr 127.0.0.1" + fresh, want: "takes no --addr"},
		{args: "init --dns-port " + busyPort + fresh, want: "another port with --dns-port"},
		{args: "init" + fresh + " --data-dir ..", want: "needs an empty data directory"},
		{args: "init --region us", config: withHeader(file) + "# mine\n", want: "disagrees with --region"},
		{args: "init", config: file + "  bootstrap: true\n", want: "could create a second cluster"},
		{args: "init", config: file + "  join: [127.0.0.1:1]\n", want: "run meridian join"},
		{args: "init", config: withHeader(file), want: "its data is gone"},
		{args: "init", config: withHeader(file) + "# mine\n", want: "was set up before"},
		{args: "join", config: file, input: valid, want: "names no cluster"},
		{args: "join --witness", config: file, want: "disagrees with --witness"},
		{args: "join --witness --dns-port 54" + fresh, want: "leave out --dns-port"},
		{args: "join", config: file + "witness: true\ndns: {listen: [\"127.0.0.1:4\"]}\n", want: "a witness does not serve DNS"},
		{args: "join", config: file + "witness: true\nrole: agent\n", want: "which an agent does not"},
		{args: "init", config: file + "  bootstrap: true\nwitness: true\n", want: "a witness cannot start a cluster"},
		{args: "join --edge --witness" + fresh, want: "choose one"},
		{args: "join --edge", config: file, want: "disagrees with --edge"},
		{args: "join" + fresh, want: "there is no join token"},
		{args: "join" + fresh, input: "mer_secret", want: "not a join token"},
		{args: "join" + fresh, input: valid[:60], want: "incomplete or mistyped"},
		{args: "join" + fresh, input: sampleToken(-time.Minute).encode(), want: "token expired at"},
	} {
		t.Run(tt.want, func(t *testing.T) {
			t.Chdir(t.TempDir())
			t.Setenv("MERIDIAN_CONFIG", "contexts.yaml")
			if err := os.WriteFile("node.yaml", []byte(tt.config), 0o600); err != nil {
				t.Fatal(err)
			}

			var out strings.Builder
			root := cli.Command("", "", InitCommand(), JoinCommand())
			code := cli.Run(t.Context(), root, strings.Fields(tt.args+" -c node.yaml"), strings.NewReader(tt.input), &out, &out)
			if code != 1 || !strings.Contains(out.String(), tt.want) || strings.Contains(out.String(), "mer_secret") {
				t.Errorf("meridian %s exited with %d:\n%s", tt.args, code, &out)
			}

			config, _ := os.ReadFile("node.yaml")
			data, _ := os.ReadDir("data")
			if string(config) != tt.config || len(data) > 0 {
				t.Errorf("it left the data %v and the configuration %q", data, config)
			}
		})
	}
}

func TestSmallMachineNeedsConsent(t *testing.T) {
	cmd := new(cobra.Command)
	cmd.SetIn(strings.NewReader("y\n"))
	cmd.SetErr(io.Discard)

	for _, yes := range []bool{false, true} {
		m := &machine{cmd: cmd, yes: yes}
		if err := m.confirmSmall(t.Context(), "little room is left"); (err == nil) != yes {
			t.Errorf("without a terminal, and with yes = %t: error %v", yes, err)
		}
	}
}
