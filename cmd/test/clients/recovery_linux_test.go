package clients

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

const (
	// startInterval is the least time between the starts of two clients.
	startInterval = time.Second
	// calmTime is how long all clients run before the first failure.
	calmTime = 30 * time.Second
	// ttl is the TTL that `service create` sets, in seconds.
	ttl = 30
)

// remedy is a selection of the advice in docs/start/prepare.md.
type remedy struct {
	name              string
	ageLimit, sidecar bool
	settings          string // of the clients
}

var wholePage = remedy{"All three", true, true, "prepared"}

var remedies = []remedy{
	{"None", false, false, "default"},
	{"Age limit", true, false, "default"},
	{"Sidecar", false, true, "default"},
	{"Client settings", false, false, "prepared"},
	wholePage,
}

// failure is one way in which a region fails.
type failure struct {
	name  string
	begin func(*server)
}

var dropsPackets = failure{"Drops packets", (*server).dropPackets}

var failures = []failure{
	{"Refuses", (*server).refuse},
	{"Answers 503", (*server).answer503},
	dropsPackets,
}

// trial is one failure under one remedy. It has its own name, servers and client processes.
type trial struct {
	remedy           remedy
	failure          failure
	name             string
	primary, standby *server
	failedAt         time.Time
}

// cell identifies a figure in the table.
type cell struct{ remedy, failure, client string }

// TestRealClients prints the table that leads docs/reference/performance.md, and fails if a client that follows
// docs/start/prepare.md recovers too late.
func TestRealClients(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_CLIENTS", "real-clients")
	runs, _ := strconv.Atoi(os.Getenv("MERIDIAN_CLIENTS"))
	if runs < 1 {
		t.Fatal("MERIDIAN_CLIENTS must be the number of runs")
	}

	for _, program := range []string{"nginx", "unbound", "nft", "curl"} {
		harness.RequireProgram(t, program)
	}

	cert, key := (&harness.Cluster{T: t, Dir: t.TempDir()}).WriteSelfSignedCert("*.example.com")
	clients, skipped := installedClients(t, cert, key)

	outcomes := map[cell][]outcome{}
	for i := range runs {
		if !t.Run(strconv.Itoa(i+1), func(t *testing.T) { startLab(t, cert, key).measure(clients, outcomes) }) {
			return
		}
		if len(outcomes) == 0 {
			t.Skip("nothing was measured")
		}
	}

	fmt.Printf("\nSeconds until requests succeed again, at worst in %d runs:\n\n%s\n", runs, table(clients, outcomes))
	for _, text := range skipped {
		fmt.Printf("Skipped %s.\n", text)
	}

	for c, list := range outcomes {
		limit := promisedTime(c)
		if o := worst(list); c.remedy == wholePage.name && (o.recovery > limit || len(o.calmErrors) > 0) {
			t.Errorf("%v: got %+v, want recovery within %v and no errors in calm times", c, o, limit)
		}
	}
}

// promisedTime returns the test's limit on the recovery time of a client that follows docs/start/prepare.md.
func promisedTime(c cell) time.Duration {
	switch {
	case c.client != "Chromium":
		return 75 * time.Second
	case c.failure != dropsPackets.name:
		return 2 * time.Minute
	default:
		return cutOff // the page promises nothing
	}
}

// measure runs all trials at once, and adds to outcomes.
func (l *lab) measure(clients []client, outcomes map[cell][]outcome) {
	trials := l.startTrials()
	stops := l.startClients(trials, clients)

	time.Sleep(calmTime)
	l.failPrimaries(trials)

	for _, tr := range trials {
		for _, c := range clients {
			key := cell{tr.remedy.name, tr.failure.name, c.name}
			results := stops[key]()
			if last := results[len(results)-1]; time.Since(last.at) > calmTime {
				l.T.Fatalf("%v: the client fell silent after %q", key, last.text)
			}

			o := summarize(results, tr.failedAt)
			outcomes[key] = append(outcomes[key], o)
			l.T.Logf("%v: began with %q, recovery %s, in calm times %q", key, results[0].text, seconds(o.recovery), o.calmErrors)
		}
	}
}

// startTrials starts the servers and creates the service of each trial.
func (l *lab) startTrials() (trials []*trial) {
	for _, r := range remedies {
		for _, f := range failures {
			n := strconv.Itoa(len(trials) + 1)
			tr := &trial{remedy: r, failure: f}
			tr.primary = l.startServer("primary", "192.0.2."+n, r)
			tr.standby = l.startServer("standby", "198.51.100."+n, r)
			tr.name = l.createService("trial"+n, tr.primary, tr.standby)
			trials = append(trials, tr)
		}
	}

	harness.Eventually(l.T, time.Minute, "all servers are up", func() error { return l.CheckEndpointsUp(2 * len(trials)) })
	return trials
}

// startClients starts each client of each trial, and returns the functions that stop them. It begins with the last
// client, which is the most expensive to start.
func (l *lab) startClients(trials []*trial, clients []client) map[cell]func() []result {
	stops := map[cell]func() []result{}
	pace := time.Tick(startInterval)

	// A client that was the first to ask would renew its cached address just when the resolver does, which hides that
	// the two delays add up.
	for _, tr := range trials {
		l.keepCached(tr.name)
		<-pace
	}

	for _, c := range slices.Backward(clients) {
		for _, i := range rand.Perm(len(trials)) {
			tr := trials[i]
			stops[cell{tr.remedy.name, tr.failure.name, c.name}] = l.startClient(c.command("https://"+tr.name, tr.remedy.settings))
			<-pace
		}
	}
	return stops
}

// failPrimaries begins each failure just after the resolver has cached the primary's address anew, so that no trial is
// luckier than another. It then waits for cutOff.
func (l *lab) failPrimaries(trials []*trial) {
	var watchers sync.WaitGroup
	defer watchers.Wait()

	for pending := len(trials); pending > 0; time.Sleep(250 * time.Millisecond) {
		for _, tr := range trials {
			if !tr.failedAt.IsZero() || l.cachedTTL(tr.name) < ttl-1 {
				continue
			}

			l.Must(l.checkAnswer(tr.name, tr.primary.addr))
			tr.failedAt = time.Now()
			tr.failure.begin(tr.primary)

			watchers.Go(func() { l.logNewAnswer(tr) })
			pending--
		}
	}

	time.Sleep(cutOff)
}

// logNewAnswer logs how long the nodes take to answer with the standby.
func (l *lab) logNewAnswer(tr *trial) {
	if err := harness.Poll(cutOff, func() error { return l.checkAnswer(tr.name, tr.standby.addr) }); err != nil {
		l.T.Error(err)
		return
	}
	l.T.Logf("%s, %s: the answer changed after %s s", tr.remedy.name, tr.failure.name, seconds(time.Since(tr.failedAt)))
}
