package e2e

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

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

const pebbleBindingKey = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY"

func findPebble(t *testing.T) string {
	return peertest.Program(t, "pebble", filepath.SplitList(os.Getenv("PATH"))...)
}

// startPebble starts an ACME server that checks challenges at one DNS address. It returns its URL and CA file.
func startPebble(t *testing.T, resolver string, validity time.Duration, binding bool) (url, ca string) {
	dir, addr := t.TempDir(), harness.FreeAddr(t, "127.0.0.1")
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
	peertest.Await(t, "pebble listens", func() error {
		_, err := servedCertificate(addr)
		return err
	})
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
	tier.Long(t, "runs certbot and lego for half a minute; TestOwnCertificate is in the gate")
	t.Parallel()
	findPebble(t)
	peertest.Program(t, "lego")
	if exec.Command("/usr/bin/python3", "-c", "import certbot_dns_rfc2136").Run() != nil {
		t.Skip("certbot's RFC 2136 plugin is not installed")
	}
	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.SteadyMonitor, 1)
	if out, err := c.RunCLI(0, "drain", "region/us-east", "--reason", "maintenance", "--no-wait", "--for", "1h"); err != nil {
		t.Fatalf("meridian drain: %v\n%s", err, out)
	}
	leader := c.Leader()
	node := (leader + 1) % len(c.Nodes)
	url, ca := startPebble(t, c.Nodes[node].DNSAddr, 90*24*time.Hour, false)
	// These keep the page's commands on loopback.
	local := fmt.Sprintf(`export REQUESTS_CA_BUNDLE=%s LEGO_CA_CERTIFICATES=%[1]s no_proxy=127.0.0.1
		certbot() { command certbot "$@" --server %s --no-eff-email --config-dir certbot --work-dir certbot --logs-dir certbot; }
		lego() { command lego --server %[2]s --dns.resolvers "$NS:$PORT" --dns.disable-cp "$@"; }
		`, ca, url)
	text := harness.ReadRepoFile(t, "docs/"+certificatesPage)
	dir := harness.PageDir(t, text)
	for _, d := range harness.DocCommands(certificatesPage, text) {
		kills, done := strings.HasPrefix(d.Command, "certbot"), make(chan error, 1)
		d.Command = local + strings.Replace(d.Command, "-d www.example.com", "-d www.example.com -d '*.www.example.com'", 1)
		go func() { done <- runDNSCommand(t, c, d, node, dir) }()

		if kills {
			awaitTXT(t, c, node, "_acme-challenge.www", 2)
			c.Nodes[leader].Kill()
			c.Leader()
		}

		if err := <-done; err != nil {
			t.Fatalf("%s: the documented command failed: %v", d.Position, err)
		}
	}
	for cert, key := range map[string]string{
		"certbot/live/www.example.com/cert.pem":  "certbot/live/www.example.com/privkey.pem",
		".lego/certificates/www.example.com.crt": ".lego/certificates/www.example.com.key",
	} {
		pair, err := tls.LoadX509KeyPair(filepath.Join(dir, cert), filepath.Join(dir, key))
		c.Must(err)
		c.Must(pair.Leaf.VerifyHostname("anything.www.example.com"))
	}
	awaitTXT(t, c, node, "_acme-challenge.www", 0)

	// cert-manager needs Kubernetes, so this only checks that the issuer's key can write challenges and nothing else.
	issuer := regexp.MustCompile(`tsigKeyName: (\S+)\s+tsigAlgorithm: HMACSHA256\s+.*key: (\w+)`).FindStringSubmatch(text)
	secret, err := os.ReadFile(filepath.Join(dir, issuer[2]))
	c.Must(err)
	for label, want := range map[string]string{"_acme-challenge.www": "NOERROR", "www": "REFUSED"} {
		u := signUpdate(t, txtUpdate(label, (*dns.Msg).Insert), peertest.Key{Name: issuer[1], Secret: string(secret)})
		if got := u.send(t, c.Nodes[node].DNSAddr); got != want {
			t.Errorf("%s: got %s, want %s", label, got, want)
		}
	}
}

// TestOwnCertificate starts a cluster with the docs' acme section and no zone.
func TestOwnCertificate(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	url, ca := startPebble(t, c.Nodes[1].DNSAddr, 15*time.Second, true)
	binding := peertest.PrivateFile(t, "", pebbleBindingKey+"\r\n")
	section := regexp.MustCompile(`(?m)^acme:\n(  .*\n)+`).FindString(harness.ReadRepoFile(t, "docs/"+certificatesPage))
	section += fmt.Sprintf("  directory: %s\n  ca: %s\n  eab: {id: ops, keyFile: %s}\n", url, ca, binding)
	var listeners []string
	for i, p := range c.Nodes {
		dot := harness.FreeAddr(t, "127.0.0.1")
		config, err := os.ReadFile(p.ConfigFile)
		c.Must(err)
		text := strings.Replace(string(config), "dns: {", fmt.Sprintf("dns: {tls: {listen: [%q]}, ", dot), 1) + section
		listeners = append(listeners, dot)
		if i == 0 {
			text += "  for: [dns]\n"
		} else {
			listeners = append(listeners, p.APIAddr)
		}

		c.Must(os.WriteFile(p.ConfigFile, []byte(text), 0o600))
		c.Start(i)
	}
	harness.Eventually(t, time.Minute, "three voters", func() error { return c.CheckVoters(3) })
	harness.Eventually(t, time.Minute, "a warning about the missing zone", func() error {
		if out, _ := c.RunCLI(0, "cluster", "status"); !strings.Contains(out, "from ACME: no zone here") {
			return errors.New(out)
		}
		return nil
	})
	zone := filepath.Join(c.Dir, "example.com.zone")
	c.Must(os.WriteFile(zone, harness.DemoZone, 0o600))
	temporary := filepath.Join(c.Nodes[1].DataDir, "acme-temporary.crt")
	if out, err := c.RunCLI(1, "zone", "import", zone, "--addr", "https://"+c.Nodes[1].APIAddr, "--ca", temporary); err != nil {
		t.Fatalf("meridian zone import, trusting the temporary certificate: %v\n%s", err, out)
	}
	first := awaitIssued(t, listeners, time.Time{})
	awaitTXT(t, c, 0, "_acme-challenge.ns", 0)
	metrics := harness.HTTPGet(t, "http://"+c.Nodes[0].APIAddr+"/metrics")
	if !regexp.MustCompile(`(?s)renewal_failing 0.*expiry_seconds\{use="dns"\} [1-9]`).MatchString(metrics) {
		t.Error("the metrics do not show the certificate")
	}
	c.Nodes[0].Kill()
	awaitIssued(t, listeners[1:], first.NotAfter)

	c.KillAll()
	c.Start(2)
	awaitIssued(t, listeners[3:], time.Time{})
}

// awaitIssued waits until all listeners serve the same certificate from pebble, which expires after a given time.
func awaitIssued(t *testing.T, listeners []string, after time.Time) (shared *x509.Certificate) {
	t.Helper()
	harness.Eventually(t, 3*time.Minute, "one certificate on all listeners", func() error {
		for i, addr := range listeners {
			cert, err := servedCertificate(addr)
			if err != nil {
				return err
			}
			if !strings.Contains(cert.Issuer.CommonName, "Pebble") || !cert.NotAfter.After(after) || (i > 0 && !cert.Equal(shared)) {
				return fmt.Errorf("%s has one from %s until %v", addr, cert.Issuer, cert.NotAfter)
			}
			shared = cert
		}

		return shared.VerifyHostname("a.ns.example.com")
	})
	return shared
}
