package e2e

import (
	"bytes"
	"encoding/gob"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// sourceEndpoint is a record that Kubernetes wants, as ExternalDNS's connector source reads it.
type sourceEndpoint struct {
	DNSName, RecordType string
	Targets             []string
	Labels              map[string]string
	ProviderSpecific    []struct{ Name, Value string }
}

// wantedAddress returns an A record with the given "key=value" webhook annotations.
func wantedAddress(name, address string, annotations ...string) sourceEndpoint {
	e := sourceEndpoint{DNSName: name, RecordType: "A", Targets: []string{address}, Labels: map[string]string{"resource": "service/default/app"}}
	for _, a := range annotations {
		key, value, _ := strings.Cut(a, "=")
		e.ProviderSpecific = append(e.ProviderSpecific, struct{ Name, Value string }{"webhook/" + key, value})
	}
	return e
}

// syncExternalDNS runs the real ExternalDNS twice. The second run must find nothing to do.
func syncExternalDNS(t *testing.T, provider []string, owner string, want ...sourceEndpoint) {
	t.Helper()
	source, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer source.Close()

	go func() {
		for {
			conn, err := source.Accept()
			if err != nil {
				return
			}
			_ = gob.NewEncoder(conn).Encode(want) // ExternalDNS reports a failure
			conn.Close()
		}
	}()

	args := append([]string{"--once", "--source=connector", "--connector-source-server=" + source.Addr().String(), "--metrics-address=127.0.0.1:0",
		"--policy=sync", "--txt-owner-id=" + owner, "--txt-prefix=_%{record_type}."}, provider...)
	for _, settled := range []bool{false, true} {
		out, err := exec.CommandContext(t.Context(), "external-dns", args...).CombinedOutput()
		if err != nil || bytes.Contains(out, []byte("All records are already up to date")) != settled {
			t.Fatalf("external-dns (settled: %v): %v\n%s", settled, err, harness.Tail(out, 2000))
		}
	}
}

// startWebhook runs the provider with a token and returns ExternalDNS's flags for it.
func startWebhook(t *testing.T, c *harness.Cluster, token string) []string {
	file, err := harness.Binary()
	c.Must(err)
	addr := harness.FreeAddr(t, "127.0.0.1")
	cmd := exec.Command(file, "externaldns", "--create-monitors", "--listen", addr, "--addr", c.Nodes[1].APIAddr)
	cmd.Env, cmd.Stderr = append(os.Environ(), "MERIDIAN_TOKEN="+token), t.Output()
	c.Must(cmd.Start())
	t.Cleanup(func() { harness.StopProcess(cmd) })

	harness.Eventually(t, time.Minute, "the provider listens", func() error {
		res, err := http.Get("http://" + addr + "/healthz")
		if err != nil {
			return err
		}
		return res.Body.Close()
	})
	return []string{"--provider=webhook", "--webhook-provider-url=http://" + addr, "--webhook-provider-read-timeout=1m"}
}

func TestE2EExternalDNS(t *testing.T) {
	tier.Long(t, "ExternalDNS takes minutes to build")
	if _, err := exec.LookPath("external-dns"); err != nil {
		t.Skip("external-dns is not installed: make bin/tools/external-dns")
	}
	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.SteadyMonitor, 5)
	answers := func(name string, region int, want ...string) {
		t.Helper()
		q := harness.WWWQuery(c.Regions[region].ClientSubnet)
		q.Question[0].Name = name + "."
		if m, err := dns.Exchange(q, c.Nodes[1].DNSAddr); err != nil || !slices.Equal(harness.AnswerAddresses(m), want) {
			t.Fatalf("%s: got %v (%v), want %v", name, m, err, want)
		}
	}
	var made struct{ Token, Secret string }
	c.Must(c.CallAPI(0, http.MethodPost, "/tokens", "application/json",
		[]byte(`{"name":"external-dns","role":"editor","scopes":["zone/example.com","service/*.example.com","pool/*","monitor/external-dns-*"]}`), &made))
	webhook := startWebhook(t, c, made.Token)

	c.Must(c.CallAPI(0, http.MethodPost, "/tsig-keys", "application/json", []byte(`{"name":"k8s","grants":["subtree:example.com"]}`), &made))
	if out, err := c.RunCLI(0, "zone", "transfer", "enable", "example.com", "--allow", "127.0.0.0/8", "--key", "k8s"); err != nil {
		t.Fatalf("meridian zone transfer enable: %v\n%s", err, out)
	}
	host, port, _ := net.SplitHostPort(c.Nodes[1].DNSAddr)
	rfc2136 := []string{"--provider=rfc2136", "--rfc2136-host=" + host, "--rfc2136-port=" + port, "--rfc2136-zone=example.com",
		"--rfc2136-tsig-keyname=k8s", "--rfc2136-tsig-secret=" + made.Secret, "--rfc2136-tsig-secret-alg=hmac-sha256", "--rfc2136-tsig-axfr"}

	const app = "app.example.com"
	for _, provider := range [][]string{webhook, rfc2136} {
		for _, address := range []string{"192.0.2.7", "192.0.2.8"} {
			syncExternalDNS(t, provider, "eu", wantedAddress(app, address), wantedAddress("example.com", address))
			answers(app, 0, address)
			answers("example.com", 0, address)
		}
		syncExternalDNS(t, provider, "eu")
		answers(app, 0)
	}

	syncExternalDNS(t, webhook, "us", wantedAddress(app, "192.0.2.1", "region=us-east"))
	syncExternalDNS(t, webhook, "eu", wantedAddress(app, "192.0.2.2", "region=eu-central", "pool=app-eu"))
	syncExternalDNS(t, webhook, "eu", wantedAddress(app, "192.0.2.3", "region=eu-central", "pool=app-eu", "weight=5"))
	answers(app, 0, "192.0.2.1")
	answers(app, 1, "192.0.2.3")
	syncExternalDNS(t, webhook, "eu", wantedAddress(app, "192.0.2.3", "region=eu-central", "pool=app-eu", "weight=0"))
	answers(app, 1, "192.0.2.1")

	t.Log("A misspelled pool changes the set identifier, just as the address changes. The record stays, but a new one is left out.")
	syncExternalDNS(t, webhook, "eu", wantedAddress(app, "192.0.2.4", "region=eu-central", "pol=app-eu", "weight=1"),
		wantedAddress("new.example.com", "192.0.2.4", "priorty=2"))
	answers(app, 1, "192.0.2.4")
	answers("new.example.com", 1)
	if out, _ := c.RunCLI(0, "get", "records", "example.com"); strings.Contains(out, "new.example.com") {
		t.Errorf("the record that was left out has an ownership record:\n%s", out)
	}

	syncExternalDNS(t, webhook, "eu")
	answers(app, 1, "192.0.2.1")
	syncExternalDNS(t, webhook, "us")
	answers(app, 1)

	t.Log("A URL makes a monitor, which goes with its record.")
	for _, want := range [][]sourceEndpoint{{wantedAddress(app, "127.0.0.9", "check=http://app.example.com:1/ready?full=1")}, nil} {
		syncExternalDNS(t, webhook, "eu", want...)
		if out, _ := c.RunCLI(0, "get", "monitors"); strings.Contains(out, ":1/ready?full=1") != (want != nil) {
			t.Errorf("with the records %v, the monitors are:\n%s", want, out)
		}
	}
}
