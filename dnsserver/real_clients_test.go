package dnsserver

import (
	"bytes"
	"context"
	"encoding/pem"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/units"
)

// findProgram returns the path of a third-party client, or skips the test and names the Debian package to install.
func findProgram(t *testing.T, name, debian string) string {
	t.Helper()
	for _, dir := range append(filepath.SplitList(os.Getenv("PATH")), "/usr/sbin") {
		if file := filepath.Join(dir, name); exec.Command("test", "-x", file).Run() == nil {
			return file
		}
	}
	t.Skipf("%s is not installed (Debian: apt-get install %s)", name, debian)
	return ""
}

// writeCAFile writes the server's certificate to a file for clients to trust, and returns its path.
func writeCAFile(t *testing.T) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "ca.pem")
	block := &pem.Block{Type: "CERTIFICATE", Bytes: testCertificate().Certificate[0]}
	if err := os.WriteFile(file, pem.EncodeToMemory(block), 0o644); err != nil {
		t.Fatal(err)
	}
	return file
}

// runProgram returns a program's combined output. It fails the test only if the program cannot be started.
func runProgram(t *testing.T, input, name string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	defer cancel()

	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	if _, failed := err.(*exec.ExitError); err != nil && !failed {
		t.Fatalf("running %s: %v", name, err)
	}
	return string(out)
}

func TestKdig(t *testing.T) {
	kdig := findProgram(t, "kdig", "knot-dnsutils")
	s := serveExampleZone(t, withTLS(Config{Listen: withIPv6(t, "127.0.0.1:0")}))
	for _, at := range s.listenAddrs() {
		host, port, _ := net.SplitHostPort(at.addr)
		args := []string{"@" + host, "-p", port} // options before the questions apply to both
		switch at.network {
		case "tcp":
			args = append(args, "+tcp", "+keepopen")
		case "tcp-tls": // strict: verifies the certificate's name (RFC 8310 section 8.1)
			args = append(args, "+tls", "+tls-ca="+writeCAFile(t), "+tls-hostname=ns1.example.test", "+padding", "+keepopen")
		}

		out := runProgram(t, "", kdig, append(args, "www.example.test", "A", "huge.example.test", "TXT")...)
		want := []string{"192.0.2.80", `"record" "number" "200"`}
		if at.network == "tcp-tls" {
			want = append(want, "TLS1.3", "PADDING: ", "Received 468 B")
		}

		for _, text := range want {
			if !strings.Contains(out, text) {
				t.Errorf("%v: without %q kdig says\n%.2000s", at, text, out)
			}
		}

		if strings.Contains(out, ";; ERROR") || (at.network != "udp" && strings.Contains(out, ";; WARNING")) {
			t.Errorf("%v: kdig says\n%.2000s", at, out)
		}
	}
}

func TestDig(t *testing.T) {
	dig := findProgram(t, "dig", "bind9-dnsutils")
	if !strings.Contains(runProgram(t, "", dig, "-h"), "+[no]tls ") {
		t.Skip("this dig is too old for DNS over TLS")
	}

	s := serveExampleZone(t, withTLS(Config{Listen: []string{"127.0.0.1:0"}}))
	host, port, _ := net.SplitHostPort(s.addr("tcp-tls"))
	args := []string{"@" + host, "-p", port, "www.example.test", "A", "+tls-ca=" + writeCAFile(t), "+tls-hostname=ns1.example.test"}
	if out := runProgram(t, "", dig, args...); !strings.Contains(out, "192.0.2.80") || !strings.Contains(out, "(TLS)") || strings.Contains(out, ";; Warning") {
		t.Errorf("dig says\n%s", out)
	}

	// The same port does not answer without TLS.
	if out := runProgram(t, "", dig, "@"+host, "-p", port, "+tcp", "+tries=1", "+timeout=2", "www.example.test", "A"); strings.Contains(out, "192.0.2.80") {
		t.Errorf("without TLS dig says\n%s", out)
	}
}

