package bench

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// benchChanging is the query kind that sends steered queries while verdicts flip and services change, ten times a
// second each.
const benchChanging = "changing"

// flipGroups is the number of endpoints that take turns to fail and recover. A single one would be held down by its
// flap penalty.
const flipGroups = 200

// flipper changes a node's verdicts and services.
type flipper struct {
	*harness.Cluster
	flips int
}

// groupService returns the JSON of service i, whose first pool is that of its flip group.
func groupService(i, ttl int) string {
	steer := strings.Replace(benchSteer, `"us"`, fmt.Sprintf(`"g%d"`, i%flipGroups), 1)
	return fmt.Sprintf(`{"name": "w%05d.%s", "ttl": %d, "steer": %s}`, i, benchZone, ttl, steer)
}

// newFlipper gives each group of services its own pool in the first region, with an endpoint that follows a signal.
func newFlipper(c *harness.Cluster) *flipper {
	var monitors, pools, services []string
	for g := range flipGroups {
		monitors = append(monitors, fmt.Sprintf(`{"name": "g%d", "signal": {"name": "g%[1]d", "whenStale": "up"}}`, g))
		pools = append(pools, fmt.Sprintf(`{"name": "g%d", "region": "us", "endpoints": [{"name": "a", "address": %q}, {"name": "b", "address": %q, "monitor": "g%[1]d"}]}`,
			g, regionAddress(0), secondAddress(0)))
	}

	for i := range benchNames {
		services = append(services, groupService(i, 30))
	}

	c.Must(c.CallAPI(0, http.MethodPut, "/config?merge=true", "application/json", fmt.Appendf(nil, `{"monitors": [%s], "pools": [%s], "services": [%s]}`,
		strings.Join(monitors, ","), strings.Join(pools, ","), strings.Join(services, ",")), nil))
	scaleNode{c}.awaitIdle(3 * time.Second)
	return &flipper{Cluster: c}
}

// report logs how many failovers the flips caused, and fails the test if over a tenth are missing.
func (f *flipper) report(t *testing.T) {
	moved, err := readMetric(f.Cluster, 0, `meridian_failovers_total{cause="verdict"}`)
	f.Must(err)
	want := (f.flips/(2*flipGroups)*flipGroups + min(f.flips%(2*flipGroups), flipGroups)) * benchNames / flipGroups
	t.Logf("%d flips made services fail over %.0f times", f.flips, moved)
	if moved < 0.9*float64(want) {
		t.Errorf("want %d failovers", want)
	}
}

// keepChanging makes changes until stop is called.
func (f *flipper) keepChanging(t *testing.T) (stop func()) {
	end := make(chan struct{})
	var all sync.WaitGroup
	each := func(change func() error) {
		all.Go(func() {
			tick := time.NewTicker(100 * time.Millisecond)
			defer tick.Stop()

			for n := 0; ; n++ {
				select {
				case <-end:
					return
				case <-tick.C:
				}
				if err := change(); err != nil {
					t.Errorf("change %d: %v", n, err)
					return
				}
			}
		})
	}

	each(func() error {
		group, status := f.flips%flipGroups, []string{"down", "up"}[f.flips/flipGroups%2]
		f.flips++
		return f.CallAPI(0, http.MethodPut, fmt.Sprint("/signals/g", group), "application/json", fmt.Appendf(nil, `{"status":%q,"maxAge":"1h"}`, status), nil)
	})

	each(func() error {
		i := rand.IntN(benchNames)
		return f.CallAPI(0, http.MethodPut, fmt.Sprintf("/services/w%05d.%s", i, benchZone), "application/json", []byte(groupService(i, 31+rand.IntN(30))), nil)
	})
	return func() {
		close(end)
		all.Wait()
	}
}

// measureAPIUnderLoad logs the API's latency while the server answers queries at full speed.
func (c *contender) measureAPIUnderLoad(t *testing.T, w *workload, length time.Duration) {
	b, err := newLoadGenerator(c.addr, w.queries["static"])
	if err != nil {
		t.Fatal(err)
	}
	defer b.close()

	over := make(chan struct{})
	go func() {
		defer close(over)
		b.run(length, 0)
	}()

	var took []time.Duration
	for {
		select {
		case <-over:
			slices.Sort(took)
			t.Logf("%s: GET of a service in a flood: p50 %v, p99 %v of %d", c.name, took[len(took)/2].Round(10*time.Microsecond), took[len(took)*99/100].Round(10*time.Microsecond), len(took))
			return
		case <-time.After(10 * time.Millisecond):
		}

		at := time.Now()
		if err := c.cluster.CallAPI(0, http.MethodGet, "/services/w00001."+benchZone, "", nil, nil); err != nil {
			t.Fatal(err)
		}
		took = append(took, time.Since(at))
	}
}
