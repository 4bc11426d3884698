package bench

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// benchResults holds the measurements of one server for one kind of query.
type benchResults struct {
	cpu      []float64 // µs per answer, by round
	rate     []float64 // answers per second, by round
	halfLoad []loadResult
	memory   float64 // MiB, resident
}

// TestBenchServers compares Meridian with the other installed nameservers, which all get the same names and City
// database. It loads them in turns, each on one core (or MERIDIAN_BENCH_CORES), while the client runs on the last core
// and checks every answer. It reports CPU time per answer, answers per second, latency at half that rate, and memory.
// `make bench` runs it.
//
// MERIDIAN_BENCH_BEFORE lists other Meridian binaries to compare with.
func TestBenchServers(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_BENCH", "bench")

	kinds := append(slices.Clone(benchKinds), benchChanging)
	if s := os.Getenv("MERIDIAN_BENCH_KINDS"); s != "" {
		kinds = strings.Split(s, ",")
	}

	w := newWorkload(t)
	servers := startContenders(t, w, benchSetting(t, "CORES", 1))
	pinToCPU(t, runtime.NumCPU()-1)

	found := map[string]map[string]*benchResults{}
	for _, kind := range kinds {
		t.Log("measuring", kind)
		found[kind] = measureKind(t, w, servers, kind)
	}

	t.Log("\n" + benchTable(kinds, servers, found))
	for _, c := range servers {
		if c.cluster != nil {
			c.measureAPIUnderLoad(t, w, 5*time.Second)
		}
	}

	if file := os.Getenv("MERIDIAN_BENCH_SVG"); file != "" {
		if err := os.WriteFile(file, []byte(benchSVG(kinds, servers, found)), 0o644); err != nil {
			t.Error(err)
		}
	}
}

// measureKind measures one kind of query and returns the results by server name. Servers take turns, and a different
// one goes first in each round. Rounds at full load are many and short, so that a machine whose speed drifts treats all
// servers alike.
func measureKind(t *testing.T, w *workload, servers []contender, kind string) map[string]*benchResults {
	servers = slices.DeleteFunc(slices.Clone(servers), func(c contender) bool { return !slices.Contains(c.kinds, kind) })
	questions, found := w.queries[kind], map[string]*benchResults{}
	rounds := benchSetting(t, "ROUNDS", 101)
	full := time.Duration(benchSetting(t, "MS", 50)) * time.Millisecond
	half := time.Second
	latencyRounds := 9
	if kind == benchChanging { // each round must be long enough to include the node's periodic work
		questions = w.queries["steered"]
		rounds = 9
		full = time.Second
		half = 2 * time.Second
		latencyRounds = 31
	}

	latencyRounds = benchSetting(t, "LATENCY_ROUNDS", latencyRounds)
	flippers := map[string]*flipper{}
	for _, c := range servers {
		found[c.name] = new(benchResults)
		if kind == benchChanging && c.cluster != nil {
			flippers[c.name] = newFlipper(c.cluster)
			defer flippers[c.name].report(t)
		}
	}

	inTurns := func(rounds int, measure func(contender)) {
		for turn := range rounds * len(servers) {
			c, stop := servers[(turn+turn/len(servers))%len(servers)], func() {}
			if f := flippers[c.name]; f != nil {
				stop = f.keepChanging(t)
			}
			measure(c)
			stop()
		}
	}

	inTurns(rounds, func(c contender) { found[c.name].measureFullLoad(t, c, questions, full) })
	inTurns(latencyRounds, func(c contender) { found[c.name].measureHalfLoad(t, c, questions, half) })
	return found
}

// benchSetting returns the integer in the variable MERIDIAN_BENCH_name, or n if it is unset.
func benchSetting(t *testing.T, name string, n int) int {
	if s := os.Getenv("MERIDIAN_BENCH_" + name); s != "" {
		var err error
		if n, err = strconv.Atoi(s); err != nil {
			t.Fatalf("MERIDIAN_BENCH_%s: %v", name, err)
		}
	}
	return n
}

