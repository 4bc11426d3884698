package e2e

import (
	"encoding/base64"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// These pages need a node's DNS address, so they have their own tests.
const (
	updatesPage      = "zones/updates.md"
	certificatesPage = "zones/certificates.md"
)

// runDNSCommand runs a documented command with a node's DNS address in $NS and $PORT. It retries after SERVFAIL, which
// a busy machine can cause.
func runDNSCommand(t *testing.T, c *harness.Cluster, d harness.DocCommand, node int, dir string) (err error) {
	host, port, _ := net.SplitHostPort(c.Nodes[node].DNSAddr)
	session := harness.DocSession{append(c.DocSession()[node], "NS="+host, "PORT="+port)}
	for range 5 {
		if _, err = d.Check(t, session, dir); err == nil || !strings.Contains(err.Error(), "SERVFAIL") {
			break
		}
		t.Log("repeating", d.Position)
	}
	return err
}

// runTSIGCommand runs `meridian tsig`, and returns the first line of its output.
func runTSIGCommand(c *harness.Cluster, args ...string) string {
	c.T.Helper()
	out, err := c.RunCLI(0, append([]string{"tsig"}, args...)...)
	if err != nil {
		c.T.Fatalf("meridian tsig %v: %v\n%s", args, err, out)
	}
	first, _, _ := strings.Cut(out, "\n")
	return first
}

// createUpdateKey creates a TSIG key, and waits until every node has it.
func createUpdateKey(c *harness.Cluster, name string, flags ...string) peertest.Key {
	c.T.Helper()
	key := peertest.Key{Name: name, Secret: runTSIGCommand(c, append([]string{"create", name, "--format", "secret"}, flags...)...)}
	client := dns.Client{TsigSecret: map[string]string{name + ".": key.Secret}}
	for _, p := range c.Nodes {
		harness.Eventually(c.T, time.Minute, p.Name+" has the key", func() error {
			_, _, err := client.Exchange(new(dns.Msg).SetQuestion("example.com.", dns.TypeSOA).SetTsig(name+".", dns.HmacSHA256, 300, 0), p.DNSAddr)
			return err
		})
	}
	return key
}

// signedUpdate is a request that can be sent many times with the same MAC.
type signedUpdate []byte

func signUpdate(t *testing.T, m *dns.Msg, key peertest.Key) signedUpdate {
	t.Helper()
	packet, _, err := dns.TsigGenerate(m.Copy().SetTsig(key.Name+".", dns.HmacSHA256, 300, time.Now().Unix()), key.Secret, "", false)
	if err != nil {
		t.Fatal(err)
	}
	return packet
}

// send returns the response code. It repeats the request after SERVFAIL, which a busy machine can cause.
func (u signedUpdate) send(t *testing.T, addr string) (rcode string) {
	t.Helper()
	harness.Eventually(t, time.Minute, "an answer to the update", func() error {
		conn, err := dns.Dial("tcp", addr)
		if err != nil {
			return err
		}
		defer conn.Close()

		conn.SetDeadline(time.Now().Add(time.Minute))
		var h dns.Header
		if _, err = conn.Write(u); err == nil {
			_, err = conn.ReadMsgHeader(&h)
		}
		if rcode = dns.RcodeToString[int(h.Bits&0xf)]; rcode == "SERVFAIL" {
			return fmt.Errorf("%s says SERVFAIL", addr)
		}
		return err
	})
	return rcode
}

// txtUpdate returns an update that applies one of dns.Msg's update methods to a TXT record in example.com.
func txtUpdate(label string, op func(*dns.Msg, []dns.RR)) *dns.Msg {
	m := new(dns.Msg).SetUpdate("example.com.")
	op(m, []dns.RR{&dns.TXT{Hdr: dns.RR_Header{Name: label + ".example.com.", Rrtype: dns.TypeTXT, Ttl: 60}, Txt: []string{"x"}}})
	return m
}

// awaitTXT waits until a node has count TXT records at a name in example.com.
func awaitTXT(t *testing.T, c *harness.Cluster, node int, label string, count int) {
	t.Helper()
	harness.Eventually(t, time.Minute, "the TXT records of "+label, func() error {
		m, err := dns.Exchange(new(dns.Msg).SetQuestion(label+".example.com.", dns.TypeTXT), c.Nodes[node].DNSAddr)
		if err == nil && len(m.Answer) != count {
			return fmt.Errorf("node %d answers %v", node, m.Answer)
		}
		return err
	})
}

func TestUpdates(t *testing.T) {
	tier.Gate(t)
	t.Parallel()
	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.SteadyMonitor, 30)

	want := func(t *testing.T, u signedUpdate, node int, rcode string) {
		t.Helper()
		if got := u.send(t, c.Nodes[node].DNSAddr); got != rcode {
			t.Errorf("node %d says %s, want %s", node, got, rcode)
		}
	}

	t.Run("docs", func(t *testing.T) {
		peertest.Program(t, "nsupdate")
		text := harness.ReadRepoFile(t, "docs/"+updatesPage)
		dir := harness.PageDir(t, text)
		for _, d := range harness.DocCommands(updatesPage, text) {
			if err := runDNSCommand(t, c, d, 0, dir); err != nil {
				t.Fatalf("%s: the documented command failed: %v", d.Position, err)
			}
		}
	})

	key := createUpdateKey(c, "all", "--grant", "subtree:example.com")
	t.Run("replay", func(t *testing.T) {
		add := signUpdate(t, txtUpdate("once", (*dns.Msg).Insert), key)
		absent := signUpdate(t, txtUpdate("once", (*dns.Msg).NameNotUsed), key)
		want(t, add, 0, "NOERROR")
		want(t, absent, 1, "YXDOMAIN")
		want(t, signUpdate(t, txtUpdate("once", (*dns.Msg).RemoveName), key), 2, "NOERROR")

		for node := range c.Nodes {
			want(t, add, node, "NOERROR")
			want(t, absent, node, "YXDOMAIN")
			awaitTXT(t, c, node, "once", 0)
		}
	})

	t.Run("rate limit", func(t *testing.T) {
		slow := createUpdateKey(c, "slow", "--grant", "*.example.com TXT", "--updates-per-minute", "1")
		harness.Eventually(t, time.Minute, "a refusal", func() error {
			if rcode := signUpdate(t, txtUpdate("slow", (*dns.Msg).Insert), slow).send(t, c.Nodes[0].DNSAddr); rcode != "REFUSED" {
				return fmt.Errorf("got %s", rcode)
			}
			return nil
		})
		awaitTXT(t, c, 0, "slow", 1)
	})

	t.Run("roll", func(t *testing.T) {
		next := peertest.Key{Name: key.Name, Secret: runTSIGCommand(c, "roll", key.Name, "--format", "secret")}
		m := txtUpdate("www", (*dns.Msg).NameUsed)
		want(t, signUpdate(t, m, key), 0, "NOERROR")
		want(t, signUpdate(t, m, next), 0, "NOERROR")
		runTSIGCommand(c, "retire", key.Name, "--yes")
		want(t, signUpdate(t, m, key), 0, "NOTAUTH")
		want(t, signUpdate(t, m, next), 0, "NOERROR")
	})

	t.Run("secrets stay hidden", func(t *testing.T) {
		var audit, keys any
		c.Must(c.CallAPI(0, http.MethodGet, "/audit", "", nil, &audit))
		c.Must(c.CallAPI(0, http.MethodGet, "/tsig-keys", "", nil, &keys))

		seen := fmt.Sprint(audit, keys)
		if !strings.Contains(seen, "actor:tsig/all") {
			t.Errorf("the audit log does not name the key: %s", seen)
		}

		c.Must(filepath.WalkDir(c.Dir, func(path string, _ fs.DirEntry, _ error) error {
			data, _ := os.ReadFile(path) // nothing for directories and sockets
			seen += string(data)
			return nil
		}))

		raw, _ := base64.StdEncoding.DecodeString(key.Secret)
		if strings.Contains(seen, key.Secret) || strings.Contains(seen, string(raw)) {
			t.Error("the secret is in the API's output, a log or a data directory")
		}
	})

	t.Run("like BIND", func(t *testing.T) { compareUpdates(t, c, 1, 200) })
	t.Run("signed zone", func(t *testing.T) { updateSignedZone(t, c) })
}

