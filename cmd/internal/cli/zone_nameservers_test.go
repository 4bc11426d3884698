package cli

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// A zoneRig runs commands against the nodes ns1 to ns3, which begin at 192.0.2.1 to 192.0.2.3.
type zoneRig struct {
	t    *testing.T
	node *webtest.Node
	addr string
}

func newZoneRig(t *testing.T) *zoneRig {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	node := webtest.New()
	r := &zoneRig{t, node, apiServer(t, node).URL}
	for i := 1; i <= 3; i++ {
		r.place(i, fmt.Sprint("192.0.2.", i))
	}
	return r
}

// place adds or moves a node, which advertises the first of its hosts.
func (r *zoneRig) place(i int, hosts ...string) {
	m := policy.Member{
		ID: fmt.Sprint("id-", i), Node: fmt.Sprint("ns", i), Cluster: hosts[0] + ":7300", DNSAddress: hosts[0] + ":53", Feature: feature.Latest, Voter: true,
	}
	for _, host := range hosts {
		m.DNS = append(m.DNS, host+":53")
	}
	r.apply(change.PutMember{Member: m})
}

func (r *zoneRig) apply(b change.Body) {
	r.t.Helper()
	if _, err := r.node.Apply(change.Change{Body: b}); err != nil {
		r.t.Fatal(err)
	}
}

// feed runs a command, whose output must have each wanted text, or lack it if that begins with "!".
func (r *zoneRig) feed(line, input string, want ...string) {
	r.t.Helper()
	out, _ := runLine(r.t, r.addr, line, input)
	words := strings.Join(strings.Fields(out), " ") + " "
	for _, w := range want {
		if text, absent := strings.CutPrefix(w, "!"); strings.Contains(words, text) == absent {
			r.t.Errorf("meridian %s: want %q, got:\n%s", line, w, out)
		}
	}
}

func (r *zoneRig) run(line string, want ...string) {
	r.t.Helper()
	r.feed(line, "", want...)
}

func (r *zoneRig) load(zone, records string, want ...string) {
	r.t.Helper()
	r.feed("zone import - --name "+zone, "$TTL 300\n@ SOA ns1 h 1 1h 1h 1w 1m\n"+records+"\n", append(want, "!Error")...)
}

const threeNameservers = "@ NS ns1\n@ NS ns2\n@ NS ns3\nns1 A 192.0.2.1\nns2 A 192.0.2.2\nns3 A 192.0.2.3\n"

func TestMovedNameserverIsCorrected(t *testing.T) {
	r := newZoneRig(t)
	r.place(2, "192.0.2.2", "203.0.113.53")
	r.place(3, "192.0.2.3", "[2001:db8::3]", "10.0.0.3", "203.0.113.53")
	r.load("example.com", threeNameservers+"ns3 AAAA 2001:db8::3\n@ NS other\nother A 198.51.100.1\nwww A 192.0.2.3\ngtm NS ns3.gtm\nns3.gtm A 192.0.2.3")
	r.load("gtm.example.com", threeNameservers)
	r.load("example.org", "@ NS ns3\nns3 A 203.0.113.53\n@ NS ns1.example.com.")
	r.load("corp.example", "@ NS ns3\nns3 A 10.0.0.3\n@ NS ns1.example.com.\n@ NS ns2.example.com.")
	r.run("status", "!nameserver")

	r.place(3, "192.0.2.63", "[2001:db8::63]", "10.0.0.63", "203.0.113.53")
	r.run("zone nameservers --dry-run", "parent of example.com, add: ns3.example.com. 300 A 192.0.2.63", "!parent of gtm", "!example.org")
	r.run("zone nameservers", "--yes")
	r.run("status", "192.0.2.3, a former address of node ns3", "meridian zone nameservers")

	r.run("zone nameservers --yes", "Changed 3 zones", "AAAA 2001:db8::63", "ns3.corp.example. 300 A 10.0.0.63")
	r.run("get records example.com", "www.example.com. 300 A 192.0.2.3 ", "ns3.gtm.example.com. 300 A 192.0.2.63", "198.51.100.1")
	r.run("status", "!nameserver")
	r.run("zone nameservers --add ns3", "No changes")

	r.run(fmt.Sprint("undo --yes ", r.node.State().Revision), "!Error")
	r.run("zone nameservers corp.example --keep 10.0.0.3", "!Error")
	r.run("status", "192.0.2.3, a former address", "!corp.example")
}

