package bench

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// TestBenchSigned compares signed answers with those of Knot DNS from a zone signed beforehand, in one interleaved run.
// For "steered", both get the same queries with DO and a client subnet, and Knot DNS answers with a static record.
// MERIDIAN_BENCH_SIGNED lists the kinds of question.
func TestBenchSigned(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_BENCH", "bench")

	w := newWorkload(t)
	kinds := strings.Split(cmp.Or(os.Getenv("MERIDIAN_BENCH_SIGNED"), "steered,static,nxdomain"), ",")
	w.moreLimits = ", signedBytesPerSecond: 0"
	fixed := staticAddress(0)
	knot := startPresignedKnot(t, benchZone, w.zone(func(name string) string { return name + " 30 A " + fixed.String() }))
	ours := startMeridian(t, w, 1, "Meridian", "")
	ours.cluster.Must(ours.cluster.CallAPI(0, http.MethodPut, "/zones/"+benchZone+"/dnssec", "application/json", signingPolicyJSON(benchZone, "nsec"), nil))
	knot.kinds = kinds
	servers, found := []contender{ours, knot}, map[string]map[string]*benchResults{}
	pinToCPU(t, runtime.NumCPU()-1)

	for _, kind := range kinds {
		for i := range w.queries[kind] {
			q := &w.queries[kind][i]
			awaitSigned(t, ours.addr, q.requestDNSSEC(t))
			if kind == "steered" {
				q.other = fixed.AsSlice()
			}
		}
		scaleNode{ours.cluster}.awaitIdle(time.Second) // until standbys are signed
		found[kind] = measureKind(t, w, servers, kind)
	}
	t.Log("\n" + benchTable(kinds, servers, found))
}

// TestBenchLargeSignedZone measures how soon 1,000,000 records answer signed, and their memory beside Knot DNS's.
func TestBenchLargeSignedZone(t *testing.T) {
	n, records := startScaleNode(t), benchSetting(t, "RECORDS", 1_000_000)
	n.timedRequest(http.MethodPut, "/zones/example.com", largeZone(records), nil)
	t.Logf("| unsigned | %s |", n.measureFootprint())

	signedAfter := func(began time.Time, name string) time.Duration {
		awaitSigned(t, n.Nodes[0].DNSAddr, new(dns.Msg).SetQuestion(name+".example.com.", dns.TypeA).SetEdns0(1232, true))
		return time.Since(began).Round(time.Millisecond)
	}
	for _, denial := range []string{"nsec", "nsec3"} {
		harness.Eventually(t, time.Minute, "a leader", func() error { return n.CheckVoters(1) })
		n.awaitIdle(time.Second)
		began := time.Now()
		n.timedRequest(http.MethodPut, "/zones/example.com/dnssec", string(signingPolicyJSON("example.com", denial)), nil)
		t.Logf("| %s | first answer %v | first denial %v | %s | first denial %v later |",
			denial, signedAfter(began, "h1"), signedAfter(began, "missing"), n.measureFootprint(), signedAfter(time.Now(), "missing"))
	}

	for i := range records {
		signedAfter(time.Now(), fmt.Sprint("h", i))
	}

	t.Logf("| every name asked for | %s |", n.measureFootprint())
	t.Logf("| Knot DNS, nsec | %d MiB |", residentBytes(startPresignedKnot(t, "example.com", largeZone(records)).pid)>>20)
}

// signingPolicyJSON returns the signing policy for a zone without a parent.
func signingPolicyJSON(zone, denial string) []byte {
	return fmt.Appendf(nil, `{"name":%q,"denial":%q,"parent":{"none":true}}`, zone, denial)
}

// requestDNSSEC sets the DO bit in the query, expects a signed answer from now on, and returns the query as a message.
func (q *benchQuery) requestDNSSEC(t *testing.T) *dns.Msg {
	m := new(dns.Msg)
	err := m.Unpack(q.packet)
	if err != nil {
		t.Fatal(err)
	}
	if m.IsEdns0() == nil {
		m.SetEdns0(1232, true)
	}

	m.IsEdns0().SetDo()
	if q.packet, err = m.Pack(); err != nil {
		t.Fatal(err)
	}

	q.signed = true
	return m
}

// awaitSigned waits until the response to q contains an RRSIG record.
func awaitSigned(t *testing.T, addr string, q *dns.Msg) {
	t.Helper()
	harness.Eventually(t, time.Minute, "a signed answer", func() error {
		m, err := dns.Exchange(q, addr)
		if err == nil && !slices.ContainsFunc(append(m.Answer, m.Ns...), func(rr dns.RR) bool { return rr.Header().Rrtype == dns.TypeRRSIG }) {
			err = fmt.Errorf("it answers %v", m)
		}
		return err
	})
}

// startPresignedKnot has ldns sign a zone with ECDSA P-256 and NSEC, and serves it with Knot DNS on one core.
func startPresignedKnot(t *testing.T, zone, text string) contender {
	knotd, ok := harness.FindProgram("knotd")
	if _, signs := harness.FindProgram("ldns-signzone"); !ok || !signs {
		t.Skip("knotd or ldns-signzone is not installed (Debian: apt-get install knot ldnsutils)")
	}

	dir, addr := t.TempDir(), harness.FreeAddr(t, "127.0.0.1")
	harness.WriteFile(t, dir+"/zone", text)
	sign := exec.Command("sh", "-c", `ldns-signzone -o "$0" zone "$(ldns-keygen -k -a ECDSAP256SHA256 "$0")"`, zone)
	sign.Dir = dir
	if out, err := sign.CombinedOutput(); err != nil {
		t.Fatalf("ldns-signzone: %v: %s", err, out)
	}

	host, port, _ := net.SplitHostPort(addr)
	harness.WriteFile(t, dir+"/conf", fmt.Sprintf(`server:
  listen: %s@%s
  rundir: %[3]s
  udp-workers: 1
  tcp-workers: 1
  background-workers: 1
  edns-client-subnet: on
database:
  storage: %[3]s
zone:
  - domain: %[4]s
    file: %[3]s/zone.signed
    journal-content: none
    zonefile-sync: -1
`, host, port, dir, zone))
	return startContender(t, "Knot DNS", addr, "ns1."+zone, pinnedCommand(1, knotd, "-c", dir+"/conf"))
}
