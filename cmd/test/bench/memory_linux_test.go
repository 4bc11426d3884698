package bench

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// A shape is one way in which a configuration can be large.
type shape struct {
	name string
	unit string
	step int // units in a change, for each GiB of memory

	// add adds the units with the given numbers.
	add func(g *grower, from, to int) error
}

var shapes = []shape{
	{"services", "services with everything on", 1000, (*grower).addServices},
	{"records", "records", 80_000, (*grower).addRecords},
	{"checks", "pools of 8 endpoints with 4 addresses and 4 monitors", 50, (*grower).addChecks},
	{"answers", "services that each divide clients among 96 shared endpoints in their own way", 200, (*grower).addAnswers},
	{"places", "services that each steer by a network of their own, and by distance", 4, (*grower).addPlaces},
}

// TestBenchMemory grows an installation in each shape until a node refuses more, and then has it survive a lost region
// and a restart. The node crashes if it maps more memory than its limit. `make bench-memory` runs it.
// MERIDIAN_BENCH_MEMORY sets the limit in MiB, and MERIDIAN_BENCH_NODES may be 3.
func TestBenchMemory(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_BENCH", "bench-memory")

	for _, s := range shapes {
		t.Run(s.name, func(t *testing.T) {
			memory := benchSetting(t, "MEMORY", 1024)
			g := &grower{installation: newInstallation(t, benchSetting(t, "NODES", 1), 2*balancersPerRegion, false)}
			for _, node := range g.Nodes {
				node.DataLimit = int64(memory) << 20
			}
			for region := range harness.TestRegions {
				g.backends.listen(t, serverAddresses(region))
			}
			g.start()

			units := g.grow(s, max(1, s.step*memory/1024))
			g.awaitAllUp()
			g.awaitRegion(home)
			estimate := g.gauge("meridian_node_state_memory_bytes")

			g.backends.fail(regionPrefix(home))
			g.awaitRegion(away)
			g.backends.fail("")
			g.awaitRegion(home)
			if n := g.badAnswers.Load(); n > 0 {
				t.Errorf("%d queries failed", n)
			}
			running := g.peaks()

			g.Nodes[0].Kill()
			g.Start(0)
			g.awaitRegion(home)
			g.backends.fail(regionPrefix(home))
			g.awaitRegion(away)

			t.Logf("| %d %s | estimate %d MiB | until the restart %s | after it %s |", units, s.unit, estimate>>20, running, g.peaks())
		})
	}
}

// A grower adds to an installation.
type grower struct {
	*installation
	added []int // the numbers of the services that it has added
}

// grow adds units until even a small step is refused, and returns their number.
func (g *grower) grow(s shape, step int) (units int) {
	for smallest := max(1, step/16); step >= smallest; {
		known := len(g.added)
		err := s.add(g, units, units+step)
		if err == nil {
			units += step
			continue
		}

		refusal, ok := errors.AsType[*harness.HTTPError](err)
		if !ok || refusal.Status != http.StatusConflict || !strings.Contains(refusal.Body, "no-memory") {
			g.T.Fatalf("after %d %s: %v", units, s.unit, err)
		}

		g.added = g.added[:known]
		if step /= 4; step < smallest {
			g.T.Log(strings.Join(strings.Fields(refusal.Body), " "))
		}
	}
	return units
}

// newService returns the number of a further service. It skips those whose servers would need new addresses.
func (g *grower) newService() int {
	service := 100
	if n := len(g.added); n > 0 {
		service = g.added[n-1] + 1
	}
	if hasOwnAddresses(service) {
		service++
	}

	g.added = append(g.added, service)
	return service
}

func (g *grower) merge(document object) error {
	return g.send(http.MethodPut, "/config?merge=true", document, nil)
}

func (g *grower) addServices(from, to int) error {
	var pools, services []object
	for range to - from {
		service := g.newService()
		services = append(services, g.service(service, 30))
		for region := range harness.TestRegions {
			if !usesTemplate(service) {
				pools = append(pools, g.pool(service, region))
			}
		}
	}
	return g.merge(object{"pools": pools, "services": services})
}

func (g *grower) addRecords(from, to int) error {
	zone := fmt.Sprintf("z%d.example.org", from)
	return g.PutZone(harness.ZoneText{Name: zone, Text: strings.Replace(largeZone(to-from), "example.com", zone, 1)})
}

