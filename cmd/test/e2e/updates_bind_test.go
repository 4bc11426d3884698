package e2e

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

const updatedZone = `$ORIGIN dyn.test.
@ 60 SOA ns hostmaster 1 3600 600 86400 60
@ 60 NS ns
@ 60 NS ns.invalid.
ns 60 A 192.0.2.53
`

// TestE2EUpdatesLikeBIND is the comparison of TestUpdates with more updates and a new seed.
func TestE2EUpdatesLikeBIND(t *testing.T) {
	tier.Long(t, "compares many random updates with BIND")
	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.SteadyMonitor, 30)
	compareUpdates(t, c, rand.Uint64(), 5000)
}

// compareUpdates sends the same updates to BIND and the cluster. Response codes and zones must be equal.
func compareUpdates(t *testing.T, c *harness.Cluster, seed uint64, rounds int) {
	bind := peertest.NewNameserver(t, peertest.BIND)
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/dyn.test", "text/dns", []byte(updatedZone), nil))
	key := createUpdateKey(c, "both", "--grant", "subtree:dyn.test", "--grant", "subtree:dyn.test NS,SOA,DS")
	c.Must(c.CallAPI(0, http.MethodPut, "/zone-transfers/dyn", "application/json", []byte(`{"name":"dyn","zones":["dyn.test"],"key":"both"}`), nil))
	bind.Key = &key
	bind.Start(peertest.Zone{Name: "dyn.test", Text: updatedZone, Updates: true})

	for _, tool := range []string{"nsupdate", "knsupdate"} {
		t.Run(tool, func(t *testing.T) {
			compareUpdateTool(t, peertest.Program(t, tool), key, bind.Addr, c.Nodes[0].DNSAddr)
		})
	}

	random, seen := rand.New(rand.NewPCG(seed, 0)), map[string]int{}
	for round := range rounds {
		serial, err := bind.Serial("dyn.test")
		c.Must(err)
		m, node := randomUpdate(t, random, serial), c.Nodes[round%len(c.Nodes)].DNSAddr
		u := signUpdate(t, m, key)

		want, got := u.send(t, bind.Addr), u.send(t, node)
		seen[want]++
		if got != want {
			t.Fatalf("seed %d, round %d: got %s, BIND says %s to\n%v", seed, round, got, want, m)
		}
		if err := harness.Poll(20*time.Second, func() error { return checkSameZone(key, bind.Addr, node) }); err != nil {
			t.Fatalf("seed %d, round %d: the zones differ:\n%v\nafter\n%v", seed, round, err, m)
		}
	}

	t.Log(seen)
	if len(seen) < 7 || seen["NOERROR"] < rounds/3 {
		t.Errorf("the updates cover too little: %v", seen)
	}
}

// checkSameZone returns nil if BIND and the node transfer the same records.
func checkSameZone(key peertest.Key, bind, node string) error {
	var zones [2]string
	for i, addr := range []string{bind, node} {
		records, err := peertest.Transfer(addr, "dyn.test", &key)
		if err != nil {
			return err
		}
		zones[i] = strings.Join(records, "\n")
	}

	if zones[0] != zones[1] {
		return fmt.Errorf("BIND has\n%s\nand Meridian has\n%s", zones[0], zones[1])
	}
	return nil
}

