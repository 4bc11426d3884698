package answers

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// A cluster is one node without sockets: it applies changes, judges the probes of a simulated vantage, and answers DNS
// packets.
type cluster struct {
	t     *testing.T
	table *geo.Table
	state *policy.State
	dead  map[string]bool // the hosts that fail their probes
}

func newCluster(t *testing.T, table *geo.Table, records string) *cluster {
	text := "@ 60 SOA ns1.example.net. h 1 60 60 600 60\n@ 60 NS ns1.example.net.\n" + records
	zone, _, err := zonefile.Parse(strings.NewReader(text), dnszone.MustName("example.com"), "zone", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}

	cl := &cluster{t: t, table: table, state: policy.NewState(), dead: map[string]bool{}}
	cl.mustApply(change.InitCluster{Cluster: policy.Cluster{ID: "c"}, Member: policy.Member{ID: "n", Node: "ns1", Feature: feature.Latest}, Feature: feature.Latest})
	cl.mustApply(change.PutZone{Zone: zone})
	return cl
}

// apply applies a change a second after the last, and returns its refusal.
func (cl *cluster) apply(b change.Body) error {
	next, out, err := change.Apply(cl.state, cl.state.Index+1, change.Change{Clock: cl.state.Clock + 1e9, Body: b})
	if err != nil {
		cl.t.Fatal(err)
	}
	if out.Refused != nil {
		return out.Refused
	}

	cl.state = next
	return nil
}

func (cl *cluster) mustApply(b change.Body) {
	if err := cl.apply(b); err != nil {
		cl.t.Fatal(err)
	}
}

// settle records the verdicts on one probe of every check.
func (cl *cluster) settle() {
	checks, report := cl.state.AllChecks(), health.VantageReport{Vantage: "n"}
	for _, c := range checks {
		opinion := policy.Opinion{Key: c.Key, Status: policy.Up}
		if cl.dead[c.Host] {
			opinion.Status = policy.Down
		}
		report.Opinions = append(report.Opinions, opinion)
	}

	rule := health.Rule{Assigned: []health.Vantage{{ID: "n"}}, Reachable: true}
	cl.mustApply(change.RecordVerdicts{Edges: health.Step(cl.state, checks, []health.VantageReport{report}, rule, cl.state.Clock)})
}

func (cl *cluster) snapshot() *snapshot.Snapshot {
	s, err := snapshot.Compile(nil, cl.state, snapshot.Local{Geo: cl.table})
	if err != nil {
		cl.t.Fatal(err)
	}
	return s
}

// networksPerClient is the number of networks near each of the clients that ask, so that sticky answers vary.
const networksPerClient = 96

// survey holds how often each answer was given, by type and client.
type survey map[uint16][]map[string]float64

// ask sends DNS queries for a name from many networks near each client.
func (cl *cluster) ask(name string) survey {
	view := answer.NewView(nil, cl.snapshot())
	responder := answer.Responder{UDPSize: 1232}
	found := survey{}
	for _, typ := range queryTypes {
		packet, err := new(dns.Msg).SetQuestion(name+".", typ).Pack()
		if err != nil {
			cl.t.Fatal(err)
		}

		for _, client := range clients {
			shares := map[string]float64{}
			for i := range uint64(networksPerClient) {
				request := answer.Request{Packet: packet, Client: nearby(client, i), Mono: 1, Rand: math.MaxUint64 / (2 * networksPerClient) * (2*i + 1)}
				shares[recordsIn(cl.t, responder.Respond(view, nil, &request))] += 1.0 / networksPerClient
			}
			found[typ] = append(found[typ], shares)
		}
	}

	return found
}

// nearby returns an address in network number i near a client. The first is the client's own.
func nearby(client string, i uint64) netip.Addr {
	b := netip.MustParseAddr(client).AsSlice()
	if len(b) == 4 && b[0] != 133 { // a rule names that /24
		b[2] += byte(i)
	} else if len(b) == 16 {
		b[6] += byte(i)
	}

	addr, _ := netip.AddrFromSlice(b)
	return addr
}

