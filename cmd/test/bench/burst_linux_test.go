package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// TestBurst sends bursts to every route at once, to a node that crashes if it uses too much memory.
func TestBurst(t *testing.T) {
	tier.Long(t, "its requests keep every core busy for half a minute")
	b := startBurstTarget(t, 1000, 1<<30)
	b.drainDuringBurst(5)
}

// TestBenchBurst is TestBurst at the size that the manual states. It then sends a larger burst to each route alone.
// `make bench-burst` runs it. MERIDIAN_BENCH_SERVICES and MERIDIAN_BENCH_BINARY apply as for TestBenchEverything.
// MERIDIAN_BENCH_ROUTES is a regular expression that selects the routes for the larger bursts.
func TestBenchBurst(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_BENCH", "bench-burst")

	b := startBurstTarget(t, benchSetting(t, "SERVICES", 10_000), 2<<30)
	t.Logf("| at rest | %d MiB |", residentBytes(b.pid())>>20)
	control := b.drainDuringBurst(20)

	const copies = 100
	for _, r := range b.burstRequests(control) {
		if !regexp.MustCompile(os.Getenv("MERIDIAN_BENCH_ROUTES")).MatchString(r.String()) {
			continue
		}

		b.resetPeak()
		began := time.Now()
		burst := b.startBurst([]burstRequest{r}, copies)
		burst.await(6)
		burst.stop()
		t.Logf("| %v | %d MiB at the peak | %.1f s | %v |", r, b.peakBytes()>>20, time.Since(began).Seconds(), burst.statuses)
	}
}

// A burstTarget is an installation of one node, with the tokens and objects that bursts use.
type burstTarget struct {
	*meter
	viewer, admin string
	draft         string // its ID
	backup        []byte
}

func startBurstTarget(t *testing.T, services int, memory int64) *burstTarget {
	b := &burstTarget{meter: &meter{installation: newInstallation(t, 1, services, false)}}
	b.Nodes[0].DataLimit = memory
	b.start()
	b.awaitDrainAllowed()

	b.viewer = b.newToken("viewer")
	b.admin = b.newToken("admin")

	var draft struct{ ID string }
	b.Must(b.send(http.MethodPost, "/drafts", object{"title": "burst", "changes": []object{{"putObject": object{"service": b.service(0, 60)}}}}, &draft))
	b.draft = draft.ID

	plan := object{"name": "burst", "evacuate": []string{"region/" + harness.TestRegions[home].Name}}
	b.Must(b.send(http.MethodPut, "/drill-plans/burst", plan, nil))

	status, backup, err := b.exchange(http.MethodPost, "/backup", "burst", nil)
	if err != nil || status != http.StatusOK {
		t.Fatalf("the backup failed with status %d and error %v", status, err)
	}
	b.backup = backup
	return b
}

func (b *burstTarget) newToken(role string) string {
	var created struct{ Token string }
	b.Must(b.send(http.MethodPost, "/tokens", object{"name": "burst-" + role, "role": role}, &created))
	return created.Token
}

