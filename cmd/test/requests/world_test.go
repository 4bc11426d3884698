package requests

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	ttl      = 5  // seconds
	networks = 60 // of clients, near each region
	warmUp   = 70 // seconds before second 0, from which requests count
	forever  = math.MaxInt
)

// A world is one service, with a pool in each region, and all that happens to it. The clients near each region send one
// unit of load.
type world struct {
	*rand.Rand
	seed    uint64
	seconds int
	tree    string // "failover", "nearest", "weighted", or "nested" for weights inside a failover
	keys    string // of the monitor
	resort  string // the service's lastResort, unless that is a pool; "" for the default
	pools   []*pool
	faults  []fault
	spike   fault // its rate is added to the load from the first region
	ttl     int   // of the service, in seconds; 0 for the constant
	level   int   // the cluster's feature level; 0 for the latest

	servers map[string]*server // by endpoint ID, during a run
}

type pool struct {
	name      string
	servers   int
	monitor   string  // "web", "slow" or ""
	keys      string  // further keys, each after a comma
	resort    bool    // it is the service's lastResort
	capacity  float64 // the load that its servers can carry together; 0 for any
	declared  bool    // Meridian knows its capacity and load
	refuses   bool    // its faults refuse connections
	slowAbove float64 // the load beyond which it is too slow for probes, but not for clients; 0 for any

	backlog int // if not 0, an overloaded server fails everything, until this many seconds after its overload
	onset   int // the seconds of overload that it withstands before that
	crash   crash
}

// A fault makes the first servers of a pool fail a share of their requests for some seconds.
type fault struct {
	pool, servers int
	rate          float64
	from, until   int
}

func (f *fault) activeAt(second int) bool { return second >= f.from && second < f.until }

func (p *pool) endpoint(server int) string { return fmt.Sprintf("endpoint/%s/s%d", p.name, server) }

// fail makes all servers of a pool fail.
func (w *world) fail(pool int, rate float64, from, until int) {
	w.faults = append(w.faults, fault{pool, forever, rate, from, until})
}

// document returns the configuration, with further keys for the monitor.
func (w *world) document(keys string) string {
	var regions, places, pools, branches []string
	resort := cmp.Or(w.resort, policy.ResortResponsive)
	for i, p := range w.pools {
		airport := []string{"IAD", "FRA", "SIN", "GRU", "SYD"}[i]
		regions = append(regions, fmt.Sprintf("{name: %s, place: {iata: %s}}", p.name, airport))
		places = append(places, fmt.Sprintf("{cidr: 73.%d.0.0/16, place: {iata: %s}}", i, airport))
		pools = append(pools, p.document(i))
		if p.resort {
			resort = "{pool: " + p.name + "}"
		} else {
			branches = append(branches, "{pool: "+p.name+"}")
		}
	}

	list := func(items []string) string { return strings.Join(items, ", ") }
	if w.tree == "nested" {
		half := (len(branches) + 1) / 2
		branches = append([]string{"{weighted: [" + list(branches[:half]) + "]}"}, branches[half:]...)
	}

	return fmt.Sprintf(`regions: [%s]
places: [%s]
monitors: [{name: web, tcp: {port: 80}, %s}, {name: slow, tcp: {port: 80}, %s}]
pools: [%s]
services: [{name: www.example.com, ttl: %d, steer: {%s: [%s]}, lastResort: %s}]
`, list(regions), list(places), w.othersOff(w.keys+keys), w.othersOff("interval: 30s"), list(pools), cmp.Or(w.ttl, ttl), strings.Replace(w.tree, "nested", "failover", 1), list(branches), resort)
}

// othersOff returns a monitor's keys with confirm and maxFailureRate switched off unless they are among them, so that
// worlds can be compared with and without each.
func (w *world) othersOff(keys string) string {
	if cmp.Or(w.level, feature.Latest) < feature.SafeDefaults {
		return keys
	}

	for _, key := range []string{"confirm", "maxFailureRate"} {
		if !strings.Contains(keys, key+":") {
			keys += ", " + key + ": off"
		}
	}
	return keys
}

