package main

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/probes/peertest"
)

const pebbleBindingKey = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY"

func findPebble(t *testing.T) string {
	return peertest.Program(t, "pebble", filepath.SplitList(os.Getenv("PATH"))...)
}

// startPebble starts an ACME server that checks challenges at one DNS address. It returns its URL and CA file.
func startPebble(t *testing.T, resolver string, validity time.Duration, binding bool) (url, ca string) {
	dir, addr := t.TempDir(), freeAddr(t, "127.0.0.1")
	peertest.Run(t, peertest.Command(t, "", dir, peertest.Program(t, "openssl"), strings.Fields(
		"req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out cert -subj /CN=ca -addext subjectAltName=IP:127.0.0.1")...))
	config := fmt.Sprintf(`{"pebble": {"listenAddress": %q, "certificate": "cert", "privateKey": "key", "keyAlgorithm": "ecdsa",
		"externalAccountBindingRequired": %t, "externalAccountMACKeys": {"ops": %q},
		"profiles": {"default": {"validityPeriod": %.0f}}}}`, addr, binding, pebbleBindingKey, validity.Seconds())
	if err := os.WriteFile(filepath.Join(dir, "config"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := peertest.Command(t, "", dir, findPebble(t), "-config", "config", "-dnsserver", resolver)
	cmd.Env = []string{"PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "PEBBLE_AUTHZREUSE=0"}
	peertest.Start(t, cmd, syscall.SIGKILL)
	peertest.Await(t, "pebble listens", func() error { _, err := servedCertificate(addr); return err })
	return "https://" + addr + "/dir", filepath.Join(dir, "cert")
}

func servedCertificate(addr string) (*x509.Certificate, error) {
	conn, err := tls.DialWithDialer(&net.Dialer{Timeout: 10 * time.Second}, "tcp", addr, &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.ConnectionState().PeerCertificates[0], nil
}

// TestCertificateClients follows the docs while a region is drained. The leader dies during certbot's challenge.
func TestCertificateClients(t *testing.T) {
	t.Parallel()
	findPebble(t)
	peertest.Program(t, "lego")
	if exec.Command("/usr/bin/python3", "-c", "import certbot_dns_rfc2136").Run() != nil {
		t.Skip("certbot's RFC 2136 plugin is not installed")
	}
	c := newCluster(t)
	c.startAndConfigure(steadyMonitor, 1)
	if out, err := c.runCLI(0, "drain", "region/us-east", "--reason", "maintenance", "--for", "1h"); err != nil {
		t.Fatal(out, err)
	}
	leader := c.leader()
	node := (leader + 1) % len(c.nodes)
	url, ca := startPebble(t, c.nodes[node].dnsAddr, 90*24*time.Hour, false)
	// These keep the page's commands on loopback.
	local := fmt.Sprintf(`export REQUESTS_CA_BUNDLE=%s LEGO_CA_CERTIFICATES=%[1]s no_proxy=127.0.0.1
		certbot() { command certbot "$@" --server %s --no-eff-email --config-dir certbot --work-dir certbot --logs-dir certbot; }
		lego() { command lego --server %[2]s --dns.resolvers "$NS:$PORT" --dns.disable-cp "$@"; }
		`, ca, url)
	text := readRepoFile(t, "docs/"+certificatesPage)
	dir := pageDir(t, text)
	for _, d := range docCommands(certificatesPage, text) {
		kills, done := strings.HasPrefix(d.command, "certbot"), make(chan error, 1)
		d.command = local + d.command
		go func() { done <- c.runDNSCommand(t, d, node, dir) }()
		if kills {
			c.awaitTXT(t, node, "_acme-challenge", 2)
			c.nodes[leader].kill()
			c.leader()
		}
		if err := <-done; err != nil {
			t.Fatalf("%s: %v", d.position, err)
		}
	}
	for cert, key := range map[string]string{
		"certbot/live/example.com/cert.pem":  "certbot/live/example.com/privkey.pem",
		".lego/certificates/example.com.crt": ".lego/certificates/example.com.key",
	} {
		pair, err := tls.LoadX509KeyPair(filepath.Join(dir, cert), filepath.Join(dir, key))
		c.must(err)
		c.must(pair.Leaf.VerifyHostname("anything.example.com"))
	}
	c.awaitTXT(t, node, "_acme-challenge", 0)

	// cert-manager needs Kubernetes, so this only checks that the issuer's key can write challenges and nothing else.
	issuer := regexp.MustCompile(`tsigKeyName: (\S+)\s+tsigAlgorithm: HMACSHA256\s+.*key: (\w+)`).FindStringSubmatch(text)
	secret, err := os.ReadFile(filepath.Join(dir, issuer[2]))
	c.must(err)
	for label, want := range map[string]string{"_acme-challenge.www": "NOERROR", "www": "REFUSED"} {
		u := signUpdate(t, txtUpdate(label, (*dns.Msg).Insert), peertest.Key{Name: issuer[1], Secret: string(secret)})
		if got := u.send(t, c.nodes[node].dnsAddr); got != want {
			t.Errorf("%s: got %s, want %s", label, got, want)
		}
	}
}

// TestOwnCertificate starts a cluster with the docs' acme section and no zone.
func TestOwnCertificate(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	url, ca := startPebble(t, c.nodes[1].dnsAddr, 15*time.Second, true)
	binding := peertest.OwnFile(t, "", pebbleBindingKey+"\r\n")
	section := regexp.MustCompile(`(?m)^acme:\n(  .*\n)+`).FindString(readRepoFile(t, "docs/"+certificatesPage))
	section += fmt.Sprintf("  directory: %s\n  ca: %s\n  eab: {id: ops, keyFile: %s}\n", url, ca, binding)
	var listeners []string
	for i, p := range c.nodes {
		dot := freeAddr(t, "127.0.0.1")
		config, err := os.ReadFile(p.configFile)
		c.must(err)
		text := strings.Replace(string(config), "dns: {", fmt.Sprintf("dns: {tls: {listen: [%q]}, ", dot), 1) + section
		if listeners = append(listeners, dot); i == 0 {
			text += "  for: [dns]\n"
		} else {
			listeners = append(listeners, p.apiAddr)
		}
		c.must(os.WriteFile(p.configFile, []byte(text), 0o600))
		c.start(i)
	}
	eventually(t, time.Minute, "three voters", func() error { return c.checkVoters(3) })
	eventually(t, time.Minute, "a warning about the missing zone", func() error {
		if out, _ := c.runCLI(0, "cluster", "status"); !strings.Contains(out, "from ACME: no zone here") {
			return errors.New(out)
		}
		return nil
	})
	zone := filepath.Join(c.dir, "example.com.zone")
	c.must(os.WriteFile(zone, demoZone, 0o600))
	temporary := filepath.Join(c.nodes[1].dataDir, "acme-temporary.crt")
	if out, err := c.runCLI(1, "zone", "import", zone, "--addr", "https://"+c.nodes[1].apiAddr, "--ca", temporary); err != nil {
		t.Fatal(out, err)
	}
	first := awaitIssued(t, listeners, time.Time{})
	c.awaitTXT(t, 0, "_acme-challenge.ns", 0)
	metrics := httpGet(t, "http://"+c.nodes[0].apiAddr+"/metrics")
	if !regexp.MustCompile(`(?s)renewal_failing 0.*expiry_seconds\{use="dns"\} [1-9]`).MatchString(metrics) {
		t.Error("the metrics do not show the certificate")
	}
	c.nodes[0].kill()
	awaitIssued(t, listeners[1:], first.NotAfter)

	c.killAll()
	c.start(2)
	awaitIssued(t, listeners[3:], time.Time{})
}

// awaitIssued waits until all listeners serve the same certificate from pebble, which expires after a given time.
func awaitIssued(t *testing.T, listeners []string, after time.Time) (shared *x509.Certificate) {
	t.Helper()
	eventually(t, 3*time.Minute, "one certificate on all listeners", func() error {
		for i, addr := range listeners {
			cert, err := servedCertificate(addr)
			if err != nil {
				return err
			}
			if !strings.Contains(cert.Issuer.CommonName, "Pebble") || !cert.NotAfter.After(after) || i > 0 && !cert.Equal(shared) {
				return fmt.Errorf("%s has one from %s until %v", addr, cert.Issuer, cert.NotAfter)
			}
			shared = cert
		}
		return shared.VerifyHostname("a.ns.example.com")
	})
	return shared
}
