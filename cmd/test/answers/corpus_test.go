package answers

// testdata/record.sh compiles this file in earlier releases, so it may use only names that all of them have. The
// recordings depend on every draw: do not change the cases without recording all releases again.

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

const (
	corpusSize  = 4000
	serviceName = "www.example.com"
)

// clients are in Germany, the United States, Japan and Brazil, in Germany over IPv6, and nowhere.
var clients = []string{"91.10.0.1", "171.64.0.1", "133.11.0.1", "200.147.0.1", "2003:e0::1", "192.0.2.200"}

// queryTypes are A, AAAA and TXT.
var queryTypes = []uint16{1, 28, 16}

// object is a part of a configuration document.
type object = map[string]any

// A scenario is a configuration of one service, with the health of its endpoints and its drains.
type scenario struct {
	Document object
	Verdicts map[string]policy.Status // by check
	Drains   []string                 // targets
}

// A generator draws scenarios.
type generator struct {
	*rand.Rand
	pools     []string
	hostnames bool // endpoints may be hostnames
	records   bool // endpoints may have TXT records
}

func newGenerator(seed int) *generator {
	g := &generator{Rand: rand.New(rand.NewPCG(uint64(seed), 1))}
	g.hostnames = g.oneIn(3)
	g.records = !g.hostnames && g.oneIn(4)
	return g
}

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func (g *generator) oneOf(list ...string) string { return list[g.IntN(len(list))] }

func (g *generator) scenario() scenario {
	sc := scenario{Verdicts: map[string]policy.Status{}}
	var pools []object
	for i := range 2 + g.IntN(3) {
		pools = append(pools, g.pool(i, &sc))
	}

	sc.Document = object{
		"regions": []object{
			{"name": "us", "place": object{"iata": "IAD"}},
			{"name": "eu", "place": object{"iata": "FRA"}},
			{"name": "ap", "place": object{"iata": "NRT"}},
		},
		"monitors": []object{{"name": "m", "tcp": object{"port": 80}}},
		"pools":    pools,
		"services": []object{g.service()},
	}
	return sc
}

// pool draws pool number i, and adds its health and drains to sc.
func (g *generator) pool(i int, sc *scenario) object {
	name := fmt.Sprint("p", i)
	g.pools = append(g.pools, name)
	pool := object{"name": name}
	if !g.oneIn(8) {
		pool["region"] = g.oneOf("us", "eu", "ap")
	}
	if !g.oneIn(5) {
		pool["monitor"] = "m"
	}

	var endpoints []object
	failing := g.oneIn(3)
	for j := range 1 + g.IntN(3) {
		e := g.endpoint(i, j)
		endpoints = append(endpoints, e)
		id := fmt.Sprint(name, "/", e["name"])
		switch {
		case pool["monitor"] == nil, g.oneIn(12):
		case failing != g.oneIn(6):
			sc.Verdicts[id+"@m"] = policy.Down
		default:
			sc.Verdicts[id+"@m"] = policy.Up
		}
		if g.oneIn(15) {
			sc.Drains = append(sc.Drains, "endpoint/"+id)
		}
	}

	pool["endpoints"] = endpoints
	if len(endpoints) > 1 && g.oneIn(6) {
		pool["minAvailable"] = 2
	}
	if pool["monitor"] != nil && g.oneIn(10) {
		pool["panicThreshold"] = "50%"
	}
	if g.oneIn(12) {
		sc.Drains = append(sc.Drains, "pool/"+name)
	}
	return pool
}

// endpoint draws endpoint number j of pool number i.
func (g *generator) endpoint(i, j int) object {
	e := object{"name": fmt.Sprint("e", j)}
	v4, v6 := fmt.Sprintf("198.51.100.%d%d", i+1, j), fmt.Sprintf("2001:db8::%d%d", i+1, j)
	switch n := g.IntN(10); {
	case g.hostnames && g.oneIn(3):
		e["hostname"] = fmt.Sprintf("h%d%d.example.net", i+1, j)
	case n < 5:
		e["address"] = v4
	case n < 9:
		e["addresses"] = []string{v4, v6}
	default:
		e["address"] = v6
	}

	if g.records && g.oneIn(2) {
		e["records"] = object{"TXT": []string{fmt.Sprintf("t%d%d", i+1, j)}}
	}
	if g.oneIn(3) {
		e["weight"] = g.IntN(4)
	}
	return e
}

func (g *generator) service() object {
	svc := object{"name": serviceName, "ttl": 30, "steer": g.tree(2)}
	if g.oneIn(3) {
		svc["families"] = "independent"
	}
	if g.oneIn(3) {
		svc["lastResort"] = g.lastResort()
	}

	switch {
	case g.oneIn(8):
		svc["sticky"] = "client"
	case !g.hostnames && g.oneIn(8):
		svc["answers"] = 2
	}
	return svc
}

func (g *generator) lastResort() any {
	if g.oneIn(3) {
		return g.oneOf("nodata", "lastGood")
	}
	return object{"pool": g.oneOf(g.pools...)}
}

