package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

const deadEdges = "e05 e15 e25 e35 e45 e55 e65 e75 e85 e95"

// newEdgeRig returns a cluster of three voters and the edges e01 to e97, of which ten are dead.
func newEdgeRig(t *testing.T) *zoneRig {
	r := newZoneRig(t)
	for i := 1; i <= 97; i++ {
		name, host := fmt.Sprintf("e%02d", i), fmt.Sprint("198.51.100.", i)
		r.apply(change.PutMember{
			ID: "id-" + name, Node: name, Cluster: host + ":7300", DNS: []string{host + ":53"}, DNSAddress: host + ":53", Feature: feature.Latest, Edge: true})
		r.node.SetUnreachable(name, strings.Contains(deadEdges, name))
	}
	return r
}

func TestClusterCommandsWithEdges(t *testing.T) {
	r := newEdgeRig(t)
	r.run("cluster status", "97 edges, 10 with a problem; --verbose lists 87 more", "confirm-stopped "+deadEdges,
		"HEARD DNS e05 - edge no", "ns3", "!e01", "!non-voter")
	r.run("cluster status --verbose", "HEARD DNS e05", "e01 - edge yes", "!--verbose")
	r.run("cluster step-down --to e01", "e01 is an edge, which never leads")
	r.run("cluster remove e05 --yes", "Withdraw its anycast routes", "!once it is replaced")

	for i := 1; i <= 97; i++ {
		r.node.SetUnreachable(fmt.Sprintf("e%02d", i), true)
	}
	r.run("cluster status", "96 edges, 96 with a problem; --verbose lists 76 more", "ns3")
}

func TestUpgradeNamesDeadEdgesOnce(t *testing.T) {
	r := newEdgeRig(t)
	r.node.SetFeature(feature.Latest - 1)
	r.node.SetOlderVersion(true, "e01", "e05", "e15")
	r.run("cluster upgrade", "2 edges cannot be reached; if they are off, run meridian cluster confirm-stopped e05 e15 ", "!cluster remove")
}

func TestWritesSummarizeEdges(t *testing.T) {
	r := newEdgeRig(t)
	r.load("example.com", threeNameservers, "not yet confirmed by 10 edges (e05, e15,", "!PUBLISHED", "!once reachable")
	r.run("zone set example.com a 60 A 192.0.2.9 --verbose", "PUBLISHED", "e01")

	r.node.SetUnreachable("ns3", true)
	r.run("zone set example.com b 60 A 192.0.2.9", "PUBLISHED", "committed. ns3 will apply it", "10 edges", "!e01")
}

func TestZonesListEdgesOnlyIfAsked(t *testing.T) {
	r := newEdgeRig(t)
	r.run("zone create gtm.example.com", "192.0.2.3", "!198.51.100.", "!Error")
	r.run("zone nameservers --dry-run", "!e01", "!Error")
	r.run("zone nameservers --add e01 --yes", "198.51.100.1", "!e02", "!Error")
	r.run("zone nameservers --yes", "!Error")
	r.run("zone export gtm.example.com", "198.51.100.1")
}

func TestWindowSummarizesEdges(t *testing.T) {
	w := api.Window{State: api.WindowStateDrained, Nodes: []api.NodeWindow{{Node: "ns1", Reachable: true}, {Node: "lost", Edge: true}}}
	for i := range 10 {
		w.Nodes = append(w.Nodes, api.NodeWindow{Node: fmt.Sprint("e", i), Edge: true, Stopped: fmt.Sprintf("e%d is off", i)})
	}

	var out strings.Builder
	printWindow(&out, api.Control{Window: w})
	if got := out.String(); !strings.HasPrefix(got, "1 edge (lost): cannot be reached\n10 edges (e0, ") || strings.Count(got, "\n") != 5 {
		t.Errorf("got:\n%swant two lines about the edges, a table of ns1, and the state", got)
	}
	if got, want := stopAdvice(w), "; e0 is off; e1 is off; e2 is off; likewise for 7 more"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
