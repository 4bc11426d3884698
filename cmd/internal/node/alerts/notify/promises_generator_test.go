package notify

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/document"
)

// object is a part of a configuration document.
type object = map[string]any

// A home is a region with clients near it. All of them match its entry, and only they do.
type home struct {
	region, airport, country string
	network                  netip.Prefix
	match                    object
}

var homes = []home{
	{"us", "IAD", "US", netip.MustParsePrefix("10.1.0.0/16"), object{"continents": []string{"NA"}, "subdivisions": []string{"US-VA"}}},
	{"eu", "FRA", "DE", netip.MustParsePrefix("10.2.0.0/16"), object{"countries": []string{"DE"}, "asns": []int{64500}}},
	{"ap", "NRT", "JP", netip.MustParsePrefix("10.3.0.0/16"), object{"cidrs": []string{"10.3.0.0/16"}}},
}

// The clients that are in no home: unknown ones, and those of a service's inside.
var nowhere, office = netip.MustParsePrefix("10.8.0.0/16"), netip.MustParsePrefix("10.9.0.0/16")

// A generator draws configurations that mix all steering features.
type generator struct {
	*rand.Rand
	hostnames, ipv6 bool
	pools           []string // for services
	database        string   // the pool that is one, if any
	templates       []object
	records         string // of the zone, for flattened hostnames
	fences          int
	servers         int
}

func newGenerator(seed uint64) *generator {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 88))}
	g.hostnames, g.ipv6 = g.oneIn(3), g.oneIn(2)
	return g
}

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func oneOf[T any](g *generator, list ...T) T { return list[g.IntN(len(list))] }

// sometimes sets a key once in n times.
func (g *generator) sometimes(n int, o object, key string, value any) {
	if g.oneIn(n) {
		o[key] = value
	}
}

// document draws a configuration with the service www, and a pool that nothing uses.
func (g *generator) document() object {
	var regions, places, pools []object
	for _, h := range homes {
		region := object{"name": h.region, "place": object{"iata": h.airport}, "azs": []string{"a", "b"}, "provider": oneOf(g, "cloud", "other")}
		g.sometimes(4, region, "downWhen", object{oneOf(g, "az", "region"): "50%"})
		regions = append(regions, region)
		places = append(places, object{"cidr": h.network.String(), "country": h.country, "place": object{"iata": h.airport}})
	}

	for i := range 2 + g.IntN(3) {
		g.pools = append(g.pools, fmt.Sprint("p", i))
		pools = append(pools, g.pool(g.pools[i]))
	}
	pools = append(pools, object{"name": "unused", "region": "us", "monitor": "m", "endpoints": []object{g.endpoint("a"), g.endpoint("b")}})

	var providers []object
	if g.oneIn(5) {
		providers = append(providers, object{"name": regions[0]["provider"], "downWhen": "50%"})
	}

	var rules []object
	if g.oneIn(8) {
		rules = append(rules, object{"name": "spread", "appliesTo": []string{"automation"}, "atLeast": object{"regions": 2}})
	}

	services := []object{g.service()}

	return object{
		"regions": regions, "places": places, "providers": providers, "pools": pools, "services": services, "templates": g.templates,
		"safetyRules": rules,
		"monitors": []object{
			{"name": "m", "tcp": object{"port": 80}},
			{"name": "second", "tcp": object{"port": 81}},
			{"name": "one", "tcp": object{"port": 80}, "exclusive": true},
			{"name": "db", "redis": object{"port": 6379, "role": "observe"}},
		},
	}
}