// resetPeak makes the kernel forget the node's highest resident memory.
func (b *burstTarget) resetPeak() {
	b.Must(os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", b.pid()), []byte("5"), 0))
}

func (b *burstTarget) peakBytes() int64 { return procStatusBytes(b.pid(), "VmHWM") }

// drainedID captures the ID in the output of meridian drain.
var drainedID = regexp.MustCompile(`Drained \S+ \((c\d+)\)`)

// drainDuringBurst drains a region with the CLI while some copies of each request are in progress, and returns the
// drain's ID.
func (b *burstTarget) drainDuringBurst(copies int) string {
	var control struct{ ID string }
	forced := object{"target": "region/" + harness.TestRegions[2].Name, "action": "force-up", "reason": "to be read"}
	b.Must(b.send(http.MethodPost, "/controls", forced, &control))

	b.resetPeak()
	badBefore := b.badAnswers.Load()
	burst := b.startBurst(b.burstRequests(control.ID), copies)
	defer burst.stop()
	burst.await(1)
	b.T.Logf("| every route has responded | %d MiB at the peak |", b.peakBytes()>>20)

	began := time.Now()
	var responded time.Duration
	var drain sync.WaitGroup
	drain.Go(func() {
		out, err := b.RunCLI(0, "drain", harness.TestRegions[home].Name, "--reason", "to measure", "--no-wait")
		responded = time.Since(began)
		if id := drainedID.FindStringSubmatch(out); err == nil && id != nil {
			control.ID = id[1]
		} else {
			b.T.Errorf("meridian drain failed: %v\n%s", err, out)
		}
	})

	harness.Eventually(b.T, 5*time.Minute, "the drain is in the answers", func() error {
		if b.T.Failed() {
			b.T.FailNow()
		}
		return b.checkAnswer(b.Nodes[0].DNSAddr, b.services-1, away)
	})
	served := time.Since(began)
	drain.Wait()

	status := timed(func() {
		if out, err := b.RunCLI(0, "get", "control", control.ID); err != nil {
			b.T.Errorf("meridian get control failed: %v\n%s", err, out)
		}
	})()
	burst.stop()

	b.T.Logf("| every route at once | %d MiB at the peak | %v |", b.peakBytes()>>20, burst.statuses)
	b.T.Logf("| drain | in the answers after %.2f s | response after %.2f s | its status takes %.2f s |", served.Seconds(), responded.Seconds(), status.Seconds())
	if n := b.badAnswers.Load() - badBefore; n > 0 {
		b.T.Errorf("%d DNS queries failed during the burst, want none", n)
	}
	return control.ID
}

// A burst keeps copies of some requests in progress.
type burst struct {
	target *burstTarget
	client *http.Client
	cancel context.CancelFunc
	copies sync.WaitGroup

	mu       sync.Mutex
	answered []int  // by request
	failed   []bool // likewise
	statuses map[int]int
}

// startBurst starts a burst. Each request is sent as a viewer, or else as an admin.
func (b *burstTarget) startBurst(requests []burstRequest, copies int) *burst {
	ctx, cancel := context.WithCancel(b.T.Context())
	s := &burst{
		target: b, client: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: len(requests) * copies}}, cancel: cancel,
		answered: make([]int, len(requests)), failed: make([]bool, len(requests)), statuses: map[int]int{},
	}

	for i, r := range requests {
		for range copies {
			s.copies.Go(func() { s.repeat(ctx, i, r) })
		}
	}
	return s
}

// repeat sends request number i again and again, at most every ten seconds so that the cheap ones leave the CPU to
// the others.
func (s *burst) repeat(ctx context.Context, i int, r burstRequest) {
	tick := time.NewTicker(10 * time.Second)
	defer tick.Stop()

	for ctx.Err() == nil {
		status, err := s.send(ctx, r, s.target.viewer)
		if status == http.StatusForbidden {
			status, err = s.send(ctx, r, s.target.admin)
		}
		if ctx.Err() != nil {
			return
		}

		s.mu.Lock()
		invalid := r.costly && slices.Contains([]int{http.StatusBadRequest, http.StatusNotFound, http.StatusUnprocessableEntity}, status)
		if (err != nil || status == http.StatusInternalServerError || invalid) && !s.failed[i] {
			s.failed[i] = true
			s.target.T.Errorf("%v: got status %d and error %v", r, status, err)
		}
		s.answered[i]++
		s.statuses[status]++
		s.mu.Unlock()

		select {
		case <-ctx.Done():
		case <-tick.C:
		}
	}
}

// send sends a request and discards the response's body. It closes an event stream at once.
func (s *burst) send(ctx context.Context, r burstRequest, token string) (status int, err error) {
	media := "application/json"
	body, isFile := r.body.([]byte)
	if isFile {
		media = "application/octet-stream"
	} else if r.body != nil {
		body, _ = json.Marshal(r.body) // objects always encode
	}

	url := "http://" + s.target.Nodes[0].APIAddr + "/api/v1" + r.path
	if r.path == "/metrics" {
		url = "http://" + s.target.Nodes[0].APIAddr + r.path
	}

	req, err := http.NewRequestWithContext(ctx, r.method, url, bytes.NewReader(body))
	if err != nil {
		return 0, err
	}

	req.Header.Set("Authorization", "Bearer "+token)
	if body != nil {
		req.Header.Set("Content-Type", media)
	}
	if r.accept != "" {
		req.Header.Set("Accept", r.accept)
	}

	res, err := s.client.Do(req)
	if err != nil {
		return 0, err
	}
	defer res.Body.Close()

	if r.path != "/events" {
		_, err = io.Copy(io.Discard, res.Body)
	}
	return res.StatusCode, err
}

// await waits until each request has been answered n times. It stops the test if the node has crashed.
func (s *burst) await(n int) {
	node := s.target.Nodes[0]
	harness.Eventually(s.target.T, 5*time.Minute, "every route responds", func() error {
		select {
		case <-node.Exited:
			s.stop()
			s.target.T.Fatal("the node has crashed")
		default:
		}

		s.mu.Lock()
		defer s.mu.Unlock()

		for i, answered := range s.answered {
			if answered < n {
				return fmt.Errorf("request %d has %d responses", i, answered)
			}
		}
		return nil
	})
}

// stop cancels the requests in progress.
func (s *burst) stop() {
	s.cancel()
	s.copies.Wait()
	s.client.CloseIdleConnections()
}