// tree draws a steering tree with at most depth levels of branches above its pools.
func (g *generator) tree(depth int) object {
	if depth == 0 || g.oneIn(6) {
		return object{"pool": g.oneOf(g.pools...)}
	}

	kind := g.oneOf("failover", "failover", "weighted", "nearest", "nearest", "latency", "geo")
	matches := []object{{"countries": []string{"DE"}}, {"continents": []string{"NA", "EU"}}, {"cidrs": []string{"133.11.0.0/24"}}}
	var children []object
	for i, pool := range g.Perm(len(g.pools))[:min(len(g.pools), 2+g.IntN(2))] {
		child := object{"pool": g.pools[pool]}
		if g.oneIn(4) {
			child = g.tree(depth - 1)
		}

		switch kind {
		case "weighted":
			child["weight"] = g.IntN(3) + 1 - min(i, 1)
		case "geo":
			child["match"] = matches[i]
		}
		children = append(children, child)
	}

	tree := object{kind: children}
	if kind == "geo" && g.oneIn(2) {
		tree["default"] = g.tree(0)
	}
	if kind == "geo" && g.oneIn(2) {
		tree["fence"] = true
	}
	if depth == 1 && g.oneIn(4) {
		tree["lastResort"] = g.lastResort()
	}
	return tree
}

// config returns the scenario's configuration, or an error if it is not valid.
func (sc *scenario) config() (*policy.Config, error) {
	text, err := json.Marshal(sc.Document)
	if err != nil {
		return nil, err
	}

	c := new(policy.Config)
	if err := json.Unmarshal(text, c); err != nil {
		return nil, err
	}
	return c, c.Validate()
}

// state returns the scenario as the state of a cluster that was not bootstrapped by this version.
func (sc *scenario) state(c *policy.Config, level int) *policy.State {
	s := policy.NewState()
	s.Feature = level
	for _, o := range c.Regions {
		s.Regions.Set(o.Name, stored(o))
	}
	for _, o := range c.Pools {
		s.Pools.Set(o.Name, stored(o))
	}

	s.Monitors.Set("m", stored(c.Monitors[0]))
	s.Services.Set(serviceName, stored(c.Services[0]))
	for check, status := range sc.Verdicts {
		s.Verdicts.Set(check, policy.Verdict{Check: check, Status: status, Ramp: 100})
	}
	for _, target := range sc.Drains {
		s.Controls.Set(target, policy.Control{ID: target, Target: target, Action: policy.Drain})
	}
	return s
}

func stored[T any](spec T) policy.Object[T] { return policy.Object[T]{Rev: 1, Spec: spec} }

// worldOfClients returns an empty table with only the clients added. Real data would make each scenario take far longer.
func worldOfClients(t testing.TB, empty *geo.Table) *geo.Table {
	builtin, err := geo.Embedded()
	if err != nil {
		t.Fatal(err)
	}

	var list []geo.Override
	for _, client := range clients {
		addr := netip.MustParseAddr(client)
		if place := builtin.Find(addr).Place; place.Located {
			list = append(list, geo.Override{Prefix: netip.PrefixFrom(addr, min(addr.BitLen()/2, 32)).Masked(), Place: place})
		}
	}
	return empty.Override(list)
}

// draws is the number of evenly spaced random numbers with which each query is asked.
const draws = 24

// answersOf returns what each client gets for each type, as in "p0/e0*16,p1/e0*8", with "-" for an empty answer.
func answersOf(t testing.TB, s *policy.State, table *geo.Table) (list []string) {
	snap, err := snapshot.Compile(nil, s, snapshot.Local{Geo: table})
	if err != nil {
		t.Fatal(err)
	}

	at, _ := snap.ServiceIndex(serviceName)
	svc := snap.Services.At(at)
	for _, client := range clients {
		addr := netip.MustParseAddr(client)
		for _, typ := range queryTypes {
			counts := map[string]int{}
			kind, served := svc.Kind(typ)
			for i := range uint64(draws) {
				answer := "-"
				q := snapshot.Query{Service: at, Kind: kind, Client: addr, Bits: addr.BitLen(), Resolver: addr, Rand: math.MaxUint64 / (2 * draws) * (2*i + 1)}
				if d := snap.Decide(q); served && d.Set >= 0 {
					answer = answerText(&svc.Sets[d.Set], typ)
				}
				counts[answer]++
			}

			var parts []string
			for answer, n := range counts {
				parts = append(parts, fmt.Sprint(answer, "*", n))
			}
			slices.Sort(parts)
			list = append(list, strings.ReplaceAll(strings.Join(parts, ","), fmt.Sprint("*", draws), ""))
		}
	}

	return list
}

// answerText names the endpoints of an answer to a query for a type. A CNAME starts with "@".
func answerText(set *snapshot.AnswerSet, typ uint16) string {
	text := strings.ReplaceAll(strings.Join(slices.Sorted(slices.Values(set.Endpoints)), "+"), "endpoint/", "")
	switch {
	case set.CNAME != "":
		return "@" + text
	case set.Type != typ:
		return "-"
	}
	return text
}