// serverAddresses returns the addresses of the servers that the large pools of a region share.
func serverAddresses(region int) (list []string) {
	for i := range 32 {
		list = append(list, fmt.Sprintf("%s200.%d", regionPrefix(region), 1+i))
	}
	return list
}

// largePool returns a pool of all the servers in a region, with some addresses in each endpoint.
func largePool(name string, region, addresses int, monitors ...string) object {
	var list []object
	for own := range slices.Chunk(serverAddresses(region), addresses) {
		list = append(list, object{"name": fmt.Sprint("e", len(list)), "addresses": own})
	}
	return object{"name": name, "region": harness.TestRegions[region].Name, "monitors": object{"all": monitors}, "endpoints": list}
}

func (g *grower) addChecks(from, to int) error {
	var monitors, pools, services []object
	var names []string
	for i := range 4 {
		names = append(names, fmt.Sprint("path-", i))
		monitors = append(monitors, object{"name": names[i], "http": object{"port": g.backends.port, "path": "/" + names[i]}, "interval": "5s"})
	}

	for i := from; i < to; i++ {
		name, region := fmt.Sprint("large-", i), i%len(harness.TestRegions)
		pools = append(pools, largePool(name, region, 4, names...))
		services = append(services, g.steered(nearest(func(r int) string {
			if r == region {
				return name
			}
			return poolName(5, r)
		})))
	}
	return g.merge(object{"monitors": monitors, "pools": pools, "services": services})
}

func (g *grower) addAnswers(from, to int) error {
	var pools, services []object
	for region := range harness.TestRegions {
		pools = append(pools, largePool(fmt.Sprint("wide-", region), region, 1, "web"))
	}

	for i := from; i < to; i++ {
		tree := nearest(func(region int) string { return fmt.Sprint("wide-", region) })
		tree["nearest"].([]object)[0]["weight"] = 1 + i
		services = append(services, g.steered(tree))
	}
	return g.merge(object{"pools": pools, "services": services})
}

func (g *grower) addPlaces(from, to int) error {
	var services []object
	for i := from; i < to; i++ {
		office := object{"pool": poolName(5, away), "match": object{"cidrs": []string{fmt.Sprintf("11.%d.%d.0/24", i>>8, i&255)}}}
		services = append(services, g.steered(object{"geo": []object{office}, "default": object{"template": "common"}}))
	}
	return g.merge(object{"services": services})
}

// steered returns a further service with a tree.
func (g *grower) steered(tree object) object {
	return object{"name": serviceName(g.newService()), "ttl": 30, "steer": tree}
}

// awaitRegion waits until every node sends the clients of every service, who are near the region home, to a region.
func (g *grower) awaitRegion(region int) {
	g.T.Helper()
	for _, node := range g.Nodes {
		for _, service := range append(g.sample(), g.added...) {
			harness.Eventually(g.T, 15*time.Minute, serviceName(service)+" at "+node.Name, func() error {
				g.checkRunning()
				got, err := query(node.DNSAddr, service, home)
				if err == nil && !strings.HasPrefix(got, regionPrefix(region)) {
					err = fmt.Errorf("it answers %s", got)
				}
				return err
			})
		}
	}
}

// checkRunning ends the test if a node has crashed.
func (g *grower) checkRunning() {
	for _, node := range g.Nodes {
		select {
		case <-node.Exited:
			g.T.Fatalf("node %s has crashed", node.Name)
		default:
		}
	}
}

// peaks describes the highest resident memory of the first node, and the memory that counts towards its data limit. Go
// never unmaps its heap, so that is a peak too.
func (g *grower) peaks() string {
	g.checkRunning()
	pid := g.Nodes[0].Cmd.Process.Pid
	return fmt.Sprintf("%d MiB resident, %d mapped", procStatusBytes(pid, "VmHWM")>>20, procStatusBytes(pid, "VmData")>>20)
}

// gauge returns a metric of the first node.
func (g *grower) gauge(name string) int64 {
	match := regexp.MustCompile(`(?m)^` + name + ` (.+)$`).FindStringSubmatch(harness.HTTPGet(g.T, "http://"+g.Nodes[0].APIAddr+"/metrics"))
	if match == nil {
		g.T.Fatalf("there is no metric %s", name)
	}

	value, err := strconv.ParseFloat(match[1], 64)
	g.Must(err)
	return int64(value)
}