func (g *generator) pool(name string) object {
	var endpoints []object
	for i := range 1 + g.IntN(4) {
		endpoints = append(endpoints, g.endpoint(string(rune('a'+i))))
	}

	pool := object{"name": name, "region": oneOf(g, homes...).region, "monitor": "m", "endpoints": endpoints}
	g.sometimes(6, pool, "capacity", object{"limit": 100})
	switch n := g.IntN(20); {
	case n == 0:
		pool["monitor"] = "one"
	case n == 1 && g.database == "":
		g.database, pool["monitor"] = name, "db"
	case n == 2:
		delete(pool, "monitor")
	case n == 3:
		delete(pool, "monitor")
		pool["monitors"] = object{oneOf(g, "all", "any"): []string{"m", "second"}}
	case n < 8 && len(endpoints) > 1:
		pool["minAvailable"] = 2
	case n < 14:
		pool["panicThreshold"] = "60%"
	}
	return pool
}

// endpoint draws an endpoint. Every address of server number n ends in n.
func (g *generator) endpoint(name string) object {
	g.servers++
	v4, v6 := fmt.Sprint("198.51.100.", g.servers), fmt.Sprint("2001:db8::", g.servers)
	e := object{"name": name, "az": oneOf(g, "a", "b")}

	switch n := g.IntN(10); {
	case g.hostnames && n < 3:
		e["hostname"], e["probe"] = fmt.Sprintf("cdn%d.example.net", g.servers), object{"address": v4}
	case n == 3:
		e["hostname"], e["resolve"], e["probe"] = fmt.Sprintf("lb%d.example.com", g.servers), "flatten", object{"address": v4}
		g.records += fmt.Sprintf("lb%d A %s\n", g.servers, v4)
	case g.ipv6 && n == 4:
		e["address"] = v6
	case g.ipv6 && n < 8:
		e["addresses"] = []string{v4, v6}
	default:
		e["address"] = v4
	}

	if !g.hostnames {
		g.sometimes(12, e, "records", object{"TXT": []string{fmt.Sprint("server-", g.servers)}})
	}
	g.sometimes(4, e, "weight", oneOf(g, 0, 0, 2))
	g.sometimes(10, e, "region", oneOf(g, homes...).region)
	g.sometimes(4, e, "labels", object{"rack": "r1"})
	return e
}

func (g *generator) service() object {
	svc := object{"name": www, "ttl": 30, "steer": g.tree(2)}
	if _, has := svc["steer"].(object)["lastResort"]; !has {
		g.sometimes(3, svc, "lastResort", g.lastResort())
	}

	g.sometimes(2, svc, "families", oneOf(g, "together", "independent"))
	if g.oneIn(6) {
		svc["sticky"] = oneOf[any](g, "client", object{"ipv4": 24, "ipv6": 48})
	} else if !g.hostnames {
		g.sometimes(6, svc, "answers", 2)
	}

	if g.oneIn(8) {
		inside := object{"sources": []string{office.String()}, "steer": g.leaf()}
		g.sometimes(2, inside, "lastResort", g.lastResort())
		svc["inside"] = inside
	}
	return svc
}

func (g *generator) lastResort() any {
	if g.oneIn(3) {
		return oneOf(g, "nodata", "lastGood", "responsive", "all")
	}
	if g.oneIn(4) {
		return object{"failover": []object{g.leaf(), g.leaf()}}
	}
	return g.leaf()
}

func (g *generator) leaf() object { return g.leafOf(oneOf(g, g.pools...)) }

func (g *generator) leafOf(pool string) object {
	leaf := object{"pool": pool}
	if pool == g.database {
		leaf["role"] = oneOf(g, "primary", "replica")
	}
	return leaf
}

