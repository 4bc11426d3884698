package bench

import (
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// TestSoak subjects three nodes to queries, changes and failovers for the time in MERIDIAN_SOAK, and checks that their
// use of resources levels off. `make soak` runs it.
func TestSoak(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_SOAK", "soak")
	length, err := time.ParseDuration(os.Getenv("MERIDIAN_SOAK"))
	if err != nil || length < time.Minute {
		t.Fatalf("MERIDIAN_SOAK must be a duration of at least 1m, not %q", os.Getenv("MERIDIAN_SOAK"))
	}

	in := startInstallation(t, 3, benchSetting(t, "SERVICES", 30), false)
	in.awaitDrainAllowed()
	in.Must(in.PutZone(harness.ZoneText{Name: "example.org", Text: strings.ReplaceAll(scaleZone, "example.com", "example.org")}))

	var filling errgroup.Group
	writes := benchSetting(t, "WRITES", fullLogs)
	filling.Go(func() error { return in.fillLogs(writes) })

	var samples [][]usage // by time, then by node
	tick := time.NewTicker(5 * time.Second)
	defer tick.Stop()
	pause := func(ticks int) {
		for range ticks {
			<-tick.C
			samples = append(samples, in.usage())
		}
	}

	for began, round := time.Now(), 0; time.Since(began) < length; round++ {
		in.soakRound(round, pause)
		t.Logf("%v: %v", time.Since(began).Round(time.Second), samples[len(samples)-1])
	}

	in.Must(filling.Wait())
	if n := in.badAnswers.Load(); n > 0 {
		t.Errorf("%d queries got no address", n)
	}
	for node, p := range in.Nodes {
		for i, r := range resources {
			var values []float64
			for _, s := range samples {
				values = append(values, s[node][i])
			}

			earlier, last, ok := levelsOff(values, r.slack)
			t.Logf("%s, %s: %.0f in the second quarter, %.0f in the last", p.Name, r.name, earlier, last)
			if !ok {
				t.Errorf("%s: %s did not level off", p.Name, r.name)
			}
		}
	}
}

// fullLogs is enough writes for three raft snapshots, which is as many as a node keeps. It also fills the audit log.
const fullLogs = 30_000

// fillLogs writes 30 records a second. That brings the logs to their limits early in the hour, because their growth until
// then would hide a leak.
func (in *installation) fillLogs(writes int) error {
	const perBatch = 60
	tick := time.NewTicker(2 * time.Second)
	defer tick.Stop()

	for batch := range writes / perBatch {
		var writers errgroup.Group // concurrent writes share the syncs of the disk
		for writer := range perBatch {
			path := fmt.Sprintf("/zones/example.org/rrsets/w%d.example.org/A", writer)
			writers.Go(func() error {
				return harness.Poll(time.Minute, func() error {
					return in.send(http.MethodPut, path, object{"ttl": 60 + batch%2, "records": []string{"192.0.2.9"}}, nil)
				})
			})
		}

		if err := writers.Wait(); err != nil {
			return err
		}
		<-tick.C
	}
	return nil
}

// soakRound changes the configuration, drains a region, and fails one. It calls pause between the steps.
func (in *installation) soakRound(round int, pause func(ticks int)) {
	name := fmt.Sprintf("new%d.example.com", round) // a name that never returns shows what is kept for deleted objects
	pool := object{"name": fmt.Sprint("new", round), "region": harness.TestRegions[home].Name, "monitor": "web", "endpoints": []object{{"name": "a", "address": in.address(0, home)}}}
	in.Must(in.send(http.MethodPut, "/config?merge=true", object{
		"pools":    []object{pool},
		"services": []object{in.service(2, 30+round%2), {"name": name, "steer": object{"failover": []object{{"pool": pool["name"]}, {"pool": poolName(0, away)}, {"pool": poolName(0, 2)}}}}},
	}, nil))
	in.Must(in.send(http.MethodPut, "/zones/example.com/rrsets/x.example.com/A", object{"ttl": 60 + round%2, "records": []string{"192.0.2.9"}}, nil))
	pause(2)

	var drain string
	awaitSlowly(in.T, time.Minute, "a drain", func() (err error) {
		drain, err = in.drain()
		return err
	})
	in.awaitAnswers(in.sample(), away)
	pause(2)
	in.Must(in.get(drain + "/verdict"))
	in.lift(drain)
	in.awaitAnswers(in.sample(), home)

	lost := round % len(harness.TestRegions)
	in.backends.fail(regionPrefix(lost))
	if lost == home {
		in.awaitAnswers(in.sample(), away)
	}
	pause(4)
	in.backends.fail("")
	in.awaitAllUp()

	in.Must(in.send(http.MethodDelete, "/services/"+name, nil, nil))
	in.Must(in.send(http.MethodDelete, fmt.Sprint("/pools/", pool["name"]), nil, nil))
	pause(8)
}

// resources lists what must level off, each with the growth that counts as noise however small the amount is.
var resources = [...]struct {
	name  string
	slack float64
}{{"memory in MiB", 4}, {"goroutines", 5}, {"descriptors", 5}, {"disk use in MiB", 2}}

// usage holds a node's use of each of the resources.
type usage [len(resources)]float64

// usage returns what each node uses now.
func (in *installation) usage() (list []usage) {
	for _, p := range in.Nodes {
		metrics := harness.HTTPGet(in.T, "http://"+p.APIAddr+"/metrics")
		metric := func(name string) float64 {
			_, rest, _ := strings.Cut(metrics, "\n"+name+" ")
			text, _, _ := strings.Cut(rest, "\n")
			v, err := strconv.ParseFloat(text, 64)
			in.Must(err)
			return v
		}
		list = append(list, usage{float64(residentBytes(p.Cmd.Process.Pid) >> 20), metric("go_goroutines"), metric("process_open_fds"), float64(directorySize(p.DataDir) >> 20)})
	}
	return list
}

// directorySize returns the disk space that the files below dir occupy. It skips those that vanish meanwhile.
//
// Their lengths would mislead, because bbolt extends its file by holes of 16 MiB.
func directorySize(dir string) (size int64) {
	const blockSize = 512
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			size += info.Sys().(*syscall.Stat_t).Blocks * blockSize
		}
		return nil
	})
	return size
}

// levelsOff returns the medians of the second and the last quarter of values, and reports whether they differ by at most
// a tenth, or by slack.
func levelsOff(values []float64, slack float64) (earlier, last float64, ok bool) {
	quarter := len(values) / 4
	earlier, last = median(values[quarter:2*quarter]), median(values[3*quarter:])
	return earlier, last, last-earlier <= max(earlier/10, slack)
}

func TestLevelsOff(t *testing.T) {
	for name, c := range map[string]struct {
		at   func(minute int) float64
		want bool
	}{
		"warming up":         {func(minute int) float64 { return float64(min(10*minute, 100)) }, true},
		"garbage collection": {func(minute int) float64 { return float64(100 + 20*(minute%5)) }, true},
		"a leak":             {func(minute int) float64 { return 100 + float64(minute)/2 }, false},
	} {
		var values []float64
		for minute := range 60 {
			values = append(values, c.at(minute))
		}
		if earlier, last, ok := levelsOff(values, 5); ok != c.want {
			t.Errorf("%s: from %v to %v gives %v", name, earlier, last, ok)
		}
	}
}