// recordsIn returns the sorted answer section of a response, without TTLs.
func recordsIn(t *testing.T, packet []byte) string {
	var response dns.Msg
	if err := response.Unpack(packet); err != nil {
		t.Fatal(err)
	}

	var list []string
	for _, rr := range response.Answer {
		rr.Header().Ttl = 0
		list = append(list, rr.String())
	}
	slices.Sort(list)
	return strings.Join(list, "\n")
}

// moved returns the least share of the clients that gets other records of a type in a later survey.
func (s survey) moved(later survey, typ uint16) (share float64) {
	for i, before := range s[typ] {
		for records, p := range before {
			share += max(0, p-later[typ][i][records]) / float64(len(clients))
		}
	}
	return share
}

// evenDemand gives every client the same weight.
func evenDemand() *capacity.Demand {
	var counts []capacity.NetworkCount
	for _, client := range clients {
		addr := netip.MustParseAddr(client)
		counts = append(counts, capacity.NetworkCount{Network: netip.PrefixFrom(addr, addr.BitLen()), Count: capacity.MinCount})
	}
	return &capacity.Demand{Queries: map[string][]capacity.NetworkCount{"service/" + serviceName: counts}}
}

// predicted returns the share of clients that a preview moves for a type, at first and in the end.
func predicted(p *snapshot.Preview, typ uint16) (first, settled float64) {
	name := dns.TypeToString[typ]
	for _, e := range p.Effects {
		if e.Type != name && !slices.Contains(e.AlsoTypes, name) {
			continue
		}
		if e.AtFirst != nil {
			return e.AtFirst.Moved, e.Moved
		}
		return e.Moved, e.Moved
	}
	return 0, 0
}

// edit changes a scenario's document in one of the ways in which operators do.
func (g *generator) edit(sc *scenario) {
	pools, svc := sc.Document["pools"].([]object), sc.Document["services"].([]object)[0]
	at := g.IntN(len(pools))
	endpoints := pools[at]["endpoints"].([]object)
	e := endpoints[g.IntN(len(endpoints))]
	switch g.IntN(9) {
	case 0: // a replacement under the same name
		name := e["name"]
		clear(e)
		maps.Copy(e, g.endpoint(5+at, 0))
		e["name"] = name
	case 1:
		e["name"] = "renamed"
	case 2:
		pools[at]["endpoints"] = append(endpoints, g.endpoint(at, 7))
	case 3: // a new first choice
		sc.Document["pools"] = append(pools, g.pool(len(pools), &scenario{Verdicts: map[string]policy.Status{}}))
		svc["steer"] = object{"failover": []object{{"pool": g.pools[len(pools)]}, svc["steer"].(object)}}
	case 4:
		svc["steer"] = g.tree(2)
	case 5:
		e["weight"] = g.IntN(4)
	case 6:
		svc["lastResort"] = g.lastResort()
	case 7:
		pools[at]["region"] = g.oneOf("us", "eu", "ap")
	case 8:
		svc["families"] = g.oneOf("together", "independent")
	}
}