// document returns the configuration of the pool, with addresses in the given subnet.
func (p *pool) document(subnet int) string {
	var endpoints []string
	for i := range p.servers {
		endpoints = append(endpoints, fmt.Sprintf("{name: s%d, address: 198.18.%d.%d}", i, subnet, i+1))
	}

	keys := p.keys
	if p.monitor != "" {
		keys += ", monitor: " + p.monitor
	}
	if p.declared {
		keys += fmt.Sprintf(", capacity: %v", p.capacity)
	}
	return fmt.Sprintf("{name: %s, region: %[1]s%s, endpoints: [%s]}", p.name, keys, strings.Join(endpoints, ", "))
}

// A moment is one second of a run.
type moment struct {
	second int
	loads  map[string]float64 // by endpoint ID and by the name of a pool
	failed float64            // the load that failed
}

// run returns the percentage of requests that fail with further keys for the monitor. It calls watch, if that is not
// nil, after every second.
func (w *world) run(t *testing.T, keys string, watch func(*cluster, moment)) float64 {
	var failed, all float64
	synctest.Test(t, func(t *testing.T) {
		c := startClusterAt(t, cmp.Or(w.level, feature.Latest), w.seed, w.document(keys))
		w.servers = map[string]*server{}
		cached := make([][networks][]string, len(w.pools))
		for second := -warmUp; second < w.seconds; second++ {
			c.tick()
			if second < -cmp.Or(w.ttl, ttl) {
				continue
			}

			m := moment{second: second, loads: w.send(c, cached, second)}
			w.serve(c, &m)
			if second < 0 {
				continue
			}

			failed += m.failed
			for _, p := range w.pools {
				all += m.loads[p.name]
			}
			if watch != nil {
				watch(c, m)
			}
		}
	})
	return 100 * failed / all
}

// send renews the answers that have expired, and returns the load that the clients put on each endpoint.
func (w *world) send(c *cluster, cached [][networks][]string, second int) map[string]float64 {
	loads := map[string]float64{}
	for region := range cached {
		load := 1.0
		if region == 0 && w.spike.activeAt(second) {
			load += w.spike.rate
		}

		for n := range networks {
			if (second+n)%cmp.Or(w.ttl, ttl) == 0 {
				cached[region][n] = c.resolve(region, n, math.MaxUint64/(2*networks)*uint64(2*n+1))
			}
			for _, endpoint := range cached[region][n] {
				loads[endpoint] += load / networks / float64(len(cached[region][n]))
			}
		}
	}
	return loads
}

// serve completes a moment from the loads of its endpoints. A server fails the requests beyond its capacity, and the
// same share of its probes.
func (w *world) serve(c *cluster, m *moment) {
	rates, fixed := map[string]float64{}, map[string]policy.Sample{}
	var reported change.PutLoad
	for i, p := range w.pools {
		for server := range p.servers {
			id := p.endpoint(server)
			for _, f := range w.faults {
				if f.pool == i && server < f.servers && f.activeAt(m.second) {
					rates[id] = max(rates[id], f.rate)
				}
			}
			if w.isKnockedOut(p, id, m) {
				rates[id] = 1
			}
			if most := p.capacity / float64(p.servers); most > 0 && m.loads[id] > most {
				rates[id] = 1 - (1-rates[id])*most/m.loads[id]
			}

			switch {
			case p.refuses && rates[id] > 0:
				fixed[id] = policy.Sample{Cause: monitor.CauseRefused}
			case p.slowAbove > 0 && m.loads[id] > p.slowAbove/float64(p.servers):
				fixed[id] = policy.Sample{Cause: monitor.CauseTimeout, Detail: health.TimeoutConnected}
			}

			m.failed += m.loads[id] * rates[id]
			m.loads[p.name] += m.loads[id]
		}

		if p.declared {
			reported.Loads = append(reported.Loads, change.TargetLoad{Target: "pool/" + p.name, Value: new(m.loads[p.name])})
		}
	}

	c.setServers(rates, fixed)
	if len(reported.Loads) > 0 && m.second%2 == 0 {
		c.apply(reported)
	}
}
