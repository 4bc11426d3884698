package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/migrate/zonecompare"
	"github.com/meridian-gtm/meridian/probes/peertest"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// startOldServer runs a nameserver for example.com until the test ends, and returns its address and directory. In files
// and args, $DIR, $HOST and $PORT are replaced.
func startOldServer(t *testing.T, files map[string]string, program, args string) (addr, dir string) {
	path := peertest.Program(t, program)
	addr, dir = peertest.Addr(t, "127.0.0.1"), peertest.Dir(t, "")
	host, port, _ := net.SplitHostPort(addr)

	fill := strings.NewReplacer("$DIR", dir, "$HOST", host, "$PORT", port)
	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(fill.Replace(text)), 0o600)); err != nil {
			t.Fatal(err)
		}
	}

	peertest.Start(t, exec.Command(path, strings.Fields(fill.Replace(args))...), os.Kill)
	for _, network := range []string{"tcp", "udp"} {
		peertest.Await(t, program+" serves the zone", func() error {
			r, _, err := (&dns.Client{Net: network}).Exchange(new(dns.Msg).SetQuestion("example.com.", dns.TypeSOA), addr)
			if err == nil && !r.Authoritative {
				err = errors.New("not authoritative")
			}
			return err
		})
	}

	return addr, dir
}

// compareWith loads a zone and a document into a new node, and returns a function that runs zone compare against it.
func compareWith(t *testing.T, zone, document string) func(flags string) (string, int) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	addr := apiServer(t, webtest.New()).URL
	for _, step := range [][2]string{{"zone import -", zone}, {"apply -f -", document}} {
		if out, code := runLine(t, addr, step[0], step[1]); code != 0 {
			t.Fatalf("%s: exit code %d, want 0: %s", step[0], code, out)
		}
	}

	return func(flags string) (string, int) {
		return runLine(t, addr, "zone compare example.com --rate 100000 "+flags, "")
	}
}

// differences runs a comparison and returns one line for each difference.
func differences(t *testing.T, compare func(string) (string, int), flags string) (string, zonecompare.Report) {
	t.Helper()
	out, code := compare(flags + " -o json")
	var r zonecompare.Report
	if err := json.Unmarshal([]byte(out), &r); err != nil || code != min(len(r.Differences), 1)*2 {
		t.Fatalf("exit code %d: %s", code, out)
	}

	var b strings.Builder
	for _, d := range r.Differences {
		fmt.Fprintln(&b, d.Name, d.Type, d.Clients, d.Old, d.Meridian)
	}
	return b.String(), r
}

func TestZoneCompareWithBIND(t *testing.T) {
	shared := `$ORIGIN example.com.
$TTL 300
@ MX 10 Mail.example.net.
*.apps A 192.0.2.7
alias CNAME www
child NS ns.child
child DS 1 13 2 ` + strings.Repeat("ab", 32) + `
moved DNAME example.net.
big TXT ` + strings.Repeat(strings.Repeat("x", 250)+" ", 8) + "\n"

	const key = `key "k" { algorithm hmac-sha256; secret "c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0"; };`
	server, dir := startOldServer(t, map[string]string{
		"key": key,
		"named.conf": key + `options { directory "$DIR"; pid-file none; session-keyfile none; listen-on port $PORT { $HOST; }; listen-on-v6 { none; };
recursion no; dnssec-validation no; notify no; allow-transfer { key k; }; }; controls {}; zone "example.com" { type primary; file "zone"; };`,
		"zone": shared + `@ SOA old.example.net. h 7 1h 1h 1w 1h
@ NS old.example.net.
@ DNSKEY 256 3 15 l02Woi0iS8Aa25FQkUd9RMzZHJpBoRQwAQEX1SxZJA4=
ns.child A 192.0.2.53
www A 192.0.2.1
www A 192.0.2.2
changed A 192.0.2.3
changed TXT "forgotten"
lost A 192.0.2.4
x.apps A 192.0.2.7
slow 900 A 192.0.2.5
`,
	}, "named", "-g -n 1 -c $DIR/named.conf")

	compare := compareWith(t, shared+"@ SOA ns1.example.net. h 1 2h 1h 2w 5m\n@ NS ns1.example.net.\nns.child A 192.0.2.54\nchanged A 192.0.2.33\nnew A 192.0.2.6\nslow A 192.0.2.5\n",
		"pools: [{name: p, endpoints: [{name: a, address: 192.0.2.1}, {name: b, address: 192.0.2.2}]}]\nservices: [{name: www.example.com, steer: {pool: p}}]\n")
	const known = `changed.example.com A [] [A 192.0.2.3] [A 192.0.2.33]
changed.example.com TXT [] [TXT "forgotten"] [NODATA]
ns.child.example.com A [] [A 192.0.2.53] [A 192.0.2.54]
`
	const lost, added = "lost.example.com A [] [A 192.0.2.4] [NXDOMAIN]\n", "new.example.com A [] [NXDOMAIN] [A 192.0.2.6]\n"
	for flags, want := range map[string]string{"": known + added, "--key-file " + dir + "/key": known + lost + added, "--file " + dir + "/zone": known + lost + added} {
		got, r := differences(t, compare, "--server "+server+" "+flags)
		warnings := strings.Join(r.Warnings, "\n")
		if got != want || r.Complete != (flags != "") || strings.Contains(warnings, "names that Meridian lacks cannot be found") == r.Complete ||
			!strings.Contains(warnings, "slow.example.com A has a TTL of 900 s") {
			t.Errorf("%q: got\n%swant\n%s%s", flags, got, want, warnings)
		}
	}

	if out, code := compare("--server " + server); code != 2 || !strings.Contains(out, "new.example.com A\n  old       NXDOMAIN\n  meridian  A 192.0.2.6\n") {
		t.Errorf("exit code %d: %s", code, out)
	}

	for flags, want := range map[string]string{"": "--server 192.0.2.53", "--server " + server + " --client x": `--client "x"`, "--server " + server + " --rate 0": "--rate must be"} {
		if out, code := compare(flags); code != 1 || !strings.Contains(out, want) {
			t.Errorf("%q: exit code %d: %s", flags, code, out)
		}
	}
}