func TestNameserversAreAddedAndRemovedByName(t *testing.T) {
	r := newZoneRig(t)
	r.load("example.com", threeNameservers+"@ NS ns1.provider.example.\nwww A 192.0.2.80")
	r.load("example.net", "@ NS ns1.example.com.\n@ NS ns2.example.com.\n@ NS ns3.example.com.")
	r.load("example.org", "@ NS ns1.provider.example.")
	r.node.SetUnreachable("ns1", true)
	r.apply(change.DeleteMember{ID: "id-1"})
	r.place(4, "192.0.2.4")

	r.run("status", "node ns1, which is not in the cluster", "leave out node ns4", "!example.org")
	r.run("zone nameservers", "No changes", "--remove ns1", "--add ns4")
	r.run("zone nameservers --add ns9", "there is no node")
	r.run("zone nameservers --add www=ns4", "is not a nameserver")
	r.run("zone nameservers --remove ns1,ns2,ns3", "last nameserver of example.net")
	r.run("zone nameservers --add ns1=ns4 --dry-run", "ns1.example.com. 300 A 192.0.2.4", "! NS ", "!warning")

	r.run("zone nameservers --add ns4 --remove ns1 --yes", "Changed 2 zones", "add: example.net. 300 NS ns4.example.com.")
	r.run("get records example.com", "NS ns1.provider.example.", "SOA ns2.example.com.", "!ns1.example.com")
	r.run("status", "!nameserver")
}

func TestUnlistedNodes(t *testing.T) {
	for records, want := range map[string]string{
		"@ NS x\nx A 192.0.2.1":                       "lead only to node ns1, and leave out nodes ns2, ns3",
		"@ NS C.example.net.":                         "lead only to node ns3",
		"@ NS x\nx A 203.0.113.53":                    "leave out node ns3",
		"@ NS x\nx A 192.0.2.1\n@ NS ns.example.org.": "example.com leave out nodes ns2, ns3",
		"@ NS x\nx A 192.0.2.1\nx A 198.51.100.1":     "!leave out", // NAT, or the hostname's address
		"@ NS ns.example.org.":                        "!leave out",
	} {
		r := newZoneRig(t)
		r.place(1, "192.0.2.1", "203.0.113.53")
		r.place(2, "10.0.0.2", "203.0.113.53")
		r.place(3, "c.example.net")
		r.load("example.com", records)
		r.run("status", want)
	}
}

func TestNameserversAfterRestore(t *testing.T) {
	for _, listsMembers := range []bool{true, false} {
		old := newZoneRig(t)
		old.load("example.com", threeNameservers+"@ NS other\nother A 198.51.100.1")

		s := old.node.State().Clone()
		s.Cluster.ID = "lost"
		if !listsMembers {
			s.Members = policy.NewState().Members
		}

		var file bytes.Buffer
		if _, err := (change.Backup{}).Write(&file, s); err != nil {
			t.Fatal(err)
		}

		r := newZoneRig(t)
		fresh := r.node.State().Clone()
		fresh.Members = policy.NewState().Members
		r.node.SetState(fresh)
		r.place(1, "192.0.2.61")

		r.feed("restore - --yes", file.String(), "Left to do:", "are still at 192.0.2.1, 192.0.2.2, 192.0.2.3", "meridian zone nameservers",
			"cached addresses", "HTTPS at the names that your sidecars use", "!warning: after the restore")
		r.run("status", "ns1.example.com is at 192.0.2.1", "ns2.example.com is at 192.0.2.2", "!other.example.com")
		r.run("zone nameservers --yes", "ns1.example.com. 300 A 192.0.2.61", "! NS ")

		r.place(2, "192.0.2.62")
		r.place(3, "192.0.2.3")
		r.run("zone nameservers --yes", "ns2.example.com. 300 A 192.0.2.62", "!ns3")
		r.run("status", "!nameserver")
	}
}

func TestNameserversAreCorrectedByDraft(t *testing.T) {
	r := newZoneRig(t)
	r.load("example.com", threeNameservers)
	r.place(3, "192.0.2.63")

	r.run("zone nameservers --draft", "parent of example.com", "!Error")
	r.run("get records example.com ns3", "192.0.2.3 ")

	for id := range r.node.State().Drafts.All {
		r.run("draft publish --yes "+id, "!Error")
	}
	r.run("get records example.com ns3", "192.0.2.63")
}

func TestPublicNameserverGetsNoPrivateAddress(t *testing.T) {
	for _, private := range []string{"10.0.0.3", "100.64.0.3"} {
		r := newZoneRig(t)
		r.load("example.com", threeNameservers)
		r.place(3, private)

		r.run("zone nameservers --yes", "No changes", "a former address of node ns3")
		r.run("zone nameservers --add ns3=ns3 --dry-run", "public resolvers cannot query")
	}
}
