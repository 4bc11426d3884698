package bench

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/web/api"
)

// TestBenchEverything times what operators do and suffer in an installation with every feature switched on.
// `make bench-everything` runs it. These variables, each with the prefix MERIDIAN_BENCH_, adjust it:
//
//	SERVICES  the sizes, by default "10 1000 10000"
//	NODES     1, the default, or 3
//	SEPARATE  1 gives every service addresses of its own
//	BINARY    another build of meridian to measure, such as an earlier release
//	PROFILES  a directory for an archive of `meridian debug` from each operation
func TestBenchEverything(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_BENCH", "bench-everything")

	for size := range strings.FieldsSeq(cmp.Or(os.Getenv("MERIDIAN_BENCH_SERVICES"), "10 1000 10000")) {
		t.Run(size, func(t *testing.T) {
			services, err := strconv.Atoi(size)
			if err != nil || services < 10 {
				t.Fatalf("MERIDIAN_BENCH_SERVICES must list numbers from 10, not %q", size)
			}

			m := &meter{installation: startInstallation(t, benchSetting(t, "NODES", 1), services, benchSetting(t, "SEPARATE", 0) == 1)}
			m.awaitDrainAllowed()
			m.measureRest()
			m.measureLoadReport()
			m.measureFailovers()
			m.measureDrain()
			m.measureStep()
			m.measureReads()

			t.Logf("| memory | %d MiB | %d MiB at the peak |", residentBytes(m.pid())>>20, procStatusBytes(m.pid(), "VmHWM")>>20)
			if m.badAnswers.Load() > 0 || m.notices.Load() == 0 || m.observed.Load() == 0 {
				t.Errorf("%d queries failed, %d notifications arrived, and %d batches of observations were accepted", m.badAnswers.Load(), m.notices.Load(), m.observed.Load())
			}
			m.measureRestart()
		})
	}
}

// A meter measures operations on an installation by the CPU time of its first node.
type meter struct {
	*installation
	rest float64 // the share of a core that the node uses in a typical second
}

func (m *meter) pid() int { return m.Nodes[0].Cmd.Process.Pid }

// cpuOfSecond calls do, and returns the CPU time that the node uses in the second from then.
func (m *meter) cpuOfSecond(do func()) time.Duration {
	before, second := cpuTime(m.T, m.pid()), time.After(time.Second)
	do()
	<-second
	return cpuTime(m.T, m.pid()) - before
}

// awaitRest waits, for a minute at most, until the node has had a second with hardly more work than at rest.
func (m *meter) awaitRest() {
	for range 60 {
		if m.cpuOfSecond(func() {}).Seconds() < 1.5*m.rest+0.02 {
			return
		}
	}
}

// measureRest logs the node's use of the CPU while only queries, probes and load reports arrive.
func (m *meter) measureRest() {
	var seconds []time.Duration
	var total time.Duration
	for range 20 {
		used := m.cpuOfSecond(func() {})
		seconds = append(seconds, used)
		total += used
	}

	m.rest = median(seconds).Seconds()
	m.T.Logf("| at rest | %.0f%% of a core in the median second | %.0f%% in the mean |", 100*m.rest, 100*total.Seconds()/float64(len(seconds)))
	m.profile("rest", 10)()
}

// measure runs an operation, which returns how long its user waited. It logs that, and the CPU time that the node used
// beyond that at rest until it had finished all the work that follows.
func (m *meter) measure(name string, operation func() time.Duration) {
	m.awaitRest()
	defer m.profile(name, 12)()

	began, before := time.Now(), cpuTime(m.T, m.pid())
	waited := operation()
	m.awaitRest()
	used := (cpuTime(m.T, m.pid()) - before).Seconds() - m.rest*time.Since(began).Seconds()
	m.T.Logf("| %s | %.2f s | %.2f s of CPU |", name, waited.Seconds(), max(0, used))
}

// timed turns do into an operation whose user waits for all of it.
func timed(do func()) func() time.Duration {
	return func() time.Duration {
		began := time.Now()
		do()
		return time.Since(began)
	}
}

// profile starts meridian debug, if profiles are wanted, and returns a function that waits for it.
func (m *meter) profile(name string, seconds int) (wait func()) {
	var running sync.WaitGroup
	if dir := os.Getenv("MERIDIAN_BENCH_PROFILES"); dir != "" {
		file := filepath.Join(dir, fmt.Sprintf("%d-%s.tar.gz", m.services, strings.ReplaceAll(name, " ", "-")))
		running.Go(func() {
			if out, err := m.RunCLI(0, "debug", file, "--seconds", strconv.Itoa(seconds)); err != nil {
				m.T.Errorf("meridian debug: %v\n%s", err, out)
			}
		})
		m.awaitRest() // takes at least a second, in which the profile begins
	}
	return running.Wait
}

// measureLoadReport compares seconds with a load report to seconds without one. A report is too cheap for measure.
func (m *meter) measureLoadReport() {
	m.loadsPaused.Store(true)
	defer m.loadsPaused.Store(false)

	var waited, with, without []time.Duration
	report := timed(func() { m.Must(m.reportLoads()) })
	for range 7 {
		with = append(with, m.cpuOfSecond(func() { waited = append(waited, report()) }))
		without = append(without, m.cpuOfSecond(func() {}))
	}
	m.T.Logf("| load report | %.3f s | %.3f s of CPU |", median(waited).Seconds(), max(0, median(with)-median(without)).Seconds())
}

