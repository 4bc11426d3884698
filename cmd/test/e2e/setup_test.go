package e2e

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// setupHost is a directory and an address that stand for a machine without systemd. Its shell has the flags for a
// first init or join in $NEW.
type setupHost struct {
	t                   *testing.T
	dir, flags, cluster string
}

func newSetupHost(t *testing.T, name string) *setupHost {
	host := harness.LoopbackHost()
	port := func(addr string) string { return addr[strings.LastIndex(addr, ":")+1:] }

	h := &setupHost{t: t, dir: t.TempDir(), cluster: harness.FreeAddr(t, host)}
	h.flags = strings.Join([]string{
		"-c node.yaml --data-dir data --region", name, "--name", name, "--address", host, "--cluster-port", port(h.cluster),
		"--dns-port", port(harness.FreeAddr(t, host)), "--api-port", port(harness.FreeAddr(t, "127.0.0.1")),
	}, " ")
	return h
}

func (h *setupHost) shell(script string) *exec.Cmd {
	cmd, err := harness.DocShell(h.t.Context(), h.dir, script, "NEW="+h.flags, "MERIDIAN_ADDR=", "MERIDIAN_TOKEN=", "SUDO_USER=")
	if err != nil {
		h.t.Fatal(err)
	}
	return cmd
}

// expect runs a script, which must succeed and print want.
func (h *setupHost) expect(script, want string) {
	h.t.Helper()
	if out, err := h.shell(script).CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
		h.t.Fatalf("%s: %v, want %q in:\n%s", script, err, want, out)
	}
}

// serve starts the node, and waits until it listens.
func (h *setupHost) serve() (stop func()) {
	stop = harness.StartNode(h.t, h.shell("exec meridian serve -c node.yaml"), os.Interrupt)
	harness.Eventually(h.t, time.Minute, "the node listens", func() error {
		conn, err := net.Dial("tcp", h.cluster)
		if err == nil {
			conn.Close()
		}
		return err
	})
	return stop
}