// tree draws a steering tree with at most depth levels of branches above its pools.
func (g *generator) tree(depth int) object {
	switch {
	case depth == 0 || g.oneIn(8):
		return g.leaf()
	case g.oneIn(8):
		steer := g.tree(depth - 1)
		name := fmt.Sprint("t", len(g.templates))
		g.templates = append(g.templates, object{"name": name, "steer": steer})
		return object{"template": name}
	}

	kind := oneOf(g, "failover", "failover", "weighted", "nearest", "latency", "geo", "geo")
	var children []object
	for i, pool := range g.Perm(len(g.pools))[:min(len(g.pools), 2+g.IntN(2))] {
		child := g.leafOf(g.pools[pool])
		if g.oneIn(4) {
			child = g.tree(depth - 1)
		} else {
			g.sometimes(8, child, "lastResort", g.lastResort())
		}
		children = append(children, g.branch(kind, i, child))
	}

	tree := object{kind: children}
	if kind == "geo" {
		g.sometimes(2, tree, "default", g.leaf())
	}
	if kind == "geo" && g.oneIn(2) {
		tree["fence"] = true
		g.fences++
	} else if kind != "geo" {
		g.sometimes(8, tree, "minAvailable", 2)
	}

	g.sometimes(8, tree, "lastResort", g.lastResort())
	return tree
}

// branch adds the options of child number i of a kind of branch.
func (g *generator) branch(kind string, i int, child object) object {
	if g.oneIn(8) {
		child = object{"to": child}
	}

	switch kind {
	case "weighted":
		child["weight"] = g.IntN(2) + 1 - min(i, 1)
	case "geo":
		child["match"] = homes[i].match
	case "nearest", "latency":
		g.sometimes(6, child, "bias", 20)
		g.sometimes(6, child, "place", object{"iata": oneOf(g, homes...).airport})
	}
	return child
}

// decode returns the configuration in a document, or an error if it is not valid.
func decode(doc object) (*policy.Config, error) {
	c, err := document.Decode([]byte(jsonOf(doc)), "")
	if err != nil {
		return nil, err
	}
	return c, c.Validate()
}

func jsonOf(v any) string {
	text, _ := json.Marshal(v) // documents can be encoded
	return string(text)
}

// notSteering lists the keys that the generator need not set, because they decide no answer that the others cannot.
var notSteering = []string{
	"Service.owner", "Service.names", "Pool.owner", "Pool.onDrain", "Pool.switchover", "Pool.unconfirmed",
	"Endpoint.owner", "Endpoint.monitor", "Endpoint.monitors", "Endpoint.removeAfter",
}

// TestGeneratorHasEveryKey fails when a key is added to the steering tree, until the promises are tested with it.
func TestGeneratorHasEveryKey(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(worlds) {
		doc := newGenerator(seed).document()
		if _, err := decode(doc); err != nil {
			continue
		}

		var written policy.Config // as written, with "to"
		if err := json.Unmarshal([]byte(jsonOf(doc)), &written); err != nil {
			t.Fatal(err)
		}
		addKeys(seen, reflect.ValueOf(written))
	}

	for _, v := range []any{
		policy.Service{}, policy.Sticky{}, policy.LastResort{}, policy.Inside{}, policy.Steering{}, policy.Branch{}, policy.Match{}, policy.Pool{}, policy.Endpoint{}, policy.DownWhen{},
	} {
		for field := range reflect.TypeOf(v).Fields() {
			if key := keyOf(reflect.TypeOf(v), field); key != "" && !seen[key] && !slices.Contains(notSteering, key) {
				t.Errorf("no generated configuration sets %s", key)
			}
		}
	}
}

// addKeys adds the keys that are set in a value to a set.
func addKeys(keys map[string]bool, v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		addKeys(keys, v.Elem())
	case reflect.Slice:
		for i := range v.Len() {
			addKeys(keys, v.Index(i))
		}
	case reflect.Struct:
		for field, value := range v.Fields() {
			if field.IsExported() && !value.IsZero() {
				keys[keyOf(v.Type(), field)] = true
				addKeys(keys, value)
			}
		}
	default:
	}
}

// keyOf returns the key of a field, as in "Steering.fence", or "" if it has none.
func keyOf(in reflect.Type, field reflect.StructField) string {
	name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
	if name == "" || name == "-" {
		return ""
	}
	return in.Name() + "." + name
}