// load warms the server up, then queries it at the given rate, or at full speed for 0. It also returns the server's CPU
// time.
func (c *contender) load(t *testing.T, questions []benchQuery, length time.Duration, rate float64) (loadResult, time.Duration) {
	t.Helper()
	b, err := newLoadGenerator(c.addr, questions)
	if err != nil {
		t.Fatal(err)
	}
	defer b.close()

	b.run(20*time.Millisecond, 0)
	before := cpuTime(t, c.pid)
	s := b.run(length, rate)
	if s.wrong != nil || s.answered == 0 {
		t.Fatalf("%s: %d answers, %v", c.name, s.answered, s.wrong)
	}
	return s, cpuTime(t, c.pid) - before
}

// measureFullLoad adds one round of CPU time and throughput.
func (f *benchResults) measureFullLoad(t *testing.T, c contender, questions []benchQuery, length time.Duration) {
	s, used := c.load(t, questions, length, 0)
	f.cpu = append(f.cpu, used.Seconds()*1e6/float64(s.answered))
	f.rate = append(f.rate, float64(s.answered)/s.took.Seconds())
}

// measureHalfLoad adds one round of latency at half the server's peak rate.
func (f *benchResults) measureHalfLoad(t *testing.T, c contender, questions []benchQuery, length time.Duration) {
	top, _ := c.load(t, questions, 50*time.Millisecond, 0) // measured again, because the machine's speed drifts
	rate := float64(top.answered) / top.took.Seconds() / 2
	s, _ := c.load(t, questions, length, rate)
	if sent := float64(s.answered+s.lost) / length.Seconds(); sent < 0.95*rate {
		t.Logf("%s: the client sent only %.0f of %.0f queries a second", c.name, sent, rate)
	}
	f.halfLoad, f.memory = append(f.halfLoad, s), float64(residentBytes(c.pid))/(1<<20)
}

// cpuRatio returns the median, over the rounds, of f's CPU time divided by other's.
func (f *benchResults) cpuRatio(other *benchResults) float64 {
	ratios := make([]float64, len(f.cpu))
	for i := range ratios {
		ratios[i] = f.cpu[i] / other.cpu[i]
	}
	return median(ratios)
}

// lostPercent returns the percentage of queries at half load that got no answer. The percentiles leave those out.
func (f *benchResults) lostPercent() float64 {
	lost, all := 0, 0
	for _, s := range f.halfLoad {
		lost, all = lost+s.lost, all+s.lost+s.answered
	}
	return 100 * float64(lost) / float64(all)
}

// pinToCPU restricts this process to one processor until the test ends.
func pinToCPU(t *testing.T, cpu int) {
	run := func(cpus string) {
		if out, err := exec.Command("taskset", "-a", "-p", "-c", cpus, strconv.Itoa(os.Getpid())).CombinedOutput(); err != nil {
			t.Logf("the client is not kept to processor %s: %v, %s", cpus, err, out)
		}
	}
	run(strconv.Itoa(cpu))
	t.Cleanup(func() { run(fmt.Sprintf("0-%d", runtime.NumCPU()-1)) })
}

func median[T cmp.Ordered](list []T) T {
	list = slices.Sorted(slices.Values(list))
	return list[len(list)/2]
}

// latency returns the median, over the rounds, of a latency quantile at half load.
func (f *benchResults) latency(quantile float64) time.Duration {
	var list []time.Duration
	for _, h := range f.halfLoad {
		list = append(list, percentile(h.latencies, quantile))
	}
	return median(list)
}

// benchTable formats the results as a Markdown table.
func benchTable(kinds []string, servers []contender, found map[string]map[string]*benchResults) string {
	var b strings.Builder
	b.WriteString("| Query | Server | CPU per answer, µs | Meridian's ratio | Answers per second | p50, ms | p99, ms | p99.9, ms | Lost, % | Memory, MiB |\n")
	b.WriteString(strings.Repeat("|---", 10) + "|\n")

	ms := func(d time.Duration) float64 { return d.Seconds() * 1e3 }
	for _, kind := range kinds {
		for _, c := range servers {
			if f := found[kind][c.name]; f != nil {
				fmt.Fprintf(&b, "| %s | %s | %.2f | %.3f | %.0f | %.2f | %.2f | %.2f | %.2f | %.0f |\n", kind, c.name,
					median(f.cpu), found[kind][servers[0].name].cpuRatio(f), median(f.rate),
					ms(f.latency(0.5)), ms(f.latency(0.99)), ms(f.latency(0.999)), f.lostPercent(), f.memory)
			}
		}
	}

	return b.String()
}