func TestInitAndJoin(t *testing.T) {
	tier.NotQuick(t)
	t.Parallel()
	ns1, ns2, other := newSetupHost(t, "ns1"), newSetupHost(t, "ns2"), newSetupHost(t, "other")
	token := ns1.dir + "/token"

	// One run was killed while it prepared the data, and the next while it moved the data into place.
	ns1.expect("mkdir -p data/enrolled.new/tls && meridian init $NEW --allow 10.0.0.0/8 >token", "meridian serve --config")
	ns1.expect("mkdir data/enrolled && mv data/tls data/admin.token data/enrolled && meridian init $NEW", "not running")
	ns1.expect("! meridian init $NEW --join-token", "no join token was created")
	stop := ns1.serve()
	ns1.expect("cp node.yaml before && meridian init $NEW && cmp node.yaml before", "1 node, and none may fail")
	ns1.expect("meridian get config -o yaml", "keep-names")
	ns1.expect("echo 'regions: [{name: us}]' | meridian apply -f - --prune --yes 2>&1", "safety-rule/keep-names stays")
	ns1.expect("meridian token list | grep join-", " node ")
	ns1.expect(`meridian init $NEW >again && test ! -s again && test "$(meridian token list | grep -c join-)" = 1`, "init --join-token")
	ns1.expect("meridian status --verbose; true", "meridian cluster show-passphrase")
	ns1.expect("meridian context show", " local\n")

	ns2.expect("! echo mer_unknown | meridian join $NEW --peer "+ns1.cluster+" && test ! -e node.yaml", "does not accept")
	ns2.expect("! meridian join $NEW --public-address "+harness.LoopbackHost()+" <"+token, "cannot connect to this one\n")
	ns1.expect("meridian init $NEW", "has 1 node")
	ns2.expect("meridian init $NEW && rm -r data node.yaml", "meridian cluster show-passphrase") // by mistake
	ns2.expect("meridian join $NEW <"+token+" && cat node.yaml", `allow: ["10.0.0.0/8"]`)
	ns1.expect("meridian token create before-ns2-runs --role viewer", "mer_")
	ns2.serve()
	ns2.expect("meridian join $NEW --token-file "+token, "ns2 is ready. The cluster has 2 nodes")
	ns2.expect("meridian context list", "no contexts")
	ns2.expect("cmp data/backup.passphrase "+ns1.dir+"/data/backup.passphrase && cat node.yaml", "data/backups")

	// Any node prints a join token when asked. A credential that was given is never replaced by the data directory's.
	const socket = " --addr unix:$PWD/data/api.sock"
	ns2.expect("cp node.yaml before && meridian init -c node.yaml --join-token && cmp node.yaml before", "merjoin_")
	ns1.expect(`awk '1; /^cluster:/ {print "  bootstrap: true"}' node.yaml >by-hand && meridian init -c by-hand --join-token`, "merjoin_")
	ns2.expect("meridian audit"+socket, "local/root from ns2 (claimed user ")
	ns2.expect("! meridian audit --token wrong"+socket, "unknown token")
	ns2.expect("meridian context add ci --token-env UNSET"+socket+" && ! meridian audit", "no API token")
	ns2.expect("ln -s data/api.sock . && ! MERIDIAN_CONFIG=none meridian audit --addr unix:$PWD/api.sock", "no API token")

	// HTTPS leaves the saved context working.
	host, _, _ := net.SplitHostPort(ns1.cluster)
	cert, key := (&harness.Cluster{T: t, Dir: t.TempDir()}).WriteSelfSignedCert(host)
	https := harness.FreeAddr(t, host)
	ns1.expect("meridian init $NEW --yes --https-cert "+cert+" --https-key "+key+" --https-port "+https[len(host)+1:], https)
	stop()
	stop = ns1.serve()
	ns1.expect("meridian init $NEW && meridian token list", "bootstrap")
	ns1.expect("meridian token list --token $(cat data/admin.token) --ca "+cert+" --addr https://"+https, "bootstrap")

	ns2.expect("! meridian join -c node.yaml --region moved && ! grep moved node.yaml", "--yes")
	ns2.expect("meridian join -c node.yaml --region moved --yes && grep moved node.yaml && cat node.yaml", "10.0.0.0/8")
	ns2.expect("! meridian join -c node.yaml", "still runs with its earlier settings")
	ns1.expect("! meridian join -c node.yaml --region moved", "run meridian init")

	// A file from a dry run is used as it is.
	other.expect("meridian init $NEW --dry-run >mine && test ! -e data && cp mine node.yaml", "")
	other.expect("meridian init -c node.yaml && cmp mine node.yaml", "merjoin_")
	other.expect("! meridian join -c node.yaml <"+token, "already a node of cluster")

	stop()
	ns1.expect("! grep bootstrap node.yaml && rm -r data && ! meridian serve -c node.yaml", "not in a cluster")
	ns1.expect("! meridian init $NEW", "its data is gone")

	// On loopback, a node does not listen for its old cluster. TestPackages covers that safeguard.
	ns1.expect("meridian init $NEW --yes", "context local-2")
}

func TestInitShowsPassphraseOnlyOnTerminal(t *testing.T) {
	tier.NotQuick(t)
	t.Parallel()
	for name, c := range map[string]struct {
		init  string
		shown bool
	}{
		"terminal":  {`script -qec "meridian init $NEW" log`, true},
		"script":    {`meridian init $NEW >log 2>&1`, false},
		"discarded": {`script -qec "meridian init $NEW 2>/dev/null" log`, false},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := exec.LookPath("script"); err != nil || runtime.GOOS != "linux" {
				t.Skip("it needs util-linux's script for a terminal")
			}

			h := newSetupHost(t, "ns1")
			h.expect(c.init, "")
			h.serve()
			h.expect("meridian init $NEW", "is ready")
			status, _ := h.shell("meridian status --verbose").CombinedOutput() // the exit code is about the services
			if strings.Contains(string(status), "show-passphrase") == c.shown {
				t.Errorf("want advice about the passphrase: %t, in:\n%s", !c.shown, status)
			}

			h.expect(`meridian cluster show-passphrase >kept && if grep -Ff kept log; then echo shown=true; else echo shown=false; fi`, fmt.Sprint("shown=", c.shown))
		})
	}
}