// TestPreviewsComeTrue applies generated changes, lets the probes settle, and compares what DNS answers at first and in
// the end with the preview.
func TestPreviewsComeTrue(t *testing.T) {
	pairs := 600
	if testing.Short() {
		pairs = 40
	}

	table := worldOfClients(t, geo.EmptyTable())
	var judged, still, late int
	for seed := range pairs {
		g := newGenerator(corpusSize + seed)
		sc := g.scenario()
		was, err := sc.config()
		if err != nil {
			continue
		}

		cl := newCluster(t, table, g.oneOf("www 30 A 198.51.100.10\n", "* 30 A 198.51.100.20\n* 30 TXT t10\n", "www 30 CNAME h10.example.net.\n", ""))
		first := change.PutConfig{Config: *was, Force: true,
			ReplaceRecords: true}
		second := first
		switch seed % 8 {
		case 0: // the service takes the place of the records
			first.Config.Services = nil
		case 1:
			second.Config.Services, second.KeepRecords = nil, g.oneIn(2)
		default:
			g.edit(&sc)
			is, err := sc.config()
			if err != nil {
				continue
			}
			second.Config = *is
		}

		cl.mustApply(first)
		for _, c := range cl.state.Checks() {
			cl.dead[c.Host] = sc.Verdicts[c.ID] == policy.Down
		}

		cl.settle()
		before, answered := cl.snapshot(), cl.ask(serviceName)
		if cl.apply(second) != nil {
			continue
		}

		p, err := cl.snapshot().Preview(before, evenDemand())
		if err != nil {
			t.Fatal(err)
		}

		atFirst := cl.ask(serviceName)
		cl.settle()
		inTheEnd := cl.ask(serviceName)
		for _, typ := range queryTypes {
			if typ == dns.TypeTXT && strings.Contains(fmt.Sprint(answered, atFirst, inTheEnd), "CNAME") {
				continue // a CNAME answers every type, and a preview lists it under the addresses
			}

			early, settled := predicted(p, typ)
			for when, shares := range map[string][2]float64{"at first": {early, answered.moved(atFirst, typ)}, "in the end": {settled, answered.moved(inTheEnd, typ)}} {
				if problem := misprediction(shares[0], shares[1], byNetwork(was) || byNetwork(&second.Config)); problem != "" {
					t.Errorf("seed %d, %s %s: %s\nbefore: %s\nafter:  %s\ndead: %v", seed, dns.TypeToString[typ], when, problem, jsonOf(first), jsonOf(second), cl.dead)
				}
			}
		}

		judged++
		if len(p.Effects) == 0 {
			still++
		}
		if slices.ContainsFunc(p.Effects, func(e snapshot.Effect) bool { return e.AtFirst != nil }) {
			late++
		}
	}

	t.Logf("%d changes, of which %d move nobody and %d differ in the first seconds", judged, still, late)
	if judged < pairs/2 || still == 0 || late == 0 {
		t.Error("the generator no longer makes every kind of change")
	}
}

// byNetwork reports whether a configuration may choose answers by a hash of the client's network, which a survey
// measures only roughly.
func byNetwork(c *policy.Config) bool {
	text := jsonOf(c)
	return strings.Contains(text, `"sticky"`) || strings.Contains(text, `"hostname"`)
}

// misprediction describes how a predicted share of moved clients disagrees with the measured one, or returns "".
func misprediction(predicted, measured float64, rough bool) string {
	tolerance := 0.04
	if rough {
		tolerance = 0.3
	}

	if (predicted == 0 && measured > 1e-9 && !rough) || math.Abs(predicted-measured) > tolerance || (predicted == 0 && measured > tolerance/2) {
		return fmt.Sprintf("%.3f of the clients move, but the preview says %.3f", measured, predicted)
	}
	return ""
}

func jsonOf(v any) string {
	text, _ := json.Marshal(v) // configurations can be encoded
	return string(text)
}

// TestPreviewOfRareClients checks changes that only move clients whom no weight counts.
func TestPreviewOfRareClients(t *testing.T) {
	for _, network := range []string{"2003:e0:1::/48", "10.1.0.0/16", "91.10.77.0/28"} {
		document := func(steer object) change.PutConfig {
			sc := scenario{Document: object{
				"pools":    []object{{"name": "a", "endpoints": []object{{"name": "e", "address": "192.0.2.1"}}}, {"name": "b", "endpoints": []object{{"name": "e", "address": "192.0.2.2"}}}},
				"services": []object{{"name": serviceName, "steer": steer}},
			}}
			c, err := sc.config()
			if err != nil {
				t.Fatal(err)
			}
			return change.PutConfig{Config: *c}
		}

		cl := newCluster(t, worldOfClients(t, geo.EmptyTable()), "")
		cl.mustApply(document(object{"pool": "a"}))
		before := cl.snapshot()
		cl.mustApply(document(object{"geo": []object{{"match": object{"cidrs": []string{network}}, "pool": "b"}}, "default": object{"pool": "a"}}))
		p, err := cl.snapshot().Preview(before, nil)
		if err != nil || len(p.Effects) != 1 || p.Effects[0].Moves[0].To != "endpoint/b/e" {
			t.Errorf("%s: got %+v, %v", network, p, err)
		}
	}
}