// startContenders starts Meridian, the binaries in MERIDIAN_BENCH_BEFORE, and the other installed servers.
func startContenders(t *testing.T, w *workload, cores int) []contender {
	list := []contender{startMeridian(t, w, cores, "Meridian", "")}
	if before := os.Getenv("MERIDIAN_BENCH_BEFORE"); before != "" {
		for file := range strings.SplitSeq(before, ",") {
			list = append(list, startMeridian(t, w, cores, filepath.Base(file), file))
		}
	}
	return append(list, startOtherServers(t, w, cores)...)
}

// startOtherServers starts the installed benchPeers, or only the programs listed in MERIDIAN_BENCH_PEERS.
func startOtherServers(t *testing.T, w *workload, cores int) (list []contender) {
	only, some := os.LookupEnv("MERIDIAN_BENCH_PEERS")
	for _, p := range benchPeers {
		if some && !slices.Contains(strings.Split(only, ","), p.program) {
			continue
		}

		file, ok := harness.FindProgram(p.program)
		if !ok {
			t.Logf("%s is not installed, so it is not measured", p.program)
			continue
		}

		dir, addr := t.TempDir(), harness.FreeAddr(t, "127.0.0.1")
		host, port, _ := net.SplitHostPort(addr)
		kinds := slices.Clone(benchKinds)
		if !p.prepare(t, w, dir, host, port, cores) {
			kinds = slices.DeleteFunc(kinds, func(k string) bool { return k == "steered" })
		}

		c := startContender(t, p.name, addr, fmt.Sprintf("s%05d.%s", benchNames-1, benchZone), pinnedCommand(cores, file, p.args(dir)...))
		c.kinds = kinds
		if p.program == "gdnsd" {
			c.kinds = append(kinds, benchChanging) // for reference: nothing changes for it
		}
		list = append(list, c)
	}

	return list
}

// pinnedCommand returns a command that runs on the first cores, with the priority of Meridian's workers where that is
// permitted.
func pinnedCommand(cores int, program string, args ...string) *exec.Cmd {
	return exec.Command("taskset", append([]string{"-c", fmt.Sprintf("0-%d", cores-1), "nice", "-n", "-10", program}, args...)...)
}

// startMeridian starts one node from file, or from the binary under test if file is empty. The node has default
// settings, except that the rate limiter also checks loopback clients, with a limit that they cannot reach.
func startMeridian(t *testing.T, w *workload, cores int, name, file string) contender {
	c := harness.NewCluster(t)
	p := c.Nodes[0]
	c.Nodes = c.Nodes[:1]
	text, err := os.ReadFile(p.ConfigFile)
	c.Must(err)
	limits := fmt.Sprintf("dns: {listen: [%q], rateLimit: {exempt: [], responsesPerSecond: 1000000%s}}", p.DNSAddr, w.moreLimits)
	text = []byte(strings.Replace(string(text), fmt.Sprintf("dns: {listen: [%q]}", p.DNSAddr), limits, 1) + fmt.Sprintf("geo: {database: %q}\n", w.cityDatabase))
	c.Must(os.WriteFile(p.ConfigFile, text, 0o600))

	p.Binary = file
	if file == "" {
		p.Binary, err = harness.Binary()
		c.Must(err)
	}

	start := filepath.Join(c.Dir, "start")
	c.Must(os.WriteFile(start, fmt.Appendf(nil, "#!/bin/sh\nexec taskset -c 0-%d %s \"$@\"\n", cores-1, p.Binary), 0o700))
	p.Binary = start
	c.Start(0)
	harness.Eventually(t, 60*time.Second, "a leader", func() error { return c.CheckVoters(1) })
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+benchZone, "text/dns", []byte(w.zone(nil)), nil))
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(w.document()), nil))
	harness.AwaitAddress(t, name, p.DNSAddr, fmt.Sprintf("w%05d.%s", benchNames-1, benchZone))
	return contender{name: name, addr: p.DNSAddr, pid: p.Cmd.Process.Pid, kinds: append(slices.Clone(benchKinds), benchChanging), cluster: c}
}