func TestOpenSSL(t *testing.T) {
	openssl := findProgram(t, "openssl", "openssl")
	s := serveExampleZone(t, withTLS(Config{Listen: []string{"127.0.0.1:0"}, TCP: TCPConfig{IdleTimeout: units.Duration(300 * time.Millisecond)}}))
	session := filepath.Join(t.TempDir(), "session")
	args := []string{"s_client", "-connect", s.addr("tcp-tls"), "-alpn", "dot", "-CAfile", writeCAFile(t), "-verify_return_error", "-servername", "ns1.example.test"}
	for _, version := range []string{"-tls1_2", "-tls1_3"} {
		// Sending a query makes openssl wait for the TLS 1.3 session ticket, which follows the handshake.
		with := append(args[:len(args):len(args)], version, "-quiet")
		out := runProgram(t, string(frame(query("www.example.test", dns.TypeA))), openssl, append(with, "-sess_out", session)...)
		if !bytes.Contains([]byte(out), []byte{192, 0, 2, 80}) {
			t.Errorf("%s: openssl says\n%q", version, out)
		}
		if out := runProgram(t, "", openssl, append(args[:len(args):len(args)], version, "-sess_in", session)...); !strings.Contains(out, "Reused, TLSv1") {
			t.Errorf("%s: not resumed: openssl says\n%s", version, out)
		}
	}

	if out := runProgram(t, "", openssl, append(args[:len(args):len(args)], "-tls1_2")...); !strings.Contains(out, "ALPN protocol: dot") || !strings.Contains(out, "Secure Renegotiation IS supported") {
		t.Errorf("openssl says\n%s", out)
	}
	if out := runProgram(t, "", openssl, append(args[:len(args):len(args)], "-tls1_1", "-cipher", "ALL:@SECLEVEL=0")...); !strings.Contains(out, "alert protocol version") {
		t.Errorf("with TLS 1.1 openssl says\n%s", out)
	}
}

// unbound forwards over TLS only, verifies the certificate's name, and reuses its connection.
func TestUnboundOverTLS(t *testing.T) {
	unbound := findProgram(t, "unbound", "unbound")
	s := serveExampleZone(t, withTLS(Config{Listen: []string{"127.0.0.1:0"}}))
	at := ""
	for at == "" { // below the ephemeral range, so that no client takes the port first
		addr := fmt.Sprintf("127.0.0.1:%d", 10000+rand.IntN(22000))
		if free, err := net.Listen("tcp", addr); err == nil {
			free.Close()
			at = addr
		}
	}

	host, port, _ := net.SplitHostPort(at)
	serverHost, serverPort, _ := net.SplitHostPort(s.addr("tcp-tls"))
	dir := t.TempDir()
	file := filepath.Join(dir, "unbound.conf")

	text := fmt.Sprintf(`server:
  interface: %s
  port: %s
  username: ""
  chroot: ""
  directory: %q
  pidfile: ""
  use-syslog: no
  local-zone: "test." nodefault
  do-daemonize: no
  do-not-query-localhost: no
  module-config: "iterator"
  access-control: 127.0.0.0/8 allow
  tls-cert-bundle: %q
remote-control:
  control-enable: no
forward-zone:
  name: "example.test"
  forward-tls-upstream: yes
  forward-addr: %s@%s#ns1.example.test
`, host, port, dir, writeCAFile(t), serverHost, serverPort)
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}

	var log bytes.Buffer
	cmd := exec.Command(unbound, "-d", "-c", file)
	cmd.Stderr = &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		cmd.Process.Kill()
		cmd.Wait()
		if t.Failed() {
			t.Logf("log of unbound:\n%s", log.String())
		}
	}()

	ask := func(name string, typ uint16) *dns.Msg {
		for _, network := range []string{"udp", "tcp"} {
			m, _, err := (&dns.Client{Net: network, Timeout: testTimeout}).Exchange(query(name, typ), at)
			if err != nil {
				return new(dns.Msg)
			}
			if !m.Truncated {
				return m
			}
		}
		return new(dns.Msg)
	}

	eventually(t, "unbound has the answer", func() bool { return len(ask("www.example.test", dns.TypeA).Answer) == 1 })
	if m := ask("huge.example.test", dns.TypeTXT); len(m.Answer) != 200 {
		t.Errorf("unbound answers\n%v", m)
	}
	if m := ask("none.example.test", dns.TypeA); m.Rcode != dns.RcodeNameError {
		t.Errorf("unbound answers\n%v", m)
	}
	if plain := s.metric(t, "meridian_dns_queries_total", "udp") + s.metric(t, "meridian_dns_queries_total", "tcp"); plain != 0 {
		t.Errorf("unbound asked %v times without TLS", plain)
	}
}