// randomUpdate returns a random update. It draws from few names and values, so that edits often collide.
func randomUpdate(t *testing.T, random *rand.Rand, serial uint32) *dns.Msg {
	pick := func(list ...string) string { return list[random.IntN(len(list))] }
	record := func() []dns.RR {
		name := pick("@", "@", "a", "a", "b", "x.b", "*.w", "ns")
		data := pick("A 192.0.2.1", "A 192.0.2.2", "AAAA 2001:db8::1", `TXT "a b" "\200"`, `TXT ""`, "MX 10 mail.invalid.", "CNAME a", "CNAME b",
			"NS ns", "NS ns.invalid.", "NS a", "SRV 1 2 3 a", `CAA 0 issue "ca.invalid"`, `TYPE65300 \# 2 c00c`, "HTTPS 1 . alpn=h2", "PTR x.b",
			"DS 1 13 2 "+strings.Repeat("ab", 32), fmt.Sprintf("SOA ns hostmaster %d 3600 600 86400 60", serial+random.Uint32N(5)-2))
		switch random.IntN(100) {
		case 0:
			name = "outside.test."
		case 1:
			data = "NSEC a A"
		}

		rr, err := dns.NewRR(fmt.Sprintf("$ORIGIN dyn.test.\n%s %s %s", name, pick("60", "300"), data))
		if err != nil {
			t.Fatal(err)
		}
		return []dns.RR{rr}
	}

	m := new(dns.Msg).SetUpdate("dyn.test.")
	m.Compress = true
	for random.IntN(3) == 0 {
		[]func([]dns.RR){m.NameUsed, m.NameNotUsed, m.RRsetUsed, m.RRsetNotUsed, m.Used}[random.IntN(5)](record())
	}

	// BIND fails a prerequisite that is given twice. Meridian compares sets, as RFC 2136 section 3.2.3 says.
	m.Answer = dns.Dedup(m.Answer, nil)

	for range random.IntN(5) {
		[]func([]dns.RR){m.Insert, m.Insert, m.Insert, m.Insert, m.Remove, m.Remove, m.RemoveRRset, m.RemoveName}[random.IntN(8)](record())
	}

	// BIND raises the serial even for a DS record that it drops, so such an update must change something else too.
	if slices.ContainsFunc(m.Ns, func(rr dns.RR) bool { return rr.Header().Rrtype == dns.TypeDS }) {
		m.Insert([]dns.RR{&dns.TXT{Hdr: dns.RR_Header{Name: "dyn.test.", Rrtype: dns.TypeTXT}, Txt: []string{fmt.Sprint(serial)}}})
	}
	if all := slices.Concat(m.Answer, m.Ns); len(all) > 0 && random.IntN(20) == 0 {
		all[random.IntN(len(all))].Header().Ttl = 1 // malformed, except in an addition
	}
	return m
}

var updateResultPattern = regexp.MustCompile(`\b([NY]X(DOMAIN|RRSET)|NOT(AUTH|ZONE)|REFUSED|SERVFAIL|FORMERR|BAD[A-Z]+)\b|verif\w+`)

// compareUpdateTool runs scripts against both servers. Each script can be repeated, in case the machine is too slow.
func compareUpdateTool(t *testing.T, tool string, key peertest.Key, bind, node string) {
	good := "-y hmac-sha256:both:" + key.Secret
	for _, test := range []struct{ flags, script, want string }{
		{good, "update add Host.dyn.test. 60 A 192.0.2.9", "exit status 0"},
		{good + " -v", "prereq yxrrset host.dyn.test. A 192.0.2.9\nupdate add host.dyn.test. 60 TXT hello", "exit status 0"},
		{good, "prereq nxdomain host.dyn.test.", "YXDOMAIN"},
		{good, "prereq yxdomain none.dyn.test.", "NXDOMAIN"},
		{good, "prereq nxrrset host.dyn.test. A", "YXRRSET"},
		{good, "prereq yxrrset host.dyn.test. A 192.0.2.10", "NXRRSET"},
		{good, "update delete other.test.", "NOTZONE"},
		{good, "zone other.test.\nupdate delete a.other.test.", "NOTAUTH"},
		{good, "update delete ns.dyn.test.", "REFUSED"},
		{"", "update delete host.dyn.test.", "REFUSED"},
		{"-y hmac-sha256:unknown:" + key.Secret, "update delete host.dyn.test.", "BADKEY"},
		{"-y hmac-sha512:both:" + key.Secret, "update delete host.dyn.test.", "BADKEY"},
		{"-y hmac-sha256:both:AAAA" + key.Secret, "update delete host.dyn.test.", "BADSIG"},
		{good, "update delete host.dyn.test.", "exit status 0"},
	} {
		run := func(addr string) string {
			cmd := exec.Command(tool, strings.Fields(test.flags)...)
			cmd.Stdin = strings.NewReader(fmt.Sprintf("server %s\nzone dyn.test.\n%s\nsend\n", strings.Replace(addr, ":", " ", 1), test.script))
			out, _ := cmd.CombinedOutput() // the exit status is compared
			return fmt.Sprint(cmd.ProcessState, updateResultPattern.FindAllString(string(out), -1))
		}

		harness.Eventually(t, 20*time.Second, test.script, func() error {
			if want, got := run(bind), run(node); got != want || !strings.Contains(got, test.want) {
				return fmt.Errorf("got %s, BIND says %s, want %s", got, want, test.want)
			}
			return nil
		})
	}
}