// updateSignedZone checks that an update to a signed zone is signed, and that CDS records cannot be updated.
func updateSignedZone(t *testing.T, c *harness.Cluster) {
	zone := "@ 3600 SOA ns.invalid. ops 1 3600 600 86400 301\n@ 3600 NS ns.invalid.\n"
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/signed.test", "text/dns", []byte(zone), nil))
	key := createUpdateKey(c, "signed")

	for _, command := range []string{"zone sign signed.test --parent none", "tsig set signed --grant subtree:signed.test"} {
		if out, err := c.RunCLI(0, strings.Fields(command)...); err != nil || strings.Count(out, "SOA minimum") != 1 {
			t.Errorf("%s does not warn once of the SOA minimum: %v\n%s", command, err, out)
		}
	}

	for record, want := range map[string]string{"new.signed.test. TXT x": "NOERROR", "signed.test. CDS 0 0 0 00": "REFUSED"} {
		rr, err := dns.NewRR(record)
		c.Must(err)
		m := new(dns.Msg).SetUpdate("signed.test.")
		m.Insert([]dns.RR{rr})
		if got := signUpdate(t, m, key).send(t, c.Nodes[1].DNSAddr); got != want {
			t.Errorf("%s: got %s, want %s", record, got, want)
		}
	}

	harness.Eventually(t, time.Minute, "the new record is signed", func() error {
		m, err := dns.Exchange(new(dns.Msg).SetQuestion("new.signed.test.", dns.TypeTXT).SetEdns0(1232, true), c.Nodes[2].DNSAddr)
		if err == nil && (len(m.Answer) != 2 || m.Answer[1].Header().Rrtype != dns.TypeRRSIG) {
			return fmt.Errorf("got %v", m)
		}
		return err
	})
}