// measureFailovers measures the failure of one server, and the loss and the return of a region.
func (m *meter) measureFailovers() {
	const loner = 1 // has addresses of its own
	m.measure("verdict", func() time.Duration {
		m.backends.fail(m.address(loner, home) + ":")
		m.awaitAnswers([]int{loner}, away)
		return time.Since(m.backends.firstFailedProbe()) // when in its interval it is probed is chance
	})
	m.backends.fail("")
	m.awaitAnswers([]int{loner}, home)

	m.awaitReport(time.Time{}) // so that the region's loss is an incident of its own

	lost := time.Now()
	m.measure("region lost", timed(func() {
		m.backends.fail(regionPrefix(home))
		m.awaitAnswers(m.sample(), away)
	}))
	m.T.Logf("| memory after that | %d MiB | %d MiB at the peak |", residentBytes(m.pid())>>20, procStatusBytes(m.pid(), "VmHWM")>>20)

	harness.Eventually(m.T, 2*time.Minute, "the secondary follows", func() error {
		got, err := query(m.secondary.Addr, m.services-1, home)
		if err == nil && strings.HasPrefix(got, regionPrefix(home)) {
			err = fmt.Errorf("it answers %s", got)
		}
		return err
	})

	m.measure("region back", timed(func() {
		m.backends.fail("")
		m.awaitAnswers(m.sample()[:1], home)
	}))
	m.awaitAllUp()
	m.checkHistory(lost)
}

// awaitReport waits until the newest incident since a time has ended and has a report. It returns that incident, and
// all that began since then.
func (m *meter) awaitReport(since time.Time) (newest api.Incident, all []api.Incident) {
	if os.Getenv("MERIDIAN_BENCH_BINARY") != "" { // an earlier release may keep no history
		return newest, nil
	}

	awaitSlowly(m.T, 10*time.Minute, "the incident has a report", func() error {
		var list api.IncidentList
		m.Must(m.send(http.MethodGet, "/incidents", nil, &list))
		all = slices.DeleteFunc(list.Items, func(v api.Incident) bool { return v.Began.Before(since) })
		if len(all) == 0 {
			return errors.New("there is no incident")
		}

		m.Must(m.send(http.MethodGet, "/incidents/"+all[0].Id, nil, &newest))
		if newest.Ended.IsZero() || len(newest.Reports) == 0 {
			return fmt.Errorf("it says %q", newest.Summary)
		}
		return nil
	})
	return newest, all
}

// checkHistory checks that the loss of a region at a time has one incident, and one report with all its timings.
func (m *meter) checkHistory(lost time.Time) {
	v, all := m.awaitReport(lost)
	if all == nil {
		return
	}
	if len(all) != 1 || len(v.Reports) != 1 || v.ServiceCount < m.services/2 {
		m.T.Errorf("the lost region has %d incidents, and the last has %d reports: %+v", len(all), len(v.Reports), all)
	}

	o := v.Reports[0].Outage
	m.T.Logf("%s; %d servers; %+v", v.Title, v.ServerCount, *o)
	if o.AtLeast || slices.Contains([]string{o.Detection, o.Publication, o.Caches, o.Total}, "") {
		m.T.Errorf("the report lacks timings: %q", v.Summary)
	}
	m.measure("incident", timed(func() { m.Must(m.get("/incidents/" + v.Id)) }))
}

// measureDrain measures the time until a drain shows in the answers. Its response comes later, with a forecast.
func (m *meter) measureDrain() {
	var drain string
	m.measure("drain", func() time.Duration {
		began, published := time.Now(), make(chan time.Duration, 1)
		go func() {
			_ = harness.Poll(time.Minute, func() error {
				got, err := query(m.Nodes[0].DNSAddr, m.services-1, home)
				if err == nil && got != m.address(m.services-1, away) {
					err = fmt.Errorf("it answers %s", got)
				}
				return err
			})
			published <- time.Since(began)
		}()

		var err error
		drain, err = m.drain()
		m.Must(err)
		m.T.Logf("| response to the drain | %.2f s | |", time.Since(began).Seconds())
		return <-published
	})

	m.awaitAnswers(m.sample(), away)
	m.measure("verdict on the drain", timed(func() { m.Must(m.get(drain + "/verdict")) }))
	m.lift(drain)
	m.awaitAnswers(m.sample(), home)
}

// measureStep measures the first step of a gradual drain, which moves half of the clients.
func (m *meter) measureStep() {
	request := maps.Clone(drainRequest)
	request["ramp"] = object{"steps": []int{50, 0}, "every": "1h"}

	var control struct{ ID string }
	m.measure("step of a drain, with its response", timed(func() { m.Must(m.send(http.MethodPost, "/controls", request, &control)) }))
	m.lift("/controls/" + control.ID)
}

// measureReads measures a plan, a capacity forecast, the status and the overview page.
func (m *meter) measureReads() {
	var edited []object
	for service := range m.services / 4 {
		edited = append(edited, m.service(service, 60))
	}
	m.measure("plan", timed(func() {
		m.Must(m.send(http.MethodPut, "/config?merge=true&dryRun=true", object{"services": edited}, nil))
	}))

	m.measure("capacity", timed(func() { m.Must(m.get("/capacity")) }))

	m.measure("status", timed(func() { m.Must(m.get("/status")) }))

	m.measure("overview", timed(func() {
		var reads sync.WaitGroup
		for _, path := range overviewPaths {
			reads.Go(func() {
				if err := m.get(path); err != nil {
					m.T.Errorf("GET %s: %v", path, err)
				}
			})
		}
		reads.Wait()
	}))
}

// measureRestart measures the time from kill -9 to the first answer.
func (m *meter) measureRestart() {
	m.Nodes[0].Kill()
	waited := timed(func() {
		m.Start(0)
		m.awaitServing()
	})()
	m.T.Logf("| restart | %.2f s | %.2f s of CPU |", waited.Seconds(), cpuTime(m.T, m.pid()).Seconds())
}