func TestZoneCompareWithGdnsd(t *testing.T) {
	const apex = "$ORIGIN example.com.\n@ 300 SOA ns1.example.net. h 1 2h 1h 2w 300\n@ 300 NS ns1.example.net.\n"
	server, dir := startOldServer(t, map[string]string{
		"config": `options = { listen = $HOST:$PORT, run_dir = $DIR/run, state_dir = $DIR/run, udp_threads = 1, tcp_threads = 1 }
plugins = { weighted = { w = { a = [ 192.0.2.1, 1 ], b = [ 192.0.2.2, 1 ] }, c = { a = [ a.example.net., 1 ], b = [ b.example.net., 1 ] } }
geoip = { maps = { m = { datacenters = [ a, b ], nets = { 203.0.113.0/24 = b } } }, resources = { g = { map = m, dcmap = { a = 192.0.2.1, b = 192.0.2.2 } } } } }`,
		"zones/example.com": apex + "w DYNA weighted!w\nc DYNC weighted!c\ng DYNA geoip!g\n",
	}, "gdnsd", "-c $DIR start")

	const document = `pools:
  - {name: a, endpoints: [{name: a, address: 192.0.2.1}]}
  - {name: b, endpoints: [{name: a, address: 192.0.2.2}]}
  - {name: c, endpoints: [{name: a, address: 192.0.2.3}]}
  - {name: cdn, endpoints: [{name: a, hostname: a.example.net}, {name: b, hostname: b.example.net}]}
services:
  - {name: c.example.com, steer: {pool: cdn}}
  - {name: g.example.com, steer: {geo: [{match: {cidrs: [203.0.113.0/24]}, pool: b}], default: {pool: a}}}
  - {name: w.example.com, steer: {weighted: [{pool: a}, {pool: b}]}}
`

	for _, c := range []struct{ old, new, want string }{
		{"", "", ""},
		{"pool: b}], default", "pool: c}], default", "g.example.com A [203.0.113.0/24] [A 192.0.2.2] [A 192.0.2.3]\n"},
		{"{pool: b}]}}", "{pool: b}, {pool: c}]}}", "w.example.com A [] [A 192.0.2.1 A 192.0.2.2] [A 192.0.2.1 A 192.0.2.2 A 192.0.2.3]\n"},
		{"  - {name: c.example.com, steer: {pool: cdn}}\n", "", "c.example.com A [] [CNAME a.example.net. CNAME b.example.net.] [NXDOMAIN]\n"},
	} {
		compare := compareWith(t, apex, strings.Replace(document, c.old, c.new, 1))
		if got, _ := differences(t, compare, "--server "+server+" --file "+dir+"/zones/example.com"); got != c.want {
			t.Errorf("with %q: got\n%swant\n%s", c.new, got, c.want)
		}
	}
}
