package logproof

import (
	"net/http"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/accesslog"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/shipper"
)

const (
	maxProbePaths = 100 // anybody can send a probe's User-Agent
	// probePause is how much longer than the log's delay it may show no probe, before the probes count as stopped.
	probePause = 8 * time.Second
)

// A probeTrail is what the logs show of the probes for one path.
type probeTrail struct {
	sentAt  time.Time     // of the latest
	delay   time.Duration // the longest that one has recently taken to arrive
	delayAt time.Time
}

// probeLog follows the nodes' probes in the logs. They stand in for marks where none can be sent. Nobody counts them, so they
// show how late a log is, but not that it loses lines.
type probeLog struct {
	mu     sync.Mutex
	byPath map[string]probeTrail
}

// see notes the line of a probe.
func (p *probeLog) see(line shipper.Line, r accesslog.Request) {
	now := time.Now()
	age, dated := line.Age(now)

	p.mu.Lock()
	defer p.mu.Unlock()

	t, known := p.byPath[r.Path]
	if !dated || r.Status == 0 || r.Status >= http.StatusBadRequest || (!known && len(p.byPath) >= maxProbePaths) {
		return
	}

	if age >= t.delay || now.Sub(t.delayAt) > keepMarks {
		t.delay, t.delayAt = age, now
	}
	if sentAt := now.Add(-age); sentAt.After(t.sentAt) {
		t.sentAt = sentAt
	}
	p.byPath[r.Path] = t
}

// until returns the time before which all lines have arrived, by the probes for a path. ok is false if those have stopped.
func (p *probeLog) until(path string) (_ time.Time, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	t, known := p.byPath[path]
	return earlier(t.sentAt, time.Now().Add(-t.delay)), known && time.Since(t.sentAt) <= t.delay+probePause
}

// earlier returns the earlier of two times.
func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
